/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_link.c: one TCP connection (transport_link.h).
 *
 * Until both sides have proved themselves a link has 256 bytes of its own and a deadline, so a
 * stranger can make us keep little, and not for long. Afterwards it reads up to 256 KiB at once
 * and hands every whole packet to the core where it lies; what is left is moved to the front only
 * when the room behind it gets short. A packet that is larger than the buffer makes it grow as its
 * bytes arrive, never by its length alone; once empty, the buffer shrinks again.
 *
 * Output goes straight from the core's queue to the socket; the loop is asked to watch for room
 * only after the socket took less than offered. On an encrypted link the cipher stands between the
 * two, in both directions.
 */
#include "transport_link.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "daemon/core/invariant.h"

static const struct fsm_state link_states[] = {
	[LINK_CONNECTING] = { "connecting", FSM_TO(LINK_HELLO) | FSM_TO(LINK_CLOSED) },
	[LINK_HELLO] = { "hello",
			 FSM_TO(LINK_STRANGER) | FSM_TO(LINK_PROOF) | FSM_TO(LINK_CLOSED) },
	[LINK_STRANGER] = { "stranger", FSM_TO(LINK_PROOF) | FSM_TO(LINK_CLOSED) },
	[LINK_PROOF] = { "proof", FSM_TO(LINK_RECEIVED) | FSM_TO(LINK_CLOSED) },
	[LINK_RECEIVED] = { "received", FSM_TO(LINK_UP) | FSM_TO(LINK_CLOSED) },
	[LINK_UP] = { "up", FSM_TO(LINK_CLOSED) },
	[LINK_CLOSED] = { "closed", 0 },
};

static void link_invariant(const void *owner, const struct fsm *f)
{
	const struct link *l = owner;

	ASSERT(connection, (f->state == LINK_CLOSED) == (l->fd < 0));
	ASSERT(connection, f->state != LINK_STRANGER || l->role == HANDSHAKE_ACCEPTOR);
	ASSERT(connection, f->state != LINK_UP || (l->buf != l->small && !l->is_timer_armed));
}

static void link_log_write(void *world, enum core_log level, const char *text)
{
	(void)world;
	log_at((int)level, "%s", text);
}

static const struct fsm_type link_fsm = { "connection", link_states, CORE_LOG_DEBUG,
					  link_invariant };
static const struct fsm_log link_log = { .write = link_log_write };

void link_move(struct link *l, enum link_state to, const char *cause)
{
	/* As in link_tell(): whoever can reach the port must not fill the log */
	bool is_stranger =
	    l->role == HANDSHAKE_ACCEPTOR && l->fsm.state < LINK_RECEIVED && to != LINK_RECEIVED;

	fsm_move(&link_fsm, &l->fsm, to, is_stranger ? NULL : &link_log, l, "%s | address=%s",
		 cause, l->from);
}

static int32_t link_ready(int32_t fd, int32_t revents, void *data);

void link_poll(struct link *l, int32_t events)
{
	if (l->events == events)
		return;
	l->events = events;
	loop_mod(l->transport->engine->loop, l->fd, events);
}

void link_leave_half_open(struct link *l)
{
	struct transport *t = l->transport;

	LIST_REMOVE(l, entry);
	t->half_open_n--;
	if (l->is_timer_armed)
		loop_timer_del(t->engine->loop, l->timer);
	l->is_timer_armed = false;
}

/* Whoever can reach the port can make a connection fail: one line a second for those that proved
 * nothing */
static void link_tell(struct link *l, const char *why)
{
	struct transport *t = l->transport;
	uint64_t now = monotonic_ms();

	if (l->role == HANDSHAKE_ACCEPTOR && l->fsm.state != LINK_UP) {
		if (now < t->stranger_told_ms + 1000) {
			t->strangers_untold++;
			return;
		}
		t->stranger_told_ms = now;
	}
	log_notice("connection closed: %s | address=%s node=%s state=%s suppressed=%" PRIu64, why,
		   l->from, engine_node(t->engine, l->pnn).text, link_states[l->fsm.state].name,
		   t->strangers_untold);
	t->strangers_untold = 0;
}

void link_close(struct link *l, const char *why)
{
	struct transport *t = l->transport;

	if (l->fsm.state == LINK_CLOSED)
		return;
	if (why != NULL)
		link_tell(l, why);
	if (l->fsm.state != LINK_UP)
		link_leave_half_open(l);
	loop_del(t->engine->loop, l->fd);
	close(l->fd);
	l->fd = -1;
	link_move(l, LINK_CLOSED, why != NULL ? why : "it is given up");
	LIST_INSERT_HEAD(&t->closed, l, entry);
}

void link_free(struct link *l)
{
	if (l->buf != l->small)
		free(l->buf);
	crypt_free(l->crypt);
	sodium_memzero(l->secret, sizeof(l->secret));
	free(l);
}

void link_fail(struct link *l, const char *why)
{
	enum link_state was = l->fsm.state;

	link_close(l, why);
	transport_link_closed(l, was);
}

static void link_timed_out(void *data)
{
	struct link *l = data;
	struct engine *e = l->transport->engine;

	l->is_timer_armed = false;
	if (e->is_stopping)
		return;
	link_fail(l, "handshake timeout");
	engine_after_event(e);
}

/* ---- input ---- */

static int link_frame(const struct link *l, struct slice *frame)
{
	struct slice bytes = slice_of(l->buf + l->start, l->end - l->start);

	if (l->fsm.state == LINK_UP)
		return transport_frame(bytes, CORE_PACKET_HEADER, CORE_MAX_PACKET, frame);
	return transport_frame(bytes, HANDSHAKE_RECEIVED_LEN, HANDSHAKE_HELLO_LEN, frame);
}

/* Hands over every whole frame and packet in the buffer */
static void link_consume(struct link *l)
{
	while (l->fsm.state != LINK_CLOSED && !l->is_held) {
		bool was_up = l->fsm.state == LINK_UP;
		struct slice packet;
		int rc = link_frame(l, &packet);

		if (rc == 0)
			return;
		if (rc < 0) {
			link_fail(l, "invalid packet length");
			return;
		}
		if (!was_up) {
			link_handshake(l, packet);
			if (l->fsm.state != LINK_UP)
				l->start += packet.len;
			if (l->fsm.state == LINK_STRANGER)
				return;
			continue;
		}
		rc = core_peer_input(l->transport->engine->core, pnn_of(l->pnn), packet);
		if (l->fsm.state == LINK_CLOSED)
			return;
		if (rc == CORE_HOLD) {
			l->is_held = true;
			link_poll(l, l->events & POLLOUT);
			return;
		}
		if (rc != CORE_TAKEN) {
			link_fail(l, "malformed packet");
			return;
		}
		l->start += packet.len;
	}
}

/* Room for the next read: at the front, or by growing for a packet that is larger */
static bool link_make_room(struct link *l)
{
	size_t have = l->end - l->start;
	size_t room = l->fsm.state == LINK_UP ? LINK_BUFFER / 4 : 1;

	if (have == 0) {
		l->start = l->end = 0;
		if (l->size > LINK_BUFFER) {
			uint8_t *buf = malloc(LINK_BUFFER);

			if (buf != NULL) {
				free(l->buf);
				l->buf = buf;
				l->size = LINK_BUFFER;
			}
		}
	}
	if (l->size - l->end >= room)
		return true;
	if (l->start > 0) {
		memmove(l->buf, l->buf + l->start, have);
		l->start = 0;
		l->end = have;
	}
	if (l->fsm.state == LINK_UP && l->size - l->end < room) {
		uint8_t *buf = realloc(l->buf, l->size * 2);

		if (buf == NULL)
			return l->size > l->end;
		l->buf = buf;
		l->size *= 2;
	}
	return l->size > l->end;
}

/* The next frame's text behind what is in the buffer; false: there is none, or the link is closed */
static bool link_decrypt(struct link *l)
{
	size_t len;

	if (crypt_next(l->crypt, &len) != 0) {
		link_fail(l, "invalid packet length");
		return false;
	}
	if (len == 0)
		return false;
	if (!link_make_room(l) || l->size - l->end < len) {
		link_fail(l, "out of buffer space");
		return false;
	}
	if (crypt_open(l->crypt, l->buf + l->end) != 0) {
		link_fail(l, "cannot decrypt: the data was changed in transit");
		return false;
	}
	l->end += len;
	return true;
}

/* Hands over all that is here */
static void link_take(struct link *l)
{
	do
		link_consume(l);
	while (l->fsm.state != LINK_CLOSED && !l->is_held && l->crypt != NULL && link_decrypt(l));
}

static ssize_t link_read(struct link *l)
{
	ssize_t n;

	if (l->crypt != NULL) {
		size_t size;
		uint8_t *room = crypt_room(l->crypt, &size);

		n = recv(l->fd, room, size, 0);
		crypt_came(l->crypt, n > 0 ? (size_t)n : 0);
		return n;
	}
	n = recv(l->fd, l->buf + l->end, l->size - l->end, 0);
	l->end += n > 0 ? (size_t)n : 0;
	return n;
}

static void link_input(struct link *l)
{
	ssize_t n;

	if (!link_make_room(l)) {
		link_fail(l, "out of buffer space");
		return;
	}
	n = link_read(l);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		link_fail(l, n == 0 ? "the other side closed it" : strerror(errno));
		return;
	}
	link_take(l);
}

void link_resume(struct link *l)
{
	if (l->fsm.state != LINK_UP || !l->is_held)
		return;
	l->is_held = false;
	link_take(l);
	if (l->fsm.state == LINK_UP && !l->is_held)
		link_poll(l, l->events | POLLIN);
}

/* ---- output ---- */

/* What the socket gets next */
static size_t link_next(struct link *l, struct slice run[2])
{
	struct core *core = l->transport->engine->core;
	size_t runs;

	if (l->crypt == NULL)
		return core_peer_output(core, pnn_of(l->pnn), run);
	if (crypt_output(l->crypt).len == 0) {
		runs = core_peer_output(core, pnn_of(l->pnn), run);
		if (runs == 0)
			return 0;
		core_peer_sent(core, pnn_of(l->pnn), crypt_seal(l->crypt, run[0]));
	}
	run[0] = crypt_output(l->crypt);
	return 1;
}

void link_output(struct link *l)
{
	while (l->fsm.state == LINK_UP) {
		struct slice run[2];
		struct iovec iov[2];
		size_t runs = link_next(l, run), offered = 0;
		struct msghdr msg = { .msg_iov = iov, .msg_iovlen = runs };
		ssize_t n;

		if (runs == 0) {
			link_poll(l, l->events & ~POLLOUT);
			return;
		}
		for (size_t i = 0; i < runs; i++) {
			iov[i] = (struct iovec){ .iov_base = (void *)(uintptr_t)run[i].p,
						 .iov_len = run[i].len };
			offered += run[i].len;
		}
		/* Nearly always one run, which send() takes with less ado */
		n = runs == 1 ? send(l->fd, run[0].p, run[0].len, MSG_NOSIGNAL | MSG_DONTWAIT)
			      : sendmsg(l->fd, &msg, MSG_NOSIGNAL | MSG_DONTWAIT);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno != EAGAIN) {
			link_fail(l, strerror(errno));
			return;
		}
		if (n > 0 && l->crypt != NULL)
			crypt_sent(l->crypt, (size_t)n);
		else if (n > 0)
			core_peer_sent(l->transport->engine->core, pnn_of(l->pnn), (size_t)n);
		if (l->fsm.state != LINK_UP)
			return;
		if (n < 0 || (size_t)n < offered) {
			link_poll(l, l->events | POLLOUT);
			return;
		}
	}
}

/* ---- the loop ---- */

static int32_t link_ready(int32_t fd, int32_t revents, void *data)
{
	struct link *l = data;
	struct engine *e = l->transport->engine;

	(void)fd;
	if (e->is_stopping || l->fsm.state == LINK_CLOSED)
		return 0;
	if (l->fsm.state == LINK_CONNECTING)
		link_connected(l);
	else if ((l->events & POLLIN) == 0 && (revents & (POLLHUP | POLLERR)) != 0)
		link_fail(l, "the other side closed it"); /* held: the session brings it again */
	else {
		if ((revents & POLLOUT) != 0)
			link_output(l);
		if (l->fsm.state != LINK_CLOSED && (l->events & POLLIN) != 0 &&
		    (revents & (POLLIN | POLLHUP | POLLERR)) != 0)
			link_input(l);
	}
	engine_after_event(e);
	return 0;
}

struct link *link_new(struct transport *t, int fd, enum handshake_role role, uint32_t pnn)
{
	struct link *l = calloc(1, sizeof(*l));

	if (l == NULL) {
		close(fd);
		return NULL;
	}
	l->transport = t;
	l->fd = fd;
	l->role = role;
	l->pnn = pnn;
	l->buf = l->small;
	l->size = LINK_SMALL;
	l->fsm.state = role == HANDSHAKE_CONNECTOR ? LINK_CONNECTING : LINK_HELLO;
	l->events = role == HANDSHAKE_CONNECTOR ? POLLOUT : POLLIN;
	if (loop_add(t->engine->loop, fd, l->events, l, link_ready) != 0) {
		close(fd);
		free(l);
		return NULL;
	}
	if (loop_timer_add(t->engine->loop, t->timeout_ms, l, link_timed_out, &l->timer) == 0)
		l->is_timer_armed = true;
	LIST_INSERT_HEAD(&t->half_open, l, entry);
	t->half_open_n++;
	return l;
}
