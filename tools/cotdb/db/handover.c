/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * handover.c: what a database has after it has moved from a single server into a cluster, or back (handover.h).
 *
 * It has exactly the records of the side that has served last, so that a deleted user or a revoked privilege stays gone.
 * There are two exceptions:
 *
 * - Of two counters the higher one counts. Files may have any id that either side has given out.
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

struct walk {
	enum db_kind kind;
	bool moves_account;
	struct content result;
};

/* Samba stores it little endian (dbwrap_store_uint32_bystring()) */
static uint32_t counter_of(const struct content_record *r)
{
	struct cursor c = cursor_of(r->value.p, r->value.len);
	uint32_t n;

	return cursor_le32(&c, &n) ? 0 : n;
}

/* Which of the two records with one key counts. Either may be NULL, and so may the result. */
static const struct content_record *record_choose(const struct walk *w,
						  const struct content_record *from,
						  const struct content_record *into)
{
	const struct slice key = from != NULL ? from->key : into->key;

	if (w->kind == KIND_SECRETS && account_has_key(key))
		return w->moves_account ? from : into;
	if (w->kind == KIND_SECRETS)
		return from != NULL ? from : into;
	if (into != NULL && meaning_role(w->kind, key) == ROLE_COUNTER &&
	    (from == NULL || counter_of(into) > counter_of(from)))
		return into;
	return from;
}

struct content handover_result(const struct handover *h)
{
	const struct content *from = h->from, *into = h->into;
	struct walk w = { .kind = kind_expected(h->database) };
	size_t i = 0, k = 0;

	w.moves_account =
	    w.kind == KIND_SECRETS && h->moves_account && account_may_replace(from, into);
	w.result.size = from->n + into->n + 1;
	if ((w.result.record = calloc(w.result.size, sizeof(*w.result.record))) == NULL)
		abort();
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

struct handover_loss handover_loss(const struct handover *h)
{
	struct count c = { .kind = kind_expected(h->database) };
	struct content result = handover_result(h);

	if (c.kind != KIND_SECRETS)
		content_compare(h->into, &result, loss_count, &c);
	free(result.record);
	return c.loss;
}

bool handover_is_idmap(const char *database)
{
	return kind_is_idmap(kind_expected(database));
}

bool handover_is_grant(const char *database, struct slice key)
{
	static const char privilege[] = "PRIV_S-1-5-21-";
	const enum db_kind kind = kind_expected(database);

	if (kind == KIND_POLICY)
		return key.len > strlen(privilege) &&
		       memcmp(key.p, privilege, strlen(privilege)) == 0;
	return kind_is_idmap(kind) && meaning_role(kind, key) == ROLE_SID;
}
