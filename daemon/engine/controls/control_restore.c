/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_restore.c: `ctdb wipedb` and `ctdb restoredb`: the controls that the command sends to every
 * node. core/replicas/restore.c says what they are, and decides about each; here they are read and
 * answered, and what the command's own node has collected becomes a commit, or a wipe, of all nodes.
 *
 * Between DB_FREEZE and DB_THAW a node's clients are refused commits to the database, and told so
 * late (control_late.c), as when CTDB recovers; they may read. That ends when the connection does, on the
 * other nodes because this one tells them, and everywhere when nothing was heard for too long.
 *
 * The sequence number does not go back to the backup's, since it names a content. Nor do Samba's counters of ids
 * (restore_counters.c).
 */
#include "control_handlers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/log.h"
#include "restore_counters.h"

static void restore_end(struct clients *s, struct core_restore *x)
{
	if (x->fsm.state == CORE_RESTORE_PUSHING && !s->is_closing)
		core_deregister(s->engine->core, CLIENT_ID_RESTORE, x->srvid);
	core_restore_end(x);
}

bool control_restore_is_running(struct clients *s, uint32_t db_id)
{
	return core_restore_is_running(&s->restores, db_id);
}

/* 0, or -1 with a text */
static int32_t restore_answer(struct control_answer *a, enum core_restore_verdict v)
{
	static const char *const why[] = {
		[CORE_RESTORE_EXISTS] = "the database is already being wiped or restored",
		[CORE_RESTORE_TOO_MANY] = "too many databases are being wiped or restored",
		[CORE_RESTORE_NOT_FROZEN] =
		    "the database is not frozen by this connection (DB_FREEZE)",
		[CORE_RESTORE_NOT_BEGUN] = "no transaction has begun (DB_TRANSACTION_START)",
		[CORE_RESTORE_ONLY_WIPED] = "a volatile database can be wiped, but not restored",
		[CORE_RESTORE_NOT_WIPED] = "records can be sent only once, after WIPE_DATABASE",
		[CORE_RESTORE_OTHER_PUSHES] =
		    "another database is being restored; restore one at a time",
		[CORE_RESTORE_NOT_PUSHING] = "no records were announced (DB_PUSH_START)",
		[CORE_RESTORE_NOT_WHOLE] =
		    "only a whole database can be committed: WIPE_DATABASE, then the records",
		[CORE_RESTORE_IS_BUSY] = "it is already being wiped",
	};

	return v == CORE_RESTORE_GRANTED ? 0 : control_refuse(a, "%s", why[v]);
}

static void restore_log_write(void *world, enum core_log level, const char *text)
{
	(void)world;
	log_at((int)level, "%s", text);
}

static const struct fsm_log restore_log = { .write = restore_log_write };

/* The sizes of the data were checked: a database's id, and a generation in some. That is ignored: the commit or wipe
 * at the end reaches all nodes that are active by then. */
static struct core_restore_step restore_step(const struct control_request *r)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct core_restore_step step = { .log = &restore_log,
					  .from_pnn = { r->from_pnn },
					  .client = r->client ? r->client->id : 0,
					  .now_ms = monotonic_ms() };

	(void)cursor_u32(&c, &step.db_id);
	return step;
}

/* The one that this control belongs to; NULL, with a text */
static struct core_restore *restore_of(struct control_request *r, struct control_answer *a)
{
	const struct core_restore_step step = restore_step(r);
	struct core_restore *x = NULL;

	(void)restore_answer(a, core_restore_of(&r->clients->restores, &step, &x));
	return x;
}

/* ---- steps ---- */

int32_t control_db_freeze(struct control_request *r, struct control_answer *a)
{
	const struct core_restore_step step = restore_step(r);
	enum core_restore_verdict v;
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	if (status != 0)
		return status;
	v = core_restore_freeze(&r->clients->restores, &step, !db_flags_replicated(info.flags));
	if (v == CORE_RESTORE_EXISTS)
		return control_refuse(a, "database %s is already being wiped or restored",
				      info.name);
	if (v == CORE_RESTORE_GRANTED)
		log_notice("a client began to wipe or restore a database | db=%s pid=%d", info.name,
			   r->client ? (int)r->client->pid : 0);
	return restore_answer(a, v);
}

int32_t control_db_thaw(struct control_request *r, struct control_answer *a)
{
	struct core_restore *x = restore_of(r, a);

	if (x == NULL)
		return -1;
	if (!core_restore_may_end(x))
		return control_refuse(a, "it is being wiped");
	restore_end(r->clients, x);
	return 0;
}

int32_t control_db_transaction_start(struct control_request *r, struct control_answer *a)
{
	struct core_restore *x = restore_of(r, a);

	if (x == NULL)
		return -1;
	core_restore_begin(x);
	return 0;
}

int32_t control_wipe_database(struct control_request *r, struct control_answer *a)
{
	struct core_restore *x = restore_of(r, a);

	return x != NULL ? restore_answer(a, core_restore_wipe(x)) : -1;
}

/* Whether a database is good is told by its files alone */
int32_t control_db_set_healthy(struct control_request *r, struct control_answer *a)
{
	return restore_of(r, a) != NULL ? 0 : -1;
}

/* ---- records ---- */

int32_t control_db_push_start(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct core_restore *x = restore_of(r, a);
	struct ctdb_pulldb_ext push;
	int32_t status;

	if (x == NULL)
		return -1;
	if (ctdb_pulldb_ext_decode(&c, &push) != 0)
		return control_refuse(a, "malformed data");
	status = restore_answer(a, core_restore_push(&r->clients->restores, x, push.srvid));
	if (status == 0)
		core_register(r->engine->core, CLIENT_ID_RESTORE, push.srvid);
	return status;
}

/* Within an op: nothing of struct core is called. The id of a database that the command sends with
 * them is no such thing: the srvid alone tells. What is malformed does not count, and so is found by
 * DB_PUSH_CONFIRM. */
void control_restore_message(struct clients *s, uint64_t srvid, struct slice data)
{
	struct core_restore *x = core_restore_pushing(&s->restores, srvid);
	struct cursor c = cursor_of(data.p, data.len);
	struct ctdb_rec_buffer b;
	struct ctdb_rec_data one;

	if (x == NULL || ctdb_rec_buffer_decode(&c, &b) != 0)
		return;
	struct slice records = slice_of(c.p, c.left);
	for (uint32_t i = 0; i < b.count; i++)
		if (ctdb_rec_data_decode(&c, &one) != 0 || one.key.len == 0)
			return;
	records.len -= c.left; /* what is behind the last one */
	if (core_restore_add(x, records, b.count, monotonic_ms()) != 0)
		log_warning("cannot restore a backup: too large for one commit; use cotdb db "
			    "restore | db_id=0x%08" PRIx32,
			    x->db_id);
}

int32_t control_db_push_confirm(struct control_request *r, struct control_answer *a)
{
	struct core_restore *x = restore_of(r, a);

	if (x == NULL || restore_answer(a, core_restore_confirm(x)) != 0)
		return -1;
	core_deregister(r->engine->core, CLIENT_ID_RESTORE, x->srvid);
	writer_u32(&a->data, x->count);
	return 0;
}

/* ---- the end ---- */

static int32_t restore_wipe(struct control_request *r, struct control_answer *a, uint32_t db_id)
{
	int rc = core_wipe(r->engine->core, db_id);

	if (rc == -EINPROGRESS)
		return CONTROL_LATER;
	(void)core_restore_wiped(&r->clients->restores, db_id, monotonic_ms());
	if (control_view_repeat(r->clients, r->client->id, r->reqid, rc, ""))
		return CONTROL_LATER;
	if (rc == -EAGAIN)
		return control_refuse_inactive(r->clients, a);
	return control_refuse(
	    a, rc == -EOPNOTSUPP
		   ? "a node runs a release that this one cannot work with; see cotdb status"
		   : "cannot wipe the database");
}

void clients_wiped(struct engine *e, uint32_t db_id, int status, uint32_t pnn, const char *why)
{
	struct core_restore *x =
	    e->clients ? core_restore_wiped(&e->clients->restores, db_id, monotonic_ms()) : NULL;
	char text[CONTROL_TEXT_SIZE] = "";

	if (x == NULL || control_view_repeat(e->clients, x->client, x->reqid, status, why))
		return;
	if (status == -EBUSY)
		snprintf(text, sizeof(text), "refused by %.64s: %.170s", engine_node(e, pnn).text,
			 why);
	else if (status != 0)
		snprintf(text, sizeof(text), "%s",
			 status == -EAGAIN     ? "the cluster's membership changed; try again"
			 : status == -EALREADY ? "another client is wiping or detaching it"
					       : "the database no longer exists");
	control_answer_later(e->clients, x->client, x->reqid, status == 0 ? 0 : -1,
			     slice_of(NULL, 0), text);
}

/* Only `ctdb restoredb` pushes records to an srvid in the range of tools (SRVID_CTDB_PUSHDB, ctdb/tools/ctdb.c).
 * `ctdb wipedb` pushes none, and libcotdb's users get exactly the records that they have sent. */
static bool restore_is_restoredb(const struct core_restore *x)
{
	return x->srvid >> 56 == CTDB_SRVID_TOOL >> 56;
}

static int32_t restore_replace(struct control_request *r, struct control_answer *a,
			       const struct core_restore *x)
{
	const size_t head_bytes = 8, size = x->len + RESTORE_COUNTERS_BYTES;
	struct ctdb_rec_buffer b = { x->db_id, x->count };
	uint8_t *p = malloc(head_bytes + size);
	struct writer head, records;
	int rc = 0;

	if (p == NULL)
		return control_refuse(a, "out of memory");
	head = writer_of(p, head_bytes);
	records = writer_of(p + head_bytes, size);
	if (restore_is_restoredb(x))
		rc = restore_counters_merge(r->engine, x, &records, &b.count);
	else
		writer_bytes(&records, x->records, x->len);
	ctdb_rec_buffer_encode(&head, &b);
	if (rc == 0)
		core_replace(r->engine->core, x->client, r->reqid, x->db_id,
			     slice_of(p, head.len + records.len));
	free(p);
	if (rc == -EAGAIN)
		return control_refuse(a, "not restored: another process has locked the database; "
					 "try again");
	return rc == 0 ? CONTROL_LATER
		       : control_refuse(a, "not restored: cannot keep the counters of ids: %s",
					strerror(-rc));
}

int32_t control_db_transaction_commit(struct control_request *r, struct control_answer *a)
{
	struct core_restore *x = restore_of(r, a);
	enum core_restore_duty duty;

	if (x == NULL || restore_answer(a, core_restore_commit(x, r->reqid, &duty)) != 0)
		return -1;
	switch (duty) {
	case CORE_RESTORE_WIPES:
		return restore_wipe(r, a, x->db_id);
	case CORE_RESTORE_REPLACES:
		return restore_replace(r, a, x);
	case CORE_RESTORE_COUNTS:
		break;
	}
	return 0;
}

/* Of the cotdb command: all at once, and so without the steps above, for a database that is lost */
int32_t control_db_replace(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_rec_buffer b;
	struct core_db_info info;

	if (r->client == NULL)
		return control_refuse(a,
				      "a client can restore a database only through its own node");
	if (ctdb_rec_buffer_decode(&c, &b) != 0)
		return control_refuse(a, "malformed records");
	if (control_db_find(r, a, &info) != 0) /* which a rec_buffer begins with */
		return -1;
	if (control_restore_is_running(r->clients, b.db_id))
		return restore_answer(a, CORE_RESTORE_EXISTS);
	if (core_replace_lost(r->engine->core, r->client->id, r->reqid, b.db_id, r->data) != 0)
		return control_refuse(a, "not restored: a node with a good replica is back; cotdb "
					 "db diff shows what else this file has");
	return CONTROL_LATER;
}

/* The command has ended in the middle: the other nodes need not wait for it */
static void restore_give_up(struct clients *s, struct core_restore *x)
{
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));
	struct req_control m = { .opcode = CTDB_CONTROL_DB_THAW, .flags = CTDB_CONTROL_NOREPLY };
	struct core_node_status n;

	log_notice(
	    "%s | db_id=0x%08" PRIx32,
	    x->fsm.state == CORE_RESTORE_WAITING
		? "the client exited while its database was being wiped"
		: "cancelled the wipe or restore of a database: the client exited or timed out",
	    x->db_id);
	writer_u32(&w, x->db_id);
	m.data = slice_of(w.p, w.len);
	for (size_t i = 0; x->client != 0 && core_node_status(s->engine->core, i, &n) == 0; i++)
		if (n.pnn.v != s->engine->pnn && n.state != CORE_NODE_ABSENT)
			control_tell(s, n.pnn.v, &m);
	restore_end(s, x);
}

void control_restore_client_gone(struct clients *s, uint64_t client)
{
	struct core_restore *x;

	while ((x = core_restore_abandoned(&s->restores, client)) != NULL)
		restore_give_up(s, x);
}

void control_restore_second(struct clients *s, uint64_t now_ms)
{
	struct core_restore *x;

	while ((x = core_restore_overdue(&s->restores, now_ms)) != NULL)
		restore_give_up(s, x);
}

void control_restore_close(struct clients *s)
{
	for (size_t i = 0; i < CORE_RESTORES_MAX; i++)
		if (s->restores.restore[i].fsm.state != CORE_RESTORE_NONE)
			restore_end(s, &s->restores.restore[i]);
}
