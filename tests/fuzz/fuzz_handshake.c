/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_handshake.c: libFuzzer's entry for the frames of a new connection between two nodes, which
 * anybody who reaches the port may send, and for those of an encrypted one, which anybody on the way
 * may change. What is decoded is encoded to the same bytes again. Run by tests/fuzz/run.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/engine/transport/transport_handshake.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void check_same(struct slice frame, const struct writer *w)
{
	if (!w->failed && slice_equal(frame, slice_of(w->p, w->len)))
		return;
	fputs("a frame is not what was decoded from it\n", stderr);
	abort();
}

/* Nobody can make a frame who does not have the key */
static void check_forged(const uint8_t *p, size_t len)
{
	static const uint8_t send[CRYPT_KEY] = { 1 }, receive[CRYPT_KEY] = { 2 };
	static uint8_t text[CRYPT_TEXT_MAX];
	struct crypt *c = crypt_new(send, receive, false);
	size_t size, n;
	uint8_t *room;

	if (c == NULL)
		return;
	for (size_t at = 0; at < len; at += size) { /* in two pieces */
		room = crypt_room(c, &size);
		size = at == 0 ? len - len / 2 : len - at;
		memcpy(room, p + at, size);
		crypt_came(c, size);
		if (crypt_next(c, &n) != 0)
			break;
		if (n > 0 && crypt_open(c, text) == 0) {
			fputs("a frame is taken that nobody has sealed\n", stderr);
			abort();
		}
	}
	crypt_free(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct slice frame = slice_of(p, len), mac;
	struct handshake_hello hello;
	uint8_t buf[HANDSHAKE_HELLO_LEN];
	struct writer w = writer_of(buf, sizeof(buf));
	uint64_t received;

	if (handshake_hello_decode(frame, &hello) == 0) {
		handshake_hello_encode(&w, &hello);
		check_same(frame, &w);
	}
	if (handshake_proof_decode(frame, &mac) == 0) {
		w = writer_of(buf, sizeof(buf));
		handshake_proof_encode(&w, mac.p);
		check_same(frame, &w);
		if (!handshake_mac_equal(mac.p, mac))
			abort();
	}
	if (handshake_received_decode(frame, &received) == 0) {
		w = writer_of(buf, sizeof(buf));
		handshake_received_encode(&w, received);
		check_same(frame, &w);
	}
	check_forged(p, len);
	return 0;
}
