/* SPDX-License-Identifier: GPL-3.0-or-later */
/* multichannel.c: SMB multichannel that is on only by default, in a cluster with service addresses (smbd.h) */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include "keeping.h"
#include "tools/smb_conf/load.h"

static bool has_service_addresses(const struct cib *cib, struct cib_findings *f)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *listed = cotdb != NULL ? cib_param(cotdb, "service_addresses").text : NULL;
	bool *is_movable = calloc(cib->n_primitives + 1, sizeof(bool));
	const bool is_known = is_movable != NULL && cib_movable(cib, is_movable) == 0;
	bool has_some = listed != NULL && listed[0] != '\0';

	f->is_out_of_memory |= !is_known;
	for (size_t i = 0; is_known && i < cib->n_primitives; i++)
		has_some |= is_movable[i];
	free(is_movable);
	return has_some;
}

bool multichannel_is_chosen(const char *log)
{
	return samba_line_next(&(struct samba_line){ .rest = log }, MULTICHANNEL);
}

/* Further channels go to the node's own addresses, and stay there when the service address moves. Each new connection
 * then ends the client's connection to the other node (smb2srv_client_connection_drop()). */
void check_multichannel(const struct cib *cib, const struct smb_conf *conf, const char *log,
			uint32_t nodeid, struct cib_findings *f)
{
	if (!smb_conf_bool(conf, 0, MULTICHANNEL, true) || !has_service_addresses(cib, f))
		return;
	if (!multichannel_is_chosen(log))
		cib_findings_add(f, CIB_RULE_MULTICHANNEL, nodeid, "'" MULTICHANNEL "' is not set");
	keeping_remark(cib, nodeid,
		       "with multichannel, a client's new connection ends its kept one", f);
}
