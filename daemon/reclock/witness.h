/* SPDX-License-Identifier: GPL-3.0-or-later */
/* witness.h: the table of floors in the recovery lock's file. Both may block, and work with or without the lock. */
#ifndef COTDB_RECLOCK_WITNESS_H
#define COTDB_RECLOCK_WITNESS_H

#include "backend.h"

/* The answer's table and error are lent until the next call */
struct core_witness_answer witness_read(struct reclock *r, bool is_poll);
/* An empty table clears the witness */
struct core_witness_answer witness_write(struct reclock *r, uint64_t number, struct slice table);

#endif
