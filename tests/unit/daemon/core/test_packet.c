/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_packet.c: each packet between nodes has the bytes that it had in release 0.1.0, or in the first release that
 * knew it (golden/packets.txt: name and hex), and is read as it was written. A new one is appended to that file.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/core/wire/wire.h"
#include "tests/unit/host_order.h"
#include "tests/unit/not_run.h"

#define GENERATION 0x21222324U

/* Every field has a value of its own, whether the packet has it or not */
static struct packet packet_of(uint8_t type)
{
	return (struct packet){
		.type = type,
		.db_id = 0x01020304,
		.orig = 0x05060708,
		.dmaster = { 0x090A0B0C },
		.flags = 0x0D0E0F10,
		.n = 0x11121314,
		.round = 0x15161718,
		.chain = 0x191A1B1C,
		.rsn = 0x3132333435363738,
		.srvid = 0x4142434445464748,
		.ticket = 0x5152535455565758,
		.id = 0x3132333435363738,
		.cookie = 0x3132333435363738,
		.bytes = 0x7172737475767778,
		.kept = 0x1D1E1F20,
		.slot = 0x65,
		.is_first = 0x64,
		.forward = 0x61,
		.is_new = 0x62,
		.is_whole = 0x62,
		.is_last = 0x62,
		.has = 0x62,
		.traverse = 0x63,
		.is_failed = 0x63,
		.drain = 0x63,
		.key = slice_of("key", 3),
		.data = slice_of("data", 4),
	};
}

static const char *const names[] = {
#define PACKET(name, of, handler, fields) [PACKET_##name] = #name,
#include "daemon/core/wire/packet.def"
};

static void hex(char *text, const uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		snprintf(text + 2 * i, 3, "%02x", p[i]);
}

static struct core *c;

/* What it sends to itself stays in c->wire->loop, since nothing works that off */
static int setup(void **state)
{
	(void)state;
	c = calloc(1, sizeof(*c));
	wire_init(c);
	c->active.generation = GENERATION;
	c->wire->is_looping = true;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	wire_free(c);
	free(c);
	return 0;
}

static struct slice encoded(const struct packet *p)
{
	c->wire->loop.len = 0;
	packet_send(c, pnn_of(0), p);
	return slice_of(c->wire->loop.buf, c->wire->loop.len);
}

static void test_golden(void **state)
{
	const char *directory = getenv("srcdir");
	char path[4096], line[512], got[512];
	uint8_t type = 1;
	FILE *f;

	(void)state;
	if (IS_BIG_ENDIAN)
		not_run("its packets were recorded on a little-endian machine");
	snprintf(path, sizeof(path), "%s/tests/unit/golden/packets.txt",
		 directory != NULL ? directory : ".");
	f = fopen(path, "r");
	assert_non_null(f);
	for (; fgets(line, sizeof(line), f) != NULL; type++) {
		struct packet p = packet_of(type);
		struct slice raw;
		int n;

		assert_true(type < PACKET_TYPES);
		n = snprintf(got, sizeof(got), "%s ", names[type]);
		raw = encoded(&p);
		hex(got + n, raw.p, raw.len);
		line[strcspn(line, "\n")] = '\0';
		assert_string_equal(got, line);
	}
	assert_int_equal(type, PACKET_TYPES);
	fclose(f);
}

/* Read and written again it has the same bytes; a byte more or less is no packet */
static void test_there_and_back(void **state)
{
	(void)state;
	for (int type = 1; type < PACKET_TYPES; type++) {
		struct packet p = packet_of((uint8_t)type), read;
		uint8_t first[256];
		size_t len = encoded(&p).len;

		assert_true(len < sizeof(first));
		memcpy(first, c->wire->loop.buf, len);
		assert_int_equal(packet_decode(slice_of(first, len), &read), 0);
		assert_int_equal(encoded(&read).len, len);
		assert_memory_equal(c->wire->loop.buf, first, len);
		assert_int_not_equal(packet_decode(slice_of(first, len - 1), &read), 0);
		assert_int_not_equal(packet_decode(slice_of(first, len + 1), &read), 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_golden),
		cmocka_unit_test(test_there_and_back),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
