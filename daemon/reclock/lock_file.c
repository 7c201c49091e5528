/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lock_file.c: see lock_file.h. Keeps I7: the file stays empty.
 *
 * POSIX drops a process's locks on a file when the process closes any descriptor of it. So while the lock is held the
 * file is not opened a second time: stat() shows whether the path still names it.
 *
 * Where the cluster filesystem is unmounted, the path leads into the local directory below it, in which any node gets
 * any lock. Joiners are found out by the refused try, but active members are not asked again. So for as long as the
 * engine lives, the directory on which the file's filesystem was mounted has to remain a mount point. The device number
 * would not do: FUSE, NFS and CephFS get a new one with each mount.
 */
#include "lock_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/compat.h"

#define NOTE_SIZE (PATH_MAX + 16) /* the engine's pid, then the mount point */

static int file = -1;

static bool is_mount_point(const char *path)
{
	struct statx st;

	return statx(AT_FDCWD, path, 0, 0, &st) == 0 &&
	       (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* The noted mount point; NULL: not known yet */
static const char *mount_recall(const struct reclock *r, char note[NOTE_SIZE])
{
	char *path;

	backend_note_read(r, note, NOTE_SIZE);
	return strtol(note, &path, 10) == getppid() && path[0] == '/' ? path : NULL;
}

/* Notes the file's mount point. If that fails, only joiners notice an unmounted filesystem. */
static void mount_remember(const struct reclock *r)
{
	char real[PATH_MAX], note[NOTE_SIZE];
	char *path = realpath(r->spec.target, real);

	while (path != NULL && strcmp(path = dirname(path), "/") != 0) {
		if (!is_mount_point(path))
			continue;
		snprintf(note, sizeof(note), "%d%s", (int)getppid(), path);
		(void)backend_note_write(r, note);
		return;
	}
}

/* OCFS2: of two nodes that create the file at the same time one may get EEXIST, though O_EXCL was
 * not asked for */
static int file_open(const char *path)
{
	const int flags = O_RDWR | O_CLOEXEC | O_NONBLOCK;
	int fd = open(path, flags | O_CREAT, 0600);

	if (fd < 0 && errno == EEXIST)
		fd = open(path, flags);
	return fd;
}

/* Creates the file's directory if that is cotdb's own. Any other may be missing because its filesystem is not mounted,
 * and a lock in the local directory below would exclude nobody. Returns whether it exists now, or sets errno. */
static bool directory_create(const char *path)
{
	char directory[PATH_MAX], parent[PATH_MAX];

	(void)snprintf(parent, sizeof(parent), "%s", path);
	(void)snprintf(directory, sizeof(directory), "%s", dirname(parent));
	if (strcmp(basename(directory), RECLOCK_DIRECTORY) == 0 && is_mount_point(dirname(parent)))
		return mkdir(directory, 0700) == 0 || errno == EEXIST;
	errno = ENOENT;
	return false;
}

static struct core_reclock_id id_of(const struct stat *st)
{
	return (struct core_reclock_id){ st->st_dev, st->st_ino, (uint64_t)st->st_size };
}

enum core_reclock_result lock_file_open(struct reclock *r)
{
	char note[NOTE_SIZE];
	const char *mount = mount_recall(r, note);
	struct stat st;

	if (mount != NULL && !is_mount_point(mount))
		return backend_fail(r, 0, "%.200s is no longer mounted", mount);
	file = file_open(r->spec.target);
	if (file < 0 && errno == ENOENT) {
		if (!directory_create(r->spec.target))
			return backend_fail(r, errno,
					    "the file's directory is missing (no mount?)");
		file = file_open(r->spec.target);
	}
	if (file < 0)
		return backend_fail(r, errno, "cannot open the file");
	if (fstat(file, &st) != 0)
		return backend_fail(r, errno, "cannot stat the file");
	r->id = id_of(&st);
	if (!S_ISREG(st.st_mode))
		return backend_fail(r, 0, "not a regular file");
	if (st.st_size != 0) {
		(void)backend_fail(r, 0, "the file is not empty");
		return CORE_RECLOCK_NOT_EMPTY;
	}
	mount_remember(r);
	return CORE_RECLOCK_HELD;
}

enum core_reclock_result lock_file_take(struct reclock *r, bool is_shared,
					int (*lock)(const struct reclock *r, bool is_shared))
{
	enum core_reclock_result result = lock_file_open(r);

	if (result != CORE_RECLOCK_HELD)
		return result;
	if (lock(r, is_shared) == 0)
		return lock_file_check(r);
	if (errno == EAGAIN || errno == EACCES)
		return CORE_RECLOCK_REFUSED;
	return backend_fail(r, errno, "cannot lock the file");
}

enum core_reclock_result lock_file_check(struct reclock *r)
{
	struct stat st, named;

	if (fstat(file, &st) != 0)
		return backend_fail(r, errno, "cannot stat the locked file");
	if (stat(r->spec.target, &named) != 0)
		return backend_fail(r, errno, "the locked file was removed or renamed");
	if (named.st_dev != st.st_dev || named.st_ino != st.st_ino)
		return backend_fail(r, 0, "the locked file was replaced");
	r->id = id_of(&st);
	return CORE_RECLOCK_HELD;
}

void lock_file_close(struct reclock *r)
{
	(void)r;
	if (file >= 0)
		close(file);
	file = -1;
}

int lock_file_fd(void)
{
	return file;
}
