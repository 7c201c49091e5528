/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_roster.c: what other nodes run (daemon/core/supervisor/roster.h), between corosync and the
 * engine. The nodes of the ring are read from cmap before the group is joined: one that is lost
 * meanwhile must not go unnoticed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "supervisor.h"
#include "daemon/common/log.h"

#define MARK_DELAY_MS 200 /* a mark may wait so long for something else to be written */

static void op_multicast(void *world, const void *msg, size_t len)
{
	group_tell_roster(world, msg, len);
}

static void op_started(void *world, struct incarnation inc)
{
	log_info("another node has started cotdb-engine | pnn=%u boot_id=%016llx", inc.pnn.v,
		 (unsigned long long)inc.boot_id);
	engine_tell_started(world, inc);
}

static void op_resolved(void *world, struct incarnation inc, bool is_left)
{
	engine_tell_resolved(world, (struct resolved){ inc, is_left });
}

static void op_supervisor(void *world, struct pnn pnn, bool is_present, bool has_told)
{
	engine_tell_supervisor(world, pnn, is_present, has_told);
}

static const struct roster_ops supervisor_roster_ops = {
	.multicast = op_multicast,
	.started = op_started,
	.resolved = op_resolved,
	.supervisor = op_supervisor,
};

void supervisor_roster_begin(struct supervisor *s, cmap_handle_t map)
{
	struct pnn pnn[CORE_MAX_NODES];
	size_t n = 0;

	past_init(&s->past, pnn_of(s->pnn), engine_boot_id_make(), MARK_DELAY_MS,
		  &supervisor_roster_ops, s);
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++) {
		char key[64], *status;

		snprintf(key, sizeof(key), "runtime.members.%u.status", i + 1);
		if (cmap_get_string(map, key, &status) != CS_OK)
			continue;
		if (strcmp(status, "joined") == 0)
			pnn[n++] = pnn_of(i);
		free(status);
	}
	roster_ring(&s->past.roster, pnn, n);
}

void supervisor_roster_ring(struct supervisor *s, const uint32_t *nodeid, size_t n)
{
	struct pnn pnn[CORE_MAX_NODES];
	size_t count = 0;

	for (size_t i = 0; i < n && count < CORE_MAX_NODES; i++)
		if (nodeid[i] != 0 && nodeid[i] <= CORE_MAX_NODES)
			pnn[count++] = nodeid_to_pnn(nodeid_of(nodeid[i]));
	past_ring(&s->past, pnn, count);
}
