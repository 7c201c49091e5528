/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_takeover.c: the takeover run with which `ctdb disable`, stop, ban and their opposites end, and which is all of
 * `ctdb ipreallocate`. Scripts rely on it, as in `ctdb disable && ip link set eth0 down`. So it is answered when
 * Pacemaker has taken the service addresses off the node, and by the command's own node, because the leader may be the
 * one that goes.
 *
 * The command repeats its request every 10 s, and exits with 1 if the answer is -1 or its daemon ends (ipreallocate() and
 * client_dead_handler(), the same in 4.17 to 4.25). After 120 s it kills its whole process group, including the script
 * that has called it (alarm_handler()), so the run has to fail before that.
 */
#include "client_private.h"

#include "daemon/engine/addresses/address_book.h"
#include "daemon/engine/controls/control_forward.h"

#define TAKEOVER_MS 100000U

/* Addresses of the option service_addresses do not count: they may stay for as long as this daemon runs */
static bool node_may_have_address(struct engine *e, uint32_t pnn)
{
	const struct address_book *b = addresses_book(e);

	for (size_t i = 0; b != NULL && i < b->n; i++) {
		if (b->list[i].resource[0] == '\0')
			continue;
		if (book_claim_find(b, CLAIM_HAS, pnn, &b->list[i].ip) != NULL ||
		    (member_boot_id(e, pnn) != 0 && !addresses_has_report(e, pnn)))
			return true;
	}
	return false;
}

/* A command waits only for the node that it has taken out of service, and ipreallocate for all such nodes */
static bool is_awaited(const struct client *cl, uint32_t pnn)
{
	const struct engine *e = cl->owner->engine;
	const bool is_out = e->standby[pnn] != STANDBY_OFF;

	if (!cl->is_move_done)
		return is_out && e->options->number[OPTION_ctdb_moves] != 0;
	/* A short ban may be over before anything has moved */
	return pnn == cl->moved_pnn && cl->moved_to != STANDBY_OFF &&
	       (is_out || cl->moved_to != STANDBY_BANNED);
}

/* A node that the takeover run still waits for; CORE_UNKNOWN_PNN: none */
static uint32_t awaited_find(const struct client *cl)
{
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (is_awaited(cl, pnn) && node_may_have_address(cl->owner->engine, pnn))
			return pnn;
	return CORE_UNKNOWN_PNN;
}

/* failure: NULL, or the reason, which is about that node */
static void takeover_end(struct client *cl, uint32_t pnn, const char *failure)
{
	struct engine *e = cl->owner->engine;
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));

	if (failure != NULL)
		refusal_note(cl->owner, cl->pid, e->pnn, pnn, CONTROL_TAKEOVER_RUN, failure);
	cl->takeover_end_ms = 0;
	writer_u32(&w, failure != NULL ? UINT32_MAX : e->pnn);
	clients_message(e, cl->id, cl->takeover_srvid, slice_of(w.p, w.len));
}

static void takeover_check(struct client *cl, uint64_t now_ms)
{
	const uint32_t pnn = awaited_find(cl);

	if (pnn == CORE_UNKNOWN_PNN)
		takeover_end(cl, pnn, NULL);
	else if (now_ms >= cl->takeover_end_ms)
		takeover_end(cl, pnn, "the node still has service addresses; see crm_mon -1rf");
	else
		cl->owner->has_takeovers = true;
}

bool client_takeover_begin(struct client *cl, struct slice data)
{
	const struct clients *s = cl->owner;
	struct cursor c = cursor_of(data.p, data.len);
	struct ctdb_srvid_request ask;

	if (ctdb_srvid_request_decode(&c, &ask) != 0 || c.left > 0 || ask.pnn != s->engine->pnn ||
	    ask.srvid == 0)
		return false;
	cl->takeover_srvid = ask.srvid;
	if (cl->takeover_end_ms != 0)
		return true;
	cl->takeover_end_ms = monotonic_ms() + TAKEOVER_MS;
	if (s->leader == CORE_UNKNOWN_PNN && !cl->has_moved)
		takeover_end(cl, ask.pnn, "this node does not know a leader");
	else
		takeover_check(cl, monotonic_ms());
	return true;
}

void clients_takeovers_check(struct clients *s, uint64_t now_ms)
{
	struct client *cl;

	if (!s->has_takeovers)
		return;
	s->has_takeovers = false;
	for (size_t i = 0; i < s->slots; i++)
		if ((cl = client_at(s, i)) != NULL && cl->takeover_end_ms != 0)
			takeover_check(cl, now_ms);
}
