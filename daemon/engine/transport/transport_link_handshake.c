/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_link_handshake.c: the handshake of one TCP connection (transport_handshake.h), until
 * packets can come.
 */
#include "transport_link.h"

#include <errno.h>
#include <poll.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include "daemon/common/log.h"

/* Sends a few bytes on a new connection. If they do not fit its buffer, it is broken. */
static bool link_send_small(struct link *l, const struct writer *w)
{
	ssize_t n = w->failed ? -1 : send(l->fd, w->p, w->len, MSG_NOSIGNAL | MSG_DONTWAIT);

	if (n >= 0 && (size_t)n == w->len)
		return true;
	link_fail(l, "cannot send the handshake");
	return false;
}

static int link_mac(const struct link *l, const struct peer *p, enum handshake_role prover,
		    uint8_t mac[HANDSHAKE_MAC])
{
	const uint8_t *own = l->transport->key;

	return l->role == HANDSHAKE_CONNECTOR
		   ? handshake_mac(own, p->known.key, prover, &l->own, &l->theirs, mac)
		   : handshake_mac(p->known.key, own, prover, &l->theirs, &l->own, mac);
}

static void link_prepare_hello(struct link *l)
{
	l->own = (struct handshake_hello){
		.pnn = l->transport->self.inc.pnn.v,
		.to_pnn = l->pnn,
		.boot_id = l->transport->self.inc.boot_id,
		.flags = (l->transport->encrypts ? HANDSHAKE_ENCRYPT : 0) |
			 (crypt_has_aes() ? HANDSHAKE_AES : 0),
	};
	handshake_nonce(&l->own, l->secret);
}

void link_connected(struct link *l)
{
	uint8_t buf[LINK_SMALL];
	struct writer w = writer_of(buf, sizeof(buf));
	int error = 0;
	socklen_t len = sizeof(error);

	if (getsockopt(l->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error != 0) {
		log_debug("cannot connect to a node | node=%s error=%s",
			  engine_node(l->transport->engine, l->pnn).text, strerror(error));
		link_fail(l, NULL);
		return;
	}
	link_prepare_hello(l);
	link_move(l, LINK_HELLO, "the other side accepted it");
	link_poll(l, POLLIN);
	handshake_hello_encode(&w, &l->own);
	link_send_small(l, &w);
}

/* The acceptor's answer to a HELLO, once it knows whose it is */
static void link_answer(struct link *l, const struct peer *p)
{
	uint8_t buf[LINK_SMALL], mac[HANDSHAKE_MAC];
	struct writer w = writer_of(buf, sizeof(buf));

	link_prepare_hello(l);
	if (link_mac(l, p, HANDSHAKE_ACCEPTOR, mac) != 0) {
		link_fail(l, "cryptography failed");
		return;
	}
	handshake_hello_encode(&w, &l->own);
	handshake_proof_encode(&w, mac);
	link_move(l, LINK_PROOF, "its HELLO is answered");
	link_send_small(l, &w);
}

static bool link_is_known(const struct link *l, const struct peer *p)
{
	return p != NULL && p->known.inc.boot_id == l->theirs.boot_id;
}

void link_peer_known(struct link *l)
{
	const struct peer *p = transport_peer(l->transport, l->pnn);

	if (l->fsm.state != LINK_STRANGER || !link_is_known(l, p))
		return;
	link_poll(l, POLLIN);
	link_answer(l, p);
}

static void link_got_hello(struct link *l, struct slice frame)
{
	struct transport *t = l->transport;
	const struct peer *p;

	if (handshake_hello_decode(frame, &l->theirs) != 0 ||
	    l->theirs.to_pnn != t->self.inc.pnn.v) {
		link_fail(l, "malformed HELLO");
		return;
	}
	if (l->role == HANDSHAKE_CONNECTOR) {
		p = transport_peer(t, l->pnn);
		if (l->theirs.pnn != l->pnn || !link_is_known(l, p))
			link_fail(l, "another instance of the daemon answered");
		else
			link_move(l, LINK_PROOF, "its HELLO came");
		return;
	}
	/* The lower pnn connects */
	if (l->theirs.pnn >= t->self.inc.pnn.v) {
		link_fail(l, "malformed HELLO");
		return;
	}
	l->pnn = l->theirs.pnn;
	p = transport_peer(t, l->pnn);
	if (link_is_known(l, p)) {
		link_answer(l, p);
		return;
	}
	/* The group will report the peer soon; until then, watch only for a hang-up */
	link_move(l, LINK_STRANGER, "its HELLO is of an unknown daemon");
	link_poll(l, 0);
}

/* Starts encryption, which covers all that follows each side's PROOF */
static int link_encrypt(struct link *l, const struct peer *p, size_t proof_len)
{
	const uint8_t *own = l->transport->key;
	uint8_t send[CRYPT_KEY], receive[CRYPT_KEY], *input;
	size_t begin = l->start + proof_len, size;
	int rc = l->role == HANDSHAKE_CONNECTOR
		     ? handshake_keys(own, p->known.key, l->role, &l->own, &l->theirs, l->secret,
				      send, receive)
		     : handshake_keys(p->known.key, own, l->role, &l->theirs, &l->own, l->secret,
				      send, receive);

	if (rc == 0)
		l->crypt =
		    crypt_new(send, receive, (l->own.flags & l->theirs.flags & HANDSHAKE_AES) != 0);
	sodium_memzero(send, sizeof(send));
	sodium_memzero(receive, sizeof(receive));
	sodium_memzero(l->secret, sizeof(l->secret));
	if (l->crypt == NULL)
		return -EIO;
	input = crypt_room(l->crypt, &size);
	memcpy(input, l->buf + begin, l->end - begin);
	crypt_came(l->crypt, l->end - begin);
	l->end = begin;
	return 0;
}

/* Answers a PROOF of that length: sends ours if it is still owed, and RECEIVED */
static void link_send_received(struct link *l, const struct peer *p, size_t proof_len)
{
	uint64_t received = core_peer_received(l->transport->engine->core, pnn_of(l->pnn));
	bool is_encrypted = ((l->own.flags | l->theirs.flags) & HANDSHAKE_ENCRYPT) != 0;
	uint8_t buf[LINK_SMALL], frame[HANDSHAKE_RECEIVED_LEN], mac[HANDSHAKE_MAC];
	struct writer w = writer_of(buf, sizeof(buf)), last = writer_of(frame, sizeof(frame));
	struct slice out = slice_of(frame, sizeof(frame));

	if (link_mac(l, p, l->role, mac) != 0 ||
	    (is_encrypted && link_encrypt(l, p, proof_len) != 0)) {
		link_fail(l, "cryptography failed");
		return;
	}
	if (l->role == HANDSHAKE_CONNECTOR)
		handshake_proof_encode(&w, mac);
	handshake_received_encode(&last, received);
	if (is_encrypted) {
		crypt_seal(l->crypt, out);
		out = crypt_output(l->crypt);
		crypt_sent(l->crypt, out.len);
	}
	writer_bytes(&w, out.p, out.len);
	link_move(l, LINK_RECEIVED, "its PROOF is right");
	link_send_small(l, &w);
}

static void link_got_proof(struct link *l, struct slice frame)
{
	const struct peer *p = transport_peer(l->transport, l->pnn);
	enum handshake_role other =
	    l->role == HANDSHAKE_CONNECTOR ? HANDSHAKE_ACCEPTOR : HANDSHAKE_CONNECTOR;
	uint8_t mac[HANDSHAKE_MAC];
	struct slice theirs;

	if (handshake_proof_decode(frame, &theirs) != 0 || !link_is_known(l, p) ||
	    link_mac(l, p, other, mac) != 0 || !handshake_mac_equal(mac, theirs)) {
		link_fail(l, "authentication failed: it is not a member");
		return;
	}
	/* Nothing may come in by an older link once RECEIVED has been sent */
	transport_link_proved(l);
	p = transport_peer(l->transport, l->pnn);
	if (l->fsm.state == LINK_CLOSED)
		return;
	if (link_is_known(l, p))
		link_send_received(l, p, frame.len);
	else
		link_fail(l, "the node's daemon has restarted meanwhile");
}

static void link_got_received(struct link *l, struct slice frame)
{
	uint64_t received;
	uint8_t *buf;
	size_t rest;

	if (handshake_received_decode(frame, &received) != 0) {
		link_fail(l, "malformed RECEIVED");
		return;
	}
	buf = malloc(LINK_BUFFER);
	if (buf == NULL) {
		link_fail(l, "out of memory");
		return;
	}
	/* Packets may have come right behind */
	l->start += frame.len;
	rest = l->end - l->start;
	memcpy(buf, l->buf + l->start, rest);
	l->buf = buf;
	l->size = LINK_BUFFER;
	l->start = 0;
	l->end = rest;
	link_leave_half_open(l);
	link_move(l, LINK_UP, "its RECEIVED came");
	if (transport_link_up(l, received) != 0)
		link_fail(l, "the node's daemon has restarted meanwhile");
}

void link_handshake(struct link *l, struct slice frame)
{
	switch (l->fsm.state) {
	case LINK_HELLO:
		link_got_hello(l, frame);
		return;
	case LINK_PROOF:
		link_got_proof(l, frame);
		return;
	case LINK_RECEIVED:
		link_got_received(l, frame);
		return;
	default:
		link_fail(l, "unexpected handshake message");
		return;
	}
}
