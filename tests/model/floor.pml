/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor.pml: which replica of a persistent database may be served (doc/design/floors.md).
 *
 * A version is the set of its commits, including empty ones, and covers its subsets. Any set of nodes may form a
 * generation, because voters and nodes on standby give quorum. A node may stop between any two steps; a crash and a
 * standby are the same here. No write to the witness ever has to happen, so every configuration includes a witness that
 * is read-only or hangs for any time. README lists the rules that the macros switch off.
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
#ifndef WITNESS	/* the lock can be one */
#define WITNESS 1
#endif
#ifndef LATE	/* a write arrives after its leader has stopped */
#define LATE 0
#endif
#ifndef WIPES	/* disks that are new */
#define WIPES 0
#endif
#ifndef PUTBACKS	/* disks that are put back to a snapshot */
#define PUTBACKS 0
#endif
#ifndef EARLY	/* ... before the witness has the newest floor */
#define EARLY 0
#endif
#ifndef REMOVALS	/* of the lock's file */
#define REMOVALS 0
#endif
#ifndef OLD	/* the lock's file is put back */
#define OLD 0
#endif
#ifndef FULL	/* a write can only clear the witness */
#define FULL 0
#endif
#ifndef KEPT	/* members are kept out, also by a leader with a lock of its own */
#define KEPT 0
#endif
#ifndef VOTER	/* the CIB excludes the last node at times */
#define VOTER 0
#endif
#ifndef UNSEEN	/* ... also if only its own disk shows that it was planned */
#define UNSEEN 0
#endif
#ifndef LOSSES	/* accept-loss, begin and restores */
#define LOSSES 0
#endif
#ifndef REUSED	/* a plan counts on from the generations that its nodes know, so numbers repeat */
#define REUSED 0
#endif
#ifndef COVER
#define COVER 1
#endif
#ifndef RAISE
#define RAISE 1
#endif
#ifndef OPEN
#define OPEN 1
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
#ifndef SPARE
#define SPARE 1
#endif
#ifndef FORMER
#define FORMER 1
#endif
#ifndef REJOINED
#define REJOINED 1
#endif
#ifndef UNLISTED
#define UNLISTED 1
#endif
#ifndef NEWCOMERS
#define NEWCOMERS 1
#endif
#ifndef SUCCESSOR
#define SUCCESSOR 1
#endif
#ifndef LEAST
#define LEAST 1
#endif
#ifndef UPKEEP
#define UPKEEP 1
#endif
#ifndef JOIN
#define JOIN 1
#endif
#ifndef LOWER
#define LOWER 1
#endif
#ifndef LATER
#define LATER 1
#endif
#ifndef SAVED
#define SAVED 1
#endif

#define ALL		((1 << NODES) - 1)
#define BIT(n)		(1 << (n))
#define HAS(set, n)	(((set) & BIT(n)) != 0)
#define COVERS(a, b)	(((a) & (b)) == (b))
#define MAX(a, b)	((a) > (b) -> (a) : (b))
#define ANY(step)	if :: skip -> step(0) :: skip -> step(1) :: NODES > 2 -> step(NODES - 1) fi
#define LEADER		(HAS(actives, 0) -> 0 : (HAS(actives, 1) -> 1 : NODES - 1))

/* Versions are ordered by the generation of their last commit. Of two plans with one number, the earlier wins. */
#define RANK(v)		((v) == 0 -> 0 : rank[((v) > 1) + ((v) > 3) + ((v) > 7)] * 16 + (v))

/* least: the lowest generation of a witness that is not out of date. former: all nodes that were ever planned. */
typedef Disk { byte replica, generation, members, floor, least, former }
Disk disk[NODES], snapshot;
byte snapshot_of = NODES;

typedef Witness { byte floor, generation, number }	/* generation 0: it has no table */
Witness witness, late, backup;
bool is_put_back;			/* ... and no leader has mended it */
byte lowered;				/* ... the commits since a leader has noticed, but could not mend it */
byte voters;

/* Of the generation that was activated last. exposed: the nodes that may cover the witness's floor. */
byte actives, serving, floor, least, former, exposed;
bool is_running, is_raised, has_own_lock;
byte plan, plan_floor, unsaved;		/* of the next one */
byte commit, unstored;
bool is_empty, is_restore;

byte acked;				/* what clients were told is stored, or could read on every member */
byte seen;				/* what was chosen, or stored on all members */
bool was_whole;				/* all nodes have served, and no disk has changed since */
byte generation, rank[COMMITS];
byte plans, commits, wipes, putbacks, removals, losses;
byte view;
bool is_forced;
hidden byte i, k, needed, newest, best, holders, table_floor, table_least, planned;

#define MAY_HOLD	(ALL & ~voters | FORMER * former)
#define IS_SPARED	(SPARE && COVERS(actives, MAY_HOLD & exposed))
#define MAY_STORE	(is_raised || IS_SPARED || !RAISE)

inline end_generation() {
	is_running = 0; is_raised = 0; commit = 0; unstored = 0; is_empty = 0; is_restore = 0
}

inline forget_if_down() {
	if
	:: (actives | plan) == 0 -> floor = 0; least = 0; former = 0; exposed = 0; has_own_lock = 0; generation = 0
	:: else
	fi
}

inline stop(n) {
	d_step {
		if
		:: HAS(actives | plan, n) -> end_generation(); plan = 0; unsaved = 0; plan_floor = 0
		:: else
		fi;
		actives = actives & ~BIT(n); serving = serving & actives;
		forget_if_down()
	}
}

inline find_best(nodes) {
	best = 0; holders = 0;
	for (i : 0 .. NODES - 1) {
		if
		:: HAS(nodes, i) && (COVERS(disk[i].replica, plan_floor) || !COVER) ->
			holders++; best = (RANK(disk[i].replica) > RANK(best) -> disk[i].replica : best)
		:: else
		fi
	}
}

inline survey() {
	newest = 0; needed = 0; table_floor = 0; table_least = 0; planned = 0;
	for (i : 0 .. NODES - 1) {
		if
		:: HAS(view, i) && (disk[i].generation > newest ||
				    disk[i].generation == newest && RANK(disk[i].floor) > RANK(table_floor)) ->
			newest = disk[i].generation; needed = disk[i].members;
			table_floor = disk[i].floor; table_least = disk[i].least
		:: else
		fi;
		least = MAX(least, (HAS(view, i) -> disk[i].least : 0));
		planned = planned | (HAS(plan, i) && (HAS(disk[i].members, i) || disk[i].replica != 0))
	}
}

inline await(is_there) {
	if
	:: !(is_there) && is_forced -> acked = 0
	:: !(is_there) && !is_forced -> plan = 0
	:: else
	fi
}

inline prove_by_witness() {
	/* doc/limits.md: no member can know that it is old */
	acked = (is_put_back && witness.generation >= least -> acked & lowered : acked);
	plan_floor = witness.floor; least = witness.generation;
	find_best(plan);
	if
	:: UNLISTED && plan_floor == 0 && newest >= witness.generation -> plan_floor = table_floor
	:: SUCCESSOR && holders == 0 && table_least == witness.generation &&
	   (newest > witness.generation || RANK(table_floor) > RANK(plan_floor)) -> plan_floor = table_floor
	:: else
	fi;
	await(planned || !NEWCOMERS || COVERS(view, MAY_HOLD));
	if :: !planned -> find_best(view); plan_floor = (holders > 0 -> best : plan_floor) :: else fi
}

inline prove_by_members() {
	for (k : 0 .. NODES - 1) {
		for (i : 0 .. NODES - 1) {
			needed = needed | (HAS(needed & view, i) -> disk[i].members : 0)
		}
	}
	for (i : 0 .. NODES - 1) {
		await(!LAST || !HAS(needed, i) || HAS(view, i) && disk[i].generation != 0)
	}
	await(!LAST || newest == 0 || (needed & plan) != 0);
	await(!(newest == 0 || WITNESS && SERVERS) || COVERS(plan | !JOIN * view, MAY_HOLD));
	for (i : 0 .. NODES - 1) {
		if
		:: LATER && HAS(plan, i) && disk[i].least > table_least && !COVERS(table_floor, disk[i].floor) &&
		   COVERS(disk[i].replica, disk[i].floor) ->
			table_floor = disk[i].floor; table_least = disk[i].least
		:: else
		fi
	}
	plan_floor = table_floor; least = generation;
	find_best(view);
	plan_floor = (holders > 0 -> best : plan_floor)
}

/* Sets plan to 0 if its nodes cannot know the floor */
inline prove() {
	generation = (REUSED -> witness.generation : plans) + 1;
	for (i : 0 .. NODES - 1) {
		generation = (HAS(view, i) -> MAX(generation, disk[i].generation + 1) : generation);
		former = former | (VOTER && HAS(view, i) -> disk[i].former | plan : 0)
	}
	if
	:: actives != 0 ->
		plan_floor = floor;
		for (i : 0 .. NODES - 1) {
			if :: HAS(serving, i) -> plan_floor = disk[i].replica :: else fi
		}
	:: else ->
		exposed = ALL;
		survey();
		if
		:: !has_own_lock && witness.generation != 0 && (witness.generation >= least || !LEAST) ->
			prove_by_witness()
		:: else -> prove_by_members()
		fi
	fi
}

inline choose() {
	find_best(plan);
	for (i : 0 .. NODES - 1) {	/* a node that missed nothing takes over */
		assert(holders > 0 || !HAS(plan, i) || !COVERS(disk[i].replica, seen) || view != plan)
	}
	assert(holders > 0 || plan != ALL || !was_whole);
	exposed = (holders == 0 -> ALL : exposed | (REJOINED -> plan : 0));
	if :: holders == 0 && is_forced -> plan_floor = 0; acked = 0; find_best(plan) :: else fi;
	plan_floor = (holders > 0 -> best : plan_floor);
	seen = seen | plan_floor
}

inline join(n) {
	if
	:: !HAS(voters | plan, n) && (!has_own_lock || plan == 0) -> plan = plan | BIT(n)
	:: KEPT && !HAS(voters | plan, n) -> view = view | BIT(n)
	:: skip
	fi
}

inline save(n) {
	d_step {
		if
		:: HAS(unsaved, n) ->
			unsaved = unsaved & ~BIT(n);
			disk[n].generation = generation; disk[n].members = plan; disk[n].floor = plan_floor;
			disk[n].least = (WITNESS -> least : 0); disk[n].former = former
		:: else
		fi
	}
}

inline fetch(n) {
	if :: HAS(actives & ~serving, n) -> disk[n].replica = floor; serving = serving | BIT(n) :: else fi
}

inline begin_commit(base) {
	rank[commits] = REUSED * (generation * 8 + PLANS - plans);
	commit = base | BIT(commits); commits++; unstored = actives
}

inline store(n) {
	if :: HAS(unstored, n) -> disk[n].replica = commit; unstored = unstored & ~BIT(n) :: else fi;
	seen = seen | (unstored == 0 -> commit : 0);
	acked = acked | (unstored == 0 && !is_empty && !is_restore -> BIT(commits - 1) : 0)
}

inline put(to, new_floor, new_generation, new_number) {
	to.floor = new_floor; to.generation = new_generation; to.number = new_number
}

inline save_floor() { disk[LEADER].floor = floor; disk[LEADER].least = (WITNESS -> least : 0) }

inline write(fits) {
	if
	:: !WITNESS || has_own_lock -> save_floor()
	:: WITNESS && !has_own_lock && fits -> put(witness, floor, generation, witness.number + LATE); least = generation
	:: else -> put(witness, 0, 0, witness.number + LATE); least = generation; save_floor()
	fi;
	is_put_back = is_put_back && has_own_lock; lowered = lowered * is_put_back
}

inline raise(fits) {
	floor = commit; write(fits);
	if :: SAVED -> save_floor() :: else fi;
	is_raised = 1; exposed = actives
}

inline copy(to, from) {
	to.replica = from.replica; to.generation = from.generation; to.members = from.members; to.floor = from.floor;
	to.least = from.least; to.former = from.former
}

inline wipe(n) {
	if
	:: !HAS(actives | plan, n) ->
		disk[n].replica = 0; disk[n].generation = 0; disk[n].members = 0; disk[n].floor = 0;
		disk[n].least = 0; disk[n].former = 0; wipes++; was_whole = 0
	:: else
	fi
}

inline snap(n) { copy(snapshot, disk[n]); snapshot_of = n }

#define IS_IDLE		(is_running && commit == 0 && commits < COMMITS)
#define MAY_RAISE	(commit != 0 && (unstored == 0 || !STORED) && floor != commit)
#define IS_CURRENT	(witness.generation == generation && witness.floor == floor)

init {
end:	do
	:: atomic { (actives | plan) != 0 -> ANY(stop) }
	:: atomic {
		plan == 0 && plans < PLANS ->
		if :: KEPT && WITNESS && actives == 0 && plans > 0 -> has_own_lock = 1 :: skip fi;
		if :: losses < LOSSES && plans > 0 -> is_forced = 1; losses++ :: skip fi;
		plan = actives; join(0); join(1); join(NODES - 1);
		d_step {
			view = view | plan;
			end_generation();
			prove();
			if :: plan != 0 -> choose(); plans++; unsaved = view :: else -> plan_floor = 0 fi;
			view = 0; is_forced = 0;
			forget_if_down()
		}
	}
	:: atomic { unsaved != 0 -> ANY(save) }
	:: d_step {
		plan != 0 && (unsaved & plan) == 0 ->
		actives = plan; floor = plan_floor; plan = 0; plan_floor = 0; unsaved = 0; serving = 0; is_running = 1;
		for (i : 0 .. NODES - 1) {
			serving = serving | (HAS(actives, i) && disk[i].replica == floor -> BIT(i) : 0)
		}
		assert(serving == 0 || COVERS(floor, acked))
	}
	:: atomic { is_running && serving != 0 && serving != actives -> ANY(fetch) }

	/* Commits */
	:: d_step {
		IS_IDLE && serving == actives ->
		assert(MAY_STORE || actives != ALL);
		is_empty = !MAY_STORE && OPEN;
		begin_commit(disk[LEADER].replica)
	}
	:: d_step {
		IS_IDLE && serving == 0 && losses < LOSSES ->
		losses++; acked = 0; is_restore = 1; was_whole = 0; begin_commit(0)
	}
	:: atomic { unstored != 0 -> ANY(store) }
	:: d_step { MAY_RAISE -> raise(1) }
	:: d_step { WITNESS && MAY_RAISE -> floor = commit; write(1) }	/* the leader stops before its own save */
	:: d_step { FULL && MAY_RAISE -> raise(0) }
	:: d_step {
		commit != 0 && unstored == 0 && MAY_STORE ->
		floor = commit; serving = actives; was_whole = was_whole || LOSSES && actives == ALL;
		if :: is_restore -> acked = commit; save_floor() :: else fi;
		commit = 0; is_empty = 0; is_restore = 0
	}

	/* The witness */
	:: d_step { WITNESS && is_running && !IS_CURRENT -> write(1) }
	:: d_step { FULL && is_running && witness.generation != 0 -> write(0) }
	:: d_step {
		LATE && is_running && late.number == 0 ->
		best = (commit != 0 && unstored == 0 -> commit : floor);
		put(late, best, generation, witness.number + 1)
	}
	:: d_step {
		late.number != 0 && late.number != 255 ->
		if
		:: late.number > witness.number || !NUMBER -> put(witness, late.floor, late.generation, witness.number + 1)
		:: else
		fi;
		put(late, 0, 0, 255)
	}
	:: d_step { removals < REMOVALS -> removals++; put(witness, 0, 0, 0); put(late, 0, 0, 255) }
	:: d_step { OLD && backup.number == 0 && witness.generation != 0 -> put(backup, witness.floor, witness.generation, 1) }
	:: d_step {
		backup.number == 1 ->
		put(witness, backup.floor, backup.generation, 0); put(backup, 0, 0, 255); put(late, 0, 0, 255);
		is_put_back = 1
	}
	:: d_step {	/* some seconds pass, in which the witness can be written */
		is_put_back && is_running ->
		if :: UPKEEP -> write(1) :: else -> is_put_back = 0 fi
	}
	:: d_step {	/* ... or only be read */
		is_put_back && is_running && commit == 0 && lowered == 0 ->
		lowered = BIT(COMMITS) - BIT(commits);
		if :: LOWER -> is_raised = 0; exposed = ALL :: else fi
	}

	/* Nodes and their disks */
	:: d_step {
		VOTER && !HAS(actives | plan, NODES - 1) &&
		(UNSEEN || disk[NODES - 1].generation == 0 || HAS(disk[0].former, NODES - 1)) ->
		voters = voters ^ BIT(NODES - 1)
	}
	:: atomic { wipes < WIPES -> ANY(wipe) }
	:: atomic { PUTBACKS > 0 && snapshot_of == NODES -> ANY(snap) }
	:: d_step {
		putbacks < PUTBACKS && snapshot_of < NODES && !HAS(actives | plan, snapshot_of) &&
		(EARLY || COVERS(witness.floor, acked) && actives == 0) ->
		putbacks++; was_whole = 0; copy(disk[snapshot_of], snapshot)
	}
	od
}
