/* SPDX-License-Identifier: GPL-3.0-or-later */
/* report.c: all that `cotdb setup` prints: what is missing, the plan, its progress, and the verdict of health */
#include "config.h"
#include "setup.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/monotonic.h"
#include "tools/common/answer_text.h"
#include "tools/common/clean.h"
#include "tools/common/json_print.h"
#include "tools/common/progress.h"
#include "tools/common/run.h"

/* The nodes test their shares and apply the rules of check in intervals, so health needs a moment */
#include "tools/cotdb/health/health.h"
#include "tools/picture/picture.h"

#define SETTLE_MS  30000U
#define UNKNOWN_MS 60000U /* additional wait while health has no verdict */
#define POLL_MS	   500

static json *array_of(const struct texts *list)
{
	json *array = json_object_new_array();

	for (size_t i = 0; i < list->n; i++)
		json_object_array_add(array, json_object_new_string(list->text[i]));
	return array;
}

static void text_put(json *object, const char *name, char *taken)
{
	json_object_object_add(object, name, json_object_new_string(taken));
	free(taken);
}

static json *answer_new(const struct setup *s)
{
	json *answer = json_object_new_object();
	char *digest = s->is_local && s->may_be_old_server ? old_server_digest() : NULL;

	text_put(answer, "node", text_copy(s->node));
	json_object_object_add(answer, "plan", array_of(&s->plan));
	json_object_object_add(answer, "kept", array_of(&s->kept));
	json_object_object_add(answer, "notes", array_of(&s->notes));
	if (s->is_local)
		text_put(answer, "view", peers_view(s));
	if (s->is_local && s->may_be_old_server)
		add_text(answer, "winbind", winbindd_state());
	if (digest != NULL)
		add_text(answer, "old_server", digest);
	free(digest);
	if (s->by_hand.n > 0) {
		json *by_hand = json_object_new_object();

		json_object_object_add(by_hand, "nodes", array_of(&s->by_hand));
		text_put(by_hand, "command", request_for_peer(s, s->stage == SETUP_NEW));
		json_object_object_add(answer, "by_hand", by_hand);
	}
	return answer;
}

static void list_print(FILE *out, const char *before, const struct texts *list)
{
	for (size_t i = 0; i < list->n; i++)
		print_line(out, "%s%s", before, list->text[i]);
}

static void by_hand_print(const struct setup *s, FILE *out)
{
	char *nodes = texts_join(&s->by_hand, ", "),
	     *command = request_for_peer(s, s->stage == SETUP_NEW);

	if (s->by_hand.n > 0) {
		print_line(out, "Root's ssh does not reach cotdb on %s. Run this there:", nodes);
		print_line(out, "    %s", command);
	}
	free(command);
	free(nodes);
}

static void plan_print(const struct setup *s, FILE *out)
{
	if (s->plan.n > 0)
		fputs("The plan:\n", out);
	else
		fputs(s->by_hand.n > 0
			  ? "There is nothing to change on the nodes that setup reaches.\n"
			  : "There is nothing to change.\n",
		      out);
	list_print(out, "  * ", &s->plan);
	if (s->kept.n > 0)
		fputs("These differ from what setup would write, and stay as they are:\n", out);
	list_print(out, "  * ", &s->kept);
}

int report_refusals(struct setup *s, const char *state)
{
	const char *first =
	    s->refusals.n > 0 ? s->refusals.text[0] : "other nodes are not prepared";
	json *answer;

	progress_clear();
	if (!s->t->is_json) {
		list_print(stderr, "* ", &s->refusals);
		by_hand_print(s, stderr);
		return tool_fail(s->t, TOOL_EXIT_FAILED, "%s; afterwards, run this command again",
				 state);
	}
	answer = answer_new(s);
	json_object_object_add(answer, "error", json_outcome(TOOL_EXIT_FAILED, first));
	json_object_object_add(answer, "problems", array_of(&s->refusals));
	return tool_print_json(s->t, answer, TOOL_EXIT_FAILED);
}

/* Standard output has only the commands, so that it can be loaded. crmsh refuses a comment that has "--". */
int report_dry_run(struct setup *s)
{
	char *commands = !s->is_local && !s->is_undo && s->stage == SETUP_NEW
			     ? pacemaker_commands(s)
			     : text_copy("");

	if (s->t->is_json) {
		json *answer = answer_new(s);

		json_object_object_add(answer, "changed", json_object_new_boolean(s->plan.n > 0));
		text_put(answer, "commands", commands);
		return tool_print_json(s->t, answer, TOOL_EXIT_OK);
	}
	progress_clear();
	plan_print(s, stderr);
	list_print(stderr, "", &s->notes);
	by_hand_print(s, stderr);
	fputs(commands, stdout);
	free(commands);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int report_confirm(struct setup *s)
{
	struct tool *t = s->t;
	int code;

	if (!t->is_json) {
		progress_clear();
		plan_print(s, stdout);
		(void)fflush(stdout);
	}
	s->n_kept_shown = s->kept.n;
	code = s->plan.n > 0 ? tool_confirm(t) : 0;
	t->deadline_ms = monotonic_ms() + t->timeout_ms;
	return code;
}

/* Returns the report of health, once it is OK or has had time to become so; NULL if there is none */
static json *health_await(const struct setup *s)
{
	const uint64_t end_ms = monotonic_ms() + (s->plan.n > 0 ? SETTLE_MS : SETTLE_MS / 6);

	for (;; (void)poll(NULL, 0, POLL_MS)) {
		struct run r =
		    run_function(run_exec, WORDS("cotdb", "health", "--json"), command_query_ms());
		json *report = r.output != NULL ? json_tokener_parse(r.output) : NULL;

		free(r.output);
		if (r.failure[0] == '\0' ||
		    monotonic_ms() >=
			end_ms + (field_number(report, "code", HEALTH_UNKNOWN) == HEALTH_UNKNOWN
				      ? UNKNOWN_MS
				      : 0))
			return report;
		json_object_put(report);
		progress_show(s->t, "waiting for", "cotdb health", 0, 0);
	}
}

static void problem_print(json *problem)
{
	char *where = answer_text_where(problem);

	print_line(stdout, "  * %s: %s%s%s", field_text(problem, "name", "?"),
		   field_text(problem, "summary", ""), where[0] != '\0' ? ": " : "", where);
	free(where);
}

static void health_print(json *report)
{
	print_line(stdout, "cotdb health: %s; nodes serving: %s",
		   field_text(report, "status", "no answer"),
		   field_text(report, "nodes_serving", "?"));
	FOR_EACH_IN (problem, field(report, "problems"))
		problem_print(problem);
	FOR_EACH_IN (node, field(report, "nodes"))
		if (field_is(node, "readiness", "faulty"))
			print_line(stdout, "  * %s", field_text(node, "why", "?"));
}

/* Health only warns of a node that cannot serve, once its addresses have left */
static bool has_faulty_node(json *report)
{
	return field_find(report, "nodes", "readiness", "faulty") != NULL;
}

static char *next_command(const struct setup *s, bool is_healthy)
{
	if (!is_healthy)
		return text_copy("cotdb health");
	if (domain_realm(s) != NULL)
		return text_copy("cotdb verify -U DOMAIN/USER");
	return text_copy("smbpasswd -a USER && cotdb verify -U USER");
}

int report_end(struct setup *s)
{
	const bool is_cluster = !s->is_local && !s->is_undo;
	json *health = is_cluster ? health_await(s) : NULL, *answer;
	/* As a monitoring plugin has it: 0 is OK, and with 1 users can work */
	const uint64_t verdict = is_cluster ? field_number(health, "code", HEALTH_UNKNOWN) : 0;
	const enum tool_exit code = verdict <= 1 && !has_faulty_node(health) && !s->has_failed_peer
					? TOOL_EXIT_OK
					: TOOL_EXIT_FAILED;
	char *next = next_command(s, verdict == 0);

	progress_clear();
	if (s->t->is_json) {
		answer = answer_new(s);
		json_object_object_add(answer, "changed", json_object_new_boolean(s->plan.n > 0));
		if (is_cluster) {
			json_object_object_add(answer, "health", health);
			text_put(answer, "next", text_copy(next));
		}
		free(next);
		return tool_print_json(s->t, answer, code);
	}
	for (size_t i = s->n_kept_shown; i < s->kept.n; i++)
		print_line(stdout, "This stays as it was: %s", s->kept.text[i]);
	list_print(stdout, "", &s->notes);
	by_hand_print(s, stdout);
	if (is_cluster) {
		health_print(health);
		print_line(stdout, "Next: %s", next);
	}
	json_object_put(health);
	free(next);
	return fflush(stdout) == 0 ? (int)code : TOOL_EXIT_FAILED;
}
