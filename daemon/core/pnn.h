/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pnn.h: the two numbers of a node, as types that the compiler keeps apart, and sets of nodes.
 *
 * The pnn is the number of CTDB's protocol, and the only one that the core uses. corosync's nodeid is one higher.
 */
#ifndef COTDB_CORE_PNN_H
#define COTDB_CORE_PNN_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define CORE_MAX_NODES	 1024 /* pnn 0..1023 */
#define CORE_UNKNOWN_PNN 0xFFFFFFFFU
#define PNN_UNKNOWN	 ((struct pnn){ CORE_UNKNOWN_PNN })

struct pnn {
	uint32_t v;
};
struct nodeid {
	uint32_t v;
};

/* For a number that comes from outside */
static inline struct pnn pnn_of(uint32_t v)
{
	return (struct pnn){ v };
}
static inline struct nodeid nodeid_of(uint32_t v)
{
	return (struct nodeid){ v };
}

static inline struct pnn nodeid_to_pnn(struct nodeid id)
{
	return pnn_of(id.v - 1);
}
static inline struct nodeid pnn_to_nodeid(struct pnn pnn)
{
	return nodeid_of(pnn.v + 1);
}

static inline bool pnn_equal(struct pnn a, struct pnn b)
{
	return a.v == b.v;
}
static inline bool pnn_is_known(struct pnn pnn)
{
	return pnn.v != CORE_UNKNOWN_PNN;
}
/* Whether a node can have this number, which is then safe as an index */
static inline bool pnn_is_valid(struct pnn pnn)
{
	return pnn.v < CORE_MAX_NODES;
}

/* All 0 is the empty set. A pnn that is not valid is in no set, and is not added. */
struct node_set {
	uint64_t bits[CORE_MAX_NODES / 64];
	uint32_t n;
};

static inline bool node_set_has(const struct node_set *s, struct pnn pnn)
{
	return pnn_is_valid(pnn) && (s->bits[pnn.v / 64] >> pnn.v % 64 & 1) != 0;
}

/* Adds or removes. These three return whether the set has changed. */
static inline bool node_set_put(struct node_set *s, struct pnn pnn, bool is_in)
{
	if (!pnn_is_valid(pnn) || node_set_has(s, pnn) == is_in)
		return false;
	s->bits[pnn.v / 64] ^= 1ULL << pnn.v % 64;
	s->n = is_in ? s->n + 1 : s->n - 1;
	return true;
}
static inline bool node_set_add(struct node_set *s, struct pnn pnn)
{
	return node_set_put(s, pnn, true);
}
static inline bool node_set_remove(struct node_set *s, struct pnn pnn)
{
	return node_set_put(s, pnn, false);
}

static inline void node_set_join(struct node_set *s, const struct node_set *other)
{
	for (size_t i = 0; i < CORE_MAX_NODES / 64; i++) {
		s->n += (uint32_t)__builtin_popcountll(other->bits[i] & ~s->bits[i]);
		s->bits[i] |= other->bits[i];
	}
}

/* The lowest pnn; PNN_UNKNOWN if the set is empty */
static inline struct pnn node_set_first(const struct node_set *s)
{
	for (uint32_t i = 0; i < CORE_MAX_NODES / 64; i++)
		if (s->bits[i] != 0)
			return pnn_of(i * 64 + (uint32_t)__builtin_ctzll(s->bits[i]));
	return PNN_UNKNOWN;
}

static inline void node_set_clear(struct node_set *s)
{
	*s = (struct node_set){ 0 };
}

static inline bool node_set_equal(const struct node_set *a, const struct node_set *b)
{
	return memcmp(a->bits, b->bits, sizeof(a->bits)) == 0;
}

static inline struct node_set node_set_of(const struct pnn *list, size_t n)
{
	struct node_set s = { 0 };

	for (size_t i = 0; i < n; i++)
		node_set_add(&s, list[i]);
	return s;
}

#endif
