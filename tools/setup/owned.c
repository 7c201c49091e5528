/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * owned.c: which resources belong to the file server. They have the meta attribute LAYOUT_MARK, whatever their names.
 */
#include "config.h"
#include "old_layout.h"

#include <stdlib.h>

/* Does not use cib_meta(): a mark on a group or in rsc_defaults says nothing about one resource */
bool owned_has_mark(const struct cib *cib, const struct cib_primitive *p)
{
	FOR_EACH_CHILD (set, edit_find(cib->doc, p->id), "meta_attributes")
		FOR_EACH_CHILD (pair, set, "nvpair")
			if (is_same(attr_of(pair, "name"), LAYOUT_MARK))
				return cib_is_true(attr_of(pair, "value"), false);
	return false;
}

/* A primitive with the mark is preferred to any other */
static const struct cib_primitive *primitive_find(const struct cib *cib,
						  bool (*is_of_kind)(const struct cib_primitive *p))
{
	const struct cib_primitive *found = NULL;

	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++)
		if (is_of_kind(p) && (found == NULL || owned_has_mark(cib, p)))
			found = p;
	return found;
}

const struct cib_primitive *owned_smbd(const struct cib *cib)
{
	return primitive_find(cib, cib_is_smbd);
}

void owned_find(const struct cib *cib, struct setup_owned *owned)
{
	const struct cib_primitive *cotdb = primitive_find(cib, cib_is_cotdb),
				   *smbd = owned_smbd(cib);

	*owned = (struct setup_owned){
		.cotdb = cotdb,
		.smbd = smbd,
		.is_own = calloc(cib->n_primitives + 1, sizeof(bool)),
		.is_tied = calloc(cib->n_primitives + 1, sizeof(bool)),
		.has_marks = (cotdb != NULL && owned_has_mark(cib, cotdb)) ||
			     (smbd != NULL && owned_has_mark(cib, smbd)),
	};
	if (owned->is_own == NULL || owned->is_tied == NULL ||
	    cib_movable(cib, owned->is_tied) != 0)
		abort();
	owned->is_by_setup = owned->has_marks || local_is_prepared();
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (p == cotdb || p == smbd)
			owned->is_own[i] = owned->is_by_setup && is_same(p->provider, "cotdb");
		else if (cib_is_address(p))
			owned->is_own[i] =
			    owned_has_mark(cib, p) || old_layout_has_address(cib, owned, i);
	}
}

void owned_free(struct setup_owned *owned)
{
	free(owned->is_own);
	free(owned->is_tied);
}

void owned_list(const struct cib *cib, const struct setup_owned *owned, struct texts *ids)
{
	struct texts shared = { .n = 0 };

	for (size_t i = 0; i < cib->n_primitives; i++)
		if (!owned->is_own[i])
			texts_add(&shared, "%s", attr_of(cib->primitives[i].xml, "id"));
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const char *outermost = attr_of(cib->primitives[i].xml, "id");

		if (!owned->is_own[i])
			continue;
		texts_add_once(ids, cib->primitives[i].id);
		if (!texts_have(&shared, outermost))
			texts_add_once(ids, outermost);
	}
	texts_free(&shared);
}
