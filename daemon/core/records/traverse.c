/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * traverse.c: all records of a database, for a client that asks for them.
 *
 * The node that the client asks is the traverse's origin. It has one part for each active node, and
 * asks it for one batch after the other: ASK names the hash chain where the batch begins, RECORDS
 * bring it, END says where the next one begins. Nothing is asked for while much waits to be read by
 * the client; so a slow client stops the readers of its own traverse on all nodes, and what is on
 * its way is at most PARTS_AT_ONCE batches. A node that reads remembers nothing between two
 * batches.
 *
 * Each node reports the records that it owns according to its file (dmaster). A record that moves
 * while its old and its new owner are read may be reported twice, or not at all; every other one is
 * reported.
 *
 * The packets belong to a generation, like those of the records (R1). At ACTIVATE the readers
 * forget what they were asked, and the origin asks again, beginning with the batch that was on its
 * way: its records may be reported twice. A round number shows which ASK an answer belongs to, so
 * that a late one does no harm. What a node owned that is no longer there cannot be reported: such
 * a traverse has failed, as it has when a node does not answer in time or cannot read its file. The
 * other nodes' records are reported all the same, but the end is not.
 *
 * A patient traverse begins with a roll call: it asks each node for the batch behind its last chain,
 * and a node answers that when its recovery is over and no record that it is the lmaster of is an
 * orphan (scan.c). So the records of a lost node have their new
 * owners before any is read, and a node that is lost and not noticed yet holds up the traverse before
 * its client has got anything. Until then it begins anew in each generation.
 *
 * A traverse of one node's file includes the stale records (I3). So it has each record at least as new as that node's
 * clients have last written it, however often it moves.
 *
 * A member in doubt (doubt.c) will not answer in this generation. Only patient traverses of servers wait for the next.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "doubt.h"
#include "traverse.h"

#define PARTS_AT_ONCE	    4U
#define TRAVERSE_PER_CLIENT 4U
#define TRAVERSE_MAX	    256U
/* CTDB's rec_data: u32 length of all, u32 tag, u32 and u32 lengths of key and data, key, data */
#define REC_DATA_FIXED 16U

/* One node's share of a traverse, at the origin */
struct part {
	struct incarnation inc;
	uint32_t chain; /* where its next batch, or the one that is asked for, begins */
	uint32_t round;
	bool is_asked, has_ended;
	uint64_t asked_ms;
};

struct traverse {
	TAILQ_ENTRY(traverse) link;
	struct core_traverse ask;
	uint64_t ticket, client;
	uint8_t mode;
	bool is_roll_call;
	bool has_told; /* its client was sent a record */
	char why[128]; /* it has failed */
	size_t part_n;
	struct part *part;
};

struct traverses *traverses_get(struct core *c)
{
	if (c->records->traverses == NULL) {
		c->records->traverses = core_alloc(sizeof(*c->records->traverses));
		TAILQ_INIT(&c->records->traverses->list);
	}
	return c->records->traverses;
}

struct writer traverse_writer(struct core *c, size_t size)
{
	struct traverses *a = traverses_get(c);

	/* one that was made for a single long record is not kept */
	if (a->size < size || (a->size > 4 * RECORDS_BYTES && size <= RECORDS_BYTES)) {
		a->size = size > RECORDS_BYTES ? size : RECORDS_BYTES;
		free(a->buf);
		a->buf = core_alloc(a->size);
	}
	return writer_of(a->buf, a->size);
}

/* ---- the origin: to the client ---- */

static void traverse_tell(struct core *c, const struct traverse *t, struct slice key,
			  struct slice value)
{
	size_t length = REC_DATA_FIXED + key.len + value.len;
	struct writer w = traverse_writer(c, length);

	writer_u32(&w, (uint32_t)length);
	writer_u32(&w, t->ask.tag);
	writer_u32(&w, (uint32_t)key.len);
	writer_u32(&w, (uint32_t)value.len);
	writer_bytes(&w, key.p, key.len);
	writer_bytes(&w, value.p, value.len);
	message_deliver(c, t->ask.srvid, slice_of(w.p, w.len));
}

static void traverse_drop(struct traverses *a, struct traverse *t)
{
	TAILQ_REMOVE(&a->list, t, link);
	a->n--;
	free(t->part);
	free(t);
}

static void traverse_finish(struct core *c, struct traverse *t)
{
	struct traverses *a = c->records->traverses;
	const struct slice none = { 0 };

	if (t->why[0] == '\0') {
		traverse_tell(c, t, none, none);
	} else {
		c->count.traverses_failed++;
		c->ops->traverse_failed(c->world, t->client, t->ask.db_id, t->why);
	}
	traverse_drop(a, t);
}

/* ---- the origin: from the nodes ---- */

static void part_cancel(struct core *c, const struct traverse *t, struct part *part)
{
	struct packet p = { .type = PACKET_TRAVERSE_CANCEL,
			    .db_id = t->ask.db_id,
			    .ticket = t->ticket,
			    .round = part->round };

	if (part->is_asked)
		packet_send(c, part->inc.pnn, &p);
	part->is_asked = false;
}

__attribute__((format(printf, 4, 5))) static void
part_fail(struct core *c, struct traverse *t, struct part *part, const char *format, ...)
{
	va_list ap;

	part_cancel(c, t, part);
	part->has_ended = true;
	if (t->why[0] != '\0')
		return; /* the first reason is reported */
	va_start(ap, format);
	vsnprintf(t->why, sizeof(t->why), format, ap);
	va_end(ap);
}

static void part_ask(struct core *c, const struct traverse *t, struct part *part)
{
	struct packet p = { .type = PACKET_TRAVERSE_ASK,
			    .db_id = t->ask.db_id,
			    .ticket = t->ticket,
			    .round = ++part->round,
			    .chain = part->chain,
			    .traverse = t->mode };

	part->is_asked = true;
	part->asked_ms = core_now(c);
	packet_send(c, part->inc.pnn, &p);
}

static bool part_is_in_doubt(const struct core *c, const struct part *part)
{
	return part->is_asked && c->records->doubt != NULL &&
	       pnn_equal(c->records->doubt->lost, part->inc.pnn);
}

static uint64_t part_deadline(const struct core *c, const struct traverse *t,
			      const struct part *part)
{
	/* A quick fencing is worth waiting for */
	if (part_is_in_doubt(c, part) && (!t->ask.is_patient || t->ask.is_for_people))
		return c->records->doubt->since_ms + (t->ask.is_patient ? SETTLE_MS : 0);
	return part->is_asked && !t->ask.is_patient && t->ask.timeout_ms != 0
		   ? part->asked_ms + t->ask.timeout_ms
		   : UINT64_MAX;
}

/* NULL: that node is not active */
static const struct incarnation *active_on(const struct core *c, struct pnn pnn)
{
	for (size_t i = 0; i < c->active.n; i++)
		if (pnn_equal(c->active.inc[i].pnn, pnn))
			return &c->active.inc[i];
	return NULL;
}

/* From the beginning, with the nodes that are active now. Answers to what was asked before have another ticket. */
static void traverse_rewind(struct core *c, struct traverse *t, bool is_roll_call)
{
	bool is_local = (t->mode & TRAVERSE_ANY_OWNER) != 0;

	free(t->part);
	t->ticket = ++c->records->traverses->last_ticket;
	t->is_roll_call = is_roll_call && !is_local;
	t->part_n = is_local ? 1 : c->active.n;
	t->part = core_alloc(t->part_n * sizeof(t->part[0]));
	for (size_t i = 0; i < t->part_n; i++)
		t->part[i] = (struct part){ .inc = is_local ? c->config.self : c->active.inc[i],
					    .chain = t->is_roll_call ? CORE_CHAIN_END : 0 };
}

/* Asks for what may be asked for now, or ends; t may be gone after it */
static void traverse_go(struct core *c, struct traverse *t)
{
	size_t asked = 0, ended = 0;

	for (size_t i = 0; i < t->part_n; i++) {
		asked += t->part[i].is_asked;
		ended += t->part[i].has_ended;
	}
	if (ended == t->part_n && t->is_roll_call && t->why[0] == '\0') {
		traverse_rewind(c, t, false);
		ended = 0;
	} else if (ended == t->part_n) {
		traverse_finish(c, t);
		return;
	}
	if (asked + ended == t->part_n || asked >= PARTS_AT_ONCE ||
	    c->ops->client_is_full(c->world, t->client))
		return;
	for (size_t i = 0; i < t->part_n && asked < PARTS_AT_ONCE; i++) {
		struct part *part = &t->part[i];

		if (part->is_asked || part->has_ended)
			continue;
		part_ask(c, t, part);
		asked++;
	}
}

/* The traverse and part that this batch is for; NULL: it is not waited for any more */
static struct traverse *traverse_of(const struct core *c, struct pnn from, const struct packet *p,
				    struct part **part)
{
	struct traverse *t =
	    c->records->traverses != NULL ? TAILQ_FIRST(&c->records->traverses->list) : NULL;

	while (t != NULL && t->ticket != p->ticket)
		t = TAILQ_NEXT(t, link);
	for (size_t i = 0; t != NULL && i < t->part_n; i++) {
		*part = &t->part[i];
		if (pnn_equal((*part)->inc.pnn, from) && (*part)->is_asked &&
		    (*part)->round == p->round)
			return t;
	}
	return NULL;
}

static void traverse_records_in(struct core *c, struct pnn from, const struct packet *p)
{
	struct cursor s = cursor_of(p->data.p, p->data.len);
	struct part *part;
	struct traverse *t = traverse_of(c, from, p, &part);

	if (t == NULL)
		return;
	for (uint32_t i = 0; i < p->n; i++) {
		struct slice key, value;

		if (cursor_block(&s, CORE_MAX_KEY, &key) ||
		    cursor_block(&s, CORE_MAX_RECORD + RECORD_HEADER_SIZE, &value) ||
		    value.len < RECORD_HEADER_SIZE) {
			part_fail(c, t, part, "%s has sent a malformed answer",
				  node_label(c, from).text);
			traverse_go(c, t);
			return;
		}
		c->count.traverse_records++;
		t->has_told = true;
		traverse_tell(c, t, key, value);
	}
}

static void traverse_end_in(struct core *c, struct pnn from, const struct packet *p)
{
	struct part *part;
	struct traverse *t = traverse_of(c, from, p, &part);

	if (t == NULL)
		return;
	part->is_asked = false;
	/* no further than before: it would never end */
	if (p->chain != CORE_CHAIN_END && p->chain <= part->chain)
		part_fail(c, t, part, "%s has sent a malformed answer", node_label(c, from).text);
	part->chain = p->chain;
	if (p->is_failed != 0 && t->why[0] == '\0')
		snprintf(t->why, sizeof(t->why), "%.80s cannot read all of its records",
			 node_label(c, from).text);
	if (p->chain == CORE_CHAIN_END)
		part->has_ended = true;
	traverse_go(c, t);
}

void traverse_packet(struct core *c, struct pnn from, const struct packet *p)
{
	switch (p->type) {
	case PACKET_TRAVERSE_ASK:
		scan_ask_in(c, from, p);
		break;
	case PACKET_TRAVERSE_CANCEL:
		scan_cancel_in(c, from, p);
		break;
	case PACKET_TRAVERSE_RECORDS:
		traverse_records_in(c, from, p);
		break;
	case PACKET_TRAVERSE_END:
		traverse_end_in(c, from, p);
		break;
	}
}

/* ---- begin, pause, end ---- */

int core_traverse(struct core *c, uint64_t client, const struct core_traverse *ask)
{
	struct traverses *a = traverses_get(c);
	const struct db *db = db_get(c, ask->db_id);
	size_t own = 0;
	struct traverse *t;
	const struct incarnation *only;
	bool is_local;

	if (db == NULL)
		return -ENOENT;
	is_local = db_is_replicated(db);
	if (c->is_retired || (!is_local && !c->is_active))
		return -EAGAIN;
	only = ask->is_one_file ? active_on(c, ask->node) : NULL;
	if (ask->is_one_file && only == NULL)
		return -ESRCH;
	TAILQ_EACH (other, &a->list, link)
		own += other->client == client;
	if (own >= TRAVERSE_PER_CLIENT)
		return -EBUSY;
	if (a->n >= TRAVERSE_MAX)
		return -ENOSPC;
	t = core_alloc(sizeof(*t));
	t->ask = *ask;
	t->client = client;
	t->mode = is_local	    ? TRAVERSE_ANY_OWNER | TRAVERSE_WITH_EMPTY
		  : ask->with_empty ? TRAVERSE_WITH_EMPTY
				    : 0;
	if (only != NULL) {
		t->mode |= TRAVERSE_ANY_OWNER;
		t->ask.is_patient = false;
	}
	traverse_rewind(c, t, t->ask.is_patient);
	if (only != NULL)
		t->part[0].inc = *only;
	TAILQ_INSERT_TAIL(&a->list, t, link);
	a->n++;
	c->count.traverses++;
	return 0;
}

void core_client_drained(struct core *c, uint64_t client)
{
	if (c->is_retired || c->records->traverses == NULL)
		return;
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		if (t->client == client)
			traverse_go(c, t);
	}
	core_run(c);
}

void traverse_client_gone(struct core *c, uint64_t client)
{
	if (c->records->traverses == NULL)
		return;
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		if (t->client != client)
			continue;
		for (size_t i = 0; i < t->part_n; i++)
			part_cancel(c, t, &t->part[i]);
		traverse_drop(c->records->traverses, t);
	}
}

void traverse_db_closed(struct core *c, const struct db *db)
{
	if (c->records->traverses == NULL)
		return;
	scan_db_closed(c, db->db_id);
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		if (t->ask.db_id != db->db_id)
			continue;
		for (size_t i = 0; i < t->part_n; i++)
			if (!t->part[i].has_ended)
				part_fail(c, t, &t->part[i], "the database was detached");
		traverse_go(c, t);
	}
}

/* ACTIVATE: a node that has left will not answer, and one that has stayed has forgotten what it was
 * asked */
void traverse_activate(struct core *c)
{
	if (c->records->traverses == NULL)
		return;
	scan_cancel_all(c);
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		if (t->ask.is_patient && !t->has_told && t->why[0] == '\0')
			traverse_rewind(c, t, true);
		for (size_t i = 0; i < t->part_n; i++) {
			struct part *part = &t->part[i];
			const struct node *n = c->node[part->inc.pnn.v];

			if (part->has_ended)
				continue;
			if (!n->is_active || n->boot_id != part->inc.boot_id)
				part_fail(c, t, part, "%s has left", node_label(c, n->pnn).text);
			else if (part->is_asked)
				part_ask(c, t, part);
		}
		traverse_go(c, t);
	}
}

static void part_overdue(struct core *c, struct traverse *t, struct part *part)
{
	const struct node_label node = node_label(c, part->inc.pnn);

	if (!part_is_in_doubt(c, part)) {
		c->count.traverse_timeouts++;
		part_fail(c, t, part, "%s did not answer in time", node.text);
	} else if (!t->is_roll_call) {
		part_fail(c, t, part, "%s is lost and not fenced yet", node.text);
	} else { /* the survivors' records come first */
		for (size_t i = 0; i < t->part_n; i++) {
			part_cancel(c, t, &t->part[i]);
			t->part[i].has_ended = true;
		}
	}
}

void traverse_tick(struct core *c)
{
	if (c->records->traverses == NULL || traverse_deadline(c) > core_now(c))
		return;
	scan_tick(c);
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		for (size_t i = 0; i < t->part_n; i++)
			if (part_deadline(c, t, &t->part[i]) <= core_now(c))
				part_overdue(c, t, &t->part[i]);
		traverse_go(c, t);
	}
}

uint64_t traverse_deadline(const struct core *c)
{
	uint64_t first;

	if (c->records->traverses == NULL)
		return UINT64_MAX;
	first = scan_deadline(c);
	TAILQ_EACH (t, &c->records->traverses->list, link)
		for (size_t i = 0; i < t->part_n; i++)
			if (part_deadline(c, t, &t->part[i]) < first)
				first = part_deadline(c, t, &t->part[i]);
	return first;
}

void core_traverse_waits(const struct core *c, uint64_t since_ms,
			 void (*f)(void *arg, uint32_t db_id, const struct core_waiters *w),
			 void *arg)
{
	if (c->records->traverses == NULL)
		return;
	TAILQ_EACH (t, &c->records->traverses->list, link) {
		struct core_waiters w = { .calls = 1, .oldest_ms = since_ms };

		for (size_t i = 0; i < t->part_n && w.node_n < CORE_WAITERS_TOLD; i++) {
			const struct part *part = &t->part[i];

			if (!part->is_asked || part->asked_ms > since_ms)
				continue;
			w.node[w.node_n++] = part->inc.pnn;
			if (part->asked_ms < w.oldest_ms)
				w.oldest_ms = part->asked_ms;
		}
		if (w.node_n > 0)
			f(arg, t->ask.db_id, &w);
	}
}

size_t traverse_count(const struct core *c)
{
	return c->records->traverses != NULL ? c->records->traverses->n : 0;
}

void traverse_free(struct core *c)
{
	struct traverses *a = c->records->traverses;

	if (a == NULL)
		return;
	scan_free(a);
	TAILQ_EACH (t, &a->list, link)
		traverse_drop(a, t);
	free(a->buf);
	free(a);
}
