/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_rules.h: what a restore observes for records that depend on each other; private to this directory */
#ifndef COTDB_DB_RESTORE_RULES_H
#define COTDB_DB_RESTORE_RULES_H

#include "restore_plan.h"

/* The end of each refusal to merge */
#define RESTORE_ALL "; restore all of it, without --missing and --only"

/* The step is lent until the next call */
struct plan_step *plan_add(struct plan *p, struct slice key, struct slice value);

/* A merge of some records of one content into another */
struct merge {
	struct plan *plan;
	const struct content *from, *into;
	bool *is_wanted; /* for each record of `from` */
};

/* After an interrupted restore, selects the missing half of each pair of which only the half that `a` asks for was
 * stored */
void ids_complete(struct merge *m, const struct db_args *a);
/* Both correct is_wanted, and may add steps of their own. */
void ids_merge(struct merge *m);
void registry_merge(struct merge *m);
/* Of Samba's secrets: drops the steps that would change a machine account whose live password is newer */
void account_keep(struct plan *p, const struct content *copy, const struct content *served);
/* Whether the record is one of a machine account, or has a SID */
bool account_has_key(struct slice key);
/* Whether `copy` has a machine account, and `served` has no newer password of the same one */
bool account_may_replace(const struct content *copy, const struct content *served);

/* Whether Samba would allocate wrong ids, or convert the database, if it found other records without this one */
bool ids_come_first(enum db_kind kind, const struct plan_step *s);
/* Whether a range and an allocated id mean the same in two databases of idmap_autorid */
bool ids_have_one_layout(const struct content *a, const struct content *b);

#endif
