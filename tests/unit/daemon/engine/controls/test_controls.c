/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_controls.c: what is true of all controls, here and on another node; and those about the
 * node, one by one. Those about databases are in test_controls_db.c, those about addresses and connections in
 * test_controls_addresses.c, those about messages in test_client_messages.c.
 */
#include "tests/unit/daemon/engine/clients/client_peer.h"

#include <errno.h>
#include <json-c/json.h>
#include <stdio.h>
#include <string.h>
#include "daemon/engine/controls/control.h"
#include "lib/payload.h"

/* ---- all controls ---- */

static const uint32_t own[] = {
#define CONTROL_OWN(number, name, request, handler, sentence) COTDB_CONTROL_##name,
#include "lib/control_own.def"
#undef CONTROL_OWN
};
#define OWN_COUNT (sizeof(own) / sizeof(own[0]))

/* Whatever the size of its data: one answer, and the connection lives. Data of a wrong size is
 * refused with a text. */
static void expect_answers(struct peer *p, uint32_t opcode)
{
	static const size_t sizes[] = { 0, 1, 3, 4, 5, 8, 11, 12, 16, 24, 28, 56, 64, 488, 1000 };
	static uint8_t data[1000];
	const struct control_row *row = control_row(opcode);
	struct answer a;

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		int32_t status = peer_control(p, 0, opcode, data, sizes[i], &a);
		bool is_right = row && row->use != CONTROL_USE_RETIRED &&
				payload_check(row->request, slice_of(data, sizes[i])) == 0;
		if (!is_right && (status != -1 || a.control.text.len == 0))
			fail_msg("control %u with %zu bytes: status %d", opcode, sizes[i], status);
		if (status < 0 && a.control.text.len == 0)
			fail_msg("control %u with %zu bytes: no text", opcode, sizes[i]);
	}
}

static void test_all_opcodes(void **state)
{
	struct peer *p = peer_open();

	(void)state;
	for (uint32_t opcode = 0; opcode < 180; opcode++)
		expect_answers(p, opcode);
	for (size_t i = 0; i < OWN_COUNT; i++)
		expect_answers(p, own[i]);
	expect_answers(p, own[OWN_COUNT - 1] + 1);
	peer_close(p);
}

static uint8_t zeros[256];

/* These are refused, here and by way of another node, with the same text */
static void expect_malformed(struct peer *p, uint32_t opcode, size_t len)
{
	static const uint32_t dest[] = { CTDB_CURRENT_NODE, 1 };
	struct answer a;

	for (size_t d = 0; d < 2; d++) {
		assert_int_equal(peer_control(p, dest[d], opcode, zeros, len, &a), -1);
		assert_memory_equal(a.control.text.p, "malformed data", 14);
	}
}

/* Data of every wrong size is */
static void expect_size(struct peer *p, uint32_t opcode, size_t right)
{
	for (size_t len = 0; len <= sizeof(zeros); len++)
		if (len != right)
			expect_malformed(p, opcode, len);
}

/* Cotdb's own, by their table */
static void test_own_sizes(void **state)
{
	struct peer *p = peer_open();

	(void)state;
	for (size_t i = 0; i < OWN_COUNT; i++)
		for (size_t len = 0; len <= sizeof(zeros); len++)
			if (payload_check(control_row(own[i])->request, slice_of(zeros, len)) != 0)
				expect_malformed(p, own[i], len);
	peer_close(p);
}

static void test_sizes(void **state)
{
	struct peer *p = peer_open();

	(void)state;
	expect_size(p, CTDB_CONTROL_ENABLE_SEQNUM, 4);
	expect_size(p, CTDB_CONTROL_UPDATE_SEQNUM, 4);
	expect_size(p, CTDB_CONTROL_GET_DB_SEQNUM, 8);
	static const uint32_t of_4[] = {
		CTDB_CONTROL_DB_DETACH,	      CTDB_CONTROL_DB_FREEZE,
		CTDB_CONTROL_DB_THAW,	      CTDB_CONTROL_DB_PUSH_CONFIRM,
		CTDB_CONTROL_DB_SET_HEALTHY,  CTDB_CONTROL_SET_RECMODE,
		CTDB_CONTROL_SET_LMASTERROLE, CTDB_CONTROL_SET_RECMASTERROLE,
	};
	static const uint32_t of_8[] = { CTDB_CONTROL_WIPE_DATABASE,
					 CTDB_CONTROL_DB_TRANSACTION_START,
					 CTDB_CONTROL_DB_TRANSACTION_COMMIT };
	for (size_t i = 0; i < sizeof(of_4) / sizeof(of_4[0]); i++)
		expect_size(p, of_4[i], 4);
	for (size_t i = 0; i < sizeof(of_8) / sizeof(of_8[0]); i++)
		expect_size(p, of_8[i], 8);
	expect_size(p, CTDB_CONTROL_DB_PUSH_START, 16);
	expect_size(p, CTDB_CONTROL_PROCESS_EXISTS, 4);
	expect_size(p, CTDB_CONTROL_CHECK_PID_SRVID, 12);
	peer_close(p);
}

/* ---- for another node ---- */

static void test_same_on_other_node(void **state)
{
	static const uint32_t opcodes[] = {
		CTDB_CONTROL_GET_NODEMAP,      CTDB_CONTROL_GETVNNMAP,
		CTDB_CONTROL_GET_RUNSTATE,     CTDB_CONTROL_LIST_TUNABLES,
		CTDB_CONTROL_GET_ALL_TUNABLES, CTDB_CONTROL_GET_DBMAP
	};
	static uint8_t first[1 << 16];
	struct peer *p = peer_open();
	struct answer a;

	(void)state;
	for (size_t i = 0; i < sizeof(opcodes) / sizeof(opcodes[0]); i++) {
		assert_int_equal(peer_control(p, CTDB_CURRENT_NODE, opcodes[i], NULL, 0, &a), 0);
		size_t len = a.control.data.len;
		memcpy(first, a.control.data.p, len);
		assert_int_equal(peer_control(p, 1, opcodes[i], NULL, 0, &a), 0);
		assert_int_equal(a.control.data.len, len);
		assert_memory_equal(a.control.data.p, first, len);
	}
	/* what is about a connection cannot come from another node */
	assert_int_equal(peer_control(p, 1, CTDB_CONTROL_REGISTER_SRVID, NULL, 0, &a), -1);
	assert_true(a.control.text.len > 0);
	assert_int_equal(peer_control(p, 1, CTDB_CONTROL_DB_ATTACH, "x.tdb", 6, &a), -1);
	/* nobody there */
	assert_int_equal(peer_control(p, 3, CTDB_CONTROL_PING, NULL, 0, &a), -1);
	assert_int_equal(peer_control(p, 0xF0000005U, CTDB_CONTROL_PING, NULL, 0, &a), -1);
	/* to all nodes, with an answer: from whom? */
	assert_int_equal(peer_control(p, CTDB_BROADCAST_ALL, CTDB_CONTROL_PING, NULL, 0, &a), -1);
	peer_close(p);
}

static void test_other_node_goes(void **state)
{
	struct peer *p = peer_open(), *q = peer_open();
	struct answer a;

	(void)state;
	peer_ask(p, 2, CTDB_CONTROL_PING, 0, 0, NULL, 0);
	peer_ask(p, 2, CTDB_CONTROL_PING, 0, CTDB_CONTROL_NOREPLY, NULL, 0);
	/* the connection is usable meanwhile, and this one hears of nothing */
	uint32_t mine = peer_ask(p, 0, CTDB_CONTROL_GET_PNN, 0, 0, NULL, 0);
	peer_receive(p, &a);
	assert_int_equal(a.h.reqid, mine);
	peer_ask(q, 2, CTDB_CONTROL_PING, 0, 0, NULL, 0);
	peer_close(q);
	peer_command(p, WORLD_NODE_2_GONE);
	peer_receive(p, &a);
	assert_int_equal(a.h.reqid, 1);
	assert_int_equal(a.control.status, -1);
	assert_memory_equal(a.control.text.p, "node is disconnected", 20);
	assert_int_equal(peer_control(p, 2, CTDB_CONTROL_PING, NULL, 0, &a), -1);
	peer_close(p);
}

static void test_other_node_is_silent(void **state)
{
	struct peer *p = peer_open();
	struct answer a;

	(void)state;
	peer_set_tunable(p, "controltimeout", 1);
	assert_int_equal(peer_control(p, 2, CTDB_CONTROL_PING, NULL, 0, &a), -1);
	assert_true(a.control.text.len > 0);
	peer_close(p);
}

/* ---- the node ---- */

static void test_nodemap(void **state)
{
	static const uint32_t flags[] = { 0, 0, 0x03, CTDB_NODE_DELETED, 0x03 };
	static const char *const address[] = { "192.0.2.1", "192.0.2.2", "192.0.2.3", "0.0.0.0",
					       "2001:db8::5" };
	struct peer *p = peer_open();
	struct ctdb_node node;
	struct answer a;
	uint32_t n;

	(void)state;
	peer_command(p, WORLD_NODE_2_GONE);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_NODEMAP, NULL, 0, &a), 0);
	struct cursor c = cursor_of(a.control.data.p, a.control.data.len);
	assert_int_equal(ctdb_list_decode(&c, ctdb_node_SIZE, &n), 0);
	assert_int_equal(n, 5);
	for (uint32_t i = 0; i < n; i++) {
		char text[CTDB_ADDRESS_TEXT_SIZE];
		assert_int_equal(ctdb_node_decode(&c, &node), 0);
		ctdb_address_text(&node.address, text);
		assert_int_equal(node.pnn, i);
		assert_int_equal(node.flags, flags[i]);
		assert_string_equal(text, address[i]);
		assert_int_equal(node.address.port, 4379);
	}
	peer_close(p);
}

static void test_tunables(void **state)
{
	struct ctdb_tunable t = { .value = 7, .name = "vacuumINTERVAL" };
	struct peer *p = peer_open();
	uint8_t data[64];
	struct writer w = writer_of(data, sizeof(data));
	struct answer a;
	uint32_t value;

	(void)state;
	ctdb_tunable_encode(&w, &t);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_SET_TUNABLE, data, w.len, &a), 0);
	w = writer_of(data, sizeof(data));
	ctdb_name_encode(&w, "VacuumInterval");
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_TUNABLE, data, w.len, &a), 0);
	memcpy(&value, a.control.data.p, 4);
	assert_int_equal(value, 7);
	w = writer_of(data, sizeof(data));
	ctdb_name_encode(&w, "VacuumIntervals");
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_TUNABLE, data, w.len, &a), -EINVAL);
	snprintf(t.name, sizeof(t.name), "DeterministicIPs"); /* obsolete: done, with a warning */
	w = writer_of(data, sizeof(data));
	ctdb_tunable_encode(&w, &t);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_SET_TUNABLE, data, w.len, &a), 1);
	peer_close(p);
}

/* ---- status ---- */

static void test_status_json(void **state)
{
	struct peer *p = peer_open();
	struct answer a;

	(void)state;
	for (uint32_t pnn = 0; pnn < 2; pnn++) {
		assert_int_equal(peer_control(p, pnn, COTDB_CONTROL_STATUS, NULL, 0, &a), 0);
		const char *text = ctdb_text_decode(a.control.data);
		assert_non_null(text);
		assert_non_null(strstr(text, "\"path\":\"/clusterfs/.cotdb.lock\""));
		assert_non_null(strstr(text, "\"name\":\"node5\""));
		assert_non_null(strstr(text, "\"options\":{\"recovery_lock\":\"/clusterfs/.cotdb"));
		assert_non_null(strstr(text, "\"port\":\"4379\""));
		assert_non_null(strstr(text, "\"generation\":17"));
		assert_non_null(strstr(text, "\"databases\":[],\"databases_count\":0,"));
	}
	peer_close(p);
}

/* field: as number.def has it; "list[].name" is looked for in the list's first element */
static void expect_number(struct json_object *status, const char *field)
{
	struct json_object *at = status;
	char name[64];

	for (const char *rest = field; *rest != '\0'; rest += *rest == '.') {
		size_t len = strcspn(rest, ".[");

		snprintf(name, sizeof(name), "%.*s", (int)len, rest);
		if (!json_object_object_get_ex(at, name, &at))
			fail_msg("the status lacks %s", field);
		rest += len;
		if (*rest == '[') {
			at = json_object_array_get_idx(at, 0);
			rest += 2;
		}
	}
	if (!json_object_is_type(at, json_type_int) && !json_object_is_type(at, json_type_boolean))
		fail_msg("%s is not a number", field);
}

static void test_status_numbers(void **state)
{
	static const char *const fields[] = {
#define STATUS_NUMBER(field, ...)	    field,
#define CORE_NUMBER(member, field, ...)	    field,
#define STORE_NUMBER(member, field, ...)    field,
#define DATABASE_NUMBER(member, field, ...) sizeof(field) > 1 ? "databases[]." field : "",
#include "lib/number.def"
	};
	struct peer *p = peer_open();
	struct json_object *status;
	struct answer a;

	(void)state;
	peer_attach(p, "a.tdb");
	peer_command(p, WORLD_DOUBT);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_STATUS, NULL, 0, &a), 0);
	status = json_tokener_parse(ctdb_text_decode(a.control.data));
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		if (fields[i][0] != '\0')
			expect_number(status, fields[i]);
	json_object_put(status);
	peer_close(p);
}

/* The most databases with the longest names: those that fit are listed, and all are counted */
static void test_status_of_many(void **state)
{
	struct peer *p = peer_open();
	struct answer a;
	const char *text, *at;
	char name[CORE_NAME_SIZE];
	size_t listed = 0;

	(void)state;
	for (int i = 0; i < CORE_MAX_DBS; i++) {
		/* each of these takes two bytes */
		memset(name, '"', sizeof(name));
		snprintf(name + 232, sizeof(name) - 232, "%04d.tdb", i);
		peer_attach(p, name);
	}
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_STATUS, NULL, 0, &a), 0);
	text = ctdb_text_decode(a.control.data);
	assert_non_null(text);
	for (at = text; (at = strstr(at, "\"db_id\":")) != NULL; at++)
		listed++;
	assert_in_range(listed, 256, CORE_MAX_DBS - 1);
	assert_non_null(strstr(text, "0000.tdb\""));
	assert_non_null(strstr(text, "\"databases_count\":1024"));
	assert_non_null(strstr(text, "\"lock_wait_us_max\""));
	peer_close(p);
}

static void test_lost_database(void **state)
{
	struct peer *p = peer_open();
	struct answer a;

	(void)state;
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_DB_ATTACH_PERSISTENT, "p.tdb", 6, &a), 0);
	assert_false(status_says(p, "\"damage\""));
	peer_command(p, WORLD_LOST);
	assert_true(status_says(p, "\"missing\":[{\"database\":\"p.tdb\""));
	assert_true(status_says(p, "\"damage\":\"it was made so\""));
	peer_close(p);
}

static void test_drain(void **state)
{
	struct peer *p = peer_open();
	struct answer a;
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));

	(void)state;
	assert_true(status_says(p, "\"draining\":{\"state\":\"off\","));
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_DRAIN, NULL, 0, &a), -1);
	writer_u32(&w, 2);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_DRAIN, data, sizeof(data), &a), -1);
	w = writer_of(data, sizeof(data));
	writer_u32(&w, 1);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_DRAIN, data, sizeof(data), &a), 0);
	assert_true(status_says(p, "\"draining\":{\"state\":\"draining\","));
	w = writer_of(data, sizeof(data));
	writer_u32(&w, 0);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_DRAIN, data, sizeof(data), &a), 0);
	assert_true(status_says(p, "\"draining\":{\"state\":\"off\","));
	peer_close(p);
}

/* There is nobody whom an active node waits for */
static void test_begin(void **state)
{
	struct peer *p = peer_open();
	struct answer a;
	uint8_t data[4] = { 1 };

	(void)state;
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_BEGIN, NULL, 0, &a), -1);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_BEGIN, data, sizeof(data), &a), -1);
	peer_close(p);
}

/* The mock refuses the request for all databases, and has a view change for a single one */
static void test_accept_loss(void **state)
{
	struct peer *p = peer_open();
	uint32_t all = CORE_ALL_DBS, one = 1;
	struct answer a;

	(void)state;
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_ACCEPT_LOSS, &all, 4, &a), -1);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_FORGET_LOSS, &all, 4, &a), -1);
	assert_int_equal(peer_control(p, 0, COTDB_CONTROL_ACCEPT_LOSS, &one, 4, &a), 0);
	peer_close(p);
}

/* ---- what is not cotdb's ---- */
static void test_refused(void **state)
{
	struct peer *p = peer_open();
	static const uint8_t data[64];
	uint32_t one = 1, zero = 0;
	struct answer a;

	(void)state;
	expect_refused(p, 1, CTDB_CONTROL_RELEASE_IP, data, 32, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_TAKEOVER_IP, data, 32, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_ADD_PUBLIC_IP, data, 36, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_DEL_PUBLIC_IP, data, 36, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_SET_IFACE_LINK_STATE, data, 24, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_RELOAD_PUBLIC_IPS, NULL, 0, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_IPREALLOCATED, NULL, 0, "Pacemaker");
	expect_refused(p, 0, CTDB_CONTROL_RELOAD_NODES_FILE, NULL, 0, "corosync");
	expect_refused(p, 0, CTDB_CONTROL_SET_LMASTERROLE, &zero, 4, "every active node");
	expect_refused(p, 1, CTDB_CONTROL_SET_RECMASTERROLE, &zero, 4, "every active node");
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_SET_LMASTERROLE, &one, 4, &a), 0);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_SET_RECMODE, &zero, 4, &a), 0);
	expect_refused(p, 0, CTDB_CONTROL_CHECK_SRVIDS, data, 8, "no longer");
	peer_close(p);
}

/* Why, for the admin: the ctdb command prints nothing */
static void test_refusals_in_status(void **state)
{
	struct peer *p = peer_open();
	static const char odd[] = "\033[31mno\n.tdb";
	struct answer a;
	uint32_t id = 7;

	(void)state;
	assert_true(status_says(p, "\"refused\":[]"));
	/* Nobody wants to read that a process is gone, which smbd asks all the time */
	assert_int_not_equal(peer_control(p, 0, CTDB_CONTROL_PROCESS_EXISTS, &id, 4, &a), 0);
	assert_true(status_says(p, "\"refused\":[]"));
	for (int i = 0; i < 3; i++)
		expect_refused(p, 0, CTDB_CONTROL_RELOAD_NODES_FILE, NULL, 0, "corosync");
	assert_true(status_says(p, "\"refused\":[{\"control\":\"RELOAD_NODES_FILE\",\"command\":"
				   "\"reloadnodes\",\"text\":\"the nodes come"));
	assert_true(status_says(p, "\"times\":3,\"pnn\":0,\"client_pnn\":0,"));
	/* By another node; and without an answer */
	expect_refused(p, 1, CTDB_CONTROL_SET_DB_STICKY, &id, 4, "0x00000007");
	assert_true(status_says(p, "\"times\":1,\"pnn\":1,\"client_pnn\":0,"));
	peer_ask(p, 0, CTDB_CONTROL_SHUTDOWN, 0, CTDB_CONTROL_NOREPLY, NULL, 0);
	assert_true(status_says(p, "\"command\":\"shutdown\""));
	peer_control(p, 0, CTDB_CONTROL_DB_ATTACH, odd, sizeof(odd), &a);
	assert_false(status_says(p, "u001b"));
	peer_close(p);
}

/* The last 16 are kept */
static void test_many_refusals(void **state)
{
	struct peer *p = peer_open();
	char words[64];

	(void)state;
	for (uint32_t id = 1; id <= 100; id++)
		expect_refused(p, 0, CTDB_CONTROL_SET_DB_STICKY, &id, 4, "no database");
	for (uint32_t id = 1; id <= 100; id++) {
		snprintf(words, sizeof(words), "with the id 0x%08x is", id);
		assert_int_equal(status_says(p, words), id > 84);
	}
	peer_close(p);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		ACTIVE(test_all_opcodes),
		ACTIVE(test_sizes),
		ACTIVE(test_own_sizes),
		ACTIVE(test_same_on_other_node),
		ACTIVE(test_other_node_goes),
		ACTIVE(test_other_node_is_silent),
		ACTIVE(test_nodemap),
		ACTIVE(test_tunables),
		ACTIVE(test_status_json),
		ACTIVE(test_status_numbers),
		ACTIVE(test_status_of_many),
		ACTIVE(test_lost_database),
		ACTIVE(test_drain),
		ACTIVE(test_begin),
		ACTIVE(test_accept_loss),
		ACTIVE(test_refused),
		ACTIVE(test_refusals_in_status),
		ACTIVE(test_many_refusals),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return peer_main(argc, argv, tests_run);
}
