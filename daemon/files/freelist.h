/* SPDX-License-Identifier: GPL-3.0-or-later */
/* freelist.h: keeps the time that libtdb searches its free list linear in the size of a large transaction */
#ifndef COTDB_FREELIST_H
#define COTDB_FREELIST_H

#include "records.h"

/* Calls store() for each record of the rec_buffer, in a transaction that has begun. Records that will grow may be
 * deleted first. 0, -errno, or store()'s error */
[[nodiscard]] int freelist_store(struct records_edit *edit, struct slice records,
				 int (*store)(void *edit, const struct ctdb_rec_data *r));

#endif
