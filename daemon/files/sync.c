/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sync.c: see sync.h. A failed sync can pass for a success in two ways.
 *
 * Linux reports a failed write once, and marks its pages as clean. They can still be read, and the next sync succeeds
 * without them. So all pages are made dirty again.
 *
 * libtdb ignores a failure of the sync that removes its recovery mark, although a power loss then rolls the transaction
 * back. It also ignores all failures of the repack that may follow, which overwrites tdb_error()
 * (tdb_transaction_commit()). Only its log has each of them (transaction_sync()).
 */
#include "sync.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/tdb_rc.h"

static void pages_dirty(int fd)
{
	static char buf[1 << 17];
	off_t at = 0;
	ssize_t n;

	while ((n = pread(fd, buf, sizeof(buf), at)) > 0 && pwrite(fd, buf, (size_t)n, at) == n)
		at += n;
}

int sync_file(int fd)
{
	int rc = fsync(fd) == 0 ? 0 : -errno;

	if (rc != 0)
		pages_dirty(fd);
	return rc;
}

struct listener {
	struct tdb_logging_context before;
	bool has_failed;
};

__attribute__((format(printf, 3, 4))) static void
listener_log(struct tdb_context *tdb, enum tdb_debug_level level, const char *format, ...)
{
	struct listener *l = tdb_get_logging_private(tdb);
	char text[512];
	va_list ap;

	if (strstr(format, "sync failed") != NULL ||
	    strstr(format, "failed to remove recovery magic") != NULL)
		l->has_failed = true;
	va_start(ap, format);
	(void)vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	l->before.log_fn(tdb, level, "%s", text);
}

int sync_commit(struct tdb_context *tdb)
{
	struct listener l = { .before = { tdb_log_fn(tdb), tdb_get_logging_private(tdb) } };
	int rc;

	tdb_set_logging_function(tdb, &(struct tdb_logging_context){ listener_log, &l });
	errno = 0;
	rc = tdb_transaction_commit(tdb) == 0 ? 0 : tdb_rc(tdb);
	tdb_set_logging_function(tdb, &l.before);
	if (!l.has_failed)
		return rc;
	pages_dirty(tdb_fd(tdb));
	return rc != 0 ? rc : -EIO;
}
