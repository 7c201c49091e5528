/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate_back.c: cotdb migrate --back: the persistent databases as files of `ctdb backupdb`, which `ctdb
 * restoredb` of any ctdbd since 4.9 takes. Each is read back, and compared with what is served. A database that cannot
 * be saved does not stop the others, since it may be the reason for going back.
 *
 * ctdbd's recovery takes a persistent database from the node that has the highest sequence number
 * (collect_highseqnum_db_send() in ctdb/server/ctdb_recovery_helper.c). A node that was off during the restore has its
 * file from before cotdb, with a number from which cotdb did not continue. So the number here is the time, which no
 * count of commits has reached.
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
#include "daemon/common/directory.h"
#include "lib/cotdb.h"
#include "lib/fd.h"
#include "lib/shell_word.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/json_print.h"
#include "tools/common/progress.h"
#include "tools/cotdb/db/backup_write.h"
#include "tools/cotdb/db/source.h"

#define BACK_MS 600000U /* timeout for all databases together */

/* ---- the file ---- */

struct file {
	struct tool *t;
	const struct content *c;
	uint64_t seqnum, done_bytes, all_bytes;
	int fd;
};

static uint64_t seqnum_make(const struct content *c)
{
	struct timespec now;
	uint64_t ms;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	ms = (uint64_t)now.tv_sec * 1000U + (uint64_t)now.tv_nsec / 1000000U;
	return c->seqnum > ms ? c->seqnum : ms;
}

static int file_each(void *arg, backup_record_fn *record, void *record_arg)
{
	const struct file *f = arg;
	struct cotdb_record r = { .key = { CONTENT_SEQUENCE, sizeof(CONTENT_SEQUENCE) },
				  .rsn = 1,
				  .data = &f->seqnum,
				  .len_bytes = sizeof(f->seqnum) };
	int rc = record(record_arg, &r);

	for (size_t i = 0; i < f->c->n && rc == 0; i++) {
		const struct content_record *one = &f->c->record[i];

		r.key = (struct cotdb_key){ one->key.p, one->key.len };
		r.data = one->value.p;
		r.len_bytes = one->value.len;
		rc = record(record_arg, &r);
	}
	return rc;
}

static int file_begin(void *arg, uint64_t len_bytes)
{
	((struct file *)arg)->all_bytes = len_bytes;
	return 0;
}

static int file_put(void *arg, const void *p, size_t len)
{
	struct file *f = arg;

	f->done_bytes += len;
	progress_show(f->t, "saving", f->c->database, f->done_bytes, f->all_bytes);
	return fd_write(f->fd, p, len);
}

/* The file has been synced when this returns 0 */
static int file_write(struct file *f, const char *path)
{
	const struct backup_write w = { f->c->database, (uint64_t)time(NULL),
					file_each,	file_begin,
					file_put,	f };
	int rc;

	f->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600); /* it holds passwords */
	if (f->fd < 0)
		return -errno;
	rc = backup_write(&w);
	if (rc == 0 && fsync(f->fd) != 0)
		rc = -errno;
	if (close(f->fd) != 0 && rc == 0)
		rc = -errno;
	if (rc != 0)
		(void)unlink(path);
	return rc;
}

/* ---- the command ---- */

struct back {
	struct tool *t;
	const char *directory;
	struct json_object *status, *databases, *failed;
	int code; /* exit code of the first failure */
};

static int content_write(struct back *b, const struct content *c)
{
	char path[4096], why[256] = "the records differ";
	struct content written = { .n = 0 };
	struct content_difference d;
	struct json_object *object;
	struct file file = { .t = b->t, .c = c, .seqnum = seqnum_make(c) };
	int rc;

	if (strlen(c->database) >= BACKUP_NAME_SIZE ||
	    (size_t)snprintf(path, sizeof(path), "%s/%s.bak", b->directory, c->database) >=
		sizeof(path))
		return tool_fail(b->t, TOOL_EXIT_FAILED,
				 "%s: the name is too long for a ctdb backup", c->database);
	rc = file_write(&file, path);
	if (rc == -EEXIST)
		return tool_fail(b->t, TOOL_EXIT_FAILED,
				 "%s already exists, and was not overwritten: use a new directory",
				 path);
	if (rc != 0)
		return tool_fail(b->t, TOOL_EXIT_FAILED, "%s: %s", path, strerror(-rc));
	progress_show(b->t, "verifying", c->database, 0, 0);
	rc = content_of_file(&written, path, why, sizeof(why));
	d = content_difference(c, &written);
	if (rc != 0 || d.only_a + d.only_b + d.other > 0 || written.seqnum != file.seqnum)
		rc = -EIO;
	content_free(&written);
	progress_clear();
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
	progress_show(b->t, "reading", database, 0, 0);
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

/* Writes one database, and reports it if it does not end up in the directory */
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
	char why[100];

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
	puts("Start ctdbd, keep smbd and winbindd stopped on all nodes, and run this on one node:");
	print_line(stdout, "    for file in %s/*.bak; do ctdb restoredb \"$file\" || break; done",
		   shell_path(b->directory).text);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int migrate_back(struct tool *t, const char *directory)
{
	struct back b = { .t = t, .directory = directory };
	int code, rc;

	if (*directory == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "--back needs a directory for the files");
	tool_default_timeout(t, BACK_MS);
	code = ask_status_or_fail(t, &b.status);
	if (code != 0)
		return code;
	b.databases = json_object_new_array();
	b.failed = json_object_new_array();
	rc = folder_make(b.directory, 0700);
	if (rc != 0)
		code = tool_fail(t, TOOL_EXIT_FAILED, "%s: %s", b.directory, strerror(-rc));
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
