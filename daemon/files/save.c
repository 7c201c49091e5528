/* SPDX-License-Identifier: GPL-3.0-or-later */
/* save.c: see save.h */
#include "save.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "daemon/common/state_file.h"
#include "lib/fd.h"

enum { SAVE_TRIES = 1000, COPY_BYTES = 64 << 20 };

void path_with_suffix(const char *path, const char *ending, char beside[SAVE_PATH_SIZE])
{
	char target[PATH_MAX];

	(void)snprintf(beside, SAVE_PATH_SIZE, "%.4096s%.64s",
		       realpath(path, target) != NULL ? target : path, ending);
}

static int rename_to_new(const char *from, const char *to)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
		return 0;
	if (errno != EINVAL)
		return -errno;
	/* Not every filesystem has RENAME_NOREPLACE */
	if (access(to, F_OK) == 0)
		return -EEXIST;
	return errno != ENOENT || rename(from, to) != 0 ? -errno : 0;
}

/* Without hard links (EPERM; link(2)) the file is renamed, and so loses its old name */
static int link_to_new(const char *from, const char *to)
{
	if (link(from, to) == 0)
		return 0;
	return errno == EPERM ? rename_to_new(from, to) : -errno;
}

/* give: links or renames a file, without replacing another */
static int save_under_new_name(const char *from, const char *path, const char *why,
			       char saved_path[SAVE_PATH_SIZE],
			       int (*give)(const char *from, const char *to))
{
	char when[32], number[16] = "";
	time_t now = time(NULL);
	struct tm tm;
	int rc = -EEXIST;

	strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &tm));
	for (int i = 2; i < SAVE_TRIES && rc == -EEXIST; i++) {
		if (snprintf(saved_path, SAVE_PATH_SIZE, "%s.%s-%s%s", path, why, when, number) >=
		    SAVE_PATH_SIZE)
			return -ENAMETOOLONG;
		rc = give(from, saved_path);
		snprintf(number, sizeof(number), "-%d", i);
	}
	return rc == 0 ? state_folder_sync(saved_path) : rc;
}

int save_by_rename(const char *from, const char *path, const char *why,
		   char saved_path[SAVE_PATH_SIZE])
{
	return save_under_new_name(from, path, why, saved_path, rename_to_new);
}

int save_and_replace(const char *from, const char *path, const char *why,
		     char saved_path[SAVE_PATH_SIZE])
{
	int rc = save_under_new_name(path, path, why, saved_path, link_to_new);

	if (rc == 0 && rename(from, path) != 0)
		rc = -errno;
	return rc == 0 ? state_folder_sync(path) : rc;
}

int file_take_place(const char *from, const char *path, const char *why,
		    char saved_path[SAVE_PATH_SIZE])
{
	struct stat st;

	if (stat(path, &st) != 0 || chown(from, st.st_uid, st.st_gid) != 0 ||
	    chmod(from, st.st_mode & 07777) != 0)
		return -errno;
	if (why != NULL)
		return save_and_replace(from, path, why, saved_path);
	return rename(from, path) == 0 ? state_folder_sync(path) : -errno;
}

static int copy_bytes(int from, int to)
{
	static char buf[1 << 17];
	off_t at = 0;
	ssize_t n;
	int rc = 0;

	/* XFS and Btrfs share the blocks instead of copying them. What the kernel does not do is done below. */
	while (copy_file_range(from, &at, to, NULL, COPY_BYTES, 0) > 0)
		;
	while (rc == 0 && (n = pread(from, buf, sizeof(buf), at)) != 0) {
		if (n < 0) {
			rc = errno == EINTR ? 0 : -errno;
		} else {
			rc = fd_write(to, buf, (size_t)n);
			at += n;
		}
	}
	return rc == 0 && fsync(to) != 0 ? -errno : rc;
}

/* Copies the file to PATH.tmp */
static int copy_make(int fd, const char *path, char tmp[SAVE_PATH_SIZE])
{
	int out, rc;

	if ((size_t)snprintf(tmp, SAVE_PATH_SIZE, "%s" ASIDE_UNFINISHED, path) >= SAVE_PATH_SIZE)
		return -ENAMETOOLONG;
	out = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (out < 0)
		return -errno;
	rc = copy_bytes(fd, out);
	if (close(out) != 0 && rc == 0)
		rc = -errno;
	if (rc != 0)
		unlink(tmp);
	return rc;
}

int save_copy(int fd, const char *path, const char *why, char saved_path[SAVE_PATH_SIZE])
{
	char tmp[SAVE_PATH_SIZE];
	int rc = copy_make(fd, path, tmp);

	if (rc != 0)
		return rc;
	rc = save_by_rename(tmp, path, why, saved_path);
	if (rc != 0)
		unlink(tmp);
	return rc;
}

int file_copy_to(int fd, const char *path, char *saved_path)
{
	char tmp[SAVE_PATH_SIZE];
	int rc = copy_make(fd, path, tmp);

	if (rc != 0)
		return rc;
	if (saved_path != NULL)
		rc = save_and_replace(tmp, path, SAVE_REPLACED, saved_path);
	else if ((rc = rename_to_new(tmp, path)) == 0)
		rc = state_folder_sync(path);
	if (rc != 0)
		unlink(tmp);
	return rc;
}
