/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate_copies.h: ctdbd's persistent databases in files: its own (NAME.tdb.N) and those of `ctdb backupdb`, of one
 * node or of several.
 */
#ifndef COTDB_MIGRATE_COPIES_H
#define COTDB_MIGRATE_COPIES_H

#include "content.h"

struct migrate_copy {
	char *path;
	char database[CONTENT_NAME_SIZE];
};

struct migrate_copies {
	struct migrate_copy *copy; /* by database, then by path */
	size_t n;
	char **skipped; /* files that are not databases, each with the reason */
	size_t skipped_n;
};

/* Adds a file, or all files below a directory. Returns 0, or -errno if the path cannot be read. */
int migrate_copies_add(struct migrate_copies *c, const char *path);
void migrate_copies_sort(struct migrate_copies *c);
void migrate_copies_free(struct migrate_copies *c);

/* Whether ctdbd would prefer a to b: it has a higher sequence number, or the same number and a higher rsn. If both are
 * equal, neither is newer. */
bool migrate_copy_is_newer(const struct content *a, const struct content *b);

#endif
