/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_crypt.c: the keys of an encrypted connection, and its frames: however they are cut on the
 * way, the text is the same; whatever is changed on the way, it ends there. With each cipher that
 * this processor has.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <sodium/core.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/engine/transport/transport_handshake.h"

enum { TEXTS = 40, WIRE_SIZE = 8 * CRYPT_TEXT_MAX };

/* What the two ends of one connection know */
struct ends {
	uint8_t key[2][CORE_KEY_SIZE], secret[2][HANDSHAKE_SECRET];
	struct handshake_hello hello[2];
};

static bool is_aes;

struct wire {
	struct crypt *from, *to;
	uint8_t *sent, *text, *got;
	size_t sent_len, text_len, got_len;
};

static void ends_init(struct ends *e)
{
	*e = (struct ends){ .key = { { 1 }, { 2 } } };
	for (uint32_t i = 0; i < 2; i++) {
		e->hello[i] =
		    (struct handshake_hello){ .pnn = i, .to_pnn = 1 - i, .boot_id = 5 + i };
		handshake_nonce(&e->hello[i], e->secret[i]);
	}
}

static struct crypt *end_new(const struct ends *e, int which)
{
	uint8_t send[CRYPT_KEY], receive[CRYPT_KEY];
	struct crypt *c;

	assert_int_equal(handshake_keys(e->key[0], e->key[1],
					which == 0 ? HANDSHAKE_CONNECTOR : HANDSHAKE_ACCEPTOR,
					&e->hello[0], &e->hello[1], e->secret[which], send,
					receive),
			 0);
	assert_memory_not_equal(send, receive, CRYPT_KEY);
	c = crypt_new(send, receive, is_aes);
	assert_non_null(c);
	return c;
}

static void wire_send(struct wire *w, size_t len)
{
	struct slice text = slice_of(w->text + w->text_len, len);

	while (text.len > 0) {
		size_t n = crypt_seal(w->from, text);
		struct slice out = crypt_output(w->from);

		assert_true(w->sent_len + out.len <= WIRE_SIZE);
		memcpy(w->sent + w->sent_len, out.p, out.len);
		w->sent_len += out.len;
		crypt_sent(w->from, out.len);
		text = slice_of(text.p + n, text.len - n);
	}
	w->text_len += len;
}

/* So much arrives, and all that can be is opened: 0 or -EBADMSG */
static int wire_arrive(struct wire *w, const uint8_t *p, size_t len)
{
	while (len > 0) {
		size_t size, n;
		uint8_t *input = crypt_room(w->to, &size);
		int rc;

		assert_true(size > 0);
		if (size > len)
			size = len;
		memcpy(input, p, size);
		crypt_came(w->to, size);
		p += size;
		len -= size;
		while ((rc = crypt_next(w->to, &n)) == 0 && n > 0) {
			assert_true(w->got_len + n <= WIRE_SIZE);
			if (crypt_open(w->to, w->got + w->got_len) != 0)
				return -EBADMSG;
			w->got_len += n;
		}
		if (rc != 0)
			return rc;
	}
	return 0;
}

static int setup(void **state)
{
	struct wire *w = calloc(1, sizeof(*w));
	struct ends e;

	ends_init(&e);
	w->from = end_new(&e, 0);
	w->to = end_new(&e, 1);
	w->sent = calloc(1, WIRE_SIZE);
	w->text = malloc(WIRE_SIZE);
	w->got = malloc(WIRE_SIZE);
	assert_true(w->sent != NULL && w->text != NULL && w->got != NULL);
	for (size_t i = 0; i < WIRE_SIZE; i++)
		w->text[i] = (uint8_t)(i * 7 + i / 251);
	*state = w;
	return 0;
}

static int teardown(void **state)
{
	struct wire *w = *state;

	crypt_free(w->from);
	crypt_free(w->to);
	free(w->sent);
	free(w->text);
	free(w->got);
	free(w);
	return 0;
}

/* The other end alone can open it; nothing of the text is on the wire */
static void test_text(void **state)
{
	struct wire *w = *state;

	wire_send(w, 500);
	assert_null(memmem(w->sent, w->sent_len, w->text, 8));
	assert_int_equal(wire_arrive(w, w->sent, w->sent_len), 0);
	assert_int_equal(w->got_len, 500);
	assert_memory_equal(w->got, w->text, 500);
}

static void test_split(void **state)
{
	static const size_t pieces[] = { 1, 3, 20, 1000, CRYPT_TEXT_MAX, WIRE_SIZE };

	for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
		struct wire *w;

		assert_int_equal(setup(state), 0);
		w = *state;
		for (size_t k = 0; k < TEXTS; k++)
			wire_send(w, 1 + k * k * 13);
		wire_send(w, 3 * CRYPT_TEXT_MAX + 1);
		for (size_t at = 0, n; at < w->sent_len; at += n) {
			n = w->sent_len - at < pieces[i] ? w->sent_len - at : pieces[i];
			assert_int_equal(wire_arrive(w, w->sent + at, n), 0);
		}
		assert_int_equal(w->got_len, w->text_len);
		assert_memory_equal(w->got, w->text, w->text_len);
		teardown(state);
	}
}

/* Each byte in turn, the lengths' and the tags' among them. A length that is too large
 * waits for what does not come. */
static void test_changed(void **state)
{
	size_t len = 2 * (CRYPT_EXTRA + 20);

	for (size_t i = 0; i < len; i++) {
		struct wire *w;
		int rc;

		assert_int_equal(setup(state), 0);
		w = *state;
		wire_send(w, 20);
		wire_send(w, 20);
		assert_int_equal(w->sent_len, len);
		w->sent[i] ^= (uint8_t)(1U << i % 8);
		rc = wire_arrive(w, w->sent, len);
		assert_int_equal(w->got_len, i < CRYPT_EXTRA + 20 ? 0 : 20);
		if (rc == 0)
			assert_int_equal(wire_arrive(w, w->sent, CRYPT_TEXT_MAX), -EBADMSG);
		teardown(state);
	}
}

/* A frame that lacks its last byte waits, and is refused when another byte takes that place */
static void test_truncated(void **state)
{
	struct wire *w = *state;
	uint8_t other;

	wire_send(w, 100);
	assert_int_equal(wire_arrive(w, w->sent, w->sent_len - 1), 0);
	assert_int_equal(w->got_len, 0);
	other = w->sent[w->sent_len - 1] + 1;
	assert_int_equal(wire_arrive(w, &other, 1), -EBADMSG);
	assert_int_equal(w->got_len, 0);
}

/* Frames that were sent, but not like this: left out, repeated, exchanged */
static void test_order(void **state)
{
	static const size_t orders[][3] = { { 1, 2, 2 }, { 0, 0, 1 }, { 0, 2, 1 }, { 1, 0, 2 } };
	static const size_t good[] = { 0, 1, 1, 0 };
	size_t frame = CRYPT_EXTRA + 30;

	for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
		struct wire *w;
		int rc = 0;

		assert_int_equal(setup(state), 0);
		w = *state;
		for (int k = 0; k < 3; k++)
			wire_send(w, 30);
		for (int k = 0; k < 3 && rc == 0; k++)
			rc = wire_arrive(w, w->sent + orders[i][k] * frame, frame);
		assert_int_equal(rc, -EBADMSG);
		assert_int_equal(w->got_len, good[i] * 30);
		teardown(state);
	}
}

static void test_length(void **state)
{
	static const uint32_t bad[] = { 0, 4, CRYPT_EXTRA, CRYPT_EXTRA + CRYPT_TEXT_MAX + 1,
					UINT32_MAX };

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		uint8_t text[4];
		struct wire *w;

		assert_int_equal(setup(state), 0);
		w = *state;
		memcpy(text, &bad[i], sizeof(bad[i]));
		assert_int_equal(wire_arrive(w, text, sizeof(text)), -EBADMSG);
		teardown(state);
	}
}

/* Both ends change the key after so many frames */
static void test_next_key(void **state)
{
	struct wire *w = *state;
	uint8_t first[CRYPT_KEY];

	memcpy(first, w->to->opened.key, sizeof(first));
	for (uint32_t i = 0; i <= 1U << CRYPT_KEY_FRAMES_LOG2; i++) {
		w->text_len = w->sent_len = w->got_len = 0;
		wire_send(w, 1);
		assert_int_equal(wire_arrive(w, w->sent, w->sent_len), 0);
		assert_int_equal(w->got_len, 1);
	}
	assert_memory_equal(w->to->opened.key, w->from->sealed.key, CRYPT_KEY);
	assert_memory_not_equal(w->to->opened.key, first, CRYPT_KEY);
}

/* Whatever the two ends know that is not the same, they do not understand each other */
static void test_keys(void **state)
{
	(void)state;
	for (int what = 0; what < 6; what++) {
		struct wire w = { .got = malloc(WIRE_SIZE), .sent = malloc(WIRE_SIZE) };
		struct ends e, other;

		ends_init(&e);
		other = e;
		other.key[0][31] ^= what == 1;
		other.key[1][31] ^= what == 2;
		other.hello[0].boot_id ^= what == 3;
		other.hello[1].flags ^= what == 4;
		other.secret[1][5] ^= what == 5; /* only the engines' keys are known */
		w.from = end_new(&e, 0);
		w.to = end_new(&other, 1);
		w.text = w.got;
		wire_send(&w, 10);
		assert_int_equal(wire_arrive(&w, w.sent, w.sent_len), what == 0 ? 0 : -EBADMSG);
		crypt_free(w.from);
		crypt_free(w.to);
		free(w.got);
		free(w.sent);
	}
}

/* A nonce that would make a secret that everybody knows */
static void test_no_public_key(void **state)
{
	uint8_t send[CRYPT_KEY], receive[CRYPT_KEY];
	struct ends e;

	(void)state;
	ends_init(&e);
	memset(e.hello[0].nonce, 0, HANDSHAKE_NONCE);
	assert_int_equal(handshake_keys(e.key[0], e.key[1], HANDSHAKE_ACCEPTOR, &e.hello[0],
					&e.hello[1], e.secret[1], send, receive),
			 -EIO);
}

#define WIRE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WIRE(test_text),
		cmocka_unit_test(test_split),
		cmocka_unit_test(test_changed),
		WIRE(test_truncated),
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_length),
		WIRE(test_next_key),
		cmocka_unit_test(test_keys),
		cmocka_unit_test(test_no_public_key),
	};

	int failed;

	if (sodium_init() < 0)
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	is_aes = crypt_has_aes();
	return failed + (is_aes ? cmocka_run_group_tests(tests, NULL, NULL) : 0);
}
