/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * version.c: members whose release is too old to share a generation with this node.
 *
 * Such a member does not know that, and plans as if all were alike. So its STATE is read all the same: otherwise the two
 * sides would disagree about who is active and who leads, and a joiner would have the active nodes fenced as lost.
 *
 * Whoever serves goes on. If today's release is active, it leads, and keeps the old joiner out. In any other case the old
 * member might lead, and would let this node in, so this node leaves before the first gate.
 */
#include <stdio.h>
#include "membership.h"

void version_read(struct member *m, uint32_t lowest, uint32_t highest)
{
	m->is_readable = lowest <= CORE_PROTOCOL && highest >= CORE_PROTOCOL_READABLE;
	m->is_compatible = m->is_readable && highest >= CORE_PROTOCOL;
}

static void version_refuse(struct core *c, const struct member *old)
{
	char text[GATE_TEXT_SIZE];

	/* It has to fit into an agent's exit reason (lib/exit_reason.h) */
	(void)snprintf(text, sizeof(text),
		       "%.64s runs 0.5 or older. Upgrade to 0.7.0 first, or stop all nodes and "
		       "upgrade them together",
		       node_name(c, old->pnn));
	c->is_retired = true;
	c->ops->retire(c->world, REASON_VERSION, text);
}

bool version_check(struct core *c)
{
	const struct member *old = nullptr;
	bool is_served_here = false;

	VIEW_EACH (m, c->view) {
		is_served_here |= m->is_compatible && !m->is_joiner;
		if (m->is_readable && !m->is_compatible && (old == nullptr || !m->is_joiner))
			old = m;
	}
	if (old == nullptr)
		return true;
	if (is_served_here && old->is_joiner) {
		core_log(c, CORE_LOG_WARNING,
			 "a node runs cotdb 0.5 or older, and is kept out; upgrade it | node=%s",
			 node_label(c, old->pnn).text);
		return true;
	}
	version_refuse(c, old);
	return false;
}

/* Such a plan comes from an old member that leads because the active ones could not, or from release 0.7, which admits
 * old joiners. Its leader would have this node fenced if it said nothing. */
bool version_check_plan(struct core *c, const struct member *leader, const struct incarnation *plan,
			size_t n)
{
	const struct member *old = leader->is_compatible ? nullptr : leader;

	for (size_t i = 0; i < n; i++)
		if (!view_member(c, plan[i].pnn)->is_compatible)
			old = view_member(c, plan[i].pnn);
	if (old == nullptr)
		return true;
	if (view_member(c, c->self)->is_joiner)
		version_refuse(c, old);
	else
		mcast_send_restart(c);
	return false;
}
