/* SPDX-License-Identifier: GPL-3.0-or-later */
/* choose.h: the versions of a database that members have reported */
#ifndef COTDB_CORE_CHOOSE_H
#define COTDB_CORE_CHOOSE_H

#include "replica.h"

/* A version that members have */
struct candidate {
	const struct member *source; /* the first of them */
	struct core_content content;
	const struct core_history *past;
	bool is_served;
};

static inline bool candidate_covers(const struct candidate *a, const struct candidate *b)
{
	return content_covers(&a->content, a->past, &b->content);
}

const struct db_told *member_reported_db(const struct member *m, uint32_t db_id); /* or NULL */
/* newest: plan_newest() */
struct candidate candidate_of(const struct member *m, uint32_t db_id, uint32_t newest);
bool candidate_is_better(const struct candidate *a, const struct candidate *b);
const struct candidate *candidates_best(const struct candidate *list, size_t n); /* or NULL */
struct choice choice_of(const struct candidate *x); /* NULL: nobody has a good replica */

struct choice choose_as_older(const struct core *c, const struct db *db, struct candidate *list,
			      size_t n);

#endif
