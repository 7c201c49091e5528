/* SPDX-License-Identifier: GPL-3.0-or-later */
/* deletions.h: cancels the pending deletion of a file when all processes that had it open have ended */
#ifndef COTDB_DELETIONS_H
#define COTDB_DELETIONS_H

#include "daemon/engine/clients/client_private.h"

/* Of an empty message to all engines: a process of Samba has ended. Release 0.7 drops it. */
#define DELETIONS_SRVID 0xC07DB00000000002ULL

/* 0 or -ENOMEM */
int deletions_open(struct clients *s);
void deletions_close(struct clients *s);

/* The core is storing a record, under its chain lock. Returns the data to store: the same, or none. */
struct slice deletions_filter(struct engine *e, uint32_t db_id, struct slice key,
			      const struct record_header *h, struct slice body);
/* A connection of Samba to this node has ended */
void deletions_client_gone(struct clients *s);
/* Processes may have ended, on any node. It may be called within an op. */
void deletions_hurry(struct clients *s);
/* Takes the answer to a question of control_process_ask() */
void deletions_answered(struct clients *s, uint32_t pnn, uint32_t question, bool has_ended);
/* Does what these events have left for the end of the turn, when the core may be called */
void deletions_flush(struct clients *s);
/* Whether a client that asks about a process must not learn yet that it has ended, because the client is opening a file
 * and would inherit its pending deletion */
bool deletions_hide_end(struct clients *s, uint64_t client);

#endif
