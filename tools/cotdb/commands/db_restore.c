/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * db_restore.c: cotdb db restore: restores a saved file or a backup on all nodes, in one commit for each database.
 *
 * A database that is served is changed by one transaction, as Samba does it: its processes wait
 * meanwhile, and no commit of theirs is lost. The previous records are first written to a saved file. If no node has a
 * good file of a database, nobody is using it: the daemon then replaces all its records, and saves the damaged files.
 */
#include "commands.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <tdb.h>
#include <unistd.h>
#include "daemon/common/saved_file.h"
#include "daemon/common/space.h"
#include "daemon/common/state_file.h"
#include "daemon/common/tdb_rc.h"
#include "daemon/files/save.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/progress.h"
#include "db_restore.h"
#include "tools/cotdb/db/restore_commit.h"
#include "tools/cotdb/events/ask_events.h"
#include "tools/cotdb/db/restore_lost.h"
#include "tools/cotdb/db/restore_plan.h"
#include "tools/cotdb/db/each.h"
#include "lib/status/field.h"
#include "lib/client.h"
#include "lib/jenkins.h"
#include "lib/json_add.h"
#include "lib/payload.h"

#define RESTORE_MS     60000U			  /* all nodes write to their disks */
#define RECORDS_LIMIT  (SPACE_FILE_LIMIT / 7 * 6) /* a file grows in steps of a tenth */
#define RECORDS_A_HASH 5
#define RELATED_MAX    4 /* passdb.tdb, and those of three idmap backends */

struct restore {
	struct tool *t;
	struct db_args args;
	const struct db_source *source;
	struct content served, related[RELATED_MAX];
	struct plan plan;
	struct cotdb *h;
	char kept[SAVE_PATH_SIZE]; /* saved file with the previous records; "": none */
	bool
	    has_begun; /* a lost database is served again, but only begun_n of its records are back */
	size_t begun_n;
	uint64_t missing_commits; /* see lost_commits() */
	char mark[8192];	  /* for CONTENT_PARTIAL */
	bool is_repeat;		  /* the database has that mark */
};

static bool is_of_all(const struct restore *r)
{
	return !r->args.is_missing && r->args.only_n == 0;
}

/* ---- the copy of what is there ---- */

static int copy_record(void *arg, const struct cotdb_record *r)
{
	struct ctdb_record_header header = { .rsn = r->rsn,
					     .dmaster = r->dmaster,
					     .flags = r->flags };
	uint8_t head[CTDB_RECORD_HEADER_SIZE];
	struct writer w = writer_of(head, sizeof(head));
	TDB_DATA key = { (unsigned char *)(uintptr_t)r->key.p, r->key.len_bytes };
	TDB_DATA value[2] = { { head, sizeof(head) },
			      { (unsigned char *)(uintptr_t)r->data, r->len_bytes } };

	ctdb_record_header_encode(&w, &header);
	return tdb_storev(arg, key, value, r->len_bytes > 0 ? 2 : 1, TDB_INSERT) == 0 ? 0
										      : tdb_rc(arg);
}

/* Writes the saved file under a temporary name until it is complete, and syncs it. Only one restore of a database
 * writes at a time, so an existing file of that name was left by a restore that was killed. */
static int copy_write(struct restore *r, struct cotdb_db *db, const char *path)
{
	char part[4200];
	struct tdb_context *tdb;
	int rc;

	(void)snprintf(part, sizeof(part), "%.4180s.part", path);
	(void)unlink(part);
	tdb = tdb_open(part, (int)(r->served.n / RECORDS_A_HASH) + 131, TDB_NOSYNC,
		       O_RDWR | O_CREAT | O_EXCL, 0600);
	if (tdb == NULL)
		return errno != 0 ? -errno : -EIO;
	errno = 0;
	rc = tdb_transaction_start(tdb) == 0 ? cotdb_each(db, copy_record, tdb) : tdb_rc(tdb);
	if (rc == 0 && tdb_transaction_commit(tdb) != 0)
		rc = tdb_rc(tdb);
	/* The admin who restores already knows about this file */
	if (rc == 0 && fchmod(tdb_fd(tdb), S_IRUSR) != 0)
		rc = -errno;
	if (rc == 0 && fsync(tdb_fd(tdb)) != 0) /* libtdb would ignore a failure of its last sync */
		rc = -errno;
	(void)tdb_close(tdb);
	if (rc == 0)
		rc = save_by_rename(part, path, SAVE_REPLACED, r->kept);
	if (rc != 0)
		(void)unlink(part);
	return rc;
}

/* Returns 0, or the exit code of the reported error */
static int copy_keep(struct restore *r, struct cotdb_db *db)
{
	const char *path =
	    field_text(db_in_status(r->source->status, r->source->content.database), "path", NULL);
	int rc;

	if (r->served.n == r->begun_n)
		return 0;
	progress_show(r->t, "saving the live", r->source->content.database, 0, 0);
	rc = path != NULL ? copy_write(r, db, path) : -ENOENT;
	if (rc == 0)
		return 0;
	r->kept[0] = '\0';
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "nothing was changed: cannot save the current records first: %s",
			 strerror(-rc));
}

/* ---- a database that is served ---- */

/* Removes the saved file after a commit that has not happened. It only duplicates the live database, unless somebody
 * else has changed that. */
static void copy_drop(const struct restore *r, struct cotdb_db *db)
{
	struct content now = { .n = 0 };

	if (content_of_db(&now, db) == 0) {
		struct content_difference d = content_difference(&r->served, &now);

		if (d.only_a == 0 && d.only_b == 0 && d.other == 0)
			(void)unlink(r->kept);
	}
	content_free(&now);
}

static void restore_progress(void *arg, size_t done)
{
	const struct restore *r = arg;

	if (progress_is_shown(r->t))
		progress_show(r->t, "restoring", r->source->content.database, done, r->plan.n);
	else if (!r->t->is_json)
		print_line(stderr, "%s: %zu of %zu changes are on all nodes",
			   r->source->content.database, done, r->plan.n);
}

/* A merge is finished by the same merge, so its mark has its options. With the path alone, it takes a restore of all
 * records: that is the mark of a merge which finds another restore unfinished. */
static void mark_make(struct restore *r)
{
	size_t len = (size_t)snprintf(r->mark, sizeof(r->mark), "%s%s", r->source->path,
				      r->args.is_missing ? " --missing" : "");

	for (int i = 0; i < r->args.only_n && len < sizeof(r->mark); i++)
		len += (size_t)snprintf(r->mark + len, sizeof(r->mark) - len, " --only %s",
					r->args.only[i]);
	r->is_repeat = r->served.is_partial &&
		       r->served.partial_hash == jenkins_hash(slice_of(r->mark, strlen(r->mark)));
	if (r->served.is_partial && !r->is_repeat)
		r->mark[strlen(r->source->path)] = '\0';
}

static int commit(struct restore *r, struct cotdb_db *db, struct cotdb_transaction *t)
{
	struct restore_commit c = { .transaction = t,
				    .source = r->mark,
				    .is_partial = r->served.is_partial,
				    .makes_whole = is_of_all(r),
				    .is_repeat = r->is_repeat,
				    .progress = restore_progress,
				    .arg = r };
	char why[600];
	int rc;

	progress_show(r->t, "restoring", r->source->content.database, 0, r->plan.n);
	rc = restore_commit(&c, &r->plan);
	if (rc == 0) {
		progress_show(r->t, "restoring", r->source->content.database, 1, 1);
		if (!r->plan.wipes) /* the daemon has noted that by itself */
			events_report_restored(r->h, r->source->content.database);
		return 0;
	}
	if (rc == -EREMOTEIO && c.reply.text != NULL)
		(void)snprintf(why, sizeof(why), "%.*s",
			       (int)(c.reply.text_len < 512 ? c.reply.text_len : 512),
			       c.reply.text);
	else
		(void)snprintf(why, sizeof(why), "%s",
			       rc == -EMSGSIZE ? "a record is too large for a commit"
					       : strerror(-rc));
	if (c.done > 0 || r->has_begun)
		return tool_fail(
		    r->t, TOOL_EXIT_FAILED,
		    "%s is only partly restored: %zu of %zu changes are on all nodes; "
		    "error: %s; run the restore again to finish it%s%s",
		    r->source->content.database, r->begun_n + c.done, r->begun_n + r->plan.n, why,
		    r->kept[0] != '\0' ? "; the previous records are saved in " : "", r->kept);
	if (!c.is_unknown) {
		copy_drop(r, db);
		return tool_fail(r->t, TOOL_EXIT_FAILED, "nothing was changed: %s", why);
	}
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "the result is unknown, because the daemon did not confirm the commit "
			 "(%s): check with cotdb db diff%s%s",
			 why, r->kept[0] != '\0' ? "; the previous records are saved in " : "",
			 r->kept);
}

/* The records may be those of an earlier restore whose floor has not risen yet, so that a crash would undo it. Any
 * commit waits for that floor. */
static int commit_unchanged(struct restore *r, struct cotdb_transaction *t)
{
	struct cotdb_reply reply;
	int rc = client_transaction_send(t, &reply);

	if (rc == 0)
		return 0;
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "%s has these records already, but the daemon did not confirm that they "
			 "are durable (%s); see cotdb health",
			 r->source->content.database, strerror(-rc));
}

/* A database that is above the limit already may stay as large as it is */
static int limit_check(struct restore *r, const char *database, uint64_t bytes, uint64_t bytes_now)
{
	if (bytes <= RECORDS_LIMIT || bytes <= bytes_now)
		return 0;
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "nothing was changed: the records of %s would take %" PRIu64 " MiB, and "
			 "the limit is %llu MiB",
			 database, bytes >> 20, RECORDS_LIMIT >> 20);
}

static int size_check(struct restore *r)
{
	return limit_check(r, r->source->content.database, r->plan.bytes, r->plan.bytes_now);
}

/* Checks the size for a new database, before it is created */
static int size_check_new(struct restore *r)
{
	const struct content nothing = { .n = 0 };

	plan_make(&r->plan, &r->args, &r->source->content, &nothing);
	return size_check(r);
}

/* Whether the file belongs into a database that has, or should have, that kind */
static int kind_check(struct restore *r, enum db_kind kind)
{
	const struct db_source *s = r->source;

	if (r->args.is_import || !kind_is_known(kind) || s->kind == kind || s->kind == KIND_BLANK ||
	    (s->kind == KIND_UNKNOWN && !s->is_name_guessed))
		return 0;
	return tool_fail(
	    r->t, TOOL_EXIT_FAILED,
	    "nothing was changed: %s holds %s, but %s is for %s; name its database with --database",
	    s->path, kind_text(s->kind), s->content.database, kind_text(kind));
}

static int restore_served(struct restore *r)
{
	const char *database = r->source->content.database;
	struct cotdb_transaction *t = NULL;
	struct cotdb_db *db = NULL;
	int rc = cotdb_attach(r->h, database, COTDB_DB_PERSISTENT, &db), code;

	if (rc == -EREMOTEIO)
		return tool_fail(r->t, TOOL_EXIT_FAILED,
				 "the daemon does not serve %s; see cotdb status", database);
	if (rc == 0)
		rc = cotdb_transaction_begin(db, &t);
	if (rc == -EBUSY)
		return tool_fail(r->t, TOOL_EXIT_TIMEOUT,
				 "nothing was changed: another transaction on %s is still running; "
				 "if its process has died, release the lock with: net g_lock do "
				 "transaction_db_0x%08x 10000 true",
				 database, cotdb_db_id(db));
	if (rc == 0)
		rc = content_of_db(&r->served, db);
	if (rc != 0) {
		cotdb_transaction_end(t);
		return tool_fail_errno(r->t, rc, database);
	}
	plan_free(&r->plan);
	plan_make(&r->plan, &r->args, &r->source->content, &r->served);
	code = db_verify(r->t, db,
			 database); /* the plan relies on it, and a wipe sends it to all nodes */
	if (code == 0 && kind_expected(database) == KIND_UNKNOWN)
		code = kind_check(r, kind_of(&r->served));
	if (code == 0 && r->plan.refusal != NULL)
		code =
		    tool_fail(r->t, TOOL_EXIT_FAILED, "nothing was changed: %s", r->plan.refusal);
	if (code == 0)
		code = size_check(r);
	mark_make(r);
	if (r->plan.n > 0 || r->is_repeat || (r->served.is_partial && is_of_all(r))) {
		if (code == 0)
			code = copy_keep(r, db);
		if (code == 0)
			code = commit(r, db, t);
	} else if (code == 0 && r->served.seqnum > 0) {
		code = commit_unchanged(r, t);
	}
	cotdb_transaction_end(t);
	return code;
}

/* ---- one that no node has a good file of ---- */

/* Whether a database in that state can take this restore; 0, or the exit code of the reported error */
static int state_check(struct restore *r, const char *database)
{
	struct json_object *status = r->source->status;

	if (db_state(status, database) == NULL)
		return 0; /* a database that nobody has attached yet is created */
	if (!db_is_lost(status, database) || db_is_awaited(status, database))
		return db_is_served(r->t, status, database);
	if (is_of_all(r))
		return 0;
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "no node has a good replica of %s: restore all of it, without --missing "
			 "and --only",
			 database);
}

static int restore_lost(struct restore *r)
{
	int code = lost_check(r->t, r->h, &r->args, r->source, &r->missing_commits);

	if (code == 0)
		code = size_check_new(r);
	if (code != 0)
		return code;
	if (r->plan.bytes <= RESTORE_COMMIT_BYTES)
		return lost_replace(r->t, r->h, &r->source->content);
	code = lost_begin(r->t, r->h, r->source, &r->plan);
	if (code != 0)
		return code;
	r->has_begun = true;
	r->begun_n = r->plan.first_n;
	code = restore_served(r); /* it is served now */
	r->plan.added += r->begun_n;
	return code;
}

/* ---- the command ---- */

static void restore_text(const struct restore *r)
{
	const char *database = r->source->content.database;
	const struct plan *p = &r->plan;

	print_line(stdout, "%s: %zu record%s added, %zu replaced, %zu deleted, on all nodes",
		   database, p->added, p->added == 1 ? "" : "s", p->replaced, p->deleted);
	if (r->missing_commits > 0)
		print_line(stdout, "%s: the file lacks %" PRIu64 " later commit%s%s", database,
			   r->missing_commits, r->missing_commits == 1 ? "" : "s",
			   p->kind == KIND_PASSDB ? "; old passwords and deleted users may work "
						    "again, and a RID may be given out twice"
			   : kind_is_idmap(p->kind)
			       ? "; an id that owns files may be given out again"
			       : "");
	for (size_t i = 0; i < p->skipped_n; i++)
		print_line(stdout, "not restored: %s", p->skipped[i]);
	if (p->leaves_empty)
		puts("Empty records remain, and winbindd cannot map their SIDs: the commit that "
		     "removes them was "
		     "too large. Restore again when all nodes run this release and have enough "
		     "free space. Above 250 MiB that does not help: see cotdb(8).");
	if (p->mappings_kept > 0)
		printf("%zu newer mappings were kept, so that nobody else gets their ids.\n",
		       p->mappings_kept);
	if (p->counters_kept > 0)
		puts("The next free id was not lowered, so that no id is given out twice.");
	if ((kind_is_idmap(p->kind) || p->kind == KIND_GROUPS) && p->n > 0)
		puts("Samba caches id mappings: run net cache flush on every node.");
	if (r->kept[0] != '\0')
		print_line(stdout, "The previous records are saved in %s", r->kept);
	if (p->keeps_account)
		puts("The machine account was kept, because its password is newer than the file's; "
		     "--only 'SECRETS/*' restores the old one.");
	/* net ads testjoin also passes with the previous password, with which no ticket can be read */
	if (p->kind == KIND_SECRETS && (p->n > 0 || p->keeps_account))
		puts("In a domain, check the machine account while winbindd "
		     "runs: wbinfo --check-secret");
}

static void restore_json(const struct restore *r, struct json_object *answer)
{
	struct json_object *skipped = json_object_new_array();
	const struct plan *p = &r->plan;

	add_text(answer, "database", r->source->content.database);
	add_number(answer, "added", p->added);
	add_number(answer, "replaced", p->replaced);
	add_number(answer, "deleted", p->deleted);
	add_number(answer, "missing_commits", r->missing_commits);
	add_number(answer, "counters_kept", p->counters_kept);
	add_number(answer, "mappings_kept", p->mappings_kept);
	add_bool(answer, "is_machine_account_kept", p->keeps_account);
	add_bool(answer, "has_empty_mappings", p->leaves_empty);
	add_text(answer, "kept", r->kept[0] != '\0' ? r->kept : NULL);
	for (size_t i = 0; i < p->skipped_n; i++)
		json_object_array_add(skipped, json_object_new_string(p->skipped[i]));
	json_object_object_add(answer, "skipped", skipped);
}

/* Whether each record of the saved file is now served or outdated, so that the file needs no more warning */
static bool copy_is_settled(const struct restore *r)
{
	if (r->args.only_n > 0)
		return false;
	return !r->args.is_missing ||
	       (r->plan.skipped_n == 0 &&
		content_difference(&r->source->content, &r->served).other == 0);
}

/* For a merge: the other databases in which the file's ids may belong to someone */
static int related_read(struct restore *r)
{
	struct json_object *status = r->source->status;
	size_t n = 0;
	int code = 0;

	for (size_t i = 0; i < field_count(status, "databases") && n < RELATED_MAX && code == 0;
	     i++) {
		const char *name = field_text(field_at(status, "databases", i), "name", "");
		enum db_kind kind = kind_expected(name);

		if (kind == KIND_UNKNOWN)
			code = db_kind_sample(r->t, status, name, &kind);
		if (code != 0 || !kinds_share_ids(r->source->kind, kind))
			continue;
		code = db_served(r->t, r->h, status, name, &r->related[n]);
		r->related[n].related = r->served.related;
		r->served.related = &r->related[n++];
	}
	return code;
}

/* Why the admin has to name the database; NULL: there is no need */
static const char *restore_why_unasked(const struct db_args *a, const struct db_source *s)
{
	if (s->kind != KIND_UNKNOWN || a->database != NULL)
		return NULL;
	if (db_state(s->status, s->content.database) == NULL)
		return "its kind is unknown, and the cluster has no such database; --database with "
		       "its name creates it";
	if (a->is_missing || a->only_n > 0)
		return "its kind is unknown, so its records may depend on each other; --database "
		       "with its name merges them anyway";
	return NULL;
}

/* A volatile database would be created as a persistent one: smbd could not attach it, or would share no locks */
static int volatile_fail(struct tool *t, const struct db_source *s)
{
	return tool_fail(t, TOOL_EXIT_FAILED,
			 "cannot restore %s: it is a volatile or replicated database, which Samba "
			 "recreates by itself",
			 s->path);
}

static int restore_run(struct restore *r)
{
	const struct db_source *s = r->source;
	const char *database = s->content.database;
	const char *why = restore_why_unasked(&r->args, s);
	bool is_new = db_state(s->status, database) == NULL;
	int rc = ask_connect(r->t, &r->h), code;
	struct saved_file k;

	if (rc != 0)
		return ask_failed(r->t, rc);
	cotdb_set_timeout(r->h, (int)tool_left_ms(r->t));
	if (is_new && (s->content.flags & COTDB_DB_PERSISTENT) == 0)
		return volatile_fail(r->t, s);
	if (is_new && s->is_name_guessed && kind_expected(database) == KIND_UNKNOWN)
		return db_source_unnamed(r->t, s, TOOL_EXIT_USAGE);
	code = is_new ? size_check_new(r) : state_check(r, database);
	if (code == 0 && why != NULL)
		code = tool_fail(r->t, TOOL_EXIT_USAGE, "%s was not restored: %s", database, why);
	if (code == 0)
		code = kind_check(r, kind_expected(database));
	if (code == 0 && !is_of_all(r) &&
	    (s->kind == KIND_GROUPS || kinds_share_ids(s->kind, KIND_GROUPS)))
		code = related_read(r);
	r->missing_commits = lost_commits(s->status, &s->content);
	if (code == 0)
		code = db_is_lost(s->status, database) ? restore_lost(r) : restore_served(r);
	if (code == 0 && copy_is_settled(r) && saved_file_parse_name(s->file, &k))
		(void)chmod(s->path, S_IRUSR);
	return code;
}

static void restore_end(struct restore *r)
{
	cotdb_close(r->h);
	plan_free(&r->plan);
	content_free(&r->served);
	for (size_t i = 0; i < RELATED_MAX; i++)
		content_free(&r->related[i]);
}

/* Checks by headers and lengths alone, before gigabytes are read */
static int restore_check(struct tool *t, const struct db_args *a, const struct db_source *s)
{
	struct restore r = { .t = t, .args = *a, .source = s };
	struct db_outline o;
	json *live;
	int code;

	if (!db_source_outline(s, a, RECORDS_LIMIT, &o))
		return 0;
	live = db_in_status(s->status, o.database);
	if (s->status != NULL && live == NULL && (o.flags & COTDB_DB_PERSISTENT) == 0)
		return volatile_fail(t, s);
	code = a->only_n == 0
		   ? limit_check(&r, o.database, o.bytes, field_number(live, "file_bytes", 0))
		   : 0;
	return code != 0 ? code : state_check(&r, o.database);
}

static int restore_one(struct tool *t, const struct db_args *a, const struct db_source *s,
		       struct json_object *answer)
{
	struct restore r = { .t = t, .args = *a, .source = s };
	int code = restore_run(&r);

	progress_clear();
	if (code == 0 && t->is_json)
		restore_json(&r, answer);
	else if (code == 0)
		restore_text(&r);
	restore_end(&r);
	return code;
}

int db_restore(struct tool *t, const struct db_args *a, struct db_restored *done)
{
	struct db_source s;
	struct restore r = { .t = t, .args = *a, .source = &s };
	int code = db_source_open(t, a->file, &s);

	if (code == 0)
		code = restore_check(t, a, &s);
	if (code == 0)
		code = db_source_read(t, a, &s);
	if (code == 0)
		code = restore_run(&r);
	*done = (struct db_restored){ r.plan.added, r.plan.replaced, r.plan.deleted, "" };
	memcpy(done->kept, r.kept, sizeof(done->kept));
	restore_end(&r);
	db_source_close(&s);
	return code;
}

int command_db_restore(struct tool *t)
{
	static const struct db_action restore = { .needs_cluster = true,
						  .failure = "restored",
						  .check = restore_check,
						  .why_skipped = restore_why_unasked,
						  .run = restore_one };

	tool_default_timeout(t, RESTORE_MS);
	return db_each(t, &restore);
}
