/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_xml.h: walking the tree of a CIB, for what struct cib does not have */
#ifndef COTDB_CIB_XML_H
#define COTDB_CIB_XML_H

#include <string.h>
#include <libxml/tree.h>
#include "cib.h"

static inline bool is_element(const xmlNode *n, const char *name)
{
	return n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, name) == 0;
}

/* The first element with that name (NULL: any) among n and its later siblings */
static inline xmlNode *next_of(xmlNode *n, const char *name)
{
	while (n != NULL && (n->type != XML_ELEMENT_NODE || (name != NULL && !is_element(n, name))))
		n = n->next;
	return n;
}

static inline xmlNode *child_of(const xmlNode *parent, const char *name)
{
	return parent != NULL ? next_of(parent->children, name) : NULL;
}

#define FOR_EACH_CHILD(n, parent, name)                                                            \
	for (xmlNode *n = child_of(parent, name); n != NULL; n = next_of((n)->next, name))

/* The document's root is either <cib> or <configuration> */
static inline const xmlNode *cib_configuration(const struct cib *cib)
{
	const xmlNode *root = xmlDocGetRootElement(cib->doc);

	return is_element(root, "cib") ? child_of(root, "configuration") : root;
}

/* The attribute's value, lent from the tree; NULL when absent */
const char *attr_of(const xmlNode *n, const char *name);

static inline bool attr_is(const xmlNode *n, const char *name, const char *value)
{
	return value != NULL && attr_of(n, name) != NULL && strcmp(attr_of(n, name), value) == 0;
}

#endif
