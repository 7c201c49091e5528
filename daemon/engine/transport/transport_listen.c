/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_listen.c: the sockets on which the transport "tcp" listens, one for each of this node's links,
 * and the connections that come there, whose peer is not known yet.
 */
#include "transport_link.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "transport_socket.h"

enum {
	TCP_BACKLOG = 64,
	TCP_HALF_OPEN_MAX = 128,
	TCP_PAUSE_MS = 200, /* accepting, when there are no descriptors left */
};

static void transport_poll(struct transport *t, int32_t events)
{
	for (size_t i = 0; i < CLUSTER_ROUTES; i++)
		if (t->listener[i].fd >= 0)
			loop_mod(t->engine->loop, t->listener[i].fd, events);
}

static void transport_listen_again(void *data)
{
	struct transport *t = data;

	t->is_listening_paused = false;
	transport_poll(t, POLLIN);
}

static void transport_pause(struct transport *t)
{
	if (loop_timer_add(t->engine->loop, TCP_PAUSE_MS, t, transport_listen_again,
			   &t->listen_timer) != 0)
		return;
	t->is_listening_paused = true;
	transport_poll(t, 0);
}

/* Closes the oldest unauthenticated connection if there are too many. One from a peer's address goes only if all
 * are, or anybody who can reach the port could lock the peers out. */
static void transport_limit_half_open(struct transport *t)
{
	struct link *oldest = NULL;

	if (t->half_open_n < TCP_HALF_OPEN_MAX)
		return;
	LIST_EACH (l, &t->half_open, entry)
		if (l->role == HANDSHAKE_ACCEPTOR &&
		    (oldest == NULL || oldest->is_from_peer || !l->is_from_peer))
			oldest = l;
	if (oldest != NULL)
		link_close(oldest, "too many unauthenticated connections");
}

static bool address_is_peers(const struct transport *t, const char *from)
{
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		if (t->peer[pnn] != NULL && from[0] != '\0' &&
		    strcmp(t->peer[pnn]->from, from) == 0)
			return true;
	return cluster_has_address(t->engine, from);
}

static int32_t transport_acceptable(int32_t fd, int32_t revents, void *data)
{
	const struct listener *listener = data;
	struct transport *t = listener->transport;
	struct sockaddr_storage from;
	socklen_t len = sizeof(from);
	struct link *l;
	int s;

	(void)revents;
	if (t->engine->is_stopping)
		return 0;
	s = accept4(fd, (struct sockaddr *)&from, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (s < 0) {
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
			log_warning("cannot accept a connection from another node; retrying "
				    "shortly | error=%s",
				    strerror(errno));
			transport_pause(t);
		}
		return 0;
	}
	transport_bury(t);
	transport_limit_half_open(t);
	socket_tune(t, s);
	l = link_new(t, s, HANDSHAKE_ACCEPTOR, CORE_UNKNOWN_PNN);
	if (l != NULL) {
		socket_address_text(&from, len, l->from);
		memcpy(l->to, listener->address, sizeof(l->to));
		l->is_from_peer = address_is_peers(t, l->from);
	}
	return 0;
}

/* may_be_absent: the address may come later, or IPv6 may still be checking it for duplicates. IP_FREEBIND counts for
 * IPv6 sockets, too. */
static int listener_open(struct listener *l, const char *text, bool may_be_absent)
{
	static const int on = 1;
	struct transport *t = l->transport;
	struct sockaddr_storage address = { 0 };
	socklen_t len = 0;
	int fd, rc = socket_address_parse(text, t->self.port, &address, &len);

	if (rc != 0)
		return rc;
	fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (may_be_absent)
		setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)&address, len) < 0 || listen(fd, TCP_BACKLOG) < 0)
		rc = -errno;
	else
		rc = loop_add(t->engine->loop, fd, t->is_listening_paused ? 0 : POLLIN, l,
			      transport_acceptable);
	if (rc != 0) {
		close(fd);
		return rc;
	}
	l->fd = fd;
	snprintf(l->address, sizeof(l->address), "%s", text);
	return 0;
}

static void listener_close(struct listener *l)
{
	if (l->fd < 0)
		return;
	loop_del(l->transport->engine->loop, l->fd);
	close(l->fd);
	l->fd = -1;
}

static bool transport_has_address(const struct transport *t, const char *address)
{
	for (uint32_t i = 0; i < CLUSTER_ROUTES; i++)
		if (strcmp(cluster_route_address(t->engine, &t->self, i), address) == 0)
			return true;
	return false;
}

/* The listener for an address, else an unused one: there are as many as routes */
static struct listener *listener_for(struct transport *t, const char *address)
{
	struct listener *unused = NULL;

	for (struct listener *l = t->listener; l < t->listener + CLUSTER_ROUTES; l++) {
		if (l->fd < 0)
			unused = l;
		else if (strcmp(l->address, address) == 0)
			return l;
	}
	return unused;
}

void transport_listen_anew(struct transport *t)
{
	for (struct listener *l = t->listener; l < t->listener + CLUSTER_ROUTES; l++) {
		if (l->fd < 0 || transport_has_address(t, l->address))
			continue;
		listener_close(l);
	}
	for (uint32_t i = 0; i < CLUSTER_ROUTES; i++) {
		const char *address = cluster_route_address(t->engine, &t->self, i);
		struct listener *l = listener_for(t, address);
		int rc;

		if (address[0] == '\0' || l == NULL || l->fd >= 0)
			continue;
		rc = listener_open(l, address, true);
		if (rc != 0)
			log_warning(
			    "cannot listen on the address of a corosync link; other nodes cannot "
			    "connect through that link | link=%u address=%s error=%s",
			    i, address, strerror(-rc));
	}
}

int transport_listen(struct transport *t)
{
	int rc;

	for (size_t i = 0; i < CLUSTER_ROUTES; i++)
		t->listener[i] = (struct listener){ .transport = t, .fd = -1 };
	rc = listener_open(&t->listener[0], t->self.address, false);
	if (rc == 0)
		transport_listen_anew(t);
	return rc;
}

void transport_listen_end(struct transport *t)
{
	if (t->is_listening_paused)
		loop_timer_del(t->engine->loop, t->listen_timer);
	for (size_t i = 0; i < CLUSTER_ROUTES; i++)
		listener_close(&t->listener[i]);
}
