/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waits.h: what waits on this node or because of it, for what, since when, and which process has
 * it.
 *
 *   waits.c         the list: rebuilt each second; the log and `cotdb status` show it
 *   waits_find.c    what goes into it
 *   waits_samba.c   those of them that wait for one of Samba's own locks
 *   waits_report.c  what the node that keeps others waiting sends them
 */
#ifndef COTDB_WAITS_H
#define COTDB_WAITS_H

#include <json-c/json.h>
#include "daemon/engine/controls/control.h"
#include "daemon/engine/store/store_scan.h"
#include "lib/samba_record.h"

/* Shorter waits are not reported */
#define WAITS_REPORT_AFTER_MS 3000U

enum wait_kind {
	WAIT_LOCK,     /* a process has a part of a database locked */
	WAIT_RECORD,   /* the node that has the record has not reported why it keeps it */
	WAIT_VIEW,     /* this node does not serve now */
	WAIT_ATTACH,   /* a database is not there yet */
	WAIT_COMMIT,   /* members have not answered */
	WAIT_PUSH,     /* members have not stored a copy */
	WAIT_TRAVERSE, /* nodes have not sent their records */
	WAIT_RETRY,    /* a request of Samba has failed, and is tried again */
	WAIT_SAMBA,    /* a process holds one of Samba's own locks */
	WAIT_KINDS
};

enum { WAIT_NAMED = 8, WAITS_MAX = 32, WAITS_WORKERS = 64, WAIT_FILE_SIZE = 512 };
enum { SAMBA_DATABASES = 2, SAMBA_LOCKS_MAX = 16, SAMBA_KEY_MAX = 32 };

/* Waits for the same thing and the same holder share one entry */
struct wait {
	enum wait_kind kind;
	uint32_t db_id;
	uint32_t pnn; /* the holder's; CORE_UNKNOWN_PNN: it is not known */
	struct store_holder holder;
	uint32_t pnn_from;	   /* the node that the database is fetched from */
	char name[CORE_NAME_SIZE]; /* the database's */
	enum answer_cause cause;   /* WAIT_RETRY: why the oldest one has failed */
	char text[CONTROL_TEXT_SIZE];
	char file[WAIT_FILE_SIZE]; /* WAIT_SAMBA: the locked file; "": none, or unknown */

	uint64_t since_ms;     /* the oldest */
	uint64_t calls;	       /* of this node's clients */
	uint64_t processes;    /* that wait by themselves, inside libtdb or for Samba's lock */
	pid_t pid[WAIT_NAMED]; /* the first of them */
	uint32_t node[CORE_WAITERS_TOLD]; /* others that wait for this one; of a commit or a
					     traverse: that it waits for */
	size_t node_n;
	unsigned int work; /* of this daemon: bits by enum store_work */

	uint64_t logged_ms; /* how long it had lasted when it was last logged; 0: never */
	bool is_seen;
};

/* A process that was found waiting inside libtdb */
struct client_blocked {
	pid_t pid;
	enum store_work work; /* of a worker */
	struct store_blocked now;
	uint64_t since_ms;
	bool is_seen;
};

/* One of Samba's locks that a process of this node was found waiting for */
struct samba_suspect {
	uint32_t db_id;
	uint8_t key[SAMBA_KEY_MAX];
	size_t key_len;
	struct samba_process holder;
	uint64_t epoch, rsn;
	uint64_t first_ms,
	    proven_ms; /* the span in which it was seen held; 0: only a hint so far */
	uint64_t checked_ms;
};

struct waits {
	struct wait list[WAITS_MAX];
	size_t n, more; /* more: the waits that did not fit */
	LIST_HEAD(, waits_report) reported;
	size_t next_client;			     /* slot of the client to check next */
	struct client_blocked worker[WAITS_WORKERS]; /* of the daemon's own */
	size_t worker_n;
	struct store_scan scan[SAMBA_DATABASES];
	struct samba_suspect suspect[SAMBA_LOCKS_MAX];
	size_t suspect_n;
};

/* ---- waits.c ---- */

int waits_open(struct clients *s);
void waits_close(struct clients *s);
void waits_second(struct clients *s, uint64_t now_ms);
/* Finds or adds the wait with this kind, database, node and holder; NULL: the list is full */
struct wait *waits_get(struct waits *w, enum wait_kind kind, uint32_t db_id, uint32_t pnn,
		       pid_t holder, uint64_t since_ms);
void wait_add_node(struct wait *x, uint32_t pnn);
struct json_object *waits_json(struct clients *s, uint64_t now_ms);
/* How many processes wait inside libtdb */
uint64_t waits_processes(const struct clients *s);

/* ---- waits_find.c ---- */

void waits_find(struct clients *s, uint64_t now_ms);

/* ---- waits_samba.c ---- */

void waits_samba_find(struct clients *s, uint64_t now_ms);
/* A process of this node that holds a lock. h->pid is 0 if it is not the cause: it has ended, or it waits itself. */
void waits_samba_holder(struct clients *s, pid_t pid, struct store_holder *h);

/* ---- waits_report.c ---- */

/* The holder of a key that others wait for, as it is reported to them */
struct waits_holder {
	uint32_t pnn;
	struct store_holder process;
	uint8_t hops; /* how often it was passed on */
};
void waits_report_send(struct clients *s, uint32_t pnn, uint32_t db_id, struct slice key,
		       const struct waits_holder *h);
/* The holder that another node has recently reported for a key, or NULL */
const struct waits_holder *waits_reported_holder(const struct waits *w, uint32_t db_id,
						 struct slice key);
/* Asks another node for its waits_samba_holder(), and returns its last answer; NULL: there is none */
const struct waits_holder *waits_ask(struct clients *s, uint32_t pnn, pid_t pid);
/* Drops the expired reports, and calls f for the rest */
void waits_reports_each(struct clients *s, uint64_t now_ms,
			void (*f)(void *arg, uint32_t db_id, struct slice key,
				  const struct waits_holder *h),
			void *arg);
void waits_reports_free(struct waits *w);

#endif
