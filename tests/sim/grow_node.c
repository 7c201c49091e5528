/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * grow_node.c: an engine, as daemon/engine has it: it takes one thing at a time from its loop, and then
 * sends what that has left for peers and clients. What comes over a link while it is busy is read
 * at once. (grow.h)
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/core/membership/membership.h" /* how many records a packet of a sweep has */
#include "grow.h"

enum { PIDS = 100, BOOTS = 1000, SWEEP_DELAY_MS = 100, SWEEP_BATCH = 1024 };

/* What its loop is to call */
struct input {
	struct input *next;
	void (*f)(uint32_t pnn, uint64_t number);
	uint64_t number;
};
/* The bytes from one node to another that are not read yet */
struct stream {
	uint8_t *p;
	size_t len, size;
	bool is_told, is_held;
};
struct engine {
	struct process process;
	struct core *core;
	uint32_t pnn;
	bool is_gone;
	struct input *first, **last;
	struct stream *from; /* by pnn */
	bool *is_wanted, *is_woken;
	uint32_t *woken; /* peers with output */
	size_t woken_n;
	uint64_t tick_at_ms;
	/* the sweep */
	uint64_t cookie, swept;
	uint32_t db_id;
	bool is_sweeping, is_ahead;
};
struct message {
	uint32_t from, left; /* left: nodes that have not taken it */
	size_t len;
	uint8_t data[];
};

uint64_t grow_packets, grow_bytes;
static struct engine *engine;
static struct core_ring ring = { .node = { 1 }, .seq = 4 };

struct core *node_core(uint32_t pnn)
{
	return engine[pnn].core;
}

void node_do(uint32_t pnn, void (*f)(uint32_t pnn, uint64_t number), uint64_t number)
{
	struct engine *e = &engine[pnn];
	struct input *i = malloc(sizeof(*i));

	if (i == NULL)
		abort();
	*i = (struct input){ .f = f, .number = number };
	*e->last = i;
	e->last = &i->next;
	process_wake(&e->process);
}

/* ---- links ---- */

static void stream_read(uint32_t pnn, uint64_t from)
{
	struct engine *e = &engine[pnn];
	struct stream *s = &e->from[from];
	size_t done = 0;

	s->is_told = false;
	while (!s->is_held && s->len - done >= sizeof(uint32_t)) {
		struct packet p;
		uint32_t len;

		memcpy(&len, s->p + done, sizeof(len));
		if (packet_decode(slice_of(s->p + done, len), &p) == 0 && p.type == PACKET_REPORT)
			process_spend(p.n * grow_options.entry);
		s->is_held = core_peer_input(e->core, pnn_of((uint32_t)from),
					     slice_of(s->p + done, len)) == CORE_HOLD;
		done += s->is_held ? 0 : len;
	}
	s->len -= done;
	memmove(s->p, s->p + done, s->len);
}

static void stream_arrives(void *object, uint64_t from)
{
	struct engine *e = object;

	if (e->from[from].is_told)
		return;
	e->from[from].is_told = true;
	node_do(e->pnn, stream_read, from);
}

/* On the way it cannot be told from what is there already: only that it is there is told later */
static void link_write(struct engine *e, uint32_t to)
{
	struct stream *s = &engine[to].from[e->pnn];
	struct slice run[2];
	size_t n;

	while ((n = core_peer_output(e->core, pnn_of(to), run)) > 0) {
		size_t len = run[0].len + (n > 1 ? run[1].len : 0);

		if (s->size < s->len + len) {
			s->size = (s->len + len) * 2;
			s->p = realloc(s->p, s->size);
			if (s->p == NULL)
				abort();
		}
		for (size_t i = 0; i < n; i++) {
			memcpy(s->p + s->len, run[i].p, run[i].len);
			s->len += run[i].len;
		}
		core_peer_sent(e->core, pnn_of(to), len);
		grow_packets++;
		grow_bytes += len;
		process_spend(grow_options.send);
		grow_after(grow_options.wire, stream_arrives, &engine[to], e->pnn);
	}
}

static void link_begins(uint32_t pnn, uint64_t peer)
{
	struct engine *e = &engine[pnn];

	if (!engine[peer].is_gone)
		(void)core_peer_up(e->core, pnn_of((uint32_t)peer), BOOTS + peer,
				   core_peer_received(engine[peer].core, pnn_of(pnn)));
}

static void op_peer_set(void *world, struct pnn pnn, const struct core_peer *peer)
{
	struct engine *e = world;

	if (peer == NULL || e->is_wanted[pnn.v]) {
		e->is_wanted[pnn.v] = peer != NULL;
		return;
	}
	e->is_wanted[pnn.v] = true;
	if (!engine[pnn.v].is_wanted[e->pnn])
		return;
	node_do(pnn.v, link_begins, e->pnn);
	node_do(e->pnn, link_begins, pnn.v);
}

static void op_peer_wake(void *world, struct pnn pnn)
{
	struct engine *e = world;

	if (!e->is_woken[pnn.v])
		e->woken[e->woken_n++] = pnn.v;
	e->is_woken[pnn.v] = true;
}

static void op_peer_resume(void *world, struct pnn pnn)
{
	struct engine *e = world;

	e->from[pnn.v].is_held = false;
	stream_arrives(e, pnn.v);
}

/* ---- the group ---- */

static void message_taken(uint32_t pnn, uint64_t number)
{
	struct message *m = (struct message *)(uintptr_t)number;

	core_multicast(engine[pnn].core, pnn_of(m->from), PIDS + m->from,
		       slice_of(m->data, m->len));
	if (--m->left == 0)
		free(m);
}

static void message_ordered(void *object, uint64_t number)
{
	struct message *m = object;

	(void)number;
	m->left = 1; /* until all have it */
	for (uint32_t i = 0; i < grow_options.nodes; i++)
		if (!engine[i].is_gone) {
			m->left++;
			node_do(i, message_taken, (uintptr_t)m);
		}
	m->left--;
}

static void op_multicast(void *world, const void *msg, size_t len)
{
	struct message *m = malloc(sizeof(*m) + len);

	if (m == NULL)
		abort();
	m->from = ((struct engine *)world)->pnn;
	m->len = len;
	memcpy(m->data, msg, len);
	process_spend(grow_options.send);
	grow_after(grow_options.group, message_ordered, m, 0);
}

static void node_joins(uint32_t pnn, uint64_t number)
{
	struct core_member *m = malloc(grow_options.nodes * sizeof(*m));
	struct pnn *pnns = malloc(grow_options.nodes * sizeof(*pnns));
	size_t n = 0;

	(void)number;
	if (m == NULL || pnns == NULL)
		abort();
	for (uint32_t i = 0; i < grow_options.nodes; i++)
		if (!engine[i].is_gone) {
			m[n] = (struct core_member){ .pnn = { i }, .pid = PIDS + i };
			pnns[n++] = pnn_of(i);
		}
	core_quorum(engine[pnn].core, true, ring, pnns, n);
	core_membership(engine[pnn].core, m, n, ring);
	free(m);
	free(pnns);
}

/* ---- records ---- */

static int op_db_open(void *world, uint32_t db_id, const char *name, uint32_t flags)
{
	(void)name, (void)flags;
	((struct engine *)world)->db_id = db_id;
	return 0;
}

static int op_chain_lock(void *world, uint32_t db_id, struct slice key)
{
	(void)world, (void)db_id, (void)key;
	return 0;
}

static void op_chain_unlock(void *world, uint32_t db_id, struct slice key)
{
	(void)world, (void)db_id, (void)key;
}

static int op_get(void *world, uint32_t db_id, struct slice key, struct record_header *h,
		  struct slice *body)
{
	(void)db_id;
	return file_get(((struct engine *)world)->pnn, key, h, body);
}

static int op_put(void *world, uint32_t db_id, struct slice key, const struct record_header *h,
		  struct slice body)
{
	(void)db_id, (void)body;
	process_spend(grow_options.store);
	return file_put(((struct engine *)world)->pnn, key, h);
}

static int op_del(void *world, uint32_t db_id, struct slice key)
{
	(void)db_id;
	return file_del(((struct engine *)world)->pnn, key);
}

static void sweep_go_on(uint32_t pnn, uint64_t cookie)
{
	static struct core_sweep_entry entry[SWEEP_BATCH];
	static uint8_t key[SWEEP_BATCH][GROW_KEY];
	struct engine *e = &engine[pnn];
	size_t n;

	if (cookie != e->cookie || !e->is_sweeping)
		return;
	n = file_read(pnn, &e->swept, entry, key, SWEEP_BATCH);
	process_spend(n * grow_options.entry);
	e->is_ahead = n > 0 && core_sweep_batch(e->core, e->db_id, cookie, entry, n) == 1;
	e->is_sweeping = n > 0;
	if (n == 0)
		core_sweep_end(e->core, e->db_id, cookie);
	else if (!e->is_ahead)
		node_do(pnn, sweep_go_on, cookie);
}

static void sweep_begins(void *object, uint64_t cookie)
{
	struct engine *e = object;

	node_do(e->pnn, sweep_go_on, cookie);
}

static void op_sweep_start(void *world, uint32_t db_id, uint64_t cookie)
{
	struct engine *e = world;

	(void)db_id;
	e->cookie = cookie;
	e->swept = 0;
	e->is_sweeping = true;
	e->is_ahead = false;
	grow_after(SWEEP_DELAY_MS * 1000000ULL, sweep_begins, e, cookie);
}

/* ---- the rest of its world ---- */

static uint64_t op_now_ms(void *world)
{
	(void)world;
	return grow_now() / 1000000 + 1000;
}

static void op_log(void *world, enum core_log level, const char *text)
{
	if (level <= CORE_LOG_WARNING)
		(void)fprintf(stderr, "node %u: %s\n", ((struct engine *)world)->pnn, text);
}

static void op_call_reply(void *world, uint64_t client, uint32_t reqid, struct slice data)
{
	(void)world, (void)reqid, (void)data;
	process_spend(grow_options.send);
	client_answered(client, false);
}

static void op_call_error(void *world, uint64_t client, uint32_t reqid,
			  const struct core_call *again, const char *text)
{
	(void)reqid, (void)again;
	op_log(world, CORE_LOG_ERROR, text);
	client_answered(client, true);
}

static void op_message(void *world, uint64_t client, uint64_t srvid, struct slice data)
{
	(void)srvid;
	op_call_reply(world, client, 0, data);
}

static void op_attached(void *world, uint32_t db_id, int status)
{
	(void)world, (void)db_id, (void)status;
}

static void frozen(uint32_t pnn, uint64_t number)
{
	(void)number;
	core_frozen(engine[pnn].core);
}

static void op_freeze(void *world)
{
	node_do(((struct engine *)world)->pnn, frozen, 0);
}

static void persisted(uint32_t pnn, uint64_t generation)
{
	core_persisted(engine[pnn].core, (uint32_t)generation);
}

static void op_persist(void *world, const struct core_past *past)
{
	node_do(((struct engine *)world)->pnn, persisted, past->generation);
}

static void floors_saved(uint32_t pnn, uint64_t number)
{
	(void)number;
	core_floors_saved(engine[pnn].core, 0);
}

static void op_floors_save(void *world, struct slice table)
{
	(void)table;
	node_do(((struct engine *)world)->pnn, floors_saved, 0);
}

static void op_retire(void *world, enum reason why, const char *text)
{
	(void)why;
	op_log(world, CORE_LOG_ERROR, text);
	exit(1);
}

static void op_nothing(void *world)
{
	(void)world;
}

static void op_incarnation(void *world, struct incarnation inc)
{
	(void)world, (void)inc;
}

static const struct core_ops ops = {
	.now_ms = op_now_ms,
	.log = op_log,
	.multicast = op_multicast,
	.peer_set = op_peer_set,
	.peer_wake = op_peer_wake,
	.peer_resume = op_peer_resume,
	.call_reply = op_call_reply,
	.call_error = op_call_error,
	.message = op_message,
	.attached = op_attached,
	.db_open = op_db_open,
	.chain_lock = op_chain_lock,
	.chain_trylock = op_chain_lock,
	.chain_unlock = op_chain_unlock,
	.get = op_get,
	.put = op_put,
	.del = op_del,
	.sweep_start = op_sweep_start,
	.freeze = op_freeze,
	.unfreeze = op_nothing,
	.retire = op_retire,
	.fence_watch = op_incarnation,
	.fence_request = op_incarnation,
	.floors_save = op_floors_save,
	.persist = op_persist,
	.status_changed = op_nothing,
};

/* ---- its loop ---- */

static void engine_tick(uint32_t pnn, uint64_t number)
{
	(void)number;
	core_tick(engine[pnn].core);
}

static void engine_tick_due(void *object, uint64_t at_ms)
{
	struct engine *e = object;

	if (e->is_gone || e->tick_at_ms != at_ms)
		return;
	e->tick_at_ms = UINT64_MAX;
	node_do(e->pnn, engine_tick, 0);
}

static void engine_after_event(struct engine *e)
{
	uint64_t deadline_ms;

	for (size_t i = 0; i < e->woken_n; i++) {
		e->is_woken[e->woken[i]] = false;
		if (!engine[e->woken[i]].is_gone)
			link_write(e, e->woken[i]);
	}
	e->woken_n = 0;
	if (e->is_ahead && !core_sweep_is_ahead(e->core)) {
		e->is_ahead = false;
		node_do(e->pnn, sweep_go_on, e->cookie);
	}
	deadline_ms = core_deadline_ms(e->core);
	if (deadline_ms >= e->tick_at_ms)
		return;
	e->tick_at_ms = deadline_ms;
	if (deadline_ms < op_now_ms(e))
		deadline_ms = op_now_ms(e);
	grow_after((deadline_ms - op_now_ms(e)) * 1000000, engine_tick_due, e, e->tick_at_ms);
}

static bool engine_step(struct process *p)
{
	struct engine *e = (struct engine *)p;
	struct input *i = e->first;

	if (i == NULL || e->is_gone)
		return false;
	e->first = i->next;
	if (e->first == NULL)
		e->last = &e->first;
	process_spend(grow_options.wake);
	i->f(e->pnn, i->number);
	free(i);
	engine_after_event(e);
	return e->first != NULL;
}

static void engine_begin(struct engine *e, uint32_t pnn)
{
	uint32_t n = grow_options.nodes;
	struct core_config config = { .self = { .pnn = { pnn }, .boot_id = BOOTS + pnn },
				      .allow_unfenced = true,
				      .nodes = n,
				      .state_timeout_ms = 600000,
				      .peer_timeout_ms = 600000,
				      .fence_grace_ms = 600000,
				      .revoke_timeout_ms = 600000 };

	snprintf(config.node_name, sizeof(config.node_name), "node%u", pnn + 1);
	snprintf(config.address, sizeof(config.address), "192.0.2.1");
	e->process.step = engine_step;
	e->pnn = pnn;
	e->last = &e->first;
	e->tick_at_ms = UINT64_MAX;
	e->from = calloc(n, sizeof(*e->from));
	e->woken = calloc(n, sizeof(*e->woken));
	e->is_wanted = calloc(n, 2 * sizeof(bool));
	if (e->from == NULL || e->woken == NULL || e->is_wanted == NULL)
		abort();
	e->is_woken = e->is_wanted + n;
	e->core = core_new(&config, &ops, e);
	core_topology(e->core, REASON_NONE, "");
	for (uint32_t i = 1; i <= n; i++) /* the own supervisor is the last */
		core_supervisor(e->core, pnn_of((pnn + i) % n), true, true);
	node_do(pnn, node_joins, 0);
}

void nodes_begin(void)
{
	engine = calloc(grow_options.nodes, sizeof(*engine));
	if (engine == NULL)
		abort();
	for (uint32_t i = 0; i < grow_options.nodes; i++)
		engine_begin(&engine[i], i);
}

static void node_hears_of_end(uint32_t pnn, uint64_t gone)
{
	core_peer_down(engine[pnn].core, pnn_of((uint32_t)gone));
	node_joins(pnn, 0);
	core_revoked(engine[pnn].core,
		     (struct incarnation){ .pnn = { (uint32_t)gone }, .boot_id = BOOTS + gone });
}

void node_kill(uint32_t pnn)
{
	engine[pnn].is_gone = true;
	ring.seq += 4;
	for (uint32_t i = 0; i < grow_options.nodes; i++)
		if (!engine[i].is_gone)
			node_do(i, node_hears_of_end, pnn);
}

bool nodes_are_whole(void)
{
	for (uint32_t i = 0; i < grow_options.nodes; i++) {
		const struct core *c = engine[i].core;

		if (!engine[i].is_gone &&
		    (!c->is_active || c->is_recovering ||
		     c->active.generation != engine[0].core->membership->generation))
			return false;
	}
	return true;
}
