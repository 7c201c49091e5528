/* SPDX-License-Identifier: GPL-3.0-or-later */
/* problems.c: the findings that the rules of `cotdb health` decide, from what the daemons report (check.h) */
#include "config.h"
#include "check.h"

#include <string.h>
#include "lib/status/field.h"
#include "tools/cotdb/health/health.h"

static const struct {
	enum problem problem;
	enum cib_rule rule;
} shown[] = {
	{ PROBLEM_DATABASE_LOST, CIB_RULE_DATABASE_LOST },
	{ PROBLEM_DATABASE_COPY, CIB_RULE_DATABASE_COPY },
	{ PROBLEM_LOW_SPACE, CIB_RULE_LOW_SPACE },
	{ PROBLEM_DISK_UNWRITABLE, CIB_RULE_LOW_SPACE },
	{ PROBLEM_STREAM_IDS_DIFFER, CIB_RULE_STREAM_IDS_DIFFER },
};

/* node: an element of the report's "nodes"; NULL: the cluster */
static void finding_add(enum cib_rule rule, json *problem, json *node, struct cib_findings *f)
{
	const char *detail = field_text(problem, "detail", ""),
		   *command = field_text(problem, "command", "");

	if (node == NULL)
		cib_findings_add(f, rule, 0, "%s", detail);
	else
		cib_findings_add(f, rule, (uint32_t)field_number(node, "pnn", 0) + 1, "on %s: %s",
				 field_text(node, "name", "?"), detail);
	cib_findings_cure(f, "%s%s%s", field_text(problem, "advice", ""),
			  command[0] != '\0' ? ": " : "", command);
}

static void problem_show(enum cib_rule rule, json *problem, json *report, struct cib_findings *f)
{
	if (field_count(problem, "nodes") == 0)
		finding_add(rule, problem, NULL, f);
	FOR_EACH_IN (name, field(problem, "nodes"))
		finding_add(rule, problem,
			    field_find(report, "nodes", "name", json_object_get_string(name)), f);
}

void check_problems(const struct cib *cib, json *statuses, uint32_t nodeid, struct cib_findings *f)
{
	json *facts = json_object_new_object(), *own = list_at(statuses, 0), *report;

	json_object_object_add(facts, "status", json_object_get(own));
	json_object_object_add(facts, "peers", json_object_get(statuses));
	json_object_object_add(facts, "serving", check_serving(cib, statuses));
	report = health_judge(facts);
	FOR_EACH_IN (problem, field(report, "problems"))
		for (size_t i = 0; i < sizeof(shown) / sizeof(shown[0]); i++)
			if (strcmp(field_text(problem, "name", ""),
				   problem_table[shown[i].problem].name) == 0)
				problem_show(shown[i].rule, problem, report, f);
	if (field(own, "space") == NULL)
		check_space(cib, nodeid, f);
	json_object_put(report);
	json_object_put(facts);
}
