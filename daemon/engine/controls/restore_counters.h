/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_counters.h: keeps `ctdb restoredb` from setting Samba's counters of ids back */
#ifndef COTDB_RESTORE_COUNTERS_H
#define COTDB_RESTORE_COUNTERS_H

#include "daemon/core/core_restore.h"
#include "daemon/engine/engine.h"
#include "lib/cursor.h"

/* How much longer the records can get */
enum { RESTORE_COUNTERS_BYTES = 1024 };

/* Appends the restore's records to w, and sets *count. Where this node's replica has a higher counter than the backup,
 * or the backup has none, that is written instead. 0; -EAGAIN: a counter is locked; -errno */
int restore_counters_merge(struct engine *e, const struct core_restore *x, struct writer *w,
			   uint32_t *count);

#endif
