/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pass.c: a walk over the files of all volatile databases. The vacuum and a drain each have one: they choose the
 * records, and when it is to go on. A worker reads some hash chains, and reports from which one to go on.
 *
 * It waits for a chain that a client keeps locked, perhaps for ever. A pass that must not wait can go on with
 * the next database, or read fewer chains at a time until it finds the locked one, and skip only that.
 */
#include "pass.h"

#include "traverse.h"

#define PASS_CHAINS  4096U /* at a time */
#define FEWER_CHAINS 16U   /* the divisor while searching for a locked chain */

void pass_rewind(struct pass *p)
{
	p->db = 0;
	p->chain = p->locked_end = 0;
}

bool pass_is_at_begin(const struct pass *p)
{
	return !p->is_reading && p->db == 0 && p->chain == 0;
}

void pass_skip_db(struct pass *p)
{
	p->db++;
	p->chain = p->locked_end = 0;
}

bool pass_is_at_end(const struct core *c, struct pass *p)
{
	while (p->db < c->databases->n && db_is_replicated(c->databases->db[p->db]))
		pass_skip_db(p);
	return p->db >= c->databases->n;
}

uint32_t pass_db_id(const struct core *c, const struct pass *p)
{
	return c->databases->db[p->db]->db_id;
}

void pass_read(struct core *c, struct pass *p, const struct pass_reader *reader,
	       struct core_traverse_read r, uint32_t timeout_ms)
{
	if (p->chain >= p->locked_end)
		p->chains = PASS_CHAINS;
	p->cookie = ++traverses_get(c)->last_cookie;
	p->is_reading = true;
	p->reader = reader;
	LIST_INSERT_HEAD(&c->records->passes, p, link);
	p->due_ms = core_now(c) + timeout_ms;
	r.db_id = pass_db_id(c, p);
	r.chain = p->chain;
	r.chains = p->chains;
	r.cookie = p->cookie;
	c->ops->traverse_read(c->world, &r);
}

struct pass *pass_find(const struct core *c, uint64_t cookie)
{
	LIST_EACH (p, &c->records->passes, link)
		if (p->cookie == cookie)
			return p;
	return NULL;
}

static void pass_stop_reading(struct pass *p)
{
	LIST_REMOVE(p, link);
	p->is_reading = false;
}

void pass_read_end(struct core *c, struct pass *p, uint32_t next_chain, int status)
{
	pass_stop_reading(p);
	p->due_ms = core_now(c);
	if (next_chain == CORE_CHAIN_END)
		pass_skip_db(p);
	else
		p->chain = next_chain;
	if (p->reader->read_end != NULL)
		p->reader->read_end(c, status);
}

bool pass_cancel(struct core *c, struct pass *p)
{
	if (!p->is_reading)
		return false;
	c->ops->traverse_cancel(c->world, p->cookie);
	pass_stop_reading(p);
	return true;
}

bool pass_avoid(struct pass *p)
{
	if (p->chains > 1) {
		p->locked_end = p->chain + p->chains;
		p->chains /= FEWER_CHAINS;
		return false;
	}
	p->chain++;
	return true;
}
