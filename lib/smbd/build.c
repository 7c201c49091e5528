/* SPDX-License-Identifier: GPL-3.0-or-later */
/* build.c: see build.h */
#include "config.h"
#include "build.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

bool smbd_winbindd_path(const char *program, char *path, size_t size)
{
	const char *slash = strrchr(program, '/');

	if (slash == NULL)
		return false;
	(void)snprintf(path, size, "%.*s/winbindd", (int)(slash - program), program);
	return true;
}

/* Leaves out the ctime, which also changes with a new label or link */
struct smbd_stamp smbd_stamp_of(const char *program, const char *directory)
{
	struct stat p = { 0 }, d = { 0 }, w = { 0 };
	struct smbd_stamp stamp;
	char winbindd[PATH_MAX];

	(void)stat(program, &p);
	if (stat(directory, &d) == 0 && smbd_winbindd_path(program, winbindd, sizeof(winbindd)))
		(void)stat(winbindd, &w);
	(void)snprintf(stamp.text, sizeof(stamp.text), "%jx-%jx-%jx.%lx-%jx.%lx-%jx-%jx",
		       (uintmax_t)p.st_ino, (uintmax_t)p.st_size, (uintmax_t)p.st_mtim.tv_sec,
		       (unsigned long)p.st_mtim.tv_nsec, (uintmax_t)d.st_mtim.tv_sec,
		       (unsigned long)d.st_mtim.tv_nsec, (uintmax_t)w.st_ino, (uintmax_t)w.st_size);
	return stamp;
}

bool smbd_build_is_replaced(const struct smbd_build *b, const char *program)
{
	struct smbd_stamp now = smbd_stamp_of(program, "");

	return b->stamp.text[0] != '\0' && strcmp(b->stamp.text, now.text) != 0;
}

bool smbd_build_read(const char *run_dir, struct smbd_build *b)
{
	char path[PATH_MAX];
	bool is_noted;
	FILE *f;

	*b = (struct smbd_build){ .version = "" };
	(void)snprintf(path, sizeof(path), "%s/" SMBD_BUILD_FILE, run_dir);
	f = fopen(path, "re");
	if (f == NULL)
		return false;
	is_noted = fscanf(f, "%255[^\n] %127s", b->version, b->stamp.text) >= 1;
	(void)fclose(f);
	return is_noted;
}

int smbd_build_write(const char *path, const struct smbd_build *b)
{
	int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0644);

	if (fd < 0)
		return -errno;
	(void)dprintf(fd, "%s\n%s\n", b->version, b->stamp.text);
	return fd;
}
