/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * recovery.c: cotdb recovery [--wait TIME]. The engine cannot be asked to say when a
 * recovery is over (it may be the one that is started again for it), so it is asked again and
 * again.
 */
#include "commands.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/supervisor_ask.h"
#include "lib/duration.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/ask_nodes.h"
#include "tools/common/clean.h"
#include "tools/common/colour.h"
#include "tools/cotdb/output/recovery_text.h"
#include "tools/cotdb/output/status_text.h"

#define ASK_AGAIN_MS 100
#define OTHERS_MS    1000 /* for the other nodes' waits */
#define TELL_MS	     1000 /* who does not look at a terminal is told of it so often at most */

struct recovery_wait {
	uint64_t end_ms, told_ms;
	bool is_terminal;
	char told[RECOVERY_LINE_SIZE];
};

/* On stderr, so that it is in nobody's way */
static void tell(struct recovery_wait *w, char *line)
{
	uint64_t now = monotonic_ms();

	clean(line);
	if (strcmp(line, w->told) == 0 || (!w->is_terminal && now - w->told_ms < TELL_MS))
		return;
	w->told_ms = now;
	(void)snprintf(w->told, sizeof(w->told), "%s", line);
	fprintf(stderr, w->is_terminal ? "\r\033[K%.100s" : "%s\n", line);
	(void)fflush(stderr);
}

/* Whether the engine may be back before the end: a supervisor that starts it is there */
static bool error_may_pass(const struct tool *t, int error)
{
	return (error == -ETIMEDOUT || ask_found_nobody(error)) &&
	       supervisor_is_locked(t->run_dir) == 1;
}

/* Asks until it is over, or the end: 0 with the last answer, or -errno of the last try */
static int wait_over(struct tool *t, struct recovery_wait *w, struct json_object **status)
{
	for (;;) {
		char line[RECOVERY_LINE_SIZE] = "the engine does not answer";
		uint64_t now = monotonic_ms();
		int rc;

		t->deadline_ms = now + t->timeout_ms;
		if (now < w->end_ms && t->deadline_ms > w->end_ms)
			t->deadline_ms = w->end_ms;
		rc = ask_status(t, status);
		if (rc == 0 && field_bool(*status, "recovery.is_over", false))
			return 0;
		if ((rc != 0 && !error_may_pass(t, rc)) ||
		    monotonic_ms() + ASK_AGAIN_MS >= w->end_ms)
			return rc;
		if (rc == 0)
			recovery_text_line(*status, line, sizeof(line));
		json_object_put(*status);
		*status = NULL;
		tell(w, line);
		(void)poll(NULL, 0, ASK_AGAIN_MS);
	}
}

/* A node that has not reported usually waits for a lock, and only that node knows who holds it */
static void waits_print(struct tool *t, struct json_object *status)
{
	const struct cotdb_control question = { .opcode = COTDB_CONTROL_STATUS };
	struct node_answers a = { NULL, 0 };
	struct cotdb *h = NULL;

	status_text_waits(status, field_text(status, "node.name", "?"), stdout);
	(void)fflush(stdout);
	t->deadline_ms = monotonic_ms() + (t->timeout_ms < OTHERS_MS ? t->timeout_ms : OTHERS_MS);
	if (field_count(status, "recovery.waits_for") > 0 && ask_connect(t, &h) == 0)
		ask_nodes(h, status, &question, t->deadline_ms, &a);
	for (size_t i = 0; i < a.n; i++)
		if (a.of[i].pnn != field_number(status, "node.pnn", UINT64_MAX))
			status_text_waits(a.of[i].answer, a.of[i].name, stdout);
	node_answers_free(&a);
	cotdb_close(h);
}

int command_recovery(struct tool *t)
{
	struct recovery_wait w = { .is_terminal = is_terminal(stderr) };
	struct json_object *status = NULL, *answer;
	const char *time = t->option[TOOL_OPTION_wait_for];
	unsigned int wait_ms = 0;
	int code = TOOL_EXIT_OK, rc;

	if (time != NULL && duration_parse(time, &wait_ms) != 0)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--wait needs a time such as 500ms, 5s or 2min, up to a day");
	w.end_ms = monotonic_ms() + wait_ms;
	rc = wait_over(t, &w, &status);
	if (w.is_terminal && w.told[0] != '\0')
		fputs("\r\033[K", stderr);
	if (rc != 0)
		return ask_failed(t, rc);
	if (!field_bool(status, "recovery.is_over", false))
		code = TOOL_EXIT_RECOVERING;
	if (t->is_json) {
		answer = json_object_new_object();
		json_object_object_add(answer, "recovery",
				       json_object_get(field(status, "recovery")));
		code = tool_print_json(t, answer, (enum tool_exit)code);
	} else {
		recovery_text(status, stdout);
		if (code == TOOL_EXIT_RECOVERING)
			waits_print(t, status);
		code = fflush(stdout) == 0 && !ferror(stdout) ? code : TOOL_EXIT_FAILED;
	}
	json_object_put(status);
	return code;
}
