/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backup_target.h: where a backup goes: a file that appears whole or not at all, alone or among others in a directory */
#ifndef COTDB_BACKUP_TARGET_H
#define COTDB_BACKUP_TARGET_H

#include <limits.h>
#include "tools/common/tool.h"

struct backup_target {
	int fd; /* of the temporary file */
	char path[PATH_MAX], dir[PATH_MAX];
	char prefix
	    [80]; /* of the names of this node's backups in dir; "": the operand named a file */
};

/* Whether the operand names a directory: it is one, or ends with a slash */
bool backup_target_is_dir(const char *operand);

/* All return 0, or the exit code of the reported error. */

/* Creates the temporary file. Call backup_target_close() whatever is returned. One per process at a time. */
int backup_target_open(struct backup_target *b, struct tool *t, const char *operand,
		       const char *node, uint64_t time_s);
/* Gives the file its final name. The caller must have synced it. */
int backup_target_commit(struct backup_target *b, struct tool *t);
/* Removes this node's oldest backups in the directory, so that keep are left, the new one among them. Their paths are
 * added to the list removed. */
int backup_target_prune(const struct backup_target *b, struct tool *t, size_t keep,
			struct json_object *removed);
/* Removes the temporary file, unless it has been committed */
void backup_target_close(struct backup_target *b);

#endif
