/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * gather.c: asks all sources of facts at once.
 *
 * Any of them may hang, and the libraries of corosync and Pacemaker have no time-outs. So each source is a process,
 * which writes what it learns as soon as it has it: a JSON object on each line, whose members become members of the
 * facts. Those that have not finished at the deadline are killed.
 */
#include "config.h"
#include "health.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/supervisor_ask.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/cotdb/ask.h"
#include "tools/cotdb/ask_nodes.h"

#define HANDOVER_MS	 80U /* for a source to pass on what it has, when it stops waiting */
#define SOURCE_MAX_BYTES (64U << 20)
#define LARGE_FILE_BYTES (16U << 20)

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

static void supervisor_look(struct tool *t)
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
			    health_count(db, (uint32_t)field_number(status, "node.pnn", 0)));
			if (is_large)
				fact_send("files", json_object_get(files));
		}
		fact_send("files", json_object_get(files));
	}
}

static void configuration_survey(struct tool *t)
{
	static char survey[] = "--survey", *words[] = { survey, NULL };
	static struct tool_failure failure;

	t->arguments = (struct tool_words){ words, 1 };
	t->is_json = false;
	t->failure = &failure;
	(void)tool_become(t, "cotdb-check");
	fact_send("pacemaker_error", json_object_new_string(failure.text));
}

static void (*const source_run[])(struct tool *t) = { configuration_survey, engines_ask,
						      supervisor_look, files_count };
enum { SOURCES = sizeof(source_run) / sizeof(source_run[0]) };

/* ---- their parent ---- */

struct source {
	pid_t pid;
	int fd; /* -1: it has finished */
	char *text;
	size_t len;
};

/* It gets a process group, for what it starts; and none of our output, whose reader would wait for it */
static struct source source_start(struct tool *t, void (*run)(struct tool *t))
{
	struct source s = { .fd = -1 };
	int fd[2];

	if (pipe2(fd, O_CLOEXEC) != 0)
		return s;
	s.pid = fork();
	if (s.pid == 0) {
		(void)setpgid(0, 0);
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)dup2(fd[1], STDOUT_FILENO);
		(void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
		run(t);
		_exit(0);
	}
	if (s.pid > 0)
		(void)setpgid(s.pid, s.pid); /* whoever comes first */
	(void)close(fd[1]);
	s.fd = fd[0];
	return s;
}

static void source_read(struct source *s)
{
	enum { PART_BYTES = 64 << 10 };
	char *grown = s->len < SOURCE_MAX_BYTES ? realloc(s->text, s->len + PART_BYTES) : NULL;
	ssize_t n = grown != NULL ? read(s->fd, grown + s->len, PART_BYTES) : -1;

	if (grown != NULL)
		s->text = grown;
	if (n > 0) {
		s->len += (size_t)n;
		return;
	}
	if (n < 0 && s->pid > 0)
		(void)kill(-s->pid, SIGKILL);
	(void)close(s->fd);
	s->fd = -1;
}

static void sources_wait(struct source *sources, const struct tool *t)
{
	for (;;) {
		struct pollfd p[SOURCES];
		unsigned int left_ms = tool_left_ms(t);
		bool is_any_open = false;

		for (size_t i = 0; i < SOURCES; i++) {
			p[i] = (struct pollfd){ .fd = sources[i].fd, .events = POLLIN };
			is_any_open |= sources[i].fd >= 0;
		}
		if (!is_any_open || poll(p, SOURCES, (int)left_ms) <= 0)
			return;
		for (size_t i = 0; i < SOURCES; i++)
			if (p[i].revents != 0)
				source_read(&sources[i]);
		if (left_ms == 0)
			return;
	}
}

static void line_take(const char *text, size_t len, json *facts)
{
	struct json_object_iterator at, end;
	json *line;

	if (status_parse(text, len, &line) != 0)
		return;
	end = json_object_iter_end(line);
	for (at = json_object_iter_begin(line); !json_object_iter_equal(&at, &end);
	     json_object_iter_next(&at))
		json_object_object_add(facts, json_object_iter_peek_name(&at),
				       json_object_get(json_object_iter_peek_value(&at)));
	json_object_put(line);
}

/* One that hangs in the kernel cannot be killed, so it is not waited for */
static void source_end(struct source *s, json *facts)
{
	const char *end;

	if (s->fd >= 0) {
		if (s->pid > 0)
			(void)kill(-s->pid, SIGKILL);
		(void)close(s->fd);
	}
	if (s->pid > 0)
		(void)waitpid(s->pid, NULL, s->fd >= 0 ? WNOHANG : 0);
	for (size_t at = 0; at < s->len && (end = memchr(s->text + at, '\n', s->len - at)) != NULL;
	     at = (size_t)(end - s->text) + 1)
		line_take(s->text + at, (size_t)(end - s->text) - at, facts);
	free(s->text);
}

json *health_gather(struct tool *t)
{
	json *facts = json_object_new_object();
	struct source sources[SOURCES];

	(void)fflush(stdout);
	for (size_t i = 0; i < SOURCES; i++)
		sources[i] = source_start(t, source_run[i]);
	sources_wait(sources, t);
	for (size_t i = 0; i < SOURCES; i++)
		source_end(&sources[i], facts);
	add_number(facts, "time", (uint64_t)time(NULL));
	return facts;
}
