/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scan.c: the batches of records that other nodes' traverses, and this node's own, want from this
 * node's files (traverse.c). The store reads; what it finds is sent on at once. What it
 * has read for a pass (pass.h) arrives here, too.
 */
#include <stdlib.h>
#include "pass.h"
#include "traverse.h"

#define SCAN_MAX 4096U

/* A batch that is being read */
struct scan {
	LIST_ENTRY(scan) link;
	uint64_t cookie, ticket;
	struct pnn from;
	uint32_t round, db_id;
	bool is_roll_call; /* nothing is read for it: it waits for the end of the recovery */
};

static struct scan *scan_find(const struct traverses *a, struct pnn from, uint64_t ticket)
{
	LIST_EACH (s, &a->scans, link)
		if (pnn_equal(s->from, from) && s->ticket == ticket)
			return s;
	return NULL;
}

static void scan_remove(struct traverses *a, struct scan *s)
{
	LIST_REMOVE(s, link);
	a->scan_n--;
	free(s);
}

static void scan_cancel(struct core *c, struct scan *s)
{
	if (s == NULL)
		return;
	if (!s->is_roll_call)
		c->ops->traverse_cancel(c->world, s->cookie);
	scan_remove(c->records->traverses, s);
}

static void scan_end(struct core *c, const struct scan *s, uint32_t next_chain, bool is_failed)
{
	struct packet p = { .type = PACKET_TRAVERSE_END,
			    .db_id = s->db_id,
			    .ticket = s->ticket,
			    .round = s->round,
			    .chain = next_chain,
			    .is_failed = is_failed };

	packet_send(c, s->from, &p);
}

/* As far as this node is their lmaster, all records have an owner */
static bool scan_is_settled(const struct core *c)
{
	return c->is_active && !c->is_frozen && !c->is_recovering &&
	       c->records->locations.orphans == 0;
}

void scan_tick(struct core *c)
{
	if (!scan_is_settled(c))
		return;
	LIST_EACH (s, &c->records->traverses->scans, link) {
		if (!s->is_roll_call)
			continue;
		scan_end(c, s, CORE_CHAIN_END, false);
		scan_remove(c->records->traverses, s);
	}
}

uint64_t scan_deadline(const struct core *c)
{
	if (!scan_is_settled(c))
		return UINT64_MAX;
	LIST_EACH (s, &c->records->traverses->scans, link)
		if (s->is_roll_call)
			return 0;
	return UINT64_MAX;
}

void scan_ask_in(struct core *c, struct pnn from, const struct packet *p)
{
	struct traverses *a = traverses_get(c);
	struct scan *s = core_alloc(sizeof(*s));
	struct core_traverse_read r = { .cookie = ++a->last_cookie,
					.db_id = p->db_id,
					.chain = p->chain,
					.dmaster = p->traverse & TRAVERSE_ANY_OWNER ? PNN_UNKNOWN
										    : c->self,
					.with_empty = (p->traverse & TRAVERSE_WITH_EMPTY) != 0 };

	*s = (struct scan){ .cookie = r.cookie,
			    .ticket = p->ticket,
			    .from = from,
			    .round = p->round,
			    .db_id = p->db_id,
			    .is_roll_call = p->chain == CORE_CHAIN_END };
	scan_cancel(c, scan_find(a, from, p->ticket)); /* one at a time for each traverse */
	if (a->scan_n >= SCAN_MAX) {
		scan_end(c, s, CORE_CHAIN_END, true);
		free(s);
		return;
	}
	LIST_INSERT_HEAD(&a->scans, s, link);
	a->scan_n++;
	if (s->is_roll_call)
		scan_tick(c);
	else
		c->ops->traverse_read(c->world, &r);
}

static struct scan *scan_of(const struct core *c, uint64_t cookie)
{
	if (c->is_retired || c->records->traverses == NULL)
		return NULL;
	LIST_EACH (s, &c->records->traverses->scans, link)
		if (s->cookie == cookie)
			return s;
	return NULL;
}

static size_t entry_size(const struct core_traverse_entry *e)
{
	return 4 + e->key.len + 4 + e->value.len;
}

/* As many as fit a packet, one at least; their number */
static size_t records_send(struct core *c, const struct scan *s,
			   const struct core_traverse_entry *e, size_t n)
{
	struct packet p = { .type = PACKET_TRAVERSE_RECORDS,
			    .db_id = s->db_id,
			    .ticket = s->ticket,
			    .round = s->round };
	size_t size = entry_size(&e[0]);
	struct writer w;

	for (p.n = 1; p.n < n && size + entry_size(&e[p.n]) <= RECORDS_BYTES; p.n++)
		size += entry_size(&e[p.n]);
	w = traverse_writer(c, size);
	for (size_t i = 0; i < p.n; i++) {
		writer_block(&w, e[i].key.p, e[i].key.len);
		writer_block(&w, e[i].value.p, e[i].value.len);
	}
	p.data = slice_of(w.p, w.len);
	packet_send(c, s->from, &p);
	return p.n;
}

void core_traverse_records(struct core *c, uint64_t cookie, const struct core_traverse_entry *e,
			   size_t n)
{
	struct scan *s = scan_of(c, cookie);
	const struct pass *p = pass_find(c, cookie);

	if (p != NULL) {
		p->reader->records(c, pass_db_id(c, p), e, n);
		return;
	}
	for (size_t done = 0; s != NULL && done < n;)
		done += records_send(c, s, e + done, n - done);
	core_run(c);
}

void core_traverse_read_end(struct core *c, uint64_t cookie, uint32_t next_chain, int status)
{
	struct scan *s = scan_of(c, cookie);
	struct pass *p = pass_find(c, cookie);

	if (p != NULL)
		pass_read_end(c, p, next_chain, status);
	if (s == NULL)
		return;
	scan_end(c, s, next_chain, status != 0);
	scan_remove(c->records->traverses, s);
	core_run(c);
}

void scan_cancel_in(struct core *c, struct pnn from, const struct packet *p)
{
	scan_cancel(c, scan_find(traverses_get(c), from, p->ticket));
}

void scan_cancel_all(struct core *c)
{
	LIST_EACH (s, &c->records->traverses->scans, link)
		scan_cancel(c, s);
}

void scan_db_closed(struct core *c, uint32_t db_id)
{
	LIST_EACH (s, &c->records->traverses->scans, link)
		if (s->db_id == db_id)
			scan_cancel(c, s);
}

void scan_free(struct traverses *a)
{
	LIST_EACH (s, &a->scans, link)
		scan_remove(a, s);
}
