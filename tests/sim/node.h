/* SPDX-License-Identifier: GPL-3.0-or-later */
/* node.h: a host, its supervisor, and what all hosts share: the recovery lock and Pacemaker */
#ifndef COTDB_SIM_NODE_H
#define COTDB_SIM_NODE_H

#include "corosync.h"
#include "daemon/core/supervisor/past.h"
#include "daemon/core/supervisor/supervise.h"
#include "engine.h"
#include "limits.h"
#include "replica.h"

/* ---- supervisor.c: a struct supervise, a struct past and their world ------------------------- */

struct vsupervisor {
	bool is_running;
	uint32_t pid;
	struct supervise *supervise;
	struct vinbox inbox;
	struct past past;
	bool has_ring;
	uint64_t boot_id; /* of the engine to be started */
	uint64_t tick_at_ms, round;
	uint64_t persists, persisted_number; /* asked for by engines; the newest that has come */
	enum reason why;		     /* it ends */
	uint64_t linger_until_us;
};
void vnode_start_daemon(struct sim *s, struct vnode *n);
void vnode_stop_daemon(struct sim *s, struct vnode *n);
void vnode_kill_daemon(struct sim *s, struct vnode *n); /* supervisor and engine, at once */
/* The process is gone, and with it what it was doing */
void vsupervisor_gone(struct sim *s, struct vnode *n, enum ventry_kind how);
void vsupervisor_deliver_later(struct sim *s, struct vnode *n);
void vsupervisor_free(struct vnode *n);
void vsupervisor_engine_active(struct vengine *e);
void vsupervisor_persist(struct sim *s, struct vnode *n, const struct core_past *plan);
void vsupervisor_retired(struct sim *s, struct vnode *n, bool is_done);
void vsupervisor_engine_ended(struct sim *s, struct vnode *n, enum reason why);

/* ---- node.c: a host has power or not, and may stand still ------------------------------------ */

/* What a node finds of a lock manager or server: it fails at once, or after lock_timeout */
enum vlock_server { VLOCK_SERVER_UP, VLOCK_SERVER_DOWN, VLOCK_SERVER_SILENT };

struct vnode {
	bool is_short, is_out; /* it has too little room, and has left for that */
	struct sim *sim;
	uint32_t pnn;
	bool is_up;	/* the host has power */
	bool is_paused; /* corosync, supervisor and engine stand still; clients do not */
	bool is_engine_paused;
	uint64_t stalled_us; /* when the node or its engine stood still last, 0: never */
	bool is_local_lock;  /* its recovery lock is a local file */
	bool is_lock_hung;
	bool is_lock_broken; /* its filesystem is unmounted: every request fails */
	enum vlock_server lock_server;
	bool is_slow;
	bool is_unclean;     /* Pacemaker means to fence it */
	bool is_failed;	     /* ... although it is there: a stop has failed */
	bool is_off_storage; /* it was fenced, and runs on */
	bool lacks_pacemaker;
	bool is_kept_off; /* the CIB excludes it, as engines learn when they start */
	uint16_t vetoes;  /* against its fencing */
	uint64_t boots;
	uint32_t next_pid;
	struct corosync corosync;
	struct persist disk;
	struct vpfile pfile;
	struct vpdisk pdisk;
	struct vbackup backup;
	uint64_t off_us; /* when it lost power last */
	struct vsupervisor supervisor;
	struct vengine *engine; /* the newest one, running or not; NULL before the first */
	bool is_wanted;		/* Pacemaker is to run the daemon here */
	bool is_start_scheduled, had_daemon;
};
void vnode_power_on(struct sim *s, struct vnode *n);
void vnode_power_off(struct sim *s, struct vnode *n, const char *why);
void vnode_pause(struct sim *s, struct vnode *n, bool is_paused);
void vnode_pause_engine(struct sim *s, struct vnode *n, bool is_paused);
void vnode_kill_engine(struct sim *s, struct vnode *n);
bool vnode_has_daemon(const struct vnode *n);

/* ---- lock.c: the recovery lock --------------------------------------------------------------- */

void vlock_ask(struct vengine *e, enum vlock_request what);
void vlock_engine_gone(struct sim *s, struct vengine *e);
void vlock_lose(struct vengine *e); /* its helper ends, and is started again; e may be NULL */
enum vlock_server vlock_draw_outage(struct sim *s);
void vlock_move(struct sim *s); /* the filesystem takes the lock from a node it has lost */

/* ---- floors.c: tables of floors, and losses that are accepted -------------------------------- */

enum vwitness_kind { VWITNESS_NONE, VWITNESS_UNSUPPORTED, VWITNESS_FAULTY, VWITNESS_GOOD };
void vfloors_begin(struct sim *s);
void vfloors_save(void *world, struct slice table, struct slice members);
bool vfloors_are_awaited(const struct vengine *e); /* its data gate waits for nodes */
/* No witness vouches, and a node that is needed instead is kept out: rightly, nobody is active */
bool vfloors_await_kept_out(struct sim *s);
uint64_t vwitness_floor(const struct sim *s, uint32_t generation); /* 0: it is of another one */
void vwitness_read(void *world, bool is_poll);
void vwitness_write(void *world, uint64_t number, struct slice table);
void vwitness_answer(struct sim *s, struct vengine *e, enum vlock_request what);
void vwitness_replace(struct sim *s, const struct vtable *t);  /* with the lock's file */
void vwitness_abandon(struct sim *s, const struct vengine *e); /* its helper ends in a write */
bool vloss_is_excused(const struct sim *s); /* something has happened that needs an admin */
bool vfloors_have_forked(const struct sim *s, const struct vengine *e, uint32_t nodes);
void vloss_accepted(struct sim *s, const struct vengine *e, bool is_start);

/* ---- fencer.c: Pacemaker --------------------------------------------------------------------- */

enum vfencing { VFENCING_PROMPT, VFENCING_LATE, VFENCING_PASSIVE, VFENCING_FAILING };
void vfencer_watch(struct vengine *e, struct incarnation inc);
void vfencer_request(struct vengine *e, struct incarnation inc);
void vfencer_node_lost(struct sim *s, struct vnode *n);
/* Its stop has failed: fence it although it is a member */
void vfencer_stop_failed(struct sim *s, struct vnode *n);
void vfencer_old_news(struct sim *s); /* tell somebody of a fencing of long ago */
void vfencer_start(struct sim *s);
bool vfencer_is_starting_beside(struct sim *s, const struct vnode *n);

#endif
