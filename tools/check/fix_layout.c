/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fix_layout.c: see fix_layout.h */
#include "config.h"
#include "fix_layout.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/text_list.h"
#include "tools/layout/layout.h"

/* A CIB in a file may lack an id; the admin fills this in */
static const char *name_of(const char *id)
{
	return id != NULL ? id : "NAME";
}

/* Takes the plan, which has one object. A command that is cut off might do something else. */
static void fix_by_plan(struct cib_findings *f, struct layout_plan *plan)
{
	char *problem = layout_problem(plan, LAYOUT_PCS),
	     *crm = layout_command(plan->object[0], LAYOUT_CRM),
	     *pcs = layout_command(plan->object[0], LAYOUT_PCS),
	     *fix = text_format("%s; with pcs: %s", crm, pcs);

	if (problem == NULL && strlen(fix) < CIB_TEXT_SIZE)
		cib_findings_cure(f, "%s", fix);
	free(fix);
	free(pcs);
	free(crm);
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

		all = text_format("%s && %s", one, rest);
		free(rest);
		free(one);
	}
	free(order);
	return all;
}

void fix_replace_order(struct cib_findings *f, const struct layout_plan *plan)
{
	char *problem = layout_problem(plan, LAYOUT_PCS),
	     *crm = replacement_commands(plan, LAYOUT_CRM),
	     *pcs = replacement_commands(plan, LAYOUT_PCS);

	if (problem == NULL)
		cib_findings_cure(f, "%s; with pcs: %s", crm, pcs);
	free(pcs);
	free(crm);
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
