/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fd.h: complete reads, writes and waits, despite signals and partial transfers */
#ifndef COTDB_FD_H
#define COTDB_FD_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Reads len bytes, or fewer at the end of the file. Returns their number, or -errno */
[[nodiscard]] ssize_t fd_read(int fd, void *p, size_t len);
/* Writes all bytes. 0 or -errno */
[[nodiscard]] int fd_write(int fd, const void *p, size_t len);
[[nodiscard]] int fd_write_at(int fd, uint64_t at, const void *p, size_t len);
/* Waits until fd is ready for events, as poll() has them; -1 is never ready. deadline_ms: of monotonic_ms().
 * 0, -ETIMEDOUT or -errno */
[[nodiscard]] int fd_wait(int fd, short events, uint64_t deadline_ms);
/* Redirects standard input and output to /dev/null, and standard error to err (-1: /dev/null). 0 or -errno */
[[nodiscard]] int fd_detach(int err);

/* An empty file in memory, for a child's output. It never has the number of a standard descriptor, which the child
 * replaces, even if this process lacks one. The descriptor, or -1 with errno */
[[nodiscard]] int fd_memory(void);
/* The same with these bytes in it, to be read from the start */
[[nodiscard]] int fd_memory_of(const void *p, size_t len);
#define FD_TEXT_MAX_BYTES (64 << 20)
/* Reads a whole regular file, whatever its position, and appends a NUL; the caller's to free. len may be NULL.
 * NULL with errno, which is EFBIG above FD_TEXT_MAX_BYTES; *len is 0 then. */
char *fd_text(int fd, size_t *len);

#endif
