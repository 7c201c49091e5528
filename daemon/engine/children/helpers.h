/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * helpers.h: the engine's channels to the processes that may block: its supervisor (fd 3), the
 * reclock helper, the Pacemaker helper, cotdb-watch and cotdb-forward. A helper that dies is started again with back-off.
 */
#ifndef COTDB_HELPERS_H
#define COTDB_HELPERS_H

#include "daemon/common/ipc.h"
#include "daemon/engine/engine.h"

/* What the supervisor had on disk from the last ACTIVATE */
struct helpers_persisted {
	uint32_t generation;
	bool is_outside;
	struct incarnation active[CORE_MAX_NODES];
	size_t n;
};

/* Waits (bounded) for the supervisor's first packet; 0 or -errno */
int helpers_open(struct engine *e, struct helpers_persisted *persisted);
/* Starts the helpers; 0 or -errno */
int helpers_start(struct engine *e);
void helpers_close(struct engine *e);
/* Around work on files outside the loop, which takes as long as the files are large: meanwhile a timer's signal sends
 * the heartbeats. A process that hangs in the disk's driver gets no signal, so the supervisor still notices that. */
void helpers_busy(struct engine *e, bool is_busy);
/* Reports to the supervisor why this engine ends */
void helpers_last(struct engine *e, enum reason why, const char *text);

/* A client came or went: the supervisor has to know which processes to kill when retiring is
 * stuck */
void helpers_client(struct engine *e, uint32_t pid, bool is_connected);
/* The core's state changed: reports that to supervisor and Pacemaker */
void helpers_status_changed(struct engine *e);
/* corosync's nodelist was read (again) */
void helpers_nodes_changed(struct engine *e);
/* Other addresses may be barred from this node (address_link.c): reports them to Pacemaker */
void helpers_links_changed(struct engine *e);

/* To cotdb-forward, if it runs. It gets all messages in order, or is restarted. */
void helpers_forward_send(struct engine *e, const struct writer *w);

/* What came of helpers_standby(): error is an errno. ticket 0: all of them have failed, for the helper
 * has ended. */
typedef void (*helpers_standby_done)(struct engine *e, uint64_t ticket, int error,
				     const char *text);
/* Puts a node on standby in Pacemaker, or takes it back; seconds: of a ban; others: pnns, of which one has
 * to stay in service if there are any. 0: done() follows, later; -ENOTCONN: there is no helper. */
int helpers_standby(struct engine *e, uint32_t pnn, enum standby wanted, uint32_t seconds,
		    const uint32_t *others, size_t n_others, uint64_t ticket,
		    helpers_standby_done done);

/* The core's ops (core_ops.h has what they mean) */
void helpers_reclock_try(struct engine *e);
void helpers_reclock_probe(struct engine *e);
void helpers_reclock_check(struct engine *e);
void helpers_reclock_release(struct engine *e);
void helpers_witness_read(struct engine *e, bool is_poll);
void helpers_witness_write(struct engine *e, uint64_t number, struct slice table);
void helpers_floors_save(struct engine *e, struct slice table, struct slice members);
void helpers_floors_load(struct engine *e); /* gives the core what was saved last */
void helpers_fence_watch(struct engine *e, struct incarnation inc);
void helpers_fence_request(struct engine *e, struct incarnation inc);
void helpers_persist(struct engine *e, const struct core_past *past);

/* The last try of the recovery lock that an admin has asked for */
struct reclock_test {
	bool is_pending, has_result;
	enum core_reclock_result result;
	uint64_t latency_us;
	char text[256];
};
/* Begins one, as a joiner's, unless one is pending. 0, or -ENOTCONN: there is no helper */
int helpers_reclock_test(struct engine *e);

/* For `cotdb status` */
struct helper_status {
	bool is_configured, is_alive;
	uint32_t pid, restarts;
	uint64_t last_latency_us; /* reclock: of its last answer */
	uint64_t waiting_ms;	  /* reclock: the oldest request without an answer; 0: none */
	struct reclock_test test; /* reclock */
	bool is_connected;	  /* Pacemaker: CIB and fencer answer */
	char text[256];		  /* its last words about itself */
};
void helpers_reclock_status(const struct engine *e, struct helper_status *s);
void helpers_floors_status(const struct engine *e, struct helper_status *s);
void helpers_pacemaker_status(const struct engine *e, struct helper_status *s);
void helpers_watch_status(const struct engine *e, struct helper_status *s);
void helpers_forward_status(const struct engine *e, struct helper_status *s);

#endif
