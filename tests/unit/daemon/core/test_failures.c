/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_failures.c: what the simulator does not do to a node: files that fail, and input that no good peer sends */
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
#include "tests/unit/host_order.h"

#define NAME  slice_of("key", 3)
#define A_ID  jenkins_db_id("a.tdb")
#define P_ID  jenkins_db_id("p.tdb")
#define PEER  pnn_of(1)
#define CASES (sizeof(cases) / sizeof(cases[0]))

static struct world w;
static struct core_ops ops;
static struct {
	enum reason retired;
	unsigned int malformed;
	uint8_t reply[64];
	size_t reply_len;
} seen;

static void see_retire(void *world, enum reason why, const char *text)
{
	(void)world, (void)text;
	assert_int_equal(seen.retired, REASON_NONE);
	seen.retired = why;
}

static void see_log(void *world, enum core_log level, const char *text)
{
	(void)world, (void)level;
	seen.malformed += strstr(text, "dropped a malformed") != NULL;
}

static void see_reply(void *world, uint64_t client, uint32_t reqid, struct slice data)
{
	(void)world, (void)client, (void)reqid;
	w.replies++;
	seen.reply_len = data.len;
	assert_true(data.len <= sizeof(seen.reply));
	if (data.len > 0)
		memcpy(seen.reply, data.p, data.len);
}

/* With p.tdb, which is persistent */
static struct core *watched(struct core *c)
{
	memset(&seen, 0, sizeof(seen));
	ops = *c->ops;
	ops.retire = see_retire;
	ops.log = see_log;
	ops.call_reply = see_reply;
	c->ops = &ops;
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EINPROGRESS);
	deliver(&w);
	return c;
}

static void record_set(uint32_t dmaster, uint32_t flags)
{
	w.has_record = true;
	w.header = (struct record_header){ .rsn = 20, .dmaster = { dmaster }, .flags = flags };
	memcpy(w.record, "here", w.record_len = 4);
}

/* The type of the last packet for the peer since the previous call, or 0 */
static uint8_t sent_to_peer(struct core *c)
{
	static uint8_t out[65536];
	size_t len = peer_output(c, out, sizeof(out));
	struct packet p = { 0 };

	core_peer_sent(c, PEER, len);
	for (size_t at = 0; at < len; at += p.raw.len) {
		uint32_t size;

		memcpy(&size, out + at, sizeof(size));
		assert_int_equal(packet_decode(slice_of(out + at, size), &p), 0);
	}
	return p.type;
}

/* One record, the sequence number 1 in so many bytes */
static struct slice records_of(size_t seq_bytes)
{
	static uint8_t buf[128];
	uint8_t value[RECORD_HEADER_SIZE + 8] = { [RECORD_HEADER_SIZE + LOW_U64] = 1 };
	struct writer out = writer_of(buf, sizeof(buf));
	struct ctdb_rec_data r = { .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
				   .data = slice_of(value, RECORD_HEADER_SIZE + seq_bytes) };

	ctdb_rec_buffer_encode(&out, &(struct ctdb_rec_buffer){ P_ID, 1 });
	ctdb_rec_data_encode(&out, &r);
	return slice_of(buf, out.len);
}

/* ---- files that fail ---- */

/* An answer would say that this node has no record, that its copy is revoked, or that a pushed one is safe */
static void test_no_answer_from_a_failing_file(void **state)
{
	static const struct {
		uint8_t type;
		bool *fault;
		enum reason why;
	} cases[] = {
		{ PACKET_WHOHAS, &w.is_unreadable, REASON_ENGINE_RESTARTING },
		{ PACKET_REVOKE, &w.is_unreadable, REASON_ENGINE_RESTARTING },
		{ PACKET_COPY, &w.is_unreadable, REASON_ENGINE_RESTARTING },
		{ PACKET_ADOPT, &w.is_unreadable, REASON_ENGINE_RESTARTING },
		{ PACKET_WHOHAS, &w.is_unwritable, REASON_ENGINE_RESTARTING },
		{ PACKET_REVOKE, &w.is_full, REASON_NO_SPACE },
		{ PACKET_PUSH, &w.is_full, REASON_NO_SPACE },
	};

	(void)state;
	for (size_t i = 0; i < CASES; i++) {
		struct core *c = watched(node_with_peer(&w));

		record_set(1, RECORD_IS_COPY);
		(void)sent_to_peer(c);
		*cases[i].fault = true;
		(void)peer_say(c, (struct packet){ .type = cases[i].type, .rsn = 30 });
		assert_int_equal(seen.retired, cases[i].why);
		assert_int_equal(sent_to_peer(c), 0);
		assert_int_equal(w.header.rsn, 20);
		core_free(c);
	}
}

static int get_damaged(void *world, uint32_t db_id, struct slice key, struct record_header *h,
		       struct slice *body)
{
	(void)world, (void)db_id, (void)key, (void)h, (void)body;
	return -EUCLEAN;
}

static void test_record_cannot_be_given(void **state)
{
	const struct packet ask = { .type = PACKET_FORWARD, .orig = 1 };
	struct core *c = watched(node_with_peer(&w));

	(void)state;
	record_set(0, 0);
	w.record_len = CORE_MAX_RECORD + 1;
	assert_int_equal(peer_say(c, ask), CORE_TAKEN);
	assert_int_equal(sent_to_peer(c), PACKET_REFUSED);
	assert_int_equal(w.header.dmaster.v, 0);
	assert_int_equal(seen.retired, REASON_NONE);
	ops.get = get_damaged; /* it would refuse for ever */
	(void)peer_say(c, ask);
	assert_int_equal(seen.retired, REASON_ENGINE_RESTARTING);
	assert_int_equal(sent_to_peer(c), 0);
	core_free(c);
}

static int del_fails(void *world, uint32_t db_id, struct slice key)
{
	(void)world, (void)db_id, (void)key;
	return -EIO;
}

/* While the record is in the file, its lmaster has to know that */
static void test_record_cannot_be_vacuumed(void **state)
{
	struct core *c = watched(node_alone(&w));
	const struct core_ops good = ops;

	(void)state;
	ops.del = del_fails;
	core_sweep_end(c, A_ID, core_generation(c));
	core_vacuum_tune(c, 100, 1000);
	core_call(c, 1, 1, &(struct core_call){ .db_id = A_ID, .callid = CALL_NULL, .key = NAME });
	for (int is_repaired = 0; is_repaired < 2; is_repaired++) {
		w.now += 100;
		core_tick(c);
		assert_int_equal(w.has_record, !is_repaired);
		assert_int_equal(location_known(c, A_ID, NAME) == NULL, is_repaired);
		ops = good;
	}
	core_free(c);
}

/* A record counts as vanished only after a call has waited for a while */
static void call_and_wait(struct core *c, const struct core_call *call)
{
	core_call(c, 1, 1, call);
	for (int i = 0; i < 3; i++) {
		w.now += 1000;
		core_tick(c);
	}
}

static void test_new_record_finds_no_space(void **state)
{
	struct core *c = watched(node_alone(&w));
	const struct core_call call = { .db_id = A_ID, .callid = CALL_NULL, .key = NAME };

	(void)state;
	core_sweep_end(c, A_ID, core_generation(c));
	w.is_full = true;
	for (unsigned int errors = 1; errors <= 2; errors++) {
		call_and_wait(c, &call);
		assert_int_equal(w.errors, errors);
		assert_true(w.is_error_passing);
	}
	w.is_full = false;
	call_and_wait(c, &call);
	assert_int_equal(w.replies, 1);
	assert_int_equal(w.retired, 0);
	core_free(c);
}

/* A replica that cannot be read must not pass for one without that record */
static void test_calls_fail(void **state)
{
	struct core *c = watched(node_alone(&w));
	struct core_call call = { .db_id = P_ID, .callid = CALL_FETCH_WITH_HEADER, .key = NAME };

	(void)state;
	record_set(0, RECORD_MIGRATED_WITH_DATA);
	w.is_unreadable = true;
	core_call(c, 1, 1, &call);
	assert_int_equal(w.errors, 1);
	w.is_unreadable = false;
	w.is_locked_outside = true;
	core_call(c, 1, 2, &call);
	w.is_broken = true;
	core_key_unlocked(c, P_ID, NAME);
	core_call(c, 1, 3, &call);
	assert_int_equal(w.errors, 3);
	assert_int_equal(w.replies, 0);
	w.is_broken = w.is_locked_outside = false;
	core_call(c, 1, 4, &call);
	assert_int_equal(seen.reply_len, RECORD_HEADER_SIZE + 4);
	assert_memory_equal(
	    seen.reply,
	    HOST_U64("\24") "\0\0\0\0\0\0\0\0" BY_ORDER("\0\0\1\0", "\0\1\0\0") "\0\0\0\0here",
	    seen.reply_len);
	core_free(c);
}

static void test_commit_cannot_be_written(void **state)
{
	struct core *c = watched(node_alone(&w));
	struct core_db_info info;

	(void)state;
	core_commit(c, 1, 1, P_ID, records_of(8));
	core_commit_checked(c, P_ID, w.checking, 0);
	core_commit_applied(c, P_ID, w.applying + 1, -EIO); /* of another commit */
	assert_int_equal(seen.retired, REASON_NONE);
	core_commit_applied(c, P_ID, w.applying, -EDQUOT);
	assert_int_equal(seen.retired, REASON_NO_SPACE);
	assert_int_equal(w.committed, 0);
	assert_int_equal(core_db_info(c, 1, &info), 0);
	assert_int_equal(info.content.seq, 0);
	core_free(c);
}

static void test_transfer_cannot_be_written(void **state)
{
	struct core *c = node_with_peer(&w);
	struct replica *r;

	(void)state;
	w.content.is_damaged = true;
	r = db_get(watched(c), P_ID)->replica;
	r->source = PEER; /* as if the view had chosen its replica */
	r->coming = (struct core_content){ .generation = 9, .tag = 1, .seq = 30 };
	r->cookie = 5;
	core_replace(c, 1, 1, P_ID, records_of(8)); /* its number would be below that one's */
	assert_int_equal(w.committed, 1);
	assert_int_equal(w.status, COMMIT_REFUSED);
	assert_int_equal(core_replace_lost(c, 1, 2, P_ID, records_of(8)), -EEXIST);
	core_transfer_prepared(c, P_ID, 4); /* an earlier one */
	assert_false(w.is_received);
	assert_int_equal(
	    peer_say(
		c,
		(struct packet){ .type = PACKET_PART, .db_id = P_ID, .cookie = 5, .is_last = 1 }),
	    CORE_TAKEN);
	core_transfer_written(c, P_ID, 4, -EIO); /* an earlier one */
	assert_int_equal(seen.retired, REASON_NONE);
	core_transfer_written(c, P_ID, 5, -EIO);
	assert_int_equal(seen.retired, REASON_ENGINE_RESTARTING);
	assert_true(r->is_behind);
	core_free(c);
}

/* core_ops.h: nothing is called after retire(). Here any such call crashes. */
static void test_retired_node_does_nothing(void **state)
{
	struct core *c = watched(node_with_peer(&w));
	const struct core_call call = { .db_id = A_ID, .key = NAME };
	uint32_t generation = core_generation(c);

	(void)state;
	core_fenced(c, c->config.self);
	assert_int_equal(seen.retired, REASON_EVICTED);
	ops = (struct core_ops){ .now_ms = ops.now_ms };
	w.now += 3600000;
	core_tick(c);
	core_call(c, 1, 1, &call);
	core_commit(c, 1, 2, P_ID, records_of(8));
	core_replace(c, 1, 3, P_ID, records_of(8));
	core_message(c, CORE_BROADCAST_ALL, 7, NAME);
	core_vacuum_schedule(c, A_ID, NAME);
	(void)peer_say(c, (struct packet){ .type = PACKET_GRANT });
	deliver(&w);
	core_peer_down(c, PEER);
	core_supervisor(c, PEER, false, false);
	core_reclock_lost(c, "killed");
	core_quorum(c, false, ring, NULL, 0);
	core_membership(c, both, 1, ring);
	core_set_address(c, "127.0.0.2");
	core_leave(c, 1000);
	core_started(c, (struct incarnation){ PEER, 5 });
	core_revoked(c, (struct incarnation){ PEER, PEER_BOOT });
	core_reclock_result(c, CORE_RECLOCK_HELD, (struct core_reclock_id){ 0 }, "");
	core_witness_answered(c, &(struct core_witness_answer){ .result = CORE_WITNESS_DONE });
	core_push(c, A_ID, NAME, &w.header, NAME);
	core_sweep_batch(c, A_ID, generation, &(struct core_sweep_entry){ .key = NAME }, 1);
	db_missing(c, -EIO);
	core_client_drained(c, 1);
	core_traverse_read_end(c, 1, CORE_CHAIN_END, 0);
	assert_int_equal(core_generation(c), generation);
	core_free(c);
}

/* ---- bad input ---- */

static void test_copy_replaces_nothing_better(void **state)
{
	struct core *c = watched(node_with_peer(&w));

	(void)state;
	record_set(0, 0);
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_COPY, .rsn = 30 }),
			 CORE_TAKEN);
	assert_int_equal(w.header.dmaster.v, 0);
	record_set(1, 0);
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_COPY, .rsn = 19 }),
			 CORE_TAKEN);
	assert_int_equal(w.header.rsn, 20);
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_COPY, .rsn = 21 }),
			 CORE_TAKEN);
	assert_int_equal(w.header.rsn, 21);
	core_free(c);
}

static void test_bad_commits_are_declined(void **state)
{
	const struct packet cases[] = {
		{ .type = PACKET_PREPARE, .db_id = A_ID, .data = records_of(8) },
		{ .type = PACKET_PREPARE_PART, .db_id = P_ID, .is_first = 1, .bytes = UINT64_MAX },
		{ .type = PACKET_PREPARE_PART,
		  .db_id = P_ID,
		  .is_first = 1,
		  .bytes = 2,
		  .data = NAME },
	};
	struct core *c = watched(node_with_peer(&w));
	struct slice records;

	(void)state;
	for (size_t i = 0; i < CASES; i++) {
		assert_int_equal(peer_say(c, cases[i]), CORE_TAKEN);
		assert_int_equal(sent_to_peer(c), PACKET_DECLINED);
		assert_int_equal(c->replicas->prepared_bytes, 0);
	}
	core_commit(c, 1, 1, P_ID, records_of(4));
	records = records_of(8);
	core_replace(c, 1, 2, P_ID, slice_of(records.p, records.len - 1));
	core_replace(c, 1, 3, P_ID, slice_of(records.p, CORE_MAX_COMMIT));
	assert_int_equal(w.committed, 3);
	assert_int_equal(w.status, COMMIT_REFUSED);
	assert_int_equal(w.checking, 0);
	core_free(c);
}

static void test_malformed_packets(void **state)
{
	static const uint8_t cases[] = { PACKET_REPORT, PACKET_DELETE };
	struct core *c = watched(node_with_peer(&w));

	(void)state;
	for (size_t i = 0; i < CASES; i++) {
		assert_int_equal(
		    peer_say(c, (struct packet){ .type = cases[i], .n = 2, .data = NAME }),
		    CORE_TAKEN);
		assert_int_equal(seen.malformed, i + 1);
	}
	/* It acknowledges what was never sent */
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_DONE, .ack = 1000 }),
			 -EBADMSG);
	assert_int_equal(seen.retired, REASON_NONE);
	core_free(c);
}

static void test_multicasts_without_their_fields(void **state)
{
	static const uint8_t cases[] = { MCAST_TRIED,	MCAST_LOCK_FAILED, MCAST_ACTIVATE,
					 MCAST_ACCEPT,	MCAST_LINKS,	   MCAST_HISTORY,
					 MCAST_BEGIN,	MCAST_FENCER,	   MCAST_FLOORS,
					 MCAST_WITNESS, MCAST_LOSS };
	struct core *c = watched(node_with_peer(&w));
	unsigned int multicasts;

	(void)state;
	core_membership(c, both, 2, ring);
	multicasts = w.multicasts;
	for (size_t i = 0; i < CASES; i++) {
		uint8_t buf[9] = { cases[i] };
		uint64_t view = mcast_view_name(c, cases[i]);

		memcpy(buf + 1, &view, sizeof(view));
		core_multicast(c, PEER, 9,
			       slice_of(buf, parts_mcast(cases[i])->is_of_view ? 9 : 1));
		assert_int_equal(seen.malformed, i + 1);
	}
	assert_int_equal(w.multicasts, multicasts);
	assert_int_equal(seen.retired, REASON_NONE);
	core_free(c);
}

/* Half a plan would promise a generation to some of its members only */
static void test_truncated_plan_is_no_promise(void **state)
{
	struct core *c = watched(node_alone(&w));
	uint32_t generation = w.persist_generation;
	struct states s;

	(void)state;
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_TOPOLOGY);
	states_in(c, &s);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	for (size_t len = 0; len < w.sent_len; len++) {
		core_multicast(c, pnn_of(0), 1, slice_of(w.sent, len));
		assert_int_equal(seen.malformed, len + 1);
		assert_int_equal(c->view->plan_generation, 0);
	}
	plan_in(&w, 1);
	assert_true(w.persist_generation > generation);
	core_free(c);
}

/* ---- limits ---- */

static void test_two_names_with_one_id(void **state)
{
	struct core *c = watched(node_alone(&w));

	(void)state;
	db_get(c, P_ID)->name[0] = 'q';
	assert_int_equal(core_attach(c, "p.tdb", DB_PERSISTENT), -EEXIST);
	assert_int_equal(db_learn(c, "p.tdb", DB_PERSISTENT), -EEXIST);
	core_free(c);
}

static void test_too_many_databases(void **state)
{
	struct core *c = watched(node_alone(&w));
	char name[32];

	(void)state;
	for (size_t i = 2; i < CORE_MAX_DBS; i++) {
		(void)snprintf(name, sizeof(name), "%zu.tdb", i);
		assert_int_equal(core_attach(c, name, 0), -EINPROGRESS);
		deliver(&w);
	}
	assert_int_equal(core_attach(c, "more.tdb", 0), -ENOSPC);
	assert_int_equal(db_learn(c, "more.tdb", DB_PERSISTENT), -ENOSPC);
	assert_int_equal(core_attach(c, name, 0), 0);
	core_free(c);
}

/* The queue is made to look full: its memory is never touched */
static void test_send_queue_full(void **state)
{
	enum { LIMIT = 1 << 30 };
	struct core *c = watched(node_with_peer(&w));
	struct session *s = &c->node[1]->session;

	(void)state;
	free(s->buf);
	s->buf = malloc(s->size = LIMIT + 65536);
	assert_non_null(s->buf);
	s->acked = s->sent = 0;
	s->end = LIMIT - 60;
	core_message(c, PEER.v, 7, NAME);
	assert_int_equal(seen.retired, REASON_NONE);
	core_message(c, PEER.v, 7, NAME);
	assert_int_equal(seen.retired, REASON_EVICTED);
	core_free(c);
}

/* ---- commits that do not end ---- */

static void test_commit_names_who_does_not_answer(void **state)
{
	struct core *c = watched(node_with_peer(&w));
	struct core_waiters who;

	(void)state;
	core_commit(c, 1, 1, P_ID, records_of(8));
	core_commit_checked(c, P_ID, w.checking, 0);
	core_commit_waits(c, 1, &who);
	assert_true(who.node_n == 1 && pnn_equal(who.node[0], PEER));
	core_commit_waits(c, 2, &who);
	assert_int_equal(who.node_n, 0);
	core_free(c);
}

/* A file from ctdbd has records but no sequence number. Named 0 of a generation, it would pass for an empty one. */
static void test_settled_commit_leaves_a_foreign_name(void **state)
{
	struct core *c = node_alone(&w);

	(void)state;
	w.content.tag = 5;
	watched(c);
	deliver(&w); /* RESTART, to report what the file has */
	deliver(&w);
	plan_in(&w, 1);
	core_replace(c, 1, 1, P_ID, records_of(8));
	core_membership(c, both, 1, ring); /* before its check has ended */
	deliver(&w);
	plan_in(&w, 1);
	assert_int_not_equal(w.applying, 0);
	assert_true(content_is_same(&w.becomes, &w.content));
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_answer_from_a_failing_file),
		cmocka_unit_test(test_record_cannot_be_given),
		cmocka_unit_test(test_calls_fail),
		cmocka_unit_test(test_commit_cannot_be_written),
		cmocka_unit_test(test_transfer_cannot_be_written),
		cmocka_unit_test(test_retired_node_does_nothing),
		cmocka_unit_test(test_copy_replaces_nothing_better),
		cmocka_unit_test(test_bad_commits_are_declined),
		cmocka_unit_test(test_malformed_packets),
		cmocka_unit_test(test_multicasts_without_their_fields),
		cmocka_unit_test(test_truncated_plan_is_no_promise),
		cmocka_unit_test(test_two_names_with_one_id),
		cmocka_unit_test(test_too_many_databases),
		cmocka_unit_test(test_send_queue_full),
		cmocka_unit_test(test_record_cannot_be_vacuumed),
		cmocka_unit_test(test_new_record_finds_no_space),
		cmocka_unit_test(test_commit_names_who_does_not_answer),
		cmocka_unit_test(test_settled_commit_leaves_a_foreign_name),
	};

	return cmocka_run_group_tests_name("failures", tests, NULL, NULL);
}
