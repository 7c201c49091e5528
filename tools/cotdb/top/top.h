/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * top.h: what `cotdb top` knows about the cluster, and its parts.
 *
 *   top.c           takes samples, lets the others work in between, and makes the report
 *   rates.c         requests, moves and latencies between two samples
 *   hot.c           the hottest records of all nodes, and the files that they belong to
 *   locks.c         holders and waiters of Samba's own locks
 *   names.c         users and shares, from Samba's tools
 *   poller.c        whatever may be slow, in a child process
 *   text.c          the report as text
 *   screen.c        the terminal
 */
#ifndef COTDB_TOP_H
#define COTDB_TOP_H

#include <stdio.h>
#include "poller.h"
#include "lib/json_add.h"
#include "lib/slice.h"
#include "lib/status/field.h"
#include "tools/common/ask_nodes.h"

#define TOP_INTERVAL_MS 1000U
#define TOP_POLL_MS	25U

/* The status of all nodes at one time */
struct sample {
	json *status; /* this node's; NULL: there is no sample */
	struct node_answers nodes;
	uint64_t at_ms;
};

enum name_source { NAMES_USERS, NAMES_CONNECTED, NAMES_CONFIGURED, NAME_SOURCES };
struct names {
	struct poller poller;
	json *index; /* sets of names (objects), by process or directory; NULL: not read */
	uint64_t read_ms;
	unsigned int rereads; /* before they were stale */
	bool is_wanted, has_failed;
};

enum { LOCK_DATABASES = 2 };
struct locks {
	struct poller poller;
	json *found; /* by the last search; NULL: none has ended */
};

struct top {
	struct tool *tool;
	struct cotdb *h; /* NULL: not connected */
	struct sample before, now;
	json *records;	  /* hot.c */
	size_t next_peek; /* index into records */
	bool is_peek_late;
	struct names names[NAME_SOURCES];
	struct locks locks[LOCK_DATABASES];
};

/* ---- top.c ---- */

/* Takes a sample, waiting wait_ms for this node and again for the others. Returns 0, or -errno if this node's engine
 * does not answer. */
int top_sample(struct top *t, unsigned int wait_ms);
/* Called between samples, every TOP_POLL_MS. True: the report would have news. */
bool top_poll(struct top *t);
/* Whether a child process is at work */
bool top_is_busy(const struct top *t);
/* The report, as top.c describes it. The caller puts it. */
json *top_report(struct top *t);
void top_free(struct top *t);
/* The element of "databases" in a status whose member has that text; NULL: there is none */
json *database_find(json *status, const char *member, const char *text);

/* ---- rates.c ---- */

/* Adds "nodes" and "databases" */
void rates_report(const struct top *t, json *report);

/* ---- hot.c ---- */

void hot_sample(struct top *t, unsigned int wait_ms);
bool hot_poll(struct top *t);
/* Adds "records" and "advice" */
void hot_report(struct top *t, json *report);
/* Adds "key", and "key_text" if it is a text */
void key_add(json *to, struct slice key);

/* ---- locks.c ---- */

bool locks_poll(struct top *t);
void locks_report(struct top *t, json *waits, json *notes);

/* ---- names.c ---- */

/* These functions use the names that are known. The next names_poll() looks up the missing ones. */
/* Adds "node" and "users" to each of a list of processes, which have "pnn" and "pid" */
void names_add_users(struct top *t, json *processes);
/* Adds "share" to a record with a "directory", which these processes use */
void names_add_share(struct top *t, json *record, json *processes);
bool names_poll(struct top *t);
void names_report(const struct top *t, json *notes);

/* ---- text.c ---- */

/* Prints the report within that many columns and rows; 0: no limit */
void top_text(json *report, FILE *out, unsigned int columns, unsigned int rows);

/* ---- lists ---- */

/* A new, empty object at the end of a list; lent */
static inline json *list_add_object(json *list)
{
	json *element = json_object_new_object();

	json_object_array_add(list, element);
	return element;
}

/* Appends the text, unless the list already has it */
void list_add_text(json *list, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
