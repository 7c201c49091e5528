/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_rules.c: the table of cib_rules.def, and its rules about quorum. `cotdb status` uses them without libxml2. */
#include "config.h"
#include "cib.h"

#include <stdio.h>

static const struct cib_rule_row rules[CIB_REFUSAL_NONE] = {
#define CIB_RULE(id, name, severity, reason, sentence, affected, fix)                              \
	[CIB_REFUSAL_##id] = { name, CIB_##severity, REASON_##reason, sentence, fix },
#include "cib_rules.def"
#undef CIB_RULE
};

const struct cib_rule_row *cib_refusal_row(enum cib_refusal rule)
{
	return &rules[rule];
}

/* Whether the nodes that are here would have quorum without wait_for_all, if each has one vote (votequorum(5)) */
static bool votes_suffice(const struct cib_corosync *c)
{
	size_t here = 0;

	for (size_t i = 0; i < c->n_members; i++)
		here += !c->members[i].is_missing;
	return 2 * here + (c->is_two_node || c->has_auto_tie_breaker) > c->n_members;
}

enum cib_refusal cib_corosync_waits(const struct cib_corosync *c, char *text, size_t size)
{
	char names[256] = "";
	size_t len = 0;

	for (size_t i = 0; i < c->n_members && len < sizeof(names); i++) {
		const struct cib_member *m = &c->members[i];
		int n;

		if (!m->is_missing)
			continue;
		n = m->name[0] != '\0' ? snprintf(names + len, sizeof(names) - len, "%s%s",
						  len > 0 ? ", " : "", m->name)
				       : snprintf(names + len, sizeof(names) - len, "%snodeid=%u",
						  len > 0 ? ", " : "", m->nodeid);
		len += n > 0 ? (size_t)n : 0;
	}
	if (len == 0 || (!c->is_waiting_for_all && !c->is_without_quorum))
		return CIB_REFUSAL_NONE;
	(void)snprintf(text, size, "waiting for %s", names);
	return c->is_waiting_for_all && votes_suffice(c) ? CIB_REFUSAL_WAIT_FOR_ALL
							 : CIB_REFUSAL_NO_QUORUM;
}
