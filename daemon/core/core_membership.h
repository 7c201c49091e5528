/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_membership.h: events of corosync, of departed nodes, of the recovery lock and of the CIB */
#ifndef COTDB_CORE_MEMBERSHIP_H
#define COTDB_CORE_MEMBERSHIP_H

#include "core_types.h"

struct core_ring {
	struct nodeid node;
	uint64_t seq;
};
/* The group's engines (one per node) and the ring that it was seen on. pid tells two runs on one
 * node apart before their STATE is known. */
struct core_member {
	struct pnn pnn;
	uint32_t pid;
};
void core_membership(struct core *c, const struct core_member *m, size_t n, struct core_ring ring);
void core_ring_id(struct core *c, struct core_ring ring); /* the ring changed, the group did not */
/* Updates these members of the config */
void core_fencing_rules(struct core *c, bool fences_at_once, bool allow_unfenced, bool has_two_node,
			uint32_t nodes);
/* pnn: the nodes of that ring, whatever runs on them */
void core_quorum(struct core *c, bool is_quorate, struct core_ring ring, const struct pnn *pnn,
		 size_t n);
void core_multicast(struct core *c, struct pnn from_pnn, uint32_t from_pid, struct slice msg);

/* ---- what is known about a departed incarnation ---- */

void core_left(struct core *c, struct incarnation inc); /* its supervisor retired it: clean stop */
void core_revoked(struct core *c,
		  struct incarnation inc); /* its supervisor retired it: engine died */
/* Whether a node's supervisor is in the group, and whether it has reported what it runs
 * (core_started()), or that it runs nothing. This node's own supervisor comes last, after
 * core_started() for all that it knows other nodes to run. */
void core_supervisor(struct core *c, struct pnn pnn, bool is_present, bool has_told);
/* The name of a node, as the world knows it; the name in the node's own STATE has precedence */
void core_node_named(struct core *c, struct pnn pnn, const char *name);
/* Whether the node is in corosync's nodelist. A listed node is reported to the admin when it is missing. */
void core_node_listed(struct core *c, struct pnn pnn, bool is_listed);
/* Pacemaker's configuration never lets the daemon run there: a cold start does not wait for it */
void core_node_kept_off(struct core *c, struct pnn pnn, bool is_kept_off);
bool core_node_is_in_ring(const struct core *c, struct pnn pnn);
/* "": not known; lent until the next event */
const char *core_node_name(const struct core *c, struct pnn pnn);
/* An admin confirms that this node, which cannot be fenced, is off. 0; -ENOENT: nothing waits for
 * it; -EBUSY: it is in corosync's ring, so it is not off */
int core_confirm_off(struct core *c, struct pnn pnn);
/* An incarnation that may be active, or become so, without this node having been informed: a
 * supervisor has started it, or (with a made-up boot id) a supervisor was lost before it had
 * reported what it runs. The fencing gate waits for it until one of the events here or its node's
 * STATE ends that. */
void core_started(struct core *c, struct incarnation inc);
/* Its node was fenced after it had started. If it still runs, it is evicted. */
void core_fenced(struct core *c, struct incarnation inc);
/* Sets whether this node can reach Pacemaker's fencer; initially true */
void core_fencer(struct core *c, bool is_there);
/* By pnn, what in Pacemaker's configuration forbids a fencing (lib/veto.h); borrowed until return */
void core_fencing_vetoes(struct core *c, const uint16_t vetoes[CORE_MAX_NODES]);
/* An admin confirms that the absent nodes have nothing that has to be kept: the data gate opens, and
 * the best replicas of the nodes that are here are served */
void core_begin(struct core *c);
/* Starts a new generation for an admin: at once, or after a pause if such requests keep coming. False: one is about
 * to begin anyway. */
bool core_recover(struct core *c);
void core_fence_failed(struct core *c, struct incarnation inc, const char *text);

/* Reports that persist() has finished for this generation: the data is on disk, or the world has reported the
 * failure to the admin. This node sends no ACCEPT before that. */
void core_persisted(struct core *c, uint32_t generation);

/* ---- helpers ---- */

enum core_reclock_result {
	CORE_RECLOCK_HELD,
	CORE_RECLOCK_REFUSED,
	CORE_RECLOCK_ERROR,
	CORE_RECLOCK_NOT_EMPTY,
	CORE_RECLOCK_TIMEOUT, /* the backend has given up waiting */
	CORE_RECLOCK_DOWN     /* its lock manager or server is not up, but may come */
};
struct core_reclock_id {
	uint64_t dev, ino, size;
};
/* The answer to reclock_try, reclock_probe (HELD: it was taken and released) or reclock_check. The core notices a
 * missing answer by itself (lock_timeout_ms). */
void core_reclock_result(struct core *c, enum core_reclock_result r, struct core_reclock_id id,
			 const char *text);
/* The helper has exited, and the lock is lost. Its pending requests must not be answered any more. */
void core_reclock_lost(struct core *c, const char *text);
/* An admin wants another member to lead, and to take the lock over. NULL, or why this node cannot step down */
const char *core_step_down(struct core *c);
/* This node's own check of corosync against the CIB: REASON_NONE, or why it must stay out */
void core_topology(struct core *c, enum reason verdict, const char *text);
void core_frozen(struct core *c);

#endif
