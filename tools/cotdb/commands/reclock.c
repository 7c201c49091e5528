/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reclock.c: cotdb reclock test, with the real lock of a live cluster.
 *
 * A round: while the leader holds the lock, each other active node tries it, one after the other, and has to be
 * refused. After the first round the leader steps down, and the time until another node holds the lock is measured.
 * The second round then shows that the old leader is refused, too.
 */
#include "commands.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"

#define TIMEOUT_MS   60000
#define ASK_AGAIN_MS 5

struct test {
	struct tool *tool;
	struct cotdb *daemon;
	json *status; /* of this node, at the beginning of a round */
	json *answer;
};

static uint32_t leader_of(json *status)
{
	return (uint32_t)field_number(status, "leader.pnn", UINT32_MAX);
}

static const char *leader_name(const struct test *t)
{
	return field_text(t->status, "leader.name", "?");
}

/* Returns 0 or -errno */
static int status_renew(struct test *t, uint32_t pnn, json **status)
{
	unsigned int left_ms = tool_left_ms(t->tool);

	json_object_put(*status);
	*status = NULL;
	if (left_ms == 0)
		return -ETIMEDOUT;
	cotdb_set_timeout(t->daemon, (int)left_ms);
	return status_ask(t->daemon, pnn, status);
}

/* Returns whether that node accepts the control, and gives the reason if it does not */
static bool control_send(struct test *t, uint32_t pnn, uint32_t opcode, char *why, size_t size)
{
	struct cotdb_control c = { .pnn = pnn, .opcode = opcode };
	struct cotdb_reply reply = { 0 };
	int rc = cotdb_control(t->daemon, &c, &reply);

	if (rc != 0)
		snprintf(why, size, "%s", strerror(-rc));
	else
		snprintf(why, size, "%.*s", (int)reply.text_len,
			 reply.text_len > 0 ? reply.text : "");
	return rc == 0 && reply.status == 0;
}

/* Whether the leader of t->status holds the lock, and its generation is still the active one */
static bool leader_holds(struct test *t)
{
	json *its = NULL;
	bool holds = field(t->status, "leader") != NULL &&
		     status_renew(t, leader_of(t->status), &its) == 0 &&
		     field_bool(its, "recovery_lock.is_held_here", false) &&
		     strcmp(field_text(its, "view", ""), "active") == 0 &&
		     field_number(its, "generation", 0) == field_number(t->status, "generation", 0);

	json_object_put(its);
	return holds;
}

static json *try_failed(const char *result, const char *text)
{
	json *try = json_object_new_object();

	add_text(try, "result", result);
	add_number(try, "latency_us", 0);
	add_text(try, "text", text);
	return try;
}

static json *try_await(struct test *t, uint32_t pnn, uint64_t timeout_ms)
{
	uint64_t end_ms = monotonic_ms() + timeout_ms;
	json *its = NULL, *try = NULL;

	while (try == NULL) {
		(void)poll(NULL, 0, ASK_AGAIN_MS);
		if (status_renew(t, pnn, &its) != 0)
			try = try_failed("error", "its daemon does not answer");
		else if (strcmp(field_text(its, "recovery_lock.test.result", "pending"),
				"pending") != 0)
			try = json_object_get(field(its, "recovery_lock.test"));
		else if (monotonic_ms() >= end_ms)
			try = try_failed("timeout", "no answer within lock_timeout");
	}
	json_object_put(its);
	return try;
}

/* The result of that node's attempt: "recovery_lock.test" of its status */
static json *node_try(struct test *t, uint32_t pnn)
{
	json *its = NULL, *try;
	char why[256];

	if (status_renew(t, pnn, &its) != 0)
		try = try_failed("error", "its daemon does not answer");
	else if (field(its, "recovery_lock.timeout_ms") == NULL)
		try = try_failed("error", "its daemon is too old for this test");
	else if (!control_send(t, pnn, COTDB_CONTROL_RECLOCK_TRY, why, sizeof(why)))
		try = try_failed("error", why);
	else
		try = try_await(t, pnn, field_number(its, "recovery_lock.timeout_ms", 0));
	json_object_put(its);
	return try;
}

static bool try_is(json *try, const char *result)
{
	return strcmp(field_text(try, "result", ""), result) == 0;
}

static void try_print(json *try)
{
	const char *node = field_text(try, "node", "?");

	if (try_is(try, "refused"))
		print_line(stdout, "  %s was refused, in %.1f ms", node,
			   (double)field_number(try, "latency_us", 0) / 1000);
	else if (try_is(try, "granted"))
		print_line(stdout, "  %s ALSO GOT THE LOCK", node);
	else
		print_line(stdout, "  %s cannot try it: %s", node, field_text(try, "text", "?"));
}

/* The exit code of the tries from that one on */
static int round_judge(struct test *t, size_t first)
{
	json *failed = NULL;
	size_t refused = 0;

	for (size_t i = first; i < field_count(t->answer, "tries"); i++) {
		json *try = field_at(t->answer, "tries", i);

		if (try_is(try, "granted"))
			return tool_fail(
			    t->tool, TOOL_EXIT_FAILED,
			    "the recovery lock is not exclusive: %s got it while %s held it. Check "
			    "the mounts on both; on OCFS2 use dlmfs: or flock:",
			    field_text(try, "node", "?"), leader_name(t));
		if (try_is(try, "refused"))
			refused++;
		else if (!try_is(try, "skipped"))
			failed = try;
	}
	if (failed != NULL)
		return tool_fail(t->tool, TOOL_EXIT_FAILED, "%s cannot try the recovery lock: %s",
				 field_text(failed, "node", "?"), field_text(failed, "text", "?"));
	if (refused == 0)
		return tool_fail(t->tool, TOOL_EXIT_FAILED, "this test needs a second active node");
	return TOOL_EXIT_OK;
}

static int round_run(struct test *t)
{
	size_t first = field_count(t->answer, "tries");

	if (!t->tool->is_json)
		print_line(stdout, "%s holds %s", leader_name(t),
			   field_text(t->answer, "lock", "?"));
	for (size_t i = 0; i < field_count(t->status, "nodes"); i++) {
		json *node = field_at(t->status, "nodes", i), *try;
		uint32_t pnn = (uint32_t)field_number(node, "pnn", 0);

		if (pnn == leader_of(t->status))
			continue;
		if (strcmp(field_text(node, "state", ""), "active") == 0)
			try = node_try(t, pnn);
		else
			try = try_failed("skipped", "it is not active");
		add_text(try, "node", field_text(node, "name", "?"));
		add_text(try, "holder", leader_name(t));
		json_object_array_add(field(t->answer, "tries"), try);
		if (!t->tool->is_json)
			try_print(try);
	}
	if (leader_holds(t))
		return round_judge(t, first);
	if (tool_left_ms(t->tool) == 0)
		return ask_failed(t->tool, -ETIMEDOUT);
	return tool_fail(
	    t->tool, TOOL_EXIT_FAILED,
	    "the cluster changed during the test, so there is no result: run it again");
}

/* The leader may be the same again, if nobody else could take the lock */
static int takeover_await(struct test *t)
{
	uint64_t generation = field_number(t->status, "generation", 0);
	int rc;

	while ((rc = status_renew(t, cotdb_pnn(t->daemon), &t->status)) == 0) {
		if (field_number(t->status, "generation", 0) != generation && leader_holds(t))
			return TOOL_EXIT_OK;
		(void)poll(NULL, 0, ASK_AGAIN_MS);
	}
	if (rc != -ETIMEDOUT)
		return ask_failed(t->tool, rc);
	return tool_fail(
	    t->tool, TOOL_EXIT_TIMEOUT,
	    "timeout: no node has taken over the recovery lock; see cotdb status on the leader");
}

static int takeover_run(struct test *t)
{
	uint32_t from = leader_of(t->status);
	uint64_t begin_us = monotonic_us(), took_us;
	char why[256], from_name[256];
	json *takeover;
	int code;

	snprintf(from_name, sizeof(from_name), "%s", leader_name(t));
	if (!control_send(t, from, COTDB_CONTROL_STEP_DOWN, why, sizeof(why)))
		return tool_fail(t->tool, TOOL_EXIT_FAILED,
				 "%s cannot step down: %s; --no-takeover skips this step",
				 from_name, why);
	if (!t->tool->is_json)
		print_line(stdout, "%s releases it", from_name);
	code = takeover_await(t);
	took_us = monotonic_us() - begin_us;
	if (code != TOOL_EXIT_OK)
		return code;
	if (leader_of(t->status) == from)
		return tool_fail(t->tool, TOOL_EXIT_FAILED,
				 "no other node could take over the recovery lock; see their logs");
	takeover = json_object_new_object();
	add_text(takeover, "from", from_name);
	add_text(takeover, "to", leader_name(t));
	add_number(takeover, "latency_us", took_us);
	json_object_object_add(t->answer, "takeover", takeover);
	if (!t->tool->is_json)
		print_line(stdout, "  %s holds it and is the leader, after %.0f ms", leader_name(t),
			   (double)took_us / 1000);
	return round_run(t);
}

static int test_run(struct test *t, bool has_takeover)
{
	int rc = ask_connect(t->tool, &t->daemon), code;

	if (rc == 0)
		rc = status_renew(t, cotdb_pnn(t->daemon), &t->status);
	if (rc != 0)
		return ask_failed(t->tool, rc);
	if (field(t->status, "recovery_lock.path") == NULL)
		return tool_fail(t->tool, TOOL_EXIT_FAILED,
				 "no recovery lock is configured: set the parameter recovery_lock");
	if (!field_bool(t->status, "is_active", false))
		return tool_fail(t->tool, TOOL_EXIT_NOT_ACTIVE, "this node is not active: %s",
				 field_text(t->status, "sentence", "?"));
	if (!leader_holds(t))
		return tool_fail(
		    t->tool, TOOL_EXIT_FAILED,
		    "the leader %s does not hold the recovery lock now; see cotdb status there",
		    leader_name(t));
	add_text(t->answer, "lock", field_text(t->status, "recovery_lock.path", ""));
	json_object_object_add(t->answer, "tries", json_object_new_array());
	json_object_object_add(t->answer, "takeover", NULL);
	code = round_run(t);
	return code == TOOL_EXIT_OK && has_takeover ? takeover_run(t) : code;
}

int command_reclock_test(struct tool *tool)
{
	struct test t = { .tool = tool };
	int code;

	tool_default_timeout(tool, TIMEOUT_MS);
	(void)setvbuf(stdout, NULL, _IOLBF, 0); /* each line is progress */
	t.answer = json_object_new_object();
	code = test_run(&t, tool->option[TOOL_OPTION_no_takeover] == NULL);
	if (code == TOOL_EXIT_OK && tool->is_json)
		code = tool_print_json(tool, json_object_get(t.answer), TOOL_EXIT_OK);
	else if (code == TOOL_EXIT_OK &&
		 puts("The recovery lock is exclusive across these nodes.") < 0)
		code = TOOL_EXIT_FAILED;
	json_object_put(t.answer);
	json_object_put(t.status);
	cotdb_close(t.daemon);
	return code;
}
