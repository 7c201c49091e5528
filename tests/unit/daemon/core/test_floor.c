/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_floor.c: the table of floors, and one node of two with its witness. Whole clusters are the simulator's work. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_peer.h"
#include "daemon/core/replicas/floor.h"
#include "lib/jenkins.h"
#include "lib/payload.h"
#include "tests/unit/host_order.h"

#define P_ID jenkins_db_id("p.tdb")

/* Format 1: node2 alone in generation 7, where p.tdb has got the version 7.5 */
static const uint8_t golden[] =
    BY_ORDER("cotdb-floors 1\n"
	     "\1\0\0\0\7\0\0\0\6\0\0\0\1\1\0\1\0\0\0"
	     "\5\0\0\0p.tdb\1\7\0\0\0\11\0\0\0\5\0\0\0\0\0\0\0\1\0\1\0\0"
	     "\xe8\xce\x85\x00\x7d\x73\xf3\x4d",
	     "cotdb-floors 1\n"
	     "\0\0\0\1\0\0\0\7\0\0\0\6\1\0\1\0\1\0\0"
	     "\0\0\0\5p.tdb\1\0\0\0\7\0\0\0\11\0\0\0\0\0\0\0\5\0\1\0\1\0"
	     "\xaa\x41\x67\xe7\x1f\xc4\x54\x48");
static const struct slice stored = { golden, sizeof(golden) - 1 };
static const struct core_content newest = { .generation = 7, .tag = 9, .seq = 5 },
				 older = { .generation = 3, .tag = 1, .seq = 4 };

static void test_format(void **state)
{
	struct floor_table *t = floor_table_decode(stored);
	struct writer w;

	(void)state;
	assert_non_null(t);
	assert_true(content_is_same(&floor_find(t, P_ID)->floor.version, &newest));
	w = floor_table_encode(t);
	assert_int_equal(w.len, stored.len);
	assert_memory_equal(w.p, stored.p, w.len);
	for (size_t len = 1; len < w.len; len++)
		assert_null(floor_table_decode(slice_of(w.p, len)));
	for (size_t bit = 0; bit < 8 * w.len; bit++) {
		w.p[bit / 8] ^= (uint8_t)(1U << bit % 8);
		assert_null(floor_table_decode(slice_of(w.p, w.len)));
		w.p[bit / 8] = golden[bit / 8];
	}
	free(w.p);
	free(t);
}

static void witness_answers(struct world *w, enum core_witness_result result, struct slice table)
{
	core_witness_answered(
	    w->core, &(struct core_witness_answer){ result, w->witness_number, table, "no way" });
}

static void witness_keeps(struct world *w)
{
	witness_answers(w, CORE_WITNESS_DONE, slice_of("", 0));
}

/* node1 starts alone with that replica, or none, and that table on its disk, and reads the witness */
static struct core *started_with(struct world *w, const struct core_content *own,
				 struct slice table, struct slice witness)
{
	struct core *c = node_cold(w);

	assert_int_equal(core_floors_found(c, table), 0);
	c->config.has_witness = true;
	c->config.lock_timeout_ms = 5000;
	if (own != NULL && own->generation > newest.generation)
		c->membership->generation = own->generation;
	w->content = own != NULL ? *own : w->content;
	if (own != NULL)
		assert_int_equal(core_db_found(c, "p.tdb", DB_PERSISTENT), 0);
	core_node_listed(c, pnn_of(0), true);
	core_node_listed(c, pnn_of(1), true);
	core_left(c, (struct incarnation){ { 1 }, PEER_BOOT });
	core_quorum(c, true, ring, two_nodes, 2);
	core_membership(c, both, 1, ring);
	if (table.len > 0) /* FLOORS */
		core_multicast(c, pnn_of(0), 1, slice_of(w->sent_before, w->sent_before_len));
	deliver(w);
	w->witness_number = 40;
	witness_answers(w, CORE_WITNESS_DONE, witness);
	assert_int_equal(w->sent[0], MCAST_WITNESS);
	deliver(w);
	return c;
}

/* Without an intact replica, it needs a table to show that its disk is not new */
static struct core *started(struct world *w, const struct core_content *own, struct slice witness)
{
	const struct floor_table t = { .generation = own == NULL || own->is_damaged,
				       .members = node_set_of(two_nodes, 2) };
	struct writer table = floor_table_encode(&t);
	struct core *c = started_with(w, own, slice_of(table.p, table.len), witness);

	free(table.p);
	return c;
}

static struct core *serving(struct world *w)
{
	struct core *c = started(w, &newest, stored);

	plan_in(w, 1);
	assert_int_equal(core_generation(c), 8); /* its own disk says 3 */
	assert_int_equal(w->witness_number, 41);
	witness_keeps(w);
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), 0);
	return c;
}

/* The workers check the records, and store them, or the empty commit that has to come first */
static void workers_run(struct world *w)
{
	core_commit_checked(w->core, P_ID, w->checking, 0);
	core_commit_applied(w->core, P_ID, w->applying, 0);
}

static uint64_t stored_seq(const struct core *c)
{
	return db_get(c, P_ID)->replica->content.seq;
}

static void commit(struct world *w, uint8_t seq)
{
	uint8_t buf[256], value[RECORD_HEADER_SIZE + 8] = { [RECORD_HEADER_SIZE + LOW_U64] = seq };
	struct writer out = writer_of(buf, sizeof(buf));

	ctdb_rec_buffer_encode(&out, &(struct ctdb_rec_buffer){ P_ID, 1 });
	ctdb_rec_data_encode(
	    &out, &(struct ctdb_rec_data){ .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
					   .data = slice_of(value, sizeof(value)) });
	core_commit(w->core, 1, 1, P_ID, slice_of(buf, out.len));
	workers_run(w);
}

static uint64_t floor_in(const struct table *table)
{
	struct floor_table *t = floor_table_decode(slice_of(table->bytes, table->len));
	uint64_t seq = floor_find(t, P_ID)->floor.version.seq;

	free(t);
	return seq;
}

static void test_below_the_floor(void **state)
{
	const struct core_content damaged = { .is_damaged = true },
				  put_back = { .generation = 7, .tag = 9, .seq = 4 },
				  foreign = { .tag = 5, .seq = 900 };
	const struct core_content *own[] = { NULL, &older, &damaged, &put_back, &foreign };

	(void)state;
	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
		struct world w;
		struct core *c = started(&w, own[i], stored);

		plan_in(&w, 1);
		(void)wait_for_request(&w);
		assert_int_equal(w.fence_requests, 0);
		assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EUCLEAN);
		assert_int_equal(node_set_first(&core_floor(c, 0)->floor.holders).v, 1);
		assert_int_equal(floor_in(&w.saved), 5);
		assert_int_equal(floor_in(&w.witnessed), 5);
		core_free(c);
	}
}

/* The witness is empty or damaged, or a release without floors has committed since it was written */
static void test_witness_cannot_vouch(void **state)
{
	const struct core_content downgraded = { .generation = 9, .tag = 2, .seq = 6 };
	const struct slice table[] = { slice_of("", 0), slice_of(golden, 20), stored };

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct core_floors_status status;
		struct world w;
		struct core *c = started(&w, &downgraded, table[i]);

		(void)wait_for_request(&w);
		assert_int_equal(w.fence_requests, 0);
		assert_int_equal(reason_of(c), REASON_COLD_START);
		core_begin(c);
		deliver(&w);
		plan_in(&w, 1);
		assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), 0);
		core_floors_status(c, &status);
		assert_int_equal(status.losses, 1);
		assert_true(node_set_has(&status.skipped, pnn_of(1)));
		core_free(c);
	}
}

/* This node knows of a later write to the witness, so the one that it reads is from a backup, or another file's */
static void test_witness_is_out_of_date(void **state)
{
	(void)state;
	for (uint32_t later = 0; later < 2; later++) {
		struct floor_table *t = floor_table_decode(stored);
		struct writer own;
		struct world w;
		struct core *c;

		t->least_witness = t->generation += later;
		own = floor_table_encode(t);
		c = started_with(&w, &newest, slice_of(own.p, own.len), stored);
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, !later);
		free(own.p);
		free(t);
		core_free(c);
	}
}

/* Only an admin can know that a cluster with new disks and an empty witness is not new */
static void test_loss_of_the_unknown(void **state)
{
	(void)state;
	for (unsigned int is_loss = 0; is_loss < 2; is_loss++) {
		struct core_floors_status status;
		struct world w;
		struct core *c = node_new(&w, 2);

		core_node_listed(c, pnn_of(0), true);
		core_node_listed(c, pnn_of(1), true);
		core_quorum(c, true, ring, two_nodes, 2);
		core_membership(c, both, 1, ring);
		deliver(&w);
		(void)wait_for_request(&w);
		assert_int_equal(reason_of(c), REASON_FIRST_START);
		core_floors_status(c, &status);
		assert_true(node_set_has(&status.awaited, pnn_of(1)));
		assert_int_equal(core_accept_loss(c, P_ID), -EINVAL);
		if (is_loss) {
			assert_int_equal(core_accept_loss(c, CORE_ALL_DBS), 0);
			core_multicast(c, pnn_of(0), 1, slice_of(w.sent_before, w.sent_before_len));
		} else {
			core_begin(c);
		}
		deliver(&w);
		plan_in(&w, 1);
		core_floors_status(c, &status);
		assert_int_equal(status.losses, is_loss);
		assert_int_equal(node_set_has(&status.skipped, pnn_of(1)), is_loss);
		core_free(c);
	}
}

/* The floor moves to a later commit of the generation that it was in. node2 was a member of that. */
static void test_holders_stay(void **state)
{
	const struct core_content later = { .generation = 7, .tag = 9, .seq = 6 };
	struct world w;
	struct core *c = started(&w, &later, stored);

	(void)state;
	plan_in(&w, 1);
	assert_int_equal(core_floor(c, 0)->floor.version.seq, 6);
	assert_true(node_set_has(&core_floor(c, 0)->floor.holders, pnn_of(1)));
	core_free(c);
}

static void test_only_first_commit_waits(void **state)
{
	struct core_waiters who;
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	assert_int_equal(w.committed, 0);
	core_commit_waits(c, 1, &who);
	assert_true(who.node_n == 1 && who.node[0].v == 0); /* the leader */
	workers_run(&w);
	assert_int_equal(stored_seq(c), 5);
	witness_keeps(&w);
	workers_run(&w);
	assert_int_equal(stored_seq(c), 5);
	core_floors_saved(c, 0);
	workers_run(&w);
	assert_int_equal(w.committed, 1);
	witness_keeps(&w);
	commit(&w, 7);
	commit(&w, 8);
	assert_int_equal(w.committed, 3);
	assert_int_equal(floor_in(&w.witnessed), 6);
	w.now += 2000;
	core_tick(c);
	assert_int_equal(floor_in(&w.witnessed), 8);
	assert_int_equal(w.witnessed.writes, 4);
	core_free(c);
}

static void test_failed_write_is_no_success(void **state)
{
	const enum core_witness_result result[] = { CORE_WITNESS_OUTDATED, CORE_WITNESS_FAILED,
						    CORE_WITNESS_UNSUPPORTED, CORE_WITNESS_FULL };
	struct core_floors_status status;
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	for (size_t i = 0; i < 4; i++) {
		assert_int_equal(w.witnessed.writes, 2 + i);
		witness_answers(&w, result[i], slice_of("", 0));
		if (result[i] == CORE_WITNESS_OUTDATED)
			witness_answers(&w, CORE_WITNESS_DONE, stored);
		w.now += 1000;
		core_tick(c);
	}
	core_floors_saved(c, -ENOSPC); /* which has to stand in for the full witness */
	core_floors_status(c, &status);
	assert_int_equal(w.committed, 0);
	assert_int_equal(status.waiting_since_ms, 1000);
	assert_non_null(strstr(status.error, strerror(ENOSPC)));
	w.now += 1000;
	core_tick(c);
	core_floors_saved(c, 0);
	workers_run(&w);
	assert_int_equal(w.committed, 1);
	core_floors_status(c, &status);
	assert_int_equal(status.witness, CORE_WITNESS_NONE);
	assert_true(core_floor_is_unwitnessed(c, core_floor(c, 0)));
	witness_keeps(&w);
	core_floors_saved(c, 0);
	core_floors_status(c, &status);
	assert_int_equal(status.witness, CORE_WITNESS_CURRENT);
	assert_string_equal(status.error, "");
	core_free(c);
}

static void test_client_goes_while_the_floor_rises(void **state)
{
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	core_client_gone(c, 1);
	assert_false(core_is_committing(c, 1));
	witness_keeps(&w);
	core_floors_saved(c, 0);
	workers_run(&w);
	assert_int_equal(stored_seq(c), 5);
	core_free(c);
}

static void test_hanging_witness_is_reported(void **state)
{
	struct core_floors_status status;
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	w.now += c->config.lock_timeout_ms;
	core_tick(c);
	core_floors_status(c, &status);
	assert_int_equal(status.witness, CORE_WITNESS_NONE);
	assert_non_null(strstr(status.error, "no answer"));
	core_node_listed(c, pnn_of(1), false);
	core_tick(c);
	workers_run(&w);
	assert_int_equal(w.committed, 0);	  /* that node is still in the ring */
	core_quorum(c, true, ring, two_nodes, 1); /* now the commit protects nobody by waiting */
	core_tick(c);
	workers_run(&w);
	assert_int_equal(w.committed, 1);
	core_free(c);
}

/* The first records of an empty database raise its floor again */
static void test_empty_floor_is_not_enough(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
	deliver(&w);
	core_node_listed(c, pnn_of(1), true);
	commit(&w, 1);
	core_floors_saved(c, 0);
	workers_run(&w);
	assert_int_equal(stored_seq(c), 1);
	assert_int_equal(w.committed, 0);
	core_floors_saved(c, 0);
	assert_int_equal(w.committed, 1);
	assert_int_equal(floor_in(&w.saved), 1);
	core_free(c);
}

static void test_bad_disk_leaves(void **state)
{
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	core_floors_saved(c, -EIO);
	assert_int_equal(w.retired, 1);
	core_free(c);
}

/* A backup in the place of a version that another node still has */
static void test_restore_is_a_loss(void **state)
{
	struct core_floors_status status;
	struct world w;
	struct core *c = started(&w, &older, stored);
	uint8_t buf[64];
	struct writer records = writer_of(buf, sizeof(buf));

	(void)state;
	plan_in(&w, 1);
	ctdb_rec_buffer_encode(&records, &(struct ctdb_rec_buffer){ P_ID, 0 });
	assert_int_equal(core_replace_lost(c, 1, 1, P_ID, slice_of(buf, records.len)), 0);
	core_commit_checked(c, P_ID, w.checking, 0);
	core_commit_applied(c, P_ID, w.applying, 0);
	core_floors_status(c, &status);
	assert_int_equal(status.losses, 1);
	assert_true(content_is_same(&core_floor(c, 0)->given_up.version, &newest));
	core_free(c);
}

/* It was fenced from the storage only, and node2 has had a generation of its own since */
static void test_outlived(void **state)
{
	struct floor_table *t = floor_table_decode(stored);
	struct world w;
	struct core *c = serving(&w);
	struct writer later;

	(void)state;
	t->generation = core_generation(c) + 1;
	later = floor_table_encode(t);
	commit(&w, 6);
	witness_answers(&w, CORE_WITNESS_OUTDATED, slice_of("", 0));
	witness_answers(&w, CORE_WITNESS_DONE, slice_of(later.p, later.len));
	assert_int_equal(w.retired, 1);
	assert_int_equal(w.committed, 0);
	assert_int_equal(w.witnessed.writes, 2);
	free(later.p);
	free(t);
	core_free(c);
}

/* Quorum goes behind its ACCEPT. It is fenced from the storage before the witness has its plan, so node2 does not know
 * that plan's number. */
static void test_outlived_before_the_first_write(void **state)
{
	struct floor_table *t = floor_table_decode(stored);
	struct world w;
	struct core *c = started(&w, &newest, stored);
	struct writer theirs;

	(void)state;
	deliver(&w);
	plan_saved(&w);
	assert_int_equal(w.sent[0], MCAST_ACCEPT);
	core_quorum(c, false, ring, two_nodes, 1);
	deliver(&w);
	assert_true(c->is_active && c->is_frozen);
	commit(&w, 6);
	assert_int_equal(w.checking, 0);
	t->generation = core_generation(c);
	theirs = floor_table_encode(t);
	witness_answers(&w, CORE_WITNESS_OUTDATED, slice_of("", 0));
	witness_answers(&w, CORE_WITNESS_DONE, slice_of(theirs.p, theirs.len));
	assert_int_equal(w.retired, 1);
	assert_int_equal(w.witnessed.writes, 1);
	free(theirs.p);
	free(t);
	core_free(c);
}

/* node2 was not refused by the leader's lock. If it knows a later generation, that may have had another witness, and
 * commits that only absent nodes have. */
static void test_witness_has_a_rival(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < 3; i++) {
		struct world w;
		struct core *c = node_joining(&w);
		struct member *peer = view_member(c, pnn_of(1));

		c->config.has_witness = true;
		c->floors->gate.witness = floor_table_decode(stored);
		c->floors->gate.witness_attempt = c->floors->gate.attempt;
		view_member(c, c->self)->last_generation = newest.generation;
		peer->kept_out = REASON_LOCK_NOT_SHARED;
		peer->has_failed_lock = i == 2;
		peer->floors = floor_table_decode(stored);
		peer->floors->generation += i > 0;
		peer->floors_round = peer->round;
		assert_int_equal(data_gate_is_open(c), i == 0);
		assert_int_equal(w.sent[0] == MCAST_LOCK_FAILED, i == 1); /* node2 is to lead */
		assert_int_equal(c->membership->gate[CORE_GATE_DATA].reason == REASON_COLD_START,
				 i == 2);
		core_free(c);
	}
}

/* The members of that plan write another witness. In its next start, it must not serve by its own. */
static void test_witness_of_a_node_that_was_kept_out(void **state)
{
	const enum reason why[] = { REASON_NO_LINK, REASON_LOCK_NOT_SHARED };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct floor_table *t = floor_table_decode(stored);
		struct world before, w;
		struct core *c = node_joining(&before);
		struct writer own;

		t->generation = PEER_GENERATION - 1;
		own = floor_table_encode(t);
		c->floors->gate.witness = t;
		peer_keeps_out(c, why[i]);
		core_free(c);
		c = started_with(&w, &older, slice_of(before.saved.bytes, before.saved.len),
				 slice_of(own.p, own.len));
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, why[i] == REASON_NO_LINK);
		free(own.p);
		core_free(c);
	}
}

/* Otherwise it would begin empty at its next attach */
static void test_no_space_for_a_database_with_a_floor(void **state)
{
	struct world w;
	struct core *c = started(&w, NULL, stored);

	(void)state;
	w.is_full = true;
	deliver(&w);
	assert_int_equal(w.retired, 1);
	assert_false(core_node_is_active(c, pnn_of(0)));
	core_free(c);
}

/* kind: 0 accepts, 2 forgets */
static void loss_deliver(struct core *c, uint8_t kind, uint32_t db_id)
{
	struct writer m = mcast_view(c, MCAST_LOSS, 5);

	writer_u8(&m, kind);
	writer_u32(&m, db_id);
	mcast_send(c, &m);
	deliver(c->world);
}

static void test_loss_is_accepted_and_forgotten(void **state)
{
	struct world w;
	struct core *c = started(&w, &older, stored);

	(void)state;
	plan_in(&w, 1);
	assert_int_equal(core_accept_loss(c, P_ID + 1), -ENOENT);
	assert_int_equal(core_forget_loss(c, CORE_ALL_DBS), -ENOENT);
	loss_deliver(c, 0, P_ID);
	assert_true(content_is_same(&core_floor(c, 0)->given_up.version, &newest));
	assert_false(content_is_set(&core_floor(c, 0)->floor.version));
	loss_deliver(c, 2, P_ID + 1);
	assert_true(content_is_set(&core_floor(c, 0)->given_up.version));
	loss_deliver(c, 2, CORE_ALL_DBS);
	assert_false(content_is_set(&core_floor(c, 0)->given_up.version));
	core_free(c);
}

/* node1 starts alone, and has asked for the witness */
static struct core *reading(struct world *w)
{
	struct core *c = node_cold(w);

	c->config.has_witness = true;
	c->config.lock_timeout_ms = 5000;
	core_left(c, (struct incarnation){ { 1 }, PEER_BOOT });
	core_quorum(c, true, ring, two_nodes, 2);
	core_membership(c, both, 1, ring);
	deliver(w);
	return c;
}

/* Another member may be able to read it */
static void test_witness_does_not_answer(void **state)
{
	struct world w;
	struct core *c = reading(&w);

	(void)state;
	w.now += 4999;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_STATE);
	w.now += 10;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_LOCK_FAILED);
	core_free(c);
}

static void test_witness_is_read_again_by_a_new_helper(void **state)
{
	struct world w;
	struct core *c = reading(&w);

	(void)state;
	core_reclock_lost(c, "killed");
	witness_answers(&w, CORE_WITNESS_DONE, stored);
	assert_int_equal(w.sent[0], MCAST_WITNESS);
	core_free(c);
}

/* A member that has given up the lead may have read an older table */
static void test_only_the_leaders_witness_counts(void **state)
{
	struct world w;
	struct core *c = node_joining(&w);
	struct writer m = mcast_view(c, MCAST_WITNESS, 13 + stored.len);

	(void)state;
	writer_u64(&m, c->floors->gate.attempt);
	writer_u8(&m, true);
	writer_block(&m, stored.p, stored.len);
	peer_multicast(c, &m);
	assert_null(c->floors->gate.witness);
	core_multicast(c, pnn_of(0), 1, slice_of(m.p, m.len));
	assert_non_null(c->floors->gate.witness);
	core_free(c);
}

/* After an upgrade. Until the other members know of it, a cold start without this node would not ask it. */
static void test_first_witness_is_announced(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);

	(void)state;
	c->config.has_witness = true;
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
	deliver(&w);
	commit(&w, 1);
	core_floors_saved(c, 0);
	witness_keeps(&w);
	assert_int_equal(w.sent[0], MCAST_RESTART);
	assert_true(c->floors->table->has_witness);
	core_floors_saved(c, 0);
	assert_int_equal(w.committed, 1);
	core_free(c);
}

/* No replica would ever reach that floor */
static void test_floor_is_never_above_the_replica(void **state)
{
	struct world w;
	struct core *c = serving(&w);

	(void)state;
	commit(&w, 6);
	floor_packet(c, c->self, &(struct packet){ .type = PACKET_RAISE, .db_id = P_ID, .rsn = 6 });
	assert_int_equal(core_floor(c, 0)->floor.version.seq, 5);
	core_free(c);
}

/* q.tdb has the same floor as p.tdb */
static struct writer table_of_two_databases(void)
{
	struct floor_table *one = floor_table_decode(stored), *two = floor_table_new(2);
	struct writer table;

	*two = *one;
	two->n = 2;
	two->db[0] = two->db[1] = one->db[0];
	two->db[1].name[0] = 'q';
	table = floor_table_encode(two);
	free(two);
	free(one);
	return table;
}

static void test_loss_of_one_database_of_two(void **state)
{
	struct writer table = table_of_two_databases();
	struct world w;
	struct core *c = started(&w, NULL, slice_of(table.p, table.len));

	(void)state;
	plan_in(&w, 1);
	loss_deliver(c, 0, P_ID);
	assert_int_equal(core_accept_loss(c, P_ID), -ENOENT);
	assert_int_equal(floor_find(c->floors->table, jenkins_db_id("q.tdb"))->floor.version.seq,
			 5);
	free(table.p);
	core_free(c);
}

/* p.tdb is from after the witness and the node's table. Its history begins with that epoch, if there is one. */
static void assert_floors_of_a_table_behind(struct core_epoch first, bool is_served)
{
	const struct core_content later = { .generation = 9, .tag = 2, .seq = 6 };
	struct core_history past = { .epoch = { first }, .n = first.generation != 0 };
	struct writer table = table_of_two_databases();
	struct world w;
	struct core *c = started(&w, &later, slice_of(table.p, table.len));
	struct floor_table *t;
	bool counts_kept_out;

	view_member(c, pnn_of(0))->is_planned = true;
	view_member(c, pnn_of(0))->dbs[0].past = &past;
	t = data_gate_floors(c, &counts_kept_out);
	assert_int_equal(t->n, 2);
	assert_int_equal(
	    member_covers(view_member(c, pnn_of(0)), P_ID, &floor_find(t, P_ID)->floor.version),
	    is_served);
	assert_int_equal(floor_find(t, jenkins_db_id("q.tdb"))->floor.version.seq, 5);
	free(t);
	free(table.p);
	core_free(c);
}

static void test_floors_of_a_table_that_is_behind(void **state)
{
	(void)state;
	assert_floors_of_a_table_behind((struct core_epoch){ 0 }, false); /* no history */
	assert_floors_of_a_table_behind((struct core_epoch){ 8, 2, 5 },
					false);				       /* a short history */
	assert_floors_of_a_table_behind((struct core_epoch){ 7, 9, 5 }, true); /* from the floor */
	assert_floors_of_a_table_behind((struct core_epoch){ 7, 4, 5 },
					false); /* another cluster */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_format),
		cmocka_unit_test(test_no_space_for_a_database_with_a_floor),
		cmocka_unit_test(test_below_the_floor),
		cmocka_unit_test(test_witness_cannot_vouch),
		cmocka_unit_test(test_witness_is_out_of_date),
		cmocka_unit_test(test_loss_of_the_unknown),
		cmocka_unit_test(test_holders_stay),
		cmocka_unit_test(test_only_first_commit_waits),
		cmocka_unit_test(test_failed_write_is_no_success),
		cmocka_unit_test(test_client_goes_while_the_floor_rises),
		cmocka_unit_test(test_hanging_witness_is_reported),
		cmocka_unit_test(test_outlived),
		cmocka_unit_test(test_outlived_before_the_first_write),
		cmocka_unit_test(test_witness_has_a_rival),
		cmocka_unit_test(test_witness_of_a_node_that_was_kept_out),
		cmocka_unit_test(test_empty_floor_is_not_enough),
		cmocka_unit_test(test_bad_disk_leaves),
		cmocka_unit_test(test_restore_is_a_loss),
		cmocka_unit_test(test_loss_is_accepted_and_forgotten),
		cmocka_unit_test(test_witness_does_not_answer),
		cmocka_unit_test(test_witness_is_read_again_by_a_new_helper),
		cmocka_unit_test(test_only_the_leaders_witness_counts),
		cmocka_unit_test(test_first_witness_is_announced),
		cmocka_unit_test(test_floor_is_never_above_the_replica),
		cmocka_unit_test(test_loss_of_one_database_of_two),
		cmocka_unit_test(test_floors_of_a_table_that_is_behind),
	};

	return cmocka_run_group_tests_name("floor", tests, NULL, NULL);
}
