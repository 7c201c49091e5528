/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_pair.c: one pair's link over CPG (transport_pair.h).
 *
 * corosync reports which node has sent a message, and is where the engines' secrets come from too,
 * so there is nothing to prove. Within one membership of the group nothing is lost or overtaken;
 * sequence numbers detect if that is ever wrong, and the link begins again.
 *
 * A message is sent from the core's queue, and its packets are given to the core where libcpg has
 * them; only an incomplete or held packet is copied.
 */
#include "transport_pair.h"

#include <inttypes.h>
#include <sodium/randombytes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"

enum { MESSAGE_HELLO = 1, MESSAGE_DATA = 2 };
enum {
	PAIR_BUFFER = 256 * 1024, /* an empty buffer of this size is not freed */
	PAIR_RETRY_MS = 5,	  /* while corosync accepts no messages */
	PAIR_ANSWER_MS = 1000,
	PAIR_FAILED_MS = 200,
};

static bool pair_is_lower(const struct pair *p)
{
	return p->engine->pnn < p->pnn;
}

/* False: not sent; a later flush tries again */
static bool pair_send(struct pair *p, const struct writer *head, struct slice packets)
{
	const struct iovec iov[] = {
		{ .iov_base = head->p, .iov_len = head->len },
		{ .iov_base = (void *)(uintptr_t)packets.p, .iov_len = packets.len },
	};
	cs_error_t err;

	err = cpg_mcast_joined(p->cpg, CPG_TYPE_AGREED, iov, packets.len == 0 ? 1 : 2);
	if (err == CS_ERR_TRY_AGAIN)
		pair_retry_later(p, PAIR_RETRY_MS);
	else if (err != CS_OK)
		cluster_lost(p->engine->cluster, "sending packets", err);
	return err == CS_OK;
}

/* ---- the link ---- */

static bool pair_greet(struct pair *p, uint64_t link, uint64_t answers)
{
	uint8_t buf[PAIR_HELLO_LEN];
	struct writer w = writer_of(buf, sizeof(buf));

	writer_u32(&w, MESSAGE_HELLO);
	writer_u32(&w, PAIR_VERSION);
	writer_u64(&w, p->engine->boot_id);
	writer_u64(&w, p->known.inc.boot_id);
	writer_u64(&w, link);
	writer_u64(&w, answers);
	writer_u64(&w, core_peer_received(p->engine->core, pnn_of(p->pnn)));
	return pair_send(p, &w, slice_of("", 0));
}

void pair_end(struct pair *p)
{
	bool was_up = p->state == PAIR_UP;

	p->state = PAIR_DOWN;
	pair_retry_cancel(p);
	if (was_up)
		core_peer_down(p->engine->core, pnn_of(p->pnn));
}

static void pair_fail(struct pair *p, const char *why)
{
	log_warning("resetting the CPG connection to a node: %s | node=%s", why,
		    engine_node(p->engine, p->pnn).text);
	pair_end(p);
	pair_retry_later(p, PAIR_FAILED_MS);
}

/* Brings the link up, once each side knows the other's link number */
static void pair_up(struct pair *p)
{
	uint64_t received = p->hello.received;

	p->peer_link = p->hello.link;
	p->hello.version = 0;
	p->sent_n = p->delivered_n = p->received_n = 0;
	p->sent = p->peer_taken = p->received = p->taken = p->taken_reported = 0;
	p->start = p->end = 0;
	p->is_held = p->is_full = false;
	p->state = PAIR_UP;
	pair_retry_cancel(p);
	if (core_peer_up(p->engine->core, pnn_of(p->pnn), p->known.inc.boot_id, received) != 0) {
		p->state = PAIR_DOWN;
		pair_fail(p, "the node's daemon has restarted meanwhile");
		return;
	}
	log_info("connected to a node | node=%s transport=cpg",
		 engine_node(p->engine, p->pnn).text);
}

static bool pair_has_greeted(const struct pair *p)
{
	return p->hello.version != 0 && p->known.inc.boot_id != 0 &&
	       p->hello.boot_id == p->known.inc.boot_id;
}

void pair_begin(struct pair *p, bool is_again)
{
	uint64_t link = 0;

	/* Nothing may come in by an older link once the peer has been sent what was received */
	pair_leave_tcp(p);
	pair_end(p);
	if (!pair_is_lower(p) && !pair_has_greeted(p)) {
		if (is_again)
			pair_greet(p, 0, 0);
		/* Perhaps a loss was reported only here, and for the lower node the link is up */
		if (!p->is_retry_armed)
			pair_retry_later(p, PAIR_ANSWER_MS);
		return;
	}
	while (link == 0)
		randombytes_buf(&link, sizeof(link));
	if (!pair_greet(p, link, pair_is_lower(p) ? 0 : p->hello.link))
		return;
	p->link = link;
	if (!pair_is_lower(p)) {
		pair_up(p);
		return;
	}
	p->state = PAIR_GREETED;
	pair_retry_later(p, PAIR_ANSWER_MS);
}

static void pair_got_hello(struct pair *p, struct slice message)
{
	struct cursor c = cursor_of(message.p, message.len);
	struct pair_hello h;

	/* A later version may have more fields */
	if (cursor_skip(&c, 4) || cursor_u32(&c, &h.version) || cursor_u64(&c, &h.boot_id) ||
	    cursor_u64(&c, &h.to_boot_id) || cursor_u64(&c, &h.link) ||
	    cursor_u64(&c, &h.answers) || cursor_u64(&c, &h.received) || h.version == 0) {
		log_debug("malformed HELLO over corosync | node=%s len=%zu",
			  engine_node(p->engine, p->pnn).text, message.len);
		return;
	}
	if (h.to_boot_id != p->engine->boot_id)
		return;
	p->hello = h;
	if (!pair_has_greeted(p))
		return; /* the group will report it soon */
	if (!pair_is_lower(p))
		pair_begin(p, false);
	else if (h.link == 0)
		pair_begin(p, true);
	else if (p->state == PAIR_GREETED && h.answers == p->link)
		pair_up(p);
}

/* ---- input ---- */

/* Gives the core the whole packets at the front, and cuts them off */
static void pair_hand_over(struct pair *p, struct slice *bytes)
{
	while (p->state == PAIR_UP) {
		struct slice packet;
		int rc = transport_frame(*bytes, CORE_PACKET_HEADER, CORE_MAX_PACKET, &packet);

		if (rc == 0)
			return;
		if (rc > 0)
			rc = core_peer_input(p->engine->core, pnn_of(p->pnn), packet);
		if (rc == CORE_HOLD) {
			p->is_held = true;
			return;
		}
		if (p->state != PAIR_UP) /* the core has dropped the peer */
			return;
		if (rc != CORE_TAKEN) {
			pair_fail(p, "malformed packet");
			return;
		}
		*bytes = slice_of(bytes->p + packet.len, bytes->len - packet.len);
	}
}

/* Appends to the buffer, which grows as bytes arrive, and never by a packet's announced length */
static void pair_keep(struct pair *p, struct slice bytes)
{
	size_t have = p->end - p->start, size = p->size == 0 ? PAIR_BUFFER : p->size;

	if (p->start > 0 && p->size - p->end < bytes.len) {
		memmove(p->buf, p->buf + p->start, have);
		p->start = 0;
		p->end = have;
	}
	while (size - have < bytes.len)
		size *= 2;
	if (size != p->size) {
		p->buf = realloc(p->buf, size);
		if (p->buf == NULL)
			fatal(REASON_ENGINE_RESTARTING, "out of memory for CPG packets");
		p->size = size;
	}
	memcpy(p->buf + p->end, bytes.p, bytes.len);
	p->end += bytes.len;
}

static void pair_consume_buffered(struct pair *p)
{
	struct slice bytes = slice_of(p->buf + p->start, p->end - p->start);

	pair_hand_over(p, &bytes);
	p->start = p->end - bytes.len;
	if (p->start < p->end)
		return;
	p->start = p->end = 0;
	if (p->size > PAIR_BUFFER) {
		free(p->buf);
		p->buf = NULL;
		p->size = 0;
	}
}

static void pair_got_packets(struct pair *p, struct slice bytes)
{
	bool is_first = p->start == p->end && !p->is_held;

	if (is_first)
		pair_hand_over(p, &bytes);
	if (p->state == PAIR_UP && bytes.len > 0)
		pair_keep(p, bytes);
	if (!is_first && !p->is_held)
		pair_consume_buffered(p);
	if (!p->is_held)
		p->taken = p->received;
}

static void pair_got_data(struct pair *p, struct slice message, bool is_own)
{
	struct cursor c = cursor_of(message.p, message.len);
	uint32_t number;
	uint64_t link, taken;

	if (cursor_skip(&c, 4) || cursor_u32(&c, &number) || cursor_u64(&c, &link) ||
	    cursor_u64(&c, &taken) || p->state != PAIR_UP ||
	    link != (is_own ? p->peer_link : p->link))
		return;
	if (is_own) {
		p->delivered_n = number + 1;
		if (p->is_full)
			pair_wake(p);
		return;
	}
	if (number != p->received_n || taken < p->peer_taken || taken > p->sent) {
		pair_fail(p, "a message is missing");
		return;
	}
	p->received_n++;
	p->received += PAIR_COST + c.left;
	p->peer_taken = taken;
	pair_got_packets(p, slice_of(message.p + PAIR_DATA_LEN, c.left));
	if (p->is_full || p->taken - p->taken_reported >= PAIR_WINDOW / 4)
		pair_wake(p);
}

void pair_delivered(struct pair *p, uint32_t nodeid, struct slice message)
{
	bool is_own = nodeid == p->engine->pnn + 1;
	struct cursor c = cursor_of(message.p, message.len);
	uint32_t type = 0;

	if ((!is_own && nodeid != p->pnn + 1) || cursor_u32(&c, &type))
		return;
	if (type == MESSAGE_DATA)
		pair_got_data(p, message, is_own);
	else if (type == MESSAGE_HELLO && !is_own)
		pair_got_hello(p, message);
}

void pair_resume(struct pair *p)
{
	if (p->state != PAIR_UP || !p->is_held)
		return;
	p->is_held = false;
	pair_consume_buffered(p);
	if (!p->is_held)
		p->taken = p->received;
}

/* ---- output ---- */

static bool pair_send_data(struct pair *p, struct slice packets)
{
	uint8_t buf[PAIR_DATA_LEN];
	struct writer w = writer_of(buf, sizeof(buf));

	writer_u32(&w, MESSAGE_DATA);
	writer_u32(&w, p->sent_n);
	writer_u64(&w, p->peer_link);
	writer_u64(&w, p->taken);
	if (!pair_send(p, &w, packets))
		return false;
	p->sent_n++;
	p->sent += PAIR_COST + packets.len;
	p->taken_reported = p->taken;
	return true;
}

void pair_output(struct pair *p)
{
	while (p->state == PAIR_UP) {
		struct slice run[2] = { 0 };
		size_t len;

		p->is_full = p->sent - p->peer_taken > PAIR_WINDOW - PAIR_COST - PAIR_MESSAGE ||
			     p->sent_n - p->delivered_n >= PAIR_MESSAGES;
		if (!p->is_full)
			core_peer_output(p->engine->core, pnn_of(p->pnn), run);
		len = run[0].len < PAIR_MESSAGE ? run[0].len : PAIR_MESSAGE;
		/* The peer must learn how much this node has read, or both may wait for ever */
		if (len == 0 && p->taken - p->taken_reported < PAIR_WINDOW / 4)
			return;
		if (!pair_send_data(p, slice_of(run[0].p, len)))
			return;
		if (len > 0)
			core_peer_sent(p->engine->core, pnn_of(p->pnn), len);
	}
}
