/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * collect.c: see collect.h. A report is wanted when something is broken. So even files are read by child processes, which
 * may hang or crash without harm.
 */
#include "config.h"
#include "collect.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/ask_nodes.h"
#include "tools/common/clean.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"

#define SLACK_MS       10000U /* a child's time beyond --timeout, since it may have several steps */
#define LOG_LINES      "5000"
#define RECORDERS_MOST 10U
#define COROSYNC_CONF  "/etc/corosync/corosync.conf"
#define CIB_ON_DISK    "/var/lib/pacemaker/cib/cib.xml"

#define ARGV(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Takes text. Returns it, lent by the report. */
static const char *part_add(struct report *r, const char *name, const char *source, char *text,
			    const char *failure, redact_filter *filter)
{
	r->part = allocated(reallocarray(r->part, r->n + 1, sizeof(*r->part)));
	r->part[r->n++] = (struct report_part){ text_copy(name), text_copy(source), text,
						text_copy(failure), filter };
	if (text != NULL && filter != redact_text)
		free(filter(r->redactor, text));
	return text;
}

/* ---- programs ---- */

static const char *program_add_with(struct report *r, const char *name, redact_filter *filter,
				    const char *const *argv, const char *input)
{
	char source[256] = "";
	struct run run;

	for (size_t i = 0, len = 0; argv[i] != NULL && len < sizeof(source); i++)
		len += (size_t)snprintf(source + len, sizeof(source) - len, "%s%s",
					i > 0 ? " " : "", argv[i]);
	if (!r->t->is_json)
		print_line(stderr, "collecting %s", name);
	run = run_program(argv, slice_of(input, strlen(input)), r->t->timeout_ms + SLACK_MS);
	if (run.len_bytes == 0 && run.failure[0] != '\0') {
		free(run.output);
		run.output = NULL;
	}
	/* A log has runs of NULs after a power loss */
	for (size_t i = 0; run.output != NULL && i < run.len_bytes; i++)
		if (run.output[i] == '\0')
			run.output[i] = '?';
	return part_add(r, name, source, run.output, run.failure, filter);
}

static const char *program_add(struct report *r, const char *name, redact_filter *filter,
			       const char *const *argv)
{
	return program_add_with(r, name, filter, argv, "");
}

/* In a build directory the programs lie side by side */
static char *cotdb_path(void)
{
	char own[PATH_MAX] = "", *path;
	const char *slash =
	    readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 ? strrchr(own, '/') : NULL;

	path = text_format("%.*s/cotdb", slash != NULL ? (int)(slash - own) : 0, own);
	if (slash != NULL && access(path, X_OK) == 0)
		return path;
	free(path);
	return text_copy(SBINDIR "/cotdb");
}

static void cotdb_add(struct report *r)
{
	static const struct {
		const char *name;
		redact_filter *filter;
		const char *word[3];
	} commands[] = {
		{ "status.json", redact_json, { "status", "--json" } },
		{ "events.json", redact_json, { "events", "--json" } },
		{ "events.txt", redact_text, { "events" } },
		{ "health.json", redact_json, { "health", "--json" } },
		{ "top.json", redact_top, { "top", "--once", "--json" } },
		{ "check.json", redact_json, { "check", "--json" } },
	};
	char *own[1 + TOOL_PASSED] = { cotdb_path() };
	size_t n = 1 + (size_t)tool_options_pass(r->t, own + 1);

	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		const char *argv[1 + TOOL_PASSED + 4] = { NULL };

		memcpy(argv, own, n * sizeof(*argv));
		memcpy(argv + n, commands[i].word, sizeof(commands[i].word));
		(void)program_add(r, commands[i].name, commands[i].filter, argv);
	}
	while (n > 0)
		free(own[--n]);
}

/* Returns the CIB, lent by the report, or NULL */
static const char *configuration_add(struct report *r)
{
	const char *cib = program_add(r, "cib.xml", redact_cib, ARGV("cibadmin", "--query"));
	char *smb_conf;

	if (cib == NULL)
		cib = program_add(r, "cib-on-disk.xml", redact_cib, ARGV("cat", CIB_ON_DISK));
	(void)program_add(r, "corosync.conf", redact_corosync, ARGV("cat", COROSYNC_CONF));
	smb_conf = cib_text_parameter(cib, "smbd", "config");
	(void)program_add(r, "smb.conf", redact_samba, ARGV("testparm", "-s", "--", smb_conf));
	free(smb_conf);
	return cib;
}

/* Runs crm_mon on the redacted CIB, so that it cannot reveal more than that */
static void crm_mon_add(struct report *r, const char *cib)
{
	char *shown = cib != NULL ? redact_cib(r->redactor, cib) : NULL;

	if (shown != NULL)
		(void)program_add_with(
		    r, "crm_mon.txt", redact_text,
		    ARGV("env", "CIB_file=/dev/stdin", "crm_mon", "-1", "-r", "-f", "-A"), shown);
	free(shown);
}

static time_t path_modified(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_mtime : 0;
}

static int newest_first(const void *a, const void *b)
{
	time_t of_a = path_modified(*(char *const *)a), of_b = path_modified(*(char *const *)b);

	return (of_a < of_b) - (of_a > of_b);
}

/* Includes the logs of cotdbd and the helpers, and of engines that have ended. log_file: NULL or "" for syslog */
static void logs_add(struct report *r, const char *log_file)
{
	char *pattern = text_format("%s/*.recorder", r->t->run_dir);
	glob_t found = { 0 };

	if (log_file != NULL && log_file[0] == '/')
		(void)program_add(r, "log.txt", redact_text,
				  ARGV("tail", "-n", LOG_LINES, log_file));
	else
		(void)program_add(r, "log.txt", redact_text,
				  ARGV("journalctl", "-q", "-o", "short-iso-precise", "-n",
				       LOG_LINES, "-t", "cotdbd", "-t", "cotdb-engine", "-t",
				       "cotdb-pacemaker"));
	if (glob(pattern, 0, NULL, &found) == 0)
		qsort(found.gl_pathv, found.gl_pathc, sizeof(*found.gl_pathv), newest_first);
	/* The first line of each log is cut, perhaps in the middle of a secret */
	for (size_t i = 0; i < found.gl_pathc && i < RECORDERS_MOST; i++)
		(void)program_add(r, strrchr(found.gl_pathv[i], '/') + 1, redact_text,
				  ARGV("tail", "-n", "+2", "--", found.gl_pathv[i]));
	globfree(&found);
	free(pattern);
}

static void system_add(struct report *r)
{
	(void)program_add(r, "corosync-quorum.txt", redact_text, ARGV("corosync-quorumtool", "-s"));
	(void)program_add(r, "corosync-links.txt", redact_text, ARGV("corosync-cfgtool", "-s"));
	(void)program_add(r, "versions.txt", redact_text,
			  ARGV("sh", "-c",
			       "uname -srm; grep PRETTY_NAME /etc/os-release; "
			       "for p in 'corosync -v' 'pacemakerd --version' 'smbd --version'; "
			       "do echo \"$p: $($p | head -n 1)\"; done"));
}

/* ---- the nodes ---- */

/* Another node's name may be anything, and two nodes may have the same */
static void node_part_add(struct report *r, const struct node_answer *node, const char *file,
			  const char *text, redact_filter *filter)
{
	char directory[64], *name;

	(void)snprintf(directory, sizeof(directory), "%u-%.48s", node->pnn, node->name);
	for (char *c = directory; *c != '\0'; c++)
		if (!isalnum((unsigned char)*c) && strchr("._-", *c) == NULL)
			*c = '_';
	name = text_format("nodes/%s/%s", directory, file);
	(void)part_add(r, name, "that node's engine", text != NULL ? text_copy(text) : NULL,
		       node->error != 0 ? node_answer_why(node) : "", filter);
	free(name);
}

static const char *json_text(struct json_object *object)
{
	return object != NULL ? json_object_to_json_string(object) : NULL;
}

static void answers_add(struct report *r, struct cotdb *h, struct json_object *status)
{
	const uint8_t flags[4] = { COTDB_EVENTS_WITH_LOG };
	const struct cotdb_control events = { .opcode = COTDB_CONTROL_EVENTS,
					      .data = flags,
					      .len_bytes = sizeof(flags) };
	struct node_answers a;

	ask_nodes(h, status, &(struct cotdb_control){ .opcode = COTDB_CONTROL_STATUS },
		  monotonic_ms() + r->t->timeout_ms, &a);
	for (const struct node_answer *n = a.of; n < a.of + a.n; n++)
		node_part_add(r, n, "status.json", json_text(n->answer), redact_json);
	node_answers_free(&a);
	ask_nodes(h, status, &events, monotonic_ms() + r->t->timeout_ms, &a);
	for (const struct node_answer *n = a.of; n < a.of + a.n; n++) {
		node_part_add(r, n, "log.txt", field_text(n->answer, "log", NULL), redact_text);
		if (n->answer == NULL)
			continue;
		node_part_add(r, n, "versions.json", json_text(field(n->answer, "versions")),
			      redact_json);
		json_object_object_del(n->answer, "log");
		json_object_object_del(n->answer, "versions");
		node_part_add(r, n, "events.json", json_text(n->answer), redact_json);
	}
	node_answers_free(&a);
}

/* *status: this node's, or NULL; the caller's to put. 0, or as ask_status() */
static int nodes_add(struct report *r, struct json_object **status)
{
	struct cotdb *h = NULL;
	int rc = ask_connect(r->t, &h);

	if (rc == 0) {
		cotdb_set_timeout(h, (int)tool_left_ms(r->t));
		rc = status_ask(h, cotdb_pnn(h), status);
	}
	if (rc == 0)
		answers_add(r, h, *status);
	else
		(void)part_add(r, "nodes/", "their engines", NULL,
			       "this node's engine does not answer, so no node can be asked",
			       redact_text);
	cotdb_close(h);
	return rc;
}

/* ---- all ---- */

int report_collect(struct report *r, struct tool *t)
{
	struct json_object *status = NULL;
	const char *cib;
	char *log_file;
	int rc;

	*r = (struct report){ .t = t, .redactor = redactor_new() };
	rc = nodes_add(r, &status);
	if (rc == -EACCES || rc == -EPERM)
		return ask_failed(t, rc);
	cib = configuration_add(r);
	cotdb_add(r);
	crm_mon_add(r, cib);
	system_add(r);
	log_file = cib_text_parameter(cib, "cotdbd", "log_file");
	logs_add(r, field_text(status, "options.log_file", log_file));
	free(log_file);
	json_object_put(status);
	return 0;
}

void report_free(struct report *r)
{
	for (struct report_part *p = r->part; r->n > 0; p++, r->n--) {
		free(p->name);
		free(p->source);
		free(p->text);
		free(p->failure);
	}
	free(r->part);
	redactor_free(r->redactor);
}
