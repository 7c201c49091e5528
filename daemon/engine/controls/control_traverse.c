/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_traverse.c: TRAVERSE_START, TRAVERSE_START_EXT and TRAVERSE_FILE. The answer precedes the first record:
 * the core begins when the client's output has drained, which is looked at when the event is over
 * and the answer stands in it.
 */
#include "control_handlers.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/engine/clients/retry.h"
#include "daemon/engine/store/store.h"

/* Its files are frozen until quorum is back, which may be never */
static bool traverse_is_frozen(const struct engine *e, uint32_t db_id)
{
	struct core_status status;
	struct core_db_info info;

	core_status(e->core, &status);
	return status.is_frozen && core_db_by_id(e->core, db_id, &info) &&
	       !db_flags_replicated(info.flags);
}

/* An admin would rather see these fail than hang. Any other program may be a server, which a disconnect would end. */
static bool client_is_admin_tool(const struct client *cl)
{
	struct store_holder process = { 0 };

	store_process(cl->pid, &process);
	return strcmp(process.program, "smbstatus") == 0 || strcmp(process.program, "net") == 0;
}

static int32_t traverse_start(struct control_request *r, struct control_answer *a,
			      struct core_traverse *t)
{
	uint32_t timeout_s = tunable_get(&r->clients->tunables, TUNABLE_TraverseTimeout);

	t->is_patient = answer_action(r->client, ANSWER_TRAVERSE_SLOW) == ACTION_QUEUE;
	t->is_for_people = t->is_patient && client_is_admin_tool(r->client);
	t->timeout_ms = timeout_s < UINT32_MAX / 1000 ? timeout_s * 1000 : UINT32_MAX;
	retry_keep_control(r, t->db_id, NULL);
	switch (traverse_is_frozen(r->engine, t->db_id)
		    ? -EAGAIN
		    : core_traverse(r->engine->core, r->client->id, t)) {
	case 0:
		break;
	case -ENOENT:
		return control_refuse(a, "no database with the id 0x%08x is attached", t->db_id);
	case -EAGAIN:
		a->cause = ANSWER_TRAVERSE_NOT_ACTIVE;
		return control_refuse_inactive(r->clients, a);
	case -ESRCH:
		return control_refuse(a, "that node is not active");
	case -EBUSY:
		return control_refuse(a, "this connection has too many traverses at once");
	default:
		return control_refuse_as(a, ANSWER_TRAVERSE_TOO_MANY,
					 "this node has too many traverses at once");
	}
	r->client->is_awaited = true;
	r->clients->has_drained = true;
	return 0;
}

int32_t control_traverse_start(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_traverse_start t;

	if (ctdb_traverse_start_decode(&c, &t) != 0)
		return control_refuse(a, "malformed traverse");
	return traverse_start(
	    r, a, &(struct core_traverse){ .db_id = t.db_id, .tag = t.reqid, .srvid = t.srvid });
}

int32_t control_traverse_start_ext(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_traverse_start_ext t;

	if (ctdb_traverse_start_ext_decode(&c, &t) != 0)
		return control_refuse(a, "malformed traverse");
	return traverse_start(r, a,
			      &(struct core_traverse){ .db_id = t.db_id,
						       .tag = t.reqid,
						       .srvid = t.srvid,
						       .with_empty = t.with_empty != 0 });
}

int32_t control_traverse_file(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_traverse_all t;

	if (r->client == NULL)
		return control_refuse(a, "this control is for the clients of this node");
	if (ctdb_traverse_all_decode(&c, &t) != 0 || t.pnn >= CORE_MAX_NODES)
		return control_refuse(a, "malformed traverse");
	return traverse_start(r, a,
			      &(struct core_traverse){ .db_id = t.db_id,
						       .tag = t.reqid,
						       .srvid = t.srvid,
						       .is_one_file = true,
						       .node = pnn_of(t.pnn) });
}

/* ---- the core's ops ---- */

bool clients_is_full(struct engine *e, uint64_t client)
{
	struct client *cl = client_find(e->clients, client);

	if (cl == NULL)
		return true; /* on its way out */
	if (cl->out.len < CLIENT_TRAVERSE_PAUSE)
		return false;
	cl->is_awaited = true;
	return true;
}

/* The protocol has no error for it: at the usual end any client would take what it has for all */
void clients_traverse_failed(struct engine *e, uint64_t client, uint32_t db_id, const char *why)
{
	struct client *cl = client_find(e->clients, client);
	char text[CONTROL_TEXT_SIZE];

	snprintf(text, sizeof(text), "its traverse is incomplete (database 0x%08x): %s", db_id,
		 why);
	if (cl != NULL)
		answer_disconnect(cl, ANSWER_TRAVERSE_INCOMPLETE, text);
}

void clients_drained(struct clients *s)
{
	s->has_drained = false;
	for (size_t i = 0; i < s->slots; i++) {
		struct client *cl = client_at(s, i);

		if (cl == NULL || !cl->is_awaited || cl->out.len >= CLIENT_TRAVERSE_GO)
			continue;
		cl->is_awaited = false;
		core_client_drained(s->engine->core, cl->id);
	}
}
