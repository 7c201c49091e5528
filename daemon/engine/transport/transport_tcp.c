/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_tcp.c: the transport "tcp": one duplex connection for each pair of nodes. The lower
 * pnn connects, at once when the core names a peer, and again after a loss with a pause that
 * doubles up to a second; the higher one listens. A new connection of the same incarnation that
 * has proved itself replaces the old one: the other side knows best that the old one is dead.
 *
 * Where nodes have several of corosync's links, a node listens on its address of each, and a
 * connection goes over one that corosync sees as connected. When that is lost or removed, the next
 * one is made over another, and replaces it: until then the old one stays. What is refused there
 * is tried over the next.
 *
 * The core's ops only note what is to be done, or do what cannot call back: it is not called from
 * inside an op.
 */
#include "transport.h"

#include <errno.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "transport_link.h"
#include "transport_socket.h"

enum {
	TCP_RETRY_MIN_MS = 20,
	TCP_RETRY_MAX_MS = 1000,
	TCP_LASTED_MS = 1000,
};

static void peer_connect(struct peer *p);

struct peer *transport_peer(struct transport *t, uint32_t pnn)
{
	return pnn < CORE_MAX_NODES ? t->peer[pnn] : NULL;
}

void transport_bury(struct transport *t)
{
	LIST_EACH (l, &t->closed, entry) {
		LIST_REMOVE(l, entry);
		link_free(l);
	}
}

/* ---- connecting ---- */

static void peer_retry(void *data)
{
	struct peer *p = data;
	struct engine *e = p->transport->engine;

	p->is_retry_armed = false;
	if (e->is_stopping)
		return;
	peer_connect(p);
	transport_bury(p->transport);
}

static void peer_retry_later(struct peer *p)
{
	if (p->is_retry_armed)
		return;
	p->backoff_ms = p->backoff_ms == 0 ? TCP_RETRY_MIN_MS : p->backoff_ms * 2;
	if (p->backoff_ms > TCP_RETRY_MAX_MS)
		p->backoff_ms = TCP_RETRY_MAX_MS;
	if (loop_timer_add(p->transport->engine->loop, p->backoff_ms, p, peer_retry,
			   &p->retry_timer) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a connection's timer");
	p->is_retry_armed = true;
}

static uint32_t peer_route(const struct peer *p)
{
	return cluster_route_to_try(p->transport->engine, &p->known, p->tries);
}

static const char *peer_address(const struct peer *p)
{
	return cluster_route_address(p->transport->engine, &p->known, peer_route(p));
}

/* This node's address on that route. One from the option address stands for link 0. */
static const char *transport_source(const struct transport *t, uint32_t route)
{
	const char *own = cluster_route_address(t->engine, &t->self, route);

	return own[0] == '\0' && (route == 0 || route == CLUSTER_NO_LINK) ? t->self.address : own;
}

static int peer_connect_socket(const struct peer *p)
{
	const struct transport *t = p->transport;
	struct sockaddr_storage to = { 0 }, from = { 0 };
	socklen_t len = 0, from_len = 0;
	int fd, rc = socket_address_parse(peer_address(p), p->known.port, &to, &len);

	if (rc != 0)
		return rc;
	fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	socket_tune(t, fd);
	if (socket_address_parse(transport_source(t, peer_route(p)), 0, &from, &from_len) == 0 &&
	    from.ss_family == to.ss_family && bind(fd, (struct sockaddr *)&from, from_len) < 0)
		log_debug("cannot bind to this node's address | error=%s", strerror(errno));
	if (connect(fd, (struct sockaddr *)&to, len) < 0 && errno != EINPROGRESS) {
		rc = -errno;
		close(fd);
		return rc;
	}
	return fd;
}

/* Its connection goes to an address that is no longer good, and there is a better one */
static bool peer_has_lost_link(const struct peer *p)
{
	const struct engine *e = p->transport->engine;

	return p->link != NULL && p->link->role == HANDSHAKE_CONNECTOR &&
	       !cluster_address_is_up(e, &p->known, p->link->to) &&
	       cluster_address_is_up(e, &p->known, peer_address(p));
}

static void peer_connect(struct peer *p)
{
	const char *address = peer_address(p);
	int fd;

	if (p->attempt != NULL || (p->link != NULL && !peer_has_lost_link(p)))
		return;
	fd = peer_connect_socket(p);
	if (fd >= 0)
		p->attempt = link_new(p->transport, fd, HANDSHAKE_CONNECTOR, p->known.inc.pnn.v);
	if (p->attempt != NULL) {
		snprintf(p->attempt->to, sizeof(p->attempt->to), "%s", address);
		snprintf(p->attempt->from, sizeof(p->attempt->from), "%.*s",
			 (int)sizeof(p->attempt->from) - 1, address);
		return;
	}
	p->tries++;
	if (!p->has_failed)
		log_warning("cannot connect to a node; retrying | node=%s address=%s error=%s",
			    engine_node(p->transport->engine, p->known.inc.pnn.v).text, address,
			    fd < 0 ? strerror(-fd) : "out of memory");
	p->has_failed = true;
	peer_retry_later(p);
}

static bool peer_is_ours_to_connect(const struct peer *p)
{
	return p->transport->self.inc.pnn.v < p->known.inc.pnn.v;
}

/* Its addresses have changed, or which of them work. Does not call the core. */
static void peer_reroute(struct peer *p)
{
	if (!peer_is_ours_to_connect(p))
		return;
	/* It would only end by its time-out */
	if (p->attempt != NULL &&
	    !cluster_address_is_up(p->transport->engine, &p->known, p->attempt->to)) {
		link_close(p->attempt, "corosync no longer uses this link");
		p->attempt = NULL;
	}
	p->tries = 0;
	peer_connect(p);
}

/* ---- what links report ---- */

void transport_link_proved(struct link *l)
{
	struct peer *p = transport_peer(l->transport, l->pnn);
	struct link *old = p->link;

	if (old == NULL || old == l)
		return;
	p->link = NULL;
	link_close(old, "a newer connection replaces it");
	core_peer_down(l->transport->engine->core, pnn_of(l->pnn));
}

int transport_link_up(struct link *l, uint64_t peer_received)
{
	struct peer *p = transport_peer(l->transport, l->pnn);
	int rc;

	if (p == NULL)
		return -ESTALE;
	if (p->attempt == l)
		p->attempt = NULL;
	p->link = l;
	rc = core_peer_up(l->transport->engine->core, pnn_of(l->pnn), l->theirs.boot_id,
			  peer_received);
	/* The core may have dropped the peer, or taken another incarnation for it */
	p = transport_peer(l->transport, l->pnn);
	if (rc != 0 && p != NULL && p->link == l)
		p->link = NULL;
	if (rc != 0 || l->fsm.state != LINK_UP)
		return rc;
	p->up_ms = monotonic_ms();
	p->has_failed = false;
	p->tries = 0;
	log_info("connected to a node | node=%s address=%s is_encrypted=%d",
		 engine_node(l->transport->engine, l->pnn).text, l->from, l->crypt != NULL);
	return 0;
}

void transport_link_closed(struct link *l, enum link_state was)
{
	struct peer *p = transport_peer(l->transport, l->pnn);

	(void)was;
	if (p == NULL)
		return;
	if (p->link == l) {
		p->link = NULL;
		/* One that only lasts for a moment is not worth being in a hurry for */
		if (monotonic_ms() - p->up_ms >= TCP_LASTED_MS)
			p->backoff_ms = 0;
		core_peer_down(l->transport->engine->core, pnn_of(l->pnn));
	} else if (p->attempt == l) {
		p->attempt = NULL;
		p->tries++;
		if (!p->has_failed)
			log_warning("cannot connect to a node; check that its daemon runs and its "
				    "TCP port is open | node=%s address=%s",
				    engine_node(l->transport->engine, l->pnn).text, l->to);
		p->has_failed = true;
	}
	/* The core may have dropped the peer just now */
	p = transport_peer(l->transport, l->pnn);
	if (p != NULL && (p->link == NULL || peer_has_lost_link(p)) && p->attempt == NULL &&
	    peer_is_ours_to_connect(p))
		peer_retry_later(p);
}

/* ---- ops ---- */

static int tcp_open(struct engine *e, const struct core_config *self)
{
	struct transport *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return -ENOMEM;
	t->engine = e;
	t->self = (struct core_peer){ .inc = self->self, .port = self->port };
	memcpy(t->self.address, self->address, sizeof(t->self.address));
	TAILQ_INIT(&t->woken);
	t->timeout_ms = self->peer_timeout_ms;
	memcpy(t->key, self->key, sizeof(t->key));
	t->encrypts = e->options->number[OPTION_encrypt] != 0;
	e->transport = t;
	return transport_listen(t);
}

static void peer_free(struct peer *p)
{
	struct transport *t = p->transport;

	if (p->is_retry_armed)
		loop_timer_del(t->engine->loop, p->retry_timer);
	if (p->link != NULL)
		link_close(p->link, NULL);
	if (p->attempt != NULL)
		link_close(p->attempt, NULL);
	if (p->is_woken)
		TAILQ_REMOVE(&t->woken, p, entry);
	t->peer[p->known.inc.pnn.v] = NULL;
	sodium_memzero(&p->known, sizeof(p->known));
	free(p);
}

static void tcp_close(struct engine *e)
{
	struct transport *t = e->transport;

	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (t->peer[pnn] != NULL)
			peer_free(t->peer[pnn]);
	LIST_EACH (l, &t->half_open, entry)
		link_close(l, NULL);
	transport_bury(t);
	transport_listen_end(t);
	sodium_memzero(t, sizeof(*t));
	free(t);
	e->transport = NULL;
}

/* To be looked after by the next flush */
static void peer_wake_up(struct peer *p)
{
	struct transport *t = p->transport;

	t->engine->has_output = true;
	if (p->is_woken)
		return;
	p->is_woken = true;
	TAILQ_INSERT_TAIL(&t->woken, p, entry);
}

static bool peer_is_same(const struct core_peer *a, const struct core_peer *b)
{
	return a->inc.boot_id == b->inc.boot_id && a->port == b->port &&
	       memcmp(a->key, b->key, sizeof(a->key)) == 0;
}

/* Those that have come already from the address of a new peer */
static void peer_mark(struct peer *p)
{
	struct sockaddr_storage address = { 0 };
	socklen_t len = 0;

	if (socket_address_parse(p->known.address, p->known.port, &address, &len) != 0)
		return;
	socket_address_text(&address, len, p->from);
	LIST_EACH (l, &p->transport->half_open, entry)
		if (p->from[0] != '\0' && strcmp(l->from, p->from) == 0)
			l->is_from_peer = true;
}

static void tcp_peer_set(struct engine *e, uint32_t pnn, const struct core_peer *known)
{
	struct transport *t = e->transport;
	struct peer *p = transport_peer(t, pnn);

	if (pnn >= CORE_MAX_NODES || pnn == t->self.inc.pnn.v)
		return;
	if (p != NULL && known != NULL && peer_is_same(&p->known, known)) {
		if (strcmp(p->known.address, known->address) == 0)
			return;
		memcpy(p->known.address, known->address, sizeof(p->known.address));
		peer_mark(p);
		peer_reroute(p);
		return;
	}
	if (p != NULL)
		peer_free(p);
	if (known == NULL)
		return;
	p = calloc(1, sizeof(*p));
	if (p == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a node");
	p->transport = t;
	p->known = *known;
	p->known.inc.pnn = pnn_of(pnn);
	t->peer[pnn] = p;
	peer_mark(p);
	/* The next flush connects, or answers a peer that has connected already */
	peer_wake_up(p);
}

static void tcp_peer_wake(struct engine *e, uint32_t pnn)
{
	struct peer *p = transport_peer(e->transport, pnn);

	if (p != NULL)
		peer_wake_up(p);
}

static void tcp_peer_resume(struct engine *e, uint32_t pnn)
{
	struct peer *p = transport_peer(e->transport, pnn);

	if (p == NULL)
		return;
	p->is_resumed = true;
	peer_wake_up(p);
}

static void tcp_links_changed(struct engine *e)
{
	struct transport *t = e->transport;
	const char *own = cluster_own_address(e);

	if (own[0] != '\0')
		snprintf(t->self.address, sizeof(t->self.address), "%s", own);
	transport_listen_anew(t);
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (t->peer[pnn] != NULL)
			peer_reroute(t->peer[pnn]);
	transport_bury(t);
}

void transport_set_timeout(struct engine *e, uint32_t timeout_ms)
{
	struct transport *t = e->transport;

	if (t == NULL || t->timeout_ms == timeout_ms)
		return;
	t->timeout_ms = timeout_ms;
	LIST_EACH (l, &t->half_open, entry)
		socket_tune(t, l->fd);
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (t->peer[pnn] != NULL && t->peer[pnn]->link != NULL)
			socket_tune(t, t->peer[pnn]->link->fd);
}

/* A peer that has no link and no attempt yet is a new one */
static void peer_begin(struct peer *p)
{
	struct transport *t = p->transport;

	if (peer_is_ours_to_connect(p)) {
		if (!p->is_retry_armed)
			peer_connect(p);
		return;
	}
	LIST_EACH (l, &t->half_open, entry)
		if (l->fsm.state == LINK_STRANGER && l->pnn == p->known.inc.pnn.v)
			link_peer_known(l);
}

static void tcp_flush(struct engine *e)
{
	struct transport *t = e->transport;

	while (!TAILQ_EMPTY(&t->woken) && !e->is_stopping) {
		struct peer *p = TAILQ_FIRST(&t->woken);
		bool is_resumed = p->is_resumed;

		TAILQ_REMOVE(&t->woken, p, entry);
		p->is_woken = p->is_resumed = false;
		if (p->link == NULL) {
			peer_begin(p);
			continue;
		}
		/* The core may drop the peer while it is given input */
		if (is_resumed) {
			uint32_t pnn = p->known.inc.pnn.v;

			link_resume(p->link);
			p = transport_peer(t, pnn);
		}
		if (p != NULL && p->link != NULL && (p->link->events & POLLOUT) == 0)
			link_output(p->link);
	}
	transport_bury(t);
}

const struct transport_ops transport_tcp = {
	.name = "tcp",
	.open = tcp_open,
	.close = tcp_close,
	.peer_set = tcp_peer_set,
	.peer_wake = tcp_peer_wake,
	.peer_resume = tcp_peer_resume,
	.links_changed = tcp_links_changed,
	.flush = tcp_flush,
};
