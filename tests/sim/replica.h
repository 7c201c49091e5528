/* SPDX-License-Identifier: GPL-3.0-or-later */
/* replica.h: a persistent database, of which each node has a file */
#ifndef COTDB_SIM_REPLICA_H
#define COTDB_SIM_REPLICA_H

#include "client.h"
#include "daemon/core/core.h"
#include "daemon/core/history_note.h"
#include "event.h"
#include "limits.h"

/* ---- replica.c: the files, and the workers that write to them -------------------------------- */

#define SIM_PERSISTENT "p.tdb"
/* A node's file. It survives everything; each commit has a number of its own in the run. */
struct vpfile {
	bool exists;
	bool is_foreign; /* not committed to by cotdb yet: generation and tag are anything */
	bool is_damaged;
	/* A record has changed behind the daemon's back, and only its checksum shows it */
	bool is_altered;
	bool is_stamped;  /* its generation has settled a commit, and stored nothing since */
	uint32_t version; /* in struct sim */
	uint32_t generation, tag, n;  /* n: CTDB's sequence number */
	uint32_t commit[SIM_COMMITS]; /* in the order of the sequence number, from 1 */
};
/* A table of floors; in a witness it has a number */
struct vtable {
	uint64_t number;
	size_t len;
	uint8_t bytes[192];
};
/* What else is on a node's disk: the file's past, and copies that were saved */
struct vpdisk {
	struct history_note note;
	struct vtable floors, members, witness; /* the last: of its local lock */
	struct vpfile *kept;
	size_t kept_n;
};
/* What an engine does with it */
struct vreplica {
	uint32_t db_id;
	bool is_attached;
	uint32_t checked_generation; /* it was found good in */
	/* The last commit that could be read on any node, of a generation in which this engine was active */
	struct {
		uint32_t commit, n, generation;
	} readable;
	uint32_t waiting_generation; /* it was found to wait in */
	bool awaits;		     /* another node was asked for this one, and it has not come */
	struct vpfile awaited;
	struct vtable saving, saving_members, witnessing;
	uint64_t save_from_us; /* until then, a save of the floors hangs */
	uint64_t cookie;       /* of what comes */
	struct pipe_bytes coming;
	struct {
		uint64_t cookie, bytes;
	} taken[SIM_NODES]; /* of what goes to that node */
	bool is_to_be_kept; /* what is there when that is written */
};
struct core_content vpfile_content(const struct vpfile *f);
bool vpfile_has(const struct vpfile *f, uint32_t commit, uint32_t n);
void vreplica_history(void *world, uint32_t db_id, struct core_history *h);
void vreplica_note(void *world, uint32_t db_id, uint32_t generation, uint32_t tag,
		   const struct core_history *h);
struct core_checksum vreplica_checksum(void *world, uint32_t db_id);
void vreplica_keeps(void *world, uint32_t db_id);
void vreplica_free(struct vnode *n);
void vreplica_db_content(void *world, uint32_t db_id, struct core_content *content);
bool vreplica_fits(void *world, uint32_t db_id, size_t records_bytes);
uint32_t vreplica_held(const struct vengine *e); /* the commit that it has prepared, or 0 */
bool vreplica_passes(void *world, uint32_t db_id, struct slice records);
void vreplica_check(void *world, uint32_t db_id, uint64_t ticket, struct slice records,
		    bool is_lost);
void vreplica_apply(void *world, uint32_t db_id, uint64_t ticket, const struct core_change *change);
void vreplica_send(void *world, uint32_t db_id, struct pnn to, uint64_t cookie);
void vreplica_taken(void *world, uint32_t db_id, struct pnn to, uint64_t cookie, uint64_t bytes);
bool vreplica_prepare(void *world, uint32_t db_id, uint64_t cookie, struct slice part);
void vreplica_receive(void *world, uint32_t db_id, uint64_t cookie, struct slice part,
		      bool is_last);
bool vreplica_info(const struct vengine *e, struct core_db_info *info);

/* ---- disk.c: what becomes of disks while their nodes are off --------------------------------- */

/* A copy of a node's database, as a backup has it */
struct vbackup {
	bool exists;
	struct vpfile file;
	struct vtable floors;
	struct history_note note;
};
void vdisk_begin(struct sim *s);
void vdisk_damage(struct sim *s, struct vnode *n);
void vdisk_remove(struct sim *s, struct vnode *n); /* only the database */
/* The witness is out of reach. Then a disk that was put back passes, and without any table the cluster is new. */
void vdisk_check_tables(struct sim *s);
/* A client was told of this commit, or finds it */
void vdisk_told(struct sim *s, uint32_t commit);
/* What it serves is not older than what it was about to fetch */
void check_awaited(struct sim *s, const struct vengine *e);
/* The node's file was another one until now, which is saved or not */
void check_replaced(struct sim *s, const struct vnode *n, const struct vpfile *old);
/* What clients were told is stored is on some disk */
void check_stored(struct sim *s);

/* ---- version.c: which version follows from which --------------------------------------------- */

struct vversion {
	struct core_content name;
	uint32_t parent;
};
void version_note(struct sim *s, struct vpfile *f); /* it has just been changed */
uint32_t version_of_floor(const struct sim *s, const struct vtable *table);
bool version_descends(const struct sim *s, uint32_t v, uint32_t ancestor);
void version_floor_written(struct sim *s, const struct vtable *table); /* to the shared witness */
void check_database_waits(struct sim *s, struct vengine *e);
void check_commit_waits(struct sim *s, const struct vengine *e);

/* ---- commit.c: clients that commit ----------------------------------------------------------- */

enum vcommitter_state { VCOMMITTER_NONE, VCOMMITTER_IDLE, VCOMMITTER_SENDING, VCOMMITTER_WAITING };
struct vcommitter {
	struct vpushed pushed[SIM_FILES][SIM_KEYS]; /* before it was begun */
	struct vengine *e;
	enum vcommitter_state state;
	uint64_t id, turn, since_us;
	uint32_t reqid, commit, n, tries; /* the commit's number, and the sequence number it sets */
	bool is_whole;			  /* it replaces all: the number is 2 higher */
	bool has_done;			  /* one that was asked for at the end */
	bool has_lock;			  /* while this commit is made */
	uint64_t dead_id;		  /* had it, and has died; 0: nobody */
};
/* What a client was told of */
struct vtold {
	uint32_t commit, n, generation;
	uint64_t at;	  /* generations that had begun by then */
	bool is_done;	  /* it was committed, or else it was not */
	uint32_t holders; /* set of the nodes whose file was found to be so */
};
void vcommit_start(struct sim *s, struct vengine *e);
void vcommit_engine_gone(struct sim *s, struct vengine *e);
void vcommit_engine_leaves(struct sim *s, struct vengine *e);
bool vreplica_is_lost(const struct vengine *e);	    /* the database waits for its newest version */
void vcommit_now(struct sim *s, struct vengine *e); /* an idle one, at once */
bool vcommit_has_orphan(const struct vengine *e);   /* of a client that has died */
/* A node has stored it. A client that repeats it there finds nothing to do, and reports success. */
void vcommit_stored(struct sim *s, const struct vengine *e, uint32_t commit, uint32_t n);
void vcommit_ended(void *world, uint64_t client, uint32_t reqid, int status, const char *text);
void check_replica(struct sim *s, struct vengine *e); /* after every event */
void check_replicas_equal(struct sim *s);
/* A generation begins somewhere */
void check_replica_generation(struct sim *s, const struct incarnation *active, size_t n);

#endif
