/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_guards.c: input that is out of place or beyond a limit changes nothing, and overflows nothing */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_peer.h"
#include "daemon/core/records/vacuum.h"
#include "lib/jenkins.h"
#include "tests/unit/host_order.h"

#define NAME   slice_of("key", 3)
#define A_ID   jenkins_db_id("a.tdb")
#define PEER   pnn_of(1)
#define NOBODY pnn_of(CORE_MAX_NODES)
#define CASES  (sizeof(cases) / sizeof(cases[0]))

static struct world w;
static struct core *c;

static int setup(void **state)
{
	(void)state;
	c = node_with_peer(&w);
	(void)peer_count_received(c, 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	core_free(c);
	return w.retired != 0;
}

static void test_stray_packets(void **state)
{
	const struct packet cases[] = {
		{ .type = PACKET_FORWARD, .orig = NOBODY.v },
		{ .type = PACKET_LOCATION, .dmaster = NOBODY, .rsn = 30 },
		{ .type = PACKET_UNCOPY },
		{ .type = PACKET_ERASE, .n = VACUUM_SLICE + 1 },
		{ .type = PACKET_DRAIN, .ticket = 0 },
		{ .type = PACKET_RAISE, .rsn = 1 },
		{ .type = PACKET_RAISED },
	};
	const unsigned int tables = w.saved.writes;
	uint8_t out[256];

	(void)state;
	w.has_record = true;
	w.header = (struct record_header){ .rsn = 20, .dmaster = PEER, .flags = RECORD_IS_COPY };
	for (size_t i = 0; i < CASES; i++) {
		assert_int_equal(peer_say(c, cases[i]), CORE_TAKEN);
		assert_int_equal(peer_output(c, out, sizeof(out)), 0);
		assert_int_equal(w.header.flags, RECORD_IS_COPY);
		assert_null(location_known(c, A_ID, NAME));
		assert_int_equal(w.saved.writes, tables);
	}
}

/* Each is whole up to a list, whose first entry is missing or names no member */
static void test_multicasts_with_bad_lists(void **state)
{
	static const struct {
		uint8_t type, bytes[24];
		size_t len;
	} cases[] = {
		{ MCAST_LINKS, { [1 + LOW_U32] = 1, [5 + LOW_U32] = 7 }, 9 },
		{ MCAST_FLOORS, { [12 + LOW_U32] = 1 }, 16 },
		{ MCAST_HISTORY, { [8 + LOW_U32] = 1 }, 12 },
	};

	(void)state;
	core_membership(c, both, 2, ring);
	for (size_t i = 0; i < CASES; i++) {
		struct cursor s = cursor_of(cases[i].bytes, cases[i].len);

		assert_int_equal(
		    parts_mcast(cases[i].type)->read(c, view_member(c, PEER), cases[i].type, &s),
		    -EBADMSG);
	}
}

static void test_long_texts_are_cut(void **state)
{
	const struct incarnation peer = { PEER, PEER_BOOT };
	char text[2000] = "";

	(void)state;
	memset(text, 'x', sizeof(text) - 1);
	core_node_named(c, pnn_of(5), "node6");
	core_node_named(c, pnn_of(5), text);
	core_node_named(c, NOBODY, "nobody");
	assert_string_equal(core_node_name(c, pnn_of(5)), "node6");
	assert_string_equal(core_node_name(c, NOBODY), "");
	core_membership(c, both, 1, ring);
	deliver(&w);
	core_fence_failed(c, peer, text);
	assert_int_equal(strlen(departed_find(c, peer)->result),
			 sizeof(departed_find(c, peer)->result) - 1);
	core_topology(c, REASON_TOPOLOGY, text);
	assert_int_equal(strlen(c->membership->topology_text),
			 sizeof(c->membership->topology_text) - 1);
}

static void test_many_nodes_are_counted(void **state)
{
	struct node_set nodes = { 0 };
	char text[128];

	(void)state;
	for (uint32_t i = 10; i < 16; i++) {
		node_set_add(&nodes, pnn_of(i));
		core_node_listed(c, pnn_of(i), true);
	}
	awaited_nodes(c, &nodes, text, sizeof(text));
	assert_string_equal(text,
			    "pnn 10 (off), pnn 11 (off), pnn 12 (off), pnn 13 (off) and 2 more");
}

static void test_the_oldest_fact_makes_way(void **state)
{
	(void)state;
	for (uint64_t i = 0; i <= FACT_COUNT; i++)
		core_revoked(c, (struct incarnation){ pnn_of(2), 100 + i });
	core_revoked(c, (struct incarnation){ NOBODY, 1 });
	core_revoked(c, c->config.self); /* only a fencing ends a running engine */
	for (uint64_t i = 0; i <= FACT_COUNT; i++)
		assert_int_equal(fact_known(c, (struct incarnation){ pnn_of(2), 100 + i }), i > 0);
}

static void test_group_without_this_node(void **state)
{
	const struct core_member others[] = { both[1], { NOBODY, 3 } };
	const unsigned int multicasts = w.multicasts;

	(void)state;
	core_membership(c, others, 2, ring);
	assert_int_equal(c->view->n, 0);
	assert_int_equal(w.multicasts, multicasts);
}

static void test_accept_of_another_plan(void **state)
{
	const uint32_t generation = core_generation(c);
	struct states s;

	(void)state;
	core_free(c);
	c = node_alone(&w);
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	plan_in(&w, 1);
	view_accepted(c, view_member(c, PEER), generation + 1);
	assert_false(core_node_is_active(c, PEER));
	view_accepted(c, view_member(c, PEER), generation);
	assert_true(core_node_is_active(c, PEER));
}

/* This node would hold back all packets behind the first one for that database */
static void test_no_space_for_a_database_of_the_peer(void **state)
{
	static struct states with, without;

	(void)state;
	for (int has_it = 1; has_it >= 0; has_it--) {
		core_free(c);
		c = node_alone(&w);
		if (has_it)
			assert_int_equal(db_learn(c, "b.tdb", 0), 0);
		core_membership(c, both, 2, ring);
		states_of(has_it ? &with : &without, &w, REASON_NONE);
	}
	w.is_full = true;
	core_multicast(c, pnn_of(0), 1, slice_of(without.mine, without.len));
	core_multicast(c, PEER, 9, slice_of(with.theirs, with.len));
	assert_int_equal(w.retired--, 1);
	assert_int_not_equal(w.sent[0], MCAST_ACTIVATE);
}

static void test_bad_arguments(void **state)
{
	struct core_config config = c->config;

	(void)state;
	config.self.boot_id = 0;
	assert_null(core_new(&config, c->ops, &w));
	core_free(NULL);
	assert_int_equal(core_forward(c, PEER, slice_of("", CORE_MAX_RECORD + 1)), -EMSGSIZE);
	assert_int_equal(core_floors_found(c, NAME), -EBADMSG);
	assert_null(core_db_times(c, A_ID + 1));
	assert_false(core_db_by_id(c, A_ID + 1, &(struct core_db_info){ 0 }));
	core_node_kept_off(c, NOBODY, true);
	assert_int_equal(c->membership->kept_off.n, 0);
}

/* More calls than there are spare waiters, for a key that is longer than the spare keystates hold */
static void test_many_calls_for_a_long_key(void **state)
{
	static const uint8_t key[200];
	const struct core_call call = { A_ID, 0, CALL_NULL, false, slice_of(key, sizeof(key)) };

	(void)state;
	for (uint32_t i = 0; i < 300; i++)
		core_call(c, 1, i, &call);
	assert_int_equal(w.replies, 0);
	peer_say(c, (struct packet){ .type = PACKET_GRANT, .rsn = 5, .key = call.key });
	assert_int_equal(w.replies, 300);
}

static void test_message_to_the_active(void **state)
{
	(void)state;
	core_register(c, 1, 7);
	core_message(c, CORE_BROADCAST_ACTIVE, 7, NAME);
	assert_int_equal(w.messages, 1);
	assert_int_equal(peer_count_received(c, PACKET_MESSAGE), 1);
}

static void test_truncated_state(void **state)
{
	static struct states s;

	(void)state;
	core_revoked(c, (struct incarnation){ pnn_of(2), 100 }); /* so that it has a fact */
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	for (size_t len = 0; len <= s.len; len++) {
		core_multicast(c, PEER, 9, slice_of(s.theirs, len));
		assert_int_equal(view_member(c, PEER)->has_state, len == s.len);
	}
}

/* Each entry has a database's id first, and no past */
static int history_in(uint32_t n, uint32_t db_id)
{
	static uint8_t buf[12 + 29 * CORE_MAX_DBS];
	struct writer m = writer_of(buf, sizeof(buf));
	struct cursor s = cursor_of(buf, 12 + 29 * (size_t)n);

	writer_u64(&m, 1);
	writer_u32(&m, n);
	writer_u32(&m, db_id);
	return parts_mcast(MCAST_HISTORY)->read(c, view_member(c, PEER), MCAST_HISTORY, &s);
}

static void test_history_in_parts(void **state)
{
	(void)state;
	core_membership(c, both, 2, ring);
	assert_int_equal(history_in(1, 7), 0);
	assert_int_equal(history_in(CORE_MAX_DBS - 1, 8), 0);
	assert_int_equal(history_in(1, 9), -EBADMSG);
	assert_int_equal(view_member(c, PEER)->pasts[0].db_id, 7);
	assert_int_equal(view_member(c, PEER)->pasts[1].db_id, 8);
}

/* The first plan that is delivered is a promise */
static void test_second_plan(void **state)
{
	(void)state;
	core_free(c);
	c = node_joining(&w);
	plan_in(&w, 1);
	peer_keeps_out(c, REASON_TOPOLOGY);
	assert_true(view_member(c, c->self)->is_planned);
	assert_int_not_equal(c->view->plan_generation, PEER_GENERATION);
}

/* An old engine may still be in the group beside its successor. All members have to name that group alike. */
static void test_two_engines_of_one_node(void **state)
{
	const struct core_member a[] = { both[0], both[1], { PEER, 10 } },
				 b[] = { a[2], a[1], a[0] };
	uint64_t group;

	(void)state;
	core_membership(c, a, 3, ring);
	group = c->view->group;
	core_membership(c, b, 3, ring);
	assert_int_equal(c->view->group, group);
}

static void test_no_eviction_without_a_readable_state(void **state)
{
	(void)state;
	core_membership(c, both, 2, ring);
	view_member(c, PEER)->active_generation = core_generation(c);
	assert_false(known_is_evicted(c, view_member(c, PEER)));
}

static uint8_t long_body[4 << 20];

static int get_long(void *world, uint32_t db_id, struct slice key, struct record_header *h,
		    struct slice *body)
{
	(void)world, (void)db_id, (void)key;
	*h = w.header;
	*body = slice_of(long_body, sizeof(long_body));
	return 0;
}

static void reply_is_long(void *world, uint64_t client, uint32_t reqid, struct slice data)
{
	(void)world, (void)client, (void)reqid;
	assert_int_equal(data.len, RECORD_HEADER_SIZE + sizeof(long_body));
	assert_memory_equal(data.p + RECORD_HEADER_SIZE, long_body, sizeof(long_body));
	w.replies++;
}

static void test_long_record_with_its_header(void **state)
{
	static struct core_ops ops;

	(void)state;
	ops = *c->ops;
	ops.get = get_long;
	ops.call_reply = reply_is_long;
	c->ops = &ops;
	assert_true(c->scratch_size < sizeof(long_body));
	long_body[sizeof(long_body) - 1] = 1;
	core_call(c, 1, 1, &(struct core_call){ A_ID, 0, CALL_FETCH_WITH_HEADER, false, NAME });
	assert_int_equal(w.replies, 1);
}

static void forward_again(void *world, struct pnn from, struct slice data)
{
	const unsigned int n = ++w.messages;

	(void)world;
	if (n < 3)
		assert_int_equal(core_forward(c, from, data), 0);
	assert_int_equal(w.messages, n);
}

/* The engine answers a forwarded control while it gets it */
static void test_own_packets_do_not_nest(void **state)
{
	static struct core_ops ops;

	(void)state;
	ops = *c->ops;
	ops.forwarded = forward_again;
	c->ops = &ops;
	assert_int_equal(core_forward(c, c->self, NAME), 0);
	assert_int_equal(w.messages, 3);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_stray_packets),
		TEST(test_multicasts_with_bad_lists),
		TEST(test_long_texts_are_cut),
		TEST(test_many_nodes_are_counted),
		TEST(test_the_oldest_fact_makes_way),
		TEST(test_group_without_this_node),
		TEST(test_accept_of_another_plan),
		TEST(test_no_space_for_a_database_of_the_peer),
		TEST(test_bad_arguments),
		TEST(test_many_calls_for_a_long_key),
		TEST(test_message_to_the_active),
		TEST(test_truncated_state),
		TEST(test_history_in_parts),
		TEST(test_second_plan),
		TEST(test_two_engines_of_one_node),
		TEST(test_no_eviction_without_a_readable_state),
		TEST(test_long_record_with_its_header),
		TEST(test_own_packets_do_not_nest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
