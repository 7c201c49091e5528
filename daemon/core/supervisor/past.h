/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * past.h: what a supervisor remembers for the engines that it starts. Pure, so that the simulator runs it.
 *
 * An engine takes the records of others over only when they can write no more, so a new one has to know:
 *   - which engines were active in the last generation: struct persist. It is on disk, for nodes that start again;
 *   - which have ended (LEFT or REVOKED). Those in struct persist are marked on disk (roster_mark());
 *   - what other nodes run now (roster.h).
 */
#ifndef COTDB_PAST_H
#define COTDB_PAST_H

#include "roster.h"

/* What outlives a restart of the node: the last active generation and the incarnations that were active in it */
struct persist {
	uint32_t generation; /* 0 and n 0: there never was one */
	bool is_outside;     /* this node was not in it */
	size_t n;
	struct incarnation active[CORE_MAX_NODES]; /* of one node there may be several */
	bool is_over[CORE_MAX_NODES];		   /* it has left, or was revoked */
};

#define PAST_RESOLVED_MAX 256U

struct resolved {
	struct incarnation inc;
	bool is_left; /* else it was revoked */
};

struct past {
	struct roster roster;
	struct persist disk; /* what is on disk, or about to be */
	bool is_write_wanted, is_writing;
	uint32_t mark_delay_ms;
	uint64_t mark_due_ms; /* when the marks must be written; UINT64_MAX: none are pending */
	struct resolved resolved[PAST_RESOLVED_MAX]; /* the last ones, oldest first */
	size_t resolved_n;
};

/* The caller reads the file into p->disk. mark_delay_ms: how long a mark may wait to share another write. */
void past_init(struct past *p, struct pnn pnn, uint64_t salt, uint32_t mark_delay_ms,
	       const struct roster_ops *ops, void *world);

/* The engine wants this plan stored (core_ops.persist), and then is active in it. plan->is_over is ignored, because
 * an engine does not know the marks. This and past_resolved() return whether any incarnation was marked. */
bool past_planned(struct past *p, const struct persist *plan, uint64_t now_ms);
void past_active(struct past *p, uint32_t generation);
/* LEFT or REVOKED was received; the engine that runs has to receive it, too */
bool past_resolved(struct past *p, struct resolved r, uint64_t now_ms);
/* The nodes of corosync's ring */
void past_ring(struct past *p, const struct pnn *pnn, size_t n);
/* Reports everything but p->disk, which it has already, to a new engine, through the roster's ops */
void past_tell(struct past *p);

/* The state to write to disk now, or NULL. past_written() has to follow later. is_ending: delay nothing. */
const struct persist *past_write(struct past *p, uint64_t now_ms, bool is_ending);
/* is_over: the write has succeeded, or failed for good. Otherwise it is repeated. */
void past_written(struct past *p, bool is_over);
bool past_is_written(const struct past *p);
/* When past_write() is due; UINT64_MAX: not before something happens */
uint64_t past_deadline_ms(const struct past *p);

/* Whether a supervisor that ends for this reason stays for a moment: where all nodes are stopped at once, the others'
 * LEFT is about to come, and has to be marked. */
bool past_lingers(const struct past *p, enum reason why);

#endif
