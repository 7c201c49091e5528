/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failing_call.c: see failing_call.h */
#include "failing_call.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/types.h>

bool is_plain_filesystem;
static unsigned int left;
static bool lasts;
static const char *failed;

void failing_call_begin(unsigned int n, bool is_lasting)
{
	left = n;
	lasts = is_lasting;
	failed = NULL;
}

const char *failing_call_end(void)
{
	left = 0;
	lasts = false;
	return failed;
}

static bool fails(const char *name, int error)
{
	if (left > 0 && --left == 0)
		failed = name;
	else if (!lasts || failed == NULL)
		return false;
	errno = error;
	return true;
}

static bool is_unsupported(int error)
{
	if (is_plain_filesystem)
		errno = error;
	return is_plain_filesystem;
}

/* Defines libc's symbol, whatever libc's headers make of that name. NEXT() is libc's own function. */
#define DEFINE(type, name, ...)                                                                    \
	type failing_##name(__VA_ARGS__) __asm__(#name);                                           \
	type failing_##name(__VA_ARGS__)
#define NEXT(name) (__extension__(typeof(&failing_##name)) dlsym(RTLD_NEXT, #name))

#define CALL(type, name, arguments, ...)                                                           \
	DEFINE(type, name, __VA_ARGS__)                                                            \
	{                                                                                          \
		return fails(#name, EIO) ? -1 : NEXT(name) arguments;                              \
	}
#define OPTIONAL_CALL(type, name, error, arguments, ...)                                           \
	DEFINE(type, name, __VA_ARGS__)                                                            \
	{                                                                                          \
		return is_unsupported(error) || fails(#name, EIO) ? -1 : NEXT(name) arguments;     \
	}
#define SYNC(name)                                                                                 \
	DEFINE(int, name, void)                                                                    \
	{                                                                                          \
		return fails(#name, EIO) ? -1 : 0;                                                 \
	}
#define ALLOCATION(name, arguments, ...)                                                           \
	void *real_##name(__VA_ARGS__) __asm__("__real_" #name);                                   \
	DEFINE(void *, __wrap_##name, __VA_ARGS__)                                                 \
	{                                                                                          \
		return fails(#name, ENOMEM) ? NULL : real_##name arguments;                        \
	}

/* These have two names, of which a program uses one or the other */
#define OFFSET_CALLS(bits, offset)                                                                 \
	CALL(ssize_t, pread##bits, (fd, p, len, at), int fd, void *p, size_t len, offset at)       \
	CALL(ssize_t, pwrite##bits, (fd, p, len, at), int fd, void *p, size_t len, offset at)      \
	CALL(offset, lseek##bits, (fd, at, from), int fd, offset at, int from)                     \
	CALL(int, ftruncate##bits, (fd, len), int fd, offset len)                                  \
	CALL(int, stat##bits, (path, st), const char *path, void *st)                              \
	CALL(int, fstat##bits, (fd, st), int fd, void *st)                                         \
	CALL(int, mkostemp##bits, (path, flags), char *path, int flags)                            \
	CALL(int, scandir##bits, (path, to, a, b), const char *path, void *to, void *a, void *b)   \
	DEFINE(int, posix_fallocate##bits, int fd, offset at, offset len)                          \
	{                                                                                          \
		return fails("fallocate", 0) ? ENOSPC : NEXT(posix_fallocate##bits)(fd, at, len);  \
	}                                                                                          \
	DEFINE(void *, mmap##bits, void *p, size_t len, int use, int flags, int fd, offset at)     \
	{                                                                                          \
		return fails("mmap", ENOMEM) ? MAP_FAILED                                          \
					     : NEXT(mmap##bits)(p, len, use, flags, fd, at);       \
	}                                                                                          \
	DEFINE(int, open##bits, const char *path, int flags, ...)                                  \
	{                                                                                          \
		va_list ap;                                                                        \
		mode_t mode;                                                                       \
                                                                                                   \
		va_start(ap, flags);                                                               \
		mode = (flags & O_CREAT) != 0 ? va_arg(ap, mode_t) : 0;                            \
		va_end(ap);                                                                        \
		return fails("open", ENFILE) ? -1 : NEXT(open##bits)(path, flags, mode);           \
	}

/* clang-format off */
OFFSET_CALLS(, long)
OFFSET_CALLS(64, off64_t)
CALL(ssize_t, read, (fd, p, len), int fd, void *p, size_t len)
CALL(ssize_t, write, (fd, p, len), int fd, void *p, size_t len)
CALL(ssize_t, getrandom, (p, len, flags), void *p, size_t len, unsigned int flags)
CALL(int, access, (path, mode), const char *path, int mode)
CALL(int, chmod, (path, mode), const char *path, mode_t mode)
CALL(int, chown, (path, user, group), const char *path, uid_t user, gid_t group)
CALL(int, pipe2, (fd, flags), int *fd, int flags)
CALL(int, memfd_create, (name, flags), const char *name, unsigned int flags)
CALL(int, rename, (from, to), const char *from, const char *to)
CALL(int, unlink, (path), const char *path)
OPTIONAL_CALL(int, link, EPERM, (from, to), const char *from, const char *to)
OPTIONAL_CALL(int, renameat2, EINVAL, (a, from, b, to, flags),
	      int a, const char *from, int b, const char *to, unsigned int flags)
OPTIONAL_CALL(ssize_t, copy_file_range, EOPNOTSUPP, (from, a, to, b, len, flags),
	      int from, void *a, int to, void *b, size_t len, unsigned int flags)
SYNC(fsync)
SYNC(fdatasync)
SYNC(msync)
ALLOCATION(malloc, (len), size_t len)
ALLOCATION(calloc, (n, len), size_t n, size_t len)
ALLOCATION(realloc, (p, len), void *p, size_t len)
ALLOCATION(reallocarray, (p, n, len), void *p, size_t n, size_t len)
/* clang-format on */

/* Linux frees the descriptor in any case */
DEFINE(int, close, int fd)
{
	int rc = NEXT(close)(fd);

	return fails("close", EIO) ? -1 : rc;
}

/* libc's own streams do not call the functions above */
static ssize_t stream_read(void *fd, char *p, size_t len)
{
	return failing_read((int)(intptr_t)fd, p, len);
}

static int stream_seek(void *fd, off64_t *at, int from)
{
	*at = failing_lseek64((int)(intptr_t)fd, *at, from);
	return *at < 0 ? -1 : 0;
}

static int stream_close(void *fd)
{
	return failing_close((int)(intptr_t)fd);
}

DEFINE(FILE *, fdopen, int fd, const char *mode)
{
	const cookie_io_functions_t stream = { stream_read, NULL, stream_seek, stream_close };

	if (strcmp(mode, "r") != 0)
		return NEXT(fdopen)(fd, mode);
	return fails("fdopen", ENOMEM) ? NULL : fopencookie((void *)(intptr_t)fd, mode, stream);
}

/* Of all that fcntl() does, only taking a lock fails. l_type begins both kinds of struct flock. */
#define LOCK_CALL(name)                                                                            \
	DEFINE(int, name, int fd, int command, ...)                                                \
	{                                                                                          \
		va_list ap;                                                                        \
		struct flock *lock;                                                                \
                                                                                                   \
		va_start(ap, command);                                                             \
		lock = va_arg(ap, struct flock *);                                                 \
		va_end(ap);                                                                        \
		return (command == F_SETLK || command == F_SETLKW) && lock->l_type != F_UNLCK &&   \
			       fails("lock", ENOLCK)                                               \
			   ? -1                                                                    \
			   : NEXT(name)(fd, command, lock);                                        \
	}

LOCK_CALL(fcntl)
LOCK_CALL(fcntl64)
