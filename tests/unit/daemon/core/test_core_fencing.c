/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_core_fencing.c: when a node asks for the fencing of another, and when it waits
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "core_world.h"
#include "tests/unit/host_order.h"

/* node2 has departed; is it in the ring? */
static struct core *node_left(struct world *w, bool has_supervisor, bool is_in_ring,
			      bool is_at_once)
{
	struct core *c = node_alone(w);

	c->config.fences_at_once = is_at_once;
	peer_joins(w, REASON_NONE);
	core_supervisor(c, pnn_of(1), has_supervisor, true);
	core_quorum(c, true, ring, two_nodes, is_in_ring ? 2 : 1);
	core_membership(c, both, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w->sent, w->sent_len)); /* our STATE */
	return c;
}

/* Where both halves have quorum, neither goes on without fencing, nor asks for it at once */
static void test_fencing_rules(void **state)
{
	struct world w;
	struct core *c = node_cold(&w);

	(void)state;
	core_fencing_rules(c, true, true, false, 3);
	assert_true(c->config.fences_at_once && c->config.allow_unfenced);
	core_fencing_rules(c, true, true, false, 2); /* a quorum device, or auto_tie_breaker */
	assert_true(!c->config.fences_at_once && c->config.allow_unfenced);
	core_fencing_rules(c, true, true, true, 2);
	assert_true(!c->config.fences_at_once && !c->config.allow_unfenced);
	core_free(c);
}

/* Where nobody is left to retire the databases of a node that lives, nobody is waited for */
static void test_fencing_is_asked_for(void **state)
{
	static const struct {
		bool has_supervisor, is_in_ring, is_at_once;
		uint64_t wait_ms;
	} table[] = {
		{ true, true, true, 10000 },
		{ false, true, true, 100 },
		{ false, true, false, 1000 },
		{ false, false, false, 30000 },
		{ false, false, true, 100 },
		{ true, false, true, 100 }, /* its supervisor is about to be told to be gone */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct world w;
		struct core *c = node_left(&w, table[i].has_supervisor, table[i].is_in_ring,
					   table[i].is_at_once);

		assert_int_equal(wait_for_request(&w), table[i].wait_ms);
		core_free(c);
	}
}

/* A node that has come back is given the time to start */
static void test_fencing_of_who_comes_back(void **state)
{
	struct world w;
	struct core *c = node_left(&w, false, false, false);

	(void)state;
	w.now += 20000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 2);
	assert_int_equal(wait_for_request(&w), 10000);
	core_free(c);
	c = node_left(&w, false, false, false);
	w.now += 29000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 2);
	core_supervisor(c, pnn_of(1), true, true);
	assert_int_equal(wait_for_request(&w), 10000);
	core_free(c);
	/* also when the fencing has failed meanwhile */
	c = node_left(&w, false, false, true);
	assert_int_equal(wait_for_request(&w), 100);
	core_fence_failed(c, (struct incarnation){ { 1 }, PEER_BOOT }, "no answer");
	w.now += 9000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 2);
	assert_int_equal(wait_for_request(&w), 30000);
	core_free(c);
}

/* An engine that has come and never tells its STATE is fenced, as what its supervisor has started; of two one at
 * a time */
static void test_fencing_of_the_silent(void **state)
{
	static const struct core_member three[] = { { { 0 }, 1 }, { { 1 }, 9 }, { { 2 }, 9 } };
	static const struct pnn three_nodes[] = { { 0 }, { 1 }, { 2 } };

	(void)state;
	for (uint32_t reported = 0; reported < 2; reported++) {
		struct world w;
		struct core *c = node_alone(&w);

		c->config.state_timeout_ms = 1000;
		core_quorum(c, true, ring, three_nodes, 3);
		core_membership(c, three, 3, ring);
		core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
		for (uint32_t pnn = 1; reported && pnn <= 2; pnn++)
			core_started(c, (struct incarnation){ { pnn }, 4711 });
		c->membership->started_n = 0; /* a plan was delivered meanwhile */
		for (uint32_t i = 0; i < 2; i++) {
			w.now += 999;
			core_tick(c);
			assert_int_equal(w.fence_requests, reported * i);
			w.now += 1;
			core_tick(c);
			assert_int_equal(w.fence_requests, reported * (i + 1));
			assert_int_equal(w.fenced.pnn.v, reported * (i + 1));
			assert_int_equal(w.fenced.boot_id, reported * 4711);
		}
		core_free(c);
	}
}

/* corosync takes no messages for as long as the others have for theirs: they are not to blame */
static void test_no_fencing_while_corosync_synchronises(void **state)
{
	static const struct core_member two[] = { { { 0 }, 1 }, { { 1 }, 9 } };
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.state_timeout_ms = 1000;
	core_quorum(c, true, ring, two_nodes, 2);
	core_started(c, (struct incarnation){ { 1 }, 4711 });
	core_membership(c, two, 2, ring);
	w.now += 999;
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
	w.now += 1;
	core_tick(c);
	assert_int_equal(w.fence_requests, 0);
	w.now += 999;
	core_tick(c);
	assert_int_equal(w.fence_requests, 1);
	core_free(c);
}

/* Nodes that come and go do not keep those waiting that have quorum all the time */
static void test_fencing_among_ring_changes(void **state)
{
	struct world w;
	struct core *c = node_left(&w, true, true, true);
	struct core_ring r = ring;

	(void)state;
	core_tick(c);
	for (int i = 0; i < 4; i++) {
		assert_int_equal(w.fence_requests, 0);
		w.now += 3000;
		core_tick(c);
		r.seq++;
		core_quorum(c, true, r, two_nodes, 2);
		core_ring_id(c, r);
	}
	assert_int_equal(w.fence_requests, 1);
	core_free(c);
}

/* The rest of the ring may be about to come back, too; and without quorum no time counts */
static void test_fencing_after_a_loss_of_quorum(void **state)
{
	struct world w;
	struct core *c = node_left(&w, false, true, true);

	(void)state;
	core_quorum(c, false, ring, two_nodes, 1);
	w.now += 50000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 1);
	assert_int_equal(wait_for_request(&w), 30000);
	core_free(c);
	/* the wait for a supervisor that is there begins again, too */
	c = node_left(&w, true, true, true);
	core_tick(c);
	w.now += 8000;
	core_tick(c);
	core_quorum(c, false, ring, two_nodes, 2);
	w.now += 50000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 2);
	assert_int_equal(wait_for_request(&w), 10000);
	core_free(c);
	/* ... and so does the back-off behind a request that has failed */
	c = node_left(&w, false, false, true);
	assert_int_equal(wait_for_request(&w), 100);
	core_fence_failed(c, (struct incarnation){ { 1 }, PEER_BOOT }, "no answer");
	core_quorum(c, false, ring, two_nodes, 1);
	w.now += 50000;
	core_tick(c);
	core_quorum(c, true, ring, two_nodes, 1);
	assert_int_equal(wait_for_request(&w), 30000);
	core_free(c);
}

/* Two that are in the ring: one, and the other when it has answered; what might have come there
 * while it fell out of the ring, at once */
static void test_fencing_in_turn(void **state)
{
	static const struct pnn three_nodes[] = { { 0 }, { 1 }, { 2 } };
	const struct incarnation third = { { 2 }, 99 }, unseen = { { 1 }, 1ULL << 63 | 1 };
	struct world w;
	struct core *c = node_cold(&w);

	(void)state;
	core_quorum(c, true, ring, three_nodes, 3);
	core_started(c, third);
	core_membership(c, both, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
	assert_int_equal(wait_for_request(&w), 30000);
	assert_int_equal(w.fence_requests, 1);
	assert_int_equal(wait_for_request(&w),
			 10000); /* that one again; the other's turn has not come */
	assert_int_equal(w.fence_requests, 1);
	core_fenced(c, (struct incarnation){ { 1 }, PEER_BOOT });
	assert_in_range(wait_for_request(&w), 0, 200);
	assert_int_equal(w.fence_requests, 1);
	core_fenced(c, third);
	core_started(c, unseen);
	core_membership(c, both, 1, (struct core_ring){ { 1 }, ring.seq + 4 });
	core_quorum(c, true, (struct core_ring){ { 1 }, ring.seq + 4 }, three_nodes, 1);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len));
	assert_in_range(wait_for_request(&w), 0, 200);
	core_free(c);
}

/* Samba gives what a process has to others when it hears that it is dead: so not before it is known
 * that what was active on its node has ended, however it went */
static void test_who_may_live(void **state)
{
	const struct incarnation peer = { { 1 }, PEER_BOOT };

	(void)state;
	for (int how = 0; how < 3; how++) {
		struct world w;
		struct core *c = node_with_peer(&w);

		assert_true(core_may_live(c, pnn_of(1)));
		assert_false(core_may_live(c, pnn_of(2))); /* nobody has ever heard of it */
		core_membership(c, both, 1, ring);
		assert_true(core_may_live(c, pnn_of(1)));
		core_multicast(c, pnn_of(0), 1,
			       slice_of(w.sent, w.sent_len)); /* STATE: the gates */
		assert_true(core_may_live(c, pnn_of(1)));
		if (how == 0)
			core_left(c, peer);
		else if (how == 1)
			core_revoked(c, peer);
		else
			core_fenced(c, peer);
		assert_false(core_may_live(c, pnn_of(1)));
		core_free(c);
	}
}

static void vetoes_set(struct core *c, uint16_t of_peer)
{
	uint16_t vetoes[CORE_MAX_NODES] = { 0, of_peer };

	core_fencing_vetoes(c, vetoes);
}

static bool status_says(const struct core *c, const char *text)
{
	struct core_status s;

	core_status(c, &s);
	return strstr(s.text, text) != NULL;
}

/* Nothing is asked for against the admin, and afterwards Pacemaker has its turn first */
static void test_vetoes(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < 2 * VETO_COUNT; i++) {
		unsigned int veto = i / 2;
		bool is_in_ring = i % 2 != 0;
		struct core_node_status peer;
		struct world w;
		struct core *c = node_left(&w, false, is_in_ring, true);

		vetoes_set(c, VETO_BIT(veto));
		if (!is_in_ring && (veto == VETO_UNMANAGED || veto == VETO_ON_FAIL)) {
			assert_int_equal(wait_for_request(&w), 100);
			core_free(c);
			continue;
		}
		(void)wait_for_request(&w);
		assert_int_equal(w.fence_requests, 0);
		assert_true(core_deadline_ms(c) > w.now);
		assert_int_equal(reason_of(c), REASON_FENCING_PENDING);
		assert_true(status_says(c, veto_find(VETO_BIT(veto), true)->cause));
		assert_int_equal(status_says(c, "cotdb confirm-off"), !is_in_ring);
		assert_int_equal(core_node_status(c, 1, &peer), 0);
		assert_string_equal(peer.veto, veto_find(VETO_BIT(veto), true)->name);
		assert_true(status_says(c, peer.veto_text) && peer.veto_text[0] != '\0');
		vetoes_set(c, 0);
		assert_int_equal(wait_for_request(&w), 30000);
		core_free(c);
	}
}

static void test_veto_for_the_silent(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.state_timeout_ms = 1000;
	vetoes_set(c, VETO_BIT(VETO_UNMANAGED));
	core_started(c, (struct incarnation){ { 1 }, 4711 });
	core_membership(c, both, 2, ring);
	deliver(&w); /* our STATE */
	(void)wait_for_request(&w);
	assert_int_equal(w.fence_requests, 0);
	assert_int_equal(reason_of(c), REASON_STATE_MISSING);
	assert_true(status_says(c, "not managed"));
	vetoes_set(c, 0);
	assert_in_range(wait_for_request(&w), 0, 1000);
	assert_false(status_says(c, "not managed"));
	core_free(c);
}

/* node1 leads a cold start with node2, and a third node is lost */
static struct core *two_wait_for_third(struct world *w)
{
	struct core *c = node_cold(w);
	struct states s;

	core_started(c, (struct incarnation){ { 2 }, 99 });
	core_quorum(c, true, ring, two_nodes, 2);
	core_membership(c, both, 2, ring);
	states_of(&s, w, REASON_NONE);
	states_in(c, &s);
	return c;
}

/* One member asks: the leader, or for one without Pacemaker the first that has it */
static void test_who_asks(void **state)
{
	struct world w;
	struct core *c = two_wait_for_third(&w);
	uint8_t lacks[16];
	size_t len;

	(void)state;
	core_fencer(c, false);
	assert_int_equal(w.sent[0], MCAST_FENCER);
	memcpy(lacks, w.sent, len = w.sent_len);
	deliver(&w);
	assert_false(asker_is_self(c));
	(void)wait_for_request(&w);
	assert_int_equal(w.fence_requests, 0);
	assert_true(status_says(c, "Pacemaker does not run on this node"));
	core_free(c);

	c = two_wait_for_third(&w);
	c->view->candidate = pnn_of(1);
	(void)wait_for_request(&w);
	assert_int_equal(w.fence_requests, 0);
	core_multicast(c, pnn_of(1), 9, slice_of(lacks, len));
	assert_true(core_deadline_ms(c) <= w.now + 30000);
	assert_int_equal(wait_for_request(&w), 30000);
	assert_int_equal(w.fenced.pnn.v, 2);
	lacks[len - 1] = 1; /* its Pacemaker is back */
	core_multicast(c, pnn_of(1), 9, slice_of(lacks, len));
	(void)wait_for_request(&w);
	assert_int_equal(w.fence_requests, 0);
	core_free(c);
}

/* fence_scsi ends no process. If the engine stayed, that fencing would count when it is lost a year later. */
static void test_fenced_member_retires(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);

	(void)state;
	mcast_send_fact(c, (struct incarnation){ { 0 }, 76 }, FACT_FENCED); /* an earlier engine */
	core_multicast(c, pnn_of(1), 9, slice_of(w.sent, w.sent_len));
	assert_int_equal(w.retired, 0);
	mcast_send_fact(c, c->config.self, FACT_FENCED);
	core_multicast(c, pnn_of(1), 9, slice_of(w.sent, w.sent_len));
	assert_int_equal(w.retired, 1);
	assert_int_equal(reason_of(c), REASON_EVICTED);
	core_free(c);
}

/* An admin's word replaces the fencing only for a node that corosync does not see */
static void test_confirm_off(void **state)
{
	const struct incarnation peer = { { 1 }, PEER_BOOT };
	struct world w;
	struct core *c = node_with_peer(&w);

	(void)state;
	assert_int_equal(core_confirm_off(c, peer.pnn), -ENOENT);
	core_membership(c, both, 1, ring);
	deliver(&w);
	assert_int_equal(core_confirm_off(c, peer.pnn), -EBUSY);
	assert_false(fact_known(c, peer));
	core_quorum(c, true, ring, two_nodes, 1);
	assert_int_equal(core_confirm_off(c, peer.pnn), 0);
	assert_true(fact_known(c, peer));
	core_free(c);
}

/* Before this node is active, an engine that another supervisor has started may be */
static void test_started_engine_may_live(void **state)
{
	const struct incarnation peer = { { 1 }, PEER_BOOT };
	struct world w;
	struct core *c = node_new(&w, 3);

	(void)state;
	core_started(c, peer);
	assert_true(core_may_live(c, peer.pnn));
	assert_false(core_may_live(c, pnn_of(2)));
	core_fenced(c, peer);
	assert_false(core_may_live(c, peer.pnn));
	core_free(c);
}

static void test_silent_member_after_a_reload(void **state)
{
	const struct core_config reloaded = { .state_timeout_ms = 2500,
					      .peer_timeout_ms = 1,
					      .lock_timeout_ms = 2,
					      .fence_grace_ms = 3,
					      .revoke_timeout_ms = 4 };

	(void)state;
	for (int is_unfenced = 0; is_unfenced < 2; is_unfenced++) {
		struct world w;
		struct core *c = node_alone(&w);

		c->config.allow_unfenced = is_unfenced;
		core_timeouts(c, &reloaded);
		assert_true(c->config.peer_timeout_ms == 1 && c->config.lock_timeout_ms == 2);
		assert_true(c->config.fence_grace_ms == 3 && c->config.revoke_timeout_ms == 4);
		core_started(c, (struct incarnation){ { 1 }, 4711 });
		core_membership(c, both, 2, ring);
		deliver(&w); /* our STATE */
		assert_int_equal(wait_for_request(&w), is_unfenced ? 60000 : 2500);
		core_free(c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_fencing_rules),
		cmocka_unit_test(test_fencing_is_asked_for),
		cmocka_unit_test(test_fencing_of_who_comes_back),
		cmocka_unit_test(test_fencing_of_the_silent),
		cmocka_unit_test(test_no_fencing_while_corosync_synchronises),
		cmocka_unit_test(test_fencing_among_ring_changes),
		cmocka_unit_test(test_fencing_after_a_loss_of_quorum),
		cmocka_unit_test(test_fencing_in_turn),
		cmocka_unit_test(test_who_may_live),
		cmocka_unit_test(test_vetoes),
		cmocka_unit_test(test_veto_for_the_silent),
		cmocka_unit_test(test_who_asks),
		cmocka_unit_test(test_fenced_member_retires),
		cmocka_unit_test(test_confirm_off),
		cmocka_unit_test(test_started_engine_may_live),
		cmocka_unit_test(test_silent_member_after_a_reload),
	};

	return cmocka_run_group_tests_name("core_fencing", tests, NULL, NULL);
}
