/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_plan.c: which records a restore writes (restore_plan.h).
 *
 * To bring back all is simple. Some records of Samba's databases cannot be brought back alone:
 *   - A user has a RID, and a SID has a uid, in a record of its own, which comes along. It may be
 *     somebody else's by now; then two would be one, so neither comes, and that is told. Or they have
 *     another one by now, which they keep.
 *   - The next free RID or id may be below one that comes back: it is raised to the copy's.
 *   - The registry finds a key (a share) by the list of names in the record of the key above it:
 *     the name is added.
 */
#include "restore_plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/core/core.h"
#include "source.h"
#include "meaning.h"
#include "tools/common/name.h"
#include "tools/common/text_list.h"

static void *plan_grow(void *p, size_t n, size_t size)
{
	p = realloc(p, n * size);
	if (p == NULL)
		abort();
	return p;
}

static struct plan_step *plan_add(struct plan *p, struct slice key, struct slice value)
{
	if (p->n == p->size) {
		p->size = p->size != 0 ? 2 * p->size : 64;
		p->step = plan_grow(p->step, p->size, sizeof(*p->step));
	}
	p->step[p->n] = (struct plan_step){ .key = key, .value = value };
	return &p->step[p->n++];
}

void plan_free(struct plan *p)
{
	for (size_t i = 0; i < p->n; i++)
		free(p->step[i].own);
	text_list_free(p->skipped, p->skipped_n);
	free(p->step);
	*p = (struct plan){ .n = 0 };
}

static bool has_prefix(struct slice s, const char *prefix)
{
	size_t len = strlen(prefix);

	return s.len >= len && memcmp(s.p, prefix, len) == 0;
}

static struct slice value_of(const struct content *c, struct slice key)
{
	const struct content_record *r = content_find(c, key);

	return r != NULL ? r->value : slice_of(NULL, 0);
}

/* Some records, of the copy's by their place there */
struct some {
	struct plan *plan;
	const struct content *copy, *served;
	bool *is_wanted;
};

/* ---- ids and who has them ---- */

/* The value of an id's record, behind `owner`, is the key of who has it */
static const struct id_row {
	const char *database, *id, *owner;
} id_rows[] = {
	{ "passdb.tdb", "RID_", "USER_" },
	{ "idmap2.tdb", "UID ", "" },
	{ "idmap2.tdb", "GID ", "" },
};
#define ID_ROWS (sizeof(id_rows) / sizeof(id_rows[0]))

/* The record of who has an id; NULL: none. key gets room from the caller */
static const struct content_record *id_owner(const struct content *c, const struct id_row *row,
					     struct slice value, uint8_t *key, size_t size)
{
	size_t len = strlen(row->owner);

	if (len + value.len > size)
		return NULL;
	memcpy(key, row->owner, len);
	memcpy(key + len, value.p, value.len);
	return content_find(c, slice_of(key, len + value.len));
}

/* Whoever has it comes along when nothing of them is served: an id alone would be of nobody */
static void id_fetch_owner(struct some *s, const struct id_row *row, size_t i)
{
	uint8_t key[512];
	const struct content_record *owner =
	    id_owner(s->copy, row, s->copy->record[i].value, key, sizeof(key));

	if (s->is_wanted[i] && owner != NULL && value_of(s->served, owner->key).len == 0)
		s->is_wanted[owner - s->copy->record] = true;
}

/* Why an id of the copy does not come back */
static void id_tell(struct some *s, const struct content_record *r)
{
	struct slice now = value_of(s->served, r->key);
	char id[256], mine[256], its[256];

	meaning_text(r->key, id, sizeof(id));
	meaning_text(r->value, mine, sizeof(mine));
	meaning_text(now, its, sizeof(its));
	text_list_add(&s->plan->skipped, &s->plan->skipped_n,
		      now.len > 0 ? "%s: its %s now belongs to %s" : "%s: its id is no longer %s",
		      mine, id, its);
}

static void id_look(struct some *s, const struct id_row *row, size_t i)
{
	const struct content_record *r = &s->copy->record[i], *owner;
	struct slice now = value_of(s->served, r->key);
	bool was_wanted = s->is_wanted[i];
	uint8_t key[512];

	owner = id_owner(s->copy, row, r->value, key, sizeof(key));
	if (owner != NULL && s->is_wanted[owner - s->copy->record]) {
		s->is_wanted[i] = now.len == 0;
		if (now.len == 0 || slice_equal(now, r->value))
			return;
		s->is_wanted[owner - s->copy->record] = false;
		id_tell(s, r);
		return;
	}
	/* Who has it stays as served. Only if they are as in the copy they have no other one. */
	s->is_wanted[i] = was_wanted && owner != NULL && now.len == 0 &&
			  slice_equal(value_of(s->served, owner->key), owner->value);
	if (was_wanted && !s->is_wanted[i] && owner != NULL)
		id_tell(s, r);
}

/* Who comes back with another id than it has now does not keep that one */
static void id_forget(struct some *s, const struct id_row *row, const struct content_record *r)
{
	const struct content_record *owner;
	uint8_t key[512];

	owner = id_owner(s->copy, row, r->value, key, sizeof(key));
	if (owner != NULL && s->is_wanted[owner - s->copy->record] &&
	    !slice_equal(value_of(s->copy, r->key), r->value))
		(void)plan_add(s->plan, r->key, slice_of(NULL, 0));
}

static void ids_look(struct some *s)
{
	for (size_t k = 0; k < ID_ROWS; k++) {
		if (strcmp(id_rows[k].database, s->copy->database) != 0)
			continue;
		for (size_t i = 0; i < s->copy->n; i++)
			if (has_prefix(s->copy->record[i].key, id_rows[k].id))
				id_fetch_owner(s, &id_rows[k], i);
		for (size_t i = 0; i < s->copy->n; i++)
			if (has_prefix(s->copy->record[i].key, id_rows[k].id))
				id_look(s, &id_rows[k], i);
		for (size_t i = 0; i < s->served->n; i++)
			if (has_prefix(s->served->record[i].key, id_rows[k].id))
				id_forget(s, &id_rows[k], &s->served->record[i]);
	}
}

/* ---- the next free one ---- */

static const struct {
	const char *database, *key;
} marks[] = { { "passdb.tdb", "NEXT_RID" },
	      { "idmap2.tdb", "USER HWM" },
	      { "idmap2.tdb", "GROUP HWM" } };

static bool is_lower(struct slice a, struct slice b)
{
	uint32_t x, y;

	if (a.len != sizeof(x) || b.len != sizeof(y))
		return a.len == 0;
	memcpy(&x, a.p, sizeof(x));
	memcpy(&y, b.p, sizeof(y));
	return x < y;
}

static void marks_look(struct some *s)
{
	for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
		struct slice key = slice_of(marks[i].key, strlen(marks[i].key) + 1);
		const struct content_record *r = content_find(s->copy, key);

		if (strcmp(marks[i].database, s->copy->database) == 0 && r != NULL)
			s->is_wanted[r - s->copy->record] =
			    is_lower(value_of(s->served, key), r->value);
	}
}

/* When only a part of the steps is done, no id is given out that comes back with the others */
static void marks_first(struct plan *p, const char *database)
{
	size_t first = 0;

	for (size_t i = 0; i < p->n; i++)
		for (size_t k = 0; k < sizeof(marks) / sizeof(marks[0]); k++) {
			struct plan_step step = p->step[i];

			if (strcmp(marks[k].database, database) != 0 ||
			    !slice_equal(step.key,
					 slice_of(marks[k].key, strlen(marks[k].key) + 1)))
				continue;
			p->step[i] = p->step[first];
			p->step[first++] = step;
		}
}

/* ---- the registry's lists: u32 how many, then each name with its NUL ---- */

static bool list_has(struct slice list, const char *name, size_t len, struct slice *as)
{
	size_t at = sizeof(uint32_t);

	while (at < list.len) {
		const uint8_t *end = memchr(list.p + at, '\0', list.len - at);
		size_t n = end != NULL ? (size_t)(end - list.p) - at : list.len - at;

		*as = slice_of(list.p + at, n);
		if (name_equal_bytes(*as, slice_of(name, len)))
			return true;
		at += n + 1;
	}
	return false;
}

/* The step that writes this key's list; it begins with what is served */
static struct plan_step *list_step(struct some *s, struct slice key)
{
	struct slice now = value_of(s->served, key);
	struct plan_step *step;
	uint8_t none[sizeof(uint32_t)] = { 0 };

	for (size_t i = 0; i < s->plan->n; i++)
		if (s->plan->step[i].own != NULL && slice_equal(s->plan->step[i].key, key))
			return &s->plan->step[i];
	if (now.len < sizeof(none))
		now = slice_of(none, sizeof(none));
	step = plan_add(s->plan, key, now);
	step->own = plan_grow(NULL, key.len + now.len, 1);
	memcpy(step->own, key.p, key.len);
	memcpy(step->own + key.len, now.p, now.len);
	step->key = slice_of(step->own, key.len);
	step->value = slice_of(step->own + key.len, now.len);
	return step;
}

static void list_add(struct plan_step *step, struct slice name)
{
	size_t key_len = step->key.len, len = step->value.len;
	uint32_t n;

	step->own = plan_grow(step->own, key_len + len + name.len + 1, 1);
	memcpy(&n, step->own + key_len, sizeof(n));
	n++;
	memcpy(step->own + key_len, &n, sizeof(n));
	memcpy(step->own + key_len + len, name.p, name.len);
	step->own[key_len + len + name.len] = '\0';
	step->key = slice_of(step->own, key_len);
	step->value = slice_of(step->own + key_len, len + name.len + 1);
}

/* A key of the registry that is not served: it gets a list, and its name goes into that of the key
 * above */
static void registry_add(struct some *s, struct slice key)
{
	uint8_t above[4096];

	(void)list_step(s, key);
	while (key.len > 1 && key.len <= sizeof(above)) {
		const uint8_t *last = memrchr(key.p, '\\', key.len - 1);
		struct slice name, as, parent;
		struct plan_step *step;

		if (last == NULL)
			return;
		name = slice_of(last + 1, key.len - (size_t)(last + 1 - key.p) - 1);
		memcpy(above, key.p, (size_t)(last - key.p));
		above[last - key.p] = '\0';
		parent = slice_of(above, (size_t)(last - key.p) + 1);
		if (list_has(value_of(s->served, parent), (const char *)name.p, name.len, &as))
			return;
		step = list_step(s, parent);
		if (list_has(step->value, (const char *)name.p, name.len, &as))
			return;
		if (!list_has(value_of(s->copy, parent), (const char *)name.p, name.len, &as))
			as = name;
		list_add(step, as);
		if (content_find(s->served, parent) != NULL)
			return;
		key = step->key;
	}
}

static void registry_look(struct some *s)
{
	if (strcmp(s->copy->database, "registry.tdb") != 0)
		return;
	for (size_t i = 0; i < s->copy->n; i++) {
		struct slice key = s->copy->record[i].key;

		if (!s->is_wanted[i] || !has_prefix(key, "HK"))
			continue;
		s->is_wanted[i] = false; /* names in it may be of keys that do not come back */
		if (content_find(s->served, key) == NULL)
			registry_add(s, key);
	}
}

/* ---- the whole ---- */

static void plan_some(struct plan *p, const struct db_args *a, const struct content *copy,
		      const struct content *served)
{
	struct some s = { p, copy, served, plan_grow(NULL, copy->n + 1, sizeof(bool)) };

	for (size_t i = 0; i < copy->n; i++) {
		const struct content_record *r = &copy->record[i];
		struct slice now = value_of(served, r->key);

		s.is_wanted[i] =
		    (now.len == 0 || (!a->is_missing && !slice_equal(now, r->value))) &&
		    db_args_match(a, copy->database, r);
	}
	ids_look(&s);
	marks_look(&s);
	registry_look(&s);
	for (size_t i = 0; i < copy->n; i++)
		if (s.is_wanted[i])
			(void)plan_add(p, copy->record[i].key, copy->record[i].value);
	free(s.is_wanted);
}

/* libtdb gives a record a quarter more than it needs (tdb_allocate_from_freelist()), a header and a last word */
size_t plan_record_bytes(size_t key_len, size_t value_len)
{
	return value_len > 0 ? 28 + (RECORD_HEADER_SIZE + key_len + value_len) / 4 * 5 : 0;
}

static void plan_change(void *arg, const struct content_change *c)
{
	(void)plan_add(arg, c->a != NULL ? c->a->key : c->b->key,
		       c->a != NULL ? c->a->value : slice_of(NULL, 0));
}

void plan_make(struct plan *p, const struct db_args *a, const struct content *copy,
	       const struct content *served)
{
	*p = (struct plan){ .n = 0 };
	if (a->is_missing || a->only_n > 0)
		plan_some(p, a, copy, served);
	else
		content_compare(copy, served, plan_change, p);
	marks_first(p, copy->database);
	for (size_t i = 0; i < served->n; i++)
		p->bytes_now +=
		    plan_record_bytes(served->record[i].key.len, served->record[i].value.len);
	p->bytes = p->bytes_now;
	for (size_t i = 0; i < p->n; i++) {
		const struct plan_step *s = &p->step[i];
		struct slice now = value_of(served, s->key);

		p->added += now.len == 0;
		p->deleted += now.len != 0 && s->value.len == 0;
		p->replaced += now.len != 0 && s->value.len != 0;
		p->bytes += plan_record_bytes(s->key.len, s->value.len);
		p->bytes -= plan_record_bytes(s->key.len, now.len);
	}
}
