/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fix_layout.c: see fix_layout.h */
#include "config.h"
#include "fix_layout.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/fix_text.h"
#include "tools/common/text_list.h"
#include "tools/layout/layout.h"

/* A CIB in a file may lack an id; the admin fills this in */
static const char *name_of(const char *id)
{
	return id != NULL ? id : "NAME";
}

void fix_by_shell(struct cib_findings *f, const char *before, char *crm, char *pcs)
{
	char *fix = fix_for_shell(crm, pcs);
	const bool fits = strlen(before) + strlen(fix) < CIB_FIX_SIZE;

	cib_findings_cure(f, "%s%s", before, !fits && command_exists("crm") ? crm : fix);
	free(fix);
	free(pcs);
	free(crm);
}

void fix_add_monitor(struct cib_findings *f, const char *primitive, int interval_s, int timeout_s,
		     bool is_fenced)
{
	const struct cib_word id = cib_word(primitive);
	char *on_fail = is_fenced
			    ? text_format(" && crm configure set %s.monitor.on-fail fence", id.text)
			    : text_copy("");

	fix_by_shell(f, "",
		     text_format("crm configure monitor %s %ds:%ds%s", id.text, interval_s,
				 timeout_s, on_fail),
		     text_format("pcs resource op add %s monitor interval=%ds timeout=%ds%s",
				 id.text, interval_s, timeout_s,
				 is_fenced ? " on-fail=fence" : ""));
	free(on_fail);
}

/* Takes the plan, which has one object */
static void fix_by_plan(struct cib_findings *f, struct layout_plan *plan)
{
	char *problem = layout_problem(plan, LAYOUT_PCS);

	if (problem == NULL)
		fix_by_shell(f, "", layout_command(plan->object[0], LAYOUT_CRM),
			     layout_command(plan->object[0], LAYOUT_PCS));
	free(problem);
	layout_free(plan);
}

void fix_add_order(struct cib_findings *f, const char *kind, const char *first, const char *then)
{
	struct layout_plan plan = { .n = 0 };
	char *id = text_format("o_%s_%s", name_of(first), name_of(then));

	(void)layout_order(&plan, id, kind, name_of(first), name_of(then));
	fix_by_plan(f, &plan);
	free(id);
}

void fix_add_stop_order(struct cib_findings *f, const char *first, const char *then)
{
	struct layout_plan plan = { .n = 0 };
	char *id = text_format("o_%s_%s", name_of(first), name_of(then));

	(void)layout_stop_order(&plan, id, name_of(first), name_of(then));
	fix_by_plan(f, &plan);
	free(id);
}

void fix_plan_ready_rule(struct layout_plan *plan, const char *address, const char *smbd_primitive)
{
	char *id = text_format("l_%s_ready", name_of(address));

	(void)layout_ready_rule(plan, id, name_of(address), name_of(smbd_primitive));
	free(id);
}

void fix_add_ready_rule(struct cib_findings *f, const char *address, const char *smbd_primitive)
{
	struct layout_plan plan = { .n = 0 };

	fix_plan_ready_rule(&plan, address, smbd_primitive);
	fix_by_plan(f, &plan);
}

/* The caller frees the result */
static char *replacement_commands(const struct layout_plan *plan, enum layout_tool tool)
{
	char *order = layout_command(plan->object[0], tool),
	     *all =
		 text_format("%s %s && %s",
			     tool == LAYOUT_CRM ? "crm configure delete" : "pcs constraint delete",
			     cib_word(plan->object[0]->id).text, order);

	for (size_t i = plan->n; i-- > 1 && strlen(all) < CIB_FIX_SIZE;) {
		char *one = layout_command(plan->object[i], tool), *rest = all;

		/* For pcs, a rule is two commands with || between them */
		all = text_format(tool == LAYOUT_PCS ? "(%s) && %s" : "%s && %s", one, rest);
		free(rest);
		free(one);
	}
	free(order);
	return all;
}

void fix_replace_order(struct cib_findings *f, const struct layout_plan *plan)
{
	char *problem = layout_problem(plan, LAYOUT_PCS);

	if (problem == NULL)
		fix_by_shell(f, "", replacement_commands(plan, LAYOUT_CRM),
			     replacement_commands(plan, LAYOUT_PCS));
	free(problem);
}

void fix_add_colocation(struct cib_findings *f, const char *resource, const char *with)
{
	struct layout_plan plan = { .n = 0 };
	char *id = text_format("l_%s_%s", name_of(resource), name_of(with));

	(void)layout_colocation(&plan, id, name_of(resource), name_of(with));
	fix_by_plan(f, &plan);
	free(id);
}

void fix_add_link_rule(struct cib_findings *f, const char *address)
{
	struct layout_plan plan = { .n = 0 };
	char *id = text_format("l_%s_link", name_of(address));

	(void)layout_link_rule(&plan, id, name_of(address));
	fix_by_plan(f, &plan);
	free(id);
}

void fix_add_remote_ban(struct cib_findings *f, const char *clone)
{
	struct layout_plan plan = { .n = 0 };
	char *id = text_format("l_%s_kind", name_of(clone));

	(void)layout_remote_ban(&plan, id, name_of(clone));
	fix_by_plan(f, &plan);
	free(id);
}

void fix_add_clone(struct cib_findings *f, const char *cotdb)
{
	struct layout_plan plan = { .n = 0 };

	(void)layout_clone(&plan, LAYOUT_COTDB_CLONE, name_of(cotdb), 0);
	fix_by_plan(f, &plan);
}
