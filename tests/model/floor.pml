/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor.pml: which replica of a persistent database may be served (doc/design/floors.md).
 *
 * A version is the set of its commits, and covers its subsets. Any set of nodes may form a generation, because voters
 * and nodes on standby give quorum. A node may stop between any two steps; a crash and a standby are the same here.
 * README lists the rules that the macros switch off.
 */
#ifndef NODES
#define NODES 2
#endif
#ifndef PLANS
#define PLANS 4
#endif
#ifndef COMMITS
#define COMMITS 3
#endif
#ifndef WITNESS		/* the lock can be one */
#define WITNESS 1
#endif
#ifndef WIPES		/* disks that are new */
#define WIPES 0
#endif
#ifndef PUTBACKS	/* disks that are put back to a snapshot */
#define PUTBACKS 0
#endif
#ifndef HOT		/* ... which was taken while the node was active */
#define HOT 0
#endif
#ifndef REMOVALS	/* of the lock's file */
#define REMOVALS 0
#endif
#ifndef COVER
#define COVER 1
#endif
#ifndef RAISE
#define RAISE 1
#endif
#ifndef STORED
#define STORED 1
#endif
#ifndef NUMBER
#define NUMBER 1
#endif
#ifndef LAST
#define LAST 1
#endif
#ifndef SERVERS
#define SERVERS 1
#endif

#define ALL		((1 << NODES) - 1)
#define BIT(n)		(1 << (n))
#define HAS(set, n)	(((set) & BIT(n)) != 0)
#define COVERS(a, b)	(((a) & (b)) == (b))
#define ANY(step)	if :: skip -> step(0) :: skip -> step(1) :: NODES > 2 -> step(NODES - 1) fi

typedef Disk { byte replica, generation, members, floor }
Disk disk[NODES], snapshot;
byte snapshot_of = NODES;

byte witness, witness_number;		/* number 0: it has no floors */
byte late, late_number;			/* a write that is on its way, perhaps from a former leader */

byte actives, serving, floor;		/* of the generation that was activated last */
bool is_running, is_raised;
byte plan, plan_floor, unsaved;		/* of the next one */
byte commit, unstored;

byte acked;				/* what clients were told is stored */
byte seen;				/* what was chosen, or stored on all members */
byte plans, commits, wipes, putbacks, removals;
hidden byte i, k, needed, newest, best, holders;

inline stop(n) {
	d_step {
		if
		:: HAS(actives | plan, n) -> is_running = 0; plan = 0; unsaved = 0; plan_floor = 0
		:: else
		fi;
		actives = actives & ~BIT(n); serving = serving & actives
	}
}

/* Sets plan to 0 if its nodes cannot know the floor */
inline prove() {
	if
	:: actives != 0 ->
		plan_floor = floor;
		for (i : 0 .. NODES - 1) {
			if :: HAS(serving, i) -> plan_floor = disk[i].replica :: else fi
		}
	:: actives == 0 && witness_number != 0 -> plan_floor = witness
	:: else ->
		newest = 0; needed = 0; plan_floor = 0;
		for (i : 0 .. NODES - 1) {
			if
			:: HAS(plan, i) && (disk[i].generation > newest ||
					    disk[i].generation == newest && disk[i].floor > plan_floor) ->
				newest = disk[i].generation; needed = disk[i].members; plan_floor = disk[i].floor
			:: else
			fi
		}
		for (k : 0 .. NODES - 1) {
			for (i : 0 .. NODES - 1) {
				if
				:: LAST && HAS(needed, i) && disk[i].generation == 0 -> plan = 0
				:: else -> needed = needed | (HAS(needed & plan, i) -> disk[i].members : 0)
				fi
			}
		}
		needed = (newest == 0 || WITNESS && SERVERS -> ALL : (LAST -> needed : 0));
		plan = (COVERS(plan, needed) -> plan : 0)
	fi
}

inline choose() {
	best = 0; holders = 0;
	for (i : 0 .. NODES - 1) {
		if
		:: HAS(plan, i) && (COVERS(disk[i].replica, plan_floor) || !COVER) ->
			holders++; best = (disk[i].replica > best -> disk[i].replica : best)
		:: else
		fi
	}
	for (i : 0 .. NODES - 1) {	/* a node that missed nothing takes over */
		assert(holders > 0 || !HAS(plan, i) || !COVERS(disk[i].replica, seen))
	}
	plan_floor = (holders > 0 -> best : plan_floor);
	seen = seen | best
}

inline join(n) { if :: plan = plan | BIT(n) :: skip fi }

inline save(n) {
	d_step {
		if
		:: HAS(unsaved, n) ->
			unsaved = unsaved & ~BIT(n);
			disk[n].generation = plans; disk[n].members = plan; disk[n].floor = plan_floor
		:: else
		fi
	}
}

inline fetch(n) {
	if :: HAS(actives & ~serving, n) -> disk[n].replica = floor; serving = serving | BIT(n) :: else fi
}

inline store(n) {
	if :: HAS(unstored, n) -> disk[n].replica = commit; unstored = unstored & ~BIT(n) :: else fi;
	seen = seen | (unstored == 0 -> commit : 0)
}

inline copy(to, from) {
	to.replica = from.replica; to.generation = from.generation; to.members = from.members; to.floor = from.floor
}

inline wipe(n) {
	if
	:: !HAS(actives | plan, n) ->
		disk[n].replica = 0; disk[n].generation = 0; disk[n].members = 0; disk[n].floor = 0; wipes++
	:: else
	fi
}

inline snap(n) {
	if :: HOT || !HAS(actives, n) -> copy(snapshot, disk[n]); snapshot_of = n :: else fi
}

#define LEADER	(HAS(actives, 0) -> 0 : (HAS(actives, 1) -> 1 : NODES - 1))

init {
end:	do
	:: atomic { (actives | plan) != 0 -> ANY(stop) }
	:: atomic {
		plan == 0 && plans < PLANS ->
		plan = actives; join(0); join(1); join(NODES - 1);
		d_step {
			is_running = 0; commit = 0; unstored = 0;
			prove();
			if :: plan != 0 -> choose(); plans++; unsaved = plan :: else -> plan_floor = 0 fi
		}
	}
	:: atomic { unsaved != 0 -> ANY(save) }
	:: d_step {
		plan != 0 && unsaved == 0 ->
		actives = plan; floor = plan_floor; plan = 0; plan_floor = 0; serving = 0;
		is_running = 1; is_raised = 0;
		for (i : 0 .. NODES - 1) {
			serving = serving | (HAS(actives, i) && disk[i].replica == floor -> BIT(i) : 0)
		}
		assert(serving == 0 || COVERS(floor, acked))
	}
	:: atomic { is_running && serving != 0 && serving != actives -> ANY(fetch) }
	:: d_step {
		is_running && serving == actives && commit == 0 && commits < COMMITS ->
		commit = disk[LEADER].replica | BIT(commits); commits++; unstored = actives
	}
	:: atomic { is_running && unstored != 0 -> ANY(store) }
	:: d_step {
		is_running && commit != 0 && (unstored == 0 || !STORED) && !is_raised ->
		floor = commit; is_raised = 1;
		if :: WITNESS -> witness = floor; witness_number++ :: else -> disk[LEADER].floor = floor fi
	}
	:: d_step {
		commit != 0 && unstored == 0 && (is_raised || !RAISE) -> acked = acked | commit; commit = 0
	}
	:: d_step {
		WITNESS && is_running && late_number == 0 ->
		late = (commit != 0 && unstored == 0 -> commit : floor); late_number = witness_number + 1
	}
	:: d_step {
		late_number != 0 && late_number != 255 ->
		if :: late_number > witness_number || !NUMBER -> witness = late; witness_number++ :: else fi;
		late = 0; late_number = 255
	}
	:: d_step { removals < REMOVALS -> removals++; witness = 0; witness_number = 0; late_number = 255 }
	:: atomic { wipes < WIPES -> ANY(wipe) }
	:: atomic { PUTBACKS > 0 && snapshot_of == NODES -> ANY(snap) }
	:: d_step {
		putbacks < PUTBACKS && snapshot_of < NODES && !HAS(actives | plan, snapshot_of) ->
		putbacks++; copy(disk[snapshot_of], snapshot)
	}
	od
}
