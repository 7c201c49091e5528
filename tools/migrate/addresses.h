/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.h: the commands for the addresses of clients */
#ifndef COTDB_MIGRATE_ADDRESSES_H
#define COTDB_MIGRATE_ADDRESSES_H

#include "write.h"

/* A resource for each line of public_addresses, with its constraints */
void migrate_addresses(struct migrate_writer *w);

#endif
