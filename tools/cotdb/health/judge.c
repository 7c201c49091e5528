/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge.c: from the facts to the report, without I/O or a clock.
 *
 * A source that was late is no problem: the report lists it under "unknown", and is then not OK. What hangs is known from
 * the engines instead, which watch each other and corosync all the time.
 */
#include "config.h"
#include "judge.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>
#include "lib/shell_word.h"
#include "tools/common/answer_text.h"
#include "tools/common/text_list.h"

#define WARNINGS_MAX 16U /* of one problem */

const struct problem_row problem_table[PROBLEM_COUNT] = {
#define PROBLEM(id, name, severity, ...) [PROBLEM_##id] = { name, HEALTH_##severity, __VA_ARGS__ },
#include "problems.def"
#undef PROBLEM
};

const char *const health_status_names[HEALTH_UNKNOWN + 1] = { "ok", "warning", "critical",
							      "unknown" };

/* ---- problems ---- */

/* The caller frees the result. */
static char *command_of(const char *command, const char *word)
{
	const char *first = strstr(command, " NODE && ");
	const char *at = first != nullptr ? first : strrchr(command, ' ');

	if (word == nullptr || at == nullptr || at[1] < 'A' || at[1] > 'Z')
		return text_copy(command);
	return text_format("%.*s %s%s", (int)(at - command), command, shell_word(word).text,
			   strchrnul(at + 1, ' '));
}

static void time_add(const struct judge *j, json *problem, uint64_t for_ms)
{
	time_t since = (time_t)(field_number(j->facts, "time", 0) - for_ms / 1000);
	char text[32];
	struct tm tm;

	if (for_ms <= field_number(problem, "for_ms", 0) || gmtime_r(&since, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
		return;
	add_text(problem, "since", text);
	add_number(problem, "for_ms", for_ms);
}

static json *problem_new(const struct problem_row *row, struct instance one, const char *command)
{
	json *to = json_object_new_object();

	add_text(to, "name", row->name);
	add_text(to, "severity", health_status_names[row->severity]);
	add_text(to, "summary", row->summary);
	json_object_object_add(to, "nodes", json_object_new_array());
	add_text(to, "detail", one.detail[0] != '\0' ? one.detail : NULL);
	add_text(to, "users", one.users);
	add_text(to, "since", NULL);
	add_text(to, "for_ms", NULL);
	add_text(to, "affected", one.affected != NULL ? one.affected : row->affected);
	add_text(to, "advice", one.advice);
	add_text(to, "command", command[0] != '\0' ? command : NULL);
	return to;
}

static void name_add(json *problem, const char *name)
{
	FOR_EACH_IN (known, field(problem, "nodes"))
		if (strcmp(json_object_get_string(known), name) == 0)
			return;
	json_object_array_add(field(problem, "nodes"), json_object_new_string(name));
}

void problem_add(struct judge *j, enum problem which, struct instance one)
{
	const struct problem_row *row = &problem_table[which];
	const char *own_command = one.command != NULL ? one.command : "";
	char *command = command_of(one.advice != NULL ? own_command : row->command, one.word);
	json *problem;
	char *key;

	if (one.detail == NULL)
		one.detail = "";
	if (one.advice == NULL)
		one.advice = row->advice;
	key = text_format("%s\n%s\n%s\n%s\n%s", row->name, one.detail, one.advice, command,
			  one.users != NULL ? one.users : "");
	if (!json_object_object_get_ex(j->cases, key, &problem)) {
		problem = problem_new(row, one, command);
		json_object_array_add(j->problems[which], problem);
		json_object_object_add(j->cases, key, json_object_get(problem));
	}
	free(key);
	if (one.node != NULL)
		name_add(problem, one.node);
	time_add(j, problem, one.for_ms);
	free(command);
}

void problem_addf(struct judge *j, enum problem which, struct instance one, const char *format, ...)
{
	va_list args;
	char *detail;

	va_start(args, format);
	one.detail = detail = text_vformat(format, args);
	va_end(args);
	problem_add(j, which, one);
	free(detail);
}

/* ---- what `cotdb check` finds ---- */

/* Returns PROBLEM_COUNT if the finding is not a problem, or is judged for all nodes from their statuses */
static enum problem finding_problem(json *status, json *finding)
{
	static const struct {
		const char *rule;
		enum problem problem;
	} special[] = {
		{ "unmanaged", PROBLEM_MAINTENANCE },
		{ "resource-failed", PROBLEM_RESOURCE_FAILED },
		{ "resource-blocked", PROBLEM_RESOURCE_FAILED },
		{ "smbd-address", PROBLEM_ADDRESS_DOWN },
		{ "failover-blocked", PROBLEM_FAILOVER_BLOCKED },
		{ "failover-quorum", PROBLEM_FAILOVER_QUORUM },
		{ "no-quorum", PROBLEM_COUNT },
	};

	for (size_t i = 0; i < sizeof(special) / sizeof(special[0]); i++)
		if (field_is(finding, "rule", special[i].rule))
			return special[i].problem;
	if (field_is(finding, "rule", "low-space"))
		return field(status, "space") == NULL ? PROBLEM_LOW_SPACE : PROBLEM_COUNT;
	if (field_is(finding, "rule", "wait-for-all"))
		return field_bool(status, "corosync.is_quorate", false) ? PROBLEM_COUNT
									: PROBLEM_NO_QUORUM;
	/* testparm needs the daemon to read the registry */
	if (field_is(finding, "rule", "smb-conf-unread") && !field_bool(status, "is_active", false))
		return PROBLEM_COUNT;
	return field_is(finding, "severity", "error")	  ? PROBLEM_CONFIG_ERROR
	       : field_is(finding, "severity", "warning") ? PROBLEM_CONFIG_WARNING
							  : PROBLEM_COUNT;
}

/* Whom the finding affects. NULL: its rule does not say, or is from a later release. */
static const char *finding_affected(json *finding)
{
	static const struct {
		const char *name, *affected;
	} rules[] = {
#define CIB_RULE(id, name, severity, reason, sentence, affected, fix) { name, affected },
#define CHECK_RULE(id, name, severity, sentence, affected, fix)	      { name, affected },
#include "lib/cib/cib_rules.def"
#include "tools/check/rules.def"
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (field_is(finding, "rule", rules[i].name) && rules[i].affected[0] != '\0')
			return rules[i].affected;
	return NULL;
}

void judge_findings(struct judge *j, json *status, json *findings)
{
	FOR_EACH_IN (finding, findings) {
		enum problem which = finding_problem(status, finding);
		struct instance one = { .node = field_text(finding, "node", NULL),
					.advice = field_text(finding, "cure", NULL),
					.affected = finding_affected(finding) };

		/* A second report of the same update */
		if (field_is(finding, "rule", "smbd-version") &&
		    field(status, "samba.version") != NULL &&
		    list_at(j->problems[PROBLEM_SAMBA_RESTART_DUE], 0) != NULL)
			continue;
		if (field_is(finding, "rule", "votes-unchecked"))
			unknown_addf(j,
				     "whether quorum survives the loss of a node: corosync has not "
				     "answered on %s",
				     field_text(status, "node.name", "?"));
		if (which != PROBLEM_COUNT)
			problem_addf(j, which, one, "%s [%s]", field_text(finding, "text", "?"),
				     field_text(finding, "rule", "?"));
	}
}

/* ---- the report ---- */

/* Takes the text */
static void sentence_add(struct judge *j, json *list, char *text)
{
	if (!json_object_object_get_ex(j->cases, text, NULL))
		json_object_array_add(list, json_object_new_string(text));
	json_object_object_add(j->cases, text, NULL);
	free(text);
}

void unknown_addf(struct judge *j, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	sentence_add(j, j->unknown, text_vformat(format, args));
	va_end(args);
}

void not_tested_addf(struct judge *j, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	sentence_add(j, j->not_tested, text_vformat(format, args));
	va_end(args);
}

void note_addf(struct judge *j, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	sentence_add(j, j->notes, text_vformat(format, args));
	va_end(args);
}

static void judge_sources(struct judge *j)
{
	const char *error = field_text(j->facts, "pacemaker_error", "no answer in time");

	if (j->own == NULL)
		unknown_addf(j, "databases, and the other nodes' daemons: this node's engine is "
				"needed to ask them");
	FOR_EACH_NODE (n, j)
		if (j->own != NULL && n->status == NULL && n->state <= NODE_JOINING &&
		    !field_is(n->seen, "state", "absent"))
			unknown_addf(j, "details of %s: no answer in time", n->name);
	if (field(j->facts, "pacemaker") == NULL)
		unknown_addf(j, "Pacemaker's state and configuration: %s", error);
	else if (!field_bool(j->facts, "is_checked", false))
		unknown_addf(j, "some findings of cotdb check: %s", error);
}

static void tables_add(json *report, const struct judge *j)
{
	json *nodes = json_object_new_array(), *databases = json_object_new_array();
	uint64_t servers = 0, serving = 0, connections = 0;

	FOR_EACH_NODE (n, j) {
		json *row = node_json(n);

		node_samba_add(row, j, n);
		json_object_array_add(nodes, row);
		servers += n->state != NODE_VOTER;
		serving += field_bool(row, "is_serving", false);
		connections += field_number(row, "smb_connections", 0);
	}
	FOR_EACH_IN (database, field(j->own, "databases"))
		json_object_array_add(databases, database_json(j, database));
	add_number(report, "nodes_expected", servers);
	add_number(report, "nodes_serving", serving);
	add_number(report, "smb_connections", connections);
	json_object_object_add(report, "nodes", nodes);
	json_object_object_add(report, "databases", databases);
}

/* Why the engine cannot be asked, if that is not the cluster's fault; else NULL */
static const char *refusal_of(json *facts)
{
	switch (field(facts, "status") == NULL ? field_number(facts, "engine_error", 0) : 0) {
	case EACCES:
	case EPERM:
		return "not permitted; the daemon's sockets belong to root";
	case EOPNOTSUPP:
	case EBADMSG:
		return "the daemon on the socket is not cotdb, or its answer cannot be parsed";
	default:
		return NULL;
	}
}

/* A problem that is harmless by itself, such as a failed resource, may cause or prolong an outage */
static void nobody_qualify(json *problems)
{
	FOR_EACH_IN (problem, problems) {
		const char *affected = field_text(problem, "affected", "");
		char *text;

		if (strncmp(affected, "nobody", strlen("nobody")) != 0)
			continue;
		text = text_format("possibly the users named above; otherwise %s", affected);
		add_text(problem, "affected", text);
		free(text);
	}
}

json *health_judge(json *facts)
{
	struct judge j = { .facts = facts,
			   .own = field(facts, "status"),
			   .cases = json_object_new_object(),
			   .unknown = json_object_new_array(),
			   .not_tested = json_object_new_array(),
			   .notes = json_object_new_array() };
	json *report = json_object_new_object(), *problems = json_object_new_array();
	const char *refusal = refusal_of(facts);
	enum health_status status = HEALTH_OK;
	struct picture picture;

	picture_make(&picture, json_object_get(facts));
	for (size_t i = 0; i < PROBLEM_COUNT; i++)
		j.problems[i] = json_object_new_array();
	if (refusal == NULL) {
		j.inside = picture.inside;
		j.nodes = picture.nodes;
		j.nodes_n = picture.nodes_n;
		judge_nodes(&j);
		judge_daemons(&j);
		judge_samba(&j);
		judge_followers(&j);
		judge_databases(&j);
		judge_serving(&j);
		judge_agreement(&j);
		judge_file_ids(&j);
		judge_accounts(&j);
		judge_streams(&j);
		judge_space(&j);
		judge_caches(&j);
		judge_clocks(&j);
		judge_findings(&j, j.own, field(facts, "findings"));
		judge_sources(&j);
	} else {
		unknown_addf(&j, "%s", refusal);
	}
	for (size_t i = 0; i < PROBLEM_COUNT; i++) {
		for (size_t k = 0; k < json_object_array_length(j.problems[i]); k++) {
			json_object_array_add(
			    problems, json_object_get(json_object_array_get_idx(j.problems[i], k)));
			if (problem_table[i].severity > status)
				status = problem_table[i].severity;
		}
		json_object_put(j.problems[i]);
	}
	if (status == HEALTH_CRITICAL)
		nobody_qualify(problems);
	/* The test may be one of a later release, for which this one has no problem */
	FOR_EACH_NODE (n, &j)
		if (status == HEALTH_OK && n->is_tested && n->verdict.fault != NULL &&
		    n->why != NULL)
			unknown_addf(&j, "who is affected: %s", n->why);
	if (status == HEALTH_OK && json_object_array_length(j.unknown) > 0)
		status = HEALTH_UNKNOWN;
	/* Without both, nothing says that any other node serves */
	if (status == HEALTH_WARNING && j.own == NULL && field(facts, "pacemaker") == NULL)
		status = HEALTH_UNKNOWN;
	add_text(report, "status", health_status_names[status]);
	add_number(report, "code", status);
	json_object_object_add(report, "problems", problems);
	json_object_object_add(report, "unknown", j.unknown);
	json_object_object_add(report, "not_tested", j.not_tested);
	json_object_object_add(report, "notes", j.notes);
	add_bool(report, "is_pending", j.is_pending);
	tables_add(report, &j);
	json_object_put(j.cases);
	picture_end(&picture);
	return report;
}

/* ---- the warnings of `cotdb status` ---- */

/* The other problems need more than one status, or are in its headline or its WAITS */
static const enum problem status_problems[] = {
	PROBLEM_NODE_UNRESPONSIVE, PROBLEM_LINK_STALLED,    PROBLEM_COROSYNC_STALLED,
	PROBLEM_DATABASE_LOST,	   PROBLEM_RECOVERY_LOCK,   PROBLEM_FLOORS_UNWRITTEN,
	PROBLEM_INTERFACE_DOWN,	   PROBLEM_DISK_UNWRITABLE, PROBLEM_LOW_SPACE,
	PROBLEM_DATABASE_LARGE,	   PROBLEM_LOSS_ACCEPTED,   PROBLEM_DATABASE_COPY,
	PROBLEM_NODE_UNFIT,
};

/* The caller frees the result. */
static char *warning_of(json *problem)
{
	const char *command = field_text(problem, "command", "");
	char *where = answer_text_where(problem);
	char *text = text_format(
	    "%s%s%s; %s%s%s", field_text(problem, "summary", ""), where[0] != '\0' ? ": " : "",
	    where, field_text(problem, "advice", ""), command[0] != '\0' ? ": " : "", command);

	free(where);
	return text;
}

void health_warnings_add(json *status)
{
	json *facts = json_object_new_object(), *warnings = field(status, "warnings"), *report;

	json_object_object_add(facts, "status", json_object_get(status));
	if (!json_object_is_type(warnings, json_type_array))
		json_object_object_add(status, "warnings", warnings = json_object_new_array());
	report = health_judge(facts);
	for (size_t i = 0; i < sizeof(status_problems) / sizeof(status_problems[0]); i++) {
		const struct problem_row *row = &problem_table[status_problems[i]];
		size_t n = 0;

		FOR_EACH_IN (problem, field(report, "problems")) {
			char *text;

			if (!field_is(problem, "name", row->name) || n++ > WARNINGS_MAX)
				continue;
			text = n <= WARNINGS_MAX
				   ? warning_of(problem)
				   : text_format("%s; cotdb health lists more cases", row->summary);
			json_object_array_add(warnings, json_object_new_string(text));
			free(text);
		}
	}
	json_object_put(report);
	json_object_put(facts);
}
