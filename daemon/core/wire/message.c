/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * message.c: messages to srvids. A client registers any number of them, the same one several times
 * if it likes (and gets the message as often); SRVID_ALL gets every message to this node. Newest
 * registration first, the sender included. A message for which no client has registered is dropped,
 * as CTDB does.
 */
#include <errno.h>
#include <stdlib.h>
#include "wire.h"

/* Of a srvid or a client */
static size_t bucket_of(uint64_t id)
{
	return (size_t)((id * 0x9E3779B97F4A7C15ULL) >> 52) & (SRVID_BUCKETS - 1);
}

void core_register(struct core *c, uint64_t client, uint64_t srvid)
{
	struct registration *r = core_alloc(sizeof(*r));

	r->srvid = srvid;
	r->client = client;
	LIST_INSERT_HEAD(&c->wire->by_srvid[bucket_of(srvid)], r, of_srvid);
	LIST_INSERT_HEAD(&c->wire->by_client[bucket_of(client)], r, of_client);
}

static void registration_free(struct registration *r)
{
	LIST_REMOVE(r, of_srvid);
	LIST_REMOVE(r, of_client);
	free(r);
}

static struct registration *registration_find(const struct core *c, uint64_t client, uint64_t srvid)
{
	LIST_EACH (r, &c->wire->by_client[bucket_of(client)], of_client)
		if (r->srvid == srvid && r->client == client)
			return r;
	return NULL;
}

int core_deregister(struct core *c, uint64_t client, uint64_t srvid)
{
	struct registration *r = registration_find(c, client, srvid);

	if (r == NULL)
		return -ENOENT;
	registration_free(r);
	return 0;
}

bool core_is_registered(const struct core *c, uint64_t client, uint64_t srvid)
{
	return registration_find(c, client, srvid) != NULL;
}

void message_client_gone(struct core *c, uint64_t client)
{
	LIST_EACH (r, &c->wire->by_client[bucket_of(client)], of_client)
		if (r->client == client)
			registration_free(r);
}

void message_free(struct core *c)
{
	for (size_t i = 0; i < SRVID_BUCKETS; i++)
		LIST_EACH (r, &c->wire->by_srvid[i], of_srvid)
			registration_free(r);
}

static void deliver_to(struct core *c, uint64_t registered, uint64_t srvid, struct slice data)
{
	LIST_EACH (r, &c->wire->by_srvid[bucket_of(registered)], of_srvid)
		if (r->srvid == registered)
			c->ops->message(c->world, r->client, srvid, data);
}

void message_deliver(struct core *c, uint64_t srvid, struct slice data)
{
	deliver_to(c, srvid, srvid, data);
	if (srvid != CORE_SRVID_ALL)
		deliver_to(c, CORE_SRVID_ALL, srvid, data);
}

void message_packet(struct core *c, struct pnn from, const struct packet *p)
{
	c->count.messages += !node_is_self(c, from);
	message_deliver(c, p->srvid, p->data);
}

void message_foreign(struct core *c, struct pnn from, const struct packet *p)
{
	c->ops->forwarded(c->world, from, p->data);
}

int core_message(struct core *c, uint32_t dest, uint64_t srvid, struct slice data)
{
	struct packet p = { .type = PACKET_MESSAGE, .srvid = srvid, .data = data };

	if (c->is_retired || data.len > CORE_MAX_RECORD)
		return 0;
	if (dest == CORE_CURRENT_NODE || dest == c->self.v) {
		packet_send(c, c->self, &p);
	} else if (dest == CORE_BROADCAST_ACTIVE) {
		for (size_t i = 0; i < c->active.n && c->is_active; i++)
			packet_send(c, c->active.inc[i].pnn, &p);
	} else if (dest == CORE_BROADCAST_ALL || dest == CORE_BROADCAST_CONNECTED) {
		for (uint32_t i = 0; pnn_is_known(parts_member(c, i)); i++)
			packet_send(c, parts_member(c, i), &p);
	} else {
		packet_send(c, pnn_of(dest), &p);
	}
	core_run(c);
	return core_is_congested(c);
}

int core_forward(struct core *c, struct pnn pnn, struct slice data)
{
	struct packet p = { .type = PACKET_FOREIGN, .data = data };

	if (c->is_retired || !pnn_is_valid(pnn) || c->node[pnn.v] == NULL ||
	    !c->node[pnn.v]->is_member)
		return -EHOSTUNREACH;
	if (data.len > CORE_MAX_RECORD)
		return -EMSGSIZE;
	packet_send(c, pnn, &p);
	core_run(c);
	return core_is_peer_congested(c, pnn);
}
