/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * hot.c: the hottest records of the cluster. Each node reports those that move to it most often, and the sum is how
 * often a record moves.
 *
 * A file's path is in its record of locking.tdb, but only while somebody has the file open. `net tdb locking` would
 * move the record once more, and often find it empty. So the engines are asked for their copies (PEEK), again and again
 * until one has the path. It is remembered for as long as the record is hot.
 *
 * A file that is open only for moments is rarely caught so. But libtdb writes a shorter value over the longer one
 * (its tdb_update_hash()), so the path of the last open is still behind the end of the record.
 */
#include "top.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/hex.h"
#include "lib/monotonic.h"
#include "lib/payload.h"
#include "lib/protocol.h"
#include "lib/samba_record.h"

#define RECORDS_MAX   10
#define PEEK_MS	      300U
#define ADVISED_MOVES 10 /* per second; two busy nodes that take turns make about 20 */
#define KEY_BYTES     256
#define COPY_BYTES    (32U << 10)

void key_add(json *to, struct slice key)
{
	size_t len = key.len - (key.len > 0 && key.p[key.len - 1] == '\0'), plain = 0;
	char *hex = hex_encode(key);

	add_text(to, "key", hex);
	free(hex);
	while (plain < len && key.p[plain] >= ' ' && key.p[plain] <= '~')
		plain++;
	if (len > 0 && plain == len)
		json_object_object_add(to, "key_text",
				       json_object_new_string_len((const char *)key.p, (int)len));
}

/* ---- paths ---- */

/* locking.tdb and brlock.tdb have the file's id as their key (source3/locking/share_mode_lock.c,
 * source3/locking/brlock.c) */
static bool record_is_of_file(json *record)
{
	const char *db = field_text(record, "database", "");

	return (strcmp(db, "locking.tdb") == 0 || strcmp(db, "brlock.tdb") == 0) &&
	       strlen(field_text(record, "key", "")) == 2 * SAMBA_FILE_ID_BYTES;
}

/* Sets a file's path in its records of both databases */
static void path_set(json *records, json *record, const struct samba_file *file)
{
	FOR_EACH_IN (one, records) {
		if (!record_is_of_file(one) ||
		    !json_object_equal(field(one, "key"), field(record, "key")))
			continue;
		add_text(one, "directory", file->directory);
		add_text(one, "path", file->path);
	}
}

/* The result is lent until the next call */
static bool copy_file(json *copy, struct samba_file *file)
{
	static uint8_t data[COPY_BYTES];
	struct slice body = hex_decode(field_text(copy, "data", ""), data, sizeof(data));
	struct slice behind =
	    hex_decode(field_text(copy, "behind", ""), data + body.len, sizeof(data) - body.len);
	struct samba_lock lock;

	return (samba_lock_parse((uint32_t)field_number(copy, "flags", 0), body, &lock) == 0 &&
		samba_file_parse(lock.data, file) == 0) ||
	       samba_file_search(slice_of(data, body.len + behind.len),
				 field_number(copy, "room", 0), file) == 0;
}

/* Takes the path from the newest copy that has one */
static bool path_take(json *records, json *record, const struct node_answers *copies)
{
	uint64_t newest = 0;

	for (const struct node_answer *one = copies->of; one < copies->of + copies->n; one++) {
		struct samba_file file;

		if (field_number(one->answer, "rsn", 0) <= newest || !copy_file(one->answer, &file))
			continue;
		newest = field_number(one->answer, "rsn", 0);
		path_set(records, record, &file);
	}
	return newest != 0;
}

/* Asks only the nodes that the record moves to: another one's copy may be of an earlier file with that inode */
static bool path_ask(struct top *t, json *record, uint64_t deadline_ms)
{
	json *db = database_find(t->now.status, "name", "locking.tdb");
	uint8_t key[SAMBA_FILE_ID_BYTES], data[128];
	struct writer w = writer_of(data, sizeof(data));
	struct ctdb_key_data k = { .db_id =
				       (uint32_t)strtoul(field_text(db, "db_id", ""), NULL, 16) };
	struct node_answers copies;
	bool is_found;

	if (db == NULL || t->is_peek_late || !record_is_of_file(record))
		return false;
	k.key = hex_decode(field_text(record, "key", ""), key, sizeof(key));
	ctdb_key_data_encode(&w, &k);
	ask_nodes(t->h, record,
		  &(struct cotdb_control){
		      .opcode = COTDB_CONTROL_PEEK, .data = data, .len_bytes = w.len },
		  deadline_ms, &copies);
	for (size_t i = 0; i < copies.n; i++)
		t->is_peek_late |= copies.of[i].answer == NULL;
	is_found = path_take(t->records, record, &copies);
	node_answers_free(&copies);
	return is_found;
}

bool hot_poll(struct top *t)
{
	size_t n = t->records != NULL ? json_object_array_length(t->records) : 0;

	for (size_t i = 0; i < n; i++) {
		json *record = list_at(t->records, t->next_peek++ % n);

		if (record_is_of_file(record) && field(record, "path") == NULL)
			return path_ask(t, record, monotonic_ms() + PEEK_MS);
	}
	return false;
}

/* ---- the list ---- */

static json *record_find(json *records, json *like)
{
	FOR_EACH_IN (one, records)
		if (json_object_equal(field(one, "key"), field(like, "key")) &&
		    json_object_equal(field(one, "db_id"), field(like, "db_id")))
			return one;
	return NULL;
}

static json *record_new(const struct top *t, json *records, json *reported)
{
	const char *db_id = field_text(reported, "db_id", "");
	json *to = list_add_object(records), *before = record_find(t->records, reported);
	uint8_t bytes[KEY_BYTES];
	struct slice key = hex_decode(field_text(reported, "key", ""), bytes, sizeof(bytes));

	add_text(to, "database",
		 field_text(database_find(t->now.status, "db_id", db_id), "name", db_id));
	add_text(to, "db_id", db_id);
	key_add(to, key);
	if (field_number(reported, "key_bytes", 0) > key.len)
		add_bool(to, "is_key_cut", true);
	if (record_is_of_file(to))
		add_number(to, "inode", samba_file_inode(key));
	if (field(before, "path") != NULL) {
		add_text(to, "directory", field_text(before, "directory", ""));
		add_text(to, "path", field_text(before, "path", ""));
	}
	(void)add_list(to, "nodes");
	(void)add_list(to, "processes");
	return to;
}

static void record_merge(const struct top *t, json *records, const struct node_answer *from,
			 json *reported)
{
	uint64_t moves = field_number(reported, "moves_per_second", 0);
	json *to = record_find(records, reported), *node;

	if (to == NULL)
		to = record_new(t, records, reported);
	add_number(to, "moves_per_second", field_number(to, "moves_per_second", 0) + moves);
	node = list_add_object(field(to, "nodes"));
	add_text(node, "name", from->name);
	add_number(node, "pnn", from->pnn);
	add_text(node, "state", field_text(from->node, "state", ""));
	add_number(node, "moves_per_second", moves);
	FOR_EACH_IN (process, field(reported, "processes")) {
		if (!json_object_is_type(process, json_type_object))
			continue;
		add_number(process, "pnn", from->pnn);
		json_object_array_add(field(to, "processes"), json_object_get(process));
	}
}

static int record_compare(const void *a, const void *b)
{
	uint64_t x = field_number(*(json *const *)a, "moves_per_second", 0);
	uint64_t y = field_number(*(json *const *)b, "moves_per_second", 0);

	return (x < y) - (x > y);
}

void hot_sample(struct top *t, unsigned int wait_ms)
{
	json *records = json_object_new_array();
	struct node_answers a;
	uint64_t deadline_ms;

	ask_nodes(t->h, t->now.status,
		  &(struct cotdb_control){ .opcode = COTDB_CONTROL_HOT_RECORDS },
		  monotonic_ms() + wait_ms, &a);
	for (size_t i = 0; i < a.n; i++)
		FOR_EACH_IN (one, field(a.of[i].answer, "records"))
			record_merge(t, records, &a.of[i], one);
	node_answers_free(&a);

	json_object_array_sort(records, record_compare);
	if (json_object_array_length(records) > RECORDS_MAX)
		json_object_array_del_idx(records, RECORDS_MAX,
					  json_object_array_length(records) - RECORDS_MAX);
	json_object_put(t->records);
	t->records = records;
	t->is_peek_late = false;
	deadline_ms = monotonic_ms() + PEEK_MS;
	FOR_EACH_IN (one, records) /* also those with a path: the file may have been renamed */
		(void)path_ask(t, one, deadline_ms);
}

/* ---- the report ---- */

/* vfs_fileid(8) has nolock_paths since Samba 4.17 */
static void advice_add(json *advice, json *record)
{
	if (field_number(record, "moves_per_second", 0) < ADVISED_MOVES)
		return;
	list_add_text(advice,
		      "Connect the clients that use it to one node: then it does not move.");
	if (!record_is_of_file(record))
		return;
	if (strcmp(field_text(record, "path", ""), ".") == 0)
		list_add_text(advice, "It is the root of a share. cotdb check says whether "
				      "fileid:nolock_paths = . is safe there (root-clustered).");
	else
		list_add_text(advice,
			      "If nobody writes to it, list it in fileid:nolock_paths. Nodes then "
			      "ignore each other's locks on it: see vfs_fileid(8).");
}

void hot_report(struct top *t, json *report)
{
	json *records = add_list(report, "records");

	FOR_EACH_IN (record, t->records) {
		json *users = add_list(record, "users"), *clients = add_list(record, "clients");
		json *processes = field(record, "processes");

		names_add_users(t, processes);
		names_add_share(t, record, processes);
		FOR_EACH_IN (process, processes) {
			FOR_EACH_IN (user, field(process, "users"))
				list_add_text(users, "%s", json_object_get_string(user));
			if (field(process, "client") != NULL)
				list_add_text(clients, "%s", field_text(process, "client", ""));
		}
		json_object_array_add(records, json_object_get(record));
	}
	advice_add(add_list(report, "advice"), list_at(records, 0));
}
