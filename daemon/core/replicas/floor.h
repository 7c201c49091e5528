/* SPDX-License-Identifier: GPL-3.0-or-later */
/* floor.h: the floors of persistent databases (I9; doc/design/floors.md) */
#ifndef COTDB_CORE_FLOOR_H
#define COTDB_CORE_FLOOR_H

#include "replica.h"

/* One allocation, for free() */
struct floor_table {
	uint32_t generation; /* of the plan that has made it; 0: it is empty */
	/* A witness that was written before this generation is out of date */
	uint32_t least_witness;
	bool has_witness; /* there is one, so any server may have started alone since */
	struct node_set members, skipped;
	size_t n;
	struct core_floor db[];
};

/* floor_write.c. Changes of the table are counted, and these are numbers of changes. */
struct floor_writes {
	uint64_t change;
	uint64_t plan_change; /* that has replaced the table */
	/* To this node's disk; saving is 0 if none is on its way */
	uint64_t to_save, saving, saved;
	uint64_t tried, must_try; /* commits wait for a save, even if it finds the disk full */
	uint64_t witnessing, witnessed; /* the witness has it, or cannot keep it */
	uint64_t must_save;		/* up to here, a change counts only when it is saved too */
	bool owes_plan;			/* ACCEPT waits until plan_change is saved */
	bool has_new_members;		/* members that the file does not list yet */
	uint32_t saved_members_n;	/* the size of all_members on this node's disk */
	uint64_t retry_ms;
	char error[256];
};

/* floor_witness.c has the moves */
enum witness_access {
	WITNESS_IDLE,	  /* the lock's helper has been asked nothing about the witness */
	WITNESS_READING,  /* the leader of a cold start reads the floors */
	WITNESS_CHECKING, /* another node may have written it; it is read before it is replaced */
	WITNESS_WRITING,  /* the table has changed */
	WITNESS_POLLING,  /* the leader checks that it still has what was written */
};
struct witness {
	struct fsm fsm; /* enum witness_access */
	uint64_t asked_ms;
	struct writer last_sent;
	/* Its table and number when this node last read or wrote it; NULL: unknown */
	struct floor_table *last_seen;
	uint64_t number;
	bool must_read; /* before the next write, because it may have changed since */
	bool is_full;
	enum core_witness_state status;
	/* The last generation that this engine's first plan has taken into account */
	uint32_t base_generation;
};

/* data_gate.c, in a cold start */
struct data_gate {
	uint64_t attempt; /* to open it; what was read for an earlier one does not count */
	uint64_t read_attempt;
	uint64_t due_ms; /* when the leader gives up a read, or begins the view again; 0: never */
	struct floor_table *witness; /* as the leader has multicast it; NULL: not yet */
	uint64_t witness_attempt;
	bool can_witness; /* the leader's filesystem has extended attributes */
	struct node_set awaited;
};

/* loss.c */
struct losses {
	uint32_t n;
	bool is_option_on, was_by_option;
	bool is_forced;	    /* the plan begins with one */
	uint64_t accept_ms; /* when the option accept_loss acts; 0: nothing waits */
};

struct floors {
	struct floor_table *table;   /* from this node's disk, then of the last plan */
	struct node_set all_members; /* the nodes that were ever in a plan */
	uint64_t
	    follow_ms; /* when the floors follow this node's later commits; 0: there are none */
	struct floor_writes writes;
	struct witness witness;
	struct data_gate gate;
	struct losses losses;
};

/* floor_table.c */
struct floor_table *floor_table_new(size_t capacity);
struct core_floor *floor_find(const struct floor_table *t, uint32_t db_id); /* or NULL */
/* The caller frees its p. An empty table has no bytes. */
struct writer floor_table_encode(const struct floor_table *t);
struct floor_table *floor_table_decode(struct slice bytes); /* NULL: it is malformed */

/* floor.c */
void floors_init(struct core *c);
void floors_free(struct core *c);
struct core_held floor_of(const struct core *c, const struct db *db);
void floor_promise(struct core *c);
/* An empty commit has to raise the floor before this node commits any records */
bool floor_must_rise(const struct core *c, const struct db *db);
/* All members have stored a commit of this node. False: its client has to wait for commit_floor_raised(). */
bool floor_follow(struct core *c, struct db *db);
/* A commit of this node may be acknowledged, as far as the floor is concerned */
bool floor_allows_answer(const struct core *c, const struct db *db);
void floor_packet(struct core *c, struct pnn from, const struct packet *p);
void floor_written(struct core *c, uint64_t change); /* the changes up to that one are durable */
void floor_lowered(struct core *c, struct db *db);   /* in the witness, which was put back */
bool floor_is_awaited(const struct core *c);	     /* a commit waits for this leader's write */
void floor_tick(struct core *c);
uint64_t floor_deadline(const struct core *c);

/* floor_write.c */
void floor_write_plan(struct core *c); /* the table is that of a new plan */
void floor_write(struct core *c);      /* whatever is due */
/* Makes the change count as soon as this node's file has it */
void floor_write_without_witness(struct floors *all, uint64_t change);
/* For log and status. The second one also has the write repeated in a moment. */
void floor_write_error(struct core *c, const char *what, const char *error);
void floor_write_failed(struct core *c, const char *what, const char *error);

/* floor_witness.c */
void witness_activate(struct core *c);
void witness_ask(struct core *c, enum witness_access question); /* while it is idle */
void witness_rewrite(struct core *c); /* the lock's file may be another one now */
void witness_forget(struct core *c);  /* no answer will come */
void witness_packet(struct core *c, struct pnn from, const struct packet *p);
void witness_tick(struct core *c);

/* floor_absent.c */
void absent_learn(struct core *c, const struct floor_table *t);
struct writer absent_encode(const struct core *c); /* all_members; the caller frees its p */
bool absent_may_have_replica(const struct core *c, struct pnn pnn);
/* A node that is not active may have a replica that covers the durable floor */
bool absent_may_be_current(const struct core *c, const struct db *db);
void absent_floor_raised(struct core *c, struct db *db);
void absent_plan(struct core *c, struct db *db, bool is_served);

/* data_gate.c */
/* The floors that the plan starts from; the caller frees them. counts_kept_out: a member that is kept out may have
 * acknowledged commits above them. */
struct floor_table *data_gate_floors(struct core *c, bool *counts_kept_out);
bool data_gate_is_open(struct core *c);
void data_gate_reset(struct core *c);  /* another gate is closed */
void data_gate_forget(struct core *c); /* the view or its leader has changed */
void data_gate_witness_read(struct core *c, const struct core_witness_answer *a);
int data_gate_witness_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);

/* loss.c */
void loss_await(struct core *c); /* something waits that the option accept_loss may end */
/* A backup has replaced a database that waited. That is an accepted loss if some node may still have the version. */
void loss_restored(struct core *c, const struct db *db);
void loss_give_up(struct core *c, struct core_floor *f);
void loss_activate(struct core *c);
int loss_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
void loss_tick(struct core *c);

#endif
