/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * parts.c: what each part of the core does when something happens that concerns several (parts.h). In each column
 * the parts are called from the top to the bottom. Where one has to come after another, a comment
 * gives the reason.
 *
 * A layer does not read the state of a higher one either: it asks here.
 */
#include "parts.h"

#include <stddef.h>
#include "daemon/core/records/doubt.h"
#include "daemon/core/records/drain.h"
#include "daemon/core/records/traverse.h"
#include "daemon/core/records/vacuum.h"
#include "daemon/core/replicas/floor.h"

struct part {
	void (*gather)(struct core *c);
	void (*state_in)(struct core *c);
	void (*promise)(struct core *c);
	void (*activate)(struct core *c);
	void (*swept)(struct core *c);
	void (*pushed)(struct core *c);
	void (*db_opened)(struct core *c, struct db *db);
	void (*db_closed)(struct core *c, const struct db *db);
	void (*client_gone)(struct core *c, uint64_t client);
	void (*tick)(struct core *c);
	uint64_t (*deadline)(const struct core *c);
	bool is_prompt; /* its deadline is not put off to TICK_MS after the last tick */
	void (*free)(struct core *c);
};

#define TICK_MS 10 /* the least time between two ticks */

/* The srvids of a client whose commit goes on stay until that ends */
static void srvids_client_gone(struct core *c, uint64_t client)
{
	if (!core_is_committing(c, client))
		message_client_gone(c, client);
}

static const struct part parts[] = {
	/* Membership first: all other parts depend on it */
	{ .tick = peers_tick, .deadline = peers_deadline },
	{ .tick = link_tick, .deadline = link_deadline },
	{ .gather = asker_gather },
	{ .tick = view_tick, .deadline = view_deadline },
	{ .gather = recover_gather,
	  .swept = recover_swept,
	  .tick = recover_tick,
	  .deadline = recover_deadline },
	{ .gather = detach_forget },
	/* Before anything looks for a record in the file */
	{ .gather = wipe_gather,
	  .state_in = wipe_state_in,
	  .promise = wipe_promise,
	  .activate = wipe_activate,
	  .swept = wipe_swept,
	  .tick = wipe_tick,
	  .deadline = wipe_deadline },
	/* The slots have been reassigned by now */
	{ .activate = doubt_activate,
	  .db_closed = doubt_count_db_closed,
	  .tick = doubt_tick,
	  .deadline = doubt_deadline,
	  .free = doubt_free },
	{ .activate = readonly_activate },
	/* Forgets all locations: before anything asks for one */
	{ .activate = sweep_activate, .free = sweep_free },
	{ .activate = request_activate,
	  .db_closed = keystate_db_closed,
	  .client_gone = request_client_gone,
	  .free = keystate_free_all },
	{ .activate = push_activate, .db_closed = push_db_closed, .free = push_free_all },
	{ .pushed = push_wait_pushed,
	  .client_gone = push_wait_client_gone,
	  .free = push_wait_free_all },
	{ .activate = traverse_activate,
	  .db_closed = traverse_db_closed,
	  .client_gone = traverse_client_gone,
	  .tick = traverse_tick,
	  .deadline = traverse_deadline,
	  .free = traverse_free },
	{ .gather = data_gate_forget, .state_in = data_gate_forget },
	/* The choice of a version starts from its floor */
	{ .promise = floor_promise,
	  .activate = witness_activate,
	  .tick = floor_tick,
	  .deadline = floor_deadline,
	  .free = floors_free },
	{ .promise = replica_promise,
	  .activate = replica_activate,
	  .db_opened = replica_opened,
	  .db_closed = replica_closed,
	  .free = replica_free_all },
	{ .activate = loss_activate },
	/* Must follow the replicas, which settle the databases */
	{ .activate = commit_activate,
	  .pushed = commit_pushed,
	  .client_gone = commit_client_gone,
	  .tick = commit_tick,
	  .deadline = commit_deadline,
	  .free = commit_free },
	/* By now the client's commit has ended, unless it goes on without the client */
	{ .client_gone = srvids_client_gone, .free = message_free },
	{ .tick = parked_tick, .deadline = parked_deadline },
	{ .activate = vacuum_activate,
	  .db_closed = vacuum_db_closed,
	  .tick = vacuum_tick,
	  .deadline = vacuum_deadline,
	  .free = vacuum_free },
	{ .activate = void_activate,
	  .db_closed = void_db_closed,
	  .tick = void_tick,
	  .deadline = void_deadline,
	  .free = void_free },
	{ .tick = location_tick,
	  .db_closed = location_db_closed,
	  .deadline = location_deadline,
	  .free = location_reset },
	/* Quorum may have gone while the view was made */
	{ .activate = gate_freeze },
	/* A frozen node hands nothing over */
	{ .activate = drain_activate,
	  .db_closed = drain_db_closed,
	  .tick = drain_tick,
	  .deadline = drain_deadline,
	  .free = drain_free },
	/* These wait for single milliseconds */
	{ .tick = sticky_tick, .deadline = sticky_deadline, .is_prompt = true },
	{ .tick = turn_tick, .deadline = turn_deadline, .is_prompt = true },
};

#define EACH(column, ...)                                                                          \
	do {                                                                                       \
		for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)                      \
			if (parts[i].column != NULL)                                               \
				parts[i].column(__VA_ARGS__);                                      \
	} while (0)

void parts_gather(struct core *c)
{
	EACH(gather, c);
}

void parts_state_in(struct core *c)
{
	EACH(state_in, c);
}

void parts_promise(struct core *c)
{
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && !c->is_retired; i++)
		if (parts[i].promise != NULL)
			parts[i].promise(c);
}

void parts_swept(struct core *c)
{
	EACH(swept, c);
}

void parts_pushed(struct core *c)
{
	EACH(pushed, c);
}

void parts_lock_helper_ended(struct core *c)
{
	witness_forget(c);
}

void parts_lock_taken(struct core *c)
{
	witness_rewrite(c);
}

void parts_db_opened(struct core *c, struct db *db)
{
	EACH(db_opened, c, db);
}

void parts_db_closed(struct core *c, const struct db *db)
{
	EACH(db_closed, c, db);
}

void parts_client_gone(struct core *c, uint64_t client)
{
	EACH(client_gone, c, client);
}

void parts_tick(struct core *c)
{
	EACH(tick, c);
}

void parts_free(struct core *c)
{
	EACH(free, c);
}

bool parts_settle(struct core *c)
{
	return db_settle(c);
}

bool parts_activate(struct core *c)
{
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && !c->is_retired; i++)
		if (parts[i].activate != NULL)
			parts[i].activate(c);
	return !c->is_retired;
}

uint64_t parts_deadline(const struct core *c)
{
	const uint64_t next_ms = c->tick_ms + TICK_MS;
	uint64_t first = UINT64_MAX;

	/* This runs after every event. Unrolled, it is a row of direct calls. */
#pragma GCC unroll 32
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
		uint64_t t = parts[i].deadline != NULL ? parts[i].deadline(c) : UINT64_MAX;

		if (t >= first)
			continue;
		if (t < next_ms && !parts[i].is_prompt)
			t = next_ms;
		if (t < first)
			first = t;
	}
	return first;
}

/* ---- questions ---- */

struct pnn parts_member(const struct core *c, size_t i)
{
	return i < c->view->n ? c->view->member[i].pnn : PNN_UNKNOWN;
}

bool parts_leader_may_yield(const struct core *c)
{
	return choose_is_all_elsewhere(c);
}

bool parts_data_gate(struct core *c, bool are_others_open)
{
	if (!are_others_open)
		data_gate_reset(c);
	return are_others_open && data_gate_is_open(c);
}

int parts_attach_status(const struct db *db)
{
	return replica_attach_status(db);
}

/* ---- multicast messages ---- */

static const struct mcast_kind mcast_kinds[] = {
	[MCAST_STATE] = { true, mcast_state_in },
	[MCAST_HELD] = { true, mcast_lock_in },
	[MCAST_TRIED] = { true, mcast_lock_in },
	[MCAST_LOCK_FAILED] = { true, mcast_lock_in },
	[MCAST_ACTIVATE] = { true, mcast_activate_in },
	[MCAST_FACT] = { false, mcast_fact_in },
	[MCAST_ATTACH] = { false, db_attach_in },
	[MCAST_RESTART] = { true, mcast_restart_in },
	[MCAST_ACCEPT] = { true, mcast_accept_in },
	[MCAST_DETACH] = { false, ballot_in },
	[MCAST_VOTE] = { false, ballot_in },
	[MCAST_LINKS] = { true, mcast_links_in },
	[MCAST_WIPE] = { false, ballot_in },
	[MCAST_WIPE_VOTE] = { false, ballot_in },
	[MCAST_HISTORY] = { true, db_history_in },
	[MCAST_BEGIN] = { false, mcast_begin_in },
	[MCAST_FENCER] = { false, mcast_fencer_in },
	[MCAST_FLOORS] = { true, db_floors_in },
	[MCAST_WITNESS] = { true, data_gate_witness_in },
	[MCAST_LOSS] = { true, loss_in },
	[MCAST_HOLDING] = { true, finish_holding_in },
};

const struct mcast_kind *parts_mcast(uint8_t type)
{
	return type < sizeof(mcast_kinds) / sizeof(mcast_kinds[0]) && mcast_kinds[type].read != NULL
		   ? &mcast_kinds[type]
		   : NULL;
}

bool parts_history(struct core *c)
{
	const bool has_sent_holding = finish_holding_send(c);

	db_history_send(c);
	return has_sent_holding;
}

size_t parts_state_size(const struct core *c)
{
	return db_state_size(c);
}

void parts_state_write(const struct core *c, struct writer *w)
{
	db_state_write(c, w);
}

int parts_state_read(struct member *m, struct cursor *s)
{
	return db_state_read(m, s);
}

/* ---- packets ---- */

void parts_packet(struct core *c, struct pnn from, const struct packet *p)
{
	static const struct {
		enum packet_of of;
		void (*handler)(struct core *c, struct pnn from, const struct packet *p);
	} kind[] = {
#define PACKET(name, of, handler, fields) [PACKET_##name] = { of, handler },
#include "daemon/core/wire/packet.def"
	};

	ASSERT(R1, p->generation == c->active.generation || kind[p->type].of == OF_NOTHING);
	if (kind[p->type].handler != NULL)
		kind[p->type].handler(c, from, p);
}

bool parts_has_db(const struct core *c, uint32_t db_id)
{
	return db_get(c, db_id) != NULL;
}

bool parts_is_past(const struct core *c, const struct packet *p)
{
	return detach_is_past(c, p);
}
