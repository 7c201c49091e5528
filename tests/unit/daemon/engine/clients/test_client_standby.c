/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_client_standby.c: what `ctdb stop`, continue, disable, enable, ban and unban see, packet by packet:
 * node 0 is the one that is asked, and 1 and 2 are others. Pacemaker is played by client_world.c.
 */
#include "client_peer.h"
#include "lib/payload.h"
#include "tests/unit/host_order.h"

#define BANNED	 CTDB_NODE_BANNED
#define STOPPED	 CTDB_NODE_STOPPED
#define DISABLED (CTDB_NODE_STOPPED | CTDB_NODE_PERMANENTLY_DISABLED)
#define BAN	 CTDB_CONTROL_SET_BAN_STATE

/* The node's flags, asked of node dest */
static uint32_t flags_of(struct peer *p, uint32_t dest, uint32_t pnn)
{
	struct ctdb_node node = { 0 };
	struct answer a;

	assert_int_equal(peer_control(p, dest, CTDB_CONTROL_GET_NODEMAP, NULL, 0, &a), 0);
	struct cursor c = cursor_of(a.control.data.p, a.control.data.len);
	uint32_t n;
	assert_int_equal(cursor_u32(&c, &n), 0);
	assert_true(pnn < n);
	for (uint32_t i = 0; i <= pnn; i++)
		assert_int_equal(ctdb_node_decode(&c, &node), 0);
	assert_int_equal(node.pnn, pnn);
	return node.flags;
}

struct ban {
	uint32_t pnn, seconds;
};

static int32_t move(struct peer *p, uint32_t pnn, uint32_t opcode, uint32_t seconds)
{
	struct ban ban = { pnn, seconds };
	struct answer a;

	return peer_control(p, pnn, opcode, opcode == BAN ? &ban : NULL,
			    opcode == BAN ? sizeof(ban) : 0, &a);
}

static void test_not_allowed(void **state)
{
	static const uint32_t opcodes[] = { CTDB_CONTROL_STOP_NODE, CTDB_CONTROL_CONTINUE_NODE,
					    CTDB_CONTROL_DISABLE_NODE, CTDB_CONTROL_ENABLE_NODE };
	struct peer *p = peer_open();

	(void)state;
	for (size_t i = 0; i < sizeof(opcodes) / sizeof(opcodes[0]); i++)
		expect_refused(p, 0, opcodes[i], NULL, 0, "Pacemaker decides");
	expect_refused(p, 0, BAN, &(struct ban){ 0, 60 }, 8, "Pacemaker decides");
	/* and the node map is as if there were no standby */
	peer_command(p, WORLD_NODE_2_STANDBY);
	peer_command(p, WORLD_NODE_2_GONE);
	assert_int_equal(flags_of(p, 0, 2), CTDB_NODE_DISCONNECTED | CTDB_NODE_UNHEALTHY);
	peer_close(p);
}

/* Each row begins with what the one before has left */
static void test_words(void **state)
{
	static const struct {
		uint32_t opcode, seconds, flags;
		int32_t status;
	} rows[] = {
		{ CTDB_CONTROL_CONTINUE_NODE, 0, 0, 0 },
		{ CTDB_CONTROL_STOP_NODE, 0, STOPPED, 0 },
		{ CTDB_CONTROL_ENABLE_NODE, 0, STOPPED, 0 },
		{ BAN, 60, STOPPED, -1 }, /* it would come back by itself */
		{ BAN, 0, STOPPED, 0 },
		{ CTDB_CONTROL_DISABLE_NODE, 0, DISABLED, 0 },
		{ CTDB_CONTROL_STOP_NODE, 0, DISABLED, 0 },
		{ CTDB_CONTROL_ENABLE_NODE, 0, 0, 0 },
		{ BAN, 13, 0, -1 }, /* Pacemaker fails */
		{ BAN, 60, BANNED, 0 },
		{ BAN, 70, BANNED, 0 },
		{ CTDB_CONTROL_CONTINUE_NODE, 0, BANNED, 0 },
		{ BAN, 0, 0, 0 },
		{ BAN, 60, BANNED, 0 },
		{ CTDB_CONTROL_STOP_NODE, 0, STOPPED, 0 },
		{ CTDB_CONTROL_CONTINUE_NODE, 0, 0, 0 },
	};

	(void)state;
	for (uint32_t pnn = 0; pnn < 3; pnn++) {
		struct peer *p = peer_open(), *other = peer_open();

		peer_command(p, WORLD_CTDB_MOVES);
		peer_command(p, WORLD_CTDB_ASKS);
		for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
			assert_int_equal(move(p, pnn, rows[i].opcode, rows[i].seconds),
					 rows[i].status);
			assert_int_equal(flags_of(p, 0, pnn), rows[i].flags);
			assert_int_equal(flags_of(other, 0, pnn), rows[i].flags);
		}
		peer_close(other);
		peer_close(p);
	}
}

static void test_refused(void **state)
{
	struct peer *p = peer_open();

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	expect_refused(p, 0, BAN, &(struct ban){ 1, 60 }, 8, "malformed ban");
	expect_refused(p, 77, CTDB_CONTROL_STOP_NODE, NULL, 0, "a single node");
	assert_int_equal(move(p, 1, CTDB_CONTROL_STOP_NODE, 0), 0);
	assert_int_equal(move(p, 2, CTDB_CONTROL_STOP_NODE, 0), 0);
	expect_refused(p, 0, CTDB_CONTROL_STOP_NODE, NULL, 0, "the last active node");
	expect_refused(p, 0, BAN, &(struct ban){ 0, 60 }, 8, "the last active node");
	peer_close(p);
}

/* `ctdb shutdown` gets no answer, so only the status has the reason */
static void test_shutdown_fails(void **state)
{
	struct peer *p = peer_open();

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	peer_ask(p, 4, CTDB_CONTROL_SHUTDOWN, 0, CTDB_CONTROL_NOREPLY, NULL, 0);
	assert_int_equal(move(p, 1, BAN, 60), 0); /* which is done after it */
	assert_true(status_says(p, "\"command\":\"shutdown\",\"text\":\"it has failed"));
	peer_close(p);
}

/* Several commands at once: what is under way counts for the next one */
static void test_at_once(void **state)
{
	static const struct {
		struct ban ban;
		int32_t status;
	} rows[] = {
		{ { 1, 14 }, 0 },
		{ { 2, 14 }, 0 },
		{ { 0, 60 }, -1 }, /* the last one */
		{ { 2, 0 }, 0 },   /* taken back */
	};
	const uint32_t n = sizeof(rows) / sizeof(rows[0]);
	struct peer *p = peer_open();
	uint32_t first = 0;
	struct answer a;

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t reqid =
		    peer_ask(p, rows[i].ban.pnn, BAN, 0, 0, &rows[i].ban, sizeof(struct ban));

		first = i == 0 ? reqid : first;
	}
	for (uint32_t i = 0; i < n; i++) {
		peer_receive(p, &a);
		assert_in_range(a.h.reqid, first, first + n - 1);
		assert_int_equal(a.control.status, rows[a.h.reqid - first].status);
	}
	assert_int_equal(flags_of(p, 0, 0), 0);
	assert_int_equal(flags_of(p, 0, 1), BANNED);
	assert_int_equal(flags_of(p, 0, 2), 0);
	peer_close(p);
}

/* A node that is off has no daemon: this one brings it back, and answers for it */
static void test_absent(void **state)
{
	struct ctdb_disable_request disable = { .pnn = 0, .srvid = 0xCE77, .timeout_s = 20 };
	struct peer *p = peer_open();
	struct answer a;
	uint8_t buf[64];
	struct writer w = writer_of(buf, sizeof(buf));

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	peer_command(p, WORLD_NODE_2_GONE);
	assert_int_equal(flags_of(p, 0, 2), CTDB_NODE_DISCONNECTED | CTDB_NODE_UNHEALTHY);
	peer_command(p, WORLD_NODE_2_STANDBY);
	assert_int_equal(flags_of(p, 0, 2), STOPPED);
	expect_refused(p, 2, CTDB_CONTROL_PING, NULL, 0, "disconnected");

	peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, disable.srvid, 0, NULL, 0);
	peer_receive(p, &a);
	ctdb_disable_request_encode(&w, &disable);
	peer_message(p, 2, CTDB_SRVID_DISABLE_TAKEOVER_RUNS, w.p, w.len);
	peer_receive(p, &a);
	assert_int_equal(a.message.srvid, disable.srvid);
	assert_int_equal(a.message.data.p[LOW_U32], 2);

	assert_int_equal(move(p, 2, CTDB_CONTROL_CONTINUE_NODE, 0), 0);
	assert_int_equal(flags_of(p, 0, 2), CTDB_NODE_DISCONNECTED | CTDB_NODE_UNHEALTHY);
	peer_close(p);
}

/* The command asks another node when its own one is banned, and wants a takeover run of the leader,
 * which may be the node that goes */
static void test_own(void **state)
{
	struct ctdb_srvid_request run = { .pnn = 0, .srvid = 0xCE78 };
	struct peer *p = peer_open(), *later;
	struct answer a;
	uint8_t buf[64];
	struct writer w = writer_of(buf, sizeof(buf));

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	assert_int_equal(move(p, 0, BAN, 60), 0);
	assert_int_equal(flags_of(p, 1, 0), BANNED);
	later = peer_open();
	peer_command(later, WORLD_CTDB_ASKS);
	assert_int_equal(flags_of(later, 2, 0), BANNED); /* node 2 would not answer */
	peer_close(later);
	peer_command(p, WORLD_INACTIVE); /* no leader */
	peer_ask(p, 0, CTDB_CONTROL_REGISTER_SRVID, run.srvid, 0, NULL, 0);
	peer_receive(p, &a);
	ctdb_srvid_request_encode(&w, &run);
	peer_message(p, CTDB_BROADCAST_CONNECTED, CTDB_SRVID_TAKEOVER_RUN, w.p, w.len);
	peer_receive(p, &a);
	assert_int_equal(a.message.srvid, run.srvid);
	peer_close(p);
}

/* Asks for a takeover run, and returns whether that is answered at once */
static bool takeover_is_over(struct peer *p)
{
	uint8_t buf[64];
	struct writer w = writer_of(buf, sizeof(buf));
	struct answer a;

	ctdb_srvid_request_encode(&w, &(struct ctdb_srvid_request){ .pnn = 0, .srvid = 0xCE78 });
	peer_message(p, CTDB_BROADCAST_CONNECTED, CTDB_SRVID_TAKEOVER_RUN, w.p, w.len);
	peer_ask(p, 0, CTDB_CONTROL_GET_PNN, 0, 0, NULL, 0);
	peer_receive(p, &a);
	if (a.h.operation != CTDB_REQ_MESSAGE)
		return false;
	peer_receive(p, &a);
	return true;
}

/* `ctdb disable` used to return while the node still had its addresses */
static void test_addresses_leave(void **state)
{
	struct peer *disable = peer_open(), *sync = peer_open(), *other = peer_open();
	struct peer *waiting[] = { disable, sync };
	struct answer a;

	(void)state;
	peer_command(other, WORLD_CTDB_MOVES);
	peer_command(other, WORLD_ADDRESS_HERE);
	assert_int_equal(move(other, 0, BAN, 1), 0);
	assert_true(takeover_is_over(other)); /* so is the ban */
	assert_int_equal(move(disable, 0, CTDB_CONTROL_DISABLE_NODE, 0), 0);
	assert_false(takeover_is_over(disable));
	assert_false(takeover_is_over(disable));
	assert_false(takeover_is_over(sync));
	assert_int_equal(move(other, 2, CTDB_CONTROL_STOP_NODE, 0), 0);
	assert_int_equal(move(other, 2, CTDB_CONTROL_CONTINUE_NODE, 0), 0);
	assert_true(takeover_is_over(other));
	peer_command(other, WORLD_ADDRESS_GONE);
	for (size_t i = 0; i < 2; i++) {
		peer_receive(waiting[i], &a);
		assert_int_equal(a.message.srvid, 0xCE78);
		assert_memory_equal(a.message.data.p, &(int32_t){ 0 }, 4);
		peer_close(waiting[i]);
	}
	/* Node 2 has not reported its addresses */
	assert_int_equal(move(other, 2, CTDB_CONTROL_STOP_NODE, 0), 0);
	assert_false(takeover_is_over(other));
	peer_close(other);
}

/* A ban that is over before it is reported: the command sees its flag, and the node does not keep it */
static void test_short_ban(void **state)
{
	struct peer *p = peer_open(), *other = peer_open();

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	peer_command(p, WORLD_CTDB_ASKS);
	for (uint32_t pnn = 0; pnn < 2; pnn++) {
		assert_int_equal(move(p, pnn, BAN, 1), 0);
		assert_int_equal(flags_of(p, 0, pnn), BANNED);
		assert_int_equal(flags_of(other, 0, pnn), 0);
	}
	peer_close(other);
	peer_close(p);
}

/* Samba's processes would not start on a node that they see as stopped */
static void test_samba_goes_on(void **state)
{
	struct peer *p = peer_open(), *other = peer_open();

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	assert_int_equal(move(p, 0, CTDB_CONTROL_STOP_NODE, 0), 0);
	assert_int_equal(flags_of(p, 0, 0), STOPPED);
	assert_int_equal(flags_of(other, 0, 0), 0);
	peer_command(other, WORLD_CTDB_ASKS);
	assert_int_equal(flags_of(other, 0, 0), STOPPED);
	peer_close(other);
	peer_close(p);
}

/* The engine leaves when the command has gone that has stopped this node */
static void test_leave(void **state)
{
	struct peer *other = peer_open(), *p = peer_open();

	(void)state;
	peer_command(p, WORLD_CTDB_MOVES);
	assert_int_equal(move(p, 0, CTDB_CONTROL_STOP_NODE, 0), 0);
	peer_command(other, WORLD_LEAVE);
	assert_int_equal(flags_of(other, 0, 1), 0);
	assert_int_equal(flags_of(p, 0, 0), STOPPED);
	peer_close(p);
	peer_expect_end(other);
	peer_close(other);
}

static int tests(void)
{
	const struct CMUnitTest all[] = {
		ACTIVE(test_not_allowed),    ACTIVE(test_words),	   ACTIVE(test_refused),
		ACTIVE(test_at_once),	     ACTIVE(test_absent),	   ACTIVE(test_own),
		ACTIVE(test_short_ban),	     ACTIVE(test_samba_goes_on),   ACTIVE(test_leave),
		ACTIVE(test_shutdown_fails), ACTIVE(test_addresses_leave),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}

int main(int argc, char **argv)
{
	return peer_main(argc, argv, tests);
}
