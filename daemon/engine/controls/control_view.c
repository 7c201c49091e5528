/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_view.c: controls that the core refuses while the view changes. They wait on their client's node (retry.c),
 * for at most ControlTimeout, and are then handled as if they had just come.
 *
 * Attaches and ordinary commits wait in the core. ACCEPT_LOSS must not wait here: the next view may have lost more than
 * the admin has agreed to, so the command checks that and asks again.
 */
#include "control.h"

#include <errno.h>
#include <string.h>
#include "daemon/engine/clients/retry.h"

bool control_view_defer(struct client *cl, const struct packet_header *h,
			const struct req_control *m)
{
	struct core_status status;

	if (m->opcode != CTDB_CONTROL_DB_DETACH &&
	    m->opcode != CTDB_CONTROL_DB_TRANSACTION_COMMIT &&
	    m->opcode != COTDB_CONTROL_DB_REPLACE && m->opcode != COTDB_CONTROL_STEP_DOWN)
		return false;
	core_status(cl->owner->engine->core, &status);
	/* Quorum and a first view may never come, so the client gets that reason at once */
	if (!cl->owner->was_active || status.is_frozen || status.reason == REASON_NO_QUORUM) {
		retry_end(cl, h->reqid);
		return false;
	}
	retry_keep_for_view(cl, h, m);
	return status.view != CORE_VIEW_ACTIVE && retry_after_view(cl, h->reqid);
}

bool control_view_repeat(struct clients *s, uint64_t client, uint32_t reqid, int rc,
			 const char *why)
{
	struct client *cl = client_find(s, client);

	if (cl == NULL || (rc != -EAGAIN && (rc != -EBUSY || strstr(why, CORE_VOTE_LATER) == NULL)))
		return false;
	return retry_after_view(cl, reqid);
}
