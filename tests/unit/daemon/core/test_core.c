/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_core.c: calls, records and messages of one node, alone or beside a peer. Whole clusters are the
 * simulator's work.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_peer.h"
#include "lib/jenkins.h"
#include "lib/payload.h"

static void test_alone(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_call call = call_of(c, "k");
	struct core_status s;

	(void)state;
	core_status(c, &s);
	assert_int_equal(s.reason, REASON_NONE);
	assert_int_equal(s.generation, 2);
	assert_int_equal(s.leader.v, 0);
	core_call(c, 1, 5, &call);
	assert_int_equal(w.replies, 1); /* created, empty, and ours */
	assert_true(w.has_record);
	assert_int_equal(w.header.dmaster.v, 0);
	core_free(c);
}

/* The last leader is none any more, in its own eyes too */
static void test_no_leader_without_quorum(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_status s;

	(void)state;
	core_quorum(c, false, ring, NULL, 0);
	core_status(c, &s);
	assert_true(s.is_frozen);
	assert_int_equal(s.leader.v, CORE_UNKNOWN_PNN);
	core_quorum(c, true, ring, NULL, 0);
	core_status(c, &s);
	assert_int_equal(s.leader.v, 0);
	core_free(c);
}

/* The view stays active if quorum goes and returns with a node that runs no engine */
static void test_durations_follow_quorum(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_status s;

	(void)state;
	for (int i = 0; i < 3; i++) {
		w.now += 1000;
		core_quorum(c, i == 1, ring, NULL, 0);
		core_status(c, &s);
		assert_int_equal(s.is_active, i == 1);
		assert_int_equal(s.since_ms, w.now);
	}
	/* A new view does not restart the wait */
	w.now += 1000;
	core_membership(c, both, 1, ring);
	core_status(c, &s);
	assert_int_equal(s.since_ms, w.now - 1000);
	core_free(c);
}

/* Quorum goes with a node that runs no engine, so the group and its view stay */
static void test_no_accept_without_quorum(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	const uint32_t generation = core_generation(c);

	(void)state;
	core_membership(c, both, 1, ring);
	deliver(&w);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	core_quorum(c, false, ring, two_nodes, 1);
	deliver(&w);
	plan_saved(&w);
	assert_int_not_equal(w.sent[0], MCAST_ACCEPT);
	core_quorum(c, true, ring, two_nodes, 2);
	assert_int_equal(w.sent[0], MCAST_ACCEPT);
	deliver(&w);
	assert_int_equal(core_generation(c), generation + 1);
	core_free(c);
}

static void test_no_commit_without_quorum(void **state)
{
	const uint32_t db_id = jenkins_db_id("p.tdb");
	const struct core_ring merged = { ring.node, ring.seq + 4 };
	const uint64_t seq = 1;
	uint8_t buf[256], value[RECORD_HEADER_SIZE + sizeof(seq)] = { 0 };
	struct writer out = writer_of(buf, sizeof(buf));
	const struct ctdb_rec_data record = { .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
					      .data = slice_of(value, sizeof(value)) };
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	memcpy(value + RECORD_HEADER_SIZE, &seq, sizeof(seq));
	ctdb_rec_buffer_encode(&out, &(struct ctdb_rec_buffer){ db_id, 1 });
	ctdb_rec_data_encode(&out, &record);
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
	deliver(&w);
	core_quorum(c, false, ring, two_nodes, 1);
	core_replace(c, 1, 5, db_id, slice_of(buf, out.len));
	assert_int_equal(w.committed, 1);
	assert_int_equal(w.status, COMMIT_REFUSED);
	core_commit(c, 1, 6, db_id, slice_of(buf, out.len));
	w.now += 60000;
	core_tick(c);
	assert_int_equal(w.committed, 2);
	assert_int_equal(w.status, COMMIT_TIMED_OUT);
	core_commit(c, 1, 7, db_id, slice_of(buf, out.len));
	assert_int_equal(w.checking, 0);
	/* The group may be about to learn of engines that have gone on without this one */
	core_quorum(c, true, merged, two_nodes, 2);
	w.now += 100;
	core_tick(c);
	assert_true(c->is_frozen);
	assert_int_equal(w.checking, 0);
	core_ring_id(c, merged);
	assert_false(c->is_frozen);
	w.now += 100;
	assert_true(core_deadline_ms(c) <= w.now);
	core_tick(c);
	assert_int_not_equal(w.checking, 0);
	assert_int_equal(w.committed, 2);
	core_free(c);
}

static void test_busy_chain(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_call call = call_of(c, "k");

	(void)state;
	w.is_locked_outside = true;
	core_call(c, 1, 5, &call);
	core_call(c, 2, 6, &call);
	assert_int_equal(w.replies, 0);
	core_client_gone(c, 2);
	w.is_locked_outside = false;
	core_key_unlocked(c, call.db_id, call.key);
	assert_int_equal(w.replies, 1);
	assert_int_equal(c->records->keys.n, 0);
	core_free(c);
}

static void test_bad_calls(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_call call = call_of(c, "k");

	(void)state;
	call.db_id++;
	core_call(c, 1, 5, &call);
	call.db_id--;
	call.key.len = 0;
	core_call(c, 1, 6, &call);
	assert_int_equal(w.errors, 2);
	assert_int_equal(core_attach(c, "../x", 0), -EINVAL);
	assert_int_equal(core_attach(c, "", 0), -EINVAL);
	assert_int_equal(core_attach(c, "a.tdb", DB_PERSISTENT), -EINVAL);
	core_free(c);
}

static void test_messages(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	core_register(c, 1, 7);
	core_register(c, 1, 7);
	core_register(c, 2, CORE_SRVID_ALL);
	core_message(c, CORE_CURRENT_NODE, 7, slice_of("x", 1));
	assert_int_equal(w.messages, 3);
	assert_int_equal(core_deregister(c, 1, 7), 0);
	core_message(c, CORE_BROADCAST_ALL, 7, slice_of("x", 1));
	assert_int_equal(w.messages, 5);
	core_client_gone(c, 1);
	assert_int_equal(core_deregister(c, 1, 7), -ENOENT);
	core_message(c, 5, 7, slice_of("x", 1)); /* no such node */
	core_message(c, 0xF0000005U, 7, slice_of("x", 1));
	assert_int_equal(w.messages, 5);
	core_free(c);
}

/* A record of this node's, from the peer: its packet of that number */
static void record_comes_as(struct core *c, const struct core_call *call, uint64_t seq)
{
	uint8_t buf[256];
	struct writer p = peer_packet(buf, sizeof(buf), PACKET_GRANT, core_generation(c), seq);

	writer_u32(&p, call->db_id);
	writer_u64(&p, 9);
	writer_u32(&p, 0);
	writer_block(&p, call->key.p, call->key.len);
	writer_block(&p, "body", 4);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
}

static void record_comes(struct core *c, const struct core_call *call)
{
	record_comes_as(c, call, 1);
}

/* The peer asks for it; the last packet that it is sent then */
static struct packet last_packet(struct core *c)
{
	static uint8_t out[65536];
	struct packet p = { 0 };
	size_t len;

	len = peer_output(c, out, sizeof(out));
	for (size_t at = 0; at < len; at += p.raw.len) {
		uint32_t size;
		uint64_t before = p.seq;

		memcpy(&size, out + at, sizeof(size));
		assert_int_equal(packet_decode(slice_of(out + at, size), &p), 0);
		if (at > 0)
			assert_int_equal(p.seq, before + 1);
	}
	core_peer_sent(c, pnn_of(1), len);
	return p;
}

static struct packet peer_asks_as(struct core *c, const struct core_call *call, uint64_t seq,
				  uint32_t orig)
{
	uint8_t buf[256];
	struct writer w = peer_packet(buf, sizeof(buf), PACKET_FORWARD, core_generation(c), seq);

	writer_u32(&w, call->db_id);
	writer_u32(&w, orig);
	writer_u64(&w, 9);
	writer_u8(&w, 1);
	writer_block(&w, call->key.p, call->key.len);
	assert_int_equal(peer_input(c, &w), CORE_TAKEN);
	return last_packet(c);
}

static struct packet peer_asks(struct core *c, const struct core_call *call, uint64_t seq)
{
	return peer_asks_as(c, call, seq, 1);
}

/* A lent record is not given away, nor had by a client here that would write it, before the copy is
 * called in */
static void test_lends(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	uint8_t buf[256];
	struct writer revoked;
	struct packet p;

	(void)state;
	record_comes(c, &call);
	p = peer_asks_as(c, &call, 2, 1 | ORIG_READONLY);
	if (p.type == PACKET_LOCATION) { /* to the lmaster, behind the copy */
		assert_int_equal(p.rsn, 10);
		p = peer_asks_as(c, &call, 3, 1 | ORIG_READONLY);
	} else {
		peer_asks_as(c, &call, 3, 1 | ORIG_READONLY);
	}
	assert_int_equal(p.type, PACKET_COPY);
	assert_int_equal(p.rsn, 10);
	assert_int_equal(p.flags & RECORD_READONLY_FLAGS, RECORD_IS_COPY);
	assert_true(slice_equal(p.data, slice_of("body", 4)));
	assert_int_equal(w.header.rsn, 10);
	assert_int_equal(w.header.dmaster.v, 0);
	assert_int_equal(w.header.flags & RECORD_READONLY_FLAGS, RECORD_IS_LENT);
	call.callid = CALL_FETCH;
	core_call(c, 1, 1, &call);
	assert_int_equal(w.replies, 1); /* who only reads may */
	call.callid = CALL_NULL;
	core_call(c, 1, 2, &call);
	assert_int_equal(w.replies, 1);
	p = last_packet(c);
	assert_int_equal(p.type, PACKET_REVOKE);
	p = peer_asks_as(c, &call, 4, 1);
	assert_int_equal(p.type, 0); /* it waits */
	assert_int_equal(w.header.dmaster.v, 0);
	for (uint64_t seq = 5; seq < 7; seq++) { /* what it says twice counts once */
		revoked = peer_packet(buf, sizeof(buf), PACKET_REVOKED, core_generation(c), seq);
		writer_u32(&revoked, call.db_id);
		writer_block(&revoked, call.key.p, call.key.len);
		assert_int_equal(peer_input(c, &revoked), CORE_TAKEN);
	}
	assert_int_equal(w.replies, 2);
	assert_int_equal(w.header.dmaster.v, 1);
	assert_int_equal(w.header.rsn, 11);
	assert_int_equal(w.header.flags & RECORD_READONLY_FLAGS, 0);
	core_free(c);
}

/* An owner that cannot give its record away stays the owner, and the one that asked is told */
static void test_refuses(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	struct packet p;

	(void)state;
	record_comes(c, &call);
	w.is_full = true;
	p = peer_asks(c, &call, 2);
	assert_int_equal(p.type, PACKET_REFUSED);
	assert_true(slice_equal(p.key, call.key));
	assert_int_equal(w.header.dmaster.v, 0);
	assert_int_equal(w.header.rsn, 9);
	w.is_full = false;
	w.is_broken = true; /* it cannot even be locked */
	p = peer_asks(c, &call, 3);
	assert_int_equal(p.type, PACKET_REFUSED);
	w.is_broken = false;
	p = peer_asks(c, &call, 4);
	assert_true(p.type == PACKET_GRANT || p.type == PACKET_LOCATION);
	assert_int_equal(w.header.dmaster.v, 1);
	assert_int_equal(w.retired, 0);
	core_free(c);
}

/* This node is to make a record for its client, and cannot store it */
static struct core *new_comes(struct world *w, bool is_full)
{
	struct core *c = node_with_peer(w);
	struct core_call call = call_of(c, "k");
	uint8_t buf[256];
	struct writer p = peer_packet(buf, sizeof(buf), PACKET_ADOPT, core_generation(c), 1);

	core_call(c, 1, 1, &call);
	w->is_full = is_full;
	w->is_unwritable = !is_full;
	writer_u32(&p, call.db_id);
	writer_u64(&p, 9);
	writer_u8(&p, 1);
	writer_block(&p, call.key.p, call.key.len);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	return c;
}

/* Nobody had the record, and it finds no room: its client is told, and the node serves on. Not so with a
 * file that is broken: it would refuse all that are new, for ever. */
static void test_no_room_for_new(void **state)
{
	struct world w;
	struct core *c = new_comes(&w, false);

	(void)state;
	assert_int_equal(w.retired, 1);
	core_free(c);
	c = new_comes(&w, true);
	assert_int_equal(w.errors, 1);
	assert_true(w.is_error_passing);
	assert_int_equal(w.retired, 0);
	assert_false(w.has_record);
	core_free(c);
}

static void time_goes(struct world *w, uint64_t ms)
{
	w->now += ms;
	core_tick(w->core);
}

/* How many records the peer is told to adopt */
static unsigned int adopts(struct core *c)
{
	struct slice run[2];
	size_t n = core_peer_output(c, pnn_of(1), run), sent = 0;
	unsigned int found = 0;
	struct packet p;

	for (size_t i = 0; i < n; i++) {
		for (size_t at = 0; at < run[i].len; at += p.raw.len) {
			uint32_t size;

			memcpy(&size, run[i].p + at, sizeof(size));
			assert_int_equal(packet_decode(slice_of(run[i].p + at, size), &p), 0);
			found += p.type == PACKET_ADOPT;
			assert_true(p.type != PACKET_ADOPT || p.rsn > 9);
		}
		sent += run[i].len;
	}
	core_peer_sent(c, pnn_of(1), sent);
	return found;
}

static uint64_t orphans(const struct core *c)
{
	struct core_status s;

	core_status(c, &s);
	return s.orphans;
}

/* What nobody owns is adopted when all reports are in, some in each tick, none while much is queued */
static void test_orphans(void **state)
{
	enum { ORPHANS = 300, MANY = 9 << 20 };
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	static uint8_t buf[65536], big[MANY];
	struct writer p;

	(void)state;
	core_sweep_end(c, call.db_id, core_generation(c));
	p = peer_packet(buf, sizeof(buf), PACKET_REPORT, core_generation(c), 1);
	writer_u32(&p, call.db_id);
	writer_u32(&p, ORPHANS + 1);
	for (uint32_t i = 0; i <= ORPHANS; i++) {
		writer_u64(&p, 9);
		writer_u8(&p, i == ORPHANS); /* the last one is owned */
		writer_block(&p, &i, sizeof(i));
	}
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	assert_int_equal(orphans(c), ORPHANS);
	time_goes(&w, 10);
	assert_int_equal(adopts(c), 0);
	p = peer_packet(buf, sizeof(buf), PACKET_DONE, core_generation(c), 2);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	assert_int_equal(orphans(c), ORPHANS);
	assert_true(core_deadline_ms(c) <= w.now + 10);
	core_message(c, 1, 7, slice_of(big, sizeof(big)));
	time_goes(&w, 10);
	assert_int_equal(adopts(c), 0); /* and now all that was queued is sent */
	assert_true(core_deadline_ms(c) > w.now + 10);
	for (unsigned int found = 0, n; found < ORPHANS; found += n) {
		time_goes(&w, 100);
		n = adopts(c);
		assert_in_range(n, 1, ORPHANS / 2);
		assert_int_equal(orphans(c), ORPHANS - found - n);
	}
	time_goes(&w, 100);
	assert_int_equal(adopts(c), 0);
	core_free(c);
}

/* What was refused by the owner is an error to the clients that wait for it */
static void test_is_refused(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	uint8_t buf[256];
	struct writer p;

	(void)state;
	core_call(c, 1, 5, &call);
	core_call(c, 2, 6, &call);
	assert_int_equal(w.errors, 0);
	p = peer_packet(buf, sizeof(buf), PACKET_REFUSED, core_generation(c), 1);
	writer_u32(&p, call.db_id);
	writer_block(&p, call.key.p, call.key.len);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	assert_int_equal(w.errors, 2);
	assert_int_equal(w.replies, 0);
	assert_int_equal(c->records->keys.n, 0);
	core_call(c, 1, 7, &call); /* and can be asked for again */
	assert_int_equal(w.errors, 2);
	assert_int_equal(c->records->keys.n, 1);
	core_free(c);
}

/* A record that came and cannot be taken in is nobody's: this node may not go on */
static void test_grant_without_lock(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");

	(void)state;
	w.is_broken = true;
	record_comes(c, &call);
	assert_int_equal(w.retired, 1);
	core_free(c);
}

/* A writer's call creates the record of the next database, too; a reader's does not */
static void test_prefetch(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_call call = call_of(c, "k");
	struct core_db_info next;

	(void)state;
	core_attach(c, "b.tdb", 0);
	deliver(&w);
	assert_int_equal(core_db_info(c, 1, &next), 0);
	core_prefetch(c, call.db_id, next.db_id);
	core_call(c, 1, 1, &call);
	assert_non_null(location_known(c, next.db_id, call.key));
	w.has_record = false;
	call = call_of(c, "listed");
	call.callid = CALL_FETCH;
	core_call(c, 1, 2, &call);
	assert_null(location_known(c, next.db_id, call.key));
	assert_int_equal(w.replies, 2);
	assert_int_equal(c->records->keys.n, 0);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_prefetch),
		cmocka_unit_test(test_alone),
		cmocka_unit_test(test_no_leader_without_quorum),
		cmocka_unit_test(test_durations_follow_quorum),
		cmocka_unit_test(test_no_accept_without_quorum),
		cmocka_unit_test(test_no_commit_without_quorum),
		cmocka_unit_test(test_busy_chain),
		cmocka_unit_test(test_bad_calls),
		cmocka_unit_test(test_messages),
		cmocka_unit_test(test_refuses),
		cmocka_unit_test(test_no_room_for_new),
		cmocka_unit_test(test_lends),
		cmocka_unit_test(test_orphans),
		cmocka_unit_test(test_is_refused),
		cmocka_unit_test(test_grant_without_lock),
	};

	return cmocka_run_group_tests_name("core", tests, NULL, NULL);
}
