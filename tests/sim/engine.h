/* SPDX-License-Identifier: GPL-3.0-or-later */
/* engine.h: one incarnation: a struct core, all that belongs to it, and its links */
#ifndef COTDB_SIM_ENGINE_H
#define COTDB_SIM_ENGINE_H

#include "client.h"
#include "corosync.h"
#include "daemon/core/core.h"
#include "event.h"
#include "limits.h"
#include "replica.h"
#include "store.h"

/* ---- engine.c -------------------------------------------------------------------------------- */

/* What supervisor and Pacemaker helper tell the engine, in order */
enum vipc_kind {
	VIPC_LEFT,
	VIPC_REVOKED,
	VIPC_SUPERVISOR,
	VIPC_STARTED,
	VIPC_WRITTEN,
	VIPC_FENCED,
	VIPC_FENCE_FAILED,
	VIPC_PACEMAKER
};
struct vwatch {
	struct incarnation inc;
	uint64_t since; /* number of the first fencing that counts */
};
enum vlock_request { VLOCK_TRY, VLOCK_PROBE, VLOCK_CHECK, VLOCK_RELEASE, VLOCK_READ, VLOCK_WRITE };
struct vpeer {
	bool is_wanted;
	uint64_t boot_id;
};
struct vengine {
	struct vengine *next; /* all of the run */
	struct sim *sim;
	struct vnode *node;
	uint64_t boot_id;
	uint32_t pid, number;
	struct core *core;
	bool is_running;  /* the process exists */
	bool is_quitting; /* nothing is called any more */
	bool is_leaving;  /* asked to end: its clients are gone, and it drains */
	bool is_drained;  /* it has said so */
	/* in which it has announced last that it leaves; its last packet to each node then */
	uint32_t leaving_generation;
	uint64_t leaving_seq[SIM_NODES];
	bool is_joined;
	bool has_ring;
	bool was_sweeping;
	struct core_ring ring, quorum_ring;
	bool is_quorate; /* as it was told */
	struct vmembers members;
	struct vinbox inbox;
	uint64_t tick_at_ms;
	enum reason last_reason;
	struct vfile file;
	struct vclient client[SIM_CLIENTS];
	struct vtraverse traverse;
	struct vreplica replica;
	struct vcommitter committer;
	struct vdetach detach;
	bool is_wiping[SIM_DBS]; /* asked for by a client of it, and not answered */
	struct vpushed pushed[SIM_FILES][SIM_KEYS];
	struct vpushed awaited[SIM_FILES][SIM_KEYS]; /* when a client began to wait for them */
	bool awaits_push;
	struct vemptied reported[SIM_FILES][SIM_KEYS]; /* and not checked yet */
	bool has_reports;
	uint64_t taken_ms[SIM_FILES]
			 [SIM_KEYS]; /* from another node, while it was empty; 0: never */
	uint32_t pushes_coming[SIM_FILES][SIM_KEYS]; /* the engine has not heard of */
	struct vpeer peer[SIM_NODES];
	struct vwatch watch[SIM_FACTS];
	size_t watch_n;
	uint32_t first_generation; /* it was active in, 0: never */
	uint32_t generation;
	uint32_t plan_generation; /* what it was last told to keep over a restart */
	struct incarnation plan[SIM_NODES];
	size_t plan_n;
	uint32_t nodes; /* set of those in the generation that it is active in */
	bool is_attached[SIM_DBS];
	bool is_fenced;	    /* from the storage, while it ran */
	bool is_taken_over; /* ... and a generation has begun without it */
	bool
	    is_overtaken; /* the write of an engine that is gone has reached the witness meanwhile */
	struct vsuccessor {
		const struct vengine *engine;
		uint32_t generation;
	} successor[SIM_NODES];	    /* ... where and when; the last of each node */
	uint16_t vetoes[SIM_NODES]; /* as it was told */
	bool lacks_fencer;
	uint32_t ring_nodes; /* set of those in the ring, as it was told */
	bool is_evicted;     /* by agreement */
	uint32_t messages_in, forwards_in;
	struct vipc *ipc_first, **ipc_last;
	struct vquorum *quorum_first, **quorum_last;
	bool is_reading_ipc, is_reading_quorum;
	enum vlock_request lock_request[16]; /* what the helper has not answered, oldest first */
	uint32_t lock_requests;
	uint32_t lock_helper; /* how many have ended */
	bool is_lock_helper_gone;
	uint64_t lock_begun_us; /* since when it works on the oldest */
	bool has_tried_lock;	/* it took it, or was refused it as a joiner */
	bool was_lock_local;	/* when it was admitted */
	uint64_t activated_at;	/* generations that had begun by then, in the whole run */
	bool has_stale_lock; /* its node was cut off: the lock is another's, and it does not know */
	uint16_t seen[SIM_FILES][SIM_KEYS][SIM_WRITERS]; /* what its clients made or saw */
};
/* What waits for one that stands still is tried again so often */
enum { PAUSED_POLL_US = 20000 };

struct vengine *vengine_start(struct sim *s, struct vnode *n, uint64_t boot_id);
void vengine_join(struct vengine *e);				     /* its CPG group */
void vengine_leave(struct sim *s, struct vengine *e);		     /* it is asked to end */
void vengine_quit(struct vengine *e, enum reason why);		     /* it ends by itself */
void vengine_end(struct sim *s, struct vengine *e, enum reason why); /* the process is gone */
bool vengine_can_run(const struct vengine *e);	 /* exists, is not paused, and still takes events */
bool vengine_serves(const struct vengine *e);	 /* runs, and has clients */
bool vengine_has_files(const struct vengine *e); /* they are still to be retired */
bool vengine_can_write(const struct vengine *e); /* its clients may still change its file */
void vengine_after(struct vengine *e);		 /* after every event given to its core */
void vengine_beat(const struct vengine *e);	 /* a heartbeat to its supervisor, if it can run */
struct vengine *sim_engine_of(struct sim *s, struct incarnation inc);
void vengine_free_all(struct sim *s);

/* ---- engine_ops.c: what the core asks for ---------------------------------------------------- */

extern const struct core_ops vengine_ops;

/* ---- engine_input.c: what it is told --------------------------------------------------------- */

/* What is in its inbox */
void vengine_deliver_later(struct sim *s, struct vengine *e);
void vengine_tell_quorum(struct sim *s, struct vengine *e);
void vengine_ipc(struct sim *s, struct vengine *e, enum vipc_kind kind, struct incarnation inc,
		 uint64_t delay_us);
void vengine_resumed(struct sim *s, struct vengine *e);
/* It will not hear what waits */
void vengine_forget_input(struct vengine *e);

/* ---- engine_attach.c: its databases ---------------------------------------------------------- */

void vengine_attach_all(struct sim *s, struct vengine *e);
void vengine_attached(void *world, uint32_t db_id, int status);

/* ---- link.c: connections between engines ----------------------------------------------------- */

struct vconn {
	struct vconn *next; /* all of the run */
	struct vengine *end[2];
	bool is_up[2];	    /* core_peer_up() was called there */
	bool has_hello[2];  /* of that end has arrived at the other */
	bool is_noticed[2]; /* that end knows that it is closed */
	bool is_closed;
	bool is_held[2], is_pumping[2], is_delivering[2];
	struct pipe_bytes pipe[2]; /* from end i */
	uint64_t delta_us[2];	   /* when its last DELTA arrived */
	bool has_lost_slots[2];	   /* the other end has freed some that it still uses */
};
void vlink_want(struct sim *s, struct vengine *e, uint32_t pnn);
void vlink_unwant(struct sim *s, struct vengine *e, uint32_t pnn);
void vlink_wake(struct sim *s, struct vengine *e, uint32_t pnn);
void vlink_resume(struct sim *s, struct vengine *e, uint32_t pnn);
void vlink_engine_gone(struct sim *s, struct vengine *e);
void vlink_break(struct sim *s, uint32_t a, uint32_t b);
void vlink_free_all(struct sim *s);

/* ---- delta.c: records that travel as differences --------------------------------------------- */

struct core_delta_limits vdelta_limits(const struct sim *s);
/* The next packet from that end is a DELTA. As core_peer_input(), or VDELTA_REFUSED: refused with good reason. */
enum { VDELTA_REFUSED = CORE_HOLD + 1 };
int vdelta_input(struct sim *s, struct vconn *c, int from, size_t len);

#endif
