/* SPDX-License-Identifier: GPL-3.0-or-later */
/* problems.c: the findings that come from what the daemons report (check.h). The rules of `cotdb health` decide some,
 * and the other nodes the rest. */
#include "config.h"
#include "check.h"

#include <string.h>
#include "lib/status/field.h"
#include "smbd.h"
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

/* Nodes share their smb.conf, but each has its own firewall and cards, so a check of this node says nothing about them */
static const enum cib_rule relayed[] = { CIB_RULE_FIREWALL_SAVED, CIB_RULE_FIREWALL_UNCHECKED,
					 CIB_RULE_LRO_ON };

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

static void finding_relay(enum cib_rule rule, json *finding, json *published,
			  struct cib_findings *f)
{
	const char *name = field_text(published, "name", "?");
	/* The sentences of these rules have no colon, but may differ between releases */
	const char *particulars = strstr(field_text(finding, "text", ""), ": ");

	cib_findings_add(f, rule, (uint32_t)field_number(published, "pnn", 0) + 1, "on %s%s", name,
			 particulars != NULL ? particulars : "");
	cib_findings_cure(f, "on %s, %s", name,
			  field_text(finding, "cure", cib_rule_row(rule)->cure));
}

/* own: this node's status. What it has published is older than the caller's own findings. */
static void others_show(const struct cib *cib, json *own, json *serving, struct cib_findings *f)
{
	FOR_EACH_IN (published, serving) {
		if (field_number(published, "pnn", 0) == field_number(own, "node.pnn", 0))
			continue;
		if (field_count(published, "caches.mounts") > 0)
			check_caches(cib, field(published, "caches.mounts"),
				     field_text(published, "name", "?"),
				     (uint32_t)field_number(published, "pnn", 0) + 1,
				     check_has_two_servers(cib), f);
		FOR_EACH_IN (finding, field(published, "findings"))
			for (size_t i = 0; i < sizeof(relayed) / sizeof(relayed[0]); i++)
				if (strcmp(field_text(finding, "rule", ""),
					   cib_rule_row(relayed[i])->name) == 0)
					finding_relay(relayed[i], finding, published, f);
	}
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
	others_show(cib, own, field(facts, "serving"), f);
	if (field(own, "space") == NULL)
		check_space(cib, nodeid, f);
	json_object_put(report);
	json_object_put(facts);
}
