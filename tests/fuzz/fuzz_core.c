/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_core.c: libFuzzer's entry for what comes to the core from other nodes: messages over CPG and
 * packets over the data plane. Its input is a story: steps that befall one node, which is active
 * beside a peer (tests/unit/daemon/core/core_world.c). A step is u8 what (enum step), u16 length, bytes. Where
 * a fuzzer would have to guess a number that the node drew (name of the view, sequence number), a
 * step puts the right one in; another one leaves the bytes as they are.
 *
 * Whatever a peer says, the node may drop it, close the connection or retire, but not read outside,
 * run into bug(), or own an impossible number of anything. The peer lies here, and clients write anything into
 * the file; what comes from oneself comes as it was multicast, and in order.
 *
 * With FUZZ_SEEDS=FOLDER it writes stories to begin with, one for each kind of message and packet,
 * and ends. Run by tests/fuzz/run.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "daemon/common/log.h"
#include "lib/jenkins.h"
#include "lib/payload.h"
#include "tests/unit/daemon/core/core_world.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

enum step {
	STEP_CONTROL,	   /* a message of the peer, as it is */
	STEP_CONTROL_HERE, /* ... about this view */
	STEP_PACKET,	   /* a packet of the peer, as it is */
	STEP_PACKET_NEXT,  /* ... the next of its session, of this generation */
	STEP_OWN,	   /* the oldest own message that is not delivered yet */
	STEP_TIME,	   /* u8: so many times 100 ms */
	STEP_TOGETHER,	   /* a new view of both */
	STEP_ALONE,	   /* ... of this node alone */
	STEP_PERSISTED,	   /* the plan is on disk */
	STEP_SWEPT,	   /* the sweep ends */
	STEP_CALL,	   /* a client asks for the record of that key */
	STEP_LOCKED,	   /* from now on another process has the chain lock */
	STEP_UNLOCKED,	   /* ... no longer; bytes: the key */
	STEP_RECONNECT,	   /* the link is lost, and back */
	STEP_STORE,	   /* the store has done all that it was asked for */
	STEP_CLIENT,	   /* u8 enum wish */
	STEP_RECORD,	   /* a client writes the file: struct record_header, and bytes of a body */
	STEP_FOUND,  /* the sweep, and the last read of a pass, find that record; bytes: its key */
	STEP_FILE,   /* u8: 1 full, 2 unreadable, 4 unwritable, 8 not to be locked */
	STEP_QUORUM, /* u8: whether there is */
	STEP_RECLOCK, /* a recovery lock is configured, and its helper answers: u8 enum core_reclock_result */
	STEP_COUNT
};

/* What clients and admins of the node want, of its first database or of p.tdb, which is persistent */
enum wish {
	WISH_ATTACH,
	WISH_ATTACH_PERSISTENT,
	WISH_DETACH,
	WISH_WIPE,
	WISH_COMMIT,
	WISH_REPLACE,
	WISH_PUSH,
	WISH_TRAVERSE,
	WISH_DRAIN,
	WISH_DRAIN_NO_MORE,
	WISH_LEAVE,
	WISH_GONE, /* the client ends */
	WISH_COUNT
};
#define CLIENT 1U

/* The node's own messages on their way, oldest first */
#define OWN_MAX 32
struct own {
	uint8_t *p;
	size_t len;
};

static struct world world;
static struct core_ops ops;
static struct own own[OWN_MAX];
static size_t own_n;
static uint64_t ring_seq;

/* ---- the world: that of the unit tests, but for what a story has to remember ---- */

static void own_drop(void)
{
	free(own[0].p);
	memmove(own, own + 1, --own_n * sizeof(own[0]));
}

static void story_multicast(void *v, const void *msg, size_t len)
{
	(void)v;
	if (own_n == OWN_MAX)
		own_drop();
	own[own_n].p = malloc(len);
	if (own[own_n].p == NULL)
		abort();
	memcpy(own[own_n].p, msg, len);
	own[own_n++].len = len;
}

static struct core *story_begin(void)
{
	struct core *c = node_with_peer(&world);

	ops = *c->ops;
	ops.multicast = story_multicast;
	c->ops = &ops;
	core_vacuum_tune(c, 10, 100);
	ring_seq = ring.seq;
	return c;
}

static void story_end(struct core *c)
{
	while (own_n > 0)
		own_drop();
	core_free(c);
}

/* ---- steps ---- */

static void control_repair(const struct core *c, uint8_t *p, size_t len)
{
	const struct mcast_kind *kind = len >= 9 ? parts_mcast(p[0]) : NULL;
	struct writer w;

	if (kind == NULL || !kind->is_of_view)
		return;
	w = writer_of(p + 1, 8);
	writer_u64(&w, mcast_view_name(c, p[0]));
}

static void packet_repair(const struct core *c, uint8_t *p, size_t len)
{
	struct writer w = writer_of(p, len);
	uint8_t type;

	if (len < CORE_PACKET_HEADER)
		return;
	type = p[4];
	writer_u32(&w, (uint32_t)len);
	writer_u8(&w, type);
	writer_zero(&w, 3);
	writer_u32(&w, c->active.generation);
	writer_u32(&w, 0);
	writer_u64(&w, type == PACKET_ACK ? 0 : core_peer_received(c, pnn_of(1)) + 1);
	/* the acknowledgement stays as it is: it is the peer's to invent */
}

static void step_group(struct core *c, const struct core_member *m, size_t n)
{
	struct core_ring now = { .node = ring.node, .seq = ++ring_seq };

	core_quorum(c, true, now, NULL, 0);
	core_membership(c, m, n, now);
}

static void step_call(struct core *c, struct slice key)
{
	struct core_db_info info;
	struct core_call call = { .callid = CALL_NULL, .key = key };

	if (core_db_info(c, 0, &info) != 0)
		return;
	call.db_id = info.db_id;
	(void)core_call(c, CLIENT, 1, &call);
}

static void step_unlocked(struct core *c, struct slice key)
{
	struct core_db_info info;

	world.is_locked_outside = false;
	if (core_db_info(c, 0, &info) == 0)
		core_key_unlocked(c, info.db_id, key);
}

static void step_store(struct core *c)
{
	struct core_db_info info;

	for (size_t i = 0; core_db_info(c, i, &info) == 0; i++) {
		core_db_frozen(c, info.db_id);
		core_commit_checked(c, info.db_id, world.checking, 0);
		core_commit_applied(c, info.db_id, world.applying, 0);
		core_transfer_written(c, info.db_id, world.receiving, 0);
	}
	if (world.reads > 0)
		core_traverse_read_end(c, world.read[(world.reads - 1) % 8].cookie, CORE_CHAIN_END,
				       0);
}

static void step_record(struct slice bytes)
{
	world.has_record = bytes.len >= sizeof(world.header);
	if (world.has_record)
		memcpy(&world.header, bytes.p, sizeof(world.header));
	world.record_len = bytes.len % sizeof(world.header);
}

static void step_found(struct core *c, struct slice key)
{
	const struct core_sweep_entry swept = { key, world.header };
	uint8_t value[RECORD_HEADER_SIZE] = { 0 };
	const struct core_traverse_entry read = { key, slice_of(value, sizeof(value)) };
	struct core_db_info info;

	if (core_db_info(c, 0, &info) == 0)
		(void)core_sweep_batch(c, info.db_id, c->active.generation, &swept, 1);
	memcpy(value, &world.header, sizeof(world.header));
	if (world.reads > 0)
		core_traverse_records(c, world.read[(world.reads - 1) % 8].cookie, &read, 1);
}

static void step_local(struct core *c, enum step step, struct slice bytes)
{
	uint8_t what = bytes.len > 0 ? bytes.p[0] : 0;

	if (step == STEP_RECORD) {
		step_record(bytes);
	} else if (step == STEP_FOUND) {
		step_found(c, bytes);
	} else if (step == STEP_FILE) {
		world.is_full = what & 1;
		world.is_unreadable = what & 2;
		world.is_unwritable = what & 4;
		world.is_broken = what & 8;
	} else if (step == STEP_QUORUM) {
		core_quorum(c, what != 0, c->view->ring, two_nodes, 2);
	} else {
		c->config.has_lock = true;
		core_reclock_result(c, (enum core_reclock_result)(what % (CORE_RECLOCK_DOWN + 1)),
				    (struct core_reclock_id){ .ino = 1 }, "");
	}
}

static void step_commit(struct core *c, bool is_whole)
{
	uint8_t buf[256], value[RECORD_HEADER_SIZE + 8] = { 0 };
	uint32_t db_id = jenkins_db_id("p.tdb");
	struct writer w = writer_of(buf, sizeof(buf));

	value[RECORD_HEADER_SIZE] = (uint8_t)(world.becomes.seq + 1);
	ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ db_id, 1 });
	ctdb_rec_data_encode(
	    &w, &(struct ctdb_rec_data){ .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
					 .data = slice_of(value, sizeof(value)) });
	(is_whole ? core_replace : core_commit)(c, CLIENT, 1, db_id, slice_of(buf, w.len));
}

static void step_client(struct core *c, enum wish wish)
{
	const struct record_header h = { .rsn = 7,
					 .dmaster = c->self,
					 .flags = RECORD_MIGRATED_WITH_DATA };
	struct core_db_info info = { 0 };

	(void)core_db_info(c, 0, &info);
	switch (wish) {
	case WISH_ATTACH:
	case WISH_ATTACH_PERSISTENT:
		(void)core_attach(c, wish == WISH_ATTACH ? "a.tdb" : "p.tdb",
				  wish == WISH_ATTACH ? 0 : DB_PERSISTENT);
		break;
	case WISH_DETACH:
		(void)core_detach(c, info.db_id);
		break;
	case WISH_WIPE:
		(void)core_wipe(c, info.db_id);
		break;
	case WISH_COMMIT:
	case WISH_REPLACE:
		step_commit(c, wish == WISH_REPLACE);
		break;
	case WISH_PUSH:
		(void)core_push(c, info.db_id, slice_of("key", 3), &h, slice_of("body", 4));
		core_emptied(c, info.db_id, slice_of("key", 3), &h);
		break;
	case WISH_TRAVERSE:
		(void)core_traverse(c, CLIENT, &(struct core_traverse){ .db_id = info.db_id });
		core_client_drained(c, CLIENT);
		break;
	case WISH_DRAIN:
	case WISH_DRAIN_NO_MORE:
		core_drain(c, wish == WISH_DRAIN);
		break;
	case WISH_LEAVE:
		core_leave(c, 1000);
		break;
	case WISH_GONE:
		core_client_gone(c, CLIENT);
		break;
	case WISH_COUNT:
		break;
	}
}

/* p is a copy of its own, so that reading outside is noticed */
static void step_play(struct core *c, enum step step, uint8_t *p, size_t len)
{
	struct slice bytes = slice_of(p, len), run[2];

	switch (step) {
	case STEP_CONTROL_HERE:
		control_repair(c, p, len);
		[[fallthrough]];
	case STEP_CONTROL:
		core_multicast(c, pnn_of(1), 9, bytes);
		break;
	case STEP_PACKET_NEXT:
		packet_repair(c, p, len);
		[[fallthrough]];
	case STEP_PACKET:
		(void)core_peer_input(c, pnn_of(1), bytes);
		break;
	case STEP_OWN:
		if (own_n == 0)
			break;
		core_multicast(c, pnn_of(0), 1, slice_of(own[0].p, own[0].len));
		own_drop();
		break;
	case STEP_TIME:
		world.now += len > 0 ? p[0] * 100U : 10U;
		core_tick(c);
		break;
	case STEP_TOGETHER:
		step_group(c, both, 2);
		break;
	case STEP_ALONE:
		step_group(c, both, 1);
		break;
	case STEP_PERSISTED:
		plan_saved(&world);
		break;
	case STEP_SWEPT:
		for (size_t i = 0; i < c->databases->n; i++)
			core_sweep_end(c, c->databases->db[i]->db_id, c->active.generation);
		break;
	case STEP_CALL:
		step_call(c, bytes);
		break;
	case STEP_LOCKED:
		world.is_locked_outside = true;
		break;
	case STEP_UNLOCKED:
		step_unlocked(c, bytes);
		break;
	case STEP_RECONNECT:
		core_peer_down(c, pnn_of(1));
		if (c->node[1] != NULL)
			(void)core_peer_up(c, pnn_of(1), c->node[1]->boot_id, len > 0 ? p[0] : 0);
		break;
	case STEP_STORE:
		step_store(c);
		break;
	case STEP_CLIENT:
		step_client(c, (enum wish)(len > 0 ? p[0] % WISH_COUNT : 0));
		break;
	default:
		step_local(c, step, bytes);
		break;
	}
	/* the link takes all that there is */
	for (size_t n = core_peer_output(c, pnn_of(1), run); n > 0;
	     n = core_peer_output(c, pnn_of(1), run))
		core_peer_sent(c, pnn_of(1), run[0].len);
}

static void check_bounds(const struct core *c)
{
	struct core_status status;
	struct core_node_status node;

	core_status(c, &status);
	for (size_t i = 0; core_node_status(c, i, &node) == 0; i++)
		assert_true(pnn_is_valid(node.pnn));
	assert_true(c->membership->fact_n <= FACT_COUNT);
	assert_true(c->membership->started_n <= STARTED_COUNT);
	assert_true(c->databases->n <= CORE_MAX_DBS);
	assert_true(c->active.n <= 2);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct core *c = story_begin();
	struct cursor story = cursor_of(p, len);
	struct slice bytes;
	uint16_t size;
	uint8_t what;

	while (!c->is_retired && cursor_u8(&story, &what) == 0 && cursor_u16(&story, &size) == 0) {
		uint8_t *copy;

		if (size > story.left)
			size = (uint16_t)story.left;
		if (cursor_bytes(&story, size, &bytes) != 0)
			break;
		copy = malloc(size);
		if (copy == NULL)
			abort();
		if (size > 0)
			memcpy(copy, bytes.p, size);
		step_play(c, (enum step)(what % STEP_COUNT), copy, size);
		free(copy);
		check_bounds(c);
	}
	story_end(c);
	return 0;
}

/* ---- stories to begin with ---- */

static const char *seeds;
static struct writer tale;

static void tell(enum step step, const void *p, size_t len)
{
	writer_u8(&tale, (uint8_t)step);
	writer_u16(&tale, (uint16_t)len);
	writer_bytes(&tale, p, len);
}

static void tell_write(const char *kind, unsigned int number)
{
	char path[4096];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s-%u", seeds, kind, number);
	f = fopen(path, "we");
	if (f == NULL || tale.failed || fwrite(tale.p, 1, tale.len, f) != tale.len ||
	    fclose(f) != 0) {
		fprintf(stderr, "%s cannot be written\n", path);
		exit(EXIT_FAILURE);
	}
	tale.len = 0;
}

/* The last message that the node sent is the peer's */
static void tell_last(void)
{
	assert_true(own_n > 0);
	tell(STEP_CONTROL_HERE, own[own_n - 1].p, own[own_n - 1].len);
}

static void tell_controls(struct core *c)
{
	struct incarnation inc = { .pnn = { 2 }, .boot_id = 5 };

	mcast_send_held(c);
	tell_last();
	tell_write("control", MCAST_HELD);
	mcast_send_tried(c, c->view->digest, pnn_of(0), REASON_LOCK_NOT_SHARED, 1);
	tell_last();
	tell_write("control", MCAST_TRIED);
	mcast_send_lock_failed(c, REASON_LOCK_BUSY);
	tell_last();
	tell_write("control", MCAST_LOCK_FAILED);
	mcast_send_fact(c, inc, FACT_FENCED);
	tell_last();
	tell_write("control", MCAST_FACT);
	mcast_send_restart(c);
	tell_last();
	tell_write("control", MCAST_RESTART);
	assert_int_equal(core_attach(c, "b.tdb", 0), -EINPROGRESS);
	tell_last();
	tell_write("control", MCAST_ATTACH);
}

/* A client's wish, on which both members vote or to which both hold */
static void tell_wish(struct core *c, enum wish wish, enum mcast_type vote)
{
	const uint8_t persistent = WISH_ATTACH_PERSISTENT, what = (uint8_t)wish;
	struct packet p = { .type = PACKET_PREPARED, .db_id = jenkins_db_id("p.tdb"), .id = 1 };
	const struct ballot first = { .number = 1 };
	struct core_db_info info;
	struct writer w;

	assert_int_equal(core_db_info(c, 0, &info), 0);
	tell(STEP_CLIENT, &persistent, 1);
	tell(STEP_OWN, NULL, 0);
	tell(STEP_SWEPT, NULL, 0);
	packet_prepare(c, c->node[1], &(struct packet){ .type = PACKET_DONE }, &w);
	tell(STEP_PACKET_NEXT, w.p, w.len);
	tell(STEP_CLIENT, &what, 1);
	tell(STEP_OWN, NULL, 0);
	tell(STEP_STORE, NULL, 0);
	for (int i = 0; i < 2; i++, p.type = PACKET_APPLIED) {
		packet_prepare(c, c->node[1], &p, &w);
		tell(STEP_PACKET_NEXT, w.p, w.len);
		tell(STEP_OWN, NULL, 0);
		tell(STEP_STORE, NULL, 0);
	}
	ballot_vote(c, vote, info.db_id, &first, true, "");
	tell_last();
	tell(STEP_TIME, "\x10", 1);
	tell_write("wish", wish);
}

/* A new view of both, up to its generation. The peer's STATE is the node's own, as an incarnation
 * that was never active, or (is_old) as the one that is. */
static void tell_view(struct core *c, bool is_old)
{
	struct states s;

	step_group(c, both, 2);
	s.len = own[own_n - 1].len;
	memcpy(s.theirs, own[own_n - 1].p, s.len);
	s.theirs[9] ^= 0x55; /* boot id, behind type and view */
	if (!is_old)
		memset(s.theirs + 29, 0, 5);
	tell(STEP_TOGETHER, NULL, 0);
	tell(STEP_OWN, NULL, 0);
	tell(STEP_CONTROL_HERE, s.theirs, s.len);
	tell(STEP_OWN, NULL, 0);
	tell(STEP_PERSISTED, NULL, 0);
	tell(STEP_OWN, NULL, 0);
	mcast_send_accept(c, c->membership->generation + 1);
	tell_last();
	mcast_send_activate(c);
	tell_last();
	tell(STEP_SWEPT, NULL, 0);
	tell(STEP_TIME, "\x10", 1);
	tell_write("view", is_old);
}

static void tell_packets(struct core *c)
{
	struct core_db_info info;
	uint8_t entries[64];
	struct writer e = writer_of(entries, sizeof(entries)), w;

	assert_int_equal(core_db_info(c, 0, &info), 0);
	writer_u64(&e, 7);
	writer_u8(&e, 1);
	writer_block(&e, "key", 3);
	for (int type = PACKET_ACK; type < PACKET_TYPES; type++) {
		struct packet p = { .type = (uint8_t)type,
				    .db_id = info.db_id,
				    .orig = 1,
				    .dmaster = { 1 },
				    .rsn = 7,
				    .n = 1,
				    .key = slice_of("key", 3),
				    .data = type == PACKET_REPORT ||
						    (type >= PACKET_RETURN && type <= PACKET_ERASED)
						? slice_of(e.p, e.len)
						: slice_of("body", 4) };

		packet_prepare(c, c->node[1], &p, &w);
		tell(STEP_PACKET_NEXT, w.p, w.len);
		tell(STEP_SWEPT, NULL, 0);
		tell_write("packet", (unsigned int)type);
		tell(STEP_CALL, "key", 3);
		tell(STEP_LOCKED, NULL, 0);
		tell(STEP_PACKET_NEXT, w.p, w.len);
		tell(STEP_RECONNECT, "\1", 1);
		tell(STEP_UNLOCKED, "key", 3);
		tell_write("packet-late", (unsigned int)type);
		/* an own record with the highest rsn and all marks */
		tell(STEP_RECORD, "\xff\xff\xff\xff\xff\xff\xff\xff\0\0\0\0\xff\xff\xff\xff", 16);
		tell(STEP_FOUND, "key", 3);
		tell(STEP_PACKET_NEXT, w.p, w.len);
		tell(STEP_CALL, "key", 3);
		tell(STEP_TIME, "\x10", 1);
		tell_write("packet-damaged", (unsigned int)type);
	}
}

static void tell_all(void)
{
	static uint8_t buf[65536];
	struct core *c;

	tale = writer_of(buf, sizeof(buf));
	c = story_begin();
	tell_packets(c);
	for (int wish = 0; wish < WISH_COUNT; wish++)
		tell_wish(c, (enum wish)wish, wish == WISH_WIPE ? MCAST_WIPE_VOTE : MCAST_VOTE);
	tell_view(c, true);
	story_end(c);
	c = story_begin();
	tell_view(c, false);
	tell_controls(c);
	story_end(c);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc, (void)argv;
	log_level_set(LOG_EMERG);
	seeds = getenv("FUZZ_SEEDS");
	if (seeds == NULL)
		return 0;
	tell_all();
	exit(EXIT_SUCCESS);
}
