/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cpg_members.h"

#include <inttypes.h>
#include "log.h"

static bool is_in(const struct cpg_address *list, size_t n, const struct cpg_address *a)
{
	for (size_t i = 0; i < n; i++)
		if (list[i].nodeid == a->nodeid && list[i].pid == a->pid)
			return true;
	return false;
}

void cpg_members_change(struct cpg_members *m, const struct cpg_address *members, size_t n,
			const struct cpg_address *joined, size_t joined_n)
{
	struct cpg_address ghost[CPG_MEMBERS_MAX];
	size_t ghosts = 0;

	for (size_t i = 0; i < m->n; i++)
		if (m->is_ghost[i])
			ghost[ghosts++] = m->address[i];
	m->n = n < CPG_MEMBERS_MAX ? n : CPG_MEMBERS_MAX;
	for (size_t i = 0; i < m->n; i++) {
		m->address[i] = members[i];
		m->is_ghost[i] =
		    is_in(ghost, ghosts, &members[i]) && !is_in(joined, joined_n, &members[i]);
	}
}

bool cpg_members_ring(struct cpg_members *m, const uint32_t *nodeid, size_t n)
{
	bool has_changed = false;

	for (size_t i = 0; i < m->n; i++) {
		bool is_ghost = true;

		for (size_t k = 0; k < n && is_ghost; k++)
			is_ghost = nodeid[k] != m->address[i].nodeid;
		if (is_ghost == m->is_ghost[i])
			continue;
		m->is_ghost[i] = is_ghost;
		has_changed = true;
		if (is_ghost)
			log_warning("ignoring a CPG member whose node is not in corosync's ring; "
				    "it counts as offline | nodeid=%" PRIu32 " pid=%" PRIu32,
				    m->address[i].nodeid, m->address[i].pid);
	}
	return has_changed;
}
