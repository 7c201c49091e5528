/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_refused.c: controls that the ctdb command can cause and that ask for what is not cotdb's:
 * the answer names what does it instead. What no client sends is refused by its name alone
 * (control.c).
 */
#include "control_handlers.h"

#include "daemon/common/log.h"
#include "lib/reason.h"

/* "on" is what they are */
int32_t control_no_roles(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t is_on;

	if (cursor_u32(&c, &is_on) == 0 && is_on != 0)
		return 0;
	return control_refuse(
	    a, "roles cannot be set: in cotdb every active node can lead, and is an lmaster");
}

int32_t control_reload_nodes(struct control_request *r, struct control_answer *a)
{
	(void)r;
	return control_refuse(
	    a, "the nodes come from corosync's nodelist; cotdb follows changes automatically");
}

/* `ctdb recover`, and wipedb and restoredb when they fail: recovery is to begin. The command then waits for another
 * generation than it has read before, so what is going on already will do. */
int32_t control_set_recmode(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t mode;

	if (cursor_u32(&c, &mode))
		return control_refuse(a, "malformed recovery mode");
	if (mode == CTDB_RECMODE_NORMAL && !r->clients->is_active)
		return control_refuse(
		    a,
		    "a recovery finishes automatically; cotdb status shows what it is waiting for");
	if (mode != CTDB_RECMODE_NORMAL && core_recover(r->engine->core))
		log_notice("a client requested a recovery | pid=%d client_node=%s",
			   r->client ? (int)r->client->pid : 0,
			   engine_node(r->engine, r->from_pnn).text);
	return 0;
}

/* What needs the others is refused at once while this node does not serve */
int32_t control_refuse_inactive(const struct clients *s, struct control_answer *a)
{
	struct core_status status;

	core_status(s->engine->core, &status);
	if (status.is_active)
		return control_refuse(a, "the cluster's membership is changing; try again");
	return control_refuse(a, "this node is not active: %.150s%s%.80s",
			      reason_row(status.reason)->text, status.text[0] ? ": " : "",
			      status.text);
}
