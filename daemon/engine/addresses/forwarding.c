/* SPDX-License-Identifier: GPL-3.0-or-later */
/* forwarding.c: see the header */
#include "forwarding.h"

#include <errno.h>
#include <stdio.h>
#include "address_book.h"
#include "daemon/common/log.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/clients/client_private.h"
#include "lib/monotonic.h"

#define ORDER_BYTES (1 + ctdb_connection_SIZE + 4 + ctdb_address_SIZE)
#define PLACE_BYTES (2 * ctdb_address_SIZE + 4 + KERNEL_NAME_SIZE + 4 + 1)
#define RIVAL_S	    3U
#define DELAY_MS    300U

static void orders_send(struct forwarding *f)
{
	if (f->orders.len > 0)
		helpers_forward_send(f->engine, &f->orders);
	f->orders.len = 0;
}

static void order_queue(struct forwarding *f, enum forward_order order, const struct conn *x,
			pid_t pid, const struct ctdb_address *hop)
{
	struct ctdb_connection c;

	if (!f->is_ready)
		return;
	if (f->orders.len + ORDER_BYTES > IPC_MAX)
		orders_send(f);
	if (f->orders.len == 0)
		f->orders = ipc_begin(f->order_bytes, IPC_FORWARD_ORDERS);
	conn_describe(x, &c);
	writer_u8(&f->orders, (uint8_t)order);
	ctdb_connection_encode(&f->orders, &c);
	writer_u32(&f->orders, (uint32_t)pid);
	ctdb_address_encode(&f->orders, hop != NULL ? hop : &(struct ctdb_address){ 0 });
	f->has_news = true;
}

void forwarding_order(struct forwarding *f, enum forward_order order, const struct conn *x)
{
	order_queue(f, order, x, 0, NULL);
}

void forwarding_route(struct forwarding *f, const struct conn *x)
{
	const struct client *cl;

	if (!f->is_ready)
		return;
	if (!conn_is_routed(x) || conn_next_hop(x->place, f->conns->self) == NULL)
		forwarding_order(f, FORWARD_FORGET, x);
	else if (x->from != f->conns->self)
		order_queue(f, FORWARD_OTHER, x, 0, conn_next_hop(x->place, x->from));
	else if ((cl = client_find(f->engine->clients, x->owner)) != NULL)
		order_queue(f, FORWARD_OWN, x, cl->pid, NULL);
}

/*
 * Whether the kernel may reset what it does not know. A node reports its connections before it reports that the address
 * has left, so none is missing once it no longer claims the address. That is late only if this engine was stopped.
 */
static bool is_settled(const struct book_address *a)
{
	return a->is_here && (a->rival == CORE_UNKNOWN_PNN || a->duplicate_seconds >= RIVAL_S);
}

void forwarding_settle(struct forwarding *f)
{
	const struct address_book *b = addresses_book(f->engine);
	uint8_t place_bytes[IPC_MAX], hop_bytes[IPC_MAX];
	struct writer places, hops = writer_of(hop_bytes, sizeof(hop_bytes));

	if (!f->is_ready && f->places.len == 0)
		return;
	places = ipc_begin(place_bytes, IPC_FORWARD_PLACES);
	for (size_t i = 0; f->is_ready && i < b->n && places.len + PLACE_BYTES <= IPC_MAX; i++) {
		const struct book_address *a = &b->list[i];
		const struct book_local *own = book_fixed_address(b, a);

		if (own == NULL)
			continue;
		ctdb_address_encode(&hops, &a->ip);
		ctdb_address_encode(&hops, &own->ip);
		ctdb_address_encode(&places, &a->ip);
		ctdb_address_encode(&places, &own->ip);
		writer_text(&places, a->link.interface);
		writer_u32(&places, own->interface);
		writer_u8(&places, is_settled(a));
	}
	if (f->is_ready &&
	    slice_equal(slice_of(places.p, places.len), slice_of(f->place_bytes, f->places.len)))
		return;
	(void)conns_take_hops(f->conns, f->conns->self, slice_of(hops.p, hops.len));
	f->places = writer_of(f->place_bytes, sizeof(f->place_bytes));
	if (!f->is_ready)
		return;
	writer_bytes(&f->places, places.p, places.len);
	orders_send(f);
	helpers_forward_send(f->engine, &f->places);
	f->has_news = true;
}

void forwarding_reset(struct forwarding *f)
{
	f->is_ready = false;
	f->error[0] = '\0';
	f->answered = f->asked;
	f->orders.len = 0;
	f->has_news = true;
	forwarding_settle(f);
}

int forwarding_take_state(struct forwarding *f, struct cursor *c)
{
	char error[FORWARD_ERROR_SIZE];

	if (cursor_u32(c, &f->answered) || cursor_text(c, error, sizeof(error)))
		return -EBADMSG;
	if (error[0] != '\0' && strcmp(error, f->error) != 0)
		log_error("cannot keep connections, so a move of a service address resets them; "
			  "retrying | error=%s",
			  error);
	memcpy(f->error, error, sizeof(f->error));
	if (f->is_ready == (error[0] == '\0'))
		return 0;
	f->is_ready = !f->is_ready;
	f->orders.len = 0;
	forwarding_settle(f);
	return 0;
}

/* A client answers one tickle in 500 ms. If that answer were forwarded or dropped, it would reconnect that much later. */
static void tickles_delay(struct forwarding *f)
{
	bool is_awaited;

	if (f->conns->needs_tickle && f->tickle_after == 0) {
		f->tickle_after = f->asked + f->has_news;
		f->tickle_due_ms = monotonic_ms() + DELAY_MS;
	}
	is_awaited =
	    f->is_ready && f->tickle_after != 0 && (int32_t)(f->answered - f->tickle_after) < 0;
	if (!is_awaited || monotonic_ms() >= f->tickle_due_ms)
		f->tickle_after = 0;
	if (f->conns->needs_tickle)
		f->tickles_early = is_awaited;
	f->conns->delays_tickle = f->tickle_after != 0;
}

void forwarding_flush(struct forwarding *f)
{
	uint8_t buf[IPC_MAX];
	struct writer w;

	tickles_delay(f);
	if (!f->has_news || (f->is_ready && f->answered != f->asked))
		return; /* what changes until the answer makes one transaction */
	f->has_news = false;
	if (f->engine->options->number[OPTION_keep_connections] == 0)
		return;
	orders_send(f);
	w = ipc_begin(buf, IPC_FORWARD_SYNC);
	writer_u32(&w, ++f->asked);
	helpers_forward_send(f->engine, &w);
}
