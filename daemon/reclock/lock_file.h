/* SPDX-License-Identifier: GPL-3.0-or-later */
/* lock_file.h: the empty file on the cluster filesystem, for the backends that lock one */
#ifndef COTDB_LOCK_FILE_H
#define COTDB_LOCK_FILE_H

#include "backend.h"

/* Only while it is not open. HELD: it is now, but not locked. lock_file_close() follows any result. */
enum core_reclock_result lock_file_open(struct reclock *r);
/* Opens it, made if need be, and calls lock(), which returns 0 or sets errno as fcntl() does */
enum core_reclock_result lock_file_take(struct reclock *r, bool is_shared,
					int (*lock)(const struct reclock *r, bool is_shared));
/* HELD if the path still names the file that is open */
enum core_reclock_result lock_file_check(struct reclock *r);
/* Closes it, which lets the lock go */
void lock_file_close(struct reclock *r);
int lock_file_fd(void);

#endif
