/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * gather.c: asks all sources of facts at once.
 *
 * Any of them may hang, and the libraries of corosync and Pacemaker have no time-outs. So each source is a process,
 * which writes what it learns as soon as it has it: a JSON object on each line, whose members become members of the
 * facts. Those that have not finished at the deadline are killed.
 */
#include "config.h"
#include "picture.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "daemon/common/supervisor_ask.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/ask_nodes.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"

#define LARGE_FILE_BYTES (16U << 20)
#define TAKE_MS		 5000U /* for the daemons to answer a command that asks again and again */

/* ---- the sources, each in its own process ---- */

/* Takes the value */
static void fact_send(const char *name, json *value)
{
	json *line = json_object_new_object();

	json_object_object_add(line, name, value);
	(void)dprintf(STDOUT_FILENO, "%s\n",
		      json_object_to_json_string_ext(line, JSON_C_TO_STRING_PLAIN));
	json_object_put(line);
}

static void engines_ask(struct tool *t)
{
	const struct cotdb_control question = { .opcode = COTDB_CONTROL_STATUS };
	json *status = NULL, *peers;
	struct node_answers answers;
	struct cotdb *h = NULL;
	int rc = ask_connect(t, &h);

	if (rc == 0) {
		cotdb_set_timeout(h, (int)tool_left_ms(t));
		rc = status_ask(h, cotdb_pnn(h), &status);
	}
	if (rc != 0) {
		fact_send("engine_error", json_object_new_int(-rc));
		return;
	}
	fact_send("status", json_object_get(status));
	ask_nodes(h, status, &question, t->deadline_ms - HANDOVER_MS, &answers);
	peers = json_object_new_array();
	for (size_t i = 0; i < answers.n; i++)
		if (answers.of[i].answer != NULL && answers.of[i].pnn != cotdb_pnn(h))
			json_object_array_add(peers, json_object_get(answers.of[i].answer));
	fact_send("peers", peers);
}

/* Adds the node's time at the moment of the question. The answer was made at some point of the wait, so this takes the
 * point by which the node is nearest to this one. */
static void clock_add(const struct node_answer *one, uint64_t asked_wall_ms, uint64_t asked_us)
{
	const uint64_t wall_ms = field_number(one->answer, "wall_ms", 0);
	const uint64_t ahead_ms = ms_since(wall_ms, asked_wall_ms);
	const uint64_t waited_ms = (one->answered_us - asked_us) / 1000;

	if (wall_ms != 0)
		add_number(one->answer, "clock_ms",
			   wall_ms - (ahead_ms < waited_ms ? ahead_ms : waited_ms));
}

static void serving_ask(struct tool *t)
{
	const struct cotdb_control question = { .opcode = COTDB_CONTROL_SERVING };
	json *status = NULL, *list = json_object_new_array();
	struct node_answers answers;
	struct cotdb *h = NULL;
	uint64_t asked_us, asked_wall_ms;

	if (ask_status(t, &status) != 0 || ask_connect(t, &h) != 0)
		return;
	asked_us = monotonic_us();
	asked_wall_ms = (uint64_t)time(NULL) * 1000;
	ask_nodes(h, status, &question, t->deadline_ms - HANDOVER_MS, &answers);
	for (struct node_answer *one = answers.of; one < answers.of + answers.n; one++) {
		clock_add(one, asked_wall_ms, asked_us);
		if (one->answer != NULL)
			json_object_array_add(list, one->answer);
	}
	fact_send("serving", list);
}

static void supervisor_status_ask(struct tool *t)
{
	static char text[SUPERVISOR_ANSWER_SIZE];

	if (supervisor_ask_text(t->run_dir, "status", tool_left_ms(t), text, sizeof(text)) == 0)
		fact_send("supervisor", json_tokener_parse(text));
}

static void files_give_up(int signal)
{
	_exit(128 + signal);
}

/* Large files come last and one by one, so that they take no other's time */
static void files_count(struct tool *t)
{
	json *status = NULL, *files = json_object_new_object();

	(void)signal(SIGBUS, files_give_up); /* a file has shrunk */
	(void)ask_status(t, &status);
	for (int is_large = 0; is_large <= 1; is_large++) {
		for (size_t i = 0; i < field_count(status, "databases"); i++) {
			json *db = field_at(status, "databases", i);

			if ((field_number(db, "file_bytes", 0) > LARGE_FILE_BYTES) != is_large)
				continue;
			json_object_object_add(
			    files, field_text(db, "db_id", ""),
			    facts_of_file(db, (uint32_t)field_number(status, "node.pnn", 0)));
			if (is_large)
				fact_send("files", json_object_get(files));
		}
		fact_send("files", json_object_get(files));
	}
}

static void check_become(struct tool *t, const char *option)
{
	char *words[] = { text_copy(option), NULL };
	static struct tool_failure failure;

	/* cotdb-check takes none of the command's options */
	*t = (struct tool){ .arguments = { words, 1 }, .failure = &failure };
	(void)tool_become(t, "cotdb-check");
	fact_send("pacemaker_error", json_object_new_string(failure.text));
}

static void pacemaker_state_ask(struct tool *t)
{
	check_become(t, "--state");
}

static void configuration_survey(struct tool *t)
{
	check_become(t, "--survey");
}

struct source {
	void (*ask)(struct tool *t);
	struct tool tool;
};

static int source_run(const void *arg)
{
	struct source s = *(const struct source *)arg;

	s.ask(&s.tool);
	return 0;
}

/* ---- their parent ---- */

static void line_take(const char *text, size_t len, json *facts)
{
	json *line;

	if (status_parse(text, len, &line) != 0)
		return;
	FOR_EACH_MEMBER (fact, line)
		json_object_object_add(facts, member_name(fact), json_object_get(lh_entry_v(fact)));
	json_object_put(line);
}

static void lines_take(const char *text, json *facts)
{
	for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1)
		line_take(text, (size_t)(end - text), facts);
}

static struct run source_start(const struct tool *t, void (*ask)(struct tool *t))
{
	return run_start(source_run, &(struct source){ ask, *t });
}

/* error: the fact that says why it has failed, or NULL */
static void source_end(struct run *r, const struct tool *t, json *facts, const char *error)
{
	(void)run_wait(r, t->deadline_ms);
	run_end(r);
	lines_take(r->output, facts);
	free(r->output);
	if (error != NULL && r->failure[0] != '\0' && field(facts, error) == NULL)
		add_text(facts, error, r->failure);
}

/* A node that has not been active cannot read Samba's registry, and so has not checked it yet */
static bool publishes_findings(json *facts)
{
	return field_bool(facts, "status.was_active", false);
}

json *picture_gather(const struct tool *t, bool asks_pacemaker)
{
	struct run pacemaker =
	    asks_pacemaker ? source_start(t, pacemaker_state_ask) : (struct run){ 0 };
	struct run engines = source_start(t, engines_ask), serving = source_start(t, serving_ask);
	json *facts = json_object_new_object();

	source_end(&engines, t, facts, NULL);
	source_end(&serving, t, facts, NULL);
	if (asks_pacemaker)
		source_end(&pacemaker, t, facts, "pacemaker_error");
	return facts;
}

void picture_take(struct picture *p, const struct tool *t, json *pacemaker)
{
	struct tool brief = *t;
	json *facts;

	brief.deadline_ms = monotonic_ms() + TAKE_MS;
	facts = picture_gather(&brief, false);
	if (pacemaker != NULL)
		json_object_object_add(facts, "pacemaker", pacemaker);
	picture_make(p, facts);
}

json *facts_gather(const struct tool *t)
{
	struct run supervisor = source_start(t, supervisor_status_ask),
		   files = source_start(t, files_count);
	json *facts = picture_gather(t, true);

	if (!publishes_findings(facts) && field(facts, "pacemaker") != NULL) {
		struct run survey = source_start(t, configuration_survey);

		json_object_object_del(facts, "is_checked");
		source_end(&survey, t, facts, "pacemaker_error");
	}
	source_end(&supervisor, t, facts, NULL);
	source_end(&files, t, facts, NULL);
	add_number(facts, "time", (uint64_t)time(NULL));
	return facts;
}
