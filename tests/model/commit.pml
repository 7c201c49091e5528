/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit.pml: one sequence number of one database, for which the clients of two nodes commit
 * (doc/design/transactions.md). Packets may take for ever, and each node notices a change of the view in its own time.
 * Nodes crash or are fenced, and come back with their file alone.
 *
 * What any node has stored can be read there, so every generation with a survivor has to have it. What a client was
 * told is refused must never be stored. Commits are made in the first generation only.
 */
#ifndef N
#define N 3
#endif
#ifndef CLIENTS	/* on the first nodes */
#define CLIENTS 1
#endif
#ifndef RETURNS	/* of crashed nodes */
#define RETURNS 0
#endif
#ifndef FINISH	/* survivors store a commit that they all hold, if its coordinator is gone */
#define FINISH 1
#endif
#ifndef ABORTED	/* a client is refused only when all members have answered ABORT */
#define ABORTED 1
#endif
#ifndef STILL	/* a member that has reported its state neither holds nor forgets a commit */
#define STILL 1
#endif
#ifndef DROP	/* a commit that is not finished is forgotten before the plan is accepted */
#define DROP 1
#endif
#ifndef EARLY	/* another way: a member stores what it holds as soon as the view changes */
#define EARLY 0
#endif
#ifndef LAST	/* another way: the coordinator stores a commit after all others */
#define LAST 0
#endif

#define ALL	((1 << N) - 1)
#define BIT(n)	(1 << (n))
#define EACH(i)	for (i : 0 .. N - 1)

mtype = { DOWN, ACTIVE, GATHER, GATED, IDLE, PREPARING, ABORTING, ENDED, PREPARE, ABORT, DECIDED };

/* A commit is its coordinator's number plus 1 */
mtype view[N] = ACTIVE;
byte generation[N] = 1;		/* in which it is active; 2: any later one; 0: it is a joiner */
byte file[N], held[N], state_held[N];
byte planned, promised, accepted, chosen, finished;
byte returns, readable, refusals;

/* What a coordinator has sent to each member: PREPARE, and then ABORT or DECIDED */
typedef Commit { mtype state = IDLE, second; byte asked, answered, prepared, done }
Commit commit[CLIENTS];
hidden byte k;

inline store(n, what) {
	assert((refusals & BIT(what)) == 0);
	assert(readable == 0 || readable == what);
	file[n] = what; readable = what; held[n] = 0
}

inline refuse(n) {
	refusals = refusals | BIT(n + 1); commit[n].state = ENDED; commit[n].prepared = 0;
	assert((refusals & BIT(readable)) == 0)
}

#define IN_FIRST(n)	(view[n] != DOWN && generation[n] == 1)
#define ANSWERS(n)	(IN_FIRST(n) && (view[n] == ACTIVE || !STILL))

active [CLIENTS] proctype coordinator() {
end:	do
	:: d_step { commit[_pid].state == IDLE && view[_pid] == ACTIVE && generation[_pid] == 1 ->
		commit[_pid].state = PREPARING; commit[_pid].asked = ALL }
	:: d_step { commit[_pid].state == PREPARING && commit[_pid].prepared == ALL && view[_pid] == ACTIVE &&
		    generation[_pid] == 1 ->
		commit[_pid].state = ENDED; commit[_pid].second = DECIDED; commit[_pid].prepared = 0;
		if :: !LAST -> store(_pid, _pid + 1); commit[_pid].done = BIT(_pid) :: else fi }
	:: d_step {	/* a member has declined, or is slow */
		commit[_pid].state == PREPARING && IN_FIRST(_pid) ->
		commit[_pid].state = ABORTING; commit[_pid].second = ABORT; commit[_pid].prepared = 0 }
	:: d_step { commit[_pid].state == ABORTING && IN_FIRST(_pid) && (commit[_pid].done == ALL || !ABORTED) ->
		refuse(_pid) }
	:: d_step {	/* it begins again in a later generation, and is declined */
		(commit[_pid].state == PREPARING || commit[_pid].state == ABORTING) && generation[_pid] > 1 ->
		refuse(_pid) }
	od
}

inline packets(c) {
	if
	:: (commit[c].asked & ~commit[c].answered & BIT(n)) && ANSWERS(n) ->
		commit[c].answered = commit[c].answered | BIT(n);
		if
		:: held[n] == 0 && file[n] == 0 ->
			held[n] = c + 1;
			commit[c].prepared = (commit[c].state == PREPARING -> commit[c].prepared | BIT(n) : 0)
		:: skip
		fi
	:: (commit[c].answered & ~commit[c].done & BIT(n)) && commit[c].second == ABORT && ANSWERS(n) ->
		commit[c].done = commit[c].done | BIT(n);
		if :: held[n] == c + 1 -> held[n] = 0 :: else fi
	:: (~commit[c].done & BIT(n)) && commit[c].second == DECIDED && IN_FIRST(n) && view[n] == ACTIVE &&
	   (n != c || (commit[c].done | BIT(n)) == ALL) ->
		commit[c].done = commit[c].done | BIT(n);
		store(n, c + 1)
	fi
}

active [N] proctype member() {
	byte n = _pid - CLIENTS;

end:	do
	:: atomic { packets(0) }
#if CLIENTS > 1
	:: atomic { packets(1) }
#endif
	:: d_step { view[n] == ACTIVE || view[n] == GATED ->
		if :: EARLY && held[n] != 0 -> store(n, held[n]) :: else fi;
		view[n] = GATHER; state_held[n] = held[n] }
	:: d_step {	/* ACTIVATE arrives. After a finished commit the view begins again. */
		view[n] == GATED && (promised & BIT(n)) == 0 ->
		promised = promised | BIT(n);
		if
		:: held[n] != 0 && held[n] == chosen -> store(n, chosen); accepted = accepted | BIT(n)
		:: held[n] != 0 && chosen == 0 && (finished & BIT(held[n])) -> store(n, held[n])
		:: else -> held[n] = (DROP -> 0 : held[n]); accepted = accepted | BIT(n)
		fi }
	:: d_step { view[n] == GATED && accepted == planned ->
		assert(chosen == readable);
		view[n] = ACTIVE; generation[n] = 2; file[n] = chosen; held[n] = 0 }
	:: d_step { view[n] != DOWN -> view[n] = DOWN; generation[n] = 0; held[n] = 0; state_held[n] = 0;
		if :: n < CLIENTS -> commit[n].state = ENDED; commit[n].prepared = 0 :: else fi }
	:: d_step { view[n] == DOWN && returns < RETURNS -> returns++; view[n] = GATHER }
	od
}

#define IS_HERE(n)	(view[n] == GATHER || view[n] == DOWN)
#define SURVIVES(n)	(generation[n] != 0)

/* All gates are open: whoever is not in the view is fenced */
active proctype leader() {
end:	do
	:: d_step { IS_HERE(0) && IS_HERE(1) && IS_HERE(N - 1) &&
		    (SURVIVES(0) || SURVIVES(1) || SURVIVES(N - 1)) ->
		planned = 0; promised = 0; accepted = 0; chosen = 0;
		finished = (FINISH -> BIT(1) | BIT(2) : 0);
		EACH(k) {
			if
			:: view[k] == GATHER ->
				view[k] = GATED; planned = planned | BIT(k);
				chosen = (file[k] != 0 -> file[k] : chosen)
			:: else
			fi;
			if
			:: SURVIVES(k) -> finished = finished & BIT(state_held[k]) & ~BIT(k + 1)
			:: else
			fi;
			state_held[k] = 0
		}
		skip }
	od
}
