/* SPDX-License-Identifier: GPL-3.0-or-later */
/* pacemaker_smbd.c: reports to the engine, for cotdb-watch, that the CIB has changed, and what it says of
 * smbd */
#include "config.h"
#include "pacemaker.h"

#include <limits.h>
#include <string.h>
#include "lib/cib/cib_passive.h"
#include "daemon/common/serving.h"
#include "lib/samba/smb_conf.h"

static bool runs_smbd(const struct cib *cib, const struct cib_node *n)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_smbd(&cib->primitives[i]) &&
		    cib_history(n, &cib->primitives[i]).is_started)
			return true;
	return false;
}

void smbd_tell(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;
	const struct cib_node *own =
	    cib != NULL ? cib_node_of(cib, p->topology.corosync.own_nodeid) : NULL;
	enum smbd_state state = SMBD_NONE;
	const char *path = "";
	struct writer w;

	if (!p->wants_smbd || own == NULL || own->name == NULL)
		return;
	/* Of several smbd resources, use the first that runs here, or else the first that may */
	for (size_t i = 0; i < cib->n_primitives && state != SMBD_STARTED; i++) {
		const struct cib_primitive *smbd = &cib->primitives[i];
		bool is_started = cib_is_smbd(smbd) && cib_history(own, smbd).is_started;

		if (!is_started &&
		    (state != SMBD_NONE || !cib_is_smbd(smbd) || cib_keeps_off(cib, i, own->name)))
			continue;
		state = is_started ? SMBD_STARTED : SMBD_STOPPED;
		path = cib_pair_value(smbd->params, smbd->n_params, "config");
		if (path == NULL || path[0] == '\0' || strlen(path) >= PATH_MAX)
			path = SMB_CONF_PATH;
	}
	w = pacemaker_begin(p, IPC_SMBD);
	writer_u8(&w, (uint8_t)state);
	writer_text(&w, path);
	writer_u8(&w, cib_is_active_passive(cib));
	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++)
		if (cib_node_id(n) != 0 && runs_smbd(cib, n))
			writer_u32(&w, cib_node_id(n));
	pacemaker_send(&w);
}
