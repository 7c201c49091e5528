/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_space.c: full filesystems of shares. The node still serves them, and another node would not do better. */
#include "config.h"
#include "judge.h"

void judge_space(struct judge *j)
{
	FOR_EACH_NODE (n, j) {
		FOR_EACH_IN (storage, field(n->serving, "storage")) {
			const char *mount = field_text(storage, "mount", "?");
			const char *shortage = field_text(storage, "shortage", NULL);

			if (n->is_tested && shortage != NULL)
				problem_addf(j, PROBLEM_STORAGE_FULL,
					     (struct instance){ .node = n->name, .word = mount },
					     "%s has run out of %s", mount, shortage);
		}
	}
}
