/* SPDX-License-Identifier: GPL-3.0-or-later */
/* effects.h: what a change of the configuration would do to the resources that run */
#ifndef COTDB_FORECAST_EFFECTS_H
#define COTDB_FORECAST_EFFECTS_H

#include "lib/cib/cib.h"

/* What Pacemaker would do to a resource that runs now */
struct forecast_effect {
	char *resource, *node; /* a primitive, and where it runs */
	const char *verb;      /* "stop", "move", "restart" or "demote" */
};

struct forecast_effects {
	struct forecast_effect *list;
	size_t n;
	char error[CIB_TEXT_SIZE];
};

/* Finds the effects of an uncommitted CIB. False: e->error says why they are not known. Either way the caller frees
 * *e. */
bool forecast_effects_find(const struct cib *planned, unsigned int timeout_ms,
			   struct forecast_effects *e);
void forecast_effects_free(struct forecast_effects *e);

#endif
