/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ipc.h: what the processes of one daemon say to each other.
 *
 *   supervisor (sbin/cotdbd)
 *    └─ engine (libexec/cotdb/cotdb-engine)       fd 3: SOCK_SEQPACKET to the supervisor
 *        ├─ cotdb-reclock                         fd 3: SOCK_SEQPACKET to the engine
 *        ├─ cotdb-floors                          fd 3: SOCK_SEQPACKET to the engine
 *        ├─ cotdb-pacemaker                       fd 3: SOCK_SEQPACKET to the engine
 *        ├─ cotdb-watch                           fd 3: SOCK_SEQPACKET to the engine
 *        ├─ cotdb-forward (keep_connections)      fd 3: SOCK_SEQPACKET to the engine
 *        └─ cotdb-tdb-worker (a fixed pool)       fd 3: SOCK_SEQPACKET to the engine
 *
 * Each packet is a u32 type and the fields listed here, written with struct writer and read with
 * struct cursor: u32/u64 in the host's order, text and bytes as u32 length and bytes. At most
 * IPC_MAX bytes. A process whose channel ends exits at once. The engine is the leader of a process
 * group of its own, in which its helpers stay; children get SIGKILL when their parent dies
 * (PR_SET_PDEATHSIG), all other descriptors are closed on exec. Only cotdb-forward outlives a dead engine, for seconds.
 *
 * Options are handed down as the same command line (daemon/common/options.def); the engine's boot id
 * as --boot_id=HEX. The supervisor alone checks options for sense; the others trust them.
 *
 * A package is installed while the daemon runs, and what is started from then on is of another
 * release than its parent: the next one, or the previous one. So nothing that a child is told changes
 * its place or its meaning. What is new comes last, and may be missing for one release. A job that
 * lacks anything else is refused, never guessed at.
 */
#ifndef COTDB_IPC_H
#define COTDB_IPC_H

#include <sys/types.h>
#include "lib/cib/cib_enums.h"
#include "lib/cursor.h"
#include "lib/reason.h"

/* In the environment of an engine that is not the first one of its supervisor */
#define IPC_ENV_RESTARTED "COTDB_ENGINE_RESTARTED"

#define IPC_FD		3
#define IPC_MAX		65536
#define FENCE_BASE_SIZE 32
#define IPC_WITNESS_MAX 60000
#define FLOORS_FILE	"floors" /* in state_dir */
#define MEMBERS_FILE	"members"

enum ipc_write {
	IPC_WRITE_DELETES = 1,	  /* as in struct core_change */
	IPC_WRITE_MAY_LOG = 2,	  /* the database is persistent (daemon/files/wal.h) */
	IPC_WRITE_MAY_RENAME = 4, /* no client has the file open, so a new one may take its place */
	IPC_WRITE_IS_BUILT = 8,	  /* IPC_WORK_BUILD has made that one */
	IPC_WRITE_INSTALLS = 16, /* with each hash size, or release 0.7 leaves the new file aside */
};

enum ipc_type {
	/* engine -> supervisor */
	IPC_HEARTBEAT = 1, /* (none): each second, from the loop */
	IPC_PERSIST, /* u32 generation, u8 is_outside, u32 n, n x (u32 pnn, u64 boot id): on disk,
			atomically */
	IPC_ENGINE_STATE, /* u32 reason, u32 is_active, u32 generation, u32 leader pnn, text */
	IPC_ENGINE_LAST,  /* u32 reason, text: I end now, because */
	IPC_CLIENT,	  /* u32 pid, u32 is_connected: for the killing of holders */
	/* supervisor -> engine */
	IPC_PERSISTED = 32, /* u32 generation, u8 is_outside, u32 n, n x (u32 pnn, u64 boot id):
			       first packet, what is on disk */
	IPC_STOP,	    /* (none) */
	IPC_RESOLVED, /* u32 pnn, u64 boot id, u32 is_left: a supervisor has said LEFT or REVOKED */
	IPC_SUPERVISOR, /* u32 pnn, u32: a supervisor is not in the group (0), is (1), has told what
			   it runs (2); u32 is_lost: it left without a word */
	IPC_STARTED,	/* u32 pnn, u64 boot id: an incarnation that may be active */
	IPC_WRITTEN,	/* u32 generation: IPC_PERSIST is done, or has failed and was logged */
	IPC_OPTIONS =
	    63, /* text of options_lines(): a reload. The engine passes it on to the reclock and
			     Pacemaker helpers, which do not answer */
	/* engine -> reclock helper. Each request gets one IPC_LOCK_RESULT, in order. */
	IPC_LOCK_TRY = 64,
	IPC_LOCK_PROBE,
	IPC_LOCK_CHECK,
	IPC_LOCK_RELEASE,
	/* These two are answered by IPC_WITNESS_RESULT */
	IPC_WITNESS_READ, /* u8 is_poll */
	IPC_WITNESS_WRITE, /* u64 number, bytes: a table of floors, cut off if it is above IPC_WITNESS_MAX */
	/* reclock helper -> engine */
	IPC_LOCK_RESULT =
	    96, /* u32 enum core_reclock_result, u64 dev, u64 ino, u64 size, u64 latency us, text */
	IPC_WITNESS_RESULT, /* u32 enum core_witness_result, u64 number, bytes table, text error */
	/* engine -> cotdb-floors, and back */
	/* u8 is_last, bytes: the next part of FLOORS_FILE; bytes, which may be empty: MEMBERS_FILE */
	IPC_FLOORS_PART = 112,
	IPC_FLOORS_SAVED, /* u32 errno */
	/* engine -> Pacemaker helper */
	/* A node's name is "" where the engine knows none; Pacemaker's own counts before it */
	IPC_FENCE_WATCH = 128, /* u32 nodeid, text node name, u64 boot id */
	IPC_FENCE_REQUEST,     /* the same, and u32: the node is in corosync's ring */
	IPC_TOPOLOGY_CHECK,    /* u32 n, n x (u32 nodeid, text node name): corosync's nodelist */
	IPC_NODE_ATTRIBUTES,   /* text state, u32 generation, text leader's name */
	IPC_FENCE_RESUME, /* u32 nodeid, text node name, u64 boot id, bytes of IPC_FENCE_BASED: a
			     watch that an earlier helper had begun goes on */
	IPC_ADDRESSES_WANTED, /* (none): send IPC_ADDRESSES and IPC_NODE_STANDBY from now on */
	IPC_STANDBY, /* u64 ticket, u32 nodeid, text node name, u32 enum standby, u32 seconds (of a
			ban), to the end u32 nodeids (if any, one of them has to stay in service):
			answered by IPC_STANDBY_DONE */
	IPC_VETOES_WANTED, /* (none): send IPC_FENCING_VETOES from now on */
	IPC_LINKS_DOWN, /* to the end, text address: all that are to stay off this node, the most urgent first. After
			   each IPC_ADDRESSES, and when they change */
	IPC_SMBD_WANTED, /* (none): send IPC_SMBD from now on */
	/* Pacemaker helper -> engine */
	IPC_FENCED =
	    160, /* u32 nodeid, u64 boot id: fenced after the watch of that boot id began. Then text
		    node that carried it out, text who asked for it */
	IPC_FENCE_FAILED, /* u32 nodeid, u64 boot id, text */
	IPC_TOPOLOGY,	  /* u32 reason, text: verdict, repeated when the CIB changes it */
	IPC_PACEMAKER_UP, /* u32 is_connected, text: CIB and fencer */
	IPC_FENCE_BASED,  /* u32 nodeid, u64 boot id, bytes: from when on the watch counts, for
			     IPC_FENCE_RESUME;  FENCE_BASE_SIZE bytes that only the helper
			     understands
			   */
	IPC_NODE_NAME,	  /* u32 nodeid, text: the node's name in Pacemaker, now or when it was last
			     known there */
	IPC_NODE_KEPT_OFF, /* u32 nodeid, u32: cotdb never runs on it (1), or may (0) */
	IPC_ADDRESSES, /* u32 n, n x (text address, text id of its resource): all addresses of the
			      CIB that move with smbd, now and when they change. Then their interfaces on this node:
			      u8 1, n x (u8 enum address_nic, text name) */
	IPC_NODE_STANDBY,   /* u32 nodeid, u32 enum standby: now, and when it changes */
	IPC_STANDBY_DONE,   /* u64 ticket, u32 errno, text why not */
	IPC_FENCING_VETOES, /* 1024 x u16: by nodeid, a set of lib/veto.h; now, and when it changes */
	IPC_SMBD, /* u8 enum smbd_state, text path of its smb.conf, u8 is_active_passive; to the end, u32 nodeid of
		     each node where smbd is started: now, and after each change of the CIB */
	/* engine -> TDB worker */
	IPC_WORK_LOCK =
	    192, /* u64 cookie, text path, u32 tdb flags, bytes key: wait for the chain lock */
	IPC_WORK_UNLOCK, /* (none): let it go */
	IPC_WORK_FREEZE, /* u64 cookie, text path, u32 tdb flags: all-record lock, kept until UNLOCK
			  */
	IPC_WORK_SWEEP,	 /* u64 cookie, text path, u32 tdb flags: read all records */
	IPC_WORK_READ,	 /* u64 cookie, text path, u32 tdb flags, u32 chain, u32 dmaster, u32
			    with_empty   (2: only empty ones), u32 chains: a batch (struct
			    core_traverse_read) */
	/* These begin: total bytes of data follow as IPC_WORK_DATA. Each is answered by
	   IPC_WORK_DONE. */
	IPC_WORK_CHECK, /* u64 cookie, text path, u32 tdb flags, u64 total, BEFORE: may a rec_buffer
			   be stored? */
	IPC_WORK_APPLY, /* ... u32 generation, u32 tag, u32 1: instead of all that is there, BEFORE:
			   store it */
	IPC_WORK_REPLACE, /* ... BEFORE: all records become these (worker_transfer.h) */
	/* BEFORE: u32 1: keep a copy first, u32 n, n x past (history_file.h); u32 hash size: if not 0, the file is
	   damaged, and all is done in a new one beside it (save.h); u32 enum ipc_write, u64 position: in the log, as the
	   last IPC_WORK_DONE had it, or the bytes that were spooled before these; bytes: the data, unless it follows as
	   IPC_WORK_DATA. A check may leave out all of BEFORE. */
	IPC_WORK_MEND, /* ... (total is 0): what a rolled back commit has left is filled with 0 */
	IPC_WORK_DUMP, /* ... (total is 0), u32 chain: a batch from there on. Answered by
			  IPC_WORK_PART first */
	IPC_WORK_DATA, /* bytes */
	IPC_WORK_SPOOL, /* as IPC_WORK_CHECK up to total, u64 position: more bytes for IPC_WORK_REPLACE */
	IPC_WORK_BUILD, /* the same with the last bytes; then a new file is made of all */
	/* TDB worker -> engine */
	IPC_WORK_LOCKED =
	    224,	 /* u64 cookie: the chain lock (or all-record lock) is held by the worker */
	IPC_WORK_FAILED, /* u64 cookie, text, u32 errno */
	IPC_WORK_RECORDS,   /* u64 cookie, u32 next chain, u32 n, n x (u64 rsn, u32 dmaster, u32
			       flags, bytes key) */
	IPC_WORK_SWEPT,	    /* u64 cookie: all records were read */
	IPC_WORK_ENTRIES,   /* u64 cookie, and the next bytes, to the packet's end, of the batch: a
			       stream of   (bytes key, bytes value) that is cut anywhere */
	IPC_WORK_READ_DONE, /* u64 cookie, u32 next chain, u32: 1 if a record was too long to be
			       told */
	IPC_WORK_PART,	    /* u64 cookie, bytes: of a whole database */
	IPC_WORK_DONE, /* u64 cookie, u32 errno, u64 position: in the log, or the next chain; if known, u64
			       checksum: of the database that was written, or of the batch; u8 has_room, if a small commit
			       would pass the check of free space */
	IPC_WORK_KEPT, /* u64 cookie: the copy that IPC_WORK_REPLACE wants is on disk */
	/* reclock helper, TDB worker -> engine, at any time */
	IPC_LOG = 256, /* u32 level (syslog's, and LOG_LEVEL_TRACE), text: to be logged */
	/* engine -> cotdb-watch, each second: u32 pnn, u8 is_active, the data of IPC_SMBD, three u64 that change with the
	   CIB, the registry and the accounts, the other nodes' mounts as struct serving_mounts, a u64 that
	   changes with secrets.tdb, and u8 is_stalled: clients may be waiting for the engine */
	IPC_WATCH_STATE = 288,
	/* cotdb-watch -> engine, each second (serving.h) */
	IPC_WATCH_FACTS, /* u8 enum serving_part, u8 is_last, bytes: the next piece of that part */
	IPC_WATCH_TESTS, /* struct serving_tests; during a fault, to the end, struct ctdb_address of each local address
			    that has a TCP client */
	/* engine -> cotdb-forward (forward_orders.h). Addresses and connections are as in the client protocol. */
	IPC_FORWARD_PLACES =
	    320, /* to the end: service address, this node's fixed address in its subnet, text interface,
				     u32 its index, u8 is_settled */
	IPC_FORWARD_ORDERS, /* to the end: u8 enum forward_order, connection, u32 pid, next hop */
	IPC_FORWARD_SYNC,   /* u32 number: carry out all that came before, and answer */
	/* cotdb-forward -> engine */
	IPC_FORWARD_STATE, /* u32 that number, text: why it forwards nothing, and has forgotten everything; or "" */
	IPC_FORWARD_VERDICTS, /* to the end: u8 enum forward_verdict, connection */
};

/* Sends one packet; 0 or -errno (-EAGAIN on a full non-blocking channel) */
int ipc_send(int fd, const struct writer *w);
/* Begins a packet of that type in buf (IPC_MAX bytes) */
struct writer ipc_begin(void *buf, enum ipc_type type);
/* Reads one packet into buf (IPC_MAX bytes): its type, and *c behind it; 0 at end of file;
 * -EAGAIN, -EBADMSG, -errno */
int ipc_receive(int fd, void *buf, struct cursor *c);

/*
 * The supervisor socket, supervisor.socket in run_dir (SOCK_SEQPACKET, mode 0700, root
 * only). One request, one answer; the answer is JSON text:
 *   request "status"            at once
 *   request "wait MS"           when active, or the reason is FINAL, or after MS milliseconds
 *   request "stop"              begins a stop; answered when the daemon is about to exit (connection
 *                               ends with the process)
 *   request "reload\nLINES"     takes these options (options_reload.h) and answers at once, with "refusal": a
 *                               sentence, if it has kept the old ones.
 *   answer  {"state":"active|starting|degraded|stopping|failed", "reason":"no-quorum", "text":"...",
 *            "is_final":false, "ocf":1, "generation":17, "leader":0, "pnn":0, "node":"node1",
 *            "pid":1, "engine_pid":2, "restarts":0, "supervisor":"running", "since_ms":1234}
 * text is a sentence, the reason's and whom it waits for; leader -1: none; engine_pid 0: none;
 * since_ms: how long state and reason have been so. degraded: was active once and is not now, or
 * the engine is being restarted. failed: on its way to exit, with the reason's code.
 */
#define SUPERVISOR_SOCKET "supervisor.socket"
#define SUPERVISOR_RELOAD "reload\n"
/* In run_dir: the supervisor holds an fcntl() write lock (whole file) on it from its first moment to
 * its end; a free lock is how the agent knows that nothing runs. It goes into the background when
 * it has the lock and listens; when it ends before that, its exit code is the reason's OCF code and
 * the last words on standard error are the sentence for the admin. */
#define SUPERVISOR_RUN_FILE "cotdbd.lock"

#endif
