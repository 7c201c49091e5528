/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_wipe.c: wiping at one node, against a peer that is played by hand. Whole clusters are the simulator's work. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "core_peer.h"
#include "lib/jenkins.h"

static uint32_t a_id(void)
{
	return jenkins_db_id("a.tdb");
}

static struct core *node_with_peer_recovered(struct world *w)
{
	struct core *c = node_with_peer(w);

	core_sweep_end(c, a_id(), core_generation(c));
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_DONE }), CORE_TAKEN);
	return c;
}

/* node1 asks, freezes its file, and says so */
static void wipe_frozen(struct world *w)
{
	assert_int_equal(core_wipe(w->core, a_id()), -EINPROGRESS);
	assert_int_equal(w->sent[0], MCAST_WIPE);
	deliver(w);
	core_db_frozen(w->core, a_id());
	assert_int_equal(w->sent[0], MCAST_WIPE_VOTE);
	deliver(w);
	assert_int_equal(w->sent[0], MCAST_STATE);
}

static void test_wipe(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	uint32_t generation;

	(void)state;
	assert_int_equal(core_wipe(c, 1), -ENOENT);
	assert_int_equal(core_wipe(c, a_id()), -EINPROGRESS);
	deliver(&w);
	assert_int_equal(w.freezes, 1);
	assert_true(core_deadline_ms(c) <= w.now + 3000);
	w.now += 3000; /* a client keeps a lock */
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_WIPE_VOTE);
	core_db_frozen(c, a_id()); /* too late */
	deliver(&w);
	assert_int_equal(w.thaws, 1);
	assert_int_equal(w.wipe_status, -EBUSY);

	/* done with the next generation, told when all have reported */
	generation = core_generation(c);
	wipe_frozen(&w);
	deliver(&w);
	assert_int_equal(w.wipes, 0);
	plan_in(&w, 1);
	assert_true(core_generation(c) > generation);
	assert_int_equal(w.wipes, 1);
	assert_int_equal(w.thaws, 2);
	assert_int_equal(w.wipes_ended, 1);
	assert_int_equal(core_wipe(c, a_id()), -EAGAIN);
	core_sweep_end(c, a_id(), core_generation(c));
	assert_int_equal(w.wipes_ended, 2);
	assert_int_equal(w.wipe_status, 0);

	/* what was promised is done with whatever generation comes */
	wipe_frozen(&w);
	deliver(&w);
	deliver(&w); /* the plan */
	core_floors_saved(c, 0);
	core_membership(c, both, 1, ring);
	assert_int_equal(w.thaws, 2);
	deliver(&w);
	plan_in(&w, 1);
	assert_int_equal(w.wipes, 2);
	core_free(c);
}

/* A member that does not know of it, and one that was active and has not heard that all are frozen */
static void test_wipe_with_peer(void **state)
{
	struct world w;
	struct core *c = node_with_peer_recovered(&w);

	(void)state;
	assert_int_equal(core_wipe(c, a_id()), -EINPROGRESS);
	deliver(&w);
	core_db_frozen(c, a_id());
	deliver(&w);
	assert_int_equal(w.wipes_ended, 0); /* node2 has not voted */
	core_membership(c, both, 2, ring);
	assert_int_equal(w.wipe_status, -EAGAIN);
	assert_int_equal(w.thaws, 1);
	assert_int_equal(w.wipes, 0);
	core_free(c);
}

/* node2 asks for a wipe, always as its question 1, or votes on that */
static void wipe_in(struct core *c, enum mcast_type type, bool is_yes)
{
	uint8_t buf[64];
	struct writer m = writer_of(buf, sizeof(buf));

	writer_u8(&m, (uint8_t)type);
	writer_u32(&m, c->view->plan_generation);
	writer_u32(&m, a_id());
	if (type == MCAST_WIPE_VOTE)
		writer_u32(&m, 1);
	writer_u64(&m, 1);
	writer_u8(&m, is_yes);
	writer_text(&m, "");
	core_multicast(c, pnn_of(1), 9, slice_of(m.p, m.len));
}

/* A peer that repeated the number of its question had the vote on the first one counted for the second. All seemed
 * frozen while this node was still freezing, which ended the engine. */
static void test_wipe_number_repeated(void **state)
{
	struct world w;
	struct core *c = node_with_peer_recovered(&w);

	(void)state;
	wipe_in(c, MCAST_WIPE, false);
	core_db_frozen(c, a_id());
	assert_int_equal(w.sent[0], MCAST_WIPE_VOTE);
	wipe_in(c, MCAST_WIPE_VOTE, false);
	wipe_in(c, MCAST_WIPE, false);
	assert_int_equal(w.freezes, 2);
	deliver(&w);
	wipe_in(c, MCAST_WIPE_VOTE, true);
	assert_int_equal(db_get(c, a_id())->wipe.fsm.state, WIPE_FREEZING);
	core_db_frozen(c, a_id());
	deliver(&w);
	assert_int_equal(db_get(c, a_id())->wipe.fsm.state, WIPE_FROZEN);
	core_free(c);
}

/* The other nodes have emptied theirs, so its records must not be served again */
static void test_wipe_fails(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
	deliver(&w);
	assert_int_equal(core_wipe(c, jenkins_db_id("p.tdb")), -EINVAL);
	assert_int_equal(core_detach(c, jenkins_db_id("p.tdb")), -EINVAL);
	wipe_frozen(&w);
	deliver(&w);
	w.is_broken = true;
	plan_in(&w, 1);
	assert_int_equal(w.retired, 1);
	assert_int_equal(w.thaws, 0);
	assert_int_equal(w.wipes_ended, 0);
	core_free(c);
}

/* The last vote has reached this node. If node2 has missed it, its clients write again, and no node may wipe. */
static void test_wipe_needs_all_states(void **state)
{
	enum { KNOWS, HAS_MISSED, LACKS_DATABASE, HOW_COUNT };
	static struct states s;

	(void)state;
	for (int how = 0; how < HOW_COUNT; how++) {
		struct world w;
		struct core *c = node_with_peer_recovered(&w);
		struct member *peer;

		wipe_in(c, MCAST_WIPE, false);
		core_db_frozen(c, a_id());
		deliver(&w);
		wipe_in(c, MCAST_WIPE_VOTE, true);
		states_of(&s, &w, REASON_NONE);
		core_multicast(c, pnn_of(1), 9, slice_of(s.theirs, s.len));
		peer = view_member(c, pnn_of(1));
		peer->active_generation = core_generation(c);
		peer->dbs[0].is_wiping = how != HAS_MISSED;
		peer->dbs_n = how != LACKS_DATABASE;
		deliver(&w);
		assert_int_equal(w.thaws, how != KNOWS);
		plan_in(&w, 1);
		core_multicast(c, pnn_of(1), 9, slice_of(w.sent, w.sent_len));
		assert_true(c->is_recovering);
		assert_int_equal(w.wipes, how == KNOWS);
		assert_int_equal(w.thaws, 1);
		core_free(c);
	}
}

/* It has no records and no vote, but the next view waits for its STATE. No question counts before the plan does. */
static void test_kept_out_node_follows(void **state)
{
	struct world w;
	struct core *c = node_joining(&w);
	unsigned int multicasts = w.multicasts;

	(void)state;
	peer_keeps_out(c, REASON_TOPOLOGY);
	wipe_in(c, MCAST_WIPE, false);
	assert_int_equal(db_get(c, a_id())->wipe.fsm.state, WIPE_NONE);
	peer_accepts(c);
	wipe_in(c, MCAST_WIPE, false);
	assert_int_equal(w.multicasts, multicasts);
	wipe_in(c, MCAST_WIPE_VOTE, true);
	assert_int_equal(w.sent[0], MCAST_STATE);
	assert_false(wipe_is_told(db_get(c, a_id())));
	assert_int_equal(w.freezes + w.thaws + w.wipes, 0);
	core_free(c);
}

/* It would not follow into the next view, and the files would stay frozen */
static void test_no_wipe_beside_another_version(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	peer_joins(&w, REASON_TOPOLOGY);
	core_sweep_end(c, a_id(), core_generation(c));
	assert_int_equal(core_wipe(c, a_id()), -EINPROGRESS);
	view_member(c, pnn_of(1))->is_compatible = false;
	assert_int_equal(core_wipe(c, a_id()), -EOPNOTSUPP);
	core_free(c);
}

static void test_wipe_of_an_unknown_database(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	ballot_ask(c, MCAST_WIPE, a_id() + 1, 1);
	deliver(&w);
	assert_int_equal(w.wipe_status, -ENOENT);
	assert_int_equal(w.freezes, 0);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_wipe),
		cmocka_unit_test(test_wipe_with_peer),
		cmocka_unit_test(test_wipe_number_repeated),
		cmocka_unit_test(test_wipe_fails),
		cmocka_unit_test(test_wipe_needs_all_states),
		cmocka_unit_test(test_kept_out_node_follows),
		cmocka_unit_test(test_no_wipe_beside_another_version),
		cmocka_unit_test(test_wipe_of_an_unknown_database),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
