/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * locks.c: who holds Samba's own locks, and who waits for them. These are the contents of records in g_lock.tdb and
 * locking.tdb, of which the daemon reports only those that hold up others for seconds (waits_samba.c). So a child process
 * traverses each database, which moves no record.
 *
 * Most locks are held for microseconds. If the child finds any, it searches again a little later, and reports those
 * that have not changed. It gives up on a database with many records, whose traverse would be a load of its own.
 */
#include "top.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "tools/common/ask_records.h"

#define RECORDS_MAX   20000U
#define LOCKS_MAX     32U
#define PROCESSES_MAX 8U
#define KEY_BYTES     256U
#define TRAVERSE_MS   1500U
#define LASTING_MS    300
#define ALIVE_MS      300
#define LARGE_REST_MS 60000U /* ending a traverse early costs each node a worker process */

static const char *const database[LOCK_DATABASES] = { "g_lock.tdb", "locking.tdb" };

struct search {
	const char *socket;
	uint32_t db_id;
	bool has_files;
	const struct node_answers *nodes;
	struct cotdb *h;
	size_t n_records;
	bool has_unknown;   /* a record's format */
	json *before, *now; /* locks, by their key and state */
};

/* ---- in the child ---- */

static void process_add(json *list, const struct samba_process *p)
{
	json *to = list_add_object(list);

	add_number(to, "pnn", p->pnn);
	add_number(to, "pid", (uint64_t)p->pid);
	add_number(to, "unique_id", p->unique_id);
}

static json *lock_json(const struct search *s, struct slice key, struct samba_lock *lock)
{
	json *to = json_object_new_object();
	json *holders = add_list(to, "holders"), *waiters = add_list(to, "waiters");
	struct samba_process p;
	struct samba_file file;
	size_t n = 0;

	key_add(to, slice_of(key.p, key.len < KEY_BYTES ? key.len : KEY_BYTES));
	if (lock->exclusive.pid != 0)
		process_add(holders, &lock->exclusive);
	while (json_object_array_length(holders) < PROCESSES_MAX &&
	       samba_holder_next(&lock->shared, &p))
		process_add(holders, &p);
	while (samba_waiter_next(&lock->waiters, &p))
		if (n++ < PROCESSES_MAX)
			process_add(waiters, &p);
	add_number(to, "more_waiters", n - json_object_array_length(waiters));
	if (s->has_files)
		add_number(to, "inode", samba_file_inode(key));
	if (s->has_files && samba_file_parse(lock->data, &file) == 0) {
		add_text(to, "directory", file.directory);
		add_text(to, "path", file.path);
	}
	return to;
}

static void record_check(struct search *s, struct slice key, uint32_t flags, struct slice data)
{
	/* One smbd_cleanupd holds it, and those of all other nodes wait for ever (source3/smbd/smbd_cleanupd.c) */
	static const char cleanupd[] = "cleanupd";
	struct samba_process first;
	struct samba_lock lock;
	struct cursor waiters;
	char state[3 * KEY_BYTES];
	json *found;

	if (samba_key_is_marker(key) || slice_equal(key, slice_of(cleanupd, sizeof(cleanupd))))
		return;
	if (samba_lock_parse(flags, data, &lock) != 0) {
		s->has_unknown = true;
		return;
	}
	waiters = lock.waiters;
	if (!samba_waiter_next(&waiters, &first)) {
		first = lock.exclusive;
		first.instance = lock.epoch;
	}
	if (first.pid == 0)
		return;
	found = lock_json(s, key, &lock);
	snprintf(state, sizeof(state), "%s %llx %llx", field_text(found, "key", ""),
		 (unsigned long long)first.unique_id, (unsigned long long)first.instance);
	if (s->before == NULL || json_object_object_get(s->before, state) != NULL)
		json_object_object_add(s->now, state, found);
	else
		json_object_put(found);
}

static int record_take(void *search, struct slice key, uint32_t flags, struct slice data)
{
	struct search *s = search;

	record_check(s, key, flags, data);
	return ++s->n_records < RECORDS_MAX ? 0 : -E2BIG;
}

/* Collects the locks in a new s->now. Returns 0; -E2BIG if the database has too many records; or another -errno. What
 * was found until then counts. */
static int database_search(struct search *s)
{
	s->before = s->now;
	s->now = json_object_new_object();
	s->n_records = 0;
	return ask_records(s->socket, s->db_id, ASK_ALL_NODES, monotonic_ms() + TRAVERSE_MS,
			   record_take, s);
}

/* A question about a lost node's process would use up the time for which the engine lets smbd wait for the fencing
 * (control_process.c) */
static bool node_answers(const struct search *s, uint32_t pnn)
{
	for (size_t i = 0; i < s->nodes->n; i++)
		if (s->nodes->of[i].pnn == pnn)
			return s->nodes->of[i].answer != NULL;
	return false;
}

/* Samba leaves dead processes in a record until somebody needs the lock. If a node does not say, they count as alive. */
static void processes_drop_dead(struct search *s, json *list)
{
	for (size_t i = json_object_array_length(list); i-- > 0;) {
		json *one = list_at(list, i);
		struct samba_process p = { .pid = (int32_t)field_number(one, "pid", 0),
					   .pnn = (uint32_t)field_number(one, "pnn", 0),
					   .unique_id = field_number(one, "unique_id", 0) };
		int exists =
		    s->h != NULL && node_answers(s, p.pnn) ? ask_process_exists(s->h, &p) : 1;

		json_object_object_del(one, "unique_id");
		if (exists < 0) {
			cotdb_close(s->h);
			s->h = NULL;
		} else if (p.pnn >= CTDB_MAX_NODES || exists == 0) {
			json_object_array_del_idx(list, i, 1);
		}
	}
}

/* Prints { "locks": [ ... ], "error": 0, "has_unknown": false }. Its memory goes with the process. */
static int search_run(const void *arg)
{
	struct search s = *(const struct search *)arg;
	json *to = json_object_new_object(), *locks = add_list(to, "locks");
	int rc = database_search(&s);

	if (json_object_object_length(s.now) > 0) {
		(void)poll(NULL, 0, LASTING_MS);
		rc = database_search(&s);
	}
	if (json_object_object_length(s.now) > 0 && cotdb_connect(&s.h, s.socket, ALIVE_MS) != 0)
		s.h = NULL;
	json_object_object_foreach (s.now, state, lock) {
		(void)state;
		processes_drop_dead(&s, field(lock, "holders"));
		processes_drop_dead(&s, field(lock, "waiters"));
		if (field_count(lock, "holders") + field_count(lock, "waiters") > 0)
			json_object_array_add(locks, json_object_get(lock));
		if (json_object_array_length(locks) == LOCKS_MAX)
			break;
	}
	add_number(to, "error", (uint64_t)-rc);
	add_bool(to, "has_unknown", s.has_unknown);
	return puts(json_object_to_json_string(to)) < 0;
}

/* ---- in the command ---- */

bool locks_poll(struct top *t)
{
	bool has_news = false;

	for (size_t i = 0; i < LOCK_DATABASES; i++) {
		struct locks *l = &t->locks[i];
		json *db;
		char *text;

		if (poller_has_ended(&l->poller, &text)) {
			json_object_put(l->found);
			l->found = json_tokener_parse(text != NULL ? text : "{ \"error\": 1 }");
			free(text);
			if (field_number(l->found, "error", 0) == E2BIG)
				l->poller.next_ms = monotonic_ms() + LARGE_REST_MS;
			has_news = true;
		} else if (poller_is_due(&l->poller) &&
			   field_bool(t->now.status, "is_active", false) &&
			   (db = database_find(t->now.status, "name", database[i])) != NULL) {
			struct search s = {
				.socket = t->tool->client_socket,
				.db_id = (uint32_t)strtoul(field_text(db, "db_id", ""), NULL, 16),
				.has_files = strcmp(database[i], "locking.tdb") == 0,
				.nodes = &t->now.nodes,
			};

			poller_start(&l->poller, search_run, &s);
		}
	}
	return has_news;
}

static void lock_report(struct top *t, json *lock, const char *db)
{
	/* db_ctdb_transaction_start(), source3/lib/dbwrap/dbwrap_ctdb.c */
	static const char transaction[] = "transaction_db_";
	const char *key = field_text(lock, "key_text", "");

	add_text(lock, "kind", "g_lock");
	add_text(lock, "database", db);
	if (strncmp(key, transaction, strlen(transaction)) == 0) {
		key += strlen(transaction);
		add_text(lock, "transaction",
			 field_text(database_find(t->now.status, "db_id", key), "name", key));
	}
	names_add_users(t, field(lock, "holders"));
	names_add_users(t, field(lock, "waiters"));
	names_add_share(t, lock, field(lock, "waiters"));
}

void locks_report(struct top *t, json *waits, json *notes)
{
	if (!field_bool(t->now.status, "is_active", false)) {
		list_add_text(
		    notes, field(t->now.status, "doubt") != NULL
			       ? "Samba's own locks are not shown: a lost node is not fenced yet."
			       : "Samba's own locks are not shown: this node is not active.");
		return;
	}
	for (size_t i = 0; i < LOCK_DATABASES; i++) {
		uint64_t error = field_number(t->locks[i].found, "error", 0);
		FOR_EACH_IN (lock, field(t->locks[i].found, "locks")) {
			lock_report(t, lock, database[i]);
			json_object_array_add(waits, json_object_get(lock));
		}
		if (field_bool(t->locks[i].found, "has_unknown", false))
			list_add_text(
			    notes,
			    "Some locks are not shown: a record of %s has an unknown format.",
			    database[i]);
		if (error == E2BIG)
			list_add_text(notes, "Only %u records of %s were searched for locks.",
				      RECORDS_MAX, database[i]);
		else if (error != 0)
			list_add_text(
			    notes,
			    "Not all of %s was searched for locks: a node or a process is slow.",
			    database[i]);
	}
}
