/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * mcast.c: the messages that members multicast over CPG, and the state machine's input from them.
 * CPG delivers them to all members in one order, so that all come to the same conclusions. Each
 * begins with u8 type and (FACT, ATTACH, DETACH, VOTE, WIPE, WIPE_VOTE, BEGIN and FENCER excepted,
 * which hold in any view) the u64 name of the view that it is about; one of another view is dropped by all alike.
 * STATE and RESTART name a view by its members, the others also by every member's STATE (view.c).
 *
 *   STATE        u64 boot id, u32 protocol min, max, u32 last generation, u32 active generation,
 *                u8 STATE_ flags, u32 topology verdict, u64 round, text name, text address, u16 port,
 *                32 bytes key, INCS known, INCS in active generation, INCS started,
 *                u32 n, n x (u32 pnn, u64 boot id, u8 kind) facts, u32 n, n x (u32 flags, text
 *                name, u32 generation, u32 tag, u64 sequence number, u8 1 damaged | 2 behind | 4 to be
 *                wiped) dbs; INCS: u32 n, n x (u32 pnn, u64 boot id)
 *   HELD         u64 dev, u64 ino: the sender holds the recovery lock; joiners, try it
 *   TRIED        u32 holder, u32 reason: NONE (refused, as it should be) or why to keep me out, u64 ino of
 *                the file that was tried
 *   LOCK_FAILED  u32 reason: the sender cannot take the lock, or has stepped down; the next one may lead
 *   ACTIVATE     u32 generation, INCS, u32 n, n x (u32 pnn, u32 reason) kept out: the plan
 *   ACCEPT       u32 generation: the sender has the plan
 *   FACT         u32 pnn, u64 boot id, u8 kind
 *   ATTACH       u32 flags, text name
 *   RESTART      (nothing): begin this view anew
 *   DETACH       u32 generation, u32 db, u64 number: may it be closed? (detach.c)
 *   VOTE         u32 generation, u32 db, u32 asker, u64 number, u8 is free, text why not
 *   LINKS        u8 is due, u32 n, n x u32 pnn: the sender cannot exchange data with these (link.c)
 *   HISTORY      u64 round, u32 n, n x (u32 db, u8 has all, 20 bytes that are no longer used,
 *                u32 n, n x (u32 generation, u32 tag, u64 sequence number)) pasts:
 *                of the databases in the sender's STATE, which follows with that round; in several
 *                messages when they are many. The view's name is XORed with LATER_MARK.
 *   BEGIN        u64 LATER_MARK, u64 view: an admin opens the data gate
 *   FENCER       u64 LATER_MARK, u8: whether the sender reaches Pacemaker's fencer (asker.c)
 *   WIPE         as DETACH: is it to be wiped? (wipe.c)
 *   WIPE_VOTE    as VOTE
 *   FLOORS       u64 round, block table of floors, u32 n, n x (u64 checksum, u8 is_stored), as in STATE,
 *                block all members (floor_absent.c); as HISTORY
 *   WITNESS      u64 attempt, u8 is supported, block table: what the leader has read (data_gate.c)
 *   LOSS         u8 kind, u32 db (loss.c). In these two the view's name is XORed with LATER_MARK.
 *   HOLDING      u64 round, u32 n, n x (u32 db, u32 coordinator, u64 id): prepared commits (finish.c); as HISTORY
 *
 * Type 255 is taken by the engine, whose probes do not reach the core (cluster_probe.c).
 */
#include <errno.h>
#include <stdlib.h>
#include "membership.h"

struct writer mcast_begin(struct core *c, enum mcast_type type, size_t size)
{
	struct writer w;

	if (c->scratch_size < size) {
		free(c->scratch);
		c->scratch = core_alloc(size);
		c->scratch_size = size;
	}
	w = writer_of(c->scratch, c->scratch_size);
	writer_u8(&w, (uint8_t)type);
	return w;
}

/* A member takes a message that it does not know for one of the view that it names. No view has this name, so it drops
 * such a message without a word. */
#define LATER_MARK 0x686973746f727921ULL

uint64_t mcast_view_name(const struct core *c, uint8_t type)
{
	bool is_early = type == MCAST_STATE || type == MCAST_RESTART;

	if (type == MCAST_HISTORY || type == MCAST_FLOORS || type == MCAST_HOLDING)
		return c->view->group ^ LATER_MARK;
	if (type == MCAST_WITNESS || type == MCAST_LOSS)
		return c->view->digest ^ LATER_MARK;
	return is_early ? c->view->group : c->view->digest;
}

struct writer mcast_view(struct core *c, enum mcast_type type, size_t size)
{
	struct writer w = mcast_begin(c, type, size + 9);

	writer_u64(&w, mcast_view_name(c, (uint8_t)type));
	return w;
}

void mcast_send(struct core *c, const struct writer *w)
{
	if (w->failed) /* its members would drop the rest, and wait for the whole */
		bug("a multicast message overflows its buffer: type=%u size=%zu", w->p[0], w->size);
	c->ops->multicast(c->world, w->p, w->len);
}

static void incarnation_write(struct writer *w, struct incarnation inc)
{
	writer_u32(w, inc.pnn.v);
	writer_u64(w, inc.boot_id);
}

static int incarnation_read(struct cursor *m, struct incarnation *inc)
{
	return cursor_u32(m, &inc->pnn.v) || cursor_u64(m, &inc->boot_id) ||
	       !pnn_is_valid(inc->pnn) || inc->boot_id == 0;
}

static void incarnations_write(struct writer *w, const struct incarnation *list, size_t n)
{
	writer_u32(w, (uint32_t)n);
	for (size_t i = 0; i < n; i++)
		incarnation_write(w, list[i]);
}

/* Gives a list, which the caller frees even when it is malformed */
static int incarnations_read(struct cursor *m, struct incarnation **list, size_t *n)
{
	uint32_t count;

	*list = NULL;
	*n = 0;
	if (cursor_u32(m, &count) || count > CORE_MAX_NODES)
		return -EBADMSG;
	*list = core_alloc((count + 1) * sizeof(**list));
	for (; *n < count; (*n)++)
		if (incarnation_read(m, &(*list)[*n]))
			return -EBADMSG;
	return 0;
}

/* The first counts for active members, the second for others. Release 0.7 neither sets nor reads the third. */
enum { STATE_LEADER = 1, STATE_OUTSIDE = 2, STATE_AFTER_HOLDING = 4 };

void mcast_send_state(struct core *c)
{
	struct node *self = c->node[c->self.v];
	struct writer w;
	uint8_t is;

	ASSERT(I6, c->membership->writing_n == 0); /* STATE says what the files hold */
	is = parts_history(c) ? STATE_AFTER_HOLDING : 0;
	if (c->active.generation != 0 && node_is_self(c, c->active.leader))
		is |= STATE_LEADER;
	if (c->active.generation == 0 && c->membership->was_outside)
		is |= STATE_OUTSIDE;
	w = mcast_view(c, MCAST_STATE,
		       2048 +
			   (c->membership->known_n + c->active.n + c->membership->started_n) * 12 +
			   FACT_COUNT * 13 + parts_state_size(c));
	writer_u64(&w, c->config.self.boot_id);
	writer_u32(&w, CORE_PROTOCOL_READABLE);
	writer_u32(&w, CORE_PROTOCOL);
	writer_u32(&w, c->membership->generation);
	writer_u32(&w, c->active.generation);
	writer_u8(&w, is);
	writer_u32(&w, c->membership->topology);
	writer_u64(&w, c->view->round);
	writer_text(&w, self->name);
	writer_text(&w, self->address);
	writer_u16(&w, c->config.port);
	writer_bytes(&w, c->config.key, CORE_KEY_SIZE);
	incarnations_write(&w, c->membership->known, c->membership->known_n);
	incarnations_write(&w, c->active.inc, c->active.n);
	incarnations_write(&w, c->membership->started, c->membership->started_n);
	writer_u32(&w, (uint32_t)c->membership->fact_n);
	for (size_t i = 0; i < c->membership->fact_n; i++) {
		incarnation_write(&w, c->membership->fact[i].inc);
		writer_u8(&w, (uint8_t)c->membership->fact[i].kind);
	}
	parts_state_write(c, &w);
	mcast_send(c, &w);
}

/* A member's name, address and key; a new incarnation begins a new session */
static int state_read_node(struct core *c, struct member *m, struct cursor *s)
{
	struct core_peer peer = { .inc = { .pnn = m->pnn } };
	char name[CORE_NAME_SIZE];
	struct node *n = node_get(c, m->pnn);
	struct slice key;

	if (cursor_text(s, name, sizeof(name)) ||
	    cursor_text(s, peer.address, sizeof(peer.address)) || cursor_u16(s, &peer.port) ||
	    cursor_bytes(s, CORE_KEY_SIZE, &key))
		return -EBADMSG;
	memcpy(peer.key, key.p, CORE_KEY_SIZE);
	peer.inc.boot_id = m->boot_id;
	memcpy(n->name, name, sizeof(n->name));
	if (!m->is_compatible) /* it gets no connection */
		return 0;
	peer_state_in(c, m, &peer);
	n->port = peer.port;
	if (node_is_self(c, m->pnn))
		return 0;
	if (n->boot_id != m->boot_id) {
		session_reset(&n->session);
		n->is_connected = n->is_held = n->is_active = false;
		n->boot_id = m->boot_id;
		n->is_member = false;
	}
	if (!n->is_member) {
		n->is_member = true;
		n->moved_ms = core_now(c);
		peer_silent(c, n);
		c->ops->peer_set(c->world, m->pnn, &peer);
	}
	return 0;
}

static int state_read_known(struct core *c, struct member *m, struct cursor *s)
{
	free(m->known);
	free(m->active);
	free(m->started);
	m->active = m->started = NULL;
	if (incarnations_read(s, &m->known, &m->known_n) ||
	    incarnations_read(s, &m->active, &m->active_n) ||
	    incarnations_read(s, &m->started, &m->started_n))
		return -EBADMSG;
	known_learn(c, m);
	return 0;
}

static int state_read_facts(struct core *c, struct cursor *s)
{
	struct incarnation inc;
	uint8_t kind;
	uint32_t n;

	if (cursor_u32(s, &n) || n > FACT_COUNT)
		return -EBADMSG;
	for (uint32_t i = 0; i < n; i++) {
		if (incarnation_read(s, &inc) || cursor_u8(s, &kind) || kind > FACT_FENCED)
			return -EBADMSG;
		fact_add(c, inc, (enum fact_kind)kind);
	}
	return 0;
}

int mcast_state_in(struct core *c, struct member *m, uint8_t type, struct cursor *s)
{
	uint32_t min, max, topology;
	uint8_t is;

	(void)type;
	if (m->has_state) {
		view_restart(c, "a member's state from an earlier view arrived late");
		return 0;
	}
	if (cursor_u64(s, &m->boot_id) || m->boot_id == 0 || cursor_u32(s, &min) ||
	    cursor_u32(s, &max) || cursor_u32(s, &m->last_generation) ||
	    cursor_u32(s, &m->active_generation) || cursor_u8(s, &is) || cursor_u32(s, &topology) ||
	    cursor_u64(s, &m->round))
		return -EBADMSG;
	m->is_leader = (is & STATE_LEADER) != 0;
	m->is_outside = (is & STATE_OUTSIDE) != 0;
	m->has_sent_holding = (is & STATE_AFTER_HOLDING) != 0;
	m->topology = topology < REASON_COUNT ? (enum reason)topology : REASON_TOPOLOGY;
	version_read(m, min, max);
	/* What another version has behind these is not for us to read: it is kept out */
	if (m->is_readable && (state_read_node(c, m, s) || state_read_known(c, m, s) ||
			       state_read_facts(c, s) || parts_state_read(m, s) || cursor_end(s)))
		return -EBADMSG;
	m->has_state = true;
	if (node_is_self(c, m->pnn))
		silent_begin(c);
	view_state_in(c);
	return 0;
}

void mcast_send_held(struct core *c)
{
	struct writer w = mcast_view(c, MCAST_HELD, 16);

	writer_u64(&w, c->membership->reclock.id.dev);
	writer_u64(&w, c->membership->reclock.id.ino);
	mcast_send(c, &w);
}

void mcast_send_tried(struct core *c, uint64_t digest, struct pnn holder, enum reason result,
		      uint64_t ino)
{
	struct writer w = mcast_begin(c, MCAST_TRIED, 25);

	writer_u64(&w, digest);
	writer_u32(&w, holder.v);
	writer_u32(&w, result);
	writer_u64(&w, ino);
	mcast_send(c, &w);
}

void mcast_send_lock_failed(struct core *c, enum reason why)
{
	struct writer w = mcast_view(c, MCAST_LOCK_FAILED, 4);

	writer_u32(&w, why);
	mcast_send(c, &w);
}

void mcast_send_restart(struct core *c)
{
	struct writer w = mcast_view(c, MCAST_RESTART, 0);

	mcast_send(c, &w);
}

void mcast_send_begin(struct core *c)
{
	struct writer w = mcast_begin(c, MCAST_BEGIN, 17);

	writer_u64(&w, LATER_MARK);
	writer_u64(&w, c->view->digest);
	mcast_send(c, &w);
}

void mcast_send_fencer(struct core *c)
{
	struct writer w = mcast_begin(c, MCAST_FENCER, 10);

	writer_u64(&w, LATER_MARK);
	writer_u8(&w, !c->membership->lacks_fencer);
	mcast_send(c, &w);
}

void mcast_send_fact(struct core *c, struct incarnation inc, enum fact_kind kind)
{
	struct writer w = mcast_begin(c, MCAST_FACT, 16);

	incarnation_write(&w, inc);
	writer_u8(&w, (uint8_t)kind);
	mcast_send(c, &w);
}

void mcast_send_links(struct core *c, const struct node_set *cut, bool is_due)
{
	struct writer w = mcast_view(c, MCAST_LINKS, 5 + c->view->n * 4);
	uint32_t n = 0;

	for (size_t i = 0; i < c->view->n; i++)
		n += node_set_has(cut, c->view->member[i].pnn);
	writer_u8(&w, is_due);
	writer_u32(&w, n);
	for (size_t i = 0; i < c->view->n; i++)
		if (node_set_has(cut, c->view->member[i].pnn))
			writer_u32(&w, c->view->member[i].pnn.v);
	mcast_send(c, &w);
}

int mcast_links_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct node_set cut = { 0 };
	uint32_t n;
	struct pnn pnn;
	uint8_t is_due;

	(void)type;
	if (cursor_u8(s, &is_due) || cursor_u32(s, &n) || n > c->view->n)
		return -EBADMSG;
	for (uint32_t i = 0; i < n; i++) {
		if (cursor_u32(s, &pnn.v) || view_member(c, pnn) == NULL)
			return -EBADMSG;
		node_set_add(&cut, pnn);
	}
	link_told(c, from, &cut, is_due != 0);
	return 0;
}

void mcast_send_activate(struct core *c)
{
	struct view *v = c->view;
	struct writer w = mcast_view(c, MCAST_ACTIVATE, 16 + v->n * 20);
	uint32_t in = 0, generation = c->membership->generation + 1;

	if (generation <= v->least_generation)
		generation = v->least_generation + 1;
	for (size_t i = 0; i < v->n; i++)
		in += v->member[i].kept_out == REASON_NONE;
	writer_u32(&w, generation < 2 ? 2 : generation); /* 0 and 1 mean none to clients */
	writer_u32(&w, in);
	for (size_t i = 0; i < v->n; i++)
		if (v->member[i].kept_out == REASON_NONE)
			incarnation_write(
			    &w, (struct incarnation){ v->member[i].pnn, v->member[i].boot_id });
	writer_u32(&w, (uint32_t)v->n - in);
	for (size_t i = 0; i < v->n; i++) {
		if (v->member[i].kept_out == REASON_NONE)
			continue;
		writer_u32(&w, v->member[i].pnn.v);
		writer_u32(&w, v->member[i].kept_out);
	}
	mcast_send(c, &w);
}

void mcast_send_accept(struct core *c, uint32_t generation)
{
	struct writer w = mcast_view(c, MCAST_ACCEPT, 4);

	writer_u32(&w, generation);
	mcast_send(c, &w);
}

int mcast_accept_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	uint32_t generation;

	(void)type;
	if (cursor_u32(s, &generation))
		return -EBADMSG;
	view_accepted(c, from, generation);
	return 0;
}

int mcast_activate_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct incarnation *in;
	uint32_t generation, n, out, why;
	struct pnn pnn;
	struct member *m;

	(void)type;
	if (cursor_u32(s, &generation) || cursor_u32(s, &n) || n > c->view->n)
		return -EBADMSG;
	if (c->view->fsm.state != CORE_VIEW_GATED || c->view->plan_generation != 0 ||
	    generation <= c->membership->generation || generation <= c->active.generation)
		return 0; /* the second of two */
	in = core_alloc((n + 1) * sizeof(*in));
	for (uint32_t i = 0; i < n; i++)
		if (incarnation_read(s, &in[i]) || (m = view_member(c, in[i].pnn)) == NULL ||
		    m->boot_id != in[i].boot_id)
			goto bad;
	if (cursor_u32(s, &out) || out > c->view->n)
		goto bad;
	for (uint32_t i = 0; i < out; i++) {
		if (cursor_u32(s, &pnn.v) || cursor_u32(s, &why) ||
		    (m = view_member(c, pnn)) == NULL)
			goto bad;
		m->kept_out =
		    why > REASON_NONE && why < REASON_COUNT ? (enum reason)why : REASON_TOPOLOGY;
	}
	if (version_check_plan(c, from, in, n))
		view_promise(c, from->pnn, generation, in, n);
	free(in);
	return 0;
bad:
	free(in);
	return -EBADMSG;
}

int mcast_lock_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	uint32_t why;
	uint64_t ino = 0;
	struct pnn holder = c->view->candidate;

	if (type == MCAST_HELD) {
		struct member *self = view_member(c, c->self);
		uint64_t dev;

		if (cursor_u64(s, &dev) || cursor_u64(s, &from->held_ino))
			return -EBADMSG;
		/* A second round is for those that were refused in the first */
		if (!node_is_self(c, from->pnn) && self != NULL && self->is_joiner &&
		    (!self->has_tried || self->kept_out == REASON_NONE))
			gate_reclock_probe(c, c->view->digest, from->pnn);
		return 0;
	}
	if ((type == MCAST_TRIED && cursor_u32(s, &holder.v)) || cursor_u32(s, &why) ||
	    why >= REASON_COUNT || (type == MCAST_TRIED && cursor_u64(s, &ino)))
		return -EBADMSG;
	if (type == MCAST_TRIED) {
		/* Refused by a leader that has failed since, or got when it had let go: proves
		 * nothing about the one that holds the lock now, whose HELD asks for another */
		if (!from->is_joiner || !pnn_equal(holder, c->view->candidate))
			return 0;
		/* Kept out by an earlier answer, or for something else */
		if (from->kept_out != REASON_NONE && from->kept_out != REASON_ADMISSION_NO_ANSWER)
			return 0;
		/* Too late for the plan, which has kept it out for want of an answer: another
		 * round, whatever the result, for the lock may have been lost meanwhile */
		if (from->kept_out == REASON_ADMISSION_NO_ANSWER && c->view->is_activate_sent)
			mcast_send_restart(c);
		from->has_tried = true;
		from->kept_out = (enum reason)why;
		from->lock_ino = ino;
	} else {
		from->has_failed_lock = true;
		core_log(c, why == STEP_DOWN_ASKED ? CORE_LOG_INFO : CORE_LOG_WARNING,
			 "a member cannot acquire the recovery lock; %s | node=%s reason=%s",
			 c->view->plan_generation == 0
			     ? "the next member may become the leader"
			     : "it has already announced the next generation",
			 node_label(c, from->pnn).text, reason_row(why)->name);
		/* plans anew; but a plan that was delivered is a promise */
		if (c->view->fsm.state == CORE_VIEW_GATED && c->view->plan_generation == 0)
			view_state_in(c);
	}
	view_lead(c);
	return 0;
}

int mcast_fact_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct incarnation inc;
	uint8_t kind;

	(void)from, (void)type;
	if (incarnation_read(s, &inc) || cursor_u8(s, &kind) || kind > FACT_FENCED)
		return -EBADMSG;
	fact_add(c, inc, (enum fact_kind)kind);
	return 0;
}

int mcast_begin_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	uint64_t mark, view;

	(void)from, (void)type;
	if (cursor_u64(s, &mark) || cursor_u64(s, &view))
		return -EBADMSG;
	c->view->may_begin |= view == c->view->digest;
	view_lead(c);
	return 0;
}

int mcast_restart_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	(void)from, (void)type, (void)s;
	view_restart(c, "a member has requested a new view");
	return 0;
}

static int mcast_read(struct core *c, struct member *from, struct cursor *s)
{
	const struct mcast_kind *kind;
	uint8_t type;
	uint64_t view;

	if (cursor_u8(s, &type))
		return -EBADMSG;
	kind = parts_mcast(type);
	if (kind != NULL && !kind->is_of_view)
		return kind->read(c, from, type, s);
	if (cursor_u64(s, &view))
		return -EBADMSG;
	if (view != mcast_view_name(c, type)) /* later releases' messages, too: LATER_MARK */
		return 0;
	return kind != NULL ? kind->read(c, from, type, s) : -EBADMSG;
}

void core_multicast(struct core *c, struct pnn from_pnn, uint32_t from_pid, struct slice msg)
{
	struct cursor s = cursor_of(msg.p, msg.len);

	if (c->is_retired)
		return;
	for (size_t i = 0; i < c->view->n; i++) {
		struct member *m = &c->view->member[i];

		if (!pnn_equal(m->pnn, from_pnn) || m->pid != from_pid)
			continue;
		if (mcast_read(c, m, &s) != 0)
			core_log(c, CORE_LOG_ERROR,
				 "dropped a malformed CPG message; check that all nodes run a "
				 "supported version | node=%s length=%zu",
				 node_label(c, from_pnn).text, msg.len);
		break;
	}
	core_run(c);
}
