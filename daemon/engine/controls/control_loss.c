/* SPDX-License-Identifier: GPL-3.0-or-later */
/* control_loss.c: an admin ends the wait for nodes that have, or may have, newer persistent databases */
#include "control_handlers.h"

#include <errno.h>
#include "lib/reason.h"

static bool gate_awaits_data(const struct core *c)
{
	struct core_floors_status s;

	core_floors_status(c, &s);
	return s.awaited.n > 0;
}

int32_t control_begin(struct control_request *r, struct control_answer *a)
{
	struct core *core = r->engine->core;
	struct core_status s;

	core_status(core, &s);
	if (s.is_active)
		return control_refuse(a, "this node is already active");
	if (gate_awaits_data(core) && s.reason == REASON_COLD_START)
		return control_refuse(a, "this cluster is not new: cotdb health names the missing "
					 "nodes, and cotdb accept-loss gives up their data");
	if (s.reason != REASON_FIRST_START)
		return control_refuse(a, "this node is not waiting for a first start: %.150s",
				      reason_row(s.reason)->text);
	core_begin(core);
	return 0;
}

/* A view change can drop even a request that the core has taken, so the client has to watch the status anyway. Only a
 * failure that a retry cannot fix is an error. */
static int32_t loss_answer(struct control_answer *a, int rc)
{
	if (rc == -EINVAL)
		return control_refuse(a, "a start can be forced only for all databases");
	return 0;
}

int32_t control_accept_loss(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t db_id;

	if (cursor_u32(&c, &db_id))
		return control_refuse(a, "malformed data");
	return loss_answer(a, core_accept_loss(r->engine->core, db_id));
}

int32_t control_forget_loss(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t db_id;

	if (cursor_u32(&c, &db_id))
		return control_refuse(a, "malformed data");
	return loss_answer(a, core_forget_loss(r->engine->core, db_id));
}
