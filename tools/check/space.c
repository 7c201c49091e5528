/* SPDX-License-Identifier: GPL-3.0-or-later */
/* space.c: the free space in the directories that the CIB configures for this node's daemon */
#include "config.h"
#include "check.h"

#include "daemon/common/space.h"

void check_paths(const struct cib *cib, struct options *o)
{
	options_init(o);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		for (int k = 0; cib_is_cotdb(p) && k < OPTION_COUNT_OF; k++) {
			const char *value =
			    cib_pair_value(p->params, p->n_params, option_table[k].name);

			if (value != NULL && value[0] != '\0' &&
			    option_table[k].type == OPTION_PATH)
				o->text[k] = value;
		}
	}
}

void check_space(const struct cib *cib, uint32_t nodeid, struct cib_findings *f)
{
	struct options o;

	check_paths(cib, &o);
	for (enum space_folder i = SPACE_VOLATILE; i < SPACE_DIRECTORIES; i++) {
		const struct space_files files = space_files(
		    o.text[i == SPACE_VOLATILE ? OPTION_volatile_dir : OPTION_persistent_dir]);
		char text[CIB_TEXT_SIZE - 128];
		struct space s;

		if (space_look(&o, i, &files, &s) != 0 || s.level == SPACE_ENOUGH)
			continue;
		space_text(&s, text, sizeof(text));
		cib_findings_add(f, CIB_RULE_LOW_SPACE, nodeid, "%s", text);
	}
}
