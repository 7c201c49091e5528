/* SPDX-License-Identifier: GPL-3.0-or-later */
/* commands.h: a function for each row of commands.def; tool.h says what it has to do */
#ifndef COTDB_COMMANDS_H
#define COTDB_COMMANDS_H

#include <stdio.h>
#include "tools/common/tool.h"

#define COMMAND(function, ...) int command_##function(struct tool *t);
#include "tools/common/commands.def"

/* A whole command that prints one member of the status, by print() or as JSON */
int command_part(struct tool *t, const char *name,
		 void (*print)(struct json_object *status, FILE *out, const char *indent));

/* Leaves the command to cotdb-operate */
int command_operate(struct tool *t);

/* The parts of `cotdb migrate` that move databases: --databases, and --back */
int migrate_databases(struct tool *t);
int migrate_back(struct tool *t, const char *directory);

#endif
