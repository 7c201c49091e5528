/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * top.c: the samples of `cotdb top`, and its report, which is what --json prints:
 *
 *  { "interval_ms": 1000 (between the two samples; 0: there is only one, and no LOAD),
 *    "records": [ { "database": "locking.tdb", "db_id": "0x7132c184", RECORD, "moves_per_second": 2700,
 *                   "nodes": [ { "name": "node1", "pnn": 0, "moves_per_second": 900 }, ... ],
 *                   "processes": [ { PROCESS, "program": "smbd", "client": "192.0.2.77" (null: none) }, ... ],
 *                   "users": [ "alice", ... ], "clients": [ "192.0.2.77", ... ] }, ... (hottest first) ],
 *    "advice": [ "a sentence", ... ],
 *    "waits": [ { "node": "node1", and an element of "waiting.list" in its status },
 *               { "kind": "g_lock", "database": "g_lock.tdb", RECORD, "transaction": "passdb.tdb" (if it locks one),
 *                 "holders": [ { PROCESS }, ... ], "waiters": [ { PROCESS }, ... ], "more_waiters": 0 }, ... ],
 *    "nodes": [ { "name": "node1", "pnn": 0, "state": "active" (as in the status) | "no-answer", LOAD,
 *                 "databases": [ as below, for this node ] }, ... ],
 *    "databases": [ { "name": "locking.tdb", "db_id": "0x7132c184", LOAD }, ... (those in use, busiest first) ],
 *    "notes": [ "what is missing, and why", ... ] }
 *
 *  RECORD   "key": "hexadecimal", "key_text": "...", "inode": 12, "directory": "/clusterfs/share", "path": "a/b.txt",
 *           "share": "data", "is_key_cut": true; all but the key only where they are known
 *  PROCESS  "node": "node1", "pnn": 0, "pid": 300, "users": [ "alice", ... ]
 *  LOAD     "calls_per_second", "received_per_second", "given_per_second", "commits_per_second",
 *           "call_latency" and "commit_latency": { "mean_us": 90, "p99_us": 250 (its bucket's limit) } (if there were any)
 */
#include "top.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "tools/common/ask.h"
#include "tools/common/text_list.h"

static bool list_has_text(json *list, const char *text)
{
	FOR_EACH_IN (one, list)
		if (strcmp(json_object_get_string(one), text) == 0)
			return true;
	return false;
}

void list_add_text(json *list, const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	if (!list_has_text(list, text))
		json_object_array_add(list, json_object_new_string(text));
	free(text);
}

json *database_find(json *status, const char *member, const char *text)
{
	json *list = field(status, "databases");

	FOR_EACH_IN (db, list)
		if (strcmp(field_text(db, member, ""), text) == 0)
			return db;
	return NULL;
}

static void sample_free(struct sample *s)
{
	node_answers_free(&s->nodes);
	json_object_put(s->status);
	s->status = NULL;
}

int top_sample(struct top *t, unsigned int wait_ms)
{
	struct cotdb_control c = { .opcode = COTDB_CONTROL_STATUS };
	int rc = t->h != NULL ? 0 : ask_connect(t->tool, &t->h);

	sample_free(&t->before);
	t->before = t->now;
	t->now = (struct sample){ 0 };
	if (rc == 0) {
		cotdb_set_timeout(t->h, (int)tool_left_ms(t->tool));
		rc = status_ask(t->h, cotdb_pnn(t->h), &t->now.status);
	}
	if (rc != 0) {
		cotdb_close(t->h);
		t->h = NULL;
		return rc;
	}
	t->now.at_ms = monotonic_ms();
	ask_nodes(t->h, t->now.status, &c, t->now.at_ms + wait_ms, &t->now.nodes);
	hot_sample(t, wait_ms);
	return 0;
}

bool top_poll(struct top *t)
{
	bool has_news = t->h != NULL && hot_poll(t);

	has_news |= names_poll(t);
	has_news |= locks_poll(t);
	return has_news;
}

bool top_is_busy(const struct top *t)
{
	bool is_busy = false;

	for (size_t i = 0; i < NAME_SOURCES; i++)
		is_busy |= t->names[i].poller.run.job != NULL;
	for (size_t i = 0; i < LOCK_DATABASES; i++)
		is_busy |= t->locks[i].poller.run.job != NULL && t->locks[i].found == NULL;
	return is_busy;
}

static void node_report(const struct node_answer *node, json *waits)
{
	FOR_EACH_IN (wait, field(node->answer, "waiting.list")) {
		if (!json_object_is_type(wait, json_type_object))
			continue;
		add_text(wait, "node", node->name);
		json_object_array_add(waits, json_object_get(wait));
	}
}

json *top_report(struct top *t)
{
	json *to = json_object_new_object(), *waits, *notes;

	add_number(to, "interval_ms", ms_since(t->now.at_ms, t->before.at_ms));
	hot_report(t, to);
	waits = add_list(to, "waits");
	rates_report(t, to);
	notes = add_list(to, "notes");
	for (size_t i = 0; i < t->now.nodes.n; i++)
		node_report(&t->now.nodes.of[i], waits);
	locks_report(t, waits, notes);
	names_report(t, notes);
	return to;
}

void top_free(struct top *t)
{
	for (size_t i = 0; i < NAME_SOURCES; i++) {
		poller_cancel(&t->names[i].poller);
		json_object_put(t->names[i].index);
	}
	for (size_t i = 0; i < LOCK_DATABASES; i++) {
		poller_cancel(&t->locks[i].poller);
		json_object_put(t->locks[i].found);
	}
	json_object_put(t->records);
	sample_free(&t->before);
	sample_free(&t->now);
	cotdb_close(t->h);
}
