/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_private.h: what the parts of the client socket share among themselves.
 *
 *   client_socket.c   the listening socket: accept
 *   client_table.c    id -> client; begin and end of a connection
 *   client_stream.c   bytes in, bytes out, when to stop reading
 *   client.c          packets: what goes where; the core's ops for clients
 *   answer.c          what becomes of a request that has failed
 *   reader.c          smbd's reads of byte-range locks
 *   retry.c           requests of Samba that are tried again
 *   control*.c        controls
 *
 * A client is never freed while its packets are being handled: client_kill() only marks it, and
 * clients_flush(), which ends every event of the loop, ends it. That also resumes those that were
 * paused: never within a core's op.
 */
#ifndef COTDB_CLIENT_PRIVATE_H
#define COTDB_CLIENT_PRIVATE_H

#include <sys/types.h>
#include "answer.h"
#include "client.h"
#include "daemon/common/ipc.h"
#include "daemon/common/list.h"
#include "daemon/common/socket_path.h"
#include "client_queue.h"
#include "daemon/engine/controls/counters.h"
#include "daemon/engine/controls/tunable.h"
#include "reader.h"

struct client_tcp;
struct control_state;
struct client_blocked;
struct waits;
struct deletions;
struct process_silence;

#define CLIENT_READ_SIZE (256U << 10)
/* A client with so many bytes of answers to be written is not read from */
#define CLIENT_OUTPUT_PAUSE (1U << 20)
/* With so many of any kind its traverses pause, until less than the second number is left */
#define CLIENT_TRAVERSE_PAUSE (256U << 10)
#define CLIENT_TRAVERSE_GO    (64U << 10)
/* The same for its calls that wait until the node is active the first time */
#define CLIENT_HELD_PAUSE (256U << 10)
/* MaxQueueDropMsg counts packets; here is a packet's share of the limit, which is in bytes */
#define CLIENT_DROP_BYTES_PER_PACKET 64U

/* How many of a client's last controls are known by their reqid */
#define CLIENT_ASKED 8U

/* Why a client is not being read from */
enum client_pause {
	PAUSE_CONGESTED = 1, /* a peer that it sends to has much queued */
	PAUSE_OUTPUT = 2,    /* it does not read its answers */
	PAUSE_HELD = 4,	     /* its calls wait for the first view */
	PAUSE_PEER = 8,	     /* congested_pnn, which its controls go to, has much queued */
};

/* A control whose answer may come later, for the reason why it was refused */
struct client_asked {
	uint32_t reqid, pnn, opcode;
};

struct client {
	struct clients *owner;
	uint64_t id;
	int fd;
	pid_t pid;
	unsigned int pause; /* bits of enum client_pause */
	uint32_t congested_pnn;
	bool is_eof; /* it has closed its side; what it had sent is still handled */
	bool is_dying;
	bool is_shut;	 /* client_shut() */
	bool is_samba;	 /* it has registered SAMBA_PROCESS */
	bool is_dirty;	 /* in the list of those with something to write */
	bool is_polled;	 /* its descriptor is in the loop */
	bool is_awaited; /* by its traverses: core_client_drained() is due when little is in out */
	int poll_events;
	LIST_ENTRY(client) dirty_link, dying_link;
	struct byte_queue in, out, held;
	size_t reply_bytes; /* of what is in out, at most */
	uint32_t *attached; /* ids of databases that were reported to it */
	size_t attached_n;
	struct client_tcp *tcp; /* control_tcp.c */
	size_t tcp_n;
	LIST_HEAD(, client_notify) notify;
	size_t notifies, notify_bytes;
	struct client_blocked *blocked; /* waits_find.c; NULL: it was not found waiting */
	uint64_t commit_ms;		/* since when it waits for a commit; 0: it does not */
	uint64_t commit_us;		/* the same, to measure it */
	uint64_t push_ms;		/* the same for a push */
	uint32_t commit_db, push_db;
	uint64_t commit_seq; /* that a commit of Samba sets; 0: it could never be stored */
	LIST_HEAD(, retry) retries;
	bool is_retrying;
	struct reader reader;
	/* one call being timed: enough for a latency, since few clients have several at once */
	uint32_t timed_reqid, timed_db;
	uint64_t timed_us;
	struct client_asked asked[CLIENT_ASKED]; /* the last ones, in a ring */
	unsigned int asked_next;
	uint64_t packets_in, packets_out;
	uint64_t since_ms;
	bool has_moved;	   /* it is a ctdb command that puts nodes on or off standby */
	bool is_move_done; /* Pacemaker has taken its last request, which was: */
	uint32_t moved_pnn;
	enum standby moved_to;
	uint64_t takeover_srvid;
	uint64_t takeover_end_ms; /* 0: it waits for no takeover run */

	/* The id of its last request, until that is answered. Samba never uses 0. */
	uint32_t awaited_reqid;
	loop_timer reallocated_timer; /* 0: no IPREALLOCATED is held back */
	uint64_t reallocated_polls;   /* since it has been held back */
};

struct clients {
	struct engine *engine;
	struct socket_listener listener;
	int spare_fd;
	char *path;
	int path_error; /* why the socket could not be made again, as last logged */

	/* id = serial << CLIENT_SLOT_BITS | slot: found without a search, and never used twice */
	struct client **slot;
	size_t slots;
	size_t *free_slot;
	size_t free_slots;
	uint64_t serial;
	size_t count;

	LIST_HEAD(, client) dirty, dying;
	bool has_congested, has_congested_peer, is_closing;
	bool has_drained;	     /* some of those that are awaited */
	unsigned int resume;	     /* bits of enum client_pause that have ended for some */
	struct byte_queue forwarded; /* from other nodes, not handled yet */
	struct queue_pool pool;
	uint8_t *read_buffer; /* CLIENT_READ_SIZE: shared, since packets are decoded in place */

	/* what core_status() returned last: looked at for each packet */
	bool is_active, was_active;
	bool is_serving; /* active, or serving all that a node in doubt cannot have */
	uint32_t generation, leader;
	bool has_leader_news;	  /* LEADER is to be sent */
	bool has_generation_news; /* ... and RECONFIGURE */
	bool has_address_news;	  /* ... and IPREALLOCATED */

	struct tunables tunables;
	struct counters counters;
	struct control_state *control;
	LIST_HEAD(, attach_wait) attaching; /* control_attach.c */
	LIST_HEAD(, detach_wait) detaching; /* control_detach.c */
	struct core_restores restores;	    /* control_restore.c */
	struct byte_queue answers;	    /* client_service.c: to what the tools have asked */
	uint32_t told_generation;	    /* RECONFIGURE was sent for it */
	LIST_HEAD(, client_orphan) orphans; /* control_process.c: gone, but not their commits */
	struct process_silence *silences;   /* ... of nodes, by pnn; NULL: none yet */
	uint64_t refused_elsewhere;	    /* control_client.c: Samba of another pid namespace */
	uint64_t waits_logged_ms;	    /* client_waits.c */
	struct waits *waits;		    /* waits.c */
	struct deletions *deletions;	    /* deletions.c */
	TAILQ_HEAD(, health_wait) health_waits; /* control_health.c */
	size_t health_waits_n;
	LIST_HEAD(, control_late) late; /* control_late.c */
	uint32_t lates;
	bool has_takeovers; /* client_takeover.c: some client may be waiting for one */
	/* control_standby.c */
	LIST_HEAD(, standby_wait) standby_waits;
	uint64_t standby_ticket;
	uint32_t movers;	/* clients that has_moved is true of */
	loop_timer leave_timer; /* 0: engine_leave() is not put off */
	bool is_leave_due;
	enum reason leave_why;
	char leave_text[128];
	loop_timer second_timer;
	bool has_seqnum_timer; /* control_seqnum.c */
	loop_timer seqnum_timer;
	struct reader_table readers;
};

#define CLIENT_SLOT_BITS 20
/* The ids under which this daemon itself registers srvids; no client has these */
enum { CLIENT_ID_SERVICE = 1, CLIENT_ID_RESTORE = 2 };

/* ---- client_table.c -------------------------------------------------------------------------- */

/* Takes fd. NULL when there is no memory or no slot (fd is closed then) */
struct client *client_accept(struct clients *s, int fd, pid_t pid);
/* Marks it for its end, for a reason that goes to the log (NULL: it went in peace) */
void client_kill(struct client *cl, const char *why);
/* NULL: no such client any more */
struct client *client_find(struct clients *s, uint64_t id);
/* Client number i of those there are slots for; NULL: none in this slot */
struct client *client_at(struct clients *s, size_t i);
/* That it uses a database, for as long as it is connected */
void client_attached(struct client *cl, uint32_t db_id);
bool client_has_attached(const struct client *cl, uint32_t db_id);
/* clients_flush()'s work: ends the pauses in s->resume, and the dying */
void clients_resume(struct clients *s);
void clients_reap(struct clients *s);
/* Ends all at once, for the end of the engine */
void client_end_all(struct clients *s);

/* ---- client_stream.c ---- */

/* Room for a packet of that size (a multiple of 8) in the client's output, to be filled at once;
 * NULL: it will not be sent. */
uint8_t *client_output(struct client *cl, size_t size);
/* The same for the reply to a request */
uint8_t *client_output_reply(struct client *cl, size_t size, uint32_t reqid);
int client_poll_begin(struct client *cl);
/* Ends the connection as the client sees it. It stays a client, so that its process exists for others, until it has
 * closed its side, too: a process that does not read goes on using its files and locks. */
void client_shut(struct client *cl);
/* Ends a pause and handles what was read meanwhile */
void client_unpause(struct client *cl, unsigned int pause);
/* Reads no more from it until no peer is congested */
void client_pause_congested(struct client *cl);
/* Reads no more from it until that node, which it sent a control to, has less queued */
void client_pause_for_peer(struct client *cl, uint32_t pnn);
/* Whether a pause for lack of reading is over */
bool client_has_drained(const struct client *cl);

/* ---- client.c ---- */

/* One whole packet of a client, lent until return. It may set cl->pause, or kill the client. */
void client_take_packet(struct client *cl, struct slice packet);
/* Hands a call to the core */
void client_call(struct client *cl, uint32_t reqid, const struct core_call *call);
/* Sends the leader to the clients that registered LEADER: each second, and at once to a new one */
void clients_tell_leader(struct clients *s);

/* ---- control_traverse.c ------------------------------------------------------------------------ */

/* Lets the traverses of those go on whose output has drained (has_drained) */
void clients_drained(struct clients *s);

/* ---- client_service.c ---- */

void clients_service_open(struct clients *s);
/* A message to the daemon itself; called within the core's op */
void clients_service_message(struct clients *s, uint64_t srvid, struct slice data);
/* Answers one in the place of a node on standby, or of the leader; false: it is to be sent */
bool clients_service_in_place(struct client *cl, uint32_t pnn, uint64_t srvid, struct slice data);
/* Sends what is to be answered */
void clients_service_answer(struct clients *s);
/* A new generation is served: RECONFIGURE, and IPREALLOCATED after it */
void clients_tell_generation(struct clients *s);
void clients_tell_addresses(struct clients *s);

/* ---- client_reallocated.c ---- */

/* True if IPREALLOCATED must not be sent to the client now. It is then sent later. */
bool client_reallocated_hold(struct client *cl);

/* ---- client_takeover.c ---- */

/* Takes a client's TAKEOVER_RUN; false: it is malformed, or wants no answer on this node */
bool client_takeover_begin(struct client *cl, struct slice data);
/* Each second, and when addresses have moved: answers the runs that are over */
void clients_takeovers_check(struct clients *s, uint64_t now_ms);

/* ---- client_waits.c ---- */

/* Each second: logs that calls wait */
void client_waits_second(struct clients *s, uint64_t now_ms);
/* Calls that were kept before the first view */
size_t client_waits_held(const struct clients *s);

/* ---- client_crash.c ---- */

/* Takes a message to SMBD_CRASH_SRVID */
void client_crash_take(struct client *cl, struct slice data);
/* How many processes of the smbd with that main process have crashed within the last hour */
uint64_t client_crashes_recent(pid_t main_pid);

/* ---- client_files.c ---- */

/* Each second: if the file of a volatile database has been removed, kills the clients and stops the engine */
void clients_check_files(struct clients *s);

/* ---- client_socket.c ---- */

/* Whether its process has another number in its own eyes than here: it is in another pid namespace
 */
bool client_is_elsewhere(const struct client *cl);
int client_socket_open(struct clients *s, const char *path);
/* Each second: listens again if the socket's file has been removed or replaced */
void client_socket_restore(struct clients *s);
void client_socket_close(struct clients *s);

#endif
