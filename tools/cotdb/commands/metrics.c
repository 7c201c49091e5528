/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * metrics.c: cotdb metrics: the state of this node for Prometheus, in its text format (version
 * 0.0.4), as the textfile collector of node_exporter reads it. A daemon that does not run is a state, too:
 * the command fails only when it can say nothing. The metrics are the rows of lib/number.def.
 */
#include "commands.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "tools/cotdb/ask.h"
#include "tools/cotdb/health/health.h"
#include "lib/status/histogram_field.h"
#include "lib/reason.h"
#include "daemon/common/supervisor_ask.h"

struct metric {
	const char *name, *type, *help;
};

/* What is reported */
struct subject {
	struct json_object *status;
	const char *reason;
	bool is_up;
};

/* A list of the status, and the labels of its elements with their fields. Prometheus takes no series twice, but two
 * nodes may have one name, or two options one folder: the second label tells them apart. */
struct list {
	const char *name;
	const char *label[2], *field[2];
};
enum { LIST_NODES, LIST_SPACE, LIST_DATABASES, LIST_COUNT };
static const struct list lists[LIST_COUNT] = {
	[LIST_NODES] = { "nodes", { "node", "pnn" }, { "name", "pnn" } },
	[LIST_SPACE] = { "space", { "folder", "option" }, { "folder", "option" } },
	[LIST_DATABASES] = { "databases", { "database", "db_id" }, { "name", "db_id" } },
};

static void head_print(const struct metric *m)
{
	printf("# HELP cotdb_%s %s\n# TYPE cotdb_%s %s\n", m->name, m->help, m->name, m->type);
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

/* What a series is about: an element of a list, or with list NULL the node */
struct element {
	const struct list *list;
	struct json_object *object;
};

/* cotdb_NAMESUFFIX{LABEL="...",OTHER="...",le="..."}; le may be NULL */
static void series_print(const struct metric *m, const char *suffix, struct element of,
			 const char *le)
{
	char before = '{';

	printf("cotdb_%s%s", m->name, suffix);
	for (size_t i = 0; of.list != NULL && i < 2; i++, before = ',') {
		putchar(before);
		label_print(of.list->label[i], field_text(of.object, of.list->field[i], ""));
	}
	if (le != NULL) {
		putchar(before);
		label_print("le", le);
	}
	if (of.list != NULL || le != NULL)
		putchar('}');
}

/* ---- fields of the status. What an older or newer daemon does not report is left out. ---- */

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void histogram_print(const struct metric *m, struct element of, struct json_object *value)
{
	struct histogram h = histogram_of_field(value);
	unsigned long long n = 0;

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
		char le[32] = "+Inf";

		if (i + 1 < HISTOGRAM_BUCKETS)
			snprintf(le, sizeof(le), "%g", (double)histogram_limit_us[i] / 1e6);
		n += h.bucket[i];
		series_print(m, "_bucket", of, le);
		printf(" %llu\n", n);
	}
	series_print(m, "_sum", of, NULL);
	printf(" %.15g\n", (double)h.sum_us / 1e6);
	series_print(m, "_count", of, NULL);
	printf(" %llu\n", n);
}

static void value_print(const struct metric *m, struct element of, const char *path)
{
	struct json_object *value = field(of.object, path);
	uint64_t n = json_object_get_uint64(value);

	if (strcmp(m->type, "histogram") == 0) {
		histogram_print(m, of, value);
		return;
	}
	series_print(m, "", of, NULL);
	if (ends_with(path, "_ms"))
		printf(" %.15g\n", (double)n / 1e3);
	else if (ends_with(path, "_us"))
		printf(" %.15g\n", (double)n / 1e6);
	else
		printf(" %llu\n", (unsigned long long)n);
}

static void list_print(const struct metric *m, struct json_object *status, const struct list *list,
		       const char *path)
{
	bool has_head = false;

	for (size_t i = 0; i < field_count(status, list->name); i++) {
		struct json_object *one = field_at(status, list->name, i);

		if (field(one, path) == NULL)
			continue;
		if (!has_head)
			head_print(m);
		has_head = true;
		value_print(m, (struct element){ list, one }, path);
	}
}

static void field_print(const struct metric *m, struct json_object *status, const char *path)
{
	if (m->name[0] == '\0')
		return;
	for (const struct list *list = lists; list < lists + LIST_COUNT; list++) {
		size_t len = strlen(list->name);

		if (strncmp(path, list->name, len) == 0 && strncmp(path + len, "[].", 3) == 0)
			list_print(m, status, list, path + len + 3);
	}
	if (field(status, path) == NULL)
		return;
	head_print(m);
	value_print(m, (struct element){ NULL, status }, path);
}

/* ---- the rows DERIVED_NUMBER ---- */

static void up_print(const struct metric *m, const struct subject *s)
{
	head_print(m);
	printf("cotdb_%s %d\n", m->name, s->is_up);
}

static void reason_print(const struct metric *m, const struct subject *s)
{
	head_print(m);
	printf("cotdb_%s{", m->name);
	label_print("reason", s->reason);
	printf("} 1\n");
}

static void node_active_print(const struct metric *m, const struct subject *s)
{
	for (size_t i = 0; i < field_count(s->status, "nodes"); i++) {
		struct json_object *node = field_at(s->status, "nodes", i);

		if (i == 0)
			head_print(m);
		series_print(m, "", (struct element){ &lists[LIST_NODES], node }, NULL);
		printf(" %d\n", strcmp(field_text(node, "state", ""), "active") == 0);
	}
}

static void copies_kept_print(const struct metric *m, const struct subject *s)
{
	size_t n = 0;

	for (size_t i = 0; i < field_count(s->status, "copies"); i++)
		n += !field_bool(field_at(s->status, "copies", i), "is_acknowledged", false);
	head_print(m);
	printf("cotdb_%s %zu\n", m->name, n);
}

static void events_print(const struct metric *m, const struct subject *s)
{
	struct json_object *counts = field(s->status, "events");

	if (!json_object_is_type(counts, json_type_object))
		return;
	head_print(m);
	json_object_object_foreach (counts, name, count) {
		printf("cotdb_%s{", m->name);
		label_print("event", name);
		printf("} %llu\n", (unsigned long long)json_object_get_uint64(count));
	}
}

/* ---- all ---- */

static const struct {
	struct metric metric;
	const char *path; /* or */
	void (*print)(const struct metric *m, const struct subject *s);
} rows[] = {
#define STATUS_NUMBER(field, type, metric, help) { { metric, #type, help }, field, NULL },
#define CORE_NUMBER(member, ...)		 STATUS_NUMBER(__VA_ARGS__)
#define STORE_NUMBER(member, ...)		 STATUS_NUMBER(__VA_ARGS__)
#define DATABASE_NUMBER(member, field, ...)	 STATUS_NUMBER("databases[]." field, __VA_ARGS__)
#define STORE_HISTOGRAM(member, field, ...)	 STATUS_NUMBER(field, histogram, __VA_ARGS__)
#define DATABASE_HISTOGRAM(member, field, ...)                                                     \
	DATABASE_NUMBER(member, field, histogram, __VA_ARGS__)
#define DERIVED_NUMBER(name, type, metric, help) { { metric, #type, help }, NULL, name##_print },
#include "lib/number.def"
};

static int metrics_print(struct json_object *status, const char *reason, bool is_up)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (rows[i].print != NULL)
			rows[i].print(&rows[i].metric, &(struct subject){ status, reason, is_up });
		else
			field_print(&rows[i].metric, status, rows[i].path);
	}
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
	health_metrics_print(t, NULL);
	status = json_object_new_object();
	json_object_object_add(status, "is_active", json_object_new_boolean(0));
	code =
	    metrics_print(status, rc == 0 ? reason_row(answer.reason)->name : "stopped", rc == 0);
	json_object_put(status);
	return code;
}

int command_metrics(struct tool *t)
{
	struct json_object *status = NULL;
	int rc, code;

	if (t->is_json)
		return tool_fail(
		    t, TOOL_EXIT_USAGE,
		    "metrics has a format of its own; status reports the same as JSON");
	rc = ask_status_early(t, &status);
	if (rc == -EACCES || rc == -EPERM || rc == -EOPNOTSUPP || rc == -EBADMSG)
		return ask_failed(t, rc);
	if (rc != 0)
		return metrics_without_engine(t, rc);
	health_metrics_print(t, status);
	code = metrics_print(status, field_text(status, "reason", "none"), true);
	json_object_put(status);
	return code;
}
