/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control.c: a control's way: checked against lib/control.def and lib/control_own.def, handled here
 * or on the node it is for (control_forward.c), answered.
 */
#include "control_forward.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/addresses/connections.h"
#include "daemon/engine/clients/retry.h"
#include "daemon/engine/waits/waits.h"
#include "daemon/engine/deletions/deletions.h"

int32_t control_refuse(struct control_answer *a, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(a->text, sizeof(a->text), format, ap);
	va_end(ap);
	return -1;
}

int32_t control_refuse_as(struct control_answer *a, enum answer_cause cause, const char *text)
{
	a->cause = cause;
	return control_refuse(a, "%s", text);
}

/* ---- answers ---- */

static void control_asked(struct client *cl, uint32_t reqid, uint32_t pnn, uint32_t opcode)
{
	if (pnn == CTDB_CURRENT_NODE)
		pnn = cl->owner->engine->pnn;
	cl->asked[cl->asked_next++ % CLIENT_ASKED] = (struct client_asked){ reqid, pnn, opcode };
}

/* All refusals that clients of this node are sent pass here. Who has asked many nodes at once has asked all of them for
 * the same: the last one it is. */
static void control_refused(struct client *cl, uint32_t reqid, const char *text)
{
	const struct client_asked *asked = &cl->asked[(cl->asked_next - 1) % CLIENT_ASKED];

	for (unsigned int i = 1; i <= CLIENT_ASKED && i <= cl->asked_next; i++) {
		const struct client_asked *one = &cl->asked[(cl->asked_next - i) % CLIENT_ASKED];

		if (one->reqid == reqid) {
			asked = one;
			break;
		}
	}
	refusal_note(cl->owner, cl->pid, cl->owner->engine->pnn, asked->pnn, asked->opcode, text);
}

static void control_write(struct client *cl, uint32_t reqid, int32_t status, struct slice data,
			  const char *text)
{
	struct packet_header h = {
		.generation = cl->owner->generation,
		.srcnode = cl->owner->engine->pnn,
		.reqid = reqid,
	};
	struct reply_control m = { .status = status };

	if (status == 0)
		m.data = data;
	else
		m.text = slice_of(text, strlen(text));
	if (status != 0 && text[0] != '\0')
		control_refused(cl, reqid, text);
	size_t size = reply_control_size(&m);
	uint8_t *p = client_output_reply(cl, size, reqid);
	if (p) {
		struct writer w = writer_of(p, size);
		reply_control_encode(&w, &h, &m);
	}
	retry_end(cl, reqid);
}

/* Every error passes here */
void control_fail(struct client *cl, uint32_t reqid, enum answer_cause cause, int32_t status,
		  const char *text)
{
	enum answer_action action = answer_decide(cl, reqid, cause, text);

	if (action == ACTION_YES || action == ACTION_ERROR)
		control_write(cl, reqid, action == ACTION_YES ? 0 : status, slice_of(NULL, 0),
			      text);
}

/* A status above 0 without a text is a value, such as that of GET_PNN */
void control_reply_as(struct client *cl, uint32_t reqid, enum answer_cause cause, int32_t status,
		      struct slice data, const char *text)
{
	if (status < 0 || (status > 0 && text[0] != '\0'))
		control_fail(cl, reqid, cause, status, text);
	else
		control_write(cl, reqid, status, data, text);
}

void control_reply(struct client *cl, uint32_t reqid, int32_t status, struct slice data,
		   const char *text)
{
	control_reply_as(cl, reqid, ANSWER_OTHER, status, data, text);
}

void control_fail_later(struct clients *s, uint64_t client, uint32_t reqid, enum answer_cause cause,
			int32_t status, const char *text)
{
	struct client *cl = client_find(s, client);

	if (cl)
		control_fail(cl, reqid, cause, status, text);
}

void control_answer_later(struct clients *s, uint64_t client, uint32_t reqid, int32_t status,
			  struct slice data, const char *text)
{
	struct client *cl = client_find(s, client);

	if (cl)
		control_reply(cl, reqid, status, data, text);
}

void control_malformed(struct client *cl, const struct packet_header *h)
{
	control_asked(cl, h->reqid, h->destnode, CONTROL_MALFORMED);
	control_reply(cl, h->reqid, -1, slice_of(NULL, 0), "malformed control");
}

/* ---- here ---- */

static int32_t control_check(const struct control_request *r, struct control_answer *a)
{
	const struct control_row *row = control_row(r->opcode);

	if (row == NULL)
		return control_refuse(a, "control %u is unknown", r->opcode);
	if (row->use == CONTROL_USE_RETIRED)
		return control_refuse(a, "control %s is no longer in use", row->name);
	if (row->is_local && r->client == NULL)
		return control_refuse(
		    a, "control %s applies to a connection, and cannot come from another node",
		    row->name);
	if (payload_check(row->request, r->data) != 0)
		return control_refuse(a, "malformed data of control %s (%zu bytes)", row->name,
				      r->data.len);
	return 0;
}

int32_t control_handle(struct control_request *r, struct control_answer *a)
{
	struct control_state *state = r->clients->control;
	control_handler handler = control_handler_of(r->opcode);
	const struct control_row *row = control_row(r->opcode);

	a->data = writer_of(state->data, CONTROL_DATA_SIZE);
	a->text[0] = '\0';
	a->cause = ANSWER_OTHER;
	int32_t status = control_check(r, a);
	if (status != 0)
		return status;
	if (handler == NULL)
		return control_refuse(a, "control %s is not supported by cotdb",
				      row ? row->name : "?");
	status = handler(r, a);
	if (status == 0 && a->data.failed)
		return control_refuse(a, "the answer is too long");
	return status;
}

/* A client that does not ask how a push went takes the success of its next commit as the proof that all nodes have the
 * record. So one that is refused must not come to that commit. */
static void control_refused_push(struct client *cl, const char *text)
{
	char why[CONTROL_TEXT_SIZE + 64];

	snprintf(why, sizeof(why), "cannot push its record to all nodes: %s", text);
	answer_disconnect(cl, ANSWER_PUSH_REFUSED, why);
}

static void control_here(struct client *cl, const struct packet_header *h,
			 const struct req_control *m)
{
	struct control_answer a;
	struct control_request r = {
		.clients = cl->owner,
		.engine = cl->owner->engine,
		.client = cl,
		.from_pnn = cl->owner->engine->pnn,
		.about_pnn =
		    h->destnode == CTDB_CURRENT_NODE ? cl->owner->engine->pnn : h->destnode,
		.reqid = h->reqid,
		.opcode = m->opcode,
		.flags = m->flags,
		.srvid = m->srvid,
		.data = m->data,
	};
	int32_t status = control_handle(&r, &a);

	if (status != CONTROL_LATER && !(m->flags & CTDB_CONTROL_NOREPLY))
		control_reply_as(cl, h->reqid, a.cause, status, slice_of(a.data.p, a.data.len),
				 a.text);
	else if (status < 0 && status != CONTROL_LATER && m->opcode == CTDB_CONTROL_PUSH_RECORD)
		control_refused_push(cl, a.text);
	else if (status < 0 && status != CONTROL_LATER) {
		control_refused(cl, h->reqid, a.text);
		if (m->opcode == CTDB_CONTROL_SHUTDOWN && r.about_pnn == r.from_pnn)
			control_shutdown_refused(cl);
	}
}

/* To all, without replies; on this node too */
static void control_everywhere(struct client *cl, const struct packet_header *h,
			       const struct req_control *m)
{
	if (!(m->flags & CTDB_CONTROL_NOREPLY)) {
		control_reply(cl, h->reqid, -1, slice_of(NULL, 0),
			      "a broadcast control needs the flag NOREPLY");
		return;
	}
	control_forward_all(cl, h->destnode, m);
	control_here(cl, h, m);
}

/* It is sent to all nodes in any case, in order behind the attach of its database. To carry it to
 * that node could overtake the attach. */
static bool control_is_for_all(struct engine *e, uint32_t pnn, uint32_t opcode)
{
	return (opcode == CTDB_CONTROL_SET_DB_READONLY || opcode == CTDB_CONTROL_SET_DB_STICKY) &&
	       member_boot_id(e, pnn) != 0;
}

/* What nodes send each other. Their handlers refuse it to clients, which another node could not: it would seem to come
 * from this one. */
static bool control_is_of_nodes(uint32_t opcode)
{
	return opcode == COTDB_CONTROL_HELD || opcode == COTDB_CONTROL_ADDRESSES ||
	       opcode == COTDB_CONTROL_CONNECTIONS;
}

void control_request(struct client *cl, const struct packet_header *h, const struct req_control *m)
{
	const struct control_row *row = control_row(m->opcode);

	control_asked(cl, h->reqid, h->destnode, m->opcode);
	if (control_view_defer(cl, h, m))
		return;
	if (h->destnode == CTDB_CURRENT_NODE || h->destnode == cl->owner->engine->pnn ||
	    control_is_for_all(cl->owner->engine, h->destnode, m->opcode) ||
	    m->opcode == CTDB_CONTROL_PUSH_RECORD || /* the core carries it */
	    control_is_of_nodes(m->opcode) ||
	    (h->destnode < CORE_MAX_NODES && control_standby_is_here(cl, m->opcode)))
		control_here(cl, h, m);
	else if (h->destnode == CTDB_BROADCAST_ALL || h->destnode == CTDB_BROADCAST_ACTIVE ||
		 h->destnode == CTDB_BROADCAST_CONNECTED)
		control_everywhere(cl, h, m);
	else if (row && row->is_local && !(m->flags & CTDB_CONTROL_NOREPLY))
		control_reply(
		    cl, h->reqid, -1, slice_of(NULL, 0),
		    "this control applies to a connection, and cannot be sent to another node");
	else
		control_forward(cl, h, m);
}

/* ---- ends ---- */

void control_client_gone(struct clients *s, struct client *cl)
{
	control_notify_fire(s, cl);
	if (s->is_closing)
		return;
	if (cl->is_samba)
		deletions_client_gone(s);
	client_tcp_gone(cl);
	control_standby_client_gone(s, cl);
	control_orphan_add(s, cl);
	control_attach_client_gone(s, cl->id);
	control_health_client_gone(s, cl->id);
	control_restore_client_gone(s, cl->id);
	control_forward_client_gone(s, cl->id);
}

void control_second(struct clients *s, uint64_t now_ms)
{
	control_forward_check(s, now_ms);
	control_attach_second(s, now_ms);
	control_late_second(s);
	retry_second(s);
	control_restore_second(s, now_ms);
	control_standby_second(s, now_ms);
	client_waits_second(s, now_ms);
	waits_second(s, now_ms);
	addresses_second(s->engine);
	connections_second(s->engine);
}

void control_status_changed(struct clients *s)
{
	if (s->is_serving)
		control_health_active(s);
	control_forward_check(s, 0);
	deletions_hurry(s);
	retry_view_changed(s);
}

int control_open(struct clients *s)
{
	s->control = calloc(1, sizeof(*s->control));
	if (s->control == NULL)
		return -ENOMEM;
	s->control->data = malloc(CONTROL_DATA_SIZE);
	if (s->control->data == NULL || connections_open(s) != 0 || deletions_open(s) != 0)
		return -ENOMEM;
	return waits_open(s);
}

void control_close(struct clients *s)
{
	struct control_state *state = s->control;

	if (state == NULL)
		return;
	control_attach_close(s);
	control_health_client_gone(s, 0);
	control_detach_close(s);
	control_restore_close(s);
	control_seqnum_close(s);
	control_standby_close(s);
	control_orphans_free(s);
	control_process_close(s);
	control_late_second(s);
	waits_close(s);
	deletions_close(s);
	connections_close(s);
	control_forward_close(s);
	free(state->data);
	free(state);
	s->control = NULL;
}
