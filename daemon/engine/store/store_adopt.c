/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_adopt.c: persistent databases under another node's number. The number at the end of a
 * file's name is that of its node, and this node opens only its own. But nodes get other numbers,
 * and people copy files from node to node as they are, or have one directory for all. So when this
 * node has no file of a database, it begins with a copy of the one that was committed to last. It does the same when
 * that file has all commits of its own and more, which means that the node had the other number for a while. Its own
 * file is then saved, and the others stay as they are. Which version the cluster uses is still decided by history.
 */
#include "store_private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/files/save.h"
#include "daemon/common/log.h"
#include "daemon/files/repair.h"
#include "daemon/files/wal.h"

/* Where the number begins in NAME.tdb.NUMBER; 0: it is no such file */
static size_t number_at(const char *file)
{
	const char *dot = strrchr(file, '.');
	size_t at = dot != NULL ? (size_t)(dot - file) : 0;

	if (at < 5 || strncmp(dot - 4, ".tdb", 4) != 0 || at >= CORE_NAME_SIZE || dot[1] == '\0' ||
	    strspn(dot + 1, "0123456789") != strlen(dot + 1) || file[0] == '.')
		return 0;
	return at + 1;
}

static int is_numbered(const struct dirent *d)
{
	return number_at(d->d_name) != 0;
}

struct adoption {
	struct store *store;
	const char *dir;
	struct store_db *best, *next; /* open */
	struct core_content content;  /* of best */
	struct core_history past;
	int rc; /* the error from a file with a log, which may be intact */
};

static void candidate_close(struct store_db *db)
{
	if (db->tdb != NULL)
		tdb_close(db->tdb);
	memset(db, 0, sizeof(*db));
}

/* Whether the cluster would prefer this version to the best so far (core/replicas/choose.c) */
static bool candidate_is_better(const struct adoption *a, const struct core_content *content,
				const struct core_history *past)
{
	bool covers = content_covers(content, past, &a->content);

	if (covers != content_covers(&a->content, &a->past, content))
		return covers;
	return content_is_higher(content, &a->content);
}

/* If the file has a log, this opens an unnamed copy that includes the log's commits */
static int candidate_open(struct adoption *a, struct store_db *db, const char **why)
{
	char copy[sizeof(db->path) + sizeof(ASIDE_UNFINISHED)];
	int rc;

	(void)snprintf(copy, sizeof(copy), "%s/adopted.%u" ASIDE_UNFINISHED, a->dir,
		       a->store->engine->pnn);
	*why = "its write-ahead log or its checkpoint is damaged";
	rc = wal_export(db->path, copy);
	if (rc != 0 && rc != -ENOENT && rc != -EBADMSG)
		a->rc = rc;
	if (rc != 0 && rc != -ENOENT)
		return rc;
	db->tdb = repair_open(rc == 0 ? copy : db->path);
	(void)unlink(copy);
	return store_db_judge(db, why);
}

/* Opens the file, and keeps it open if it is the best so far */
static void candidate_consider(struct adoption *a, const char *file)
{
	struct store_db *db = a->next;
	struct core_content content;
	struct core_history past;
	const char *why = "its name is too long";
	int rc = -ENAMETOOLONG;

	db->flags = DB_PERSISTENT;
	snprintf(db->name, sizeof(db->name), "%.*s", (int)number_at(file) - 1, file);
	if ((size_t)snprintf(db->path, sizeof(db->path), "%s/%s", a->dir, file) < sizeof(db->path))
		rc = candidate_open(a, db, &why);
	if (rc == 0)
		rc = store_history_db_opened(a->store, db, &why);
	if (rc != 0) {
		log_warning(
		    "ignoring a database file that is named for another pnn | file=%s why=\"%s\"",
		    db->path, rc == -EBADMSG ? why : strerror(-rc));
		candidate_close(db);
		return;
	}
	store_history_name(a->store, db, &content, &past);
	if (a->best->tdb != NULL && !candidate_is_better(a, &content, &past)) {
		candidate_close(db);
		return;
	}
	candidate_close(a->best);
	a->next = a->best;
	a->best = db;
	a->content = content;
	a->past = past;
}

/* Whether the best of the other files has all commits of this node's own file, and more. False if the own file is
 * unreadable or unusable. */
static bool best_is_later(struct adoption *a, const char *own)
{
	struct store_db *db = a->next;
	struct core_content content;
	struct core_history past;
	const char *why;
	bool is_later = false;

	db->flags = DB_PERSISTENT;
	(void)snprintf(db->path, sizeof(db->path), "%s", own);
	if (wal_recover(own) == 0)
		db->tdb = repair_open(own);
	if (store_db_judge(db, &why) == 0 && store_history_db_opened(a->store, db, &why) == 0) {
		store_history_name(a->store, db, &content, &past);
		is_later = content_covers(&a->content, &a->past, &content) &&
			   !content_covers(&content, &past, &a->content);
	}
	candidate_close(db);
	return is_later;
}

/* Copies the history first: without a database file it has no effect, and an older file is recognized without it.
 * The older file is saved as acknowledged, because the new one has all of its commits. */
static int best_copy(struct adoption *a, const char *path, bool replaces)
{
	static struct history_note note;
	struct store_db *db = a->best;
	char saved_path[SAVE_PATH_SIZE] = "";
	int rc = 0;

	/* A log left from this node's removed file must not be applied to the new one */
	if (!replaces)
		rc = wal_recover(path);
	if (rc == 0 && history_file_read(db->path, &note) == 0 && note.n > 0)
		rc = history_file_write(path, &note);
	if (rc == 0 && tdb_lockall_read(db->tdb) != 0)
		rc = -EIO;
	if (rc == 0) {
		rc = file_copy_to(tdb_fd(db->tdb), path, replaces ? saved_path : NULL);
		tdb_unlockall_read(db->tdb);
	}
	if (rc == 0 && replaces)
		(void)chmod(saved_path, S_IRUSR);
	if (rc == 0)
		log_notice("copied a database file that is named for another pnn: this node had "
			   "none, or an older one | db=%s from=%s file=%s older=%s",
			   db->name, db->path, path, saved_path);
	else
		log_error("cannot copy a database file that is named for another pnn (the number "
			  "that ends its name); this node cannot start until that is fixed | db=%s "
			  "from=%s file=%s error=%s",
			  db->name, db->path, path, strerror(-rc));
	return rc;
}

int store_adopt(struct engine *e)
{
	struct adoption a = { .store = e->store, .dir = e->options->text[OPTION_persistent_dir] };
	struct store_db *db = calloc(2, sizeof(*db));
	struct dirent **file = NULL;
	int n = db != NULL ? scandir(a.dir, &file, is_numbered, alphasort) : 0;
	size_t others = 0;
	int rc = db == NULL ? -ENOMEM : n < 0 ? -errno : 0;

	for (int i = 0, end; i < n && rc == 0; i = end) {
		size_t len = number_at(file[i]->d_name);
		char own[sizeof(db->path)];
		bool has_own;

		for (end = i; end < n && number_at(file[end]->d_name) == len &&
			      strncmp(file[end]->d_name, file[i]->d_name, len) == 0;
		     end++)
			;
		has_own = (size_t)snprintf(own, sizeof(own), "%s/%.*s%u", a.dir, (int)len,
					   file[i]->d_name, e->pnn) >= sizeof(own) ||
			  access(own, F_OK) == 0 || errno != ENOENT;
		a.best = &db[0];
		a.next = &db[1];
		for (int k = i; k < end; k++)
			if (strtoul(file[k]->d_name + len, NULL, 10) != e->pnn)
				candidate_consider(&a, file[k]->d_name);
		if (a.rc != 0)
			rc = a.rc;
		else if (a.best->tdb != NULL && (!has_own || best_is_later(&a, own)))
			rc = best_copy(&a, own, has_own);
		else if (has_own)
			others += (size_t)(end - i) - 1;
		candidate_close(a.best);
	}
	if (others > 0)
		log_notice("ignoring database files that are named for other pnns: this node has "
			   "its own | dir=%s pnn=%u files=%zu",
			   a.dir, e->pnn, others);
	while (n > 0)
		free(file[--n]);
	free(file);
	free(db);
	return rc;
}
