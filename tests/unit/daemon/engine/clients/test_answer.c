/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_answer.c: what a client gets that has registered as a process of Samba (answer.def).
 * tests/system/samba/long-answers drives real Samba into the rows; each test here of a row that it leaves out says why it has to.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "client_peer.h"
#include "daemon/core/core.h"
#include "lib/jenkins.h"
#include "lib/payload.h"

#define TWO_ATTEMPTS_MS 1200

static struct peer *samba_open(void)
{
	struct peer *p = peer_open();
	struct answer a;

	peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, CTDB_SRVID_SAMBA_PROCESS, 0, NULL, 0);
	peer_receive(p, &a);
	assert_int_equal(a.control.status, 0);
	return p;
}

static void expect_status(const char *member, const char *row)
{
	struct peer *p = peer_open();
	time_t end = time(NULL) + PATIENCE_MS / 1000;
	char words[64];

	snprintf(words, sizeof(words), "\"%s\":\"%s\"", member, row);
	while (!status_says(p, words)) {
		assert_true(time(NULL) < end);
		assert_int_equal(usleep(50000), 0);
	}
	peer_close(p);
}

/* No reply comes before the end. Closes p. */
static void expect_disconnected(struct peer *p, const char *row)
{
	struct answer a;

	assert_int_equal(peer_receive_for(p, &a, PATIENCE_MS), 0);
	expect_status("disconnected", row);
	peer_close(p);
}

static void expect_silence(struct peer *p, int ms)
{
	struct answer a;

	assert_int_equal(peer_receive_for(p, &a, ms), -1);
}

static void expect_success(struct peer *p, uint32_t reqid)
{
	struct answer a;

	peer_receive(p, &a);
	assert_int_equal(a.h.reqid, reqid);
	assert_int_equal(a.control.status, 0);
}

/* Samba's asynchronous calls come by a second connection, which registers nothing of the kind */
static void test_calls_are_retried(void **state)
{
	struct peer *first = samba_open(), *p = peer_open(), *gone = peer_open();
	uint32_t db_id = peer_attach(first, "a.tdb"), answered = 0;
	struct answer a;

	(void)state;
	peer_command(p, WORLD_CALLS_REFUSED);
	peer_call(p, 1, db_id, CALL_FETCH, "1");
	peer_call(p, 2, db_id, CALL_FETCH, "2");
	expect_status("answer", "call-refused");
	peer_call(gone, 1, db_id, CALL_FETCH, "3");
	peer_close(gone);
	expect_silence(p, SILENCE_MS);
	peer_command(p, WORLD_CALLS_SERVED);
	for (int i = 0; i < 2; i++) {
		peer_receive(p, &a);
		assert_int_equal(a.h.operation, CTDB_REPLY_CALL);
		assert_true(slice_equal(
		    a.call.data, slice_of(a.h.reqid == 1 ? "value of 1" : "value of 2", 10)));
		answered |= a.h.reqid;
	}
	assert_int_equal(answered, 3);
	expect_silence(p, TWO_ATTEMPTS_MS); /* each is answered once */
	assert_false(status_says(p, "call-refused"));
	peer_close(p);
	peer_close(first);
}

static void test_others_get_errors(void **state)
{
	struct peer *p = peer_open();
	uint32_t db_id = peer_attach(p, "a.tdb");
	struct answer a;

	(void)state;
	peer_command(p, WORLD_CALLS_REFUSED);
	peer_call(p, 1, db_id, CALL_FETCH, "key");
	peer_receive(p, &a);
	assert_int_equal(a.h.operation, CTDB_REPLY_ERROR);
	peer_set_tunable(p, "AllowClientDBAttach", 0);
	expect_refused(p, 0, CTDB_CONTROL_DB_ATTACH, "b.tdb", 6, "AllowClientDBAttach");
	peer_close(p);
}

/* ---- commits ---- */

static struct peer *samba_with_database(void)
{
	struct peer *p = samba_open();
	struct answer a;

	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_DB_ATTACH_PERSISTENT, "p.tdb", 6, &a), 0);
	return p;
}

static uint32_t commit_ask(struct peer *p, uint64_t seq)
{
	uint8_t data[128], value[RECORD_HEADER_SIZE + sizeof(seq)] = { 0 };
	struct writer w = writer_of(data, sizeof(data));

	memcpy(value + RECORD_HEADER_SIZE, &seq, sizeof(seq));
	ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ jenkins_db_id("p.tdb"), 1 });
	ctdb_rec_data_encode(
	    &w, &(struct ctdb_rec_data){ .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
					 .data = slice_of(value, sizeof(value)) });
	return peer_ask(p, 0, CTDB_CONTROL_TRANS3_COMMIT, 0, 0, data, w.len);
}

/* "commit-stored" needs a change of the view in the milliseconds between a commit's decision and its end */
static void test_commits_end_with_success(void **state)
{
	struct peer *p = samba_with_database();
	uint32_t reqid = commit_ask(p, 1);

	(void)state;
	expect_silence(p, TWO_ATTEMPTS_MS);
	peer_command(p, WORLD_COMMITS_TIME_OUT);
	expect_status("answer", "commit-interrupted");
	peer_command(p, WORLD_COMMITS_SUCCEED);
	expect_success(p, reqid);
	peer_command(p, WORLD_COMMITS_SETTLE);
	expect_success(p, commit_ask(p, 2));
	expect_silence(p, TWO_ATTEMPTS_MS);
	peer_close(p);
}

/* After the first refusal the database has the commit's number, which Samba would take for success */
static void test_commit_overtaken(void **state)
{
	struct peer *p = samba_with_database();

	(void)state;
	peer_command(p, WORLD_COMMITS_OVERTAKEN);
	commit_ask(p, 1);
	expect_disconnected(p, "commit-overtaken");
}

static void test_commit_malformed(void **state)
{
	struct peer *p = samba_with_database();
	uint32_t records[2] = { jenkins_db_id("p.tdb"), 0 };

	(void)state;
	peer_ask(p, 0, CTDB_CONTROL_TRANS3_COMMIT, 0, 0, records, sizeof(records));
	expect_disconnected(p, "commit-impossible");
}

/* Only Samba 4.25 pushes, and only records that are taken */
static void test_push_refused(void **state)
{
	struct peer *p = samba_with_database();
	struct answer a;

	(void)state;
	peer_command(p, WORLD_COMMITS_SUCCEED);
	peer_ask(p, CTDB_BROADCAST_ACTIVE, CTDB_CONTROL_PUSH_RECORD, 0, CTDB_CONTROL_NOREPLY, "",
		 1);
	commit_ask(p, 1);
	expect_disconnected(p, "push-refused");
	p = peer_open();
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_DB_SEQNUM,
				      (uint32_t[]){ jenkins_db_id("p.tdb"), 0 }, 8, &a),
			 0);
	assert_int_equal(answer_number(&a), 0);
	peer_close(p);
}

/* ---- errors that are sent ---- */

/* "addresses-unknown" is asked by rpcd_witness only, in the moment in which a node leaves. "not-registered": Samba
 * deregisters only what it has registered. */
static void test_errors_that_samba_reads_right(void **state)
{
	struct peer *p = samba_open();
	struct answer a;

	(void)state;
	expect_refused(p, 4, CTDB_CONTROL_GET_PUBLIC_IPS, NULL, 0, "disconnected");
	assert_true(peer_control(p, 0, CTDB_CONTROL_DEREGISTER_SRVID, NULL, 0, &a) != 0);
	for (uint32_t pnn = 0; pnn < 2; pnn++)
		expect_refused(p, pnn, CTDB_CONTROL_PROCESS_EXISTS, &(uint32_t){ 1 }, 4, "no such");
	assert_true(peer_control(p, 0, CTDB_CONTROL_GET_PID, NULL, 0, &a) > 0);
	peer_close(p);
}

/* Samba sends nothing that is refused for another reason, and no test can take the engine's memory away. So each
 * control is tried with data that fit few of them: none may get an error that is not a row. */
static void test_no_other_error(void **state)
{
	(void)state;
	for (uint32_t opcode = 0; opcode < 200; opcode++) {
		struct peer *p = samba_open();
		struct answer a;

		peer_ask(p, opcode % 2, opcode, 0, 0, "abc", 3);
		int rc = peer_receive_for(p, &a, PATIENCE_MS);
		assert_int_not_equal(rc, -1);
		if (rc == 1 && opcode != CTDB_CONTROL_DEREGISTER_SRVID &&
		    opcode != CTDB_CONTROL_CHECK_PID_SRVID)
			assert_true(a.control.status >= 0 && a.control.text.len == 0);
		peer_close(p);
	}
	expect_status("disconnected", "other");
}

/* ---- messages ---- */

/* No program of Samba can be told to send one of this size */
static void test_message_too_large(void **state)
{
	struct req_message m = {
		.srvid = 5, .data = slice_of(calloc(1, CORE_MAX_RECORD + 1), CORE_MAX_RECORD + 1)
	};
	size_t size = req_message_size(&m);
	struct writer w = writer_of(malloc(size), size);
	struct peer *p = samba_open();

	(void)state;
	req_message_encode(&w, &(struct packet_header){ .destnode = 1 }, &m);
	peer_send(p, w.p, w.len);
	expect_disconnected(p, "message-too-large");
	free(w.p);
	free((void *)(uintptr_t)m.data.p);
}

/* "message-congested": Samba's own messages do not fill a peer's queue in the time that a test has */
static void test_congested(void **state)
{
	struct peer *p = samba_open(), *q = peer_open();
	uint32_t reqid;

	(void)state;
	peer_command(p, WORLD_CONGESTED);
	peer_message(p, 1, 5, "first", 5);
	reqid = peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, 5, 0, NULL, 0);
	expect_silence(p, SILENCE_MS);
	assert_true(status_says(q, "\"congested\""));
	peer_command(q, WORLD_NOT_CONGESTED);
	expect_success(p, reqid);
	peer_close(p);
	peer_close(q);
}

/* A server's traverse waits for a node in doubt, and that of smbstatus fails */
static void test_traverse_in_doubt(void **state)
{
	struct peer *p = samba_open();
	struct ctdb_traverse_start_ext t = { .db_id = peer_attach(p, "a.tdb"), .reqid = 2 };
	uint8_t data[24];
	struct writer w = writer_of(data, sizeof(data));
	struct answer a;

	(void)state;
	ctdb_traverse_start_ext_encode(&w, &t);
	peer_command(p, WORLD_DOUBT);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_TRAVERSE_START, data, 16, &a), 0);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_STATUS, NULL, 0, &a), 0);
	peer_command(p, WORLD_SMBSTATUS_ASKS);
	peer_ask(p, 0, CTDB_CONTROL_TRAVERSE_START, 0, CTDB_CONTROL_NOREPLY, data, 16);
	peer_expect_end(p);
	peer_close(p);
}

/* A disconnected process holds its locks until it has noticed, and nothing that it sends counts */
static void test_exists_until_it_closes(void **state)
{
	struct peer *p = samba_open(), *q = peer_open();
	struct ctdb_pid_srvid who = { getpid(), CTDB_SRVID_SAMBA_PROCESS };
	uint8_t data[12];
	struct writer w = writer_of(data, sizeof(data));
	time_t end = time(NULL) + PATIENCE_MS / 1000;
	struct answer a;

	(void)state;
	ctdb_pid_srvid_encode(&w, &who);
	peer_send(p, &(uint32_t){ CTDB_MAX_PACKET + 8 }, 4);
	peer_expect_end(p);
	peer_command(p, WORLD_INACTIVE);
	expect_status("disconnected", "bad-packet");
	assert_int_equal(peer_control(q, 0, CTDB_CONTROL_CHECK_PID_SRVID, data, w.len, &a), 0);
	assert_true(status_says(q, "\"reason\":\"none\""));
	peer_close(p);
	while (peer_control(q, 0, CTDB_CONTROL_CHECK_PID_SRVID, data, w.len, &a) == 0)
		assert_true(time(NULL) < end);
	peer_close(q);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		ACTIVE(test_calls_are_retried),
		ACTIVE(test_others_get_errors),
		ACTIVE(test_commits_end_with_success),
		ACTIVE(test_commit_overtaken),
		ACTIVE(test_commit_malformed),
		ACTIVE(test_push_refused),
		ACTIVE(test_errors_that_samba_reads_right),
		ACTIVE(test_no_other_error),
		ACTIVE(test_message_too_large),
		ACTIVE(test_congested),
		ACTIVE(test_traverse_in_doubt),
		ACTIVE(test_exists_until_it_closes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return peer_main(argc, argv, tests_run);
}
