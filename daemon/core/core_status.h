/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_status.h: what the core is doing */
#ifndef COTDB_CORE_STATUS_H
#define COTDB_CORE_STATUS_H

#include "core_types.h"

enum core_view {
	CORE_VIEW_OUT,	  /* this node is not in the group */
	CORE_VIEW_GATHER, /* waits for STATE of all members */
	CORE_VIEW_GATED,  /* waits for the gates, ACTIVATE, and ACCEPT of all in the plan */
	CORE_VIEW_ACTIVE, /* the generation has begun */
};
enum core_gate {
	CORE_GATE_QUORUM,
	CORE_GATE_FENCING,
	CORE_GATE_LINK,
	CORE_GATE_LOCK,
	CORE_GATE_TOPOLOGY,
	CORE_GATE_DATA,
	CORE_GATE_COUNT
};
struct core_gate_status {
	bool is_open;
	enum reason reason;
	char text[256]; /* the nodes or the event that it waits for; "" when open */
	uint64_t since_ms;
};
enum core_node_state { CORE_NODE_ABSENT, CORE_NODE_MEMBER, CORE_NODE_KEPT_OUT, CORE_NODE_ACTIVE };
enum core_owes { CORE_OWES_NOTHING, CORE_OWES_STATE, CORE_OWES_ACCEPT, CORE_OWES_REPORT };
struct core_node_status {
	struct pnn pnn;
	uint64_t boot_id;
	char name[CORE_NAME_SIZE];
	char address[CORE_NAME_SIZE];
	enum core_node_state state;
	enum reason reason;
	bool is_connected; /* the transport has a link (this node: true) */
	bool is_pending;   /* an earlier incarnation still waits for fencing */
	bool is_draining;  /* as it has reported */
	const char *veto;  /* the name of what rules out a pending fencing, or NULL */
	char veto_text[512];
	enum core_owes owes;
	uint64_t queued_bytes;
	uint64_t silent_since_ms; /* when it last acknowledged data; 0: it does, or never has */
};
/* The phases of a recovery. The later ones run in the background, and no call waits for them. */
enum core_phase {
	CORE_PHASE_OUT,	       /* this node is in no group */
	CORE_PHASE_GATHER,     /* members have not sent their STATE */
	CORE_PHASE_GATES,      /* a gate is closed, or this node is kept out */
	CORE_PHASE_ACTIVATION, /* members have not accepted the plan */
	CORE_PHASE_SWEEP,      /* members have not reported all of their records */
	CORE_PHASE_ADOPTION,   /* this lmaster has orphans left */
	CORE_PHASE_CONTENT,    /* this node fetches persistent or replicated databases */
	CORE_PHASE_OVER,
	CORE_PHASE_COUNT
};
/* The times of the current or last recovery, as now_ms(); 0: that has not happened */
struct core_recovery {
	uint32_t generation;		 /* that it has led to */
	uint32_t restarts;		 /* by a new view before it was over */
	uint64_t begin_ms;		 /* the group changed */
	uint64_t told_ms;		 /* all members had sent their STATE */
	uint64_t unfenced_ms, fenced_ms; /* start and end of the wait for departed nodes */
	uint64_t active_ms, swept_ms;
};
/* One member is lost and not fenced yet (doc/design/doubt.md) */
struct core_doubt {
	bool
	    is_serving; /* this node serves all but that member's records and commits; else the rest is 0 */
	bool is_counted; /* records is final */
	struct pnn lost;
	uint64_t since_ms;
	uint64_t records; /* that may wait for it, in the whole cluster */
};
enum core_drain { CORE_DRAIN_OFF, CORE_DRAIN_DRAINING, CORE_DRAIN_DRAINED, CORE_DRAIN_LEAVING };
struct core_status {
	enum core_view view;
	bool is_active; /* this node is in the active generation and may migrate */
	bool is_frozen;
	bool is_recovering;  /* the sweep of this generation is not done everywhere */
	uint32_t generation; /* of the last ACTIVATE, 0 before the first */
	struct pnn leader;   /* pnn or CORE_UNKNOWN_PNN, as without quorum */
	bool has_lock_held;  /* by this node */
	enum reason
	    reason; /* why it is not active: the first closed gate; REASON_NONE when active */
	char text[256];
	uint64_t since_ms; /* when this node began to wait, or to serve */
	struct core_gate_status gate[CORE_GATE_COUNT];
	uint64_t last_recovery_start_ms, last_recovery_end_ms;
	enum core_phase phase;
	struct core_recovery recovery;
	struct core_doubt doubt;
	enum core_drain
	    drain; /* DRAINED: the last pass over all files found no record that this node owns */
	uint64_t drain_since_ms;
#define CORE_NUMBER(member, ...) uint64_t member;
#include "lib/number.def"
};
void core_status(const struct core *c, struct core_status *s);
/* Node number i of those known, by pnn; -ENOENT after the last */
int core_node_status(const struct core *c, size_t i, struct core_node_status *s);
/* Whether a node is active in the current generation */
bool core_node_is_active(const struct core *c, struct pnn pnn);
/* Whether an incarnation that was active on the node may still be running: it is a member, or has departed and is
 * not known to have ended (invariant I5) */
bool core_may_live(const struct core *c, struct pnn pnn);
/* The generation that this node is active in, or was; 0: never */
uint32_t core_generation(const struct core *c);

#endif
