/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_ids.c: merges records so that each RID, uid, gid and range has one owner (restore_rules.h).
 *
 * An owner and its id are a pair of records, which come together. If the id belongs to someone else by now, neither
 * comes, and that is reported. An owner that stays as it is gets no second id. Of two counters the higher one counts.
 */
#include "restore_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "array.h"
#include "lib/cursor.h"
#include "source.h"
#include "tools/common/text_list.h"

#define ID_SIZE 32
#define ALLOC	"ALLOC" /* owns the range from which idmap_autorid allocates single ids */

static struct slice key_of(const char *text)
{
	return slice_of(text, strlen(text) + 1);
}

/* The u32 at the start of the value, or 0. Samba stores it little endian (dbwrap_store_uint32_bystring()). */
static uint32_t number_of(struct slice value)
{
	struct cursor c = cursor_of(value.p, value.len);
	uint32_t n;

	return cursor_le32(&c, &n) ? 0 : n;
}

static bool *wanted(const struct merge *m, const struct content_record *r)
{
	return &m->is_wanted[r - m->from->record];
}

/* holder: who has the id now; empty if nobody does */
static void conflict_report(struct merge *m, struct slice owner, struct slice id,
			    struct slice holder)
{
	char owner_text[256], id_text[256], holder_text[256];

	meaning_text(owner, owner_text, sizeof(owner_text));
	meaning_text(id, id_text, sizeof(id_text));
	meaning_text(holder, holder_text, sizeof(holder_text));
	text_list_add(&m->plan->skipped, &m->plan->skipped_n,
		      holder.len > 0 ? "%s: its %s%s now belongs to %s"
				     : "%s: its id is no longer %s%s",
		      owner_text, id_text[0] <= '9' ? "range " : "", id_text, holder_text);
}

/* ---- pairs, seen from the id ---- */

/* The record in `from` that an id's record names; NULL if there is none, or if that is not an id's record */
static const struct content_record *id_owner(const struct merge *m, const struct content_record *id)
{
	enum meaning_role role = meaning_role(m->plan->kind, id->key);
	char key[512] = "USER_";
	size_t len = strlen(key);

	if (role == ROLE_ID)
		return content_find(m->from, id->value);
	if (role != ROLE_RID || id->value.len > sizeof(key) - len)
		return NULL;
	memcpy(key + len, id->value.p, id->value.len);
	return content_find(m->from, slice_of(key, len + id->value.len));
}

static void id_bring_owner(struct merge *m, const struct content_record *id)
{
	const struct content_record *owner = *wanted(m, id) ? id_owner(m, id) : NULL;

	if (owner != NULL && content_find(m->into, owner->key) == NULL)
		*wanted(m, owner) = true;
}

void ids_complete(struct merge *m, const struct db_args *a)
{
	for (const struct content_record *id = m->from->record; id < m->from->record + m->from->n;
	     id++) {
		const struct content_record *half[] = { id, id_owner(m, id) };

		for (size_t i = 0; i < 2 && half[1] != NULL; i++)
			if (content_find(m->into, half[1 - i]->key) == NULL &&
			    slice_equal(content_value(m->into, half[i]->key), half[i]->value) &&
			    db_args_match(a, m->plan->kind, half[i]))
				*wanted(m, half[1 - i]) = true;
	}
}

static void id_decide(struct merge *m, const struct content_record *id)
{
	const struct content_record *owner = id_owner(m, id);
	struct slice holder = content_value(m->into, id->key);
	bool was_wanted = *wanted(m, id);

	if (owner != NULL && *wanted(m, owner)) {
		*wanted(m, id) = holder.len == 0;
		if (holder.len == 0 || slice_equal(holder, id->value))
			return;
		*wanted(m, owner) = false;
		conflict_report(m, id->value, id->key, holder);
		return;
	}
	/* The owner's record stays unchanged. Unless it is the same on both sides, it may have another id. */
	*wanted(m, id) = was_wanted && owner != NULL && holder.len == 0 &&
			 slice_equal(content_value(m->into, owner->key), owner->value);
	if (was_wanted && !*wanted(m, id) && owner != NULL)
		conflict_report(m, id->value, id->key, holder);
}

/* An owner that comes back with another id gives up its present one */
static void id_release(struct merge *m, const struct content_record *id)
{
	const struct content_record *owner = id_owner(m, id);

	if (owner != NULL && *wanted(m, owner) &&
	    !slice_equal(content_value(m->from, id->key), id->value))
		(void)plan_add(m->plan, id->key, slice_of(NULL, 0));
}

/* ---- claims: a pair may have lost a record, and groups have their gids and RIDs in another database ---- */

#define CLAIMS_MAX 2 /* of one record */

struct claim {
	char id[ID_SIZE];
	struct slice owner; /* a SID or a user */
};

static size_t group_claims(const struct content_record *r, struct claim *c)
{
	static const char domain[] = "S-1-5-21-";
	size_t skip = strlen("UNIXGROUP/"), n = 0;
	char sid[256];

	c[0].owner = c[1].owner = slice_of(r->key.p + skip, r->key.len - skip);
	meaning_text(c->owner, sid, sizeof(sid));
	if (number_of(r->value) != UINT32_MAX)
		(void)snprintf(c[n++].id, ID_SIZE, "GID %u", number_of(r->value));
	if (strncmp(sid, domain, strlen(domain)) == 0)
		(void)snprintf(c[n++].id, ID_SIZE, "RID_%08lx",
			       strtoul(strrchr(sid, '-') + 1, NULL, 10));
	return n;
}

/* Returns the number of claims */
static size_t claims_of(enum db_kind kind, const struct content_record *r, struct claim *c)
{
	enum meaning_role role = meaning_role(kind, r->key);

	if (role == ROLE_GROUP)
		return group_claims(r, c);
	c->owner = role == ROLE_SID ? r->key : r->value;
	if (role == ROLE_SID)
		meaning_value(r->value, c->id, ID_SIZE);
	else if (role == ROLE_RID)
		meaning_text(r->key, c->id, ID_SIZE);
	return role == ROLE_SID || role == ROLE_RID;
}

static int claim_order(const void *a, const void *b)
{
	return strcmp(((const struct claim *)a)->id, ((const struct claim *)b)->id);
}

/* Leaves out the record, and the other half of its pair */
static void claim_refuse(struct merge *m, const struct content_record *r, const struct claim *c,
			 struct slice holder)
{
	const struct content_record *id = content_find(m->from, key_of(c->id)),
				    *owner = id_owner(m, r);

	*wanted(m, r) = false;
	if (owner != NULL)
		*wanted(m, owner) = false;
	if (id != NULL && slice_equal(id->value, c->owner))
		*wanted(m, id) = false;
	conflict_report(m, c->owner, key_of(c->id), holder);
}

/* Leaves out whatever claims an id that someone else has in that database */
static void claims_check(struct merge *m, enum db_kind kind, const struct content *database)
{
	struct claim *held = array_resize(NULL, CLAIMS_MAX * database->n + 1, sizeof(*held)),
		     c[CLAIMS_MAX];
	size_t held_n = 0;

	for (size_t i = 0; i < database->n; i++)
		held_n += claims_of(kind, &database->record[i], &held[held_n]);
	qsort(held, held_n, sizeof(*held), claim_order);
	for (size_t i = 0; i < m->from->n; i++) {
		size_t n = m->is_wanted[i] ? claims_of(m->plan->kind, &m->from->record[i], c) : 0;

		for (size_t k = 0; k < n && m->is_wanted[i]; k++) {
			const struct claim *other =
			    bsearch(&c[k], held, held_n, sizeof(*held), claim_order);
			struct slice holder =
			    other != NULL ? other->owner : content_value(database, key_of(c[k].id));

			if (holder.len > 0 && !slice_equal(holder, c[k].owner))
				claim_refuse(m, &m->from->record[i], &c[k], holder);
		}
	}
	free(held);
}

/* ---- the ranges of idmap_autorid ---- */

/* "minvalue:N rangesize:N maxranges:N", of which only the last may change (idmap_autorid_saveconfig() in Samba) */
struct layout {
	char fixed[100];
	unsigned long ranges;
};

static struct layout layout_of(const struct content *c)
{
	static const char last[] = " maxranges:";
	struct layout l = { .ranges = 0 };
	char *at;

	meaning_text(content_value(c, key_of("CONFIG")), l.fixed, sizeof(l.fixed));
	at = strstr(l.fixed, last);
	if (at != NULL) {
		l.ranges = strtoul(at + strlen(last), NULL, 10);
		*at = '\0';
	}
	return l;
}

/* Whether b allocates from the same range as a, or could */
static bool alloc_fits(const struct content *a, const struct content *b)
{
	struct slice range = content_value(a, key_of(ALLOC)),
		     other = content_value(b, key_of(ALLOC));
	char id[ID_SIZE];

	if (range.len == 0)
		return true;
	meaning_value(range, id, sizeof(id));
	return other.len > 0 ? slice_equal(range, other) : content_find(b, key_of(id)) == NULL;
}

bool ids_have_one_layout(const struct content *a, const struct content *b)
{
	const struct layout x = layout_of(a), y = layout_of(b);

	return (x.fixed[0] == '\0' || y.fixed[0] == '\0' || strcmp(x.fixed, y.fixed) == 0) &&
	       alloc_fits(a, b) && alloc_fits(b, a);
}

/* ---- all of them ---- */

bool ids_come_first(enum db_kind kind, const struct plan_step *s)
{
	enum meaning_role role = meaning_role(kind, s->key);

	return role == ROLE_COUNTER || role == ROLE_LAYOUT || role == ROLE_VERSION ||
	       (kind == KIND_AUTORID &&
		slice_equal(role == ROLE_ID ? s->value : s->key, key_of(ALLOC)));
}

void ids_merge(struct merge *m)
{
	const struct content_record *alloc = content_find(m->from, key_of(ALLOC));

	if (m->plan->kind == KIND_AUTORID && alloc != NULL) /* or a domain could get its ids */
		*wanted(m, alloc) = content_find(m->into, alloc->key) == NULL;
	for (size_t i = 0; i < m->from->n; i++)
		id_bring_owner(m, &m->from->record[i]);
	for (size_t i = 0; i < m->from->n; i++) {
		const struct content_record *r = &m->from->record[i];
		enum meaning_role role = meaning_role(m->plan->kind, r->key);

		if (role == ROLE_ID || role == ROLE_RID) {
			id_decide(m, r);
		} else if (role == ROLE_LAYOUT) {
			m->is_wanted[i] = layout_of(m->from).ranges > layout_of(m->into).ranges;
		} else if (role == ROLE_COUNTER) {
			struct slice now = content_value(m->into, r->key);

			m->is_wanted[i] =
			    r->value.len == sizeof(uint32_t) &&
			    (now.len != sizeof(uint32_t) || number_of(now) < number_of(r->value));
		}
	}
	claims_check(m, m->plan->kind, m->into);
	for (const struct content *c = m->into->related; c != NULL; c = c->related)
		claims_check(m, kind_of(c), c);
	for (size_t i = 0; i < m->into->n; i++)
		id_release(m, &m->into->record[i]);
}
