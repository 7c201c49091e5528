/* SPDX-License-Identifier: GPL-3.0-or-later */
/* db_restore.h: what `cotdb db restore` does, for other commands */
#ifndef COTDB_DB_RESTORE_H
#define COTDB_DB_RESTORE_H

#include "daemon/files/save.h"
#include "tools/cotdb/db/source.h"

struct db_restored {
	size_t added, replaced, deleted;
	char kept[SAVE_PATH_SIZE]; /* saved file with the previous records; "": there were none */
};

/* Restores a saved file or a backup on all nodes in one commit; prints nothing but failures. Returns 0, or the exit
 * code of the reported error. */
int db_restore(struct tool *t, const struct db_args *a, struct db_restored *done);

#endif
