/* SPDX-License-Identifier: GPL-3.0-or-later */
/* node.h: what this node knows of a node of the cluster, which may be itself */
#ifndef COTDB_CORE_NODE_H
#define COTDB_CORE_NODE_H

#include "core_types.h"

/* The packets for a peer, and the progress of both sides. A linear buffer: [acked, sent) is
 * kept for a resend, [sent, end) waits for the link. Offsets are into buf. */
struct session {
	uint8_t *buf;
	size_t size, acked, sent, end;
	uint64_t next_seq;     /* of the next packet */
	uint64_t acked_seq;    /* the last packet that the peer has acknowledged */
	uint64_t received_seq; /* of the peer's packets, the last one taken */
	size_t untold_bytes;
	uint64_t ack_due_ms; /* UINT64_MAX: none is due */
	/* probe.c: when the last ECHO was sent; whether one was answered over this connection */
	uint64_t echo_ms;
	bool awaits_echo, has_echoed;
	/* delta.h: whether the output goes through delta; the connection's, or NULL; no differences until then */
	bool is_staged;
	struct delta *delta;
	uint64_t whole_until_ms;
};

struct node {
	struct pnn pnn;
	uint64_t boot_id;	  /* 0: no STATE seen yet */
	uint64_t started_boot_id; /* of the last engine that its supervisor started */
	char name[CORE_NAME_SIZE];
	char address[CORE_NAME_SIZE];
	uint16_t port;
	bool is_member, is_active, is_connected, has_supervisor, is_untold, is_held;
	/* It has left the view, or is in doubt: no packets of this generation go there or are taken from there, even
	 * if it comes back. Some were dropped meanwhile, and later ones would rely on them (R7). */
	bool is_shunned;
	bool is_in_ring;      /* corosync's */
	bool is_fence_asked;  /* with quorum ever since */
	bool is_draining;     /* as it has reported in this generation (drain.c) */
	bool is_staying;      /* ... that an admin has it drain */
	bool is_leaving;      /* ... and that it is about to go: it gets no records any more */
	enum reason kept_out; /* REASON_NONE unless the last ACTIVATE left it out */
	uint64_t silent_ms;   /* a member without a link: when to log that (again) */
	/* link.c: when data last went to it; how much it had acknowledged at the last check; when its link came
	 * up; since when it reports that we do not answer, 0: it does not */
	uint64_t moved_ms, looked_seq, up_ms, named_ms;
	struct session session;
};
static inline bool node_is_there(const struct node *n)
{
	return n != NULL && n->is_active && n->is_member;
}
/* Whether a record may go to it */
static inline bool node_takes_records(const struct node *n)
{
	return node_is_there(n) && !n->is_leaving && !n->is_shunned;
}

#endif
