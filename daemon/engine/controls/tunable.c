/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tunable.c: see tunable.h */
#include "tunable.h"

#include <errno.h>
#include <string.h>
#include "daemon/core/core.h"
#include "daemon/engine/clients/client_private.h"

#define VACUUM_RESTS 5U /* an empty record rests for a fifth of VacuumInterval */

static void tunables_set(struct tunables *t, const char *list)
{
	struct tunable_setting s;

	while (tunable_setting_next(&list, &s) > 0)
		t->value[s.id] = s.value;
}

void tunables_init(struct tunables *t, const char *list)
{
	for (size_t i = 0; i < TUNABLE_COUNT; i++)
		t->value[i] = tunable_table[i].dflt;
	tunables_set(t, list);
}

void tunables_apply(const struct tunables *t, struct core *core)
{
	uint32_t interval_s = tunable_get(t, TUNABLE_VacuumInterval);

	if (interval_s > UINT32_MAX / 1000)
		interval_s = UINT32_MAX / 1000;
	core_vacuum_tune(core, interval_s * 1000 / VACUUM_RESTS, interval_s * 1000);
	core_sticky(core, &(struct core_sticky){
			      .moves = tunable_get(t, TUNABLE_HopcountMakeSticky),
			      .duration_ms = tunable_get(t, TUNABLE_StickyDuration) * 1000ULL,
			      .pindown_ms = tunable_get(t, TUNABLE_StickyPindown),
			  });
}

void tunables_reload(struct engine *e, const char *list)
{
	const char *before = e->options->text[OPTION_tunables];
	struct tunables *t = &e->clients->tunables;
	struct tunable_setting s;

	if (strcmp(before, list) == 0)
		return;
	while (tunable_setting_next(&before, &s) > 0)
		t->value[s.id] = tunable_table[s.id].dflt;
	tunables_set(t, list);
	tunables_apply(t, e->core);
}

int tunable_list(char *text, size_t size)
{
	size_t at = 0;

	for (size_t i = 0; i < TUNABLE_COUNT; i++) {
		size_t len = strlen(tunable_table[i].name);
		if (tunable_table[i].is_obsolete)
			continue;
		if (size - at < len + 2)
			return -ENOSPC;
		text[at++] = ':';
		memcpy(text + at, tunable_table[i].name, len);
		at += len;
	}
	text[at++] = '\0';
	return (int)at;
}

void tunables_by_place(const struct tunables *t, uint32_t value[TUNABLE_COUNT])
{
	for (size_t i = 0; i < TUNABLE_COUNT; i++)
		value[tunable_table[i].place] = t->value[i];
}
