/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tunable_table.h: the names and defaults of CTDB's tunables (tunable.def), and the option that sets them */
#ifndef COTDB_TUNABLE_TABLE_H
#define COTDB_TUNABLE_TABLE_H

#include <stdint.h>
#include "lib/slice.h"

enum tunable_id {
#define TUNABLE(name, place, dflt, is_obsolete) TUNABLE_##name,
#include "tunable.def"
#undef TUNABLE
	TUNABLE_COUNT
};

struct tunable_row {
	const char *name;
	uint32_t place, dflt;
	bool is_obsolete;
};
extern const struct tunable_row tunable_table[TUNABLE_COUNT];

struct tunable_setting {
	enum tunable_id id;
	uint32_t value;
};

/* The tunable of that name (in any case; with or without its NUL), or -ENOENT */
int tunable_by_name(struct slice name);
/* Reads the next NAME=VALUE of a list with spaces or commas, and moves *list past it. 1; 0: the list has ended;
 * -ENOENT: no such tunable; -EINVAL: no decimal number of 32 bits */
int tunable_setting_next(const char **list, struct tunable_setting *setting);

#endif
