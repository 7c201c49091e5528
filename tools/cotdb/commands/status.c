/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status.c: cotdb status. The engine is asked first; where it does not answer, its
 * supervisor, which answers also while the engine hangs or is being started again.
 */
#include "commands.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib_corosync.h"
#include "daemon/common/supervisor_ask.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/run.h"
#include "tools/cotdb/health/health.h"
#include "tools/cotdb/output/status_text.h"

/* Prints for which nodes corosync waits, if it does. libcmap has no time-out, so this runs in a child. */
static int quorum_wait_print(const void *arg)
{
	struct cib_corosync c = { .is_known = false };
	char who[CIB_TEXT_SIZE];
	enum cib_refusal rule = cib_corosync_read(&c) == 0
				    ? cib_corosync_waits(&c, who, sizeof(who))
				    : CIB_REFUSAL_NONE;

	(void)arg;
	if (rule != CIB_REFUSAL_NONE)
		printf("%s: %s; %s", cib_refusal_row(rule)->sentence, who,
		       cib_refusal_row(rule)->cure);
	return 0;
}

static int without_daemon(struct tool *t, int error)
{
	struct run quorum = run_function(quorum_wait_print, NULL, tool_left_ms(t));
	int code = quorum.len_bytes > 0
		       ? tool_fail(t, TOOL_EXIT_NOT_RUNNING, "no daemon runs on this node: %s",
				   quorum.output)
		       : ask_failed(t, error);

	free(quorum.output);
	return code;
}

static int supervisor_status(struct tool *t, const char *why, int error)
{
	static char text[SUPERVISOR_ANSWER_SIZE];
	struct json_object *answer, *status;
	unsigned int left_ms = tool_left_ms(t);
	int rc = supervisor_ask_text(t->run_dir, "status", left_ms != 0 ? left_ms : 1, text,
				     sizeof(text));

	/* The daemon has ended while it was asked */
	if ((error == -ECONNRESET || error == -EPIPE) && ask_found_nobody(rc))
		error = -ECONNREFUSED;
	if (rc != 0 && (error == -ENOENT || error == -ECONNREFUSED) &&
	    supervisor_is_locked(t->run_dir) != 1)
		return without_daemon(t, error);
	if (rc != 0)
		return ask_failed(t, error);
	answer = json_tokener_parse(text);
	if (!json_object_is_type(answer, json_type_object)) {
		json_object_put(answer);
		return tool_fail(t, TOOL_EXIT_FAILED, "cannot parse the supervisor's answer");
	}
	if (!t->is_json) {
		status_text_supervisor(answer, why, stdout);
		json_object_put(answer);
		return fflush(stdout) == 0 ? TOOL_EXIT_NOT_ACTIVE : TOOL_EXIT_FAILED;
	}
	status = json_object_new_object();
	json_object_object_add(status, "is_active", json_object_new_boolean(0));
	json_object_object_add(status, "engine_error", json_object_new_string(why));
	json_object_object_add(
	    status, "allow_unfenced",
	    json_object_new_boolean(field_bool(answer, "allow_unfenced", false)));
	json_object_object_add(status, "supervisor", answer);
	return tool_print_json(t, status, TOOL_EXIT_NOT_ACTIVE);
}

int command_status(struct tool *t)
{
	struct json_object *status = NULL;
	bool is_active;
	int rc;

	rc = ask_status_early(t, &status);
	if (rc == -ENOENT || rc == -ECONNREFUSED)
		return supervisor_status(t, "its socket does not exist", rc);
	if (rc == -ETIMEDOUT)
		return supervisor_status(t, "no answer in time", rc);
	if (rc == -ECONNRESET || rc == -EPIPE)
		return supervisor_status(t, "it closed the connection", rc);
	if (rc != 0)
		return ask_failed(t, rc);
	health_warnings_add(status);
	is_active = field_bool(status, "is_active", false);
	if (t->is_json)
		return tool_print_json(t, status, is_active ? TOOL_EXIT_OK : TOOL_EXIT_NOT_ACTIVE);
	status_text(status, stdout);
	json_object_put(status);
	if (fflush(stdout) != 0)
		return TOOL_EXIT_FAILED;
	return is_active ? TOOL_EXIT_OK : TOOL_EXIT_NOT_ACTIVE;
}
