/* SPDX-License-Identifier: GPL-3.0-or-later */
/* keeping.c: see the header */
#include "config.h"
#include "keeping.h"

#include <stdlib.h>
#include <string.h>
#include "lib/status/field.h"

void keeping_remark(const struct cib *cib, uint32_t nodeid, const char *text,
		    struct cib_findings *f)
{
	const size_t before = f->n;

	if (keeping_is_on(cib))
		cib_findings_add(f, CIB_RULE_CANNOT_KEEP, nodeid, "%s", text);
	if (f->n > before)
		f->list[before].severity = CIB_INFO;
}

/* A cloned address is none of those that move with smbd, though clients may use it */
void check_keeping(const struct cib *cib, struct cib_findings *f)
{
	bool *is_movable;

	if (!keeping_is_on(cib))
		return;
	is_movable = calloc(cib->n_primitives + 1, sizeof(bool));
	if (is_movable == NULL || cib_movable(cib, is_movable) != 0)
		f->is_out_of_memory = true;
	for (size_t i = 0; i < cib->n_primitives && !f->is_out_of_memory; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *why =
		    is_movable[i] || (p->clone_id != NULL && cib_address_param(p) != NULL)
			? keeping_obstacle(cib, p)
			: NULL;

		if (why != NULL)
			cib_findings_add(f, CIB_RULE_CANNOT_KEEP, 0, "%s: %s", p->id, why);
	}
	free(is_movable);
}

void check_forwarding(const struct cib *cib, json *statuses, struct cib_findings *f)
{
	if (!keeping_is_on(cib))
		return;
	FOR_EACH_IN (status, statuses) {
		FOR_EACH_IN (a, field(status, "addresses")) {
			const char *why = field_text(a, "forward_error", nullptr);

			if (why == NULL)
				continue;
			cib_findings_add(f, CIB_RULE_CANNOT_KEEP,
					 (uint32_t)field_number(status, "node.nodeid", 0),
					 "%s on %s: %s", field_text(a, "address", "?"),
					 field_text(status, "node.name", "?"), why);
			break;
		}
	}
}
