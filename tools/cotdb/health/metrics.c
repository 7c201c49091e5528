/* SPDX-License-Identifier: GPL-3.0-or-later */
/* metrics.c: the report in Prometheus's text format, for `cotdb metrics`. What is not known has no series. */
#include "config.h"
#include "judge.h"

#include <inttypes.h>
#include "lib/monotonic.h"

struct metric {
	const char *name, *type, *help;
	void (*print)(struct metric *m, json *report);
	bool has_head;
};

/* labels: two names, each followed by its value; or NULL */
static void series_print(struct metric *m, const char *const labels[4], uint64_t value)
{
	if (!m->has_head)
		printf("# HELP cotdb_%s %s\n# TYPE cotdb_%s %s\n", m->name, m->help, m->name,
		       m->type);
	m->has_head = true;
	printf("cotdb_%s", m->name);
	for (size_t i = 0; labels != NULL && i < 4; i += 2) {
		printf("%c%s=\"", i == 0 ? '{' : ',', labels[i]);
		for (const char *c = labels[i + 1]; *c != '\0'; c++) {
			if (*c == '\\' || *c == '"' || *c == '\n')
				putchar('\\');
			putchar(*c == '\n' ? 'n' : *c);
		}
		fputs(i == 0 ? "\"" : "\"}", stdout);
	}
	printf(" %" PRIu64 "\n", value);
}

static void node_print(struct metric *m, json *node, uint64_t value)
{
	const char *const labels[] = { "node", field_text(node, "name", ""), "pnn",
				       field_text(node, "pnn", "") };

	series_print(m, labels, value);
}

static void databases_print(struct metric *m, json *report, const char *member)
{
	FOR_EACH_IN (database, field(report, "databases")) {
		const char *const labels[] = { "database", field_text(database, "name", ""),
					       "db_id", field_text(database, "db_id", "") };

		if (field(database, member) != NULL)
			series_print(m, labels, json_object_get_uint64(field(database, member)));
	}
}

/* ---- the rows ---- */

/* Unknown means that no problem was found */
static void status_print(struct metric *m, json *report)
{
	uint64_t code = field_number(report, "code", HEALTH_UNKNOWN);

	series_print(m, NULL, code != HEALTH_UNKNOWN ? code : HEALTH_OK);
}

static void problem_print(struct metric *m, json *report)
{
	for (const struct problem_row *row = problem_table; row < problem_table + PROBLEM_COUNT;
	     row++) {
		const char *const labels[] = { "problem", row->name, "severity",
					       health_status_names[row->severity] };
		uint64_t n = 0;

		FOR_EACH_IN (problem, field(report, "problems")) {
			size_t nodes = field_count(problem, "nodes");

			if (field_is(problem, "name", row->name))
				n += nodes > 0 ? nodes : 1;
		}
		series_print(m, labels, n);
	}
}

static void smbd_up_print(struct metric *m, json *report)
{
	FOR_EACH_IN (node, field(report, "nodes"))
		if (field(node, "smbd") != NULL)
			node_print(m, node, field_is(node, "smbd", "up"));
}

static void connections_print(struct metric *m, json *report)
{
	FOR_EACH_IN (node, field(report, "nodes"))
		if (field(node, "smb_connections") != NULL)
			node_print(m, node, field_number(node, "smb_connections", 0));
}

static void served_print(struct metric *m, json *report)
{
	databases_print(m, report, "is_served");
}

static void records_print(struct metric *m, json *report)
{
	databases_print(m, report, "records");
}

static void size_print(struct metric *m, json *report)
{
	databases_print(m, report, "size_bytes");
}

static void report_print(json *report)
{
	struct metric rows[] = {
#define HEALTH_NUMBER(name, type, metric, help) { metric, #type, help, name##_print, false },
#include "lib/number.def"
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		rows[i].print(&rows[i], report);
}

void health_metrics_print(const struct tool *t, json *status)
{
	struct tool brief = *t;
	json *facts, *report;

	if (tool_left_ms(t) > HEALTH_WAIT_MS)
		brief.deadline_ms = monotonic_ms() + HEALTH_WAIT_MS;
	facts = health_gather(&brief);
	if (field(facts, "status") == NULL && status != NULL)
		json_object_object_add(facts, "status", json_object_get(status));
	report = health_judge(facts);
	report_print(report);
	json_object_put(report);
	json_object_put(facts);
}
