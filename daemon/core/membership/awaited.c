/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * awaited.c: the nodes that a start waits for, and the text that gives an admin their names and what is missing on
 * each.
 */
#include <stdarg.h>
#include <stdio.h>
#include "membership.h"

#define NAMES_LISTED 4 /* a gate's text cannot hold all names of a large cluster */

struct sentence {
	char *text;
	size_t size, len, names;
};

__attribute__((format(printf, 2, 3))) static void sentence_add(struct sentence *s,
							       const char *format, ...)
{
	va_list ap;
	int n;

	va_start(ap, format);
	n = vsnprintf(s->text + s->len, s->size - s->len, format, ap);
	va_end(ap);
	if (n > 0)
		s->len += (size_t)n < s->size - s->len ? (size_t)n : s->size - s->len - 1;
}

/* The node's name, in a form that `cotdb confirm-off` accepts */
void awaited_name(const struct core *c, struct pnn pnn, char *text, size_t size)
{
	const char *name = core_node_name(c, pnn);

	if (name[0] != '\0')
		snprintf(text, size, "%s", name);
	else
		snprintf(text, size, "pnn %u", pnn.v);
}

static void sentence_add_node(struct sentence *s, const struct core *c, struct pnn pnn,
			      const char *state)
{
	char name[CORE_NAME_SIZE];

	if (s->names++ >= NAMES_LISTED)
		return;
	awaited_name(c, pnn, name, sizeof(name));
	sentence_add(s, "%s%s%s", s->names > 1 ? ", " : "", name, state);
}

static void sentence_end(struct sentence *s)
{
	if (s->names > NAMES_LISTED)
		sentence_add(s, " and %zu more", s->names - NAMES_LISTED);
}

void core_node_listed(struct core *c, struct pnn pnn, bool is_listed)
{
	node_set_put(&c->membership->listed, pnn, is_listed);
}

void core_node_kept_off(struct core *c, struct pnn pnn, bool is_kept_off)
{
	if (!node_set_put(&c->membership->kept_off, pnn, is_kept_off))
		return;
	view_lead(c);
	core_run(c);
}

bool core_node_is_in_ring(const struct core *c, struct pnn pnn)
{
	return pnn_is_valid(pnn) && c->node[pnn.v] != NULL && c->node[pnn.v]->is_in_ring;
}

bool node_is_listed(const struct core *c, struct pnn pnn)
{
	return node_set_has(&c->membership->listed, pnn);
}

bool node_may_exist(const struct core *c, struct pnn pnn)
{
	return node_is_listed(c, pnn) || core_node_is_in_ring(c, pnn);
}

static bool node_is_unlisted(const struct core *c, struct pnn pnn)
{
	return c->membership->listed.n > 0 && !node_may_exist(c, pnn);
}

struct node_set core_nodes_listed(const struct core *c, const struct node_set *nodes)
{
	struct node_set listed = *nodes;

	for (struct pnn i = { 0 }; pnn_is_valid(i) && listed.n > 0; i.v++)
		if (node_set_has(nodes, i) && node_is_unlisted(c, i))
			node_set_remove(&listed, i);
	return listed;
}

/* A node that was banned a moment ago may still be a member */
static bool node_is_voter(const struct core *c, struct pnn pnn)
{
	return node_set_has(&c->membership->kept_off, pnn) && view_member(c, pnn) == NULL;
}

bool awaited_is_server(const struct core *c, struct pnn pnn)
{
	return node_is_listed(c, pnn) && !node_is_voter(c, pnn);
}

uint32_t awaited_servers(const struct core *c)
{
	uint32_t n = c->config.nodes;

	for (struct pnn i = { 0 }; pnn_is_valid(i) && c->membership->kept_off.n > 0; i.v++)
		n -= n > 0 && node_is_listed(c, i) && node_is_voter(c, i);
	return n;
}

/* A real incarnation is waited for wherever it ran: the constraint may be newer than it */
bool awaited_is_voter(const struct core *c, struct incarnation inc)
{
	return (inc.boot_id & BOOT_ID_MADE_UP) != 0 && node_is_voter(c, inc.pnn);
}

static const char *node_absence(const struct core *c, struct pnn pnn)
{
	const struct member *m = view_member(c, pnn);

	if (m != NULL)
		return m->kept_out != REASON_NONE ? " (not admitted)" : " (its disk is new)";
	if (node_is_unlisted(c, pnn))
		return CORE_UNLISTED;
	return core_node_is_in_ring(c, pnn) ? " (on, but cotdb does not run there)" : " (off)";
}

void awaited_nodes(const struct core *c, const struct node_set *nodes, char *text, size_t size)
{
	struct sentence s = { .text = text, .size = size };

	text[0] = '\0';
	for (struct pnn i = { 0 }; s.names < nodes->n; i.v++)
		if (node_set_has(nodes, i))
			sentence_add_node(&s, c, i, node_absence(c, i));
	sentence_end(&s);
}

void awaited_departed(const struct core *c, char *text, size_t size)
{
	struct sentence s = { .text = text, .size = size };

	text[0] = '\0';
	for (size_t i = 0; i < c->membership->departed_n; i++) {
		const struct pnn pnn = c->membership->departed[i].inc.pnn;
		size_t before = 0;

		while (!pnn_equal(c->membership->departed[before].inc.pnn, pnn))
			before++;
		if (before == i)
			sentence_add_node(&s, c, pnn,
					  node_is_unlisted(c, pnn) ? CORE_UNLISTED : "");
	}
	sentence_end(&s);
}
