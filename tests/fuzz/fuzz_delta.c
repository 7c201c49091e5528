/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_delta.c: libFuzzer's entry for records that travel as differences (daemon/core/wire/delta.h). A sender makes
 * real DELTAs, since a fuzzer would never guess a checksum, and the input changes the record and damages them. It is a
 * sequence of u8 what, u16 offset, u8 length, bytes. Run by tests/fuzz/run.
 */
#include <stdio.h>
#include <stdlib.h>
#include "daemon/core/wire/delta.h"
#include "tests/unit/daemon/core/core_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

#define PEER	    pnn_of(1)
#define TOTAL_BYTES 16384U
#define KEYS	    40

enum step {
	STEP_MOVE,    /* the record gets the bytes, and arrives as it was sent */
	STEP_DAMAGE,  /* the bytes overwrite a part of its DELTA */
	STEP_REPLACE, /* ... all of it from the offset on */
	STEP_COUNT
};

struct pair {
	struct core *sender, *receiver;
	uint8_t record[6000];
	size_t len;
	bool is_damaged; /* on this connection */
};

static void broken(const char *what)
{
	fprintf(stderr, "%s\n", what);
	abort();
}

static void pair_connect(struct pair *p)
{
	session_reset(&p->sender->node[1]->session);
	session_reset(&p->receiver->node[1]->session);
	p->is_damaged = false;
}

static struct core *end_new(struct world *w)
{
	struct core *c = node_with_peer(w);

	c->config.delta = (struct core_delta_limits){ 64, TOTAL_BYTES, 1000 };
	return c;
}

static void record_insert(struct pair *p, size_t at, struct slice bytes)
{
	if (p->len + bytes.len > sizeof(p->record))
		p->len /= 2;
	at %= p->len + 1;
	memmove(p->record + at + bytes.len, p->record + at, p->len - at);
	memcpy(p->record + at, bytes.p, bytes.len);
	p->len += bytes.len;
}

static void slots_check(const struct pair *p)
{
	const struct delta *from = p->sender->node[1]->session.delta;
	const struct delta *to = p->receiver->node[1]->session.delta;
	size_t bytes = 0;

	for (size_t i = 0; to != NULL && i < DELTA_SLOTS; i++) {
		const struct delta_slot *got = &to->in.slot[i];

		bytes += got->len;
		if (!p->is_damaged &&
		    (got->len != from->out.slot[i].len ||
		     (got->len > 0 && memcmp(got->buf, from->out.slot[i].buf, got->len) != 0)))
			broken("the two ends remember different packets");
	}
	if (bytes > TOTAL_BYTES / 2)
		broken("the receiver keeps too much");
}

static void step_play(struct pair *p, uint8_t what, size_t at, struct slice bytes)
{
	const enum step step = what % STEP_COUNT;
	const uint8_t key = what / STEP_COUNT % KEYS;
	struct packet grant = { .type = PACKET_GRANT, .key = slice_of(&key, 1) };
	struct slice run[2];
	uint8_t *copy; /* of its own, so that reading outside is noticed */
	uint32_t len;
	int rc;

	if (step == STEP_MOVE)
		record_insert(p, at, bytes);
	grant.data = slice_of(p->record, p->len);
	packet_send(p->sender, PEER, &grant);
	if (core_peer_output(p->sender, PEER, run) != 1)
		broken("nothing is sent");
	at = CORE_PACKET_HEADER + at % (run[0].len - CORE_PACKET_HEADER);
	len = (uint32_t)(step == STEP_REPLACE ? at + bytes.len : run[0].len);
	copy = core_alloc(len);
	memcpy(copy, run[0].p, step == STEP_REPLACE ? at : len);
	core_peer_sent(p->sender, PEER, run[0].len);
	if (step != STEP_MOVE) {
		memcpy(copy + at, bytes.p, bytes.len < len - at ? bytes.len : len - at);
		memcpy(copy, &len, sizeof(len));
		p->is_damaged = true;
	}
	rc = core_peer_input(p->receiver, PEER, slice_of(copy, len));
	free(copy);
	if (rc != CORE_TAKEN && !p->is_damaged)
		broken("a sound packet is refused");
	slots_check(p);
	if (rc != CORE_TAKEN)
		pair_connect(p);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	static struct world sending, receiving;
	struct pair pair = { .sender = end_new(&sending),
			     .receiver = end_new(&receiving),
			     .len = 500 };
	struct cursor story = cursor_of(p, len);
	struct slice bytes;
	uint8_t what, size;
	uint16_t at;

	/* The receiver drops what it has restored: fuzz_core.c is for what packets do */
	pair.receiver->node[1]->is_shunned = true;
	pair_connect(&pair);
	while (cursor_u8(&story, &what) == 0 && cursor_u16(&story, &at) == 0 &&
	       cursor_u8(&story, &size) == 0 &&
	       cursor_bytes(&story, size < story.left ? size : story.left, &bytes) == 0)
		step_play(&pair, what, at, bytes);
	core_free(pair.sender);
	core_free(pair.receiver);
	return 0;
}
