/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_reload.c: new options for a running daemon. The supervisor checks them as at its start, and takes all or
 * none. The engine that runs is sent them, and each later one has them on its command line.
 */
#include <stdlib.h>
#include <string.h>
#include "supervisor.h"
#include "daemon/common/log.h"
#include "daemon/common/options_reload.h"

struct supervise_config supervisor_config(const struct supervisor *s)
{
	const uint64_t *number = s->options.number;

	return (struct supervise_config){
		.pnn = { s->pnn },
		.drain_timeout_ms = (uint32_t)number[OPTION_drain_timeout],
		.stop_timeout_ms = (uint32_t)number[OPTION_stop_timeout],
		.retire_timeout_ms = (uint32_t)number[OPTION_retire_timeout],
		.hang_timeout_ms = (uint32_t)number[OPTION_hang_timeout],
		.restart_limit = (uint32_t)number[OPTION_restart_limit],
		.restart_window_ms = (uint32_t)number[OPTION_restart_window],
	};
}

static void changes_log(const struct options *now, const struct options *next)
{
	for (size_t i = 0; i < OPTION_COUNT_OF; i++)
		if (strcmp(now->text[i], next->text[i]) != 0)
			log_notice("option reloaded | option=%s value='%s' was='%s'",
				   option_table[i].name, next->text[i], now->text[i]);
}

static int next_check(const struct supervisor *s, const char *lines, struct options *next,
		      struct start_error *e)
{
	if (options_next(&s->options, lines, next, e->text, sizeof(e->text)) != 0)
		return e->why = REASON_BAD_OPTION;
	if (start_options_check(next, e) == REASON_NONE)
		return REASON_NONE;
	free(next->lines);
	return e->why;
}

int supervisor_reload(struct supervisor *s, const char *lines, struct start_error *e)
{
	struct supervise_config config;
	struct options next;

	if (next_check(s, lines, &next, e) != REASON_NONE) {
		log_error("reload refused, keeping the old options: %s", e->text);
		return e->why;
	}
	changes_log(&s->options, &next);
	options_replace(&s->options, &next);
	config = supervisor_config(s);
	supervise_configure(s->machine, &config);
	engine_tell_options(s, lines);
	return REASON_NONE;
}
