/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * handles.pml: why a node asks before it creates the record of a handle (doc/design/clients.md, "Ids of handles").
 *
 * Two clients of one user open different files on two nodes, and both smbds draw the same id. No node fails, and
 * clients come back in time. smbd's steps are those of source3/smbd/smbXsrv_open.c and scavenger.c. Each runs under
 * the record's lock, and without the engine if its node owns the record.
 */
#ifndef ALONE	/* a node creates the record by itself, unless the other has announced it */
#define ALONE 0
#endif
#ifndef LOGIN	/* all announcements arrive before any reclaim */
#define LOGIN 1
#endif
#ifndef REFUSE	/* two records with data are not emptied, but refused to every client */
#define REFUSE 0
#endif
#ifndef GUID	/* a reclaim names a create GUID or a lease */
#define GUID 0
#endif
#ifndef PANICS	/* the scavenger of Samba 4.23 and 4.24 */
#define PANICS 0
#endif
#ifndef UPDATE	/* an announcement may arrive during an open */
#define UPDATE 1
#endif

#define EMPTY	2

mtype = { NEW, OPENING, OPEN, DISCONNECTED, GONE };

typedef Record { bool is_owned, is_disconnected; byte handle = EMPTY }
Record record[2];			/* on each node */
bool is_announced, is_refused;

inline put(n, who, away) { record[n].handle = who; record[n].is_disconnected = away }

inline drop(n) { put(n, EMPTY, 0); record[n].is_owned = 0 }

inline fetch(n) {
	if
	:: !record[n].is_owned && (!ALONE || is_announced) ->
		put(n, record[1 - n].handle, record[1 - n].is_disconnected); drop(1 - n)
	:: else
	fi;
	record[n].is_owned = !is_refused
}

/* smbd writes what it has in memory, whatever the record holds */
inline store(n, who, away) {
	fetch(n);
	if :: !is_refused -> put(n, who, away) :: else fi
}

/* At its best: both nodes learn everything at once */
inline announce() {
	is_announced = 1;
	if
	:: !record[0].is_owned || !record[1].is_owned
	:: else ->
		if
		:: record[0].handle == EMPTY -> drop(0)
		:: record[1].handle == EMPTY -> drop(1)
		:: else -> drop(0); drop(1); is_refused = REFUSE
		fi
	fi
}

active [2] proctype client() {
	mtype state = NEW;
	byte node = _pid, timer_node = EMPTY;

end:	do
	:: atomic {	/* if the id is taken, smbd draws another */
		state == NEW -> fetch(node);
		if
		:: record[node].handle == EMPTY -> put(node, _pid, 0); state = (UPDATE -> OPENING : OPEN)
		:: else -> state = GONE
		fi
	}
	:: atomic { state == OPENING -> assert(!is_refused); store(node, _pid, 0); state = OPEN }
	:: atomic { state == OPEN -> store(node, EMPTY, 0); state = GONE }
	:: atomic { state == OPEN -> store(node, _pid, 1); state = DISCONNECTED; timer_node = node }
	:: atomic {
		state == DISCONNECTED ->
		if :: LOGIN -> announce() :: else fi;
		if :: node = 0 :: node = 1 fi;
		fetch(node);
		if
		:: record[node].is_disconnected && (!GUID || record[node].handle == _pid) ->
			assert(record[node].handle == _pid);
			put(node, _pid, 0); state = OPEN
		:: else -> state = GONE
		fi
	}
	:: atomic {	/* a reclaim does not cancel the scavenger's timer */
		PANICS && state == OPEN && timer_node != EMPTY ->
		fetch(timer_node);
		assert(record[timer_node].handle != EMPTY || is_refused);
		timer_node = EMPTY
	}
	:: atomic { ALONE && state != NEW -> announce() }
	od
}
