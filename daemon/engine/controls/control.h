/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control.h: REQ_CONTROL: one handler per opcode. lib/control.def and lib/control_own.def have the
 * opcodes with the forms of their payloads, which are checked before a handler is called.
 * Everything is answered, with -1 and a text where nothing better can be said; what Samba gets in
 * place of an error is in clients/answer.def.
 *
 *   control.c          check, call, answer
 *   control_forward.c  to another node, and from there
 *   control_table.c    opcode -> handler
 *   control_node.c     about the node and the cluster
 *   control_addresses.c  about the addresses that move with smbd
 *   control_client.c   about a connection
 *   control_process.c  about the processes behind connections, here and on other nodes
 *   control_tcp.c      TCP connections of Samba's clients, and their tickles
 *   control_kept.c     those that stay on this node when their address moves
 *   control_db.c       about databases
 *   control_events.c   the journal of events, and the flight recorder
 *   control_health.c   whether one is good
 *   control_loss.c     continuing without the data of missing nodes
 *   control_hot.c      the hottest records, for cotdb top
 *   control_attach.c, control_detach.c, control_restore.c
 *                      attaching and detaching them; wiping and restoring
 *   control_seqnum.c   TDB's own sequence numbers
 *   control_commit.c   TRANS3_COMMIT
 *   control_traverse.c all records of a database
 *   control_refused.c  what cotdb does not do, and what a node refuses that does not serve
 *   control_standby.c  nodes on and off standby
 *   refusals.c         why clients were refused, for the log and the status
 *   control_late.c     answers that have to wait for the next second
 *   control_view.c     requests that wait while the view changes
 *   counters.c         statistics
 *   tunable.c          CTDB's tunables
 *
 * The handler of one of cotdb's own controls goes into the file for its subject, too: control_drain() is in
 * control_node.c. Its row in lib/control_own.def declares it and calls it, so it needs no row in control_table.c.
 * COTDB_CONTROL_STATUS has a folder of its own, daemon/engine/status/.
 */
#ifndef COTDB_CONTROL_H
#define COTDB_CONTROL_H

#include "lib/codec.h"
#include "lib/payload.h"
#include "daemon/engine/clients/client_private.h"

struct control_request {
	struct clients *clients;
	struct engine *engine;
	struct client *client; /* NULL: it comes from another node */
	uint32_t from_pnn;     /* whose client it is */
	uint32_t about_pnn;    /* the node that it is for: this one, but for control_standby.c */
	uint32_t reqid;	       /* the client's */
	uint32_t opcode, flags;
	uint64_t srvid;
	struct slice data; /* of the right size for the opcode; lent until return */
};

#define CONTROL_TEXT_SIZE 256
/* The most that an answer holds */
#define CONTROL_DATA_SIZE (1U << 20)
struct control_answer {
	struct writer data; /* goes out only with status 0 */
	char text[CONTROL_TEXT_SIZE];
	enum answer_cause cause; /* of an error; ANSWER_OTHER unless the handler names one */
};

/* A handler's status that means: control_answer_later() follows. Only for a client of this node: another node would
 * be sent this number as the answer. So where r->client is NULL a handler answers at once, if only with a refusal.
 * It never is for a control that is LOCAL in lib/control.def. */
#define CONTROL_LATER INT32_MIN
/* Returns the answer's status: 0 and above, or -1 (or -errno) with a text */
typedef int32_t (*control_handler)(struct control_request *r, struct control_answer *a);

/* NULL: we do not know this one. */
control_handler control_handler_of(uint32_t opcode);
/* Sets the answer's text; returns -1 */
int32_t control_refuse(struct control_answer *a, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The same, for a cause that Samba can meet */
int32_t control_refuse_as(struct control_answer *a, enum answer_cause cause, const char *text);
/* The same, with the reason why this node does not serve; control_refused.c */
int32_t control_refuse_inactive(const struct clients *s, struct control_answer *a);

int control_open(struct clients *s);
void control_close(struct clients *s);
/* Ends what waits for this client; sends the notifications that it has registered */
void control_client_gone(struct clients *s, struct client *cl);
/* One REQ_CONTROL from a client */
void control_request(struct client *cl, const struct packet_header *h, const struct req_control *m);
/* A malformed one, of which only the header could be read */
void control_malformed(struct client *cl, const struct packet_header *h);
/* Handles what came from other nodes */
void control_forwarded(struct clients *s);
/* Each second: time-outs */
void control_second(struct clients *s, uint64_t now_ms);
/* Fails what was forwarded to nodes that are gone */
void control_status_changed(struct clients *s);
/* The answer to a control that was CONTROL_LATER; dropped when the client is gone */
void control_answer_later(struct clients *s, uint64_t client, uint32_t reqid, int32_t status,
			  struct slice data, const char *text);
/* The same for a failure that Samba can meet. status: what other clients get. */
void control_fail_later(struct clients *s, uint64_t client, uint32_t reqid, enum answer_cause cause,
			int32_t status, const char *text);

/* control_attach.c */
int32_t control_attach(struct control_request *r, struct control_answer *a);
/* An attached database is to have this property from now on, on every node */
int32_t control_attach_property(struct control_request *r, struct control_answer *a,
				const struct core_db_info *info, uint32_t property);
void control_attach_active(struct clients *s);
void control_attach_second(struct clients *s, uint64_t now_ms);
void control_attach_client_gone(struct clients *s, uint64_t client);
void control_attach_close(struct clients *s);
/* How many wait */
size_t control_attaching(const struct clients *s);
void control_attach_each(const struct clients *s,
			 void (*f)(void *arg, uint32_t db_id, const char *name, uint64_t since_ms),
			 void *arg);

/* control_health.c: this node is active (again); a client, or 0: every one, is gone */
void control_health_active(struct clients *s);
void control_health_client_gone(struct clients *s, uint64_t client);

/* control_late.c: also at the end, to drop them all. text is borrowed until return. */
void control_late_second(struct clients *s);
void control_late(struct clients *s, uint64_t client, uint32_t reqid, int32_t status,
		  const char *text);

/* control_forward.c: to another node, without an answer: as core_forward() */
int control_tell(struct clients *s, uint32_t pnn, const struct req_control *m);
/* Asks another member whether a process exists. If an answer comes, it goes to deletions_answered(). */
void control_process_ask(struct clients *s, uint32_t pnn, uint32_t question,
			 const struct ctdb_pid_srvid *process);

/* control_db.c: reads the db id that the data begins with, and finds the database; -1 with a text */
int32_t control_db_find(struct control_request *r, struct control_answer *a,
			struct core_db_info *info);

/* control_detach.c */
void control_detach_close(struct clients *s);

/* control_hot.c: answers with that object as text, and takes it; returns the status */
struct json_object;
int32_t control_answer_json(struct control_answer *a, struct json_object *object);

/* control_restore.c */
bool control_restore_is_running(struct clients *s, uint32_t db_id);
void control_restore_message(struct clients *s, uint64_t srvid, struct slice data);
void control_restore_client_gone(struct clients *s, uint64_t client);
void control_restore_second(struct clients *s, uint64_t now_ms);
void control_restore_close(struct clients *s);

/* control_view.c. True: the request is handled again later, and must not be answered now. */
bool control_view_defer(struct client *cl, const struct packet_header *h,
			const struct req_control *m);
/* The same, for the result of a detach or a wipe. It may be called within an op. */
bool control_view_repeat(struct clients *s, uint64_t client, uint32_t reqid, int rc,
			 const char *why);

/* control_seqnum.c */
void control_seqnum_close(struct clients *s);

/* control_client.c */
void control_notify_fire(struct clients *s, struct client *cl);

/* control_process.c: whose client is gone, but not its commit; questions to another node */
void control_orphan_add(struct clients *s, const struct client *cl);
void control_orphans_free(struct clients *s);
/* Whether a process of this node lives, or its commit is unfinished. A NULL srvid matches any process with that pid. */
bool control_process_lives(struct clients *s, int32_t pid, const uint64_t *srvid);
bool control_is_about_process(uint32_t opcode);
enum process_life { PROCESS_IS_ASKED, PROCESS_IS_GONE, PROCESS_MAY_LIVE };
/* What to make of it that a question is not answered yet. The boot ids of that node: when it was
 * asked, and now (0: no member). now_ms 0: nothing is known of the time. */
enum process_life control_process_judge(struct clients *s, uint32_t pnn, uint64_t asked_boot_id,
					uint64_t boot_id, uint64_t now_ms);
/* That node has answered something */
void control_process_answered(struct clients *s, uint32_t pnn);
void control_process_close(struct clients *s);

/* control_standby.c */
/* Flags of a node in the node map, for those that it would have without Pacemaker's standby. cl: who
 * asks; NULL: a client of another node. */
uint32_t control_standby_flags(const struct engine *e, const struct client *cl, uint32_t pnn,
			       uint32_t flags);
/* Whether this node handles this control of a client's, whatever node it is for */
bool control_standby_is_here(const struct client *cl, uint32_t opcode);
/* Ends a `ctdb shutdown` of this node, which would wait for the daemon's end */
void control_shutdown_refused(const struct client *cl);
void control_standby_client_gone(struct clients *s, const struct client *cl);
void control_standby_second(struct clients *s, uint64_t now_ms);
void control_standby_close(struct clients *s);

/* control_tcp.c: the client's have ended; number i of them, NULL behind the last */
void client_tcp_gone(struct client *cl);
const struct ctdb_connection *client_tcp_at(const struct client *cl, size_t i);

#endif
