/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cpg_members.h: the members of a CPG group. Up to corosync 3.1.10 a dead process can stay in the group: its node
 * was lost in the same round of synchronisation in which it had come back, and sync_abort() (exec/sync.c) kept its
 * entry for the next round. corosync drops it with the ring after that, usually when the node is back. Until then
 * all members would wait for its answer.
 */
#ifndef COTDB_CPG_MEMBERS_H
#define COTDB_CPG_MEMBERS_H

#include <stddef.h>
#include <stdint.h>
#include <corosync/cpg.h>

struct cpg_members {
	struct cpg_address address[CPG_MEMBERS_MAX];
	bool is_ghost[CPG_MEMBERS_MAX]; /* its node is not in the ring: it does not count */
	size_t n;
};

/* Notes a change of the group. corosync reports it before the ring that has caused it, so a joiner always counts. */
void cpg_members_change(struct cpg_members *m, const struct cpg_address *members, size_t n,
			const struct cpg_address *joined, size_t joined_n);

/* Notes the nodes of the ring. Returns whether that changes which members count. */
bool cpg_members_ring(struct cpg_members *m, const uint32_t *nodeid, size_t n);

#endif
