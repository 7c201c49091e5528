/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backend.c: what the backends share (backend.h) */
#include "backend.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/text.h"

static void __attribute__((format(printf, 3, 0)))
text_set(struct reclock *r, int error, const char *format, va_list ap)
{
	size_t len;

	vsnprintf(r->text, sizeof(r->text), format, ap);
	len = strlen(r->text);
	if (error != 0)
		snprintf(r->text + len, sizeof(r->text) - len, ": %s", strerror(error));
	text_end(r->text);
}

enum core_reclock_result backend_fail(struct reclock *r, int error, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	text_set(r, error, format, ap);
	va_end(ap);
	return CORE_RECLOCK_ERROR;
}

enum core_reclock_result backend_down(struct reclock *r, int error, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	text_set(r, error, format, ap);
	va_end(ap);
	return CORE_RECLOCK_DOWN;
}

/* The note is a symbolic link, which is there whole or not at all whenever its writer is killed */
static void note_path(const struct reclock *r, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/cotdb-reclock.note", r->options->text[OPTION_run_dir]);
}

int backend_note_write(const struct reclock *r, const char *text)
{
	char path[PATH_MAX];

	note_path(r, path);
	(void)unlink(path);
	return text[0] == '\0' || symlink(text, path) == 0 ? 0 : -errno;
}

void backend_note_read(const struct reclock *r, char *text, size_t size)
{
	char path[PATH_MAX];
	ssize_t len;

	note_path(r, path);
	len = readlink(path, text, size - 1);
	text[len > 0 ? len : 0] = '\0';
}
