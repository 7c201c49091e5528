/* SPDX-License-Identifier: GPL-3.0-or-later */
/* rounds.c: gathers and judges until the verdict is settled, or the time is up */
#include "config.h"
#include "health.h"

#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/status/field.h"

#define BRIEF_MS  800U	/* with the start and the end of the command, less than a second */
#define PAUSE_MS  400U	/* between two rounds */
#define RECENT_MS 5000U /* how long a complete round stays valid */

/* Without an answer, this node's engine may only be slow */
static bool is_surely_critical(json *facts, json *report)
{
	return field_number(report, "code", 0) == HEALTH_CRITICAL && field(facts, "status") != NULL;
}

/* Asks again while a source is late or a node is retesting, unless the verdict is critical anyway. The first round is
 * brief, so that a node that hangs does not delay that. */
json *health_report(const struct tool *t, json **facts)
{
	struct tool round = *t;
	bool was_complete = false;
	uint64_t judged_ms = 0;
	json *report = NULL;

	if (!t->has_timeout)
		round.deadline_ms = monotonic_ms() + BRIEF_MS;
	for (*facts = NULL;; round = *t) {
		json *new_facts = facts_gather(&round), *new_report = health_judge(new_facts);
		bool is_critical = is_surely_critical(new_facts, new_report);
		bool is_late =
		    tool_left_ms(&round) <= HANDOVER_MS && field_count(new_report, "unknown") > 0;

		/* A round that was cut short does not replace a recent one that was complete */
		if (is_late && was_complete && !is_critical &&
		    monotonic_ms() - judged_ms <= RECENT_MS) {
			json_object_put(new_report);
			json_object_put(new_facts);
			return report;
		}
		json_object_put(report);
		json_object_put(*facts);
		report = new_report;
		*facts = new_facts;
		if (is_critical || !(is_late || field_bool(report, "is_pending", false)) ||
		    tool_left_ms(t) < PAUSE_MS + BRIEF_MS)
			return report;
		was_complete = !is_late;
		judged_ms = monotonic_ms();
		if (was_complete)
			(void)fd_wait(-1, 0, monotonic_ms() + PAUSE_MS);
	}
}
