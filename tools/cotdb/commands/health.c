/* SPDX-License-Identifier: GPL-3.0-or-later */
/* health.c: cotdb health. Its exit codes are those of a monitoring plugin, not of exit.def. */
#include "commands.h"

#include "lib/status/field.h"
#include "tools/common/json_print.h"
#include "tools/cotdb/health/health.h"

int command_health(struct tool *t)
{
	json *facts, *report = health_report(t, &facts);
	int code = (int)field_number(report, "code", HEALTH_UNKNOWN);
	bool is_printed;

	if (t->is_json) {
		is_printed = json_print(stdout, json_object_get(report), JSON_ON_LINES);
	} else {
		health_text(report, stdout);
		is_printed = fflush(stdout) == 0;
	}
	json_object_put(report);
	json_object_put(facts);
	return is_printed || code != HEALTH_OK ? code : HEALTH_UNKNOWN;
}
