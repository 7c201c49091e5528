/* SPDX-License-Identifier: GPL-3.0-or-later */
/* args.c: the patterns of `cotdb db ... --only` */
#include <fnmatch.h>
#include "source.h"
#include "meaning.h"

bool db_args_match(const struct db_args *a, const char *database, const struct content_record *r)
{
	char key[1024];
	struct meaning m;

	if (a->only_n == 0)
		return true;
	meaning_text(r->key, key, sizeof(key));
	meaning_of(database, r, &m);
	for (int i = 0; i < a->only_n; i++)
		if (fnmatch(a->only[i], key, FNM_NOESCAPE | FNM_CASEFOLD) == 0 ||
		    (m.name[0] != '\0' &&
		     fnmatch(a->only[i], m.name, FNM_NOESCAPE | FNM_CASEFOLD) == 0))
			return true;
	return false;
}
