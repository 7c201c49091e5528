/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fsm.c: see fsm.h */
#include "fsm.h"

#include <stdarg.h>
#include <stdio.h>
#include "daemon/common/fatal.h"

static bool fsm_is_logged(const struct fsm_log *log, enum core_log level)
{
	return log != NULL && (log->is_wanted == NULL || log->is_wanted(log->world, level));
}

void fsm_move(const struct fsm_type *type, struct fsm *f, uint32_t to, const struct fsm_log *log,
	      const void *owner, const char *cause, ...)
{
	const struct fsm_state *from = &type->states[f->state];
	bool is_allowed = (from->to & FSM_TO(to)) != 0;

	f->moves++;
	if (!is_allowed || (to != f->state && fsm_is_logged(log, type->level))) {
		char why[384], text[512];
		va_list ap;

		va_start(ap, cause);
		vsnprintf(why, sizeof(why), cause, ap);
		va_end(ap);
		snprintf(text, sizeof(text), "%s changed from %s to %s: %s%s moves=%llu",
			 type->name, from->name, type->states[to].name, why,
			 strchr(why, '|') != NULL ? "" : " |", (unsigned long long)f->moves);
		if (!is_allowed)
			bug("forbidden move: %s", text);
		log->write(log->world, type->level, text);
	}
	f->state = to;
	type->invariant(owner, f);
}
