/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backup_target.c: see backup_target.h.
 *
 * In a directory a backup is called cotdb-NODE-20261218T174000Z.tar, so that nodes can share one, and the order of a
 * node's names is chronological. Until it is complete, its name ends in .XXXXXX.tmp.
 */
#include "backup_target.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "archive.h"
#include "daemon/common/directory.h"

#define PLAIN	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
#define TWO_DIGITS  "[0-9][0-9]"
#define SIX_DIGITS  TWO_DIGITS TWO_DIGITS TWO_DIGITS
#define DATED	    TWO_DIGITS SIX_DIGITS "T" SIX_DIGITS "Z.tar"
#define TEMPORARY   ".tmp"
#define ABANDONED_S (2 * 24 * 3600) /* longer than any --timeout */

static char temporary[PATH_MAX + sizeof(".XXXXXX" TEMPORARY)]; /* "": there is none */

static void on_signal(int number)
{
	(void)unlink(temporary);
	(void)signal(number, SIG_DFL);
	(void)raise(number);
}

static void signals_catch(void)
{
	static const int number[] = { SIGHUP, SIGINT, SIGTERM };

	for (size_t i = 0; i < sizeof(number) / sizeof(number[0]); i++)
		if (signal(number[i], on_signal) == SIG_IGN) /* as by nohup */
			(void)signal(number[i], SIG_IGN);
	(void)signal(SIGXFSZ, SIG_IGN);
}

static int target_fail(struct tool *t, const char *what, const char *path, int error)
{
	return tool_fail(t, TOOL_EXIT_FAILED, "cannot %s %s: %s", what, path, strerror(-error));
}

bool backup_target_is_dir(const char *operand)
{
	size_t len = strlen(operand);
	struct stat st;

	return (len > 0 && operand[len - 1] == '/') ||
	       (stat(operand, &st) == 0 && S_ISDIR(st.st_mode));
}

static int name_in_dir(struct backup_target *b, const char *node, uint64_t time_s)
{
	time_t when = (time_t)time_s;
	size_t len = strlen(b->dir);
	char date[32] = "";
	struct tm tm;

	while (len > 1 && b->dir[len - 1] == '/')
		b->dir[--len] = '\0';
	(void)snprintf(b->prefix, sizeof(b->prefix), "cotdb-%.64s-", node);
	for (char *c = b->prefix; *(c += strspn(c, PLAIN)) != '\0';)
		*c = '_';
	if (gmtime_r(&when, &tm) != NULL)
		(void)strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	if (snprintf(b->path, sizeof(b->path), "%s/%s%s.tar", b->dir, b->prefix, date) >= PATH_MAX)
		return -ENAMETOOLONG;
	return folder_make(b->dir, 0700);
}

/* A typing mistake must not destroy a database, a device or a link */
static bool may_replace(const char *path)
{
	struct stat st;
	bool is_backup;
	int fd;

	if (lstat(path, &st) != 0)
		return true; /* or it cannot be created either */
	if (!S_ISREG(st.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
	is_backup = fd >= 0 && archive_is(fd);
	if (fd >= 0)
		(void)close(fd);
	return is_backup || st.st_size == 0;
}

int backup_target_open(struct backup_target *b, struct tool *t, const char *operand,
		       const char *node, uint64_t time_s)
{
	int rc = 0;

	*b = (struct backup_target){ .fd = -1 };
	if (snprintf(b->dir, sizeof(b->dir), "%s", operand) >= PATH_MAX) {
		rc = -ENAMETOOLONG;
	} else if (backup_target_is_dir(operand)) {
		rc = name_in_dir(b, node, time_s);
	} else {
		const char *dir;

		memcpy(b->path, b->dir, sizeof(b->path));
		dir = dirname(b->dir);
		memmove(b->dir, dir, strlen(dir) + 1);
	}
	if (rc != 0)
		return target_fail(t, "create", operand, rc);
	if (!may_replace(b->path))
		return tool_fail(
		    t, TOOL_EXIT_FAILED,
		    "%s exists and is not a backup, so it was not replaced: use another name",
		    b->path);
	(void)snprintf(temporary, sizeof(temporary), "%s.XXXXXX" TEMPORARY, b->path);
	b->fd = mkostemps(temporary, (int)strlen(TEMPORARY), O_CLOEXEC); /* with mode 0600 */
	if (b->fd < 0) {
		temporary[0] = '\0';
		return target_fail(t, "create", b->path, -errno);
	}
	signals_catch();
	return 0;
}

int backup_target_commit(struct backup_target *b, struct tool *t)
{
	int dir, rc;

	if (rename(temporary, b->path) != 0)
		return target_fail(t, "create", b->path, -errno);
	temporary[0] = '\0';
	dir = open(b->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	rc = dir >= 0 && fsync(dir) == 0 ? 0 : -errno;
	if (dir >= 0)
		(void)close(dir);
	/* EINVAL: the filesystem does not sync directories */
	return rc == 0 || rc == -EINVAL ? 0 : target_fail(t, "sync", b->dir, rc);
}

/* Whether a file of the directory has to go; they come newest first. *left: how many older backups may yet stay. */
static bool is_surplus(const struct backup_target *b, const char *name, const char *path,
		       size_t *left)
{
	size_t len = strlen(b->prefix);
	struct stat st;

	if (strncmp(name, b->prefix, len) != 0 || strcmp(path, b->path) == 0 ||
	    lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	if (fnmatch(DATED ".??????" TEMPORARY, name + len, 0) == 0) /* left by a power loss */
		return st.st_mtime < time(NULL) - ABANDONED_S;
	if (fnmatch(DATED, name + len, 0) != 0)
		return false;
	if (*left == 0)
		return true;
	(*left)--;
	return false;
}

int backup_target_prune(const struct backup_target *b, struct tool *t, size_t keep,
			struct json_object *removed)
{
	struct dirent **file = NULL;
	int n = scandir(b->dir, &file, NULL, alphasort), rc = n < 0 ? -errno : 0;
	char path[PATH_MAX + NAME_MAX + 2];
	size_t left = keep - 1;

	while (n > 0) {
		const char *name = file[--n]->d_name;

		(void)snprintf(path, sizeof(path), "%s/%s", b->dir, name);
		if (is_surplus(b, name, path, &left)) {
			if (unlink(path) == 0)
				json_object_array_add(removed, json_object_new_string(path));
			else if (errno != ENOENT)
				rc = -errno;
		}
		free(file[n]);
	}
	free(file);
	if (rc == 0)
		return 0;
	return tool_fail(t, TOOL_EXIT_FAILED,
			 "%s was written, but older backups cannot be removed: %s", b->path,
			 strerror(-rc));
}

void backup_target_close(struct backup_target *b)
{
	if (temporary[0] != '\0')
		(void)unlink(temporary);
	temporary[0] = '\0';
	if (b->fd >= 0)
		(void)close(b->fd);
}
