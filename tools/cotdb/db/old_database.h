/* SPDX-License-Identifier: GPL-3.0-or-later */
/* old_database.h: what the cluster lacks or contradicts of a database that Samba has written without clustering */
#ifndef COTDB_DB_OLD_DATABASE_H
#define COTDB_DB_OLD_DATABASE_H

#include "content.h"

/* A server's id mappings, and its groups, whose gids come from the same range without a mapping */
struct id_databases {
	struct content idmap, groups;
};

/* The cluster's `idmap config *` */
struct id_range {
	uint32_t low, high;
	uint32_t size; /* of each range of idmap_autorid; 0 with another backend */
};

struct old_difference {
	size_t lacking;	     /* `cotdb db restore --missing` brings these */
	size_t contradicted; /* it leaves these as the cluster has them */
	char example[160];   /* a contradicted one, or else a lacking one */
	char ids[400]; /* the old ids that are contradicted; ends in "..." if there are more */
};

/* Whether the server has given out an id. counts_well_known: also for Everyone, BUILTIN's groups and the like */
bool old_ids_exist(const struct id_databases *old, bool counts_well_known);
/* Whether winbindd could use the old mappings with that configuration */
bool old_ids_fit(const struct id_databases *old, struct id_range range);
struct old_difference old_ids_compare(const struct id_databases *old,
				      const struct id_databases *live);

/* The share that a record of share_info.tdb restricts, lent from the record; or NULL */
const char *old_share_name(const struct content_record *r);
/* Adds such a record to *d, unless the cluster has the same. was_copied: other permissions there are the admin's. */
void old_share_compare(const struct content_record *r, const struct content *live, bool was_copied,
		       struct old_difference *d);

#endif
