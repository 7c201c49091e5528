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
#include "daemon/common/supervisor_ask.h"
#include "lib/status/histogram_field.h"
#include "lib/utf8.h"
#include "tools/common/ask.h"
#include "tools/cotdb/health/judge.h"

struct metric {
	const char *name, *type, *help;
};

/* What is reported */
struct subject {
	struct json_object *status, *report;
	const char *reason;
	bool is_up;
};

/* A list of the status or of health's report, and the labels of its elements with their fields. Prometheus takes no series twice, but two
 * nodes may have one name, or two options one directory: the second label tells them apart. */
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

/* One byte that is not UTF-8 would make Prometheus refuse all metrics */
static void label_print(const char *label, const char *text)
{
	printf("%s=\"", label);
	while (*text != '\0') {
		uint32_t c = 0;
		size_t len = utf8_character((const uint8_t *)text, 4, &c);

		if (len == 0)
			putchar('?');
		else if (c == '\\' || c == '"' || c == '\n')
			printf("\\%c", c == '\n' ? 'n' : *text);
		else
			fwrite(text, 1, len, stdout);
		text += len > 0 ? len : 1;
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

/* With a text, the value is whether the field has that text */
static void list_print(const struct metric *m, struct json_object *status, const struct list *list,
		       const char *path, const char *text)
{
	bool has_head = false;

	for (size_t i = 0; i < field_count(status, list->name); i++) {
		struct json_object *one = field_at(status, list->name, i);

		if (field(one, path) == NULL)
			continue;
		if (!has_head)
			head_print(m);
		has_head = true;
		if (text == NULL) {
			value_print(m, (struct element){ list, one }, path);
			continue;
		}
		series_print(m, "", (struct element){ list, one }, NULL);
		printf(" %d\n", field_is(one, path, text));
	}
}

static void field_print(const struct metric *m, struct json_object *status, const char *path)
{
	if (m->name[0] == '\0')
		return;
	for (const struct list *list = lists; list < lists + LIST_COUNT; list++) {
		size_t len = strlen(list->name);

		if (strncmp(path, list->name, len) == 0 && strncmp(path + len, "[].", 3) == 0)
			list_print(m, status, list, path + len + 3, NULL);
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
	list_print(m, s->status, &lists[LIST_NODES], "state", "active");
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

/* ---- the rows HEALTH_NUMBER. What is not known has no series. ---- */

static void status_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "code");
}

static void problem_print(const struct metric *m, const struct subject *s)
{
	head_print(m);
	for (const struct problem_row *row = problem_table; row < problem_table + PROBLEM_COUNT;
	     row++) {
		size_t n = 0;

		FOR_EACH_IN (problem, field(s->report, "problems")) {
			size_t nodes = field_count(problem, "nodes");

			if (field_is(problem, "name", row->name))
				n += nodes > 0 ? nodes : 1;
		}
		printf("cotdb_%s{problem=\"%s\",severity=\"%s\"} %zu\n", m->name, row->name,
		       health_status_names[row->severity], n);
	}
}

static void smbd_up_print(const struct metric *m, const struct subject *s)
{
	list_print(m, s->report, &lists[LIST_NODES], "smbd", "up");
}

static void connections_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "nodes[].smb_connections");
}

static void kept_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "nodes[].kept_connections");
}

static void served_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "databases[].is_served");
}

static void records_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "databases[].records");
}

static void size_print(const struct metric *m, const struct subject *s)
{
	field_print(m, s->report, "databases[].size_bytes");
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
#define HEALTH_NUMBER(...)			 DERIVED_NUMBER(__VA_ARGS__)
#include "lib/number.def"
};

static int metrics_print(const struct subject *s)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (rows[i].print != NULL)
			rows[i].print(&rows[i].metric, s);
		else
			field_print(&rows[i].metric, s->status, rows[i].path);
	}
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* The engine does not answer, but its supervisor may. A daemon that starts or ends just now has its lock, and neither
 * socket; it may also have taken the lock after the facts were gathered. */
static int metrics_without_engine(struct tool *t, json *facts, json *report)
{
	int error = -(int)field_number(facts, "engine_error", ETIMEDOUT), code;
	json *supervisor = field(facts, "supervisor"), *status;
	int is_up = supervisor != NULL ? 1 : supervisor_is_locked(t->run_dir);

	if (error == -EACCES || error == -EPERM || error == -EOPNOTSUPP || error == -EBADMSG ||
	    is_up < 0 || (is_up && supervisor == NULL && !ask_found_nobody(error)))
		return ask_failed(t, error);
	status = json_object_new_object();
	add_bool(status, "is_active", false);
	code = metrics_print(&(struct subject){
	    status, report, field_text(supervisor, "reason", is_up ? "starting" : "stopped"),
	    is_up });
	json_object_put(status);
	return code;
}

int command_metrics(struct tool *t)
{
	json *facts, *report, *status;
	int code;

	if (t->is_json)
		return tool_fail(
		    t, TOOL_EXIT_USAGE,
		    "metrics has a format of its own; status reports the same as JSON");
	report = health_report(t, &facts);
	status = field(facts, "status");
	if (status != NULL)
		code = metrics_print(&(struct subject){
		    status, report, field_text(status, "reason", "none"), true });
	else
		code = metrics_without_engine(t, facts, report);
	json_object_put(report);
	json_object_put(facts);
	return code;
}
