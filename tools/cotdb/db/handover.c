/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * handover.c: what a database has after it has moved from a single server into a cluster, or back (handover.h).
 *
 * It has exactly the records of the side that has served last, so that a deleted user or a revoked privilege stays gone.
 * There are three exceptions:
 *
 * - Of two counters the higher one counts. Files may have any id that either side has given out.
 * - If a cluster has begun without the old server's id mappings, it may have given out the gids of the local groups
 *   again. Such mappings are dropped, and those of the old server stay unless they are contradicted.
 * - Secrets are added to those that are there. The machine account, with the SIDs, belongs to one name, so it moves only
 *   to a server of that name. It moves as a whole, and never over a newer password of the same account.
 */
#include "handover.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cursor.h"
#include "meaning.h"
#include "restore_rules.h"
#include "tools/common/text_list.h"

struct walk {
	enum db_kind kind;
	bool moves_account;
	const struct handover *h;
	uint32_t *gids; /* of h->groups, sorted */
	size_t n_gids;
	struct content result;
};

/* A counter, or a group's gid. Samba stores them little endian (dbwrap_store_uint32_bystring(), tdb_pack()). */
static uint32_t number_of(const struct content_record *r)
{
	struct cursor c = cursor_of(r->value.p, r->value.len);
	uint32_t n;

	return cursor_le32(&c, &n) ? 0 : n;
}

/* ---- id mappings that were made apart ---- */

static int gid_order(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static void gids_read(struct walk *w)
{
	const struct content *groups = w->h->groups;

	w->gids = allocated(calloc(groups->n + 1, sizeof(*w->gids)));
	for (size_t i = 0; i < groups->n; i++)
		if (meaning_role(KIND_GROUPS, groups->record[i].key) == ROLE_GROUP)
			w->gids[w->n_gids++] = number_of(&groups->record[i]);
	qsort(w->gids, w->n_gids, sizeof(*w->gids), gid_order);
}

/* Whether the record is one half of a mapping whose gid belongs to a group with another SID */
static bool has_gid_of_group(const struct walk *w, const struct content_record *r)
{
	const bool is_id = meaning_role(w->kind, r->key) == ROLE_ID;
	char id[32], sid[MEANING_NAME_SIZE], key[2 * MEANING_NAME_SIZE];
	const struct content_record *own;
	uint32_t gid;

	meaning_text(is_id ? r->key : r->value, id, sizeof(id));
	meaning_text(is_id ? r->value : r->key, sid, sizeof(sid));
	if (strncmp(id, "GID ", strlen("GID ")) != 0)
		return false;
	gid = (uint32_t)strtoul(id + strlen("GID "), NULL, 10);
	(void)snprintf(key, sizeof(key), "UNIXGROUP/%s", sid);
	own = content_find(w->h->groups, slice_of(key, strlen(key) + 1));
	return bsearch(&gid, w->gids, w->n_gids, sizeof(gid), gid_order) != NULL &&
	       (own == NULL || number_of(own) != gid);
}

/* The value of each half of a mapping is the key of the other. The ids of idmap_autorid depend on its ranges, so none of
 * those stays. */
static const struct content_record *mapping_choose(const struct walk *w,
						   const struct content_record *from,
						   const struct content_record *into)
{
	const struct content_record *rival;

	if (from != NULL && !has_gid_of_group(w, from))
		return from;
	if (into == NULL || w->kind != KIND_IDMAP || has_gid_of_group(w, into))
		return NULL;
	rival = content_find(w->h->from, into->value);
	return rival == NULL || has_gid_of_group(w, rival) ? into : NULL;
}

/* ---- all records ---- */

/* Which of the two records with one key counts. Either may be NULL, and so may the result. */
static const struct content_record *record_choose(const struct walk *w,
						  const struct content_record *from,
						  const struct content_record *into)
{
	const struct slice key = from != NULL ? from->key : into->key;
	const enum meaning_role role = meaning_role(w->kind, key);

	if (w->kind == KIND_SECRETS && account_has_key(key))
		return w->moves_account ? from : into;
	if (w->kind == KIND_SECRETS)
		return from != NULL ? from : into;
	if (w->gids != NULL && (role == ROLE_SID || role == ROLE_ID))
		return mapping_choose(w, from, into);
	if (into != NULL && role == ROLE_COUNTER &&
	    (from == NULL || number_of(into) > number_of(from)))
		return into;
	return from;
}

struct content handover_result(const struct handover *h)
{
	const struct content *from = h->from, *into = h->into;
	struct walk w = { .kind = kind_expected(h->database), .h = h };
	size_t i = 0, k = 0;

	if (h->groups != NULL)
		gids_read(&w);
	w.moves_account =
	    w.kind == KIND_SECRETS && h->moves_account && account_may_replace(from, into);
	w.result.size = from->n + into->n + 1;
	w.result.record = allocated(calloc(w.result.size, sizeof(*w.result.record)));
	while (i < from->n || k < into->n) {
		const int order = i == from->n ? 1
				  : k == into->n
				      ? -1
				      : content_key_order(from->record[i].key, into->record[k].key);
		const struct content_record *ours = order <= 0 ? &from->record[i++] : NULL;
		const struct content_record *theirs = order >= 0 ? &into->record[k++] : NULL;
		const struct content_record *chosen = record_choose(&w, ours, theirs);

		if (chosen != NULL)
			w.result.record[w.result.n++] = *chosen;
	}
	free(w.gids);
	return w.result;
}

bool handover_is_complete(const struct content *c, const struct content *wanted)
{
	const struct content_difference d = content_difference(c, wanted);

	return d.only_a + d.only_b + d.other == 0;
}

struct count {
	enum db_kind kind;
	struct handover_loss loss;
};

/* The record of an id is not counted where that of its owner stands for it */
static void loss_count(void *arg, const struct content_change *change)
{
	struct count *c = arg;
	enum meaning_role role;
	struct meaning m;

	if (change->a == NULL)
		return;
	role = meaning_role(c->kind, change->a->key);
	if (role == ROLE_COUNTER || role == ROLE_VERSION || role == ROLE_RID ||
	    (role == ROLE_ID && change->b == NULL) || c->loss.n++ > 0)
		return;
	meaning_of(c->kind, change->a, &m);
	if (role == ROLE_SID)
		meaning_text(change->a->key, m.name, sizeof(m.name));
	(void)snprintf(c->loss.name, sizeof(c->loss.name), "%s", m.name);
	(void)snprintf(c->loss.example, sizeof(c->loss.example), "%s%s%s", m.kind,
		       m.name[0] != '\0' ? " " : "", m.name);
}

struct handover_loss handover_loss(const char *database, const struct content *side,
				   const struct content *result)
{
	struct count c = { .kind = kind_expected(database) };

	if (c.kind != KIND_SECRETS)
		content_compare(side, result, loss_count, &c);
	return c.loss;
}

bool handover_is_idmap(const char *database)
{
	return kind_is_idmap(kind_expected(database));
}

bool handover_tells_servers_apart(const char *database, struct slice key)
{
	const enum db_kind kind = kind_expected(database);
	const char *prefix = kind == KIND_POLICY    ? "PRIV_S-1-5-21-"
			     : kind == KIND_SECRETS ? "SECRETS/MACHINE_LAST_CHANGE_TIME/"
						    : NULL;

	if (prefix != NULL)
		return key.len > strlen(prefix) && memcmp(key.p, prefix, strlen(prefix)) == 0;
	return kind_is_idmap(kind) && meaning_role(kind, key) == ROLE_SID;
}
