/* SPDX-License-Identifier: GPL-3.0-or-later */
/* pacemaker_vetoes.c: reports to the engine what in the CIB forbids the fencing of each node (lib/veto.def) */
#include "config.h"
#include "pacemaker.h"

#include <string.h>

static void vetoes_send(struct pacemaker *p)
{
	struct writer w;

	if (!p->vetoes.is_wanted)
		return;
	w = pacemaker_begin(p, IPC_FENCING_VETOES);
	for (size_t i = 0; i < CIB_MAX_NODES; i++)
		writer_u16(&w, p->vetoes.of[i]);
	pacemaker_send(&w);
}

void vetoes_want(struct pacemaker *p)
{
	p->vetoes.is_wanted = true;
	vetoes_send(p);
}

void vetoes_learn_cib(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;
	uint16_t of[CIB_MAX_NODES], cluster = cib_cluster_vetoes(cib);

	for (size_t i = 0; i < CIB_MAX_NODES; i++)
		of[i] = cluster;
	for (size_t i = 0; i < cib->n_nodes; i++) {
		uint32_t nodeid = cib_node_id(&cib->nodes[i]);

		if (nodeid != 0)
			of[nodeid - 1] |= cib_node_vetoes(cib, nodeid);
	}
	if (memcmp(of, p->vetoes.of, sizeof(of)) == 0)
		return;
	memcpy(p->vetoes.of, of, sizeof(of));
	vetoes_send(p);
}

const struct veto_row *vetoes_find(const struct pacemaker *p, uint32_t nodeid, bool is_in_ring)
{
	return nodeid == 0 || nodeid > CIB_MAX_NODES
		   ? veto_find(cib_cluster_vetoes(p->topology.cib), is_in_ring)
		   : veto_find(p->vetoes.of[nodeid - 1], is_in_ring);
}
