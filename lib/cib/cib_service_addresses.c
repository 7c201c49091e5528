/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_service_addresses.c: finds the service addresses, which move between the nodes with smbd.
 *
 * Usually an address is placed where smbd is. An admin may as well write it the other way round: crmsh
 * makes "c_smbd with ip2 with ip1" of `colocation l inf: ip1 ip2 c_smbd`, and a group places its later
 * members where the first one is. Only constraints that lead from one to the other count: an NFS
 * server's address that is colocated with the same filesystem has nothing to do with smbd.
 */
#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "cib_graph.h"

const char *cib_address_param(const struct cib_primitive *p)
{
	static const struct {
		const char *type, *param;
	} agents[] = { { "IPaddr2", "ip" }, { "IPaddr", "ip" }, { "IPv6addr", "ipv6addr" } };

	for (size_t i = 0; i < sizeof(agents) / sizeof(agents[0]) && p->type != NULL; i++)
		if (strcmp(p->type, agents[i].type) == 0)
			return agents[i].param;
	return NULL;
}

bool cib_is_address(const struct cib_primitive *p)
{
	return p->clone_id == NULL && !p->is_in_bundle && p->cls != NULL && p->provider != NULL &&
	       strcmp(p->cls, "ocf") == 0 && strcmp(p->provider, "heartbeat") == 0 &&
	       cib_address_param(p) != NULL;
}

/* Adds the addresses that have the relation to smbd */
static int related_addresses_mark(const struct cib *cib, enum cib_relation relation,
				  const bool *is_smbd, bool *reached, bool *is_service)
{
	struct cib_graph *g = cib_graph_new(cib, relation);
	int error = g != NULL ? cib_graph_reach(g, is_smbd, reached) : -ENOMEM;

	for (size_t i = 0; i < cib->n_primitives && error == 0; i++)
		is_service[i] |= reached[i] && cib_is_address(&cib->primitives[i]);
	cib_graph_free(g);
	return error;
}

int cib_movable(const struct cib *cib, bool *is_service)
{
	bool *is_smbd = calloc(cib->n_primitives + 1, sizeof(bool)),
	     *reached = calloc(cib->n_primitives + 1, sizeof(bool));
	int error = is_smbd != NULL && reached != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; i < cib->n_primitives && error == 0; i++) {
		is_smbd[i] = cib_is_smbd(&cib->primitives[i]);
		is_service[i] = false;
	}
	if (error == 0)
		error = related_addresses_mark(cib, CIB_BESIDE, is_smbd, reached, is_service);
	if (error == 0)
		error = related_addresses_mark(cib, CIB_UNDER, is_smbd, reached, is_service);
	free(is_smbd);
	free(reached);
	return error;
}
