/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_forward.c: controls for other nodes, and those that come from them.
 *
 * They travel by core_forward(), in order with the records. The first field says what it is; fields
 * are those of struct writer:
 *   ask     u32 1, u64 ticket, u32 opcode, u32 flags, u64 srvid, bytes data
 *   answer  u32 2, u64 ticket, u32 status, bytes data, bytes text
 * The ticket is this node's own number for one waiting client, 0 if none waits. It is given up,
 * with an error for the client, when the node leaves (also when it is back meanwhile: its boot id
 * shows that) and after ControlTimeout. What is asked about a process is judged by
 * control_process.c: there an error means that it is dead.
 */
#include "control_forward.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/common/log.h"
#include "daemon/engine/deletions/deletions.h"

enum { FORWARD_ASK = 1, FORWARD_ANSWER = 2 };
#define FORWARD_FIXED 64U
#define TICKET_IS_OWN                                                                              \
	(UINT64_C(1) << 63) /* the engine itself has asked, by control_process_ask() */

struct control_wait {
	LIST_ENTRY(control_wait) link;
	uint64_t ticket, client, deadline_ms, boot_id;
	uint32_t reqid, pnn, opcode;
};

uint64_t member_boot_id(struct engine *e, uint32_t pnn)
{
	struct core_node_status n;

	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.pnn.v == pnn)
			return n.state == CORE_NODE_ABSENT ? 0 : n.boot_id;
	return 0;
}

/* A buffer for a packet to another node, or NULL */
static uint8_t *forward_buffer(struct control_state *state, size_t size)
{
	if (size > state->forward_size) {
		uint8_t *p = realloc(state->forward, size);
		if (p == NULL)
			return NULL;
		state->forward = p;
		state->forward_size = size;
	}
	return state->forward;
}

/* 0, 1: taken, but the node has much queued; or -errno */
static int forward_ask(struct clients *s, uint32_t pnn, uint64_t ticket,
		       const struct req_control *m)
{
	size_t size = FORWARD_FIXED + m->data.len;
	uint8_t *p;

	/* No control with an answer is longer, so even many clients at once cannot fill a queue */
	if (m->data.len > CONTROL_DATA_SIZE)
		return -EMSGSIZE;
	p = forward_buffer(s->control, size);
	if (p == NULL)
		return -ENOMEM;
	struct writer w = writer_of(p, size);
	writer_u32(&w, FORWARD_ASK);
	writer_u64(&w, ticket);
	writer_u32(&w, m->opcode);
	writer_u32(&w, m->flags);
	writer_u64(&w, m->srvid);
	writer_block(&w, m->data.p, m->data.len);
	return core_forward(s->engine->core, pnn_of(pnn), slice_of(w.p, w.len));
}

int control_tell(struct clients *s, uint32_t pnn, const struct req_control *m)
{
	return forward_ask(s, pnn, 0, m);
}

void control_process_ask(struct clients *s, uint32_t pnn, uint32_t question,
			 const struct ctdb_pid_srvid *process)
{
	uint8_t data[sizeof(*process)];
	struct writer w = writer_of(data, sizeof(data));

	ctdb_pid_srvid_encode(&w, process);
	(void)forward_ask(s, pnn, TICKET_IS_OWN | question,
			  &(struct req_control){ .opcode = CTDB_CONTROL_CHECK_PID_SRVID,
						 .data = slice_of(w.p, w.len) });
}

static void forward_answer(struct clients *s, uint32_t pnn, uint64_t ticket, int32_t status,
			   const struct control_answer *a)
{
	size_t text = status ? strlen(a->text) : 0, data = status ? 0 : a->data.len;
	uint8_t *p = forward_buffer(s->control, FORWARD_FIXED + data + text);

	if (p == NULL)
		return;
	struct writer w = writer_of(p, FORWARD_FIXED + data + text);
	writer_u32(&w, FORWARD_ANSWER);
	writer_u64(&w, ticket);
	writer_u32(&w, (uint32_t)status);
	writer_block(&w, a->data.p, data);
	writer_block(&w, a->text, text);
	core_forward(s->engine->core, pnn_of(pnn), slice_of(w.p, w.len));
}

/* Forwards a client's control, and pauses the client while that node is congested. Nothing else limits how much a
 * client can send there, with or without NOREPLY. */
static int client_forward_ask(struct client *cl, uint32_t pnn, uint64_t ticket,
			      const struct req_control *m)
{
	int rc = forward_ask(cl->owner, pnn, ticket, m);

	if (rc == 1)
		client_pause_for_peer(cl, pnn);
	return rc < 0 ? rc : 0;
}

/* The cause to report if the other node has answered with an error, or has ended */
static enum answer_cause cause_of(uint32_t opcode)
{
	if (control_is_about_process(opcode))
		return ANSWER_PROCESS_GONE;
	return opcode == CTDB_CONTROL_GET_PUBLIC_IPS ? ANSWER_ADDRESSES_UNKNOWN : ANSWER_OTHER;
}

/* The other node has not answered, and may be alive */
static void forward_unanswered(struct clients *s, uint64_t client, uint32_t reqid, uint32_t opcode,
			       const char *text)
{
	if (control_is_about_process(opcode))
		control_fail_later(s, client, reqid, ANSWER_PROCESS_UNKNOWN, 0, text);
	else
		control_fail_later(s, client, reqid, cause_of(opcode), -1, text);
}

/* Answers that the process exists, if the client must not learn of its end yet; returns whether it did */
static bool wait_hide_end(struct clients *s, const struct control_wait *wait)
{
	if (!control_is_about_process(wait->opcode) || !deletions_hide_end(s, wait->client))
		return false;
	control_answer_later(s, wait->client, wait->reqid, 0, slice_of(nullptr, 0), "");
	return true;
}

enum wait_end { WAIT_GOES_ON, WAIT_NODE_GONE, WAIT_TIMED_OUT, WAIT_MAY_LIVE };

static enum wait_end wait_judge(struct clients *s, const struct control_wait *wait, uint64_t now_ms)
{
	uint64_t boot_id = member_boot_id(s->engine, wait->pnn);

	if (control_is_about_process(wait->opcode))
		switch (control_process_judge(s, wait->pnn, wait->boot_id, boot_id, now_ms)) {
		case PROCESS_IS_ASKED:
			return WAIT_GOES_ON;
		case PROCESS_IS_GONE:
			return WAIT_NODE_GONE;
		case PROCESS_MAY_LIVE:
			return WAIT_MAY_LIVE;
		}
	if (wait->deadline_ms <= now_ms)
		return WAIT_TIMED_OUT;
	return boot_id != wait->boot_id ? WAIT_NODE_GONE : WAIT_GOES_ON;
}

/* Fails the client's request if its wait has to end; returns whether it did */
static bool wait_is_over(struct clients *s, const struct control_wait *wait, uint64_t now_ms)
{
	enum wait_end end = wait_judge(s, wait, now_ms);

	if (end == WAIT_GOES_ON)
		return false;
	if (end == WAIT_TIMED_OUT)
		s->counters.control_timeouts++;
	if (end == WAIT_NODE_GONE && wait_hide_end(s, wait))
		return true;
	if (end == WAIT_NODE_GONE)
		control_fail_later(s, wait->client, wait->reqid, cause_of(wait->opcode), -1,
				   "node is disconnected");
	else
		forward_unanswered(s, wait->client, wait->reqid, wait->opcode,
				   "the other node did not answer in time (ControlTimeout)");
	return true;
}

/* The ctdb command asks the leader before recover, wipedb and restoredb, also if it has not heard of one */
static void forward_refuse_absent(struct client *cl, const struct packet_header *h, uint32_t opcode)
{
	struct control_answer a = { .text = "node is disconnected" };

	if (h->destnode == CORE_UNKNOWN_PNN && !cl->owner->is_active)
		(void)control_refuse_inactive(cl->owner, &a);
	control_fail(cl, h->reqid, cause_of(opcode), -1, a.text);
}

void control_forward(struct client *cl, const struct packet_header *h, const struct req_control *m)
{
	struct clients *s = cl->owner;
	struct control_state *state = s->control;
	bool has_reply = !(m->flags & CTDB_CONTROL_NOREPLY);
	uint64_t boot_id = member_boot_id(s->engine, h->destnode);
	struct control_wait *wait = NULL;

	if (boot_id == 0 && !(has_reply && control_is_about_process(m->opcode))) {
		if (has_reply)
			forward_refuse_absent(cl, h, m->opcode);
		return;
	}
	if (has_reply) {
		wait = calloc(1, sizeof(*wait));
		if (wait == NULL) {
			forward_unanswered(s, cl->id, h->reqid, m->opcode, "out of memory");
			return;
		}
		*wait = (struct control_wait){
			.ticket = ++state->ticket,
			.client = cl->id,
			.reqid = h->reqid,
			.pnn = h->destnode,
			.boot_id = boot_id,
			.opcode = m->opcode,
			.deadline_ms = monotonic_ms() +
				       tunable_get(&s->tunables, TUNABLE_ControlTimeout) * 1000ULL,
		};
	}
	int rc = boot_id ? client_forward_ask(cl, h->destnode, wait ? wait->ticket : 0, m) : 0;
	if (rc == 0 && wait) {
		if (boot_id == 0 && wait_is_over(s, wait, monotonic_ms())) {
			free(wait);
			return;
		}
		LIST_INSERT_HEAD(&state->waits, wait, link);
		return;
	}
	free(wait);
	if (rc != 0 && has_reply)
		forward_unanswered(s, cl->id, h->reqid, m->opcode,
				   rc == -EHOSTUNREACH ? "node is disconnected"
				   : rc == -EMSGSIZE   ? "the control is too long to forward"
						       : "cannot forward the control");
}

void control_forward_all(struct client *cl, uint32_t destnode, const struct req_control *m)
{
	struct engine *e = cl->owner->engine;
	struct core_node_status n;

	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.pnn.v != e->pnn && n.state != CORE_NODE_ABSENT &&
		    (destnode != CTDB_BROADCAST_ACTIVE || n.state == CORE_NODE_ACTIVE))
			client_forward_ask(cl, n.pnn.v, 0, m);
}

/* ---- from another node ---- */

/* Takes the wait out of the list */
static struct control_wait *wait_take(struct control_state *state, uint64_t ticket, uint32_t pnn)
{
	LIST_EACH (wait, &state->waits, link) {
		if (wait->ticket == ticket && wait->pnn == pnn) {
			LIST_REMOVE(wait, link);
			return wait;
		}
	}
	return NULL;
}

static void forwarded_ask(struct clients *s, uint32_t from_pnn, struct cursor *c)
{
	struct control_answer a;
	struct control_request r = {
		.clients = s, .engine = s->engine, .from_pnn = from_pnn, .about_pnn = s->engine->pnn
	};
	uint64_t ticket;

	if (cursor_u64(c, &ticket) || cursor_u32(c, &r.opcode) || cursor_u32(c, &r.flags) ||
	    cursor_u64(c, &r.srvid) || cursor_block(c, CTDB_MAX_PACKET, &r.data) || cursor_end(c)) {
		log_warning("dropped a malformed control from another node; the request times out "
			    "there; check that all nodes run a supported version | node=%s",
			    engine_node(s->engine, from_pnn).text);
		return;
	}
	s->counters.forwarded_in++;
	int32_t status = control_handle(&r, &a);
	if (ticket != 0)
		forward_answer(s, from_pnn, ticket, status, &a);
	else if (status < 0)
		refusal_note(s, 0, from_pnn, s->engine->pnn, r.opcode, a.text);
}

static void forwarded_answer(struct clients *s, uint32_t from_pnn, struct cursor *c)
{
	char text[CONTROL_TEXT_SIZE];
	struct slice data, why;
	uint64_t ticket;
	uint32_t status;

	if (cursor_u64(c, &ticket) || cursor_u32(c, &status) ||
	    cursor_block(c, CTDB_MAX_PACKET, &data) || cursor_block(c, sizeof(text) - 1, &why) ||
	    cursor_end(c)) {
		log_warning("dropped a malformed reply from another node; the request times out; "
			    "check that all nodes run a supported version | node=%s",
			    engine_node(s->engine, from_pnn).text);
		return;
	}
	s->counters.forwarded_replies++;
	control_process_answered(s, from_pnn);
	if ((ticket & TICKET_IS_OWN) != 0) {
		deletions_answered(s, from_pnn, (uint32_t)ticket, status != 0);
		return;
	}
	struct control_wait *wait = wait_take(s->control, ticket, from_pnn);
	if (wait == NULL)
		return; /* given up meanwhile, or its client is gone */
	snprintf(text, sizeof(text), "%.*s", (int)why.len, (const char *)why.p);
	struct client *cl = client_find(s, wait->client);
	if (cl != NULL && (status == 0 || !wait_hide_end(s, wait)))
		control_reply_as(cl, wait->reqid, cause_of(wait->opcode), (int32_t)status, data,
				 text);
	free(wait);
}

/* Within an op the core may not be called: the packet waits for clients_flush() */
void clients_forwarded(struct engine *e, uint32_t from_pnn, struct slice data)
{
	struct clients *s = e->clients;
	uint8_t *p;

	if (s == NULL || data.len > CTDB_MAX_PACKET)
		return;
	p = queue_reserve(&s->forwarded, &s->pool, data.len + 8);
	if (p == NULL) {
		log_error("out of memory for a control from another node; it is dropped, and the "
			  "request times out | node=%s",
			  engine_node(e, from_pnn).text);
		return;
	}
	struct writer w = writer_of(p, data.len + 8);
	writer_u32(&w, from_pnn);
	writer_block(&w, data.p, data.len);
	queue_commit(&s->forwarded, w.len);
}

static void forwarded_one(struct clients *s, uint32_t from_pnn, struct slice data)
{
	struct cursor c = cursor_of(data.p, data.len);
	uint32_t kind;

	if (cursor_u32(&c, &kind))
		kind = 0;
	if (kind == FORWARD_ASK)
		forwarded_ask(s, from_pnn, &c);
	else if (kind == FORWARD_ANSWER)
		forwarded_answer(s, from_pnn, &c);
	else
		log_warning("dropped a packet of an unknown type from another node; check that all "
			    "nodes run a supported version | node=%s",
			    engine_node(s->engine, from_pnn).text);
}

void control_forwarded(struct clients *s)
{
	struct byte_queue now = s->forwarded;
	struct slice all = queue_slice(&now), data;
	struct cursor c = cursor_of(all.p, all.len);
	uint32_t from_pnn;

	s->forwarded = (struct byte_queue){ 0 }; /* more may come while these are handled */
	while (cursor_u32(&c, &from_pnn) == 0 && cursor_block(&c, CTDB_MAX_PACKET, &data) == 0)
		forwarded_one(s, from_pnn, data);
	queue_clear(&now, &s->pool);
}

/* ---- ends ---- */

void control_forward_check(struct clients *s, uint64_t now_ms)
{
	LIST_EACH (wait, &s->control->waits, link) {
		if (!wait_is_over(s, wait, now_ms))
			continue;
		LIST_REMOVE(wait, link);
		free(wait);
	}
}

void control_forward_client_gone(struct clients *s, uint64_t client)
{
	LIST_EACH (wait, &s->control->waits, link) {
		if (wait->client != client)
			continue;
		LIST_REMOVE(wait, link);
		free(wait);
	}
}

void control_forward_close(struct clients *s)
{
	struct control_state *state = s->control;

	LIST_EACH (wait, &state->waits, link) {
		LIST_REMOVE(wait, link);
		free(wait);
	}
	free(state->forward);
}
