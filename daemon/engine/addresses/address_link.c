/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_link.c: which addresses are excluded from this node, because its interface for them has no link. Pacemaker
 * learns that by a node attribute, and a location rule moves them. No system calls.
 *
 *   the link is lost, the address is elsewhere   excluded at once, so that it does not come here next
 *   ... and the address is here                  excluded after LINK_GRACE_MS, if another node has a link for it
 *   the link is back                             excluded until it has lasted for LINK_HOLD_MS, unless no other node
 *                                                has the address or a link for it
 *
 * A move ends the connections of clients. So when all nodes lose their links, as when a switch restarts, each keeps what
 * it has: the grace is for the reports of the others to arrive, and their hold is this node's time to get its own link
 * back. A link that flaps costs one move.
 *
 * What is not known excludes nothing. A node on which the address is banned claims to have no link for it, at no
 * interface.
 */
#include "address_book.h"

#include <sys/socket.h>

static bool is_in_network(const struct ctdb_address *ip, const struct book_local *l)
{
	unsigned int bytes = l->prefix_bits / 8U, bits = l->prefix_bits % 8U;

	if (ip->family != l->ip.family || l->prefix_bits > (ip->family == AF_INET ? 32 : 128))
		return false;
	return memcmp(ip->ip, l->ip.ip, bytes) == 0 &&
	       (bits == 0 || (ip->ip[bytes] ^ l->ip.ip[bytes]) >> (8 - bits) == 0);
}

/* IPaddr2 takes the interface of the longest route to the address (findif.sh of resource-agents), and such routes come
 * with the interfaces' own addresses. Among equals, the previous one. NULL: there is none. */
static const struct book_link *network_link(const struct address_book *b,
					    const struct book_address *a)
{
	const struct book_link *best = NULL;
	uint8_t best_bits = 0;

	for (size_t i = 0; i < b->locals; i++) {
		const struct book_local *l = &b->local[i];
		const struct book_link *link =
		    is_in_network(&a->ip, l) ? book_link_find(b, l->interface) : NULL;

		if (link == NULL || link->is_loopback || l->prefix_bits < best_bits)
			continue;
		if (best == NULL || l->prefix_bits > best_bits ||
		    strcmp(link->name, a->link.interface) == 0) {
			best = link;
			best_bits = l->prefix_bits;
		}
	}
	return best;
}

/* The interface's own name, if that is an alternative one */
static const char *nic_name(const struct address_book *b, const char *nic)
{
	for (size_t i = 0; i < b->links && nic[0] != '\0'; i++)
		for (size_t k = 0; k < KERNEL_ALTERNATIVES; k++)
			if (strcmp(b->link[i].alternatives.name[k], nic) == 0)
				return b->link[i].name;
	return nic;
}

/* Keeps the previous interface if none fits now, because one that is set down or removed loses its networks */
static void interface_choose(const struct address_book *b, struct book_address *a)
{
	struct address_link *l = &a->link;
	const struct book_link *link;

	if (a->is_here)
		memcpy(l->interface, a->here, sizeof(l->interface));
	else if (l->how == NIC_NAMED)
		memcpy(l->interface, nic_name(b, l->nic), sizeof(l->interface));
	else if (l->how == NIC_BY_NETWORK && (link = network_link(b, a)) != NULL)
		memcpy(l->interface, link->name, sizeof(l->interface));
}

/* An interface that nobody has set up yet may have a link: IPaddr2 sets up the interface that it is given, as ctdbd
 * did */
static bool is_down(const struct book_address *a, const struct book_link *link)
{
	if (link == NULL)
		return a->link.interface[0] != '\0';
	return !link->is_up && (a->link.was_set_up || a->link.how != NIC_NAMED);
}

static bool has_link_elsewhere(const struct address_book *b, const struct book_address *a,
			       const uint32_t *others, size_t n_others)
{
	for (size_t i = 0; i < n_others; i++)
		if (book_claim_find(b, CLAIM_NO_LINK, others[i], &a->ip) == NULL)
			return true;
	return false;
}

/* Lets is_excluded follow should_exclude. Returns when that is due; UINT64_MAX: it is done */
static uint64_t exclusion_settle(struct address_book *b, struct book_address *a,
				 bool should_exclude, bool is_needed, uint64_t now_ms)
{
	struct address_link *l = &a->link;
	uint64_t due_ms;

	if (should_exclude != l->should_exclude)
		l->since_ms = now_ms;
	l->should_exclude = should_exclude;
	if (l->is_excluded == should_exclude)
		return UINT64_MAX;
	due_ms = l->since_ms;
	if (should_exclude && a->is_here)
		due_ms += LINK_GRACE_MS;
	if (!should_exclude && !is_needed)
		due_ms += LINK_HOLD_MS;
	if (now_ms < due_ms)
		return due_ms;
	l->is_excluded = should_exclude;
	b->exclusion_version++;
	return UINT64_MAX;
}

uint64_t book_links_settle(struct address_book *b, const uint32_t *others, size_t n_others,
			   uint64_t now_ms)
{
	uint64_t next_ms = UINT64_MAX;

	for (size_t i = 0; i < b->n && b->is_known; i++) {
		struct book_address *a = &b->list[i];
		struct address_link *l = &a->link;
		const struct book_link *link;
		uint64_t due_ms;
		bool is_alone = !has_link_elsewhere(b, a, others, n_others), may_stay;

		interface_choose(b, a);
		link = book_link_named(b, l->interface);
		l->was_set_up |= link != NULL && link->is_set_up;
		l->is_down = is_down(a, link);
		/* Not on an interface that is set down: IPaddr2's monitor may fail there, and its start, too */
		may_stay = l->is_down && a->is_here && !l->is_excluded && link != NULL &&
			   link->is_set_up && is_alone;
		due_ms = exclusion_settle(b, a, l->is_down && !may_stay,
					  is_alone && a->pnn == CORE_UNKNOWN_PNN, now_ms);
		if (due_ms < next_ms)
			next_ms = due_ms;
		if (l->is_down || l->is_excluded)
			book_claim_no_link(b, &a->ip, l->interface);
		else
			book_claim_no_link(b, &a->ip, l->how == NIC_BANNED ? "" : NULL);
	}
	return next_ms;
}

/* With lvs_support the address stays on loopback, and accepts new connections. nftables cannot quote a '"' in a name. */
const struct book_local *book_fixed_address(const struct address_book *b,
					    const struct book_address *a)
{
	const struct book_link *link = book_link_named(b, a->link.interface);

	if (link == NULL || link->is_loopback || strpbrk(link->name, "\"\\*") != NULL)
		return NULL;
	for (const struct book_local *l = b->local; l < b->local + b->locals; l++)
		if (l->interface != link->index && ctdb_address_same_ip(&l->ip, &a->ip))
			return NULL;
	for (const struct book_local *l = b->local; l < b->local + b->locals; l++)
		if (l->interface == link->index && l->is_usable && is_in_network(&a->ip, l) &&
		    book_find(b, &l->ip) == NULL)
			return l;
	return NULL;
}
