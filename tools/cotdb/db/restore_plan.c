/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_plan.c: which records a restore writes (restore_plan.h).
 *
 * A restore of some records merges them into the live database, by the rules of restore_rules.h.
 *
 * A restore of all records cannot undo that ids were given out: files, ACLs and Samba's caches still have them. So the
 * live counters are merged into the file's records, by the same rules. With idmap_autorid, so are the live mappings: it
 * has few ranges, and gives a well-known SID the highest free id, without a counter (idmap_autorid_sid_to_id_special()
 * in Samba).
 */
#include "restore_plan.h"

#include <stdlib.h>
#include <string.h>
#include "array.h"
#include "daemon/core/core.h"
#include "restore_commit.h"
#include "restore_rules.h"
#include "source.h"
#include "tools/common/text_list.h"

struct plan_step *plan_add(struct plan *p, struct slice key, struct slice value)
{
	if (p->n == p->size) {
		p->size = p->size != 0 ? 2 * p->size : 64;
		p->step = array_resize(p->step, p->size, sizeof(*p->step));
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

static struct merge merge_begin(struct plan *p, const struct content *from,
				const struct content *into)
{
	return (struct merge){ p, from, into, array_zeroed(from->n + 1, sizeof(bool)) };
}

static void plan_some(struct plan *p, const struct db_args *a, const struct content *copy,
		      const struct content *served)
{
	struct merge m = merge_begin(p, copy, served);

	for (size_t i = 0; i < copy->n; i++) {
		const struct content_record *r = &copy->record[i];
		struct slice now = content_value(served, r->key);

		m.is_wanted[i] =
		    (now.len == 0 || (!a->is_missing && !slice_equal(now, r->value))) &&
		    db_args_match(a, p->kind, r);
	}
	if (served->is_partial)
		ids_complete(&m, a);
	ids_merge(&m);
	registry_merge(&m);
	for (size_t i = 0; i < copy->n; i++)
		if (m.is_wanted[i])
			(void)plan_add(p, copy->record[i].key, copy->record[i].value);
	free(m.is_wanted);
}

/* arg: the merge that says which live records stay */
static void plan_change(void *arg, const struct content_change *c)
{
	const struct merge *m = arg;

	if (c->b != NULL && m->is_wanted[c->b - m->from->record]) {
		enum meaning_role role = meaning_role(m->plan->kind, c->b->key);

		m->plan->counters_kept += role == ROLE_COUNTER;
		m->plan->mappings_kept += role == ROLE_SID;
	} else if (c->a != NULL) {
		(void)plan_add(m->plan, c->a->key, c->a->value);
	} else if (c->b != NULL) {
		(void)plan_add(m->plan, c->b->key, slice_of(NULL, 0));
	}
}

static void plan_all(struct plan *p, const struct content *copy, const struct content *served,
		     bool keeps_ids)
{
	struct plan unreported = { .kind =
				       p->kind }; /* in a conflict the file wins, as was asked */
	struct merge m = merge_begin(&unreported, served, copy);

	if (keeps_ids && kind_is_known(p->kind)) {
		for (size_t i = 0; i < served->n && p->kind == KIND_AUTORID; i++)
			m.is_wanted[i] = meaning_role(p->kind, served->record[i].key) == ROLE_SID &&
					 content_find(copy, served->record[i].key) == NULL;
		ids_merge(&m);
		plan_free(&unreported);
	}
	m.plan = p;
	content_compare(copy, served, plan_change, &m);
	free(m.is_wanted);
}

/* libtdb gives a record a quarter more than it needs (tdb_allocate_from_freelist()), a header and a last word */
size_t plan_record_bytes(size_t key_len, size_t value_len)
{
	return value_len > 0 ? 28 + (RECORD_HEADER_SIZE + key_len + value_len) / 4 * 5 : 0;
}

static void plan_count(struct plan *p, const struct content *served)
{
	for (size_t i = 0; i < served->n; i++)
		p->bytes_now +=
		    plan_record_bytes(served->record[i].key.len, served->record[i].value.len);
	p->bytes = p->bytes_now;
	for (size_t i = 0; i < p->n; i++) {
		const struct plan_step *s = &p->step[i];
		struct slice now = content_value(served, s->key);

		p->added += now.len == 0;
		p->deleted += now.len != 0 && s->value.len == 0;
		p->replaced += now.len != 0 && s->value.len != 0;
		p->bytes += plan_record_bytes(s->key.len, s->value.len);
		p->bytes -= plan_record_bytes(s->key.len, now.len);
	}
}

/* A record that a transaction deletes stays as an empty one. Only a wipe removes it, so all others are written again. */
static void plan_wipe(struct plan *p, const struct content *served)
{
	bool *has_step = array_zeroed(served->n + 1, sizeof(bool));

	for (size_t i = 0; i < p->n; i++) {
		const struct content_record *r = content_find(served, p->step[i].key);

		if (r != NULL)
			has_step[r - served->record] = true;
	}
	for (size_t i = 0; i < served->n; i++)
		if (!has_step[i])
			plan_add(p, served->record[i].key, served->record[i].value)->is_for_wipe =
			    true;
	free(has_step);
	p->wipes = true;
}

/* If only some of the steps are done, no id is given out that comes back with the others */
static void plan_order(struct plan *p)
{
	for (size_t i = 0; i < p->n; i++) {
		struct plan_step step = p->step[i];

		if (!ids_come_first(p->kind, &step))
			continue;
		p->step[i] = p->step[p->first_n];
		p->step[p->first_n++] = step;
	}
}

/* Samba converts a database as a whole, by the version that it has noted there. It would misread merged records. */
static bool formats_differ(enum db_kind kind, const struct content *copy,
			   const struct content *served)
{
	for (size_t i = 0; i < copy->n && kind_is_known(kind); i++) {
		const struct content_record *r = &copy->record[i];

		if (meaning_role(kind, r->key) == ROLE_VERSION &&
		    content_find(served, r->key) != NULL &&
		    !slice_equal(content_value(served, r->key), r->value))
			return true;
	}
	return false;
}

void plan_make(struct plan *p, const struct db_args *a, const struct content *copy,
	       const struct content *served)
{
	bool ids_agree;

	*p = (struct plan){ .kind = kind_of_both(copy, served) };
	ids_agree = p->kind != KIND_AUTORID || ids_have_one_layout(copy, served);
	if (!a->is_missing && a->only_n == 0)
		plan_all(p, copy, served, ids_agree && !a->is_import);
	else if (!ids_agree)
		p->refusal = "the ranges of idmap_autorid have other ids in the file than in the "
			     "live database" RESTORE_ALL;
	else if (formats_differ(p->kind, copy, served))
		p->refusal = "Samba has written the file in another format than the live "
			     "database" RESTORE_ALL;
	else
		plan_some(p, a, copy, served);
	if (p->kind == KIND_SECRETS && a->only_n == 0 && !a->is_import)
		account_keep(p, copy, served);
	plan_count(p, served);
	if (kind_is_idmap(p->kind) &&
	    (p->deleted > 0 || (served->empty_n > 0 && p->bytes <= RESTORE_WIPE_BYTES)))
		plan_wipe(p, served);
	plan_order(p);
}
