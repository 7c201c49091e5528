/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_private.h: what the files that read a CIB (cib_*.c) share; see cib.h */
#ifndef COTDB_CIB_PRIVATE_H
#define COTDB_CIB_PRIVATE_H

#include <libxml/hash.h>
#include "cib_xml.h"

/* cib_node.c; NULL: there is none */
const xmlNode *cib_status(const struct cib *cib);
const xmlNode *cib_node_state(const struct cib *cib, uint32_t nodeid);
/* A transient attribute overrides a permanent one (unpack_transient_attributes() of Pacemaker) */
const char *cib_node_attribute(const struct cib *cib, uint32_t nodeid, const char *name);

/* The result of a <rule>, some of whose inputs may be unknown */
enum truth { NO, MAYBE, YES };

/* Appends a zeroed element of `size` bytes to *list, and returns it; NULL: no memory */
void *list_grow(void **list, size_t *n, size_t size);

/* Whether Pacemaker runs there (cib_node.c) */
bool cib_node_is_online(const struct cib_node *node);
/* Sets *value to the node's attribute as a rule sees it, or to NULL if it is unset. Returns false if the value may
 * change at any moment, because it is neither a permanent attribute nor #uname, #id or #kind. */
bool cib_attribute_is_fixed(const struct cib *cib, const char *node, const char *name,
			    const char **value);

/* cib_places.c. The first says whether the <rsc_location> may apply to the primitive. The second returns the <rule>
 * itself, or the rule of another constraint that it refers to (NULL: that rule is elsewhere). */
bool cib_location_is_about(const struct cib *cib, const xmlNode *location,
			   const struct cib_primitive *p);
const xmlNode *cib_rule_resolve(const struct cib *cib, const xmlNode *rule);

/* ---- settings (cib_settings.c) ---- */

/* The CIB being read, with an index of ids. References can multiply a small input, so the number of settings is
 * limited. */
struct cib_reader {
	struct cib *cib;
	xmlHashTable *ids;
	size_t n_settings;
	/* Whether this Pacemaker resolves the reference of a set, or of an nvpair, only within its copy of the
	 * resource */
	bool are_sets_within, are_pairs_within;
	const xmlNode *copy[2]; /* the elements of that copy; NULL: this resource is not copied */
};

/* Finds the element with that name and id anywhere in the CIB; NULL if there is none, or id is NULL */
xmlNode *cib_find(struct cib_reader *r, const char *name, const char *id);
/* The element itself, or the one that its id-ref names; NULL: there is none */
xmlNode *cib_resolve(struct cib_reader *r, xmlNode *n);
/* Adds the pairs of all sets with that element name under the parents (which may be NULL), in Pacemaker's order of
 * precedence. 0 or -errno; -E2BIG: too many */
[[nodiscard]] int cib_sets_add(struct cib_reader *r, struct cib_pair **pairs, size_t *n,
			       xmlNode *const parents[], size_t n_parents, const char *name);
[[nodiscard]] int cib_ops_add(struct cib_reader *r, struct cib_primitive *p, xmlNode *own,
			      xmlNode *template);

/* Fills the structs from the XML tree in cib->doc (cib_read.c) */
[[nodiscard]] int cib_fill(struct cib *cib);

#endif
