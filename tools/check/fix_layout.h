/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fix_layout.h: the fixes that add a whole statement, which tools/layout writes. Each is for the finding that was
 * added last. If a name cannot stand in a command, that finding keeps its rule's fix.
 */
#ifndef COTDB_CHECK_FIX_LAYOUT_H
#define COTDB_CHECK_FIX_LAYOUT_H

#include "findings.h"

/* For what only a shell can do in a line. Takes crm and pcs. */
void fix_by_shell(struct cib_findings *f, const char *before, char *crm, char *pcs);
void fix_add_monitor(struct cib_findings *f, const char *primitive, int interval_s, int timeout_s,
		     bool is_fenced);
/* kind: "Mandatory" or "Optional" */
void fix_add_order(struct cib_findings *f, const char *kind, const char *first, const char *then);
void fix_add_stop_order(struct cib_findings *f, const char *first, const char *then);
void fix_add_ready_rule(struct cib_findings *f, const char *address, const char *smbd_primitive);
void fix_add_colocation(struct cib_findings *f, const char *resource, const char *with);
void fix_add_link_rule(struct cib_findings *f, const char *address);
void fix_add_remote_ban(struct cib_findings *f, const char *clone);
void fix_add_clone(struct cib_findings *f, const char *cotdb);

struct layout_plan;
/* Adds what fix_add_ready_rule() does to a plan */
void fix_plan_ready_rule(struct layout_plan *plan, const char *address, const char *smbd_primitive);
/* The plan's first object is an order, which replaces the one of that id. The other objects are added before that. */
void fix_replace_order(struct cib_findings *f, const struct layout_plan *plan);

#endif
