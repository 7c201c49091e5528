/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_floors.h: the floors of persistent databases, their witness, and losses that an admin accepts */
#ifndef COTDB_CORE_FLOORS_H
#define COTDB_CORE_FLOORS_H

#include "core_types.h"

#define CORE_FLOORS_MAX (768U << 10) /* bytes of a table of floors */

/* Passes in what floors_save() last stored; call it before the group is joined. 0, or -EBADMSG: the table is
 * damaged, and ignored. */
int core_floors_found(struct core *c, struct slice table);
int core_members_found(struct core *c, struct slice members);
/* The answer to floors_save(): 0 or -errno */
void core_floors_saved(struct core *c, int rc);

enum core_witness_result {
	CORE_WITNESS_DONE,
	/* Not written: the witness does not have the preceding number as its highest */
	CORE_WITNESS_OUTDATED,
	CORE_WITNESS_FULL,	  /* the table does not fit, and the witness has none now */
	CORE_WITNESS_UNSUPPORTED, /* the filesystem keeps no extended attributes */
	CORE_WITNESS_FAILED,
};
struct core_witness_answer {
	enum core_witness_result result;
	uint64_t number;    /* the witness's highest number; 0: none */
	struct slice table; /* that was read */
	const char *error;
};
/* The answer to witness_read() or witness_write(), borrowed until return. None comes after core_reclock_lost(). */
void core_witness_answered(struct core *c, const struct core_witness_answer *a);

#define CORE_ALL_DBS 0U
/* Serves the best replica of the active nodes at an admin's request, though it is below the floor. A new generation
 * follows, unless the view changes first: then nothing has happened. While the data gate is closed, this opens it. 0;
 * -ENOENT: no such database waits for a version; -EAGAIN: the view is not active; -EINVAL: the gate opens only for
 * CORE_ALL_DBS. */
int core_accept_loss(struct core *c, uint32_t db_id);
/* The same to stop reporting an accepted loss, because the missing version will never come back. With CORE_ALL_DBS the
 * skipped nodes are forgotten too. */
int core_forget_loss(struct core *c, uint32_t db_id);
/* The option accept_loss: the leader accepts a loss when it has waited for fence_grace */
void core_accept_losses(struct core *c, bool is_on);

/* A version of a database, and the nodes that had it last. A version of all 0 is none. */
struct core_held {
	struct core_content version;
	struct node_set holders;
};
struct core_floor {
	char name[CORE_NAME_SIZE];
	uint32_t db_id;
	/* While the database waits, the holders are the nodes to start; none: no node has the version any more */
	struct core_held floor;
	struct core_held given_up; /* an accepted loss that is not reconciled */
};
/* Those of the nodes that the cluster has, for messages. A table of floors also names nodes that were removed from the
 * nodelist, or belong to the site that the witness was copied from. It keeps them, because they may be listed again. */
struct node_set core_nodes_listed(const struct core *c, const struct node_set *nodes);
#define CORE_UNLISTED " (not in the nodelist)" /* follows the name of any other node */
/* Database number i of those that have a floor or an accepted loss; NULL after the last. Lent until the next event. */
const struct core_floor *core_floor(const struct core *c, size_t i);

/* This node leads, and has failed to bring that floor into the witness */
bool core_floor_is_unwitnessed(const struct core *c, const struct core_floor *f);

enum core_witness_state { CORE_WITNESS_UNKNOWN, CORE_WITNESS_NONE, CORE_WITNESS_CURRENT };
struct core_floors_status {
	enum core_witness_state witness;
	struct node_set awaited; /* by the data gate, if that is closed */
	/* A cold start was forced without these, and they have not joined since */
	struct node_set skipped;
	uint32_t losses;    /* how often this engine has seen a loss accepted */
	bool was_by_option; /* the last one: by accept_loss, and not by a command */
	/* A commit of this node waits for the leader to raise a floor; 0: none */
	uint64_t waiting_since_ms;
	char error[256]; /* on the leader: why it cannot write the floors; "": it can */
};
void core_floors_status(const struct core *c, struct core_floors_status *s);

#endif
