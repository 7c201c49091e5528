/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_edit.h: a copy of the CIB with the changes that a run wants, and how these get into the cluster */
#ifndef COTDB_SETUP_CIB_EDIT_H
#define COTDB_SETUP_CIB_EDIT_H

#include "daemon/cib/cib_xml.h"
#include "setup.h"
#include "tools/layout/layout.h"

/* cib_edit.c. These end the program when there is no memory. A document or text is the caller's to free. */
xmlDoc *edit_copy(xmlDoc *doc);
/* The document with the plan's objects, in place of those of the same ids. Takes doc; NULL is an empty one. */
xmlDoc *edit_merge(xmlDoc *doc, const struct layout_plan *plan);
/* The caller's until cib_free() */
struct cib *edit_read(xmlDoc *doc);
/* name: "resources" or "constraints" */
xmlNode *edit_section(xmlDoc *doc, const char *name);
/* The resource or constraint of that id; NULL: there is none */
xmlNode *edit_find(xmlDoc *doc, const char *id);
/* Whether any element has that id, or one that is derived from it */
bool edit_has_id(xmlDoc *doc, const char *id);
void edit_delete(xmlNode *n);
/* Sets a meta attribute in the resource's own sets; value NULL deletes it */
void edit_meta(xmlNode *resource, const char *name, const char *value);
/* Whether resources and constraints are the same in both */
bool edit_is_same(xmlDoc *a, xmlDoc *b);
/* Applies what differs between the two to the cluster, in one transaction. Returns 0, or the exit code after
 * tool_fail(). */
int edit_apply(struct setup *s, xmlDoc *before, xmlDoc *after);

/* wanted.c: the objects that the cluster should have. The caller ends them with layout_free(). */
struct layout_plan wanted_objects(struct setup *s);

/* These compare the cluster with the wanted objects, change s->after, and add to s->plan and s->kept */
/* resources.c */
void resources_compare(struct setup *s, struct layout_plan *wanted);
/* constraints.c; it needs the resources in s->after */
void constraints_compare(struct setup *s, struct layout_plan *wanted);
/* Adds the ids that the constraint names, or that its pattern matches */
void constraint_resources(xmlDoc *doc, const xmlNode *constraint, struct texts *ids);
/* The resource that the others start after, or are placed with; NULL: there is none */
const char *constraint_base(const xmlNode *constraint);
/* Whether the constraint has release 0.4's pattern, which matches any resource that is named like an address */
bool constraint_has_old_pattern(const xmlNode *constraint);

/* forecast.c: what Pacemaker's scheduler makes of a changed CIB */
/* Adds the running resources that the change would stop or move to s->plan, unless they are among those that are
 * expected to */
void forecast_disturbances(struct setup *s, xmlDoc *after, const struct texts *expected);
/* Refuses a change after which the loss of a node or of a resource would leave users unserved */
void forecast_failover(struct setup *s, xmlDoc *after);

#endif
