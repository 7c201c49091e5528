/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_client_traverse.c: a client's traverses */
#include "client_peer.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "daemon/engine/controls/control.h"
#include "lib/payload.h"

enum { TRAVERSE_SRVID = 0x7A7A };

static void traverse_ask(struct peer *p, uint32_t opcode, uint32_t db_id, uint32_t tag,
			 uint32_t flags)
{
	struct ctdb_traverse_start_ext t = {
		.db_id = db_id, .reqid = tag, .srvid = TRAVERSE_SRVID, .with_empty = 1
	};
	uint8_t data[24];
	struct writer w = writer_of(data, sizeof(data));

	ctdb_traverse_start_ext_encode(&w, &t);
	peer_ask(p, 0, opcode, 0, flags, data, opcode == CTDB_CONTROL_TRAVERSE_START ? 16 : 24);
}

/* The records that come, up to the end */
static uint32_t traverse_receive(struct peer *p, uint32_t tag, uint32_t keylen)
{
	struct answer a;
	uint32_t n = 0;

	for (;; n++) {
		struct cursor c;
		struct ctdb_rec_data r;

		peer_receive(p, &a);
		assert_int_equal(a.h.operation, CTDB_REQ_MESSAGE);
		assert_true(a.message.srvid == TRAVERSE_SRVID);
		c = cursor_of(a.message.data.p, a.message.data.len);
		assert_int_equal(ctdb_rec_data_decode(&c, &r), 0);
		assert_int_equal(cursor_end(&c), 0);
		assert_int_equal(r.reqid, tag);
		if (r.key.len == 0 && r.data.len == 0)
			return n;
		assert_int_equal(r.key.len, keylen);
	}
}

/* How much waits for those who do not read, as the status tells it */
static unsigned long most_queued(struct peer *p)
{
	static const char name[] = "\"queued_bytes\":";
	unsigned long most = 0;
	struct answer a;

	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_STATUS, NULL, 0, &a), 0);
	for (const char *at = (const char *)a.control.data.p; (at = strstr(at, name)) != NULL;) {
		unsigned long n = strtoul(at += strlen(name), NULL, 10);

		most = n > most ? n : most;
	}
	return most;
}

static void test_traverse(void **state)
{
	struct peer *p = peer_open(), *q = peer_open();
	uint32_t db_id = peer_attach(p, "a.tdb");
	struct answer a;

	(void)state;
	peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, TRAVERSE_SRVID, 0, NULL, 0);
	peer_receive(p, &a);
	for (uint32_t ext = 0; ext < 2; ext++) {
		traverse_ask(p, ext ? CTDB_CONTROL_TRAVERSE_START_EXT : CTDB_CONTROL_TRAVERSE_START,
			     db_id, 5, 0);
		peer_receive(p, &a); /* before any record */
		assert_int_equal(a.h.operation, CTDB_REPLY_CONTROL);
		assert_int_equal(a.control.status, 0);
		/* 4 MiB, and it does not read: a bounded part of them waits for it */
		unsigned long n = 0;

		for (time_t end = time(NULL) + 20; time(NULL) < end && n <= 64UL << 10;) {
			n = most_queued(q); /* more with each batch that comes */
			assert_true(n < 300UL << 10);
		}
		assert_true(n > 64UL << 10);
		assert_int_equal(traverse_receive(p, 5, ext ? 2 : 1), WORLD_RECORDS);
	}
	traverse_ask(p, CTDB_CONTROL_TRAVERSE_START, db_id, 6, CTDB_CONTROL_NOREPLY);
	assert_int_equal(traverse_receive(p, 6, 1), WORLD_RECORDS);
	for (uint32_t i = 0; i < 2; i++) { /* no such database; too many */
		traverse_ask(p, CTDB_CONTROL_TRAVERSE_START, db_id + (i == 0), i == 0 ? 6 : 1, 0);
		peer_receive(p, &a);
		assert_int_equal(a.control.status, -1);
		assert_true(a.control.text.len > 0);
	}
	/* one that is gone in the middle leaves nothing behind */
	traverse_ask(p, CTDB_CONTROL_TRAVERSE_START, db_id, 5, 0);
	peer_receive(p, &a);
	peer_close(p);
	peer_close(q);
	expect_well();
}

/* Not complete: the connection ends, for there is no other sign that all clients understand */
static void test_traverse_fails(void **state)
{
	(void)state;
	for (uint32_t ext = 0; ext < 2; ext++) {
		struct peer *p = peer_open();
		uint32_t db_id = peer_attach(p, "a.tdb");
		struct answer a;
		int rc;

		peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, TRAVERSE_SRVID, 0, NULL, 0);
		peer_receive(p, &a);
		traverse_ask(p, ext ? CTDB_CONTROL_TRAVERSE_START_EXT : CTDB_CONTROL_TRAVERSE_START,
			     db_id, 0, 0);
		peer_receive(p, &a);
		assert_int_equal(a.control.status, 0);
		while ((rc = peer_receive_for(p, &a, PATIENCE_MS)) == 1)
			assert_true(a.message.data.len > 16); /* not the usual end */
		assert_int_equal(rc, 0);
		peer_close(p);
	}
	expect_well();
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		ACTIVE(test_traverse),
		ACTIVE(test_traverse_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return peer_main(argc, argv, tests_run);
}
