/* SPDX-License-Identifier: GPL-3.0-or-later */
/* state_file.c: see state_file.h */
#include "state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"

enum { PATH_SIZE = 4300 };

static uint64_t fnv1a(const char *p, size_t len)
{
	uint64_t h = UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < len; i++)
		h = (h ^ (uint8_t)p[i]) * UINT64_C(0x100000001b3);
	return h;
}

void state_text_add(struct state_text *t, const char *format, ...)
{
	va_list ap;
	int n;

	va_start(ap, format);
	n = vsnprintf(t->p + t->len, t->size - t->len, format, ap);
	va_end(ap);
	if (n < 0 || (size_t)n >= t->size - t->len)
		t->has_overflowed = 1;
	else
		t->len += (size_t)n;
}

void state_text_end(struct state_text *t)
{
	state_text_add(t, "sum %016" PRIx64 "\n", fnv1a(t->p, t->len));
}

int state_folder_sync(const char *path)
{
	const char *slash = strrchr(path, '/');
	char dir[PATH_SIZE] = ".";
	int fd, rc = 0;

	if (slash != NULL && (size_t)(slash - path) + 2 > sizeof(dir))
		return -ENAMETOOLONG;
	if (slash != NULL) /* with the slash, for "/" */
		snprintf(dir, sizeof(dir), "%.*s", (int)(slash - path) + 1, path);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (fsync(fd) != 0)
		rc = -errno;
	close(fd);
	return rc;
}

int state_file_replace(const char *path, const struct state_text *t)
{
	char tmp[PATH_SIZE];
	int fd, rc;

	if (t->has_overflowed)
		return -EMSGSIZE;
	if ((size_t)snprintf(tmp, sizeof(tmp), "%s.tmp", path) >= sizeof(tmp))
		return -ENAMETOOLONG;
	fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	rc = fd_write(fd, t->p, t->len);
	if (rc == 0 && fsync(fd) != 0)
		rc = -errno;
	if (close(fd) != 0 && rc == 0)
		rc = -errno;
	if (rc == 0 && rename(tmp, path) != 0)
		rc = -errno;
	if (rc != 0) /* the disk may be short of the space that it takes */
		unlink(tmp);
	return rc == 0 ? state_folder_sync(path) : rc;
}

int state_file_read(const char *path, char *text, size_t size, size_t *len)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	ssize_t n;

	*len = 0;
	if (fd < 0)
		return -errno;
	n = fd_read(fd, text, size - 1);
	close(fd);
	*len = n > 0 ? (size_t)n : 0;
	text[*len] = '\0';
	return n < 0 ? (int)n : 0;
}

int state_take_number(const char **p, int base, uint64_t max, uint64_t *v)
{
	const char *digits = "0123456789abcdef", *at;
	size_t n = 0;

	*v = 0;
	while (**p != '\0' && (at = strchr(digits, **p)) != NULL && at - digits < base) {
		uint64_t digit = (uint64_t)(at - digits);

		if (++n > (base == 16 ? 16 : 20) || *v > (UINT64_MAX - digit) / (uint64_t)base)
			return -EBADMSG;
		*v = *v * (uint64_t)base + digit;
		(*p)++;
	}
	return n > 0 && *v <= max ? 0 : -EBADMSG;
}

int state_take_word(const char **p, const char *word)
{
	size_t len = strlen(word);

	if (strncmp(*p, word, len) != 0)
		return -EBADMSG;
	*p += len;
	return 0;
}

int state_take_end(const char **p, const char *text)
{
	const char *summed = *p;
	uint64_t v;

	if (state_take_word(p, "sum ") != 0 || state_take_number(p, 16, UINT64_MAX, &v) != 0 ||
	    state_take_word(p, "\n") != 0 || **p != '\0' ||
	    v != fnv1a(text, (size_t)(summed - text)))
		return -EBADMSG;
	return 0;
}
