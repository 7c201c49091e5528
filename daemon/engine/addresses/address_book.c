/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_book.c: the service addresses, and which node has which. No system calls: the kernel's messages, the
 * reports of other nodes and the configuration come in, and book_settle() says what has changed.
 *
 * A node that says that it has an address makes a claim. This node's own claims follow from what its kernel says,
 * the others' come from their reports. A claim keeps its age while it lasts, and the newest claim to an address wins:
 * while an address moves, the news of its arrival may overtake that of its departure.
 *
 * An address on a loopback interface does not count as here: IPaddr2 leaves it there on the nodes that do not have it
 * (lvs_support).
 *
 * A report is u32 n, n x block (address, text interface): what the node has. If it has no link for some addresses, a
 * second such list follows with these. If it has tests of what it serves, the
 * second list is there in any case, and then come u8 has_given_up and the tests.
 */
#include "address_book.h"

#include <errno.h>
#include <stdlib.h>

/* Extends an array by one element; NULL: no memory. Arrays grow by doubling at powers of 2. */
static void *array_grow(void *array, size_t n, size_t size)
{
	if (n > 0 && (n & (n - 1)) != 0)
		return array;
	return reallocarray(array, n == 0 ? 1 : 2 * n, size);
}

void book_init(struct address_book *b, uint32_t self)
{
	*b = (struct address_book){ .self = self };
}

void book_free(struct address_book *b)
{
	for (size_t i = 0; i < b->nodes; i++)
		free(b->node[i].tests.list);
	free(b->node);
	free(b->own.tests.list);
	free(b->list);
	free(b->claim);
	free(b->link);
	free(b->local);
	*b = (struct address_book){ .self = b->self };
}

static struct book_address *list_find(struct book_address *list, size_t n,
				      const struct ctdb_address *ip)
{
	for (size_t i = 0; i < n; i++)
		if (ctdb_address_same_ip(&list[i].ip, ip))
			return &list[i];
	return NULL;
}

const struct book_address *book_find(const struct address_book *b, const struct ctdb_address *ip)
{
	return list_find(b->list, b->n, ip);
}

static bool is_same_nic(const struct address_link *l, const struct cib_address *a)
{
	return l->how == a->how && strcmp(l->nic, a->nic) == 0;
}

static_assert(ADDRESS_NIC_SIZE == KERNEL_NAME_SIZE, "a nic is copied as a name of the kernel");

static void nic_set(struct address_link *l, const struct cib_address *a)
{
	if (is_same_nic(l, a))
		return;
	l->how = a->how;
	memcpy(l->nic, a->nic, sizeof(l->nic));
	memset(l->interface, 0, sizeof(l->interface));
	l->was_set_up = false;
}

/* An address keeps its state, so that reading the same list again changes nothing */
int book_set_list(struct address_book *b, const struct cib_address *list, size_t n)
{
	struct book_address *new = calloc(n + 1, sizeof(*new)), *known;
	size_t count = 0;

	if (new == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		known = list_find(new, count, &list[i].ip);
		/* Two resources have it, and it is not known which one is for this node */
		if (known != NULL && list[i].resource[0] != '\0' &&
		    !is_same_nic(&known->link, &list[i]))
			nic_set(&known->link, &(struct cib_address){ .how = NIC_UNKNOWN });
		if (known != NULL)
			continue;
		struct book_address *a = &new[count++];
		known = list_find(b->list, b->n, &list[i].ip);
		if (known != NULL)
			*a = *known;
		else
			*a = (struct book_address){ .pnn = CORE_UNKNOWN_PNN,
						    .last_pnn = CORE_UNKNOWN_PNN,
						    .rival = CORE_UNKNOWN_PNN };
		a->ip = list[i].ip;
		a->ip.port = 0;
		b->has_other_list |= known == NULL || strcmp(a->resource, list[i].resource) != 0;
		memcpy(a->resource, list[i].resource, sizeof(a->resource));
		nic_set(&a->link, &list[i]);
	}
	b->exclusion_version++;
	b->has_other_list |= count != b->n;
	free(b->list);
	b->list = new;
	b->n = count;
	return 0;
}

/* ---- this node ---- */

struct book_link *book_link_find(const struct address_book *b, uint32_t index)
{
	for (size_t i = 0; i < b->links; i++)
		if (b->link[i].index == index)
			return &b->link[i];
	return NULL;
}

static struct book_local *local_find(const struct address_book *b, uint32_t interface,
				     const struct ctdb_address *ip)
{
	for (size_t i = 0; i < b->locals; i++)
		if (b->local[i].interface == interface && ctdb_address_same_ip(&b->local[i].ip, ip))
			return &b->local[i];
	return NULL;
}

static int link_set(struct address_book *b, const struct kernel_message *m)
{
	struct book_link *l = book_link_find(b, m->interface);

	if (l == NULL) {
		struct book_link *more = array_grow(b->link, b->links, sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		b->link = more;
		l = &b->link[b->links++];
	}
	*l = (struct book_link){ .index = m->interface,
				 .mark = b->mark,
				 .alternatives = m->alternatives,
				 .is_up = m->is_up,
				 .is_set_up = m->is_set_up,
				 .is_loopback = m->is_loopback };
	memcpy(l->name, m->name, sizeof(l->name));
	return 0;
}

/* A usable address that becomes tentative again has not left: its connections continue */
static int local_set(struct address_book *b, const struct kernel_message *m)
{
	struct book_local *l = local_find(b, m->interface, &m->ip);
	bool was_usable = l != NULL && l->is_usable;

	if (l == NULL) {
		struct book_local *more = array_grow(b->local, b->locals, sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		b->local = more;
		l = &b->local[b->locals++];
	}
	*l = (struct book_local){ .interface = m->interface,
				  .mark = b->mark,
				  .ip = m->ip,
				  .prefix_bits = m->prefix_bits,
				  .is_usable =
				      !m->is_duplicate && (!m->is_tentative || was_usable) };
	return 0;
}

int book_kernel(struct address_book *b, const struct kernel_message *m)
{
	struct book_link *l;
	struct book_local *a;

	switch (m->kind) {
	case KERNEL_LINK:
		return link_set(b, m);
	case KERNEL_LINK_GONE:
		l = book_link_find(b, m->interface);
		if (l != NULL)
			*l = b->link[--b->links];
		return 0;
	case KERNEL_ADDRESS:
		return local_set(b, m);
	case KERNEL_ADDRESS_GONE:
		a = local_find(b, m->interface, &m->ip);
		if (a != NULL)
			*a = b->local[--b->locals];
		return 0;
	default:
		return 0;
	}
}

void book_kernel_begin(struct address_book *b)
{
	b->mark++;
}

void book_kernel_end(struct address_book *b)
{
	for (size_t i = 0; i < b->links;)
		if (b->link[i].mark != b->mark)
			b->link[i] = b->link[--b->links];
		else
			i++;
	for (size_t i = 0; i < b->locals;)
		if (b->local[i].mark != b->mark)
			b->local[i] = b->local[--b->locals];
		else
			i++;
	b->is_known = true;
}

bool book_is_local(const struct address_book *b, const struct ctdb_address *ip)
{
	for (size_t i = 0; i < b->locals; i++)
		if (b->local[i].is_usable && ctdb_address_same_ip(&b->local[i].ip, ip))
			return true;
	return false;
}

const struct book_link *book_link_named(const struct address_book *b, const char *name)
{
	for (size_t i = 0; i < b->links; i++)
		if (strcmp(b->link[i].name, name) == 0)
			return &b->link[i];
	return NULL;
}

bool book_is_on(const struct address_book *b, const struct ctdb_address *ip, const char *interface)
{
	const struct book_link *link = book_link_named(b, interface);
	const struct book_local *l = link != NULL ? local_find(b, link->index, ip) : NULL;

	return l != NULL && l->is_usable;
}

uint32_t book_link_references(const struct address_book *b, const char *name)
{
	uint32_t n = 0;

	for (size_t i = 0; i < b->n; i++)
		n += b->list[i].is_here && strcmp(b->list[i].here, name) == 0;
	return n;
}

/* The interface that has the address, preferring the previous one; NULL: none */
static const struct book_link *local_interface(const struct address_book *b,
					       const struct ctdb_address *ip, const char *before)
{
	const struct book_link *found = NULL;

	for (size_t i = 0; i < b->locals; i++) {
		const struct book_local *l = &b->local[i];
		const struct book_link *link = book_link_find(b, l->interface);

		if (!l->is_usable || link == NULL || link->is_loopback ||
		    !ctdb_address_same_ip(&l->ip, ip))
			continue;
		if (found == NULL || strcmp(link->name, before) == 0)
			found = link;
	}
	return found;
}

/* ---- claims ---- */

struct book_claim *book_claim_find(const struct address_book *b, enum claim_kind kind, uint32_t pnn,
				   const struct ctdb_address *ip)
{
	for (size_t i = 0; i < b->claims; i++)
		if (b->claim[i].kind == kind && b->claim[i].pnn == pnn &&
		    ctdb_address_same_ip(&b->claim[i].ip, ip))
			return &b->claim[i];
	return NULL;
}

/* The kernel takes almost any bytes for a name. 1: the claim is new, or has another interface; 0; -ENOMEM */
static int claim_set(struct address_book *b, enum claim_kind kind, uint32_t pnn,
		     const struct ctdb_address *ip, const char *interface)
{
	struct book_claim *c = book_claim_find(b, kind, pnn, ip);
	char shown[KERNEL_NAME_SIZE] = "";

	for (size_t i = 0; i < sizeof(shown) - 1 && interface[i] != '\0'; i++)
		shown[i] = interface[i] < 0x21 || interface[i] > 0x7E ? '?' : interface[i];
	if (c != NULL && strcmp(c->interface, shown) == 0)
		return 0;
	if (c == NULL) {
		struct book_claim *more = array_grow(b->claim, b->claims, sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		b->claim = more;
		c = &b->claim[b->claims++];
		*c =
		    (struct book_claim){ .kind = kind, .pnn = pnn, .ip = *ip, .since = ++b->clock };
	}
	memcpy(c->interface, shown, sizeof(c->interface));
	return 1;
}

static void claim_drop(struct address_book *b, struct book_claim *c)
{
	*c = b->claim[--b->claims];
}

/* Without memory the claim is tried again at the next change */
void book_claim_no_link(struct address_book *b, const struct ctdb_address *ip,
			const char *interface)
{
	struct book_claim *c = book_claim_find(b, CLAIM_NO_LINK, b->self, ip);

	if (interface != NULL) {
		b->version += claim_set(b, CLAIM_NO_LINK, b->self, ip, interface) > 0;
	} else if (c != NULL) {
		claim_drop(b, c);
		b->version++;
	}
}

/* Each entry is a block, so that a later release can add something to it */
static void report_one(struct writer *w, const struct book_claim *c)
{
	uint8_t one[ctdb_address_SIZE + 4 + KERNEL_NAME_SIZE];
	struct writer inner = writer_of(one, sizeof(one));

	ctdb_address_encode(&inner, &c->ip);
	writer_text(&inner, c->interface);
	writer_block(w, one, inner.len);
}

static void report_list(const struct address_book *b, enum claim_kind kind, struct writer *w)
{
	uint32_t n = 0;

	for (size_t i = 0; i < b->claims; i++)
		n += b->claim[i].kind == kind && b->claim[i].pnn == b->self;
	if (n > 0 || kind == CLAIM_HAS || b->own.tests.n > 0)
		writer_u32(w, n);
	for (size_t i = 0; i < b->claims; i++)
		if (b->claim[i].kind == kind && b->claim[i].pnn == b->self)
			report_one(w, &b->claim[i]);
}

size_t book_report_size(const struct address_book *b)
{
	return 2 * (4 + b->n * (4 + ctdb_address_SIZE + 4 + KERNEL_NAME_SIZE)) +
	       (b->own.tests.n > 0 ? 1 + SERVING_TESTS_BYTES : 0);
}

void book_report(const struct address_book *b, struct writer *w)
{
	report_list(b, CLAIM_HAS, w);
	report_list(b, CLAIM_NO_LINK, w);
	if (b->own.tests.n == 0)
		return;
	writer_u8(w, b->own.has_given_up);
	serving_tests_write(&b->own.tests, w);
}

static int report_next(struct cursor *c, struct ctdb_address *ip, char interface[KERNEL_NAME_SIZE])
{
	struct slice one;

	if (cursor_block(c, c->left, &one))
		return -EBADMSG;
	struct cursor inner = cursor_of(one.p, one.len);
	if (ctdb_address_decode(&inner, ip) != 0 ||
	    cursor_text(&inner, interface, KERNEL_NAME_SIZE))
		return -EBADMSG;
	ip->port = 0;
	return 0;
}

/* One list of a report, which has been checked */
struct report_list {
	struct cursor first;
	uint32_t n;
};

/* A missing list counts as empty */
static int list_check(struct cursor *c, struct report_list *l)
{
	char interface[KERNEL_NAME_SIZE];
	struct ctdb_address ip;

	l->n = 0;
	if (c->left > 0 && (cursor_u32(c, &l->n) || l->n > BOOK_REPORT_MAX))
		return -EBADMSG;
	l->first = *c;
	for (uint32_t i = 0; i < l->n; i++)
		if (report_next(c, &ip, interface) != 0)
			return -EBADMSG;
	return 0;
}

static int list_take(struct address_book *b, enum claim_kind kind, uint32_t pnn,
		     struct report_list l)
{
	char interface[KERNEL_NAME_SIZE];
	struct ctdb_address ip;

	for (size_t i = 0; i < b->claims;) {
		struct cursor scan = l.first;
		bool is_there = b->claim[i].pnn != pnn || b->claim[i].kind != kind;

		for (uint32_t k = 0; k < l.n && !is_there; k++)
			is_there = report_next(&scan, &ip, interface) == 0 &&
				   ctdb_address_same_ip(&b->claim[i].ip, &ip);
		if (is_there)
			i++;
		else
			claim_drop(b, &b->claim[i]);
	}
	for (uint32_t i = 0; i < l.n; i++)
		if (report_next(&l.first, &ip, interface) == 0 &&
		    claim_set(b, kind, pnn, &ip, interface) < 0)
			return -ENOMEM;
	return 0;
}

static int tests_take(struct address_book *b, uint32_t pnn, struct cursor *c)
{
	struct book_node *n = book_node_find(b, pnn);
	uint8_t has_given_up = 0;
	int rc = 0;

	if (n == NULL && c->left == 0)
		return 0;
	if (n == NULL) {
		struct book_node *more = array_grow(b->node, b->nodes, sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		b->node = more;
		n = &b->node[b->nodes++];
		*n = (struct book_node){ .pnn = pnn };
	}
	if (cursor_u8(c, &has_given_up))
		n->tests.n = 0;
	else
		rc = serving_tests_read(&n->tests, c);
	if (rc >= 0)
		n->has_given_up = has_given_up != 0;
	return rc < 0 ? rc : 0;
}

/* A malformed report changes nothing */
int book_take_report(struct address_book *b, uint32_t pnn, struct slice report)
{
	struct cursor c = cursor_of(report.p, report.len);
	struct report_list has, no_link;
	int rc;

	if (list_check(&c, &has) != 0 || list_check(&c, &no_link) != 0)
		return -EBADMSG;
	rc = tests_take(b, pnn, &c);
	if (rc == 0)
		rc = list_take(b, CLAIM_HAS, pnn, has);
	return rc != 0 ? rc : list_take(b, CLAIM_NO_LINK, pnn, no_link);
}

/* ---- decisions ---- */

/* Updates this node's claim to an address from the kernel's state */
static void settle_here(struct address_book *b, struct book_address *a)
{
	const struct book_link *link = b->is_known ? local_interface(b, &a->ip, a->here) : NULL;
	struct book_claim *c = book_claim_find(b, CLAIM_HAS, b->self, &a->ip);

	if (link != NULL && (!a->is_here || strcmp(a->here, link->name) != 0)) {
		if (claim_set(b, CLAIM_HAS, b->self, &a->ip, link->name) < 0)
			return; /* no memory: seen again at the next change */
		a->change |= ADDRESS_ARRIVED;
		memcpy(a->here, link->name, sizeof(a->here));
	} else if (link == NULL && a->is_here) {
		a->change |= ADDRESS_LEFT;
		memset(a->here, 0, sizeof(a->here));
	}
	if (link == NULL && c != NULL)
		claim_drop(b, c);
	a->is_here = link != NULL;
	b->version += (a->change & (ADDRESS_ARRIVED | ADDRESS_LEFT)) != 0;
}

static void settle_holder(const struct address_book *b, struct book_address *a)
{
	const struct book_claim *best = NULL, *second = NULL;

	for (size_t i = 0; i < b->claims; i++) {
		const struct book_claim *c = &b->claim[i];

		if (c->kind != CLAIM_HAS || !ctdb_address_same_ip(&c->ip, &a->ip))
			continue;
		if (best == NULL || c->since > best->since) {
			second = best;
			best = c;
		} else if (second == NULL || c->since > second->since) {
			second = c;
		}
	}
	a->before_pnn = a->pnn;
	a->pnn = best != NULL ? best->pnn : CORE_UNKNOWN_PNN;
	a->rival = second != NULL ? second->pnn : CORE_UNKNOWN_PNN;
	if (best != NULL)
		memcpy(a->interface, best->interface, sizeof(a->interface));
	else
		memset(a->interface, 0, sizeof(a->interface));
	if (a->pnn != a->before_pnn)
		a->change |= ADDRESS_MOVED;
}

/* Drops this node's claims to addresses that have left the list. Other nodes' claims stay, because their lists may
 * differ. */
static void settle_dropped(struct address_book *b)
{
	for (size_t i = 0; i < b->claims;)
		if (b->claim[i].pnn == b->self && book_find(b, &b->claim[i].ip) == NULL) {
			claim_drop(b, &b->claim[i]);
			b->version++;
		} else {
			i++;
		}
}

bool book_settle(struct address_book *b)
{
	bool has_changed = b->has_other_list;

	b->has_other_list = false;
	settle_dropped(b);
	for (size_t i = 0; i < b->n; i++) {
		struct book_address *a = &b->list[i];

		a->change = 0;
		settle_here(b, a);
		settle_holder(b, a);
		has_changed |= a->change != 0;
	}
	return has_changed;
}
