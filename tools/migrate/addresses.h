/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.h: the commands for the addresses of clients */
#ifndef COTDB_MIGRATE_ADDRESSES_H
#define COTDB_MIGRATE_ADDRESSES_H

#include "write.h"

/* A resource for each line of public_addresses, with its constraints */
void migrate_addresses(struct migrate_writer *w);
/* It starts after smbd; runs only with it; prefers nodes where smbd is up already */
enum { MIGRATE_ORDERED = 1, MIGRATE_COLOCATED = 2, MIGRATE_PREFERS = 4 };
/* The constraints that keep the resource `id` where smbd serves; name: what their ids are made of. Neither needs quotes. */
void migrate_address_tie(struct migrate_writer *w, const char *id, const char *name,
			 unsigned int ties);
/* The location constraint, with that id, that keeps the primitive `address` off nodes whose interface for it has no link.
 * Both ids are as the CIB has them, not quoted. */
void migrate_link_rule(struct migrate_writer *w, const char *id, const char *address);

#endif
