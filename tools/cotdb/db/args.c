/* SPDX-License-Identifier: GPL-3.0-or-later */
/* args.c: the patterns of `cotdb db ... --only` */
#include "source.h"
#include "meaning.h"
#include "tools/common/name.h"

/* Whether any pattern matches. has_matched: NULL, or gets true for each that does */
static bool record_match(const struct db_args *a, enum db_kind kind, const struct content_record *r,
			 bool *has_matched)
{
	bool has_any = false;
	char key[1024];
	struct meaning m;

	meaning_text(r->key, key, sizeof(key));
	meaning_of(kind, r, &m);
	for (int i = 0; i < a->only_n; i++) {
		if (!name_match(a->only[i], key) &&
		    (m.name[0] == '\0' || !name_match(a->only[i], m.name)))
			continue;
		if (has_matched == NULL)
			return true;
		has_any = has_matched[i] = true;
	}
	return has_any;
}

bool db_args_match(const struct db_args *a, enum db_kind kind, const struct content_record *r)
{
	return a->only_n == 0 || record_match(a, kind, r, NULL);
}

bool db_args_find(const struct db_args *a, enum db_kind kind, const struct content *c,
		  bool *has_matched)
{
	bool has_any = false;

	for (size_t i = 0; i < c->n; i++)
		has_any |= record_match(a, kind, &c->record[i], has_matched);
	return has_any;
}
