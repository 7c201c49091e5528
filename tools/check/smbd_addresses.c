/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * smbd_addresses.c: addresses that smbd does not serve (smbd.h).
 *
 * Only addresses that are placed where smbd runs count, because others may belong to another service. The kernel is
 * asked where smbd listens, so an address that smbd has bound before it existed (net.ipv4.ip_nonlocal_bind) counts as
 * served.
 */
#include "config.h"
#include "smbd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/smbd/keeper_file.h"
#include "lib/smbd/listen.h"
#include "lib/cib/cib_graph.h"

#define ANY_PORT 445U /* addresses are compared, not ports */

/* with[i]: the configuration places cib->primitives[i] where this smbd runs; NULL without memory */
static bool *placed_with(const struct cib *cib, const struct cib_primitive *smbd)
{
	bool *from = calloc(cib->n_primitives, sizeof(bool));
	bool *with = calloc(cib->n_primitives, sizeof(bool));
	struct cib_graph *g = cib_graph_new(cib, CIB_WITH);
	bool is_known = from != NULL && with != NULL && g != NULL;

	if (is_known) {
		from[smbd - cib->primitives] = true;
		is_known = cib_graph_reach(g, from, with) == 0;
	}
	cib_graph_free(g);
	free(from);
	if (is_known)
		return with;
	free(with);
	return NULL;
}

/* Reads a resource's address, without its mask. Returns whether it is a valid address. */
static bool address_of(const struct cib_primitive *p, char *text, size_t size,
		       union listen_address *address)
{
	const char *param = cib_address_param(p);
	const char *value = param != NULL ? cib_pair_value(p->params, p->n_params, param) : NULL;

	if (value == NULL)
		return false;
	(void)snprintf(text, size, "%s", value);
	text[strcspn(text, "/")] = '\0';
	return listen_parse(text, ANY_PORT, address);
}

static bool is_served(const struct listen_list *l, const union listen_address *address)
{
	for (size_t i = 0; i < l->n; i++) {
		const union listen_address *at = &l->s[i].at;

		if (l->s[i].is_own &&
		    (listen_is_same(at, address) ||
		     (listen_is_wildcard(at) && at->any.sa_family == address->any.sa_family)))
			return true;
	}
	return false;
}

void check_smbd_addresses(const struct cib *cib, const struct cib_primitive *smbd, uint32_t nodeid,
			  struct cib_findings *f)
{
	const char *run_dir = cib_pair_value(smbd->params, smbd->n_params, "run_dir");
	struct listen_list l = { 0 };
	struct keeper_file file;
	bool *with = NULL;

	if (keeper_file_read(run_dir != NULL ? run_dir : RUNDIR "/cotdb", smbd->id, &file) != 0 ||
	    file.keeper == 0 || file.state != KEEPER_STATE_RUNNING ||
	    file.interfaces != KEEPER_INTERFACES_FIXED ||
	    listen_read(file.started_by.session[0], &l) != 0) {
		listen_free(&l);
		return;
	}
	with = placed_with(cib, smbd);
	f->is_out_of_memory |= with == NULL;
	for (size_t i = 0; i < cib->n_primitives && with != NULL; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		union listen_address address;
		char text[128];

		if (with[i] && address_of(p, text, sizeof(text), &address) &&
		    !is_served(&l, &address))
			cib_findings_add(f, CIB_RULE_SMBD_ADDRESS, nodeid, "%s (%s)", text, p->id);
	}
	free(with);
	listen_free(&l);
}
