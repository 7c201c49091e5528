/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * db_backup.c: cotdb db backup: all persistent databases, and smb.conf, in one file (db/archive.h).
 *
 * It is all or nothing. A file that lacked a database would look like a backup, and would in time push out the last
 * ones that have it. Each database is a snapshot of its own: Samba has no transaction that spans two.
 *
 * A configuration file that cannot be read is only reported. Samba runs without it too, and it may be on a filesystem
 * that only another node has mounted.
 */
#include "commands.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>
#include "lib/samba/smb_conf.h"
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/progress.h"
#include "tools/common/text_list.h"
#include "tools/cotdb/db/backup_target.h"
#include "tools/cotdb/db/samba_files.h"
#include "tools/cotdb/db/snapshot.h"
#include "tools/cotdb/db/source.h"
#include "tools/cotdb/output/table.h"

#define KEEP_MAX  100000U
#define CONFIG_MS 10000U

struct run {
	struct tool *t;
	json *status, *removed;
	struct backup_target target;
	struct archive archive, verified;
	struct samba_files configs;
	char **name; /* of the databases */
	size_t name_n;
};

/* ---- which databases ---- */

/* The daemon opens the files NAME.tdb.PNN when it starts (store_find_persistent()). It does not know a file that was
 * copied there later, or has another name, until a client attaches it. In the latter case, a history file shows that it
 * is a database. */
static void file_check(struct run *r, DIR *dir, const char *file)
{
	char *suffix = text_format(".%s", field_text(r->status, "node.pnn", "?"));
	char *history = text_format("%s.history", file), *name = text_copy(file);
	size_t len = strlen(file) > strlen(suffix) ? strlen(file) - strlen(suffix) : 0;

	name[len] = '\0';
	if (len > 0 && file[0] != '.' && strcmp(file + len, suffix) == 0 &&
	    db_in_status(r->status, name) == NULL &&
	    (db_is_tdb_name(name) || faccessat(dirfd(dir), history, F_OK, 0) == 0))
		text_list_add(&r->name, &r->name_n, "%s", name);
	free(name);
	free(history);
	free(suffix);
}

static int files_check(struct run *r)
{
	const char *path = field_text(r->status, "persistent_dir", r->t->persistent_dir);
	DIR *dir = opendir(path);
	const struct dirent *d;
	int error;

	while (dir != NULL && (errno = 0, d = readdir(dir)) != NULL)
		file_check(r, dir, d->d_name);
	error = errno;
	if (dir != NULL)
		(void)closedir(dir);
	if (error == 0)
		return 0;
	return tool_fail(r->t, TOOL_EXIT_FAILED, "cannot read %s: %s", path, strerror(error));
}

static int name_order(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static int databases_find(struct run *r)
{
	int code;

	if (field_number(r->status, "databases_count", 0) > field_count(r->status, "databases"))
		return tool_fail(
		    r->t, TOOL_EXIT_FAILED,
		    "the cluster has more databases than cotdb status lists: save them "
		    "with ctdb backupdb");
	for (size_t i = 0; i < field_count(r->status, "databases"); i++) {
		json *db = field_at(r->status, "databases", i);
		const char *name = field_text(db, "name", "");

		if (strcmp(field_text(db, "type", ""), "persistent") != 0)
			continue;
		if (db_is_lost(r->status, name))
			return tool_fail(
			    r->t, TOOL_EXIT_FAILED,
			    "no backup was written, because %s is not served: no active "
			    "node has a good replica; see cotdb status. Meanwhile, ctdb "
			    "backupdb can save the other databases",
			    name);
		text_list_add(&r->name, &r->name_n, "%s", name);
	}
	code = files_check(r);
	if (code != 0)
		return code;
	if (r->name_n == 0)
		return tool_fail(
		    r->t, TOOL_EXIT_FAILED,
		    "no backup was written: the cluster has no persistent database yet");
	qsort(r->name, r->name_n, sizeof(*r->name), name_order);
	return 0;
}

/* ---- Samba's configuration ---- */

/* Asks for the node's published facts, which include the parameter config of smbd's resource. The caller puts the
 * result; NULL: no answer. */
static json *serving_ask(struct tool *t)
{
	struct cotdb_control question = { .opcode = COTDB_CONTROL_SERVING };
	struct cotdb_reply reply;
	struct cotdb *h = NULL;
	json *serving = NULL;

	if (ask_connect(t, &h) != 0)
		return NULL;
	question.pnn = cotdb_pnn(h);
	if (cotdb_control(h, &question, &reply) == 0 && reply.len_bytes > 0) {
		char *text = text_format("%.*s", (int)reply.len_bytes, (const char *)reply.data);

		serving = json_tokener_parse(text);
		free(text);
	}
	cotdb_close(h);
	return serving;
}

static void configs_read(struct run *r)
{
	json *serving = serving_ask(r->t);
	unsigned int half_ms = tool_left_ms(r->t) / 2;

	samba_files_read(&r->configs, field_text(serving, "config.path", SMB_CONF_PATH),
			 half_ms < CONFIG_MS ? half_ms : CONFIG_MS);
	json_object_put(serving);
}

static json *unsaved_json(const struct samba_files *configs)
{
	json *list = json_object_new_array();

	for (size_t i = 0; i < configs->n; i++) {
		json *one = configs->file[i].why != NULL ? json_object_new_object() : NULL;

		if (one == NULL)
			continue;
		add_text(one, "path", configs->file[i].path);
		add_text(one, "why", configs->file[i].why);
		json_object_array_add(list, one);
	}
	return list;
}

/* ---- writing ---- */

static int write_fail(struct run *r, int error)
{
	return tool_fail(r->t, TOOL_EXIT_FAILED, "cannot write %s: %s", r->target.path,
			 strerror(-error));
}

/* A node leaves the cluster when a filesystem of its daemon fills up, and comes back only with twice what it needs
 * (daemon/common/space.h) */
static int space_check(struct run *r, uint64_t len_bytes)
{
	struct stat target, its;
	struct statvfs fs;

	if (fstat(r->target.fd, &target) != 0 || fstatvfs(r->target.fd, &fs) != 0)
		return write_fail(r, -errno);
	for (size_t i = 0; i < field_count(r->status, "space"); i++) {
		json *space = field_at(r->status, "space", i);
		const char *directory = field_text(space, "folder", "");

		if (stat(directory, &its) == 0 && its.st_dev == target.st_dev &&
		    (uint64_t)fs.f_bavail * fs.f_frsize <
			len_bytes + 2 * field_number(space, "needed_bytes", 0))
			return tool_fail(
			    r->t, TOOL_EXIT_FAILED,
			    "no backup was written, because it would leave the daemon too "
			    "little space in %s: free some, or use another filesystem",
			    directory);
	}
	return 0;
}

static int snapshot_copy(struct run *r, struct snapshot *s, struct archive_member *m)
{
	int rc = archive_member_begin(&r->archive, m, s->len_bytes);
	uint8_t part[1U << 16];

	for (uint64_t done = 0; done < s->len_bytes && rc == 0;) {
		size_t len = s->len_bytes - done < sizeof(part) ? (size_t)(s->len_bytes - done)
								: sizeof(part);
		int code = snapshot_read(s, part, len);

		if (code != 0)
			return code;
		rc = archive_member_put(&r->archive, part, len);
		done += len;
		progress_show(r->t, "saving", m->database, done, s->len_bytes);
	}
	if (rc == 0)
		rc = archive_member_end(&r->archive, m);
	return rc == 0 ? snapshot_finish(s) : write_fail(r, rc);
}

static int database_write(struct run *r, struct archive_member *m)
{
	struct snapshot s;
	int code;

	progress_show(r->t, "saving", m->database, 0, 1);
	code = snapshot_open(&s, r->t, m->database, r->archive.time_s);
	if (code == 0)
		code = space_check(r, s.len_bytes);
	if (code == 0)
		code = snapshot_copy(r, &s, m);
	snapshot_close(&s);
	return code;
}

static int databases_write(struct run *r)
{
	struct archive *a = &r->archive;
	int rc = 0;

	a->fd = r->target.fd;
	for (size_t i = 0; i < r->name_n && rc == 0; i++)
		rc = archive_add(a, r->name[i]);
	for (size_t i = 0; i < r->configs.n && rc == 0; i++) {
		const struct samba_file *f = &r->configs.file[i];

		rc = f->why == NULL ? archive_add_config(a, f->path, f->data, f->len_bytes) : 0;
	}
	if (rc == 0)
		rc = archive_write_begin(a);
	for (size_t i = 0; i < a->n && rc == 0; i++) {
		int code = database_write(r, &a->member[i]);

		if (code != 0)
			return code;
	}
	if (rc == 0)
		rc = archive_write_end(a);
	progress_show(r->t, "syncing", "the backup", 0, 0);
	if (rc == 0 && fsync(a->fd) != 0)
		rc = -errno;
	return rc == 0 ? 0 : write_fail(r, rc);
}

/* Reads the backup as a restore would, from the disk and not from the cache */
static int backup_verify(struct run *r)
{
	(void)posix_fadvise(r->target.fd, 0, 0, POSIX_FADV_DONTNEED);
	r->verified.fd = r->target.fd;
	return db_archive_verify(r->t, &r->verified, r->target.path);
}

/* ---- the command ---- */

static int backup_print_json(const struct run *r, uint64_t bytes)
{
	json *answer = db_archive_json(&r->verified, r->target.path);
	json *list = json_object_new_array();

	add_number(answer, "bytes", bytes);
	for (size_t i = 0; i < r->verified.n; i++) {
		json *one = json_object_new_object();

		add_text(one, "database", r->verified.member[i].database);
		add_number(one, "records", r->verified.member[i].records);
		add_number(one, "bytes", r->verified.member[i].len_bytes);
		json_object_array_add(list, one);
	}
	json_object_object_add(answer, "databases", list);
	json_object_object_add(answer, "not_saved", unsaved_json(&r->configs));
	json_object_object_add(answer, "removed", json_object_get(r->removed));
	return tool_print_json(r->t, answer, TOOL_EXIT_OK);
}

static int backup_print(const struct run *r)
{
	struct stat st = { .st_size = 0 };
	struct table table;

	(void)fstat(r->target.fd, &st);
	if (r->t->is_json)
		return backup_print_json(r, (uint64_t)st.st_size);
	table_init(&table, 3);
	table_add(&table, "DATABASE");
	table_add(&table, "RECORDS");
	table_add(&table, "BYTES");
	for (size_t i = 0; i < r->verified.n; i++) {
		table_add(&table, r->verified.member[i].database);
		table_addf(&table, "%" PRIu64, r->verified.member[i].records);
		table_addf(&table, "%" PRIu64, r->verified.member[i].len_bytes);
	}
	table_print(&table, stdout, "");
	for (const struct samba_file *f = r->configs.file; f < r->configs.file + r->configs.n;
	     f++) {
		if (f->why == NULL)
			print_line(stdout, "saved %s", f->path);
		else
			print_line(stdout, "%s was NOT saved: %s", f->path, f->why);
	}
	print_line(stdout, "%s is written and verified. It contains passwords and keys.",
		   r->target.path);
	for (size_t i = 0; i < json_object_array_length(r->removed); i++)
		print_line(stdout, "removed %s",
			   json_object_get_string(json_object_array_get_idx(r->removed, i)));
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* *keep is 0 if all backups are to be kept */
static int arguments_read(struct tool *t, size_t *keep)
{
	const char *text = t->option[TOOL_OPTION_keep];

	*keep =
	    text != NULL && text[strspn(text, "0123456789")] == '\0' ? strtoul(text, NULL, 10) : 0;
	if (*t->operands.word[0] == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "the file name is empty");
	if (text != NULL && (*keep == 0 || *keep > KEEP_MAX))
		return tool_fail(t, TOOL_EXIT_USAGE, "--keep needs a number from 1 to %u",
				 KEEP_MAX);
	if (text != NULL && !backup_target_is_dir(t->operands.word[0]))
		return tool_fail(
		    t, TOOL_EXIT_USAGE,
		    "--keep needs a directory; to create one, end its name with a slash");
	return 0;
}

/* Backups without smb.conf must not push out those that have it */
static int old_ones_remove(struct run *r, size_t keep)
{
	if (!samba_files_is_conf_unread(&r->configs))
		return backup_target_prune(&r->target, r->t, keep, r->removed);
	print_line(stderr, "cotdb: no old backup was removed, because %s could not be saved: %s",
		   r->configs.file[0].path, r->configs.file[0].why);
	return 0;
}

static int backup_run(struct run *r, size_t keep)
{
	int code = ask_status_or_fail(r->t, &r->status);

	if (code != 0)
		return code;
	if (!field_bool(r->status, "is_active", false))
		return tool_fail(r->t, TOOL_EXIT_NOT_ACTIVE,
				 "no backup was written, because this node is not active and its "
				 "databases may be outdated: %s",
				 field_text(r->status, "sentence", "see cotdb status"));
	r->archive.time_s = (uint64_t)time(NULL);
	(void)snprintf(r->archive.node, sizeof(r->archive.node), "%s",
		       field_text(r->status, "node.name", field_text(r->status, "node.pnn", "")));
	code = databases_find(r);
	if (code == 0)
		configs_read(r); /* first: a child that hangs would keep the target open */
	if (code == 0)
		code = backup_target_open(&r->target, r->t, r->t->operands.word[0], r->archive.node,
					  r->archive.time_s);
	if (code == 0)
		code = databases_write(r);
	if (code == 0)
		code = backup_verify(r);
	if (code == 0)
		code = backup_target_commit(&r->target, r->t);
	if (code == 0 && keep > 0)
		code = old_ones_remove(r, keep);
	return code == 0 ? backup_print(r) : code;
}

int command_db_backup(struct tool *t)
{
	struct run r = { .t = t, .target = { .fd = -1 } };
	size_t keep;
	int code = arguments_read(t, &keep);

	if (code != 0)
		return code;
	tool_default_timeout(t, DB_ARCHIVE_MS);
	r.removed = json_object_new_array();
	code = backup_run(&r, keep);
	backup_target_close(&r.target);
	archive_free(&r.archive);
	archive_free(&r.verified);
	samba_files_free(&r.configs);
	text_list_free(r.name, r.name_n);
	json_object_put(r.removed);
	json_object_put(r.status);
	return code;
}
