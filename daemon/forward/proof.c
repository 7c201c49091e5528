/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * proof.c: whether a kept connection works, after its address has arrived on another node.
 *
 * It does if the client acknowledges something that was sent after the move, since that takes a packet in each
 * direction. For an idle connection the kernel sends keepalive probes meanwhile. Unlike a tickle ACK, they pass a
 * firewall that checks sequence numbers.
 *
 * A client in the middle of a large write has nothing to acknowledge, and gets no probe. What it sends proves nothing
 * yet, because it may have been in a router's queue since before the move; so may an ACK for older data. But without
 * our answers, TCP sends no more than one window. So the deadline begins anew whenever the transfer advances. After a lost
 * packet it does not for as long as that queue is, so a flow of segments counts too.
 *
 * The kernel sends no probe while data is unacknowledged (tcp_keepalive_timer() of Linux), and after a long fencing its
 * next retransmission may be a minute away. So the client has time until something has been sent.
 */
#include "config.h"
#include "forward.h"

#include <errno.h>
#include <sys/param.h>
#include "lib/monotonic.h"

/* By then the new node has announced the address three times (tickle.c), so the client's packets go there */
#define ANNOUNCED_MS  500U
#define POLL_MS	      250
#define ANSWER_MS     1000U
#define RETRANSMIT_MS 120000U /* TCP_RTO_MAX of Linux */
/* A distant client gets this many round trips more, in which TCP can repeat a lost packet twice */
#define ROUND_TRIPS 8U
/* More than a client repeats before a deadline if it hears nothing, since it doubles its pauses */
#define FLOW_SEGMENTS  8U
#define PROBES_MAX     127   /* MAX_TCP_KEEPCNT of Linux */
#define INTERVAL_MAX_S 32767 /* MAX_TCP_KEEPINTVL */
#define REMINDER_S     15

static LIST_HEAD(, flow) proving;

/*
 * A firewall such as ufw lets a kept connection's packets in only while connection tracking knows them. If it has
 * forgotten, any packet from here reminds it (tcp_new() of Linux, with nf_conntrack_tcp_loose). So probes go on after the
 * proof. They are so many that a silent client is given up no sooner than before.
 */
static void probing_end(struct flow *f)
{
	struct keepalive k = f->proof.smbds;
	const int rest_s = k.idle_s + k.count * k.interval_s - REMINDER_S;

	if (k.idle_s > REMINDER_S) {
		k.idle_s = REMINDER_S;
		k.interval_s = MIN(MAX(k.interval_s, rest_s / PROBES_MAX + 1), INTERVAL_MAX_S);
		k.count = MIN(rest_s / k.interval_s + 1, PROBES_MAX);
	}
	k.is_on = 1;
	(void)socket_keepalive(f, &k, NULL);
}

void proof_end(struct flow *f)
{
	if (f->proof.due_ms == 0)
		return;
	if (f->proof.is_probing)
		probing_end(f);
	f->proof.due_ms = 0;
	f->proof.is_probing = f->proof.has_sent = false;
	LIST_REMOVE(f, proof.link);
}

void proof_begin(struct flow *f)
{
	proof_end(f);
	f->proof.due_ms = monotonic_ms() + ANNOUNCED_MS;
	LIST_INSERT_HEAD(&proving, f, proof.link);
}

static uint64_t distance_ms(const struct traffic *t)
{
	const uint64_t ms = (uint64_t)ROUND_TRIPS * t->round_trip_ms;

	return ms < FORWARD_DISTANCE_MS ? ms : FORWARD_DISTANCE_MS;
}

static void deadline_begin(struct flow *f, const struct traffic *now)
{
	f->proof.due_ms = monotonic_ms() + FORWARD_PROOF_MS - ANNOUNCED_MS + distance_ms(now);
	f->proof.has_sent = false;
	f->proof.segments_received = now->segments_received;
}

/* The count is Linux's largest, so that smb.conf's does not end the connection before the deadline */
static int probing_begin(struct flow *f, const struct traffic *now)
{
	static const struct keepalive eager = {
		.is_on = 1, .idle_s = 1, .interval_s = 1, .count = PROBES_MAX
	};
	int rc = socket_keepalive(f, &eager, &f->proof.smbds);

	f->proof.is_probing = rc == 0;
	f->proof.bytes_written = now->bytes_written;
	f->proof.last = *now;
	deadline_begin(f, now);
	return rc;
}

/* 1: it works; 0: that is not known yet; -errno */
static int proof_step(struct flow *f, uint64_t now_ms)
{
	const struct traffic last = f->proof.last;
	struct traffic now;
	int rc;

	if (!f->proof.is_probing && now_ms < f->proof.due_ms)
		return 0;
	if ((rc = socket_traffic(f, &now)) != 0)
		return rc;
	if (!f->proof.is_probing)
		return probing_begin(f, &now);
	if (now.bytes_acknowledged > f->proof.bytes_written ||
	    (!last.awaits_ack && now.pure_acks != last.pure_acks))
		return 1;
	f->proof.last = now;
	if (now.bytes_received != last.bytes_received ||
	    now.bytes_acknowledged != last.bytes_acknowledged ||
	    now.segments_received - f->proof.segments_received >= FLOW_SEGMENTS)
		deadline_begin(f, &now);
	if (!f->proof.has_sent && now.segments_sent != last.segments_sent) {
		f->proof.has_sent = true;
		if (f->proof.due_ms < now_ms + ANSWER_MS + distance_ms(&now))
			f->proof.due_ms = now_ms + ANSWER_MS + distance_ms(&now);
	}
	return now_ms < f->proof.due_ms + (f->proof.has_sent ? 0 : RETRANSMIT_MS) ? 0 : -ETIMEDOUT;
}

int proof_tick(void)
{
	static uint64_t polled_ms;
	uint64_t now_ms = monotonic_ms();

	if (LIST_EMPTY(&proving))
		return -1;
	if (now_ms - polled_ms < POLL_MS)
		return POLL_MS - (int)(now_ms - polled_ms);
	polled_ms = now_ms;
	LIST_EACH (f, &proving, proof.link) {
		int rc = proof_step(f, now_ms);

		if (rc < 0)
			verdict_send(f, FORWARD_BROKEN);
		if (rc != 0)
			proof_end(f);
	}
	return POLL_MS;
}
