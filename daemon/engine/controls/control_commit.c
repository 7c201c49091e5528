/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_commit.c: TRANS3_COMMIT: a client's transaction in a persistent or replicated database.
 * The database is named twice, in the control's srvid (Samba; 0 from the ctdb command) and in front
 * of the records; core/replicas/commit.c does the rest, and answers.
 */
#include "control_handlers.h"

#include "daemon/engine/clients/retry.h"

/* 0: it is malformed */
static uint64_t commit_seq(struct slice records, uint32_t db_id)
{
	uint64_t seq, seq_rsn;

	return core_commit_read(records, db_id, &seq, &seq_rsn) == 0 ? seq : 0;
}

int32_t control_trans3_commit(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct client *cl = r->client;
	struct ctdb_rec_buffer b;

	if (cl == NULL)
		return control_refuse(a, "a client can commit only on its own node");
	if (ctdb_rec_buffer_decode(&c, &b) != 0 || (r->srvid != 0 && r->srvid != b.db_id))
		b.db_id = 0; /* none has it: refused like any other */
	cl->commit_db = b.db_id;
	cl->commit_seq = commit_seq(r->data, b.db_id);
	if (cl->commit_seq != 0)
		retry_keep_control(r, b.db_id, NULL);
	if (control_restore_is_running(r->clients, b.db_id)) {
		clients_committed(r->engine, cl->id, r->reqid, COMMIT_REFUSED,
				  "the database is being wiped or restored");
		return CONTROL_LATER;
	}
	cl->commit_ms = monotonic_ms();
	cl->commit_us = monotonic_us();
	core_commit(r->engine->core, cl->id, r->reqid, b.db_id, r->data);
	return CONTROL_LATER;
}

/* What Samba would conclude from the sequence number. But a refused commit whose number is there was not stored,
 * whatever that looks like: the core finds that out when it is tried again. */
static enum answer_cause commit_cause(const struct client *cl, int status)
{
	const struct core *core = cl->owner->engine->core;
	struct core_db_info db;

	if (cl->commit_seq == 0 || status == COMMIT_TOO_LARGE ||
	    !core_db_by_id(core, cl->commit_db, &db) || !db_flags_replicated(db.flags))
		return ANSWER_COMMIT_IMPOSSIBLE;
	if (db.is_lost)
		return ANSWER_COMMIT_DECLINED;
	if (db.content.seq != cl->commit_seq && db.content.seq != cl->commit_seq - 1)
		return ANSWER_COMMIT_OVERTAKEN;
	if (db.content.seq == cl->commit_seq && status == COMMIT_VIEW_CHANGED)
		return ANSWER_COMMIT_STORED;
	return status == COMMIT_REFUSED ? ANSWER_COMMIT_DECLINED : ANSWER_COMMIT_INTERRUPTED;
}

void clients_committed(struct engine *e, uint64_t client, uint32_t reqid, int status,
		       const char *text)
{
	struct clients *s = e->clients;
	struct client *cl = s != NULL ? client_find(s, client) : NULL;

	if (cl == NULL)
		return;
	if (status == 0 && cl->commit_ms != 0)
		counters_add_commit(s, cl->commit_db, monotonic_us() - cl->commit_us);
	cl->commit_ms = 0;
	if (status == 0)
		control_answer_later(s, client, reqid, 0, slice_of(NULL, 0), "");
	else if (status < 0 && !client_is_samba(cl))
		control_late(s, client, reqid, status, text);
	else
		control_fail_later(s, client, reqid, commit_cause(cl, status), status, text);
}
