/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backup_write.h: writes a database as `ctdb backupdb` does, without a seek, and with one buffer of records in memory */
#ifndef COTDB_BACKUP_WRITE_H
#define COTDB_BACKUP_WRITE_H

#include <stdint.h>
#include "lib/cotdb.h"

typedef int backup_record_fn(void *arg, const struct cotdb_record *r);

struct backup_write {
	const char *database; /* the file holds only the first 63 bytes */
	uint64_t time_s;
	/* Calls record() for each record, as cotdb_each() does. It is called twice, first to count them. */
	int (*each)(void *arg, backup_record_fn *record, void *record_arg);
	/* Gets the file's length before any of its bytes; may be NULL */
	int (*begin)(void *arg, uint64_t len_bytes);
	int (*put)(void *arg, const void *p, size_t len);
	void *arg;
};

/* Deleted records are left out. Returns 0; -EAGAIN if the records differed in the second pass; or the first error of a
 * function above. */
int backup_write(const struct backup_write *w);

#endif
