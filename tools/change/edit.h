/* SPDX-License-Identifier: GPL-3.0-or-later */
/* edit.h: changes to a copy of the CIB. These end the program when there is no memory. A document or text is the caller's
 * to free. */
#ifndef COTDB_CHANGE_EDIT_H
#define COTDB_CHANGE_EDIT_H

#include "lib/cib/cib_xml.h"
#include "tools/layout/layout.h"

/* "" for NULL */
char *edit_text(xmlNode *n);
xmlDoc *edit_copy(xmlDoc *doc);
/* The document with the plan's objects, in place of those of the same ids. Takes doc; NULL is an empty one. */
xmlDoc *edit_merge(xmlDoc *doc, const struct layout_plan *plan);
/* The caller's until cib_free() */
struct cib *edit_read(xmlDoc *doc);
/* A child of <configuration>, such as "resources" */
xmlNode *edit_section(xmlDoc *doc, const char *name);
/* The resource or constraint of that id; NULL: there is none */
xmlNode *edit_find(xmlDoc *doc, const char *id);
/* Whether any element has that id, or one that is derived from it */
bool edit_has_id(xmlDoc *doc, const char *id);
void edit_delete(xmlNode *n);
/* Sets a meta attribute in the resource's own sets; value NULL deletes it */
void edit_meta(xmlNode *resource, const char *name, const char *value);
/* The same for a parameter */
void edit_param(xmlNode *resource, const char *name, const char *value);
/* Whether resources and constraints are the same in both */
bool edit_is_same(xmlDoc *a, xmlDoc *b);

#endif
