/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * accept_loss.c: cotdb accept-loss: continue without the newest version of persistent databases; with --forget, stop
 * reporting that.
 *
 * A view change can drop the request, so it is repeated until the status shows its effect. The admin has agreed only to
 * what was shown, so each request follows a fresh status, and the command fails if that lists anything else.
 */
#include "commands.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "lib/jenkins.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "tools/common/answer_text.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/cotdb/health/floors_text.h"
#include "tools/cotdb/output/table.h"

#define TIMEOUT_MS 60000U
#define POLL_MS	   100U
#define AGAIN_MS   2000U
#define ALL_DBS	   0U

static bool is_forgetting(const struct tool *t)
{
	return t->option[TOOL_OPTION_forget] != NULL;
}

/* ---- what is at stake ---- */

static bool database_is_meant(const struct tool *t, json *database)
{
	for (int i = 0; i < t->operands.n; i++)
		if (strcmp(t->operands.word[i], field_text(database, "database", "")) == 0)
			return true;
	return t->operands.n == 0;
}

/* The part of the status that the command line is about, the caller's to put:
 * { "databases": [ ... ], "more": 0 (that the status does not list), "nodes": [ awaited or skipped ones ] } */
static json *loss_of(const struct tool *t, json *status)
{
	const char *list = is_forgetting(t) ? "floors.given_up" : "floors.missing";
	uint64_t all = field_number(
	    status, is_forgetting(t) ? "floors.given_up_count" : "floors.missing_count", 0);
	json *loss = json_object_new_object(), *databases = json_object_new_array(),
	     *nodes = json_object_new_array();
	size_t listed = field_count(status, list);

	FOR_EACH_IN (database, field(status, list))
		if (database_is_meant(t, database))
			json_object_array_add(databases, json_object_get(database));
	FOR_EACH_IN (node, field(status, is_forgetting(t) ? "floors.skipped" : "floors.awaited"))
		if (t->operands.n == 0)
			json_object_array_add(nodes, json_object_get(node));
	json_object_object_add(loss, "databases", databases);
	add_number(loss, "more", t->operands.n == 0 && all > listed ? all - listed : 0);
	json_object_object_add(loss, "nodes", nodes);
	return loss;
}

static bool loss_is_empty(json *loss)
{
	return field_count(loss, "databases") == 0 && field_count(loss, "nodes") == 0;
}

static json *loss_find(json *loss, const char *name)
{
	FOR_EACH_IN (database, field(loss, "databases"))
		if (strcmp(field_text(database, "database", ""), name) == 0)
			return database;
	return NULL;
}

/* The first database with a version to give up. One that is not served although it has none is damaged everywhere. */
static json *loss_next(json *loss)
{
	FOR_EACH_IN (database, field(loss, "databases"))
		if (field(database, "version") != NULL)
			return database;
	return NULL;
}

static bool loss_is_only_damage(json *loss)
{
	return field_count(loss, "databases") > 0 && field_count(loss, "nodes") == 0 &&
	       loss_next(loss) == NULL;
}

static bool loss_has_node(json *loss, json *node)
{
	FOR_EACH_IN (one, field(loss, "nodes"))
		if (json_object_equal(one, node))
			return true;
	return false;
}

static bool loss_is_within(const struct tool *t, json *loss, json *agreed)
{
	FOR_EACH_IN (node, field(loss, "nodes"))
		if (!loss_has_node(agreed, node))
			return false;
	if (!is_forgetting(t) && field_count(agreed, "nodes") > 0)
		return true; /* a forced start gives up whatever those nodes have */
	FOR_EACH_IN (database, field(loss, "databases")) {
		json *shown = loss_find(agreed, field_text(database, "database", ""));

		if (field(database, "version") != NULL &&
		    !json_object_equal(field(database, "version"), field(shown, "version")))
			return false;
	}
	return true;
}

static int damage_fail(struct tool *t, json *loss)
{
	return tool_fail(
	    t, TOOL_EXIT_FAILED,
	    "%s has no intact replica to continue with; restore a backup: cotdb db restore FILE",
	    field_text(field_at(loss, "databases", 0), "database", "?"));
}

static int loss_check(struct tool *t, json *status, json *loss)
{
	bool is_start = !is_forgetting(t) && field_count(status, "floors.awaited") > 0;
	const char *what =
	    is_forgetting(t) ? "has an accepted loss" : "is waiting for a newer version";

	if (is_start && t->operands.n > 0)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "a start can be forced only for all databases: name none");
	if (!is_start && !field_bool(status, "is_active", false))
		return tool_fail(t, TOOL_EXIT_NOT_ACTIVE,
				 "this node is not active, and this command cannot change that: "
				 "%s; see cotdb status",
				 field_text(status, "sentence", "?"));
	for (int i = 0; i < t->operands.n; i++)
		if (loss_find(loss, t->operands.word[i]) == NULL)
			return tool_fail(t, TOOL_EXIT_FAILED,
					 "cotdb status lists no database '%s' that %s",
					 t->operands.word[i], what);
	if (loss_is_empty(loss))
		return tool_fail(t, TOOL_EXIT_FAILED, "nothing to do: no database %s", what);
	return loss_is_only_damage(loss) ? damage_fail(t, loss) : TOOL_EXIT_OK;
}

/* ---- the question ---- */

static void databases_print(const struct tool *t, json *loss)
{
	struct table table;

	table_init(&table, is_forgetting(t) ? 3 : 4);
	table_add(&table, "DATABASE");
	table_add(&table, "MISSING VERSION");
	table_add(&table, "LAST ON");
	if (!is_forgetting(t))
		table_add(&table, "VERSION HERE");
	FOR_EACH_IN (database, field(loss, "databases")) {
		char *nodes = answer_text_list(field(database, "nodes"), ", ");

		table_add(&table, field_text(database, "database", "?"));
		table_add(&table, field_text(database, "version", "unknown"));
		table_add(&table, nodes[0] != '\0' ? nodes
				  : field_number(database, "unlisted", 0) > 0
				      ? "not in the nodelist"
				      : "no node");
		if (!is_forgetting(t))
			table_add(&table, field_bool(database, "is_damaged", false)
					      ? "damaged"
					      : field_text(database, "local_version", "none"));
		free(nodes);
	}
	table_print(&table, stdout, "");
	if (field_number(loss, "more", 0) > 0)
		printf("and %" PRIu64 " more\n", field_number(loss, "more", 0));
	putchar('\n');
}

static void loss_print(const struct tool *t, json *status, json *loss)
{
	char *nodes = floors_text_nodes(status, field(loss, "nodes"));

	if (field_count(loss, "databases") > 0)
		databases_print(t, loss);
	if (nodes[0] != '\0')
		print_line(stdout,
			   is_forgetting(t) ? "The cluster was started without the data of %s."
					    : "The cluster is waiting for the data of %s, where "
					      "any database may be newer.",
			   nodes);
	free(nodes);
	puts(is_forgetting(t) ? "cotdb will stop reporting this loss. No database changes."
			      : "cotdb will serve the best replicas of the running nodes, or empty "
				"databases if they have none.\n"
				"Later changes are rolled back: old passwords and deleted users "
				"may work again, and a uid may be\n"
				"given out twice. With an empty secrets.tdb the cluster loses its "
				"SID and its domain membership.");
	(void)fflush(stdout);
}

static int loss_confirm(struct tool *t, json *status, json *loss)
{
	int code;

	if (!t->is_json)
		loss_print(t, status, loss);
	code = tool_confirm(t);
	if (t->option[TOOL_OPTION_yes] == NULL) /* the admin's answer took time */
		t->deadline_ms = monotonic_ms() + t->timeout_ms;
	return code;
}

/* ---- the request ---- */

struct request {
	json *agreed;
	uint64_t sent_ms;	 /* 0: not yet */
	uint64_t generation;	 /* of the last request; only a later generation makes it durable */
	unsigned int damaged_ms; /* time for which only damaged databases have been left */
};

static int request_send(struct tool *t, json *loss)
{
	uint32_t db_id = t->operands.n > 0
			     ? jenkins_db_id(field_text(loss_next(loss), "database", ""))
			     : ALL_DBS;
	int code = ask_control_or_fail(
	    t, is_forgetting(t) ? COTDB_CONTROL_FORGET_LOSS : COTDB_CONTROL_ACCEPT_LOSS, db_id);

	return code == TOOL_EXIT_OK ? TOOL_CONTINUE : code;
}

/* Returns TOOL_CONTINUE, or the exit code */
static int request_step(struct tool *t, struct request *r, json *status, json *loss)
{
	uint64_t generation = field_number(status, "generation", 0);
	bool is_settled = strcmp(field_text(status, "view", ""), "active") == 0 &&
			  (r->sent_ms == 0 || generation != r->generation);

	if (is_settled && loss_is_empty(loss))
		return TOOL_EXIT_OK;
	/* Between the removal of its floor and the next view, any database looks damaged */
	r->damaged_ms = is_settled && loss_is_only_damage(loss) ? r->damaged_ms + POLL_MS : 0;
	if (r->damaged_ms >= AGAIN_MS)
		return damage_fail(t, loss);
	if (tool_left_ms(t) <= 2 * POLL_MS)
		return tool_fail(t, TOOL_EXIT_TIMEOUT,
				 "the request has not taken effect within %u ms, but still may; "
				 "see cotdb status",
				 t->timeout_ms);
	if (loss_is_empty(loss) || loss_is_only_damage(loss) ||
	    (r->sent_ms != 0 && monotonic_ms() < r->sent_ms + AGAIN_MS))
		return TOOL_CONTINUE;
	if (!loss_is_within(t, loss, r->agreed))
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "more is missing now than was shown; run the command again");
	r->sent_ms = monotonic_ms();
	r->generation = generation;
	return request_send(t, loss);
}

static int request_run(struct tool *t, struct request *r)
{
	const struct timespec pause = { .tv_nsec = POLL_MS * 1000000L };

	for (;;) {
		json *status = NULL, *loss;
		int code = ask_status_or_fail(t, &status);

		if (code != TOOL_EXIT_OK)
			return code;
		loss = loss_of(t, status);
		code = request_step(t, r, status, loss);
		json_object_put(loss);
		json_object_put(status);
		if (code != TOOL_CONTINUE)
			return code;
		(void)nanosleep(&pause, NULL);
	}
}

static int request_report(struct tool *t, const struct request *r)
{
	if (t->is_json) {
		add_bool(r->agreed, is_forgetting(t) ? "is_forgotten" : "is_accepted",
			 r->sent_ms != 0);
		return tool_print_json(t, json_object_get(r->agreed), TOOL_EXIT_OK);
	}
	puts(r->sent_ms == 0	? "Nothing is missing any more; nothing was changed."
	     : is_forgetting(t) ? "The loss is forgotten."
				: "The loss is accepted.");
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int command_accept_loss(struct tool *t)
{
	struct request r = { 0 };
	json *status = NULL;
	int code = ask_status_or_fail(t, &status);

	if (code != TOOL_EXIT_OK)
		return code;
	tool_default_timeout(t, TIMEOUT_MS);
	r.agreed = loss_of(t, status);
	code = loss_check(t, status, r.agreed);
	if (code == TOOL_EXIT_OK)
		code = loss_confirm(t, status, r.agreed);
	if (code == TOOL_EXIT_OK)
		code = request_run(t, &r);
	if (code == TOOL_EXIT_OK)
		code = request_report(t, &r);
	json_object_put(r.agreed);
	json_object_put(status);
	return code;
}
