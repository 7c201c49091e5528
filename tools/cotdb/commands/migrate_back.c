/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate_back.c: cotdb migrate --back: the persistent databases as files of `ctdb backupdb`, which `ctdb
 * restoredb` of any ctdbd since 4.9 takes. Each is read back, and compared with what is served. One that cannot be
 * saved does not keep the others: who goes back may do so because of it.
 *
 * ctdbd's recovery takes a persistent database from the node that has the highest sequence number
 * (collect_highseqnum_db_send() in ctdb/server/ctdb_recovery_helper.c). A node that was off during the restore has the
 * file of before cotdb, with a number that cotdb did not go on from. So the number here is the time, which no count of
 * commits has reached.
 */
#include "commands.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "tools/cotdb/ask.h"
#include "tools/common/clean.h"
#include "daemon/common/folder.h"
#include "tools/cotdb/db/source.h"
#include "lib/status/field.h"
#include "tools/common/json_print.h"
#include "lib/cotdb.h"
#include "lib/fd.h"
#include "lib/jenkins.h"
#include "lib/payload.h"
#include "tools/common/quote.h"

#define SEQUENCE	 "__db_sequence_number__" /* with its NUL */
#define VERSION		 3U			  /* of the format, which content.c describes */
#define HEADER_SIZE	 104U
#define NAME_SIZE	 64U
#define BUFFER_HEAD_SIZE 16U
#define BUFFER_MOST	 1000000U /* bytes: RecBufferSizeLimit, as ctdb backupdb does */
#define BACK_MS		 600000U  /* for all of them */

/* ---- the file ---- */

struct backup {
	const struct content *c;
	uint64_t seqnum;
	size_t next; /* 0: the sequence number; then records from 0 */
	uint64_t buffers;
};

static uint64_t seqnum_make(const struct content *c)
{
	struct timespec now;
	uint64_t ms;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	ms = (uint64_t)now.tv_sec * 1000U + (uint64_t)now.tv_nsec / 1000000U;
	return c->seqnum > ms ? c->seqnum : ms;
}

/* A record as ctdbd stores it; the value's memory is room */
static struct ctdb_rec_data record(const struct backup *b, size_t i, uint8_t *room, size_t size)
{
	const struct content *c = b->c;
	struct slice key = slice_of(SEQUENCE, sizeof(SEQUENCE)),
		     value = slice_of(&b->seqnum, sizeof(b->seqnum));
	struct ctdb_record_header header = { .rsn = 1 };
	struct writer w = writer_of(room, size);

	if (i > 0) {
		key = c->record[i - 1].key;
		value = c->record[i - 1].value;
	}
	ctdb_record_header_encode(&w, &header);
	writer_bytes(&w, value.p, value.len);
	return (struct ctdb_rec_data){ .key = key, .data = slice_of(room, w.len) };
}

static size_t value_most(const struct content *c)
{
	size_t most = sizeof(c->seqnum);

	for (size_t i = 0; i < c->n; i++)
		if (c->record[i].value.len > most)
			most = c->record[i].value.len;
	return most + CTDB_RECORD_HEADER_SIZE;
}

/* One buffer of records */
static void buffer_encode(struct backup *b, struct writer *w, uint8_t *room, size_t size)
{
	size_t head = w->len, begin;
	uint32_t count = 0;
	struct writer patch;

	writer_zero(w, BUFFER_HEAD_SIZE);
	begin = w->len;
	while (b->next <= b->c->n && !w->failed) {
		struct ctdb_rec_data r = record(b, b->next, room, size);

		if (count > 0 && w->len - begin + ctdb_rec_data_size(&r) > BUFFER_MOST)
			break;
		ctdb_rec_data_encode(w, &r);
		b->next++;
		count++;
	}
	if (w->failed)
		return;
	patch = writer_of(w->p + head, BUFFER_HEAD_SIZE);
	writer_u32(&patch, jenkins_db_id(b->c->database));
	writer_u32(&patch, count);
	writer_u64(&patch, w->len - begin);
	b->buffers++;
}

/* The whole file; the caller's to free() */
static uint8_t *backup_encode(const struct content *c, uint64_t seqnum, size_t *len)
{
	struct backup b = { .c = c, .seqnum = seqnum };
	size_t most = value_most(c), size = HEADER_SIZE + 2 * BUFFER_HEAD_SIZE;
	uint8_t *room = malloc(most), *file;
	struct writer w, head;

	if (room == NULL)
		abort();
	for (size_t i = 0; i <= c->n; i++) {
		struct ctdb_rec_data r = record(&b, i, room, most);

		size += ctdb_rec_data_size(&r) + BUFFER_HEAD_SIZE; /* at most one buffer each */
	}
	file = malloc(size);
	if (file == NULL)
		abort();
	w = writer_of(file, size);
	writer_zero(&w, HEADER_SIZE);
	while (b.next <= c->n && !w.failed)
		buffer_encode(&b, &w, room, most);
	head = writer_of(file, HEADER_SIZE);
	writer_u64(&head, VERSION);
	writer_u64(&head, (uint64_t)time(NULL));
	writer_u64(&head, CTDB_DB_PERSISTENT);
	writer_u64(&head, b.buffers);
	writer_u64(&head, c->n + 1);
	writer_bytes(&head, c->database, strlen(c->database) + 1);
	free(room);
	if (w.failed)
		abort(); /* the size was counted above */
	*len = w.len;
	return file;
}

/* On the disk when this returns 0 */
static int file_write(const char *path, const uint8_t *p, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), /* passwords */
	    rc = fd < 0 ? -errno : fd_write(fd, p, len);

	if (rc == 0 && fsync(fd) != 0)
		rc = -errno;
	if (fd >= 0 && close(fd) != 0 && rc == 0)
		rc = -errno;
	if (rc != 0 && fd >= 0)
		(void)unlink(path);
	return rc;
}

/* ---- the command ---- */

struct back {
	struct tool *t;
	const char *folder;
	struct json_object *status, *databases, *failed;
	int code; /* of the first one that failed */
};

static int content_write(struct back *b, const struct content *c)
{
	char path[4096], why[256] = "the records differ";
	struct content written = { .n = 0 };
	struct content_difference d;
	struct json_object *object;
	uint64_t seqnum = seqnum_make(c);
	uint8_t *file;
	size_t len;
	int rc;

	if (strlen(c->database) >= NAME_SIZE ||
	    (size_t)snprintf(path, sizeof(path), "%s/%s.bak", b->folder, c->database) >=
		sizeof(path))
		return tool_fail(b->t, TOOL_EXIT_FAILED,
				 "%s: the name is too long for a ctdb backup", c->database);
	file = backup_encode(c, seqnum, &len);
	rc = file_write(path, file, len);
	free(file);
	if (rc == -EEXIST)
		return tool_fail(b->t, TOOL_EXIT_FAILED,
				 "%s already exists, and was not overwritten: use a new directory",
				 path);
	if (rc != 0)
		return tool_fail(b->t, TOOL_EXIT_FAILED, "%s: %s", path, strerror(-rc));
	rc = content_of_file(&written, path, why, sizeof(why));
	d = content_difference(c, &written);
	if (rc != 0 || d.only_a + d.only_b + d.other > 0 || written.seqnum != seqnum)
		rc = -EIO;
	content_free(&written);
	if (rc != 0)
		return tool_fail(b->t, TOOL_EXIT_FAILED, "verification of %s failed: %s", path,
				 why);
	object = json_object_new_object();
	json_object_object_add(object, "name", json_object_new_string(c->database));
	json_object_object_add(object, "file", json_object_new_string(path));
	json_object_object_add(object, "records", json_object_new_uint64(c->n));
	json_object_array_add(b->databases, object);
	if (!b->t->is_json)
		print_line(stdout, "%s: %zu records written and verified", path, c->n);
	return 0;
}

static int database_write(struct back *b, const char *database)
{
	struct content c = { .n = 0 };
	struct cotdb *h = NULL;
	int rc = ask_connect(b->t, &h), code;

	if (rc != 0)
		return ask_failed(b->t, rc);
	code = db_served(b->t, h, b->status, database, &c);
	cotdb_close(h);
	(void)snprintf(c.database, sizeof(c.database), "%s", database);
	if (code == 0 && c.is_partial)
		code = tool_fail(b->t, TOOL_EXIT_FAILED,
				 "%s is only partly restored: run the interrupted restore again",
				 database);
	if (code == 0)
		code = content_write(b, &c);
	content_free(&c);
	return code;
}

/* What is told of one that is not in the folder */
static void database_try(struct back *b, const char *database)
{
	struct tool_failure failure = { .code = 0 };
	struct json_object *object;
	int code;

	b->t->failure = &failure;
	code = database_write(b, database);
	b->t->failure = NULL;
	if (code == 0)
		return;
	if (b->code == 0)
		b->code = code;
	object = json_object_new_object();
	json_object_object_add(object, "name", json_object_new_string(database));
	json_object_object_add(object, "why", json_object_new_string(failure.text));
	json_object_array_add(b->databases, object);
	json_object_array_add(b->failed, json_object_new_string(database));
	if (!b->t->is_json)
		print_line(stdout, "%s was not saved: %s", database, failure.text);
}

static int back_end(struct back *b)
{
	struct json_object *answer;
	size_t failed = json_object_array_length(b->failed);
	char why[100], *folder;

	(void)snprintf(why, sizeof(why), "%zu of %zu databases were not saved", failed,
		       json_object_array_length(b->databases));
	if (b->t->is_json) {
		answer = json_object_new_object();
		if (failed > 0)
			json_object_object_add(answer, "error", json_outcome(b->code, why));
		json_object_object_add(answer, "databases", json_object_get(b->databases));
		json_object_object_add(answer, "failed", json_object_get(b->failed));
		return tool_print_json(b->t, answer, (enum tool_exit)b->code);
	}
	if (failed > 0)
		return tool_fail(b->t, (enum tool_exit)b->code, "%s", why);
	folder = migrate_quote(b->folder);
	puts("Start ctdbd, keep smbd and winbindd stopped on all nodes, and run this on one node:");
	print_line(stdout, "    for file in %s/*.bak; do ctdb restoredb \"$file\" || break; done",
		   folder);
	free(folder);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int migrate_back(struct tool *t, const char *folder)
{
	struct back b = { .t = t, .folder = folder };
	int code, rc;

	if (*folder == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "--back needs a directory for the files");
	tool_default_timeout(t, BACK_MS);
	code = ask_status_or_fail(t, &b.status);
	if (code != 0)
		return code;
	b.databases = json_object_new_array();
	b.failed = json_object_new_array();
	rc = folder_make(b.folder, 0700);
	if (rc != 0)
		code = tool_fail(t, TOOL_EXIT_FAILED, "%s: %s", b.folder, strerror(-rc));
	for (size_t i = 0; i < field_count(b.status, "databases") && code == 0; i++) {
		struct json_object *database = field_at(b.status, "databases", i);

		if (strcmp(field_text(database, "type", ""), "persistent") == 0)
			database_try(&b, field_text(database, "name", ""));
	}
	if (code == 0 &&
	    field_number(b.status, "databases_count", 0) > field_count(b.status, "databases"))
		code = tool_fail(t, TOOL_EXIT_FAILED,
				 "the cluster has more databases than cotdb status lists: save the "
				 "others with ctdb backupdb");
	if (code == 0)
		code = back_end(&b);
	json_object_put(b.databases);
	json_object_put(b.failed);
	json_object_put(b.status);
	return code;
}
