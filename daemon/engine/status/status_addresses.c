/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_addresses.c: the service addresses, for status.c */
#include "daemon/engine/addresses/address_book.h"
#include "daemon/engine/addresses/connections.h"
#include "lib/utf8.h"
#include "status_json.h"

static void add_node(json *to, const char *member, const struct engine *e, uint32_t pnn)
{
	json *node = NULL;

	if (pnn != CORE_UNKNOWN_PNN) {
		node = json_object_new_object();
		add_number(node, "pnn", pnn);
		add_node_name(node, e->core, pnn);
	}
	json_object_object_add(to, member, node);
}

/* A claim without an interface is that of a node on which the address is banned */
static bool is_link_lost(const struct book_claim *c)
{
	return c->kind == CLAIM_NO_LINK && c->interface[0] != '\0';
}

static json *no_link_json(const struct engine *e, const struct book_address *a)
{
	const struct address_book *b = addresses_book(e);
	json *list = json_object_new_array();

	for (size_t i = 0; i < b->claims; i++) {
		const struct book_claim *c = &b->claim[i];
		json *node;

		if (!is_link_lost(c) || !ctdb_address_same_ip(&c->ip, &a->ip))
			continue;
		node = json_object_new_object();
		add_number(node, "pnn", c->pnn);
		add_node_name(node, e->core, c->pnn);
		add_text(node, "interface", c->interface);
		json_object_array_add(list, node);
	}
	return list;
}

static json *kept_json(const struct engine *e, const struct book_address *a)
{
	const struct kept *k = connections_kept(e);
	const struct conn_place *p =
	    k != NULL ? conn_place_find(&k->conns->table, &a->ip, false) : NULL;
	json *list = json_object_new_array();

	for (size_t i = 0; p != NULL && i < p->hops_n; i++) {
		uint32_t pnn = p->hops[i].pnn;
		uint64_t n = 0;
		json *node;

		LIST_EACH (x, &p->conns, link)
			n += x->from == pnn && conn_is_kept(k->conns, x);
		if (n == 0)
			continue;
		node = json_object_new_object();
		add_number(node, "pnn", pnn);
		add_node_name(node, e->core, pnn);
		add_number(node, "connections", n);
		json_object_array_add(list, node);
	}
	return list;
}

static void keeping_add(json *to, const struct engine *e, const struct book_address *a)
{
	const struct kept *k = connections_kept(e);
	char why[KEPT_WHY_SIZE] = "no node has the address";
	bool keeps = k != NULL && a->pnn != CORE_UNKNOWN_PNN && kept_is_possible(k, a, a->pnn, why);

	utf8_clean(why);
	add_text(to, "move_resets_because", keeps ? NULL : why);
	add_bool(to, "move_keeps", keeps);
	json_object_object_add(to, "kept_on", kept_json(e, a));
	if (k == NULL)
		return;
	keeps = kept_forwards(k, conn_place_find(&k->conns->table, &a->ip, false), e->pnn, why);
	utf8_clean(why);
	add_text(to, "forward_error", keeps ? NULL : why);
}

static json *address_json(const struct engine *e, const struct book_address *a)
{
	json *to = json_object_new_object();
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&a->ip, text);
	add_text(to, "address", text);
	add_text(to, "resource", a->resource[0] != '\0' ? a->resource : NULL);
	add_node(to, "node", e, a->pnn);
	add_text(to, "interface", a->interface[0] != '\0' ? a->interface : NULL);
	add_node(to, "also_on", e, a->rival);
	add_number(to, "connections", connections_count(e, &a->ip));
	keeping_add(to, e, a);
	json_object_object_add(to, "no_link_on", no_link_json(e, a));
	add_text(to, "promote_error", a->promote_error != 0 ? strerror(a->promote_error) : NULL);
	return to;
}

json *status_addresses_json(const struct engine *e)
{
	const struct address_book *b = addresses_book(e);
	json *list = json_object_new_array();

	for (size_t i = 0; b != NULL && i < b->n; i++)
		json_object_array_add(list, address_json(e, &b->list[i]));
	return list;
}

/* Number i of the nodes that have sent tests, after this one; NULL after the last */
static const struct book_node *node_at(const struct address_book *b, size_t i, uint32_t *pnn)
{
	if (b == NULL || i > b->nodes)
		return NULL;
	*pnn = i == 0 ? b->self : b->node[i - 1].pnn;
	return i == 0 ? &b->own : &b->node[i - 1];
}

json *status_not_serving_json(const struct engine *e)
{
	json *list = json_object_new_array();
	const struct book_node *n;
	char why[BOOK_FAULT_SIZE];
	uint32_t pnn;

	for (size_t i = 0; (n = node_at(addresses_book(e), i, &pnn)) != NULL; i++) {
		json *node;

		if (!n->has_given_up)
			continue;
		node = json_object_new_object();
		add_number(node, "pnn", pnn);
		add_node_name(node, e->core, pnn);
		add_bool(node, "has_fault", book_node_fault(n, why));
		add_text(node, "why", why);
		json_object_array_add(list, node);
	}
	return list;
}
