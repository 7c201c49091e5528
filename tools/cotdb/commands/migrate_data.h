/* SPDX-License-Identifier: GPL-3.0-or-later */
/* migrate_data.h: the parts of `cotdb migrate` that move databases. Both answer the exit code, and print. */
#ifndef COTDB_MIGRATE_DATA_H
#define COTDB_MIGRATE_DATA_H

#include "tools/common/tool.h"

/* --databases: from argv[1] on --replace and paths */
int migrate_databases(struct tool *t, int argc, char **argv);
/* --back; folder NULL: none was named */
int migrate_back(struct tool *t, const char *folder);

#endif
