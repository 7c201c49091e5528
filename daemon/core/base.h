/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * base.h: struct core, as every layer of the core sees it. The directories here are the layers, the lowest first:
 *
 *   base.c, content.c   nodes, memory, log, time; which of two versions of a database counts
 *   wire/               packets, and the sessions that carry them; clients' messages
 *   membership/         which nodes are here and may be active: views, gates, fencing, links, the recovery lock
 *   databases/          which there are: attach, detach, wipe
 *   records/            where a record is, and its way from node to node
 *   replicas/           databases that every node has in full, and their commits
 *   parts.c, core.c, status.c
 *
 * Each layer has one header with its state and its functions, which includes the header of the layer below. So the
 * compiler refuses a call to a higher layer, and any use of its state. What has to go up goes through parts.h.
 *
 * Beside them, supervisor/ has the decisions of cotdbd, which has no struct core.
 */
#ifndef COTDB_CORE_BASE_H
#define COTDB_CORE_BASE_H

#include "core.h"
#include "daemon/common/list.h"
#include "fsm.h"
#include "invariant.h"
#include "node.h"
#include "parts.h"

/* The generation in which this incarnation is active. membership/ sets it; packets carry its number. */
struct generation {
	uint32_t generation; /* 0: it was never active */
	uint32_t tag;	     /* of its members: view_tag() */
	struct pnn leader;
	struct incarnation *inc; /* its members */
	size_t n;
	uint32_t before_generation, before_tag; /* of the previous generation; 0: there was none */
};

struct core {
	struct core_config config;
	const struct core_ops *ops;
	void *world;
	struct fsm_log log;
	struct pnn self;
	uint64_t tick_ms; /* of the last core_tick(): the next is due 10 ms later at the earliest */
	struct core_status count; /* counters only */
	uint8_t *scratch;	  /* for one message or answer at a time */
	size_t scratch_size;

	bool is_active;	    /* it is a member of a generation */
	bool is_recovering; /* from the generation's start until all members have swept (sweep.c) */
	bool is_frozen;	    /* it has lost quorum, and its clients are stopped */
	bool is_retired;    /* it does nothing any more */
	struct generation active;

	/* The state of the layers, each in the layer's own header */
	struct wire *wire;
	struct membership *membership;
	struct view *view; /* of membership/, too */
	struct databases *databases;
	struct records *records;
	struct replicas *replicas;
	struct floors *floors; /* of replicas/, too */

	struct node *node[CORE_MAX_NODES];
	char *named[CORE_MAX_NODES]; /* core_node_named(); NULL: never */
};

void core_log(struct core *c, enum core_log level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* fsm_move() for a state machine of the core, which is the owner that its invariant gets */
#define CORE_MOVE(c, type, f, to, ...) fsm_move(type, f, to, &(c)->log, c, __VA_ARGS__)
void *core_alloc(size_t size);		  /* zeroed; ends the process when there is no memory */
void *core_realloc(void *p, size_t size); /* ends it likewise; what is added is not zeroed */
uint64_t core_now(struct core *c);
uint64_t core_hash(uint32_t db_id, struct slice key);
const char *node_name(const struct core *c, struct pnn pnn); /* or "unknown" */
/* A node as people see it, "node3(2)": the number is its pnn. The text lasts for the expression. */
struct node_label {
	char text[CORE_NAME_SIZE + 16];
};
struct node_label node_label(const struct core *c, struct pnn pnn);

static inline bool node_is_self(const struct core *c, struct pnn pnn)
{
	return pnn.v == c->self.v;
}

/* NULL: the node is unknown, or the pnn is invalid */
static inline struct node *node_find(const struct core *c, struct pnn pnn)
{
	return pnn_is_valid(pnn) ? c->node[pnn.v] : NULL;
}

#endif
