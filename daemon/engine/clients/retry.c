/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * retry.c: requests of Samba that have failed for a cause that may pass (RETRY in answer.def). Each second they are
 * handled as if they had just come, until they are answered or their client is gone. waits_find.c lists them.
 *
 * The controls that wait for a view (control_view.c) are kept here too.
 */
#include "retry.h"

#include <stdio.h>
#include <stdlib.h>

enum { VIEW_RETRIES_MAX = 16 }; /* of one client */

static struct retry *retry_find(const struct client *cl, uint32_t reqid)
{
	LIST_EACH (x, &cl->retries, link)
		if (x->reqid == reqid && !x->is_over)
			return x;
	return NULL;
}

/* NULL: the request is kept already, or there is no memory */
static struct retry *retry_add(struct client *cl, uint32_t reqid, uint32_t db_id,
			       struct slice bytes)
{
	struct retry *x;

	if (retry_find(cl, reqid) != NULL)
		return NULL;
	x = malloc(sizeof(*x) + bytes.len);
	if (x == NULL)
		return NULL;
	*x = (struct retry){ .reqid = reqid,
			     .db_id = db_id,
			     .destnode = CTDB_CURRENT_NODE,
			     .since_ms = monotonic_ms() };
	if (bytes.len > 0)
		memcpy(x->bytes, bytes.p, bytes.len);
	LIST_INSERT_HEAD(&cl->retries, x, link);
	return x;
}

void retry_keep_call(struct client *cl, uint32_t reqid, const struct core_call *call)
{
	struct retry *x = client_is_samba(cl) ? retry_add(cl, reqid, call->db_id, call->key) : NULL;

	if (x == NULL)
		return;
	x->is_call = true;
	x->call = *call;
	x->call.key.p = x->bytes;
}

void retry_keep_control(const struct control_request *r, uint32_t db_id, const char *name)
{
	struct retry *x;

	if (r->client == NULL || (r->flags & CTDB_CONTROL_NOREPLY) != 0 ||
	    !client_is_samba(r->client))
		return;
	x = retry_add(r->client, r->reqid, db_id, r->data);
	if (x == NULL)
		return;
	x->control = (struct req_control){ .opcode = r->opcode,
					   .srvid = r->srvid,
					   .flags = r->flags,
					   .data = slice_of(x->bytes, r->data.len) };
	x->name = name != NULL ? (const char *)x->bytes : NULL;
}

bool retry_later(struct client *cl, uint32_t reqid, enum answer_cause cause, const char *text)
{
	struct retry *x = retry_find(cl, reqid);

	if (x == NULL)
		return false;
	x->has_failed = x->is_due = true;
	x->cause = cause;
	snprintf(x->text, sizeof(x->text), "%s", text);
	return true;
}

void retry_keep_for_view(struct client *cl, const struct packet_header *h,
			 const struct req_control *m)
{
	struct retry *x;
	size_t n = 0;

	LIST_EACH (other, &cl->retries, link)
		n++;
	if (n >= VIEW_RETRIES_MAX || (m->flags & CTDB_CONTROL_NOREPLY) != 0)
		return;
	x = retry_add(cl, h->reqid, 0, m->data);
	if (x == NULL)
		return;
	x->is_for_view = true;
	x->destnode = h->destnode;
	x->control = *m;
	x->control.data.p = x->bytes;
}

bool retry_after_view(struct client *cl, uint32_t reqid)
{
	const uint64_t timeout_s = tunable_get(&cl->owner->tunables, TUNABLE_ControlTimeout);
	struct retry *x = retry_find(cl, reqid);

	if (x == NULL || !x->is_for_view || monotonic_ms() >= x->since_ms + timeout_s * 1000)
		return false;
	x->is_due = true;
	return true;
}

static void retries_drop_ended(struct client *cl)
{
	LIST_EACH (x, &cl->retries, link) {
		if (!x->is_over)
			continue;
		LIST_REMOVE(x, link);
		free(x);
	}
}

void retry_end(struct client *cl, uint32_t reqid)
{
	struct retry *x = retry_find(cl, reqid);

	if (x == NULL)
		return;
	x->is_over = true;
	if (!cl->is_retrying)
		retries_drop_ended(cl);
}

/* An attempt may answer any kept request at once, and uses its own request's bytes until it returns */
static void retries_run(struct client *cl, bool is_view_only)
{
	cl->is_retrying = true;
	LIST_EACH (x, &cl->retries, link) {
		struct packet_header h = { .destnode = x->destnode, .reqid = x->reqid };

		if (cl->is_shut)
			break;
		if (!x->is_due || x->is_over || (is_view_only && !x->is_for_view))
			continue;
		x->is_due = false;
		if (x->is_call)
			client_call(cl, x->reqid, &x->call);
		else
			control_request(cl, &h, &x->control);
	}
	cl->is_retrying = false;
	retries_drop_ended(cl);
}

static void retries_run_all(struct clients *s, bool is_view_only)
{
	for (size_t i = 0; i < s->slots; i++) {
		struct client *cl = client_at(s, i);

		if (cl != NULL && !LIST_EMPTY(&cl->retries))
			retries_run(cl, is_view_only);
	}
}

void retry_second(struct clients *s)
{
	retries_run_all(s, false);
}

void retry_view_changed(struct clients *s)
{
	retries_run_all(s, true);
}

void retry_client_gone(struct client *cl)
{
	LIST_EACH (x, &cl->retries, link)
		x->is_over = true;
	retries_drop_ended(cl);
}
