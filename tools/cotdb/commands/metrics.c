/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * metrics.c: cotdb metrics: the state of this node for Prometheus, in its text format (version
 * 0.0.4), as the textfile collector of node_exporter reads it. A daemon that does not run is a state, too:
 * the command fails only when it can say nothing.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "tools/cotdb/ask.h"
#include "lib/status/field.h"
#include "lib/reason.h"
#include "daemon/common/supervisor_ask.h"

static const struct {
	const char *name, *type, *path;
	unsigned int divisor;
	const char *help;
} metrics[] = {
#define METRIC(name, type, path, divisor, help) { name, type, path, divisor, help },
#include "metrics.def"
#undef METRIC
};

static void head_print(const char *name, const char *type, const char *help)
{
	printf("# HELP cotdb_%s %s\n# TYPE cotdb_%s %s\n", name, help, name, type);
}

static void label_print(const char *label, const char *text)
{
	printf("%s=\"", label);
	for (; *text != '\0'; text++) {
		if (*text == '\n') {
			fputs("\\n", stdout);
			continue;
		}
		if (*text == '\\' || *text == '"')
			putchar('\\');
		putchar(*text);
	}
	putchar('"');
}

/* cotdb_NAME{LABEL="...",OTHER="..."} VALUE; other may be NULL. Prometheus takes no series twice, but two nodes may
 * have one name, or two options one folder: the other label tells them apart. */
static void labelled_print(const char *name, const char *label, const char *text, const char *other,
			   const char *other_text, uint64_t value)
{
	printf("cotdb_%s{", name);
	label_print(label, text);
	if (other != NULL) {
		putchar(',');
		label_print(other, other_text);
	}
	printf("} %llu\n", (unsigned long long)value);
}

static void node_print(const char *name, struct json_object *node, uint64_t value)
{
	labelled_print(name, "node", field_text(node, "name", ""), "pnn",
		       field_text(node, "pnn", ""), value);
}

/* What an older or newer daemon does not tell is left out */
static void numbers_print(struct json_object *status)
{
	for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++) {
		struct json_object *member = field(status, metrics[i].path);

		if (member == NULL)
			continue;
		head_print(metrics[i].name, metrics[i].type, metrics[i].help);
		printf("cotdb_%s %.15g\n", metrics[i].name,
		       (double)json_object_get_int64(member) / metrics[i].divisor);
	}
}

static void nodes_print(struct json_object *status)
{
	size_t n = field_count(status, "nodes");

	if (n == 0)
		return;
	head_print("node_active", "gauge", "Whether this node knows the other one as active.");
	for (size_t i = 0; i < n; i++) {
		struct json_object *node = field_at(status, "nodes", i);

		node_print("node_active", node,
			   strcmp(field_text(node, "state", ""), "active") == 0);
	}
	head_print("node_fencing_pending", "gauge",
		   "Whether the cluster waits until that node is fenced.");
	for (size_t i = 0; i < n; i++) {
		struct json_object *node = field_at(status, "nodes", i);

		node_print("node_fencing_pending", node,
			   field_bool(node, "is_fencing_pending", false));
	}
}

static void space_print(struct json_object *status, const char *name, const char *member,
			const char *help)
{
	if (field_count(status, "space") == 0)
		return;
	head_print(name, "gauge", help);
	for (size_t i = 0; i < field_count(status, "space"); i++) {
		struct json_object *folder = field_at(status, "space", i);

		labelled_print(name, "folder", field_text(folder, "folder", ""), "option",
			       field_text(folder, "option", ""), field_number(folder, member, 0));
	}
}

static int metrics_print(struct json_object *status, const char *reason, bool is_up)
{
	size_t copies = 0;

	for (size_t i = 0; i < field_count(status, "copies"); i++)
		copies += !field_bool(field_at(status, "copies", i), "is_acknowledged", false);
	head_print("up", "gauge", "Whether the daemon runs on this node.");
	printf("cotdb_up %d\n", is_up);
	head_print("reason", "gauge", "Why this node does not serve; none: it does.");
	labelled_print("reason", "reason", reason, NULL, NULL, 1);
	numbers_print(status);
	nodes_print(status);
	space_print(status, "folder_free_bytes", "free_bytes",
		    "Free space in a folder of the daemon.");
	space_print(status, "folder_needed_bytes", "needed_bytes",
		    "How much of that it needs to go on.");
	head_print(
	    "copies_kept", "gauge",
	    "Contents of databases that were replaced, are kept aside and not acknowledged.");
	printf("cotdb_copies_kept %zu\n", copies);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* The engine does not answer: its supervisor may, and else nobody is there */
static int metrics_without_engine(struct tool *t, int error)
{
	struct supervisor_answer answer;
	struct json_object *status;
	unsigned int left_ms = tool_left_ms(t);
	int rc = supervisor_ask(t->run_dir, "status", left_ms != 0 ? left_ms : 1, &answer), code;

	if (rc != 0 && rc != -ENOENT && rc != -ECONNREFUSED)
		return ask_failed(t, error);
	status = json_object_new_object();
	json_object_object_add(status, "is_active", json_object_new_boolean(0));
	code =
	    metrics_print(status, rc == 0 ? reason_row(answer.reason)->name : "stopped", rc == 0);
	json_object_put(status);
	return code;
}

int command_metrics(struct tool *t, int argc, char **argv)
{
	struct json_object *status = NULL;
	int rc, code;

	if (tool_no_arguments(t, argc, argv) != 0)
		return TOOL_EXIT_USAGE;
	if (t->is_json)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "metrics has a format of its own; status tells the same as JSON");
	rc = ask_status_early(t, &status);
	if (rc == -EACCES || rc == -EPERM || rc == -EOPNOTSUPP || rc == -EBADMSG)
		return ask_failed(t, rc);
	if (rc != 0)
		return metrics_without_engine(t, rc);
	code = metrics_print(status, field_text(status, "reason", "none"), true);
	json_object_put(status);
	return code;
}
