/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * helpers_pacemaker.c: the channel to the Pacemaker helper: fencing, the CIB's topology, node
 * attributes. What it was sent is kept here, so that a helper that had to be started again is sent
 * all of it once more; a watch goes on from where it began. Requests to fence that were under way
 * then count as failed: the core asks again if it still needs to.
 */
#include "helpers_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/common/log.h"
#include "daemon/engine/events/events.h"

enum { PACEMAKER_QUEUE = 8192 };
#define HELPER_ENDED "the helper cotdb-pacemaker has exited"

static struct pacemaker *pacemaker_of(struct engine *e)
{
	return &e->helpers->pacemaker;
}

static void pacemaker_send(struct engine *e, const struct writer *w)
{
	struct pacemaker *p = pacemaker_of(e);

	/* Without a channel: it is sent when the helper has been started again */
	if (p->helper.is_configured && channel_is_open(&p->helper.channel) &&
	    channel_send(&p->helper.channel, w) != 0)
		log_warning("cannot send to cotdb-pacemaker; fencing may be delayed; restart cotdb "
			    "on this node if this recurs");
}

static void pacemaker_tell_node(struct engine *e, enum ipc_type type, struct incarnation inc)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, type);

	writer_u32(&w, pnn_to_nodeid(inc.pnn).v);
	/* Without a core there is no helper yet: it is sent again when that has started */
	writer_text(&w, e->core != NULL ? core_node_name(e->core, inc.pnn) : "");
	writer_u64(&w, inc.boot_id);
	if (type == IPC_FENCE_RESUME)
		writer_block(&w, pacemaker_of(e)->watch[inc.pnn.v].base, FENCE_BASE_SIZE);
	if (type == IPC_FENCE_REQUEST)
		writer_u32(&w, core_node_is_in_ring(e->core, inc.pnn));
	pacemaker_send(e, &w);
}

static void pacemaker_tell_nodes(struct engine *e)
{
	const struct cluster_node *nodes;
	size_t n = cluster_nodes(e, &nodes);
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_TOPOLOGY_CHECK);

	writer_u32(&w, (uint32_t)n);
	for (size_t i = 0; i < n; i++) {
		writer_u32(&w, nodes[i].nodeid);
		writer_text(&w, nodes[i].name);
	}
	if (w.failed)
		log_error("cannot check corosync's nodelist against the CIB: the list is too long; "
			  "a wrong node name or nodeid goes unnoticed");
	else
		pacemaker_send(e, &w);
}

static void pacemaker_tell_attributes(struct engine *e)
{
	const struct pacemaker *p = pacemaker_of(e);
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_NODE_ATTRIBUTES);

	if (!p->has_attributes)
		return;
	writer_text(&w, p->attribute_state);
	writer_u32(&w, p->attribute_generation);
	writer_text(&w, p->attribute_leader);
	pacemaker_send(e, &w);
}

static void pacemaker_started(struct helper *h)
{
	struct engine *e = h->engine;
	struct pacemaker *p = pacemaker_of(e);
	uint8_t buf[IPC_MAX];
	struct writer wanted = ipc_begin(buf, IPC_VETOES_WANTED);

	p->has_addresses = false;
	pacemaker_send(e, &wanted);
	pacemaker_tell_nodes(e);
	/* Now it knows which node this is, on which the interfaces of addresses may depend */
	wanted = ipc_begin(buf, IPC_ADDRESSES_WANTED);
	pacemaker_send(e, &wanted);
	wanted = ipc_begin(buf, IPC_SMBD_WANTED);
	pacemaker_send(e, &wanted);
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++) {
		const struct fence_watch *watch = &p->watch[pnn];

		if (watch->boot_id != 0)
			pacemaker_tell_node(e, watch->has_base ? IPC_FENCE_RESUME : IPC_FENCE_WATCH,
					    (struct incarnation){ { pnn }, watch->boot_id });
		/* Asked for while there was no helper */
		if (watch->requested_boot_id != 0)
			pacemaker_tell_node(
			    e, IPC_FENCE_REQUEST,
			    (struct incarnation){ { pnn }, watch->requested_boot_id });
	}
	pacemaker_tell_attributes(e);
}

/* ---- what it reports ---- */

static int pacemaker_incarnation(struct cursor *c, struct incarnation *inc)
{
	uint32_t nodeid;

	if (cursor_u32(c, &nodeid) || cursor_u64(c, &inc->boot_id) || nodeid == 0 ||
	    nodeid > CORE_MAX_NODES)
		return 1;
	inc->pnn = nodeid_to_pnn(nodeid_of(nodeid));
	return 0;
}

static int pacemaker_fenced(struct engine *e, struct cursor *c)
{
	char by[CORE_NAME_SIZE] = "", requester[CORE_NAME_SIZE] = "";
	struct incarnation inc;
	struct fence_watch *watch;

	if (pacemaker_incarnation(c, &inc))
		return 1;
	/* The fencing counts without them */
	if (cursor_text(c, by, sizeof(by)) || cursor_text(c, requester, sizeof(requester)))
		by[0] = requester[0] = '\0';
	events_fenced(e, inc, by, requester);
	watch = &pacemaker_of(e)->watch[inc.pnn.v];
	if (watch->requested_boot_id == inc.boot_id)
		watch->requested_boot_id = 0;
	core_fenced(e->core, inc);
	return 0;
}

static int pacemaker_fence_based(struct engine *e, struct cursor *c)
{
	struct fence_watch *watch;
	struct incarnation inc;
	struct slice base;

	if (pacemaker_incarnation(c, &inc) || cursor_block(c, FENCE_BASE_SIZE, &base) ||
	    base.len != FENCE_BASE_SIZE)
		return 1;
	watch = &pacemaker_of(e)->watch[inc.pnn.v];
	if (watch->boot_id == inc.boot_id) {
		memcpy(watch->base, base.p, FENCE_BASE_SIZE);
		watch->has_base = true;
	}
	return 0;
}

static int pacemaker_fence_failed(struct engine *e, struct cursor *c)
{
	struct incarnation inc;
	char text[256];

	if (pacemaker_incarnation(c, &inc) || cursor_text(c, text, sizeof(text)))
		return 1;
	if (pacemaker_of(e)->watch[inc.pnn.v].requested_boot_id == inc.boot_id)
		pacemaker_of(e)->watch[inc.pnn.v].requested_boot_id = 0;
	events_fencing_failed(e, inc, text);
	core_fence_failed(e->core, inc, text);
	return 0;
}

static int pacemaker_topology(struct engine *e, struct cursor *c)
{
	uint32_t reason;
	char text[256];

	if (cursor_u32(c, &reason) || cursor_text(c, text, sizeof(text)) || reason >= REASON_COUNT)
		return 1;
	core_topology(e->core, (enum reason)reason, text);
	if (reason != REASON_NO_PACEMAKER)
		engine_join(e);
	return 0;
}

/* What corosync's nodelist calls a node stands */
static int pacemaker_node_name(struct engine *e, struct cursor *c)
{
	const struct cluster_node *node;
	char name[CORE_NAME_SIZE];
	uint32_t nodeid;

	if (cursor_u32(c, &nodeid) || cursor_text(c, name, sizeof(name)) || nodeid == 0 ||
	    nodeid > CORE_MAX_NODES)
		return 1;
	node = cluster_node_by_pnn(e, nodeid - 1);
	if (node == NULL || node->name[0] == '\0')
		core_node_named(e->core, nodeid_to_pnn(nodeid_of(nodeid)), name);
	return 0;
}

static int pacemaker_kept_off(struct engine *e, struct cursor *c)
{
	uint32_t nodeid, is_off;

	if (cursor_u32(c, &nodeid) || cursor_u32(c, &is_off) || nodeid == 0 ||
	    nodeid > CORE_MAX_NODES)
		return 1;
	e->is_kept_off[nodeid - 1] = is_off != 0;
	core_node_kept_off(e->core, nodeid_to_pnn(nodeid_of(nodeid)), is_off != 0);
	return 0;
}

static int pacemaker_vetoes(struct engine *e, struct cursor *c)
{
	uint16_t vetoes[CORE_MAX_NODES];

	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (cursor_u16(c, &vetoes[pnn]))
			return 1;
	core_fencing_vetoes(e->core, vetoes);
	return 0;
}

static int pacemaker_node_standby(struct engine *e, struct cursor *c)
{
	uint32_t nodeid, is;

	if (cursor_u32(c, &nodeid) || cursor_u32(c, &is) || nodeid == 0 ||
	    nodeid > CORE_MAX_NODES || is > STANDBY_BANNED)
		return 1;
	e->standby[nodeid - 1] = (uint8_t)is;
	return 0;
}

static int pacemaker_standby_done(struct engine *e, struct cursor *c)
{
	char text[256];
	uint64_t ticket;
	uint32_t error;

	if (cursor_u64(c, &ticket) || cursor_u32(c, &error) || cursor_text(c, text, sizeof(text)) ||
	    ticket == 0)
		return 1;
	if (pacemaker_of(e)->standby_done != NULL)
		pacemaker_of(e)->standby_done(e, ticket, (int)error, text);
	return 0;
}

static int pacemaker_address(struct cursor *c, struct cib_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	return cursor_text(c, text, sizeof(text)) ||
	       cursor_text(c, a->resource, sizeof(a->resource)) ||
	       ctdb_address_parse(&a->ip, text, 0) != 0;
}

static int pacemaker_nic(struct cursor *c, struct cib_address *a)
{
	uint8_t how;

	if (cursor_u8(c, &how) || cursor_text(c, a->nic, sizeof(a->nic)))
		return 1;
	a->how = how < NIC_UNKNOWN ? (enum address_nic)how : NIC_UNKNOWN;
	return 0;
}

static int pacemaker_addresses(struct engine *e, struct cursor *c)
{
	struct cib_address *list;
	uint32_t n;
	int failed = 0;

	if (cursor_u32(c, &n) || n > c->left / 8) /* one has at least two lengths */
		return 1;
	list = calloc((size_t)n + 1, sizeof(*list));
	if (list == NULL) {
		log_error("out of memory for the list of service addresses; keeping the old list");
		return 0;
	}
	for (uint32_t i = 0; i < n && !failed; i++)
		failed = pacemaker_address(c, &list[i]);
	failed = failed || cursor_skip(c, 1);
	for (uint32_t i = 0; i < n && !failed; i++)
		failed = pacemaker_nic(c, &list[i]);
	if (!failed) {
		pacemaker_of(e)->has_addresses = true;
		addresses_from_cib(e, list, n);
	}
	free(list);
	return failed;
}

static int pacemaker_up(struct helper *h, struct cursor *c)
{
	uint32_t is_connected;

	if (cursor_u32(c, &is_connected) || cursor_text(c, h->text, sizeof(h->text)))
		return 1;
	if (h->is_connected != (is_connected != 0))
		log_notice("%s Pacemaker: %s", is_connected ? "connected to" : "no connection to",
			   h->text);
	h->is_connected = is_connected != 0;
	core_fencer(h->engine->core, h->is_connected);
	return 0;
}

static void pacemaker_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	struct helper *h = ch->owner;
	int failed = 1;

	switch (type) {
	case IPC_FENCED:
		failed = pacemaker_fenced(h->engine, c);
		break;
	case IPC_FENCE_BASED:
		failed = pacemaker_fence_based(h->engine, c);
		break;
	case IPC_FENCE_FAILED:
		failed = pacemaker_fence_failed(h->engine, c);
		break;
	case IPC_TOPOLOGY:
		failed = pacemaker_topology(h->engine, c);
		break;
	case IPC_NODE_NAME:
		failed = pacemaker_node_name(h->engine, c);
		break;
	case IPC_NODE_KEPT_OFF:
		failed = pacemaker_kept_off(h->engine, c);
		break;
	case IPC_FENCING_VETOES:
		failed = pacemaker_vetoes(h->engine, c);
		break;
	case IPC_ADDRESSES:
		failed = pacemaker_addresses(h->engine, c);
		break;
	case IPC_SMBD:
		failed = watch_smbd_packet(h->engine, c);
		break;
	case IPC_NODE_STANDBY:
		failed = pacemaker_node_standby(h->engine, c);
		break;
	case IPC_STANDBY_DONE:
		failed = pacemaker_standby_done(h->engine, c);
		break;
	case IPC_PACEMAKER_UP:
		failed = pacemaker_up(h, c);
		break;
	default:
		break;
	}
	if (failed)
		log_error("ignoring an unknown or malformed message from cotdb-pacemaker; restart "
			  "cotdb on this node, and report a bug if this recurs | message_type=%d",
			  (int)type);
}

static void pacemaker_ended(struct channel *ch)
{
	struct helper *h = ch->owner;
	struct pacemaker *p = pacemaker_of(h->engine);

	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++) {
		struct incarnation inc = { { pnn }, p->watch[pnn].requested_boot_id };

		/* The next helper reports all that are */
		h->engine->is_kept_off[pnn] = false;
		core_node_kept_off(h->engine->core, pnn_of(pnn), false);
		if (inc.boot_id == 0)
			continue;
		p->watch[pnn].requested_boot_id = 0;
		core_fence_failed(h->engine->core, inc, HELPER_ENDED);
	}
	core_fencer(h->engine->core, false);
	if (p->standby_done != NULL)
		p->standby_done(h->engine, 0, EPIPE, HELPER_ENDED);
	helper_ended(h);
}

static const struct channel_events pacemaker_events = {
	.packet = pacemaker_packet,
	.ended = pacemaker_ended,
	.opens_log = true,
};

/* ---- what the engine sends it ---- */

void pacemaker_open(struct engine *e)
{
	struct helper *h = &pacemaker_of(e)->helper;

	*h = (struct helper){
		.engine = e,
		.program = "cotdb-pacemaker",
		.events = &pacemaker_events,
		.started = pacemaker_started,
		.queue_max = PACEMAKER_QUEUE,
		.is_configured = true,
	};
	helper_start(h);
}

void helpers_fence_watch(struct engine *e, struct incarnation inc)
{
	struct fence_watch *watch;

	if (!pnn_is_valid(inc.pnn))
		return;
	watch = &pacemaker_of(e)->watch[inc.pnn.v];
	if (watch->boot_id != inc.boot_id)
		watch->has_base = false;
	watch->boot_id = inc.boot_id;
	pacemaker_tell_node(e, watch->has_base ? IPC_FENCE_RESUME : IPC_FENCE_WATCH, inc);
}

void helpers_fence_request(struct engine *e, struct incarnation inc)
{
	if (!pnn_is_valid(inc.pnn))
		return;
	pacemaker_of(e)->watch[inc.pnn.v].requested_boot_id = inc.boot_id;
	pacemaker_tell_node(e, IPC_FENCE_REQUEST, inc);
}

int helpers_standby(struct engine *e, uint32_t pnn, enum standby wanted, uint32_t seconds,
		    const uint32_t *others, size_t n_others, uint64_t ticket,
		    helpers_standby_done done)
{
	struct pacemaker *p = pacemaker_of(e);
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_STANDBY);

	if (!channel_is_open(&p->helper.channel))
		return -ENOTCONN;
	p->standby_done = done;
	writer_u64(&w, ticket);
	writer_u32(&w, pnn + 1);
	writer_text(&w, core_node_name(e->core, pnn_of(pnn)));
	writer_u32(&w, wanted);
	writer_u32(&w, seconds);
	for (size_t i = 0; i < n_others; i++)
		writer_u32(&w, others[i] + 1);
	return channel_send(&p->helper.channel, &w) == 0 ? 0 : -ENOTCONN;
}

void helpers_nodes_changed(struct engine *e)
{
	if (pacemaker_of(e)->helper.is_configured)
		pacemaker_tell_nodes(e);
}

void helpers_links_changed(struct engine *e)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_LINKS_DOWN);

	if (e->helpers == NULL || !pacemaker_of(e)->has_addresses)
		return;
	addresses_write_barred(e, &w);
	pacemaker_send(e, &w);
}

void pacemaker_status_changed(struct engine *e, const struct core_status *s)
{
	struct pacemaker *p = pacemaker_of(e);
	const char *state = s->is_active ? "active" : reason_row(s->reason)->name;
	const char *leader_name = core_node_name(e->core, s->leader);

	if (p->has_attributes && strcmp(p->attribute_state, state) == 0 &&
	    strcmp(p->attribute_leader, leader_name) == 0 &&
	    p->attribute_generation == s->generation)
		return;
	p->has_attributes = true;
	snprintf(p->attribute_state, sizeof(p->attribute_state), "%s", state);
	snprintf(p->attribute_leader, sizeof(p->attribute_leader), "%s", leader_name);
	p->attribute_generation = s->generation;
	pacemaker_tell_attributes(e);
}

void helpers_pacemaker_status(const struct engine *e, struct helper_status *s)
{
	helper_status(&e->helpers->pacemaker.helper, s);
}
