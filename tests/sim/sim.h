/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sim.h: a whole virtual cluster in one process. The nodes run the real struct core, and the real
 * decisions of its supervisor (daemon/core/supervisor); everything else is virtual: time, corosync,
 * links, TDB files, clients, the recovery lock, Pacemaker. One seeded generator decides every delay
 * and every fault, so a run is a function of its seed and its parameters.
 *
 *   main.c              the command line
 *   scenario.c          one run: its temper, then faults
 *   scenario_end.c      then all has to become whole, and to work
 *   scenario_lasting.c  what goes wrong at that time
 *   scenario_doubt.c    a node that is lost at that time, and cannot be fenced
 *   scenario_server.c   a lock server that is down at that time
 *   scenario_standby.c  nodes that then serve in turn
 *   scenario_witness.c  a witness that is then replaced, or cannot be written
 * event.h: what a virtual world is made of
 *   event.c             what happens when
 *   random.c            the generator
 *   pipe.c              queues of bytes
 *   trace.c             what is told of a run
 * node.h, corosync.h: nodes, and what they share
 *   node.c              hosts
 *   supervisor.c        a struct supervise, a struct past and their world
 *   corosync.c          rings, groups, quorum
 *   lock.c              the recovery lock
 *   floors.c            tables of floors, and losses that are accepted
 *   fencer.c            Pacemaker
 * engine.h: engines
 *   engine.c            a core, from its start to its end
 *   engine_ops.c        what the core asks for
 *   engine_input.c      what it is told
 *   engine_attach.c     its databases
 *   link.c              connections between engines
 *   delta.c             records that travel as differences
 * store.h: the volatile files of an engine
 *   store.c             databases and records
 *   store_lock.c        who locks a hash chain
 *   store_sweep.c       reading for a recovery
 *   store_freeze.c      stopping all clients
 *   store_retire.c      the end of the files
 * client.h: clients of volatile databases
 *   client.c            who locks, reads and writes records
 *   traverse.c          who asks for all records
 *   push.c              who has records copied to all nodes
 *   detach.c            a database that comes and goes
 *   wipe.c              databases that lose all of their records
 *   void.c              records that clients have emptied
 *   lost.c              records that find no room
 * replica.h: a persistent database
 *   replica.c           the nodes' files
 *   disk.c              what becomes of disks while their nodes are off
 *   version.c           which version follows from which, and needless waits
 *   commit.c            clients that commit
 * fault.h: what goes wrong
 *   fault.c             faults, and their end
 *   admin.c             fencing that is forbidden, or ends no process
 *   space.c             nodes that are short of free space
 *   drain.c             stops one after the other, and nodes that are drained by hand
 * check.h: the invariants
 *   check_record.c      of records
 *   check_view.c        of views
 *   check_evicted.c     of evictions
 *   check_whole.c       what all has to come to in the end
 */
#ifndef COTDB_SIM_H
#define COTDB_SIM_H

#include "check.h"
#include "client.h"
#include "corosync.h"
#include "engine.h"
#include "event.h"
#include "fault.h"
#include "limits.h"
#include "node.h"
#include "replica.h"
#include "store.h"

/* What every run of seeds has more of than the seeds say: a rare fault is found among fewer of them */
enum sim_focus {
	SIM_FOCUS_NONE,
	SIM_FOCUS_READERS,  /* copies to read, and recoveries */
	SIM_FOCUS_LEAVERS,  /* daemons that are stopped in good order */
	SIM_FOCUS_LINKS,    /* nodes that exchange no data */
	SIM_FOCUS_WIPES,    /* databases that are wiped, and records pushed */
	SIM_FOCUS_DETACHES, /* a database that comes and goes */
	SIM_FOCUS_LOSSES,   /* records that a file has lost */
	SIM_FOCUS_SOURCES,  /* databases that are long on their way, from nodes that are lost */
	SIM_FOCUS_DOUBTS, /* nodes that are lost, alive and not fenced, while records come and go */
};
struct sim_options {
	enum sim_focus focus;
	uint32_t nodes; /* 0: drawn from the seed */
	uint64_t steps;
	bool is_unchecked;   /* the simulator's own checks do not end a run */
	struct trace *trace; /* NULL: none */
};
/* A record on its way */
struct vgiven {
	uint64_t rsn;
	uint32_t to;
	uint16_t content[SIM_WRITERS];
};
struct vgeneration {
	uint32_t generation;
	struct incarnation active[SIM_NODES];
	size_t n;
};

struct sim {
	struct sim_options options;
	uint64_t seed;
	struct event_queue queue;
	uint64_t now_us, step;
	uint64_t digest;  /* of everything that happened, to compare two runs */
	uint32_t ignored; /* violations, in a run that is unchecked */
	bool has_failed;
	char failure[512];

	/* The first generator decides most. Where a subject has its own, a change there leaves the
	 * story of each seed without it as it was. */
	struct random random, admins, bad_files, delays, detaches, disks, drains, floors, links,
	    locks, losses, pushes, readers, recovers, restores, traverses, vacuums, wipes;

	/* this run's temper, drawn from the seed */
	uint32_t faults; /* set of enum fault_kind that may happen */
	uint64_t think_us, hold_us, latency_us, cpg_us, store_us, sweep_us, fault_us;
	uint32_t long_hold_percent;
	uint32_t timeout_ms; /* base of the daemon's own time-outs */
	uint32_t drain_timeout_ms;
	uint32_t vacuum_delay_ms, vacuum_interval_ms;
	struct core_cache cache;
	uint32_t empty_percent; /* how much of what clients write is nothing */
	bool is_rolling; /* daemons are stopped one after the other, and little else happens */
	bool is_orderly; /* all daemons are stopped and started again, and nothing else happens */
	bool is_late;	 /* freezes, retiring and news of fencing take longer than any time-out */
	bool has_fabric; /* fencing that ends no process */
	bool has_vetoes; /* fencing that is forbidden */
	bool has_bad_files; /* a record cannot be given away, taken in, or read now and then */
	bool has_detaches;
	bool has_doubts;		   /* see SIM_FOCUS_DOUBTS */
	bool has_disks, has_changed_disks; /* they are emptied, restored, and get files of others */
	uint32_t changed_disks;		   /* set of the nodes to which that has happened */
	bool has_drains;
	bool has_hangs; /* engines of two nodes stand still, and little else happens */
	bool has_long_sweeps;
	bool has_losses;  /* clients find no room for their records now and then */
	bool has_pushes;  /* clients have records pushed to all nodes now and then */
	bool has_readers; /* databases in read-only mode, and clients that only read */
	bool has_traverses;
	bool has_vacuum; /* empty records are deleted */
	bool has_wipes;

	/* what comes when all faults are over (scenario_lasting.c) */
	bool is_healing, is_quiet, is_emptying;
	uint64_t heal_us;
	bool has_lasting_cut;	/* one that outlives the other faults */
	bool has_broken_lock;	/* in the end it fails or hangs, on some nodes or on all */
	bool has_lasting_lock;	/* the leader dies in the end, and its lock stays for long */
	bool has_cold_cut;	/* ... and some exchange no data from the start */
	bool has_odd_lock;	/* all start again in the end, and one has a lock file of its own */
	bool has_server_down;	/* the lock's, for some nodes or for all */
	bool has_lasting_doubt; /* a node is lost in the end, and cannot be fenced */
	struct vnode *doubted;
	uint32_t waiting_for_server; /* set of the nodes that have started without it */

	/* nodes and engines */
	uint32_t n; /* nodes */
	bool is_two_node;
	struct vnode node[SIM_NODES];
	struct vengine *engines;
	uint32_t engines_n;
	uint32_t
	    overtaken_n; /* engines that have quit for a late write to the witness (doc/design/floors.md) */
	uint64_t next_boot_id;

	/* corosync */
	struct vring *rings;
	uint64_t next_ring;
	struct ventry **entries; /* all, freed at the end */
	size_t entries_n, entries_size;
	uint64_t parted_us; /* when the network had parts last */

	/* links */
	struct vconn *conns;
	bool is_blocked[SIM_NODES][SIM_NODES];	   /* what the first sends to the second */
	uint64_t blocked_us[SIM_NODES][SIM_NODES]; /* until when they last were, or are slow */
	bool damages_delta;			   /* the next difference that arrives */
	const struct vnode *cut_off;		   /* it exchanges no data with any other */
	/* when nothing was on its way any more, and what was acknowledged then */
	uint64_t cut_off_us, cut_acked[SIM_NODES][2], cut_generations;
	uint32_t cut_reported; /* set of those whose pair with it was reported before that */
	size_t cut_members;    /* in its view when the cut began */

	/* the recovery lock */
	bool has_lock;
	struct vengine *lock_owner;
	bool is_lock_alien; /* somebody else has it */
	bool is_lock_kept;  /* the file system keeps it for a dead holder */
	bool is_lock_hung_without_quorum;
	bool was_lock_local;	/* some node has used a file of its own */
	bool was_table_unsaved; /* its node then looks downgraded, which outdates the witness */

	/* fencer */
	enum vfencing fencing;
	uint64_t fencings;     /* begun so far */
	uint32_t fencings_now; /* asked for or begun, and not ended */
	struct {
		struct incarnation inc;
	} fenced[SIM_FACTS];
	size_t fenced_n;

	/* volatile databases, and what is known of their records */
	uint32_t dbs, files, keys, chains; /* files: dbs, and perhaps one that comes and goes */
	char key_name[SIM_KEYS][24];
	char db_name[SIM_FILES][24];
	uint16_t written[SIM_FILES][SIM_KEYS][SIM_WRITERS]; /* all that there ever was */
	uint16_t emptied[SIM_FILES][SIM_KEYS][SIM_WRITERS]; /* written at last by emptying */
	uint16_t deleted[SIM_FILES][SIM_KEYS][SIM_WRITERS]; /* its last content, by the daemon */
	uint16_t ever_emptied[SIM_FILES][SIM_KEYS][SIM_WRITERS];
	/* Counts pushes, losses and detaches, whose own checks then say what other nodes may have */
	uint32_t epoch[SIM_FILES][SIM_KEYS];
	/* those up to it are of before the last wipe */
	uint16_t wiped_writes[SIM_FILES][SIM_KEYS][SIM_WRITERS];
	struct vgiven given[SIM_FILES][SIM_KEYS][16]; /* the last hand-offs */
	uint32_t given_n[SIM_FILES][SIM_KEYS];
	struct vloser loser[SIM_FILES][SIM_KEYS]; /* engine: NULL: it is not lost */
	bool was_lost[SIM_FILES][SIM_KEYS];
	bool has_lost; /* an engine that was active has ended, and had not handed over all */
	uint64_t traverse_clients;

	/* generations */
	struct vgeneration *generations;
	size_t generations_n, generations_size;

	/* floors */
	enum vwitness_kind witness_kind;
	struct vtable witness, witness_backup;
	uint32_t witness_file;	      /* counts how often the lock's file was replaced */
	uint32_t witness_writes_left; /* until it is read-only, or too full even to be cleared */
	bool is_witness_full;	      /* a write only clears it */
	bool is_witness_old;	      /* it was put back, and not written since */
	struct vversion version[SIM_VERSIONS]; /* 0 is the empty database */
	uint32_t versions_n, first_counting;
	uint64_t late_write_noticed_us;	  /* by then the leader has read the witness again */
	struct core_content given_up;	  /* a floor, until the witness has another */
	bool is_conflicting[SIM_COMMITS]; /* by the number of the commit */
	const struct vengine *coordinator[SIM_COMMITS];
	uint32_t losses_accepted;
	bool accepts_losses;  /* the option accept_loss */
	bool has_put_back;    /* some disk, to a snapshot */
	bool has_overruled;   /* an admin has given a command for that */
	bool has_rolled_back; /* ... or restored a backup, and it has had effect */
	bool has_histories;   /* nodes may serve without knowing of each other: see commit.c */
	bool is_forked;	      /* ... until all have met, after a fabric fencing */

	/* commits, and the lock that clients hold while they commit */
	uint32_t next_commit;
	struct vcommitter *commit_lock;
	bool is_commit_lock_loose;
	struct vtold told[2 * SIM_COMMITS]; /* a commit is seen, and acknowledged */
	size_t told_n;
	bool was_told[SIM_COMMITS];  /* a client was told that this commit is stored */
	bool is_stored[SIM_COMMITS]; /* ... and it was on a disk ever since */

	/* how often */
	uint64_t turns, turns_lost; /* answered: look again; and the record was gone when it did */
	uint64_t changes;	    /* of the engines' group, in whatever part of the network */
	uint64_t restarts;	    /* RESTART, and detaches: what else may begin a generation */
	uint64_t generations_begun;
	uint64_t resweeps; /* activations in the middle of the sweep of the generation before */
	uint64_t drained;  /* engines that have handed over all */
	uint64_t kept;	   /* copies of files that were replaced */
	uint64_t calls, reads, writes, activations, fences, traverses_ended, commits;
	uint64_t lost, vacuumed, wiped, deltas, deltas_refused;
	uint32_t detached, evictions;
};
/* Runs one seed; 0, or 1 with the reason in s->failure. Call sim_free() after it. */
int sim_run(struct sim *s, uint64_t seed, const struct sim_options *options);
void sim_free(struct sim *s);

/* In some runs a link that is blocked loses only packets that are longer than this, as with a wrong MTU */
enum { SIM_MTU_BYTES = 1400 };

static inline bool sim_blocks_by_size(const struct sim *s)
{
	return s->seed % 5 >= 3;
}

static inline bool sim_has_deltas(const struct sim *s)
{
	return s->seed % 3 == 2;
}

#endif
