/* SPDX-License-Identifier: GPL-3.0-or-later */
/* handover.h: what a database has after it has moved from a single server into a cluster, or back */
#ifndef COTDB_DB_HANDOVER_H
#define COTDB_DB_HANDOVER_H

#include "content.h"

struct handover {
	const char *database;	    /* Samba's name for it */
	const struct content *from; /* of the side that has served last */
	const struct content *into;
	bool moves_account; /* both sides are the same member of a domain */
	/* For id mappings that `from` has made without knowing those of `into`: the group mappings that go with the result.
	 * Otherwise NULL. */
	const struct content *groups;
};

/* The records that `into` has afterwards. They are lent from both sides; the caller frees only the array. */
struct content handover_result(const struct handover *h);

/* Whether a database has exactly the wanted records */
bool handover_is_complete(const struct content *c, const struct content *wanted);

/* The records of one side that decide an owner or an access, and that the result lacks or has with another value */
struct handover_loss {
	size_t n;
	char example[320]; /* such as "user anna" */
	char name[256];	   /* of that example: "anna" */
};
struct handover_loss handover_loss(const char *database, const struct content *side,
				   const struct content *result);

/* Whether Samba keeps id mappings in a database of that name */
bool handover_is_idmap(const char *database);
/* Whether two nodes that are one server agree on that record, even if one has never served: an id mapping, a privilege
 * of a SID that is not built in, or the age of the machine password */
bool handover_tells_servers_apart(const char *database, struct slice key);

#endif
