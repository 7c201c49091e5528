/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_addresses.c: questions about the service addresses, which CTDB calls public. smbd leaves them out
 * of what it offers for multichannel, and Samba's witness service lists them.
 *
 * Requests to move one are refused, because that is Pacemaker's job. `ctdb moveip` sends RELEASE_IP to the nodes that
 * are to lose the address and TAKEOVER_IP to the one that is to get it; neither has any effect here, so that no
 * connection ends because of them.
 */
#include "control_handlers.h"

#include "daemon/engine/addresses/address_book.h"

#define NO_INTERFACE 0xFFFFFFFFU

static const struct address_book *book_or_refuse(struct control_request *r,
						 struct control_answer *a)
{
	const struct address_book *b = addresses_book(r->engine);

	if (b == NULL)
		control_refuse(a, "this node does not know its addresses yet");
	return b;
}

/* In ctdbd, "available" addresses are those that the node could have. Which nodes could is Pacemaker's decision, so
 * here they are those that some node has. */
int32_t control_get_public_ips(struct control_request *r, struct control_answer *a)
{
	const struct address_book *b = book_or_refuse(r, a);
	bool is_all = (r->flags & CTDB_CONTROL_ONLY_AVAILABLE_IPS) == 0;
	uint32_t n = 0;

	if (b == NULL)
		return -1;
	for (size_t i = 0; i < b->n; i++)
		n += is_all || b->list[i].pnn != CORE_UNKNOWN_PNN;
	writer_u32(&a->data, n);
	for (size_t i = 0; i < b->n; i++) {
		struct ctdb_public_ip ip = { b->list[i].pnn, b->list[i].ip };

		if (is_all || ip.pnn != CORE_UNKNOWN_PNN)
			ctdb_public_ip_encode(&a->data, &ip);
	}
	return 0;
}

static struct ctdb_iface iface_of(const struct address_book *b, const struct book_link *link)
{
	struct ctdb_iface iface = { .link_state = link->is_up,
				    .references = book_link_references(b, link->name) };

	memcpy(iface.name, link->name, sizeof(iface.name));
	return iface;
}

/* Names an interface only if this node has the address: which one Pacemaker would choose is not known. */
int32_t control_get_public_ip_info(struct control_request *r, struct control_answer *a)
{
	const struct address_book *b = book_or_refuse(r, a);
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_public_ip_info info = { .active_idx = NO_INTERFACE };
	const struct book_address *address;
	const struct book_link *link;
	struct ctdb_address ip;

	if (b == NULL)
		return -1;
	if (ctdb_address_decode(&c, &ip) != 0)
		return control_refuse(a, "malformed address");
	address = book_find(b, &ip);
	if (address == NULL)
		return control_refuse(a,
				      "not a service address: Pacemaker's configuration does "
				      "not tie it to smbd, and service_addresses does not list it");
	link = address->is_here ? book_link_named(b, address->here) : NULL;
	info.ip = (struct ctdb_public_ip){ address->pnn, address->ip };
	if (link != NULL) {
		info.active_idx = 0;
		info.n = 1;
	}
	ctdb_public_ip_info_encode(&a->data, &info);
	if (link != NULL) {
		struct ctdb_iface iface = iface_of(b, link);
		ctdb_iface_encode(&a->data, &iface);
	}
	return 0;
}

/* Whether this is the first address that waits for the link of an interface without service addresses */
static bool is_first_waiting(const struct address_book *b, size_t i)
{
	const struct address_link *l = &b->list[i].link;

	if (!l->is_down)
		return false;
	for (size_t k = 0; k < i; k++)
		if (b->list[k].link.is_down && strcmp(b->list[k].link.interface, l->interface) == 0)
			return false;
	return book_link_references(b, l->interface) == 0;
}

/* Lists the interfaces that have a service address, and those that need a link to get one. `ctdb status` shows the
 * node as PARTIALLYONLINE while any of them is down. */
int32_t control_get_ifaces(struct control_request *r, struct control_answer *a)
{
	const struct address_book *b = book_or_refuse(r, a);
	uint32_t n = 0;

	if (b == NULL)
		return -1;
	for (size_t i = 0; i < b->links; i++)
		n += book_link_references(b, b->link[i].name) > 0;
	for (size_t i = 0; i < b->n; i++)
		n += is_first_waiting(b, i);
	writer_u32(&a->data, n);
	for (size_t i = 0; i < b->links; i++) {
		struct ctdb_iface iface = iface_of(b, &b->link[i]);

		if (iface.references > 0)
			ctdb_iface_encode(&a->data, &iface);
	}
	for (size_t i = 0; i < b->n; i++) {
		struct ctdb_iface iface = { .link_state = 0 };

		memcpy(iface.name, b->list[i].link.interface, sizeof(iface.name));
		if (is_first_waiting(b, i))
			ctdb_iface_encode(&a->data, &iface);
	}
	return 0;
}

/* RELEASE_IP, TAKEOVER_IP: names the resource to move, if the address has one */
int32_t control_move_address(struct control_request *r, struct control_answer *a)
{
	const struct address_book *b = addresses_book(r->engine);
	struct cursor c = cursor_of(r->data.p, r->data.len);
	const struct book_address *address = NULL;
	struct ctdb_public_ip ip;

	if (b != NULL && ctdb_public_ip_decode(&c, &ip) == 0)
		address = book_find(b, &ip.address);
	return control_refuse(a, "Pacemaker moves addresses: crm_resource --move -r %s -N NODE",
			      address != NULL && address->resource[0] != '\0' ? address->resource
									      : "RESOURCE");
}

/* ADD_PUBLIC_IP, DEL_PUBLIC_IP, RELOAD_PUBLIC_IPS */
int32_t control_list_addresses(struct control_request *r, struct control_answer *a)
{
	(void)r;
	return control_refuse(a, "the service addresses come from Pacemaker's configuration and "
				 "from service_addresses; cotdb follows changes automatically");
}

int32_t control_set_iface_link_state(struct control_request *r, struct control_answer *a)
{
	(void)r;
	return control_refuse(a, "the link state comes from the kernel; to have Pacemaker keep an "
				 "address off a node: crm_resource --ban -r RESOURCE -N NODE");
}

int32_t control_addresses(struct control_request *r, struct control_answer *a)
{
	if (r->client != NULL)
		return control_refuse(a, "this control is for nodes, not for clients");
	return addresses_take_report(r->engine, r->from_pnn, r->data) == 0
		   ? 0
		   : control_refuse(a, "malformed data");
}
