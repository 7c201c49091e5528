/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * events.c: cotdb events [--since TIME] [--follow]. To follow, it asks all nodes each second over a new connection: so
 * no node keeps anything for it, and any of them may come and go.
 */
#include "commands.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/colour.h"
#include "tools/common/json_print.h"
#include "tools/cotdb/events/ask_events.h"
#include "tools/cotdb/events/since.h"

#define FOLLOW_MS   1000U /* between two rounds; a hung node delays a round by as much */
#define NAMES_SHOWN 3U

/* ---- one event ---- */

struct time_text {
	char text[48];
};

static struct time_text time_text(int64_t time_us, bool is_utc)
{
	time_t seconds = (time_t)(time_us / 1000000);
	struct time_text t = { "" };
	struct tm tm = { 0 };
	size_t len;

	(void)(is_utc ? gmtime_r : localtime_r)(&seconds, &tm);
	len = strftime(t.text, sizeof(t.text), is_utc ? "%FT%T" : "%F %T", &tm);
	(void)snprintf(t.text + len, sizeof(t.text) - len, ".%03d%s",
		       (int)(time_us % 1000000 / 1000), is_utc ? "Z" : "");
	return t;
}

static json *event_json(const struct timeline_event *e)
{
	json *to = json_object_new_object();

	add_text(to, "time", time_text(e->time_us, true).text);
	for (struct lh_entry *m = json_object_get_object(e->event)->head; m != NULL; m = m->next)
		json_object_object_add(to, lh_entry_k(m), json_object_get(lh_entry_v(m)));
	return to;
}

/* Where the sides of a split cluster disagree, it matters who says so */
static void witnesses_print(json *event)
{
	const char *name = field_text(event, "event", "");
	size_t n = field_count(event, "seen_by");

	if (strcmp(name, "node-lost") != 0 && strncmp(name, "quorum-", strlen("quorum-")) != 0)
		return;
	for (size_t i = 0; i < n && i < NAMES_SHOWN; i++) {
		fputs(i == 0 ? "; seen by " : ", ", stdout);
		print_clean(stdout, json_object_get_string(field_at(event, "seen_by", i)));
	}
	if (n > NAMES_SHOWN)
		printf(" and %zu more", n - NAMES_SHOWN);
}

static void event_print(const struct timeline_event *e)
{
	const char *severity = field_text(e->event, "severity", "");
	char name[32];

	(void)snprintf(name, sizeof(name), "%s", field_text(e->event, "event", "?"));
	clean(name);
	printf("%s  %s%-18s%s  ", time_text(e->time_us, false).text,
	       colour(stdout, strcmp(severity, "error") == 0	 ? COLOUR_BAD
			      : strcmp(severity, "warning") == 0 ? COLOUR_WARNING
								 : COLOUR_NONE),
	       name, colour(stdout, COLOUR_NONE));
	print_clean(stdout, field_text(e->event, "text", ""));
	witnesses_print(e->event);
	putchar('\n');
}

/* ---- all ---- */

/* Prints the events that were not printed yet, or adds them to a list. False: stdout cannot be written. */
static bool news_print(const struct tool *t, struct timeline *all, time_t since, json *list)
{
	for (struct timeline_event *e = all->of; e != NULL && e < all->of + all->n; e++) {
		if (e->is_printed || e->time_us / 1000000 < since)
			continue;
		e->is_printed = true;
		if (list != NULL)
			json_object_array_add(list, event_json(e));
		else if (t->is_json)
			(void)json_print(stdout, event_json(e), JSON_ON_A_LINE);
		else
			event_print(e);
	}
	return fflush(stdout) == 0 && !ferror(stdout);
}

/* Prints the missing nodes that are not in `reported` */
static void missing_print(json *missing, json *reported)
{
	for (size_t i = 0; i < json_object_array_length(missing); i++) {
		json *one = json_object_array_get_idx(missing, i);
		bool is_reported = false;

		for (size_t k = 0; reported != NULL && k < json_object_array_length(reported); k++)
			is_reported |=
			    json_object_equal(one, json_object_array_get_idx(reported, k)) != 0;
		if (!is_reported)
			print_line(stderr, "cotdb: the events of %s are missing: %s",
				   field_text(one, "node", "?"), field_text(one, "why", ""));
	}
}

/* Keeps the sentence for the caller */
static struct tool_failure failure_of(struct tool *t, int error)
{
	struct tool_failure failure = { TOOL_EXIT_OK, "" };

	t->failure = &failure;
	if (error != 0)
		(void)ask_failed(t, error);
	t->failure = NULL;
	return failure;
}

static int events_once(struct tool *t, struct event_reader *r, time_t since)
{
	struct tool_failure failure = failure_of(t, event_reader_ask(r, t));
	json *answer, *list;

	if (failure.code != TOOL_EXIT_OK && r->timeline.n == 0)
		return tool_fail(t, failure.code, "%s", failure.text);
	if (!t->is_json) {
		if (!news_print(t, &r->timeline, since, NULL))
			return TOOL_EXIT_FAILED;
		missing_print(r->missing, NULL);
		if (failure.code == TOOL_EXIT_OK)
			return TOOL_EXIT_OK;
		return tool_fail(t, failure.code, "only this node's events are listed: %s",
				 failure.text);
	}
	answer = json_object_new_object();
	list = json_object_new_array();
	(void)news_print(t, &r->timeline, since, list);
	json_object_object_add(answer, "events", list);
	json_object_object_add(answer, "missing", json_object_get(r->missing));
	if (failure.code != TOOL_EXIT_OK)
		json_object_object_add(answer, "error", json_outcome(failure.code, failure.text));
	return tool_print_json(t, answer, failure.code);
}

static int events_follow(struct tool *t, struct event_reader *r, time_t since)
{
	json *reported = NULL;
	bool was_answered = true;
	int rc;

	for (;;) {
		rc = event_reader_ask(r, t);
		if (rc == -EACCES || rc == -EPERM || rc == -EOPNOTSUPP ||
		    !news_print(t, &r->timeline, since, NULL))
			break;
		missing_print(r->missing, reported);
		json_object_put(reported);
		reported = json_object_get(r->missing);
		if (rc != 0 && was_answered)
			print_line(stderr, "cotdb: this node's engine does not answer; waiting for "
					   "it, to get the other nodes' events");
		was_answered = rc == 0;
		(void)poll(NULL, 0, FOLLOW_MS);
		t->deadline_ms = monotonic_ms() + (t->has_timeout ? t->timeout_ms : FOLLOW_MS);
	}
	json_object_put(reported);
	return ferror(stdout) ? TOOL_EXIT_FAILED : ask_failed(t, rc);
}

int command_events(struct tool *t)
{
	const char *typed = t->option[TOOL_OPTION_since];
	struct event_reader r = { 0 };
	time_t since = 0;
	int code;

	if (typed != NULL && since_parse(typed, time(NULL), &since) != 0)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--since needs a time such as 10min, 2h, 3d, 14:30 or "
				 "'2026-12-18 14:30'");
	code = t->option[TOOL_OPTION_follow] != NULL ? events_follow(t, &r, since)
						     : events_once(t, &r, since);
	event_reader_free(&r);
	return code;
}
