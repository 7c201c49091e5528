/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * doubt.pml: two records on three nodes within one generation, in which any node may come to doubt any other at any
 * moment (R10, R11). The doubted node stays alive, serves its clients, and may doubt others in turn. The doubt ends
 * with the next generation, whose recovery is in own.pml.
 *
 * Node 2 is the lmaster of key 0, and node 0 its deputy. For key 1 it is the other way round. Key 0 may be in its
 * lmaster's file from the start, and is then reported by the sweep. q[from*3+to] is a FIFO session.
 *
 * Checked: never two owners (I1); no record is created while a copy of it exists (I3); and at rest, two nodes that
 * agree on the third have every request answered, unless that third node has had the record or was about to.
 */
#ifndef REQS
#define REQS 2
#endif
#ifndef DOUBTS      /* how often a node begins to doubt by itself */
#define DOUBTS 1
#endif
#ifndef DELETES
#define DELETES 0
#endif
#ifndef ACK         /* 1: an lmaster creates for itself only when the deputy has answered */
#define ACK 1
#endif
#ifndef SHUN        /* 1: packets from the doubted node are dropped */
#define SHUN 1
#endif
#ifndef SWEPT       /* 1: nothing is new before the doubted node's DONE */
#define SWEPT 1
#endif
#ifndef STALE       /* 1: a stale record is a trace */
#define STALE 1
#endif
#ifndef AGREE       /* 1: claims are skipped only when all others doubt the same node */
#define AGREE 1
#endif
#ifndef ARRIVAL     /* 1: a record that arrives is reported to the deputy that stands in */
#define ARRIVAL 1
#endif

#define NOBODY 3
#define HOME(k)      (2 - 2 * (k))
#define DEPUTY(k)    (2 * (k))
#define INHERITED(k) (lost[n] == HOME(k))
#define LMASTER(k)   (INHERITED(k) -> DEPUTY(k) : HOME(k))
#define I            (n * 2 + k)
#define OWNERS(k)    ((dm[k] == 0) + (dm[2 + k] == 1) + (dm[4 + k] == 2))
#define NEEDS_CLAIM  (!agreed[n] && (AGREE || lost[n] == NOBODY))

mtype = { REQUEST, FORWARD, GRANT, LOCATION, ADOPT, CLAIM, CLAIMED, DELETE, REPORT, DONE, WHOHAS, HAS, DOUBT };
chan q[9] = [10] of { mtype, bit, byte, byte }; /* type, key, a node or an answer, rsn */

/* By node and key: the file, the requests, the lmaster's entry, its search, and the deputy's trace */
byte dm[6] = NOBODY, rsn[6], parked[6], claim[6];
byte holder[6] = NOBODY, at_rsn[6], askers[6], awaited[6];
bool pend[6], sole[6], traced[6], noted[6];
/* By node */
byte lost[3] = NOBODY, forgotten[3];
bool agreed[3], shunned[9];
bool swept, has_done;       /* node 2 has sent its reports; node 0 has them */
bool seen[6];               /* for the checks: this node has had the record, or was to get it */
byte reqs, doubts, deletes;
byte n, k, from, to, a, r, j; /* 0 between two steps */
mtype type;

#define send(node, t, x, y) to = n * 3 + (node); if :: !shunned[to] -> q[to]!t, k, x, y :: else fi

/* Forwards a set of requests, and empties it */
inline forward_all(set, dest, dest_rsn) {
	for (j : 0 .. 2) {
		if
		:: set & (1 << j) -> send(dest, FORWARD, j, dest_rsn)
		:: else
		fi
	}
	set = 0
}

inline learn(owner) {
	if
	:: holder[I] == NOBODY || r >= at_rsn[I] ->
		holder[I] = owner; at_rsn[I] = r; sole[I] = false; awaited[I] = 0;
		forward_all(askers[I], holder[I], r)
	:: else
	fi
}

/* For node a */
inline create() {
	holder[I] = a; at_rsn[I] = forgotten[n] + 1; sole[I] = true; seen[a * 2 + k] = true;
	if
	:: a == n && NEEDS_CLAIM && ACK -> claim[I] = at_rsn[I]; send(DEPUTY(k), CLAIM, 0, at_rsn[I])
	:: a == n && NEEDS_CLAIM && !ACK -> send(DEPUTY(k), CLAIM, 0, at_rsn[I]); send(n, ADOPT, 0, at_rsn[I])
	:: else -> send(a, ADOPT, 0, at_rsn[I])
	fi
}

inline claim_end() {
	if
	:: claim[I] -> send(n, ADOPT, 0, claim[I]); claim[I] = 0
	:: else
	fi
}

/* Of node a. Open requests are sent again, since they may have gone there. */
inline doubt_begin() {
	lost[n] = a; shunned[n * 3 + a] = true;
	send(3 - n - a, DOUBT, a, 0);
	for (k : 0 .. 1) {
		if
		:: pend[I] -> send(LMASTER(k), REQUEST, n, 0)
		:: else
		fi
	}
}

inline on_request() {
	if
	:: holder[I] != NOBODY -> send(holder[I], FORWARD, a, at_rsn[I])
	:: holder[I] == NOBODY && !INHERITED(k) -> create()
	:: else ->
		if
		:: !askers[I] -> awaited[I] = 2; send(3 - n - lost[n], WHOHAS, 0, 0); send(n, WHOHAS, 0, 0)
		:: else
		fi;
		askers[I] = askers[I] | 1 << a
	fi
}

inline on_forward() {
	if
	:: dm[I] == n && (a == n || shunned[n * 3 + a])
	:: dm[I] == n && a != n && !shunned[n * 3 + a] ->
		dm[I] = a; rsn[I]++; seen[a * 2 + k] = true;
		send(a, GRANT, 0, rsn[I]); send(LMASTER(k), LOCATION, a, rsn[I])
	:: dm[I] != n && r > rsn[I] -> parked[I] = parked[I] | 1 << a
	:: else -> send(LMASTER(k), REQUEST, a, 0)
	fi
}

inline on_arrival() {
	assert(OWNERS(k) == 0);
	assert(type == GRANT || !(seen[k] && rsn[k] || seen[2 + k] && rsn[2 + k] || seen[4 + k] && rsn[4 + k]));
	dm[I] = n; rsn[I] = r; pend[I] = false;
	if
	:: ARRIVAL && type == GRANT && INHERITED(k) -> send(DEPUTY(k), LOCATION, n, r)
	:: else
	fi;
	forward_all(parked[I], n, r)
}

/* a: 2 the sender owns it, 1 it has a trace */
inline on_has() {
	if
	:: awaited[I] && a == 2 -> learn(from)
	:: awaited[I] && a != 2 ->
		awaited[I]--; traced[I] = traced[I] || a;
		if
		:: !awaited[I] && !traced[I] ->
			a = (askers[I] & 1 -> 0 : (askers[I] & 2 -> 1 : 2));
			create(); forward_all(askers[I], a, at_rsn[I])
		:: else
		fi
	:: else
	fi
}

inline on_doubt() {
	if
	:: lost[n] == NOBODY -> doubt_begin()
	:: else
	fi;
	if
	:: lost[n] == a -> agreed[n] = true; for (k : 0 .. 1) { claim_end() }
	:: else -> shunned[n * 3 + from] = true
	fi
}

inline receive() {
	q[from * 3 + n]?type, k, a, r;
	if
	:: SHUN && shunned[n * 3 + from]
	:: else ->
		if
		:: type == REQUEST -> on_request()
		:: type == FORWARD -> on_forward()
		:: type == GRANT || type == ADOPT -> on_arrival()
		:: type == LOCATION -> learn(a)
		:: type == CLAIM -> noted[I] = true; send(from, CLAIMED, 0, r)
		:: type == CLAIMED -> claim_end()
		:: type == REPORT -> noted[I] = true
		:: type == DELETE -> noted[I] = false
		:: type == DONE -> has_done = true
		:: type == WHOHAS ->
			a = STALE && rsn[I] || noted[I] || SWEPT && I == 0 && !has_done;
			send(from, HAS, (dm[I] == n -> 2 : a), rsn[I])
		:: type == HAS -> on_has()
		:: type == DOUBT -> on_doubt()
		fi
	fi
}

/* What a node has sent to itself is handled in the same step */
inline finish() {
	do
	:: nempty(q[n * 4]) -> from = n; receive()
	:: empty(q[n * 4]) -> break
	od;
	n = 0; k = 0; from = 0; to = 0; a = 0; r = 0; j = 0; type = 0
}

/* The lmaster deletes a record that it has created for itself, and that never moved */
inline delete() {
	deletes++; forgotten[n] = (forgotten[n] > rsn[I] -> forgotten[n] : rsn[I]);
	dm[I] = NOBODY; rsn[I] = 0; holder[I] = NOBODY; at_rsn[I] = 0; sole[I] = false;
	send(DEPUTY(k), DELETE, 0, 0)
}

#define WANTS(x, y)  :: reqs < REQS && dm[x * 2 + y] != x && !pend[x * 2 + y] -> n = x; k = y; j = 1
#define DOUBTING(x, y) :: doubts < DOUBTS && lost[x] == NOBODY -> n = x; a = y; j = 2
#define HEARS(x, y)  :: nempty(q[y * 3 + x]) -> n = x; from = y; j = 3
#define IS_SOLE(i, x) (sole[i] && holder[i] == x && dm[i] == x)
#define DELETING(x, y) :: deletes < DELETES && swept && IS_SOLE(x * 2 + y, x) -> n = x; k = y; j = 4

init {
	if
	:: d_step { dm[4] = 2; rsn[4] = 1; holder[4] = 2; at_rsn[4] = 1; seen[4] = true }
	:: d_step { swept = true; has_done = true }
	fi;
	do
	:: atomic {
		if
		WANTS(0, 0) WANTS(0, 1) WANTS(1, 0) WANTS(1, 1) WANTS(2, 0) WANTS(2, 1)
		DOUBTING(0, 1) DOUBTING(0, 2) DOUBTING(1, 0) DOUBTING(1, 2) DOUBTING(2, 0) DOUBTING(2, 1)
		HEARS(0, 1) HEARS(0, 2) HEARS(1, 0) HEARS(1, 2) HEARS(2, 0) HEARS(2, 1)
		DELETING(2, 0) DELETING(0, 0) DELETING(0, 1) DELETING(2, 1)
		:: !swept -> n = 2; j = 5
		fi;
		d_step {
			if
			:: j == 1 -> reqs++; pend[I] = true; send(LMASTER(k), REQUEST, n, 0)
			:: j == 2 -> doubts++; doubt_begin()
			:: j == 3 -> receive()
			:: j == 4 -> delete()
			:: j == 5 -> swept = true; send(0, REPORT, 0, 0); send(0, DONE, 0, 0)
			fi;
			finish()
		}
	}
	:: timeout -> break
	od;
	atomic {
		for (n : 0 .. 2) {
			for (k : 0 .. 1) {
				if
				:: agreed[n] && !seen[lost[n] * 2 + k] -> assert(!pend[I])
				:: else
				fi
			}
		}
	}
}
