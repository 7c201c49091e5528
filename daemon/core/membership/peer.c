/* SPDX-License-Identifier: GPL-3.0-or-later */
/* peer.c: the members' addresses, connections to them as the transport reports them, and members that have none. */
#include <errno.h>
#include <stdio.h>
#include "daemon/core/wire/delta.h"
#include "membership.h"

struct node *node_get(struct core *c, struct pnn pnn)
{
	if (!pnn_is_valid(pnn))
		return NULL;
	if (c->node[pnn.v] == NULL) {
		struct node *n = core_alloc(sizeof(*n));

		n->pnn = pnn;
		session_reset(&n->session);
		c->node[pnn.v] = n;
	}
	return c->node[pnn.v];
}

void peer_state_in(struct core *c, const struct member *m, const struct core_peer *peer)
{
	struct node *n = c->node[m->pnn.v];
	bool has_moved = !node_is_self(c, m->pnn) && n->is_member && n->boot_id == m->boot_id &&
			 strcmp(n->address, peer->address) != 0;

	memcpy(n->address, peer->address, sizeof(n->address));
	if (!has_moved)
		return;
	core_log(c, CORE_LOG_NOTICE,
		 "a peer has a new address for traffic between the nodes | peer=%s address=%s",
		 node_label(c, n->pnn).text, n->address);
	c->ops->peer_set(c->world, n->pnn, peer);
}

/* Each view that begins from now on has the address in STATE, whoever has asked for that view: link_gather() */
void core_set_address(struct core *c, const char *address)
{
	if (c->is_retired || strcmp(c->config.address, address) == 0)
		return;
	core_log(c, CORE_LOG_NOTICE,
		 "this node has a new address for traffic between the nodes, from corosync's "
		 "nodelist | address=%s before=%s",
		 address, c->config.address);
	snprintf(c->config.address, sizeof(c->config.address), "%s", address);
	if (c->view->n > 0)
		mcast_send_restart(c);
}

/* Has the member logged if it still has no link after peer_timeout */
void peer_silent(struct core *c, struct node *n)
{
	n->silent_ms = core_now(c) + c->config.peer_timeout_ms;
	session_due(c, n->silent_ms);
}

static void peer_complain(struct core *c, struct node *n)
{
	char text[256];

	if (!n->is_member || n->is_connected || core_now(c) < n->silent_ms)
		return;
	peer_silent(c, n);
	link_text(c, n, text, sizeof(text));
	core_log(c, CORE_LOG_WARNING, "%s | peer=%s waiting_bytes=%zu", text,
		 node_label(c, n->pnn).text, n->session.end - n->session.acked);
}

void peers_resume(struct core *c)
{
	for (size_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL && c->node[i]->is_held)
			c->ops->peer_resume(c->world, c->node[i]->pnn);
}

void peers_tick(struct core *c)
{
	c->wire->sessions.due_ms = UINT64_MAX;
	c->wire->sessions.may_be_congested = false;
	delta_tick(c);
	for (size_t i = 0; i < c->view->n; i++) {
		struct node *n = c->node[c->view->member[i].pnn.v];

		if (node_is_self(c, n->pnn))
			continue;
		peer_complain(c, n);
		session_tick(c, n);
		if (n->is_member)
			session_due(c, n->is_connected ? n->session.ack_due_ms : n->silent_ms);
		c->wire->sessions.may_be_congested |= session_is_congested(&n->session);
	}
}

uint64_t peers_deadline(const struct core *c)
{
	return c->wire->sessions.due_ms;
}

int core_peer_up(struct core *c, struct pnn pnn, uint64_t boot_id, uint64_t peer_received)
{
	struct node *n = node_find(c, pnn);
	int rc;

	if (c->is_retired || n == NULL || !n->is_member || n->boot_id != boot_id ||
	    node_is_self(c, pnn))
		return -ESTALE;
	rc = session_resume(c, n, peer_received);
	if (rc != 0) {
		core_log(c, CORE_LOG_ERROR,
			 "cannot resume the session with a peer: sequence numbers do not match; "
			 "the connection is refused; report a bug if this recurs | peer=%s "
			 "peer_received=%llu expected=%llu..%llu",
			 node_label(c, pnn).text, (unsigned long long)peer_received,
			 (unsigned long long)n->session.acked_seq,
			 (unsigned long long)n->session.next_seq);
		return rc;
	}
	n->is_connected = true;
	n->is_held = false;
	session_due(c, n->session.ack_due_ms);
	link_up(c, n);
	core_log(c, CORE_LOG_INFO, "data connection to a node is up | peer=%s",
		 node_label(c, pnn).text);
	if (n->session.sent < n->session.end)
		c->ops->peer_wake(c->world, pnn);
	c->ops->status_changed(c->world);
	return 0;
}

void core_peer_down(struct core *c, struct pnn pnn)
{
	struct node *n = node_find(c, pnn);

	if (c->is_retired || n == NULL || !n->is_connected || node_is_self(c, pnn))
		return;
	n->is_connected = false;
	delta_forget(&n->session);
	link_down(c, n);
	peer_silent(c, n);
	n->is_held = false;
	core_log(c, CORE_LOG_NOTICE,
		 "data connection to a node is down; retrying while it is a member "
		 "| peer=%s unacknowledged_bytes=%zu",
		 node_label(c, pnn).text, n->session.end - n->session.acked);
	c->ops->status_changed(c->world);
}
