/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * session.c: a pair's stream that survives lost connections (rule R7).
 *
 * Every packet but ACK has a sequence number. The sender keeps it until the peer has acknowledged
 * it; when a connection comes up, the peer reports which one it took last and is sent all behind
 * it. The receiver drops what it has taken already by number, never by rsn. ACKs ride in the header
 * of every packet; alone they are sent after 100 ms or 256 KiB without another packet.
 *
 * Only core_tick() looks at all sessions. What it finds is remembered, and what comes after it noted (due_ms,
 * may_be_congested), so that the work for a client costs the same however many nodes there are.
 */
#include <errno.h>
#include <stdlib.h>
#include "delta.h"

#define SESSION_LIMIT	(1024UL << 20)
#define TYPE_OFFSET	4
#define SEQ_OFFSET	16
#define ACK_MS		100
#define ACK_BYTES	(256UL * 1024)
#define CONGESTED_BYTES (8UL << 20)

void session_reset(struct session *s)
{
	session_free(s);
	*s = (struct session){ .next_seq = 1, .ack_due_ms = UINT64_MAX };
}

void session_free(struct session *s)
{
	delta_forget(s);
	free(s->buf);
	s->buf = NULL;
}

bool session_is_congested(const struct session *s)
{
	return s->end - s->sent > CONGESTED_BYTES;
}

void session_due(struct core *c, uint64_t ms)
{
	if (ms < c->wire->sessions.due_ms)
		c->wire->sessions.due_ms = ms;
}

/* Room for max bytes behind end; what is acknowledged makes way */
struct writer session_begin(struct session *s, size_t max)
{
	if (s->size - s->end < max) {
		size_t kept = s->end - s->acked;

		if (s->acked >= kept && s->acked > 0) {
			memmove(s->buf, s->buf + s->acked, kept);
			s->sent -= s->acked;
			s->end = kept;
			s->acked = 0;
		}
		if (s->size - s->end < max) {
			size_t size = s->size ? s->size : 64 * 1024;

			while (size - s->end < max)
				size *= 2;
			s->buf = core_realloc(s->buf, size);
			s->size = size;
		}
	}
	return writer_of(s->buf + s->end, max);
}

void session_commit(struct core *c, struct node *n, const struct writer *w)
{
	struct session *s = &n->session;
	bool was_idle = s->sent == s->end;

	ASSERT(R7, !w->failed && w->p == s->buf + s->end);
	if (w->len >= c->config.delta.min_bytes && delta_is_for(w->p[TYPE_OFFSET]))
		delta_stage(c, n, s->end - s->sent);
	s->end += w->len;
	s->untold_bytes = 0;
	s->ack_due_ms = UINT64_MAX;
	c->count.packets_sent++;
	c->wire->sessions.may_be_congested |= session_is_congested(s);
	if (s->end - s->acked > SESSION_LIMIT && !c->is_retired) {
		core_log(c, CORE_LOG_ERROR,
			 "send queue full: a peer does not acknowledge; restarting cotdb-engine on "
			 "this node; check the network | peer=%s bytes=%zu",
			 node_label(c, n->pnn).text, s->end - s->acked);
		c->is_retired = true;
		c->ops->retire(c->world, REASON_EVICTED,
			       "send queue full: a peer does not acknowledge");
		return;
	}
	if (was_idle && n->is_connected)
		c->ops->peer_wake(c->world, n->pnn);
}

static uint32_t length_at(const uint8_t *p)
{
	uint32_t len;

	memcpy(&len, p, sizeof(len));
	return len;
}

static uint64_t number_at(const uint8_t *p)
{
	uint64_t v;

	memcpy(&v, p, sizeof(v));
	return v;
}

struct slice session_next(const struct session *s)
{
	return slice_of(s->buf + s->sent, length_at(s->buf + s->sent));
}

/* Lets go of the ACKs at the front, which are never acknowledged, and of the buffer when it is
 * empty */
static void session_settle(struct session *s)
{
	while (s->acked < s->sent && number_at(s->buf + s->acked + SEQ_OFFSET) == 0 &&
	       s->acked + length_at(s->buf + s->acked) <= s->sent)
		s->acked += length_at(s->buf + s->acked);
	if (s->acked < s->end)
		return;
	s->acked = s->sent = s->end = 0;
	if (s->size > 1024 * 1024) {
		free(s->buf);
		s->buf = NULL;
		s->size = 0;
	}
}

/* Let go of everything up to and with seq */
void session_acked(struct session *s, uint64_t seq)
{
	if (seq <= s->acked_seq)
		return;
	s->acked_seq = seq;
	while (s->acked < s->sent) {
		uint64_t q = number_at(s->buf + s->acked + SEQ_OFFSET);

		if (q > seq)
			break;
		if (s->acked + length_at(s->buf + s->acked) > s->sent)
			break;
		s->acked += length_at(s->buf + s->acked);
	}
	session_settle(s);
}

/* One more of its packets is here, and has to be acknowledged; whether at once */
bool session_received(struct core *c, struct session *s, uint64_t seq, size_t len)
{
	ASSERT(R7, seq == s->received_seq + 1);
	s->received_seq = seq;
	s->untold_bytes += len;
	if (s->ack_due_ms == UINT64_MAX) {
		s->ack_due_ms = core_now(c) + ACK_MS;
		session_due(c, s->ack_due_ms);
	}
	return s->untold_bytes >= ACK_BYTES;
}

/* The number of the oldest packet that can still be sent again, or of the next one */
static uint64_t session_oldest_seq(const struct session *s)
{
	for (size_t at = s->acked; at < s->end; at += length_at(s->buf + at))
		if (number_at(s->buf + at + SEQ_OFFSET) != 0)
			return number_at(s->buf + at + SEQ_OFFSET);
	return s->next_seq;
}

/* A new connection: go on behind what the peer has */
int session_resume(struct core *c, struct node *n, uint64_t peer_received)
{
	struct session *s = &n->session;

	if (peer_received >= s->next_seq || peer_received < s->acked_seq)
		return -EPROTO;
	s->sent = s->end;
	session_acked(s, peer_received);
	s->sent = s->acked;
	/* Only what the peer has acknowledged was let go, and it may not take that back */
	ASSERT(R7, session_oldest_seq(s) <= peer_received + 1);
	c->wire->sessions.may_be_congested |= session_is_congested(s);
	delta_forget(s);
	if (s->end - s->sent >= c->config.delta.min_bytes)
		delta_stage(c, n, 0);
	return 0;
}

/* An ACK by itself, if it is due */
void session_tick(struct core *c, struct node *n)
{
	const struct session *s = &n->session;
	const struct packet p = { .type = PACKET_ACK };

	if (n->is_connected && s->ack_due_ms != UINT64_MAX &&
	    (s->ack_due_ms <= core_now(c) || s->untold_bytes >= ACK_BYTES))
		packet_send(c, n->pnn, &p);
}

bool core_is_peer_congested(const struct core *c, struct pnn pnn)
{
	const struct node *n = node_find(c, pnn);

	return n != NULL && n->is_member && session_is_congested(&n->session);
}

bool core_is_congested(const struct core *c)
{
	for (size_t i = 0; c->wire->sessions.may_be_congested && i < c->active.n; i++) {
		const struct node *n = c->node[c->active.inc[i].pnn.v];

		if (n != NULL && n->is_member && session_is_congested(&n->session))
			return true;
	}
	return c->wire->sessions.is_held_up;
}

uint64_t core_peer_received(const struct core *c, struct pnn pnn)
{
	return pnn_is_valid(pnn) && c->node[pnn.v] != NULL ? c->node[pnn.v]->session.received_seq
							   : 0;
}

size_t core_peer_output(struct core *c, struct pnn pnn, struct slice run[2])
{
	struct node *n = node_find(c, pnn);

	if (n == NULL || !n->is_connected)
		return 0;
	if (n->session.is_staged)
		return delta_output(c, n, run);
	if (n->session.sent == n->session.end)
		return 0;
	run[0] = slice_of(n->session.buf + n->session.sent, n->session.end - n->session.sent);
	return 1;
}

void core_peer_sent(struct core *c, struct pnn pnn, size_t len)
{
	struct session *s = &c->node[pnn.v]->session;

	if (s->is_staged)
		delta_sent(s, len);
	else
		s->sent += len <= s->end - s->sent ? len : s->end - s->sent;
	session_settle(s);
}
