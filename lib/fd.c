/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fd.c: see fd.h */
#include "config.h"
#include "fd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "monotonic.h"

ssize_t fd_read(int fd, void *p, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = read(fd, (char *)p + done, len - done);

		if (n < 0 && errno != EINTR)
			return -errno;
		if (n == 0)
			break;
		done += n > 0 ? (size_t)n : 0;
	}
	return (ssize_t)done;
}

/* at NULL: at the descriptor's position */
static int bytes_write(int fd, const uint64_t *at, const char *p, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = at != NULL ? pwrite(fd, p + done, len - done, (off_t)(*at + done))
				       : write(fd, p + done, len - done);

		if (n == 0)
			return -EIO;
		if (n < 0 && errno != EINTR)
			return -errno;
		done += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

int fd_write(int fd, const void *p, size_t len)
{
	return bytes_write(fd, NULL, p, len);
}

int fd_write_at(int fd, uint64_t at, const void *p, size_t len)
{
	return bytes_write(fd, &at, p, len);
}

int fd_wait(int fd, short events, uint64_t deadline_ms)
{
	for (;;) {
		struct pollfd p = { .fd = fd, .events = events };
		uint64_t now = monotonic_ms();
		uint64_t left_ms = now < deadline_ms ? deadline_ms - now : 0;
		int n =
		    poll(&p, 1, monotonic_wait_ms(left_ms < INT32_MAX ? (int)left_ms : INT32_MAX));

		if (n > 0)
			return 0;
		if (n == 0 && monotonic_ms() >= deadline_ms)
			return -ETIMEDOUT;
		if (n < 0 && errno != EINTR)
			return -errno;
	}
}

int fd_detach(int err)
{
	/* Without O_CLOEXEC: it may be a standard descriptor */
	int null = open("/dev/null", O_RDWR);

	if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0 ||
	    dup2(err >= 0 ? err : null, STDERR_FILENO) < 0)
		return -errno;
	if (null > STDERR_FILENO)
		(void)close(null);
	return 0;
}

int fd_memory(void)
{
	int low = memfd_create("output", MFD_CLOEXEC), fd;

	if (low < 0 || low > STDERR_FILENO)
		return low;
	fd = fcntl(low, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	(void)close(low);
	return fd;
}

int fd_memory_of(const void *p, size_t len)
{
	int fd = fd_memory();

	if (fd < 0 || (fd_write(fd, p, len) == 0 && lseek(fd, 0, SEEK_SET) == 0))
		return fd;
	(void)close(fd);
	return -1;
}

char *fd_text(int fd, size_t *len)
{
	struct stat st;
	char *text = NULL;
	ssize_t n = -1;

	if (fstat(fd, &st) == 0) {
		if (st.st_size > FD_TEXT_MAX_BYTES)
			errno = EFBIG;
		else if ((text = calloc((size_t)st.st_size + 1, 1)) != NULL)
			n = pread(fd, text, (size_t)st.st_size, 0);
	}
	if (len != NULL)
		*len = n > 0 ? (size_t)n : 0;
	if (n >= 0)
		return text;
	free(text);
	return NULL;
}
