/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_standby.c: `ctdb stop`, continue, disable, enable, ban, unban and shutdown, for an admin who has
 * set ctdb_moves=true: they put nodes on standby in Pacemaker, which then stops this daemon there.
 *
 * So a node that is to come back has no daemon that could be asked. The daemon of the node where the command
 * runs handles these controls for all nodes, and shows a node on standby as stopped, which the command
 * sends controls to, and not as disconnected.
 *
 * `ctdb stop` is not over with the control's answer: the command waits for the flag in the node map,
 * then for a takeover run (client_takeover.c). If it is this node that goes, Pacemaker may want the
 * daemon to end before that. The end is put off until the command has gone, for a moment at most.
 *
 * `ctdb shutdown` is `ctdb stop` without an answer. It waits for the end of its connection, and takes that
 * for success whatever the reason (wait_for_shutdown() of the command, 4.17 and 4.22). So when it is refused
 * its process has to end first. About another node it waits for nothing, and cannot be made to fail.
 */
#include "control_handlers.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include "control_forward.h"
#include "daemon/common/log.h"
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/store/store.h"

#define LEAVE_HELD_MS 2000
#define ANSWER_MS     9000 /* the command waits for 10 s */

struct standby_wait {
	LIST_ENTRY(standby_wait) link;
	uint64_t ticket, client, deadline_ms;
	uint32_t reqid, pnn, opcode;
	pid_t pid;
	enum standby wanted;
};

/* ---- what the command sees ---- */

static bool client_is_ctdb(const struct client *cl)
{
	struct store_holder process = { 0 };

	if (cl->pid > 0)
		store_process(cl->pid, &process);
	return strcmp(process.program, "ctdb") == 0;
}

/* A node's state as this client should see it; cl is NULL for another node's client */
static enum standby standby_seen(const struct engine *e, const struct client *cl, uint32_t pnn)
{
	enum standby is = (enum standby)e->standby[pnn];

	/* The command waits for the flag that it has asked for (wait_for_flags()), and a short ban may be over
	 * before it looks */
	if (cl != NULL && cl->is_move_done && cl->moved_pnn == pnn)
		return cl->moved_to;
	/* A process of Samba does not start where its own node is stopped or banned (ctdbd_working()). But it
	 * has work to do until Pacemaker stops it. */
	if (is != STANDBY_OFF && pnn == e->pnn && cl != NULL && !client_is_ctdb(cl))
		return STANDBY_OFF;
	return is;
}

uint32_t control_standby_flags(const struct engine *e, const struct client *cl, uint32_t pnn,
			       uint32_t flags)
{
	static const uint32_t flags_of[] = {
		[STANDBY_ADMIN] = CTDB_NODE_STOPPED,
		[STANDBY_STOPPED] = CTDB_NODE_STOPPED,
		[STANDBY_DISABLED] = CTDB_NODE_STOPPED | CTDB_NODE_PERMANENTLY_DISABLED,
		[STANDBY_BANNED] = CTDB_NODE_BANNED,
	};
	enum standby is =
	    e->options->number[OPTION_ctdb_moves] != 0 ? standby_seen(e, cl, pnn) : STANDBY_OFF;

	return is == STANDBY_OFF ? flags : flags_of[is];
}

bool control_standby_is_here(const struct client *cl, uint32_t opcode)
{
	const struct engine *e = cl->owner->engine;
	bool is_allowed = e->options->number[OPTION_ctdb_moves] != 0;

	switch (opcode) {
	case CTDB_CONTROL_STOP_NODE:
	case CTDB_CONTROL_CONTINUE_NODE:
	case CTDB_CONTROL_DISABLE_NODE:
	case CTDB_CONTROL_ENABLE_NODE:
	case CTDB_CONTROL_SET_BAN_STATE:
	case CTDB_CONTROL_SHUTDOWN:
		return is_allowed;
	case CTDB_CONTROL_GET_NODEMAP:
		/* The command asks another node when its own one is banned, and that may not know yet,
		 * or be on standby */
		return cl->has_moved || (is_allowed && e->standby[e->pnn] == STANDBY_BANNED);
	default:
		return false;
	}
}

/* ---- what it wants ---- */

enum change { CHANGE_NONE, CHANGE_TO, CHANGE_REFUSED };

/* How a control changes a node's standby state. Stopping a banned node keeps it out after the ban ends; for the same
 * reason, a stopped node cannot be banned. */
static enum change change_of(uint32_t opcode, uint32_t ban_seconds, enum standby is,
			     enum standby *to)
{
	bool is_banned = is == STANDBY_BANNED, is_off = is == STANDBY_OFF;

	*to = STANDBY_OFF;
	switch (opcode) {
	case CTDB_CONTROL_STOP_NODE:
	case CTDB_CONTROL_SHUTDOWN:
		*to = STANDBY_STOPPED;
		return is_off || is_banned ? CHANGE_TO : CHANGE_NONE;
	case CTDB_CONTROL_DISABLE_NODE:
		*to = STANDBY_DISABLED;
		return is != STANDBY_DISABLED ? CHANGE_TO : CHANGE_NONE;
	case CTDB_CONTROL_CONTINUE_NODE:
		return is_off || is_banned ? CHANGE_NONE : CHANGE_TO;
	case CTDB_CONTROL_ENABLE_NODE:
		return is == STANDBY_DISABLED ? CHANGE_TO : CHANGE_NONE;
	default:
		if (ban_seconds == 0)
			return is_banned ? CHANGE_TO : CHANGE_NONE;
		*to = STANDBY_BANNED;
		return is_off || is_banned ? CHANGE_TO : CHANGE_REFUSED;
	}
}

/* The node's state once Pacemaker has carried out the latest request */
static enum standby standby_next(const struct clients *s, uint32_t pnn)
{
	LIST_EACH (wait, &s->standby_waits, link) /* the newest is the first */
		if (wait->pnn == pnn)
			return wait->wanted;
	return (enum standby)s->engine->standby[pnn];
}

/* Lists the other active nodes that can take this one's users, and are not known to be leaving; returns how many */
static size_t others_staying(const struct clients *s, uint32_t pnn, uint32_t others[CORE_MAX_NODES])
{
	struct core_node_status n;
	size_t count = 0;

	for (size_t i = 0; core_node_status(s->engine->core, i, &n) == 0; i++)
		if (n.pnn.v != pnn && n.state == CORE_NODE_ACTIVE &&
		    standby_next(s, n.pnn.v) == STANDBY_OFF &&
		    successor_serves(s->engine, pnn, n.pnn.v))
			others[count++] = n.pnn.v;
	return count;
}

/* Makes this daemon's stop wait for the client, because Pacemaker may stop it before the answer arrives */
static void client_moves(struct client *cl)
{
	cl->owner->movers += cl->has_moved ? 0 : 1;
	cl->has_moved = true;
	cl->is_move_done = false;
}

void control_shutdown_refused(const struct client *cl)
{
	if (client_is_ctdb(cl))
		(void)kill(cl->pid, SIGTERM);
}

/* Reports the result to the command, and frees the wait. The helper has already reported the node's new state. */
static void wait_end(struct clients *s, struct standby_wait *wait, int error, const char *text)
{
	struct engine *e = s->engine;
	struct client *cl = client_find(s, wait->client);

	if (error != 0) {
		log_warning(
		    "cannot change a node's standby state for the ctdb command: %s | node=%s", text,
		    engine_node(e, wait->pnn).text);
	} else if (cl != NULL) {
		cl->is_move_done = true;
		cl->moved_pnn = wait->pnn;
		cl->moved_to = wait->wanted;
	}
	if (cl != NULL && wait->opcode != CTDB_CONTROL_SHUTDOWN) {
		control_reply(cl, wait->reqid, error == 0 ? 0 : -1, slice_of(NULL, 0), text);
	} else if (error != 0) { /* there is no reply that would note it */
		refusal_note(s, wait->pid, e->pnn, wait->pnn, wait->opcode, text);
		if (cl != NULL && wait->pnn == e->pnn)
			control_shutdown_refused(cl);
	}
	free(wait);
}

/* Ends the wait with that ticket, or those whose time is up; ticket 0 and now_ms UINT64_MAX: all */
static void waits_end(struct clients *s, uint64_t ticket, uint64_t now_ms, int error,
		      const char *text)
{
	LIST_EACH (wait, &s->standby_waits, link) {
		if (wait->ticket != ticket && wait->deadline_ms > now_ms)
			continue;
		LIST_REMOVE(wait, link);
		wait_end(s, wait, error, text);
	}
}

static void standby_done(struct engine *e, uint64_t ticket, int error, const char *text)
{
	if (e->clients != NULL)
		waits_end(e->clients, ticket, ticket == 0 ? UINT64_MAX : 0, error, text);
}

static int32_t standby_ask(struct control_request *r, struct control_answer *a, enum standby wanted,
			   uint32_t seconds, const uint32_t *others, size_t n_others)
{
	struct clients *s = r->clients;
	struct standby_wait *wait = calloc(1, sizeof(*wait));

	if (wait == NULL)
		return control_refuse(a, "out of memory");
	*wait = (struct standby_wait){
		.ticket = ++s->standby_ticket,
		.client = r->client->id,
		.deadline_ms = monotonic_ms() + ANSWER_MS,
		.pid = r->client->pid,
		.reqid = r->reqid,
		.pnn = r->about_pnn,
		.opcode = r->opcode,
		.wanted = wanted,
	};
	if (helpers_standby(r->engine, r->about_pnn, wanted, seconds, others, n_others,
			    wait->ticket, standby_done) != 0) {
		free(wait);
		return control_refuse(a, "the helper cotdb-pacemaker is not running");
	}
	LIST_INSERT_HEAD(&s->standby_waits, wait, link);
	return CONTROL_LATER;
}

int32_t control_standby(struct control_request *r, struct control_answer *a)
{
	static const char *const words[] = {
		[STANDBY_OFF] = "back into service",
		[STANDBY_STOPPED] = "on standby (stopped)",
		[STANDBY_DISABLED] = "on standby (disabled)",
		[STANDBY_BANNED] = "on standby (banned)",
	};
	struct engine *e = r->engine;
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t pnn = r->about_pnn, seconds = 0, others[CORE_MAX_NODES];
	size_t n_others = 0;
	enum standby is, wanted;

	if (e->options->number[OPTION_ctdb_moves] == 0)
		return control_pacemaker_decides(r, a);
	if (r->client == NULL)
		return control_refuse(a,
				      "the node where the ctdb command runs has ctdb_moves=false");
	if (pnn >= CORE_MAX_NODES || cluster_node_by_pnn(e, pnn) == NULL)
		return control_refuse(a, "this control must be sent to a single node");
	if (r->opcode == CTDB_CONTROL_SET_BAN_STATE) {
		struct ctdb_ban_state ban;

		if (ctdb_ban_state_decode(&c, &ban) != 0 || ban.pnn != pnn)
			return control_refuse(a, "malformed ban");
		seconds = ban.time_s;
	}
	if (r->opcode != CTDB_CONTROL_SHUTDOWN) /* which waits for the end itself */
		client_moves(r->client);
	is = standby_next(r->clients, pnn);
	switch (change_of(r->opcode, seconds, is, &wanted)) {
	case CHANGE_NONE:
		return 0;
	case CHANGE_REFUSED:
		return control_refuse(a, "cannot ban a node that is on standby: it would come back "
					 "when the ban expires");
	case CHANGE_TO:
		break;
	}
	if (wanted != STANDBY_OFF && is == STANDBY_OFF) {
		n_others = others_staying(r->clients, pnn, others);
		if (n_others == 0)
			return control_refuse(
			    a, "this is the last active node that serves; to stop it anyway, "
			       "use crm_standby -v on");
	}
	log_notice("the ctdb command puts a node %s | node=%s pid=%d", words[wanted],
		   engine_node(e, pnn).text, (int)r->client->pid);
	return standby_ask(r, a, wanted, seconds, others, n_others);
}

/* ---- the end of this node ---- */

static void leave_due(void *data)
{
	struct clients *s = data;

	s->leave_timer = 0;
	s->is_leave_due = true;
	engine_leave(s->engine, s->leave_why, s->leave_text);
}

static bool leave_after(struct clients *s, uint64_t ms)
{
	loop_timer_del(s->engine->loop, s->leave_timer);
	s->leave_timer = 0;
	return loop_timer_add(s->engine->loop, ms, s, leave_due, &s->leave_timer) == 0;
}

bool clients_hold_leave(struct engine *e, enum reason why, const char *text)
{
	struct clients *s = e->clients;

	if (s == NULL || s->is_leave_due || s->movers == 0)
		return false;
	if (s->leave_timer != 0)
		return true;
	s->leave_why = why;
	snprintf(s->leave_text, sizeof(s->leave_text), "%s", text);
	return leave_after(s, LEAVE_HELD_MS);
}

void control_standby_client_gone(struct clients *s, const struct client *cl)
{
	if (!cl->has_moved)
		return;
	s->movers--;
	if (s->movers == 0 && s->leave_timer != 0 && !leave_after(s, 0))
		leave_due(s);
}

void control_standby_second(struct clients *s, uint64_t now_ms)
{
	waits_end(s, 0, now_ms, ETIMEDOUT, "timeout waiting for Pacemaker");
}

void control_standby_close(struct clients *s)
{
	loop_timer_del(s->engine->loop, s->leave_timer);
	LIST_EACH (wait, &s->standby_waits, link) {
		LIST_REMOVE(wait, link);
		free(wait);
	}
}
