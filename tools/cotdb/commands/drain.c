/* SPDX-License-Identifier: GPL-3.0-or-later */
/* drain.c: cotdb drain [--wait], and cotdb undrain */
#include "commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/progress.h"

#define LOOK_MS 100 /* how often --wait looks */

/* Prints what the engine says about it; the exit code */
static int drain_show(struct tool *t, struct json_object *status, enum tool_exit code)
{
	struct json_object *draining = field(status, "draining");
	int rc;

	progress_clear();
	if (t->is_json) {
		json_object_get(draining);
		json_object_put(status);
		return tool_print_json(t, draining, code);
	}
	if (strcmp(field_text(draining, "state", "?"), "off") == 0)
		print_line(stdout, "off: this node is not draining");
	else
		print_line(stdout, "%s: %s records handed over, %s left",
			   field_text(draining, "state", "?"), field_text(draining, "given", "?"),
			   field_number(draining, "passes", 0) == 0
			       ? "an unknown number"
			       : field_text(draining, "left", "?"));
	rc = fflush(stdout) == 0 ? (int)code : TOOL_EXIT_FAILED;
	json_object_put(status);
	return rc;
}

/* How many records are left is known after the first pass */
static void drain_progress(const struct tool *t, struct json_object *status)
{
	uint64_t given = field_number(status, "draining.given", 0);
	bool is_known = field_number(status, "draining.passes", 0) > 0;
	char text[64];

	(void)snprintf(text, sizeof(text), "%" PRIu64 " records handed over", given);
	progress_show(t, "draining:", text, given,
		      is_known ? given + field_number(status, "draining.left", 0) : 0);
}

static int drain_wait(struct tool *t)
{
	const struct timespec pause = { .tv_nsec = LOOK_MS * 1000000L };

	for (;;) {
		struct json_object *status = NULL;
		int code = ask_status_or_fail(t, &status);
		const char *state;

		if (code != TOOL_EXIT_OK)
			return code;
		state = field_text(status, "draining.state", "off");
		if (strcmp(state, "drained") == 0)
			return drain_show(t, status, TOOL_EXIT_OK);
		if (strcmp(state, "draining") != 0) {
			json_object_put(status);
			return tool_fail(t, TOOL_EXIT_FAILED, "this node is no longer draining");
		}
		if (!field_bool(status, "is_active", false)) {
			json_object_put(status);
			return tool_fail(t, TOOL_EXIT_NOT_ACTIVE,
					 "this node is not active, so it cannot hand records over");
		}
		if (tool_left_ms(t) <= LOOK_MS)
			return drain_show(t, status, TOOL_EXIT_TIMEOUT);
		drain_progress(t, status);
		json_object_put(status);
		(void)nanosleep(&pause, NULL);
	}
}

int command_drain(struct tool *t)
{
	struct json_object *status = NULL;
	int code = ask_control_or_fail(t, COTDB_CONTROL_DRAIN, 1);

	if (code != TOOL_EXIT_OK)
		return code;
	if (t->option[TOOL_OPTION_wait] != NULL)
		return drain_wait(t);
	code = ask_status_or_fail(t, &status);
	return code == TOOL_EXIT_OK ? drain_show(t, status, TOOL_EXIT_OK) : code;
}

int command_undrain(struct tool *t)
{
	struct json_object *status = NULL;
	int code;

	code = ask_control_or_fail(t, COTDB_CONTROL_DRAIN, 0);
	if (code == TOOL_EXIT_OK)
		code = ask_status_or_fail(t, &status);
	return code == TOOL_EXIT_OK ? drain_show(t, status, TOOL_EXIT_OK) : code;
}
