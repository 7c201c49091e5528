/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_core_lock.c: the recovery lock: who has to have it, and what is done without it */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_peer.h"
#include "tests/unit/host_order.h"

/* A leader that cannot take the lock, told behind a plan: what was promised stays so */
static void test_lock_fails_late(void **state)
{
	uint8_t failed[13] = { MCAST_LOCK_FAILED };
	struct states s;
	struct world w;
	struct core *c = node_alone(&w);
	uint32_t generation, why = REASON_LOCK_HUNG;

	(void)state;
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	memcpy(failed + 1, w.sent + 1, 8); /* of this view */
	memcpy(failed + 9, &why, sizeof(why));
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len));
	generation = w.persist_generation;
	assert_int_equal(c->view->plan_generation, generation);
	core_multicast(c, pnn_of(1), 9, slice_of(failed, sizeof(failed)));
	assert_int_equal(c->membership->generation, generation);
	assert_int_equal(w.persist_generation, generation);
	core_free(c);
}

/* A leader that has told so behind its plan leads. Where nobody is fenced it has to get the lock in
 * time. */
static void test_lock_never_comes(void **state)
{
	struct core_member self = { .pnn = { 0 }, .pid = 2 };
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	core_membership(c, &self, 1, ring);
	core_multicast(c, pnn_of(0), 2, slice_of(w.sent, w.sent_len)); /* STATE */
	c->config.has_lock = true;				       /* since it planned */
	c->view->is_lock_failed_sent = true;
	c->membership->reclock.since_ms = w.now;
	plan_in(&w, 2);
	assert_true(c->is_active);
	assert_int_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
	for (int i = 0; i < 100; i++) {
		w.now += 100;
		core_tick(c);
		assert_int_not_equal(w.sent[0], MCAST_RESTART);
	}
	assert_int_equal(c->membership->gate[CORE_GATE_LOCK].reason, REASON_LOCK_HUNG);
	c->config.allow_unfenced = true;
	for (int i = 0; i < 100 && w.sent[0] != MCAST_RESTART; i++) {
		assert_true(c->is_active);
		w.now += 100;
		core_tick(c);
	}
	assert_int_equal(w.sent[0], MCAST_RESTART);
	core_free(c);
}

/* Somebody else has the lock where nothing goes on without it: that is one wait for one thing,
 * however often all begin again */
static void test_lock_is_busy(void **state)
{
	static const struct core_reclock_id none = { 0 };
	struct core_member self = { .pnn = { 0 }, .pid = 2 };
	uint64_t since_ms = 0;
	uint32_t changes = 0;
	uint64_t views;
	struct core_status status;
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.has_lock = c->config.allow_unfenced = true;
	core_membership(c, &self, 1, ring);
	views = c->count.views;
	for (int i = 0; i < 400; i++) {
		uint8_t sent[sizeof(w.sent)];
		size_t len = w.sent_len;

		memcpy(sent, w.sent, len);
		w.sent_len = 0;
		if (len > 0)
			core_multicast(c, pnn_of(0), 2, slice_of(sent, len));
		if (c->membership->reclock.asked_n > 0)
			core_reclock_result(c, CORE_RECLOCK_REFUSED, none, "");
		w.now += 100;
		core_tick(c);
		core_status(c, &status);
		if (i < SETTLE_MS / 100)
			continue;
		assert_false(status.is_active);
		assert_int_equal(status.reason, REASON_LOCK_BUSY);
		changes += status.since_ms != since_ms;
		since_ms = status.since_ms;
	}
	assert_true(c->count.views > views + 2);
	assert_int_equal(changes, 1);
	core_free(c);
}

/* What a leader took in a view that was never active is free when the next one begins: another may lead that,
 * and joiners are to be refused by its lock */
static void test_lock_of_a_past_view(void **state)
{
	const struct core_reclock_id id = { .ino = 1 };
	struct world w;
	struct core *c = node_new(&w, 1);

	(void)state;
	c->config.has_lock = true;
	c->config.lock_timeout_ms = 1000;
	core_quorum(c, true, ring, two_nodes, 1);
	core_membership(c, both, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
	assert_int_equal(c->membership->reclock.asked_n, 1);
	core_reclock_result(c, CORE_RECLOCK_HELD, id, "");
	assert_int_not_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
	core_membership(c, both, 2, ring);
	assert_int_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
	core_free(c);
}

/* The lock's file hangs over many views: the one that counts is tried when there is room */
static void test_lock_hangs_long(void **state)
{
	const struct core_reclock_id none = { 0 };
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.has_lock = true;
	for (uint64_t i = 0; i < 8; i++)
		gate_reclock_probe(c, i + 1, pnn_of(1));
	gate_reclock_probe(c, c->view->digest, pnn_of(1));
	assert_int_equal(w.probes, 8);
	core_reclock_result(c, CORE_RECLOCK_REFUSED, none, "");
	assert_int_equal(w.probes, 9);
	core_reclock_result(c, CORE_RECLOCK_REFUSED, none, "");
	assert_int_equal(w.probes, 9);
	core_free(c);
}

/* node2 leads, and keeps this node out, whose lock's server is down. That costs no view until the server is back. */
static void test_server_comes_back(void **state)
{
	static const struct core_reclock_id none = { 0 };
	struct states s;
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.has_lock = true;
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	core_reclock_result(c, CORE_RECLOCK_DOWN, none, "no server");
	c->view->candidate = c->active.leader = pnn_of(1);
	c->view->is_plan_active = true;
	view_member(c, pnn_of(0))->kept_out = REASON_LOCK_HUNG;
	for (unsigned int tries = 1; tries <= 3; tries++) {
		core_tick(c);
		assert_int_equal(w.probes, tries);
		core_reclock_result(c, CORE_RECLOCK_DOWN, none, "no server");
		assert_int_not_equal(w.sent[0], MCAST_RESTART);
		assert_int_equal(reclock_deadline(c), w.now + 1000);
		w.now += 1000;
	}
	core_tick(c);
	core_reclock_result(c, CORE_RECLOCK_REFUSED, none, "");
	assert_int_equal(w.sent[0], MCAST_RESTART);
	assert_int_equal(reclock_deadline(c), UINT64_MAX);

	c->view->has_asked_again = false; /* that round was in vain */
	w.now = reclock_deadline(c);
	core_tick(c);
	core_reclock_result(c, CORE_RECLOCK_DOWN, none, "no server");
	assert_int_equal(reclock_deadline(c), w.now + 2000);
	core_free(c);
}

/* node2 leads a view in which this node joins, and has asked nothing yet */
static struct core *joiner_of_node2(struct world *w)
{
	struct core *c = node_alone(w);
	struct states s;

	c->config.has_lock = true;
	core_membership(c, both, 2, ring);
	states_of(&s, w, REASON_NONE);
	states_in(c, &s);
	c->view->candidate = c->active.leader = pnn_of(1);
	core_reclock_result(c, CORE_RECLOCK_REFUSED, (struct core_reclock_id){ 0 }, "");
	return c;
}

/* The backend gives up after lock_timeout, as the leader does. A late TRIED would begin a view, and so for ever. */
static void test_server_is_silent(void **state)
{
	static const struct core_reclock_id none = { 0 };
	struct world w;
	struct core *c = joiner_of_node2(&w);
	unsigned int multicasts = w.multicasts;

	(void)state;
	gate_reclock_probe(c, c->view->digest, pnn_of(1));
	c->view->is_plan_active = true;
	view_member(c, pnn_of(0))->kept_out = REASON_ADMISSION_NO_ANSWER;
	for (unsigned int tries = 2; tries <= 3; tries++) {
		w.now += c->config.lock_timeout_ms;
		core_reclock_result(c, CORE_RECLOCK_TIMEOUT, none, "no server");
		assert_int_equal(w.multicasts, multicasts);
		w.now += 1000;
		core_tick(c);
		assert_int_equal(w.probes, tries);
	}
	core_reclock_result(c, CORE_RECLOCK_REFUSED, none, "");
	assert_int_equal(w.sent[0], MCAST_RESTART);
	core_free(c);
}

/* A probe that ends with the helper is asked again for the leader that wanted it. Another one may not hold the lock
 * yet, so that the joiner would get it, and be kept out for good. */
static void test_helper_ends_in_a_probe(void **state)
{
	struct world w;
	struct core *c = joiner_of_node2(&w);

	(void)state;
	gate_reclock_probe(c, c->view->digest + 1, pnn_of(1)); /* in an earlier view */
	core_reclock_lost(c, "killed");
	assert_int_equal(w.probes, 1);

	gate_reclock_probe(c, c->view->digest, pnn_of(2)); /* for a leader that has failed since */
	core_reclock_lost(c, "killed");
	assert_int_equal(w.probes, 3);
	assert_int_equal(c->membership->reclock.asked[0].holder.v, 2);
	core_free(c);
}

static void two_joiners_in(struct world *w)
{
	const struct core_member three[] = { both[0], both[1], { .pnn = { 2 }, .pid = 9 } };
	struct states s;

	w->core->config.has_lock = true;
	core_membership(w->core, three, 3, ring);
	states_of(&s, w, REASON_NONE);
	states_only_in(w->core, &s);
	core_multicast(w->core, pnn_of(2), 9, slice_of(s.theirs, s.len));
	links_in(w->core);
}

static void tried_in(struct world *w, uint32_t pnn, enum reason result)
{
	mcast_send_tried(w->core, w->core->view->digest, pnn_of(0), result, 0);
	core_multicast(w->core, pnn_of(pnn), 9, slice_of(w->sent, w->sent_len));
}

/* Two joiners share a wrong lock that has no shared mode: one gets it, and so the other is refused */
static void test_refused_by_a_joiner(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	two_joiners_in(&w);
	assert_false(admission_is_over(c));
	tried_in(&w, 1, REASON_LOCK_NOT_SHARED);
	tried_in(&w, 2, REASON_NONE);
	assert_false(admission_is_over(c));
	assert_int_equal(w.sent[0], MCAST_HELD);
	tried_in(&w, 1, REASON_NONE);
	tried_in(&w, 2, REASON_LOCK_NOT_SHARED);
	assert_true(admission_is_over(c));
	assert_int_equal(view_member(c, pnn_of(1))->kept_out, REASON_LOCK_NOT_SHARED);
	assert_int_equal(view_member(c, pnn_of(2))->kept_out, REASON_LOCK_NOT_SHARED);
	core_free(c);
}

/* The only active member has checked that it holds the lock, and another node wants to join */
static struct core *leader_with_joiner(struct world *w)
{
	struct core *c = node_alone(w);
	struct states s;

	c->config.has_lock = true;
	core_membership(c, both, 2, ring);
	states_of(&s, w, REASON_NONE);
	states_in(c, &s);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	return c;
}

/* The check of the only active member hangs, and a joiner has got the lock. It must not lead and let itself in. Nor is
 * it banned, for the leader may have lost the lock: it is asked again when the check answers. */
static void test_check_hangs_beside_a_joiner(void **state)
{
	struct world w;
	struct core *c = leader_with_joiner(&w);

	(void)state;
	tried_in(&w, 1, REASON_LOCK_NOT_SHARED);
	w.now += c->config.lock_timeout_ms;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	assert_int_equal(view_member(c, pnn_of(1))->kept_out, REASON_LOCK_BUSY);
	plan_in(&w, both[0].pid);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	assert_int_equal(w.sent[0], MCAST_RESTART);
	core_free(c);
}

/* The same with a second active member, which can find out who is right */
static void test_check_hangs_and_another_leads(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	two_joiners_in(&w);
	view_member(c, pnn_of(1))->is_joiner = false;
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	tried_in(&w, 2, REASON_LOCK_NOT_SHARED);
	w.now += c->config.lock_timeout_ms;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_LOCK_FAILED);
	core_free(c);
}

/* The leader's try hangs, and another member gets its turn. If it succeeds after all, that one needs the lock. */
static void test_taken_too_late(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	two_joiners_in(&w);
	assert_int_equal(c->membership->reclock.asked[0].what, RECLOCK_Q_TRY);
	c->view->candidate = pnn_of(1);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	assert_int_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
	core_free(c);
}

/* A lock that has been busy for long is so for every node: no other active member gets a turn to wait for it */
static void test_busy_lock_is_not_passed_on(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	two_joiners_in(&w);
	view_member(c, pnn_of(1))->is_joiner = false;
	c->membership->reclock.failure = REASON_LOCK_BUSY;
	core_reclock_result(c, CORE_RECLOCK_REFUSED, (struct core_reclock_id){ 0 }, "");
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	assert_int_equal(view_member(c, pnn_of(2))->kept_out, REASON_LOCK_BUSY);
	core_free(c);
}

/* Of two active nodes it leads, holds the lock, and has just asked whether it still does */
static struct core *leader_that_checks(struct world *w)
{
	struct core *c = node_with_peer(w);

	c->config.has_lock = true;
	core_tick(c);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	w->now += 1000;
	core_tick(c);
	assert_int_equal(c->membership->reclock.asked_n, 1);
	return c;
}

/* Also with allow_unfenced, where no node is missing */
static void test_steps_down_in_time(void **state)
{
	(void)state;
	for (int is_unfenced = 0; is_unfenced < 2; is_unfenced++) {
		struct world w;
		struct core *c = leader_that_checks(&w);

		c->config.allow_unfenced = is_unfenced;
		c->config.nodes = 2;
		w.now += c->config.peer_timeout_ms - 1; /* corosync may be about to report a loss */
		core_tick(c);
		assert_int_not_equal(w.sent[0], MCAST_RESTART);
		w.now = reclock_deadline(c);
		core_tick(c);
		assert_int_equal(w.sent[0], MCAST_RESTART);
		/* The late answer is older than the release */
		core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
		assert_int_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
		assert_int_equal(reason_of(c), REASON_NONE);
		core_free(c);
	}
}

/* Two joiners share another lock than the only active node. It makes way, unless its commits would be lost. */
static void test_odd_leader_leaves(void **state)
{
	(void)state;
	for (unsigned int is_elsewhere = 0; is_elsewhere < 2; is_elsewhere++) {
		struct world w;
		struct core *c = node_alone(&w);

		w.content = (struct core_content){ .generation = 1, .tag = 1, .seq = 5 };
		assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
		deliver(&w);
		two_joiners_in(&w);
		view_member(c, pnn_of(1))->dbs[1].content.seq = 4;
		view_member(c, pnn_of(2))->dbs[1].content.seq = 4 + is_elsewhere;
		core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ .ino = 1 }, "");
		for (uint32_t pnn = 1; pnn <= 2; pnn++) {
			mcast_send_tried(c, c->view->digest, pnn_of(0), REASON_LOCK_NOT_SHARED, 2);
			core_multicast(c, pnn_of(pnn), 9, slice_of(w.sent, w.sent_len));
		}
		core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ .ino = 1 }, "");
		assert_int_equal(w.retired, is_elsewhere);
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, !is_elsewhere);
		core_free(c);
	}
}

/* Without the lock and without fencing, only a majority keeps another part from serving too */
static void test_no_step_down_in_a_minority(void **state)
{
	struct world w;
	struct core *c = leader_that_checks(&w);

	(void)state;
	c->config.allow_unfenced = true;
	c->config.nodes = 4;
	assert_non_null(strstr(core_step_down(c), "majority"));
	assert_int_not_equal(c->membership->reclock.fsm.state, RECLOCK_FREE);
	core_free(c);
}

/* The plan that keeps the joiner out is on its way */
static void test_answer_behind_the_plan(void **state)
{
	struct world w;
	struct core *c = leader_with_joiner(&w);

	(void)state;
	w.now += c->config.lock_timeout_ms;
	core_tick(c);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	assert_int_equal(view_member(c, pnn_of(1))->kept_out, REASON_ADMISSION_NO_ANSWER);
	mcast_send_tried(c, c->view->digest, pnn_of(0), REASON_NONE, 0);
	core_multicast(c, pnn_of(1), 9, slice_of(w.sent, w.sent_len));
	assert_int_equal(w.sent[0], MCAST_RESTART);
	core_free(c);
}

/* No node is active, so none may go on without knowing that the refusals came from this leader's lock */
static void test_check_hangs_in_a_cold_start(void **state)
{
	struct states s;
	struct world w;
	struct core *c = node_new(&w, 2);

	(void)state;
	c->config.has_lock = true;
	c->config.lock_timeout_ms = 1000;
	core_quorum(c, true, ring, two_nodes, 2);
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	tried_in(&w, 1, REASON_NONE);
	assert_int_equal(c->membership->reclock.asked[0].what, RECLOCK_Q_CHECK);
	w.now += c->config.lock_timeout_ms;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_LOCK_FAILED);
	core_free(c);
}

static void test_joiner_without_a_lock_is_not_refused(void **state)
{
	struct world w;
	struct core *c = node_joining(&w);
	struct writer held = mcast_view(c, MCAST_HELD, 16);

	(void)state;
	writer_zero(&held, 16);
	peer_multicast(c, &held);
	assert_int_equal(w.sent[0], MCAST_TRIED);
	assert_int_equal(w.sent[1 + 8 + 4 + LOW_U32], REASON_LOCK_ERROR);
	assert_int_equal(w.probes, 0);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_lock_fails_late),
		cmocka_unit_test(test_lock_never_comes),
		cmocka_unit_test(test_lock_is_busy),
		cmocka_unit_test(test_lock_of_a_past_view),
		cmocka_unit_test(test_lock_hangs_long),
		cmocka_unit_test(test_server_comes_back),
		cmocka_unit_test(test_server_is_silent),
		cmocka_unit_test(test_helper_ends_in_a_probe),
		cmocka_unit_test(test_refused_by_a_joiner),
		cmocka_unit_test(test_check_hangs_beside_a_joiner),
		cmocka_unit_test(test_check_hangs_and_another_leads),
		cmocka_unit_test(test_taken_too_late),
		cmocka_unit_test(test_busy_lock_is_not_passed_on),
		cmocka_unit_test(test_steps_down_in_time),
		cmocka_unit_test(test_odd_leader_leaves),
		cmocka_unit_test(test_no_step_down_in_a_minority),
		cmocka_unit_test(test_answer_behind_the_plan),
		cmocka_unit_test(test_check_hangs_in_a_cold_start),
		cmocka_unit_test(test_joiner_without_a_lock_is_not_refused),
	};

	return cmocka_run_group_tests_name("core_lock", tests, NULL, NULL);
}
