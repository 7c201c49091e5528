/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tunable.h: the values of CTDB's tunables in this engine */
#ifndef COTDB_TUNABLE_H
#define COTDB_TUNABLE_H

#include <stddef.h>
#include <stdint.h>
#include "daemon/common/tunable_table.h"

struct tunables {
	uint32_t value[TUNABLE_COUNT];
};

/* The defaults, and what the option tunables has in its list */
void tunables_init(struct tunables *t, const char *list);
static inline uint32_t tunable_get(const struct tunables *t, enum tunable_id id)
{
	return t->value[id];
}
struct core;
/* Passes those that concern it to the core */
void tunables_apply(const struct tunables *t, struct core *core);
struct engine;
/* The option is about to get this list. What `ctdb setvar` has set stays, unless the list changes, and the old or the
 * new one names it. */
void tunables_reload(struct engine *e, const char *list);
/* The names that are not obsolete, ":A:B:C", with a NUL. The length with the NUL, or -ENOSPC */
int tunable_list(char *text, size_t size);
/* All values, in CTDB's order */
void tunables_by_place(const struct tunables *t, uint32_t value[TUNABLE_COUNT]);

#endif
