/* SPDX-License-Identifier: GPL-3.0-or-later */
/* client_world_core.c: the core of client_world.c's world, and the commands to it */
#include "client_world_private.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/ipc.h"
#include "daemon/core/core_hot.h"
#include "daemon/engine/clients/client.h"
#include "daemon/engine/cluster/cluster.h"
#include "lib/cursor.h"
#include "lib/jenkins.h"
#include "lib/protocol.h"

void core_status(const struct core *c, struct core_status *s)
{
	*s = (struct core_status){
		.view = c->is_active && !c->is_view_changing ? CORE_VIEW_ACTIVE : CORE_VIEW_GATED,
		.is_active = c->is_active,
		.is_frozen = c->is_frozen,
		.doubt = c->doubt,
		.phase = c->phase,
		.recovery = c->recovery,
		.generation = 17 + c->generations,
		.leader = { c->is_active ? 0 : CORE_UNKNOWN_PNN },
		.reason = c->is_active ? REASON_NONE : REASON_NO_QUORUM,
		.since_ms = 1,
		.gate[CORE_GATE_QUORUM].since_ms = c->quorum_since_ms,
		.calls = c->calls,
		.drain = c->is_draining ? CORE_DRAIN_DRAINING : CORE_DRAIN_OFF,
	};
	s->gate[CORE_GATE_QUORUM].is_open = c->is_active;
	s->gate[CORE_GATE_QUORUM].reason = REASON_NO_QUORUM;
}

int core_node_status(const struct core *c, size_t i, struct core_node_status *s)
{
	if (i > 2)
		return -ENOENT;
	*s = (struct core_node_status){ .pnn = { (uint32_t)i }, .boot_id = 100 + i };
	snprintf(s->name, sizeof(s->name), "node%zu", i + 1);
	snprintf(s->address, sizeof(s->address), "192.0.2.%zu", i + 1);
	s->state = c->is_active ? CORE_NODE_ACTIVE : CORE_NODE_MEMBER;
	if (i == 2 && !c->has_node_2)
		s->state = CORE_NODE_ABSENT;
	s->is_connected = i == 1 && c->is_connected;
	s->owes = i == 1 ? c->owes : CORE_OWES_NOTHING;
	s->veto = i == 2 ? c->veto : NULL;
	s->is_pending = s->veto != NULL;
	return 0;
}

bool core_may_live(const struct core *c, struct pnn pnn)
{
	return pnn.v <= 2 && (pnn.v != 2 || !c->is_node_2_fenced);
}

int core_call(struct core *c, uint64_t client, uint32_t reqid, const struct core_call *call)
{
	static const char text[] = "value of ";
	uint8_t data[256];
	struct writer w = writer_of(data, sizeof(data));
	size_t i;

	c->calls++;
	for (i = 0; i < c->dbs && c->db[i].db_id != call->db_id; i++)
		;
	if (i == c->dbs) {
		clients_call_error(c->engine, client, reqid, NULL, "no such database");
		return 0;
	}
	if (c->is_call_refused) {
		clients_call_error(c->engine, client, reqid, call, "its owner has no room");
		return 0;
	}
	if (call->callid == CALL_FETCH) {
		writer_bytes(&w, text, sizeof(text) - 1);
		writer_bytes(&w, call->key.p, call->key.len);
	}
	clients_call_reply(c->engine, client, reqid, slice_of(w.p, w.len));
	return c->is_congested;
}

static void world_command(struct core *c, struct slice data)
{
	struct cursor cur = cursor_of(data.p, data.len);
	uint32_t command = 0;

	if (cursor_u32(&cur, &command))
		return;
	switch (command) {
	case WORLD_ACTIVE:
	case WORLD_INACTIVE:
		c->is_active = command == WORLD_ACTIVE;
		break;
	case WORLD_NODE_2_GONE:
	case WORLD_NODE_2_BACK:
		c->has_node_2 = command == WORLD_NODE_2_BACK;
		c->is_node_2_fenced = false;
		break;
	case WORLD_NODE_2_FENCED:
		c->is_node_2_fenced = true;
		break;
	case WORLD_FROZEN:
	case WORLD_NOT_FROZEN:
		c->is_frozen = command == WORLD_FROZEN;
		break;
	case WORLD_CONGESTED:
	case WORLD_NOT_CONGESTED:
		c->is_congested = command == WORLD_CONGESTED;
		break;
	case WORLD_COMMITS_HANG:
		c->is_commit_hanging = true;
		break;
	case WORLD_COMMITS_END:
		c->is_commit_hanging = false;
		c->committing = 0;
		break;
	case WORLD_COMMITS_SUCCEED:
	case WORLD_COMMITS_TIME_OUT:
	case WORLD_COMMITS_SETTLE:
	case WORLD_COMMITS_OVERTAKEN:
		c->commits = (enum world_command)command;
		break;
	case WORLD_CALLS_REFUSED:
	case WORLD_CALLS_SERVED:
		c->is_call_refused = command == WORLD_CALLS_REFUSED;
		break;
	case WORLD_LEAVE:
		engine_leave(c->engine, REASON_STOPPING, "");
		break;
	case WORLD_CTDB_MOVES:
		world_options.number[OPTION_ctdb_moves] = 1;
		break;
	case WORLD_CTDB_ASKS:
	case WORLD_SMBSTATUS_ASKS:
		world_program = command == WORLD_CTDB_ASKS ? "ctdb" : "smbstatus";
		break;
	case WORLD_DOUBT:
		c->doubt = (struct core_doubt){ true, true, .lost = { 2 }, .records = 1204 };
		break;
	case WORLD_NODE_2_STANDBY:
		c->engine->standby[2] = STANDBY_ADMIN;
		break;
	case WORLD_NO_QUORUM:
		c->quorum_since_ms = 1;
		c->db[c->dbs++] = (struct core_db_info){ .db_id = jenkins_db_id("found.tdb"),
							 .flags = DB_PERSISTENT,
							 .name = "found.tdb" };
		break;
	case WORLD_ADDRESS_HERE:
	case WORLD_ADDRESS_GONE:
		world_address(c->engine, command == WORLD_ADDRESS_HERE);
		break;
	case WORLD_LOST:
		for (size_t i = 0; i < c->dbs; i++)
			c->db[i].is_lost = true;
		break;
	case WORLD_VIEW_CHANGES:
		c->is_view_changing = true;
		break;
	case WORLD_PEER_RECOVERS:
		c->is_peer_recovering = true;
		break;
	case WORLD_NEW_GENERATION:
		c->is_view_changing = false;
		c->generations++;
		break;
	case WORLD_NODE_2_CONGESTED:
	case WORLD_NODE_2_NOT_CONGESTED:
		c->is_peer_congested = command == WORLD_NODE_2_CONGESTED;
		break;
	}
	c->has_status_changed = true;
}

int core_message(struct core *c, uint32_t dest, uint64_t srvid, struct slice data)
{
	if (srvid == WORLD_COMMAND)
		world_command(c, data);
	if (dest != CORE_CURRENT_NODE && dest != 0 && dest < CORE_CURRENT_NODE)
		return c->is_congested;
	for (size_t i = 0; i < c->regs; i++)
		if (c->reg[i].srvid == srvid || c->reg[i].srvid == CORE_SRVID_ALL)
			clients_message(c->engine, c->reg[i].client, srvid, data);
	return 0;
}

void core_register(struct core *c, uint64_t client, uint64_t srvid)
{
	if (c->regs < MAX_REGISTRATIONS)
		c->reg[c->regs++] = (struct registration){ client, srvid };
}

int core_deregister(struct core *c, uint64_t client, uint64_t srvid)
{
	for (size_t i = 0; i < c->regs; i++)
		if (c->reg[i].client == client && c->reg[i].srvid == srvid) {
			c->reg[i] = c->reg[--c->regs];
			return 0;
		}
	return -ENOENT;
}

bool core_is_registered(const struct core *c, uint64_t client, uint64_t srvid)
{
	for (size_t i = 0; i < c->regs; i++)
		if (c->reg[i].client == client && c->reg[i].srvid == srvid)
			return true;
	return false;
}

void core_client_gone(struct core *c, uint64_t client)
{
	for (size_t i = 0; i < c->regs && c->committing != client;)
		if (c->reg[i].client == client)
			c->reg[i] = c->reg[--c->regs];
		else
			i++;
}

bool core_is_congested(const struct core *c)
{
	return c->is_congested;
}

bool core_is_peer_congested(const struct core *c, struct pnn pnn)
{
	return pnn.v == 2 && c->is_peer_congested && c->has_node_2;
}

/* Traverses: WORLD_RECORDS records of 1 KiB, told until the client is full; one of tag 0 fails. One
 * at a time. */
int core_traverse(struct core *c, uint64_t client, const struct core_traverse *t)
{
	if (c->dbs == 0 || c->db[0].db_id != t->db_id)
		return -ENOENT;
	if (!c->is_active)
		return -EAGAIN;
	if (t->tag == 1)
		return -EBUSY;
	c->traverse = *t;
	c->traverse_client = client;
	c->records_left = WORLD_RECORDS + 1;
	return 0;
}

void core_client_drained(struct core *c, uint64_t client)
{
	uint8_t record[16 + 1024] = { 0 };
	struct core_traverse *t = &c->traverse;

	if (c->doubt.is_serving) {
		if (t->is_for_people)
			clients_traverse_failed(c->engine, client, t->db_id, "a node is in doubt");
		return;
	}
	while (c->records_left > 0 && client == c->traverse_client &&
	       !clients_is_full(c->engine, client)) {
		struct writer w = writer_of(record, 16);
		bool is_end = --c->records_left == 0;

		if (is_end && t->tag == 0) {
			clients_traverse_failed(c->engine, client, t->db_id, "it is tag 0");
			return;
		}
		writer_u32(&w, is_end ? 16 : sizeof(record));
		writer_u32(&w, t->tag);
		writer_u32(&w, is_end ? 0 : t->with_empty ? 2 : 1);
		writer_u32(&w, is_end ? 0 : t->with_empty ? 1022 : 1023);
		clients_message(c->engine, client, t->srvid,
				slice_of(record, is_end ? 16 : sizeof(record)));
	}
}

void core_traverse_waits(const struct core *c, uint64_t since_ms,
			 void (*f)(void *arg, uint32_t db_id, const struct core_waiters *w),
			 void *arg)
{
	(void)c, (void)since_ms, (void)f, (void)arg;
}

void core_commit(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		 struct slice records)
{
	int status = c->commits == WORLD_COMMITS_SUCCEED    ? 0
		     : c->commits == WORLD_COMMITS_TIME_OUT ? COMMIT_TIMED_OUT
		     : c->commits == WORLD_COMMITS_SETTLE   ? COMMIT_VIEW_CHANGED
							    : COMMIT_REFUSED;

	(void)records;
	if (c->is_commit_hanging) {
		c->committing = client;
		return;
	}
	for (size_t i = 0; i < c->dbs; i++)
		if (c->db[i].db_id == db_id && c->commits != 0 && status != COMMIT_TIMED_OUT)
			c->db[i].content.seq++;
	clients_committed(c->engine, client, reqid, status, status == 0 ? "" : "refused");
}

bool core_is_committing(const struct core *c, uint64_t client)
{
	return c->committing == client;
}

const char *core_node_name(const struct core *c, struct pnn pnn)
{
	const struct cluster_node *node = cluster_node_by_pnn(c->engine, pnn.v);

	return node != NULL ? node->name : "";
}

int core_confirm_off(struct core *c, struct pnn pnn)
{
	(void)c;
	return pnn.v == 0 ? -EBUSY : pnn.v == 1 ? 0 : -ENOENT;
}

void core_drain(struct core *c, bool is_wanted)
{
	c->is_draining = is_wanted;
}

bool core_recover(struct core *c)
{
	c->generations++;
	return true;
}

const char *core_step_down(struct core *c)
{
	(void)c;
	return "no other node is active";
}

void core_begin(struct core *c)
{
	c->is_active = true;
}

struct node_set core_nodes_listed(const struct core *c, const struct node_set *nodes)
{
	struct node_set listed = *nodes;

	(void)c;
	node_set_put(&listed, pnn_of(3), false);
	return listed;
}

const struct core_floor *core_floor(const struct core *c, size_t i)
{
	return i == 0 && c->floor.name[0] != '\0' ? &c->floor : NULL;
}

bool core_floor_is_unwitnessed(const struct core *c, const struct core_floor *f)
{
	(void)f;
	return c->floors.witness == CORE_WITNESS_NONE;
}

void core_floors_status(const struct core *c, struct core_floors_status *s)
{
	*s = c->floors;
}

int core_accept_loss(struct core *c, uint32_t db_id)
{
	(void)c;
	return db_id == CORE_ALL_DBS ? -EINVAL : -EAGAIN;
}

int core_forget_loss(struct core *c, uint32_t db_id)
{
	return core_accept_loss(c, db_id);
}

void core_key_unlocked(struct core *c, uint32_t db_id, struct slice key)
{
	(void)c, (void)db_id, (void)key;
}

void core_vacuum_schedule(struct core *c, uint32_t db_id, struct slice key)
{
	(void)c, (void)db_id, (void)key;
}

void core_emptied(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h)
{
	(void)c, (void)db_id, (void)key, (void)h;
}

int core_push(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h,
	      struct slice body)
{
	(void)c, (void)db_id;
	return key.len == 3 && h->rsn == 7 && h->dmaster.v == 1 && h->flags == 0x10001 &&
		       slice_equal(body, slice_of("value", 5))
		   ? 0
		   : -EINVAL;
}

int core_push_await(struct core *c, uint64_t client, uint32_t reqid)
{
	(void)c, (void)client, (void)reqid;
	return 0;
}

void core_push_waits(const struct core *c, uint64_t client, struct core_waiters *w)
{
	core_commit_waits(c, client, w);
}

void core_vacuum_tune(struct core *c, uint32_t delay_ms, uint32_t interval_ms)
{
	(void)c, (void)delay_ms, (void)interval_ms;
}

int core_attach(struct core *c, const char *name, uint32_t db_flags)
{
	uint32_t db_id = jenkins_db_id(name);

	for (size_t i = 0; i < c->dbs; i++) {
		if (c->db[i].db_id != db_id)
			continue;
		if ((c->db[i].flags & db_flags) == db_flags)
			return 0;
		if ((db_flags & ~c->db[i].flags & ~DB_PROPERTIES) != 0)
			return -EINVAL;
		c->property = db_flags;
		c->property_of = i;
		c->attaching[c->attachings++] = db_id;
		return -EINPROGRESS;
	}
	if (c->dbs == CORE_MAX_DBS)
		return -ENOSPC;
	c->db[c->dbs].db_id = db_id;
	c->db[c->dbs].flags = db_flags;
	snprintf(c->db[c->dbs].name, CORE_NAME_SIZE, "%s", name);
	c->dbs++;
	c->attaching[c->attachings++] = db_id;
	return -EINPROGRESS;
}

void core_sticky(struct core *c, const struct core_sticky *s)
{
	(void)c, (void)s;
}

/* Asked for at once; what becomes of it is told with the next turn of the loop */
int core_detach(struct core *c, uint32_t db_id)
{
	for (size_t i = 0; i < c->dbs; i++) {
		if (c->db[i].db_id != db_id)
			continue;
		if (c->db[i].flags != 0)
			return -EINVAL;
		if (!c->is_active || c->is_view_changing)
			return -EAGAIN;
		c->detaching = db_id;
		return -EINPROGRESS;
	}
	return -ENOENT;
}

/* The same */
int core_wipe(struct core *c, uint32_t db_id)
{
	if (!c->is_active || c->is_view_changing)
		return -EAGAIN;
	c->wiping = db_id;
	return -EINPROGRESS;
}

void world_wipe(struct core *c)
{
	uint32_t db_id = c->wiping;

	c->wiping = 0;
	clients_wiped(c->engine, db_id, 0, 0, "");
}

void world_detach(struct core *c)
{
	uint32_t db_id = c->detaching;
	char why[256] = "";
	size_t i = 0;

	c->detaching = 0;
	if (c->is_peer_recovering) {
		c->is_peer_recovering = false;
		clients_detached(c->engine, db_id, -EBUSY, 1, "the cluster recovers: try again");
		return;
	}
	if (!clients_db_is_free(c->engine, db_id, why, sizeof(why))) {
		clients_detached(c->engine, db_id, -EBUSY, 0, why);
		return;
	}
	while (c->db[i].db_id != db_id)
		i++;
	c->db[i] = c->db[--c->dbs];
	clients_detached(c->engine, db_id, 0, 0, "");
}

struct core_db_times *core_db_times(struct core *c, uint32_t db_id)
{
	static struct core_db_times of_all;

	(void)c, (void)db_id;
	return &of_all;
}

void core_hot_second(struct core *c)
{
	(void)c;
}

size_t core_hot(struct core *c, struct core_hot *list, size_t size)
{
	(void)c, (void)list, (void)size;
	return 0;
}

size_t core_hot_peaks(struct core *c, uint32_t db_id, struct core_hot list[CORE_HOT_PEAKS])
{
	(void)c, (void)db_id, (void)list;
	return 0;
}

void core_statistics_reset(struct core *c)
{
	(void)c;
}

int core_db_info(const struct core *c, size_t i, struct core_db_info *info)
{
	if (i >= c->dbs)
		return -ENOENT;
	*info = c->db[i];
	return 0;
}

bool core_db_by_id(const struct core *c, uint32_t db_id, struct core_db_info *info)
{
	for (size_t i = 0; core_db_info(c, i, info) == 0; i++)
		if (info->db_id == db_id)
			return true;
	return false;
}

/* Only what is a commit of the whole: count of records, kept for the next */
void core_replace(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		  struct slice records)
{
	struct cursor cur = cursor_of(records.p, records.len);
	uint32_t id, n;

	if (cursor_u32(&cur, &id) || cursor_u32(&cur, &n) || id != db_id) {
		clients_committed(c->engine, client, reqid, COMMIT_REFUSED, "malformed");
		return;
	}
	c->calls = n;
	clients_committed(c->engine, client, reqid, 0, "");
}

int core_replace_lost(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		      struct slice records)
{
	for (size_t i = 0; i < c->dbs; i++) {
		if (c->db[i].db_id != db_id || !c->db[i].is_lost)
			continue;
		core_replace(c, client, reqid, db_id, records);
		return 0;
	}
	return -EEXIST;
}

void core_waiting(const struct core *c, struct core_waiting *w)
{
	(void)c;
	*w = (struct core_waiting){ 0 };
}

void core_waiters(struct core *c, uint32_t db_id, struct slice key, struct core_waiters *w)
{
	(void)c, (void)db_id, (void)key;
	*w = (struct core_waiters){ 0 };
}

void core_commit_waits(const struct core *c, uint64_t client, struct core_waiters *w)
{
	(void)c, (void)client;
	*w = (struct core_waiters){ 0 };
}

void core_waiting_each(const struct core *c, uint64_t since_ms,
		       void (*f)(void *arg, uint32_t db_id, struct slice key,
				 const struct core_waiters *w),
		       void *arg)
{
	(void)c, (void)since_ms, (void)f, (void)arg;
}

int core_forward(struct core *c, struct pnn pnn, struct slice data)
{
	if (pnn.v == 1)
		clients_forwarded(c->engine, 1, data);
	return pnn.v <= 2 ? core_is_peer_congested(c, pnn) : -EHOSTUNREACH;
}
