/* SPDX-License-Identifier: GPL-3.0-or-later */
/* lock_file.h: the empty file on the cluster filesystem, for the backends that lock one */
#ifndef COTDB_LOCK_FILE_H
#define COTDB_LOCK_FILE_H

#include "backend.h"

/* Opens the file, which must not be open yet. HELD: it is open, but not locked. lock_file_close() follows any
 * result. */
enum core_reclock_result lock_file_open(struct reclock *r);
/* Opens or creates the file, and calls lock(), which returns 0 or sets errno as fcntl() does */
enum core_reclock_result lock_file_take(struct reclock *r, bool is_shared,
					int (*lock)(const struct reclock *r, bool is_shared));
/* HELD if the path still names the file that is open */
enum core_reclock_result lock_file_check(struct reclock *r);
/* Closes the file, which releases the lock */
void lock_file_close(struct reclock *r);
int lock_file_fd(void);

#endif
