/* SPDX-License-Identifier: GPL-3.0-or-later */
/* supervisor.c: cotdb supervisor VERB [-- --OPTION=VALUE...] */
#include "config.h"
#include "commands.h"
#include "tools/cotdb/supervisor_act.h"

#include <stdlib.h>
#include "lib/monotonic.h"

int command_supervisor(struct tool *t)
{
	struct supervisor_act act = {
		.run_dir = t->run_dir,
		.program = getenv("COTDBD"),
		.timeout_ms = t->timeout_ms,
		.is_json = t->is_json,
		.options = t->operands.word + 1,
		.out = stdout,
	};

	if (act.program == NULL)
		act.program = SBINDIR "/cotdbd";
	monotonic_skip_pauses();
	return supervisor_act(&act, t->operands.word[0]);
}
