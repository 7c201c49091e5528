/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run_file.c: see run_file.h */
#include "run_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

static int file_copy(int from, const struct stat *st, int to)
{
	if (ftruncate(to, 0) != 0 || fchmod(to, st->st_mode & 0777) != 0)
		return -errno;
	for (off_t at = 0; at < st->st_size;) {
		ssize_t n = sendfile(to, from, &at, (size_t)(st->st_size - at));

		if (n <= 0)
			return n < 0 ? -errno : 0;
	}
	return 0;
}

int run_file_restore(int *fd, const char *path, bool is_locked)
{
	const struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	struct stat held, named;
	int copy, rc;

	if (fstat(*fd, &held) != 0)
		return -errno;
	/* Do not open the file: closing any descriptor of it would release the lock */
	if (lstat(path, &named) == 0 && named.st_dev == held.st_dev && named.st_ino == held.st_ino)
		return 0;
	copy = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (copy < 0)
		return -errno;
	if (is_locked && fcntl(copy, F_SETLK, &whole) != 0)
		rc = errno == EACCES || errno == EAGAIN ? -EBUSY : -errno;
	else
		rc = file_copy(*fd, &held, copy);
	(void)close(rc == 0 ? *fd : copy);
	if (rc != 0)
		return rc;
	*fd = copy;
	return 1;
}
