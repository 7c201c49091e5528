/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_records.h: reads the records of a volatile database on all nodes, without moving any */
#ifndef COTDB_ASK_RECORDS_H
#define COTDB_ASK_RECORDS_H

#include "lib/cotdb.h"
#include "lib/samba_record.h"

/* flags: of the record's header. Borrows key and data until return. A result other than 0 ends the traverse. */
typedef int record_visit(void *arg, struct slice key, uint32_t flags, struct slice data);

/* Returns 0 after the last record, or the result of visit(), or -errno. A record that moves meanwhile may be missed or
 * repeated. With a pnn, it reads that node's file instead, including stale records, and misses none. */
#define ASK_ALL_NODES UINT32_MAX
int ask_records(const char *socket, uint32_t db_id, uint32_t pnn, uint64_t deadline_ms,
		record_visit *visit, void *arg);
/* Whether a process that a record names still runs: 1, 0 or -errno */
int ask_process_exists(struct cotdb *h, const struct samba_process *p);

#endif
