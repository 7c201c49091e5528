/* SPDX-License-Identifier: GPL-3.0-or-later */
/* conn_table.c: see the header. A client chooses its port, so the hash has a seed that it does not know. */
#include "conn_table.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include "daemon/common/log.h"
#include "lib/jenkins.h"

#ifndef CONN_BUCKETS /* fewer when it is fuzzed */
#define CONN_BUCKETS (1U << 17)
#endif

int conn_table_open(struct conn_table *t, uint64_t seed)
{
	*t = (struct conn_table){ .seed = seed };
	t->bucket = calloc(CONN_BUCKETS, sizeof(*t->bucket)); /* untouched pages take no memory */
	return t->bucket != NULL ? 0 : -ENOMEM;
}

void conn_table_close(struct conn_table *t)
{
	LIST_EACH (p, &t->places, link) {
		LIST_EACH (x, &p->conns, link)
			conn_free(t, x);
		LIST_REMOVE(p, link);
		free(p->hops);
		free(p);
	}
	free(t->bucket);
	t->bucket = NULL;
}

/* ---- addresses ---- */

bool conn_normal(struct ctdb_connection *c)
{
	ctdb_address_normal(&c->src);
	ctdb_address_normal(&c->dst);
	return c->src.family == c->dst.family &&
	       (c->src.family == AF_INET || c->src.family == AF_INET6);
}

struct conn_place *conn_place_find(struct conn_table *t, const struct ctdb_address *ip, bool make)
{
	struct conn_place *p;

	LIST_FOREACH (p, &t->places, link)
		if (ctdb_address_same_ip(&p->ip, ip))
			return p;
	p = make && t->places_n < CONN_PLACES_MAX ? calloc(1, sizeof(*p)) : NULL;
	if (p == NULL)
		return NULL;
	p->ip.family = ip->family;
	memcpy(p->ip.ip, ip->ip, sizeof(p->ip.ip));
	p->number = ++t->last_number;
	p->holder = CONN_NO_NODE;
	LIST_INSERT_HEAD(&t->places, p, link);
	t->places_n++;
	return p;
}

void conn_places_tidy(struct conn_table *t)
{
	LIST_EACH (p, &t->places, link) {
		if (p->is_shared || p->n > 0 || p->holder != CONN_NO_NODE || p->hops_n > 0)
			continue;
		LIST_REMOVE(p, link);
		t->places_n--;
		free(p->hops);
		free(p);
	}
}

/* ---- connections ---- */

static struct conn_list *bucket_of(const struct conn_table *t, const struct conn_place *p,
				   const uint8_t client[16], uint16_t client_port, uint16_t port)
{
	uint8_t key[32];
	struct writer w = writer_of(key, sizeof(key));

	writer_u64(&w, t->seed);
	writer_u32(&w, p->number);
	writer_u16(&w, client_port);
	writer_u16(&w, port);
	writer_bytes(&w, client, 16);
	return &t->bucket[jenkins_hash(slice_of(key, sizeof(key))) % CONN_BUCKETS];
}

struct conn *conn_find(const struct conn_table *t, const struct conn_place *p,
		       const struct ctdb_connection *c)
{
	struct conn *x;

	LIST_FOREACH (x, bucket_of(t, p, c->src.ip, c->src.port, c->dst.port), chain)
		if (x->place == p && x->client_port == c->src.port && x->port == c->dst.port &&
		    memcmp(x->client, c->src.ip, sizeof(x->client)) == 0)
			return x;
	return NULL;
}

struct conn *conn_make(struct conn_table *t, struct conn_place *p, const struct ctdb_connection *c)
{
	struct conn *x = t->n < CONN_MAX ? malloc(sizeof(*x)) : NULL;
	struct conn_list *bucket;

	if (x == NULL) {
		if (!t->is_full)
			log_warning("connection table full: further SMB clients are served, but "
				    "get no tickle ACK when their service address moves, and "
				    "reconnect later | connections=%zu limit=%u",
				    t->n, CONN_MAX);
		t->is_full = true;
		return NULL;
	}
	*x = (struct conn){ .place = p,
			    .from = CONN_NO_NODE,
			    .state = CONN_OLD,
			    .client_port = c->src.port,
			    .port = c->dst.port };
	memcpy(x->client, c->src.ip, sizeof(x->client));
	bucket = bucket_of(t, p, x->client, x->client_port, x->port);
	LIST_INSERT_HEAD(bucket, x, chain);
	LIST_INSERT_HEAD(&p->conns, x, link);
	p->n++;
	t->n++;
	return x;
}

void conn_free(struct conn_table *t, struct conn *x)
{
	LIST_REMOVE(x, chain);
	LIST_REMOVE(x, link);
	x->place->n--;
	t->n--;
	if (t->n < CONN_MAX / 10 * 9)
		t->is_full = false;
	free(x);
}

void conn_describe(const struct conn *x, struct ctdb_connection *c)
{
	*c = (struct ctdb_connection){ .dst = x->place->ip };
	c->dst.port = x->port;
	c->src.family = x->place->ip.family;
	c->src.port = x->client_port;
	memcpy(c->src.ip, x->client, sizeof(c->src.ip));
}
