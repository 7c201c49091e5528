/* SPDX-License-Identifier: GPL-3.0-or-later */
/* top.c: cotdb top: what the cluster is busy with. Live on a terminal; else, or with --once, one report of one second. */
#include "commands.h"

#include <poll.h>
#include <stdlib.h>
#include "lib/monotonic.h"
#include "tools/common/ask.h"
#include "tools/common/colour.h"
#include "tools/cotdb/top/screen.h"
#include "tools/cotdb/top/top.h"

#define NODES_MS 700U  /* for other nodes to answer */
#define LOCAL_MS 2000U /* for this one, while keys are not read */

static unsigned int nodes_wait_ms(const struct tool *t)
{
	return t->timeout_ms / 8 < NODES_MS ? t->timeout_ms / 8 : NODES_MS;
}

/* Making a report is what finds the names that are missing */
static void report_prepare(struct top *top)
{
	do
		json_object_put(top_report(top));
	while (top_poll(top));
}

static int top_once(struct top *top)
{
	struct tool *t = top->tool;
	unsigned int interval_ms =
	    t->timeout_ms / 3 < TOP_INTERVAL_MS ? t->timeout_ms / 3 : TOP_INTERVAL_MS;
	json *report;
	int rc;

	for (report_prepare(top); monotonic_ms() < top->now.at_ms + interval_ms;
	     report_prepare(top))
		(void)poll(NULL, 0, TOP_POLL_MS);
	rc = top_sample(top, nodes_wait_ms(t));
	if (rc != 0)
		return ask_failed(t, rc);
	for (report_prepare(top); top_is_busy(top) && tool_left_ms(t) > TOP_POLL_MS;
	     report_prepare(top))
		(void)poll(NULL, 0, TOP_POLL_MS);
	report = top_report(top);
	if (top_is_busy(top))
		list_add_text(field(report, "notes"),
			      "Names or locks may be missing: try a longer --timeout.");
	if (t->is_json)
		return tool_print_json(t, report, TOOL_EXIT_OK);
	top_text(report, stdout, 0, 0);
	json_object_put(report);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* error: of the last sample */
static void top_draw(struct top *top, const struct screen *s, int error)
{
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	if (out == NULL)
		return;
	if (error == 0) {
		json *report = top_report(top);

		top_text(report, out, s->columns, s->rows);
		json_object_put(report);
	} else {
		fprintf(out, "This node's daemon does not answer; trying again  (q quits)\n  %s\n",
			strerror(-error));
	}
	if (fclose(out) == 0)
		screen_draw(s, text);
	free(text);
}

static int top_live(struct top *top)
{
	struct tool *t = top->tool;
	uint64_t next_ms = top->now.at_ms + TOP_INTERVAL_MS / 2;
	enum screen_event event = SCREEN_REDRAW;
	struct screen s;
	int rc = screen_open(&s);

	if (rc != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "cannot use the terminal: %s; try --once",
				 strerror(-rc));
	for (; event != SCREEN_QUIT; event = screen_wait(&s, TOP_POLL_MS)) {
		if (event == SCREEN_NOTHING && monotonic_ms() >= next_ms) {
			next_ms = monotonic_ms() + TOP_INTERVAL_MS;
			t->deadline_ms =
			    monotonic_ms() + (t->has_timeout ? t->timeout_ms : LOCAL_MS);
			rc = top_sample(top, NODES_MS);
			event = SCREEN_REDRAW;
		}
		if (top_poll(top) || event == SCREEN_REDRAW)
			top_draw(top, &s, rc);
	}
	screen_close(&s);
	return TOOL_EXIT_OK;
}

int command_top(struct tool *t)
{
	bool is_live = t->option[TOOL_OPTION_once] == NULL && !t->is_json && is_terminal(stdout);
	struct top top = { .tool = t };
	int rc = top_sample(&top, nodes_wait_ms(t));
	int code = rc != 0 ? ask_failed(t, rc) : is_live ? top_live(&top) : top_once(&top);

	top_free(&top);
	return code;
}
