/* SPDX-License-Identifier: GPL-3.0-or-later */
/* wire.h: the lowest layer of the core: sessions with other nodes, packets to this node itself, clients' messages */
#ifndef COTDB_CORE_WIRE_H
#define COTDB_CORE_WIRE_H

#include "daemon/core/base.h"
#include "packet.h"

struct registration {
	LIST_ENTRY(registration) of_srvid, of_client;
	uint64_t srvid, client;
};
#define SRVID_BUCKETS 4096

struct loop { /* packets to this node itself: [0, len) waits, in order */
	uint8_t *buf;
	size_t size, len;
};

struct wire_delta { /* what the connections share for differences (delta.h) */
	struct ZSTD_CCtx_s *packer;
	struct ZSTD_DCtx_s *unpacker;
	uint8_t *spare;	 /* for the next packet that is restored */
	uint64_t due_ms; /* when to free idle slots */
};

struct wire {
	struct loop loop, looping; /* filled while the other is worked off */
	bool is_looping;
	struct {		       /* all of them: session.c */
		uint64_t due_ms;       /* core_tick() has to check them by then */
		bool may_be_congested; /* false: none is */
		bool is_held_up;       /* by the records that clients have pushed: push_queue.c */
	} sessions;
	struct wire_delta delta;
	LIST_HEAD(, registration) by_srvid[SRVID_BUCKETS], by_client[SRVID_BUCKETS];
};

/* input.c */
void wire_init(struct core *c);
void wire_free(struct core *c);
void core_run(struct core *c); /* handles the packets to this node; at the end of every event */

/* session.c */
void session_reset(struct session *s);
void session_free(struct session *s);
struct writer session_begin(struct session *s, size_t max);
void session_commit(struct core *c, struct node *n, const struct writer *w);
void session_acked(struct session *s, uint64_t seq);
struct slice session_next(const struct session *s); /* the packet that begins at s->sent */
int session_resume(struct core *c, struct node *n, uint64_t peer_received);
void session_due(struct core *c, uint64_t ms); /* core_tick() has to check the sessions then */
bool session_is_congested(const struct session *s);
bool session_received(struct core *c, struct session *s, uint64_t seq, size_t len);
void session_tick(struct core *c, struct node *n);

/* delta_send.c */
void delta_refused(struct core *c, struct pnn from, const struct packet *p);

/* message.c */
void message_deliver(struct core *c, uint64_t srvid, struct slice data);
void message_packet(struct core *c, struct pnn from, const struct packet *p);
void message_foreign(struct core *c, struct pnn from, const struct packet *p);
void message_client_gone(struct core *c, uint64_t client);
void message_free(struct core *c);

#endif
