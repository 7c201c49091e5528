/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_private.h: what the files that read a CIB (cib_*.c) share; see cib.h */
#ifndef COTDB_CIB_PRIVATE_H
#define COTDB_CIB_PRIVATE_H

#include <libxml/hash.h>
#include "cib_xml.h"

/* cib_node.c; NULL: there is none */
const xmlNode *cib_status(const struct cib *cib);
const xmlNode *cib_node_state(const struct cib *cib, uint32_t nodeid);
/* A transient attribute counts before a permanent one (unpack_transient_attributes() of Pacemaker) */
const char *cib_node_attribute(const struct cib *cib, uint32_t nodeid, const char *name);

/* What a <rule> says where not all is known that it asks for */
enum truth { NO, MAYBE, YES };

/* Makes room for one more of size bytes at the end of *list, zeroed; NULL without memory */
void *list_grow(void **list, size_t *n, size_t size);

/* Whether Pacemaker runs there (cib_node.c) */
bool cib_node_is_online(const struct cib_node *node);
/* What a rule finds when it asks the node of that name for an attribute; NULL: it has none. False: that may be
 * different at any moment, as it is not a permanent attribute, nor #uname, #id or #kind. */
bool cib_attribute_is_fixed(const struct cib *cib, const char *node, const char *name,
			    const char **value);

/* cib_places.c: whether that <rsc_location> may be about the primitive; the <rule> itself, or the one of another
 * constraint that it refers to (NULL: that is elsewhere) */
bool cib_location_is_about(const struct cib *cib, const xmlNode *location,
			   const struct cib_primitive *p);
const xmlNode *cib_rule_resolve(const struct cib *cib, const xmlNode *rule);

/* ---- settings (cib_settings.c) ------------------------------------------------------------------
 */

/* What is read, with an index of ids for references. References can make much out of little: the
 * number of settings is limited. */
struct cib_reader {
	struct cib *cib;
	xmlHashTable *ids;
	size_t n_settings;
	/* Whether this Pacemaker finds what a set, or an nvpair, refers to only in its copy of the resource */
	bool are_sets_within, are_pairs_within;
	const xmlNode *copy[2]; /* what that is made of; NULL: the resource at hand is not copied */
};

/* The element of that name and id, anywhere in the CIB; NULL: there is none, also for no id */
xmlNode *cib_find(struct cib_reader *r, const char *name, const char *id);
/* The element itself, or the one that its id-ref names; NULL: there is none */
xmlNode *cib_resolve(struct cib_reader *r, xmlNode *n);
/* All sets of that element name in these parents (NULL: none), as Pacemaker ranks them; -errno,
 * -E2BIG: too many */
int cib_sets_add(struct cib_reader *r, struct cib_pair **pairs, size_t *n, xmlNode *const parents[],
		 size_t n_parents, const char *name);
int cib_ops_add(struct cib_reader *r, struct cib_primitive *p, xmlNode *own, xmlNode *template);

/* The tree that c->doc is, as structs (cib_read.c) */
int cib_fill(struct cib *cib);

#endif
