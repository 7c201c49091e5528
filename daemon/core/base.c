/* SPDX-License-Identifier: GPL-3.0-or-later */
/* base.c: what every part of the core uses: log, memory, time, hash, names of nodes. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "base.h"

void core_log(struct core *c, enum core_log level, const char *format, ...)
{
	char text[512];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	c->ops->log(c->world, level, text);
}

static void *memory_check(void *p)
{
	if (p == NULL)
		abort(); /* half a state machine is worse than none: the supervisor retires us */
	return p;
}

void *core_alloc(size_t size)
{
	return memory_check(calloc(1, size));
}

void *core_realloc(void *p, size_t size)
{
	return memory_check(realloc(p, size));
}

uint64_t core_now(struct core *c)
{
	return c->ops->now_ms(c->world);
}

/* This hash must be the same on every node, because it maps keys to lmasters. Multiply and fold, 8 bytes at a time. */
uint64_t core_hash(uint32_t db_id, struct slice key)
{
	const uint64_t k = 0x9E3779B97F4A7C15ULL;
	uint64_t h = (db_id + k) * k ^ key.len;
	size_t i = 0;

	for (; i < key.len; i += 8) {
		uint64_t w = 0;
		size_t left = key.len - i;

		memcpy(&w, key.p + i, left < 8 ? left : 8);
		h = (h ^ w) * k;
		h ^= h >> 29;
	}
	h *= 0xBF58476D1CE4E5B9ULL;
	h ^= h >> 32;
	h *= 0x94D049BB133111EBULL;
	return h ^ h >> 31;
}

const char *node_name(const struct core *c, struct pnn pnn)
{
	const char *name = core_node_name(c, pnn);

	return name[0] != '\0' ? name : "unknown";
}

struct node_label node_label(const struct core *c, struct pnn pnn)
{
	struct node_label label;

	snprintf(label.text, sizeof(label.text), "%s(%u)", node_name(c, pnn), pnn.v);
	return label;
}

const char *core_node_name(const struct core *c, struct pnn pnn)
{
	if (!pnn_is_valid(pnn))
		return "";
	if (c->node[pnn.v] != NULL && c->node[pnn.v]->name[0] != '\0')
		return c->node[pnn.v]->name;
	return c->named[pnn.v] != NULL ? c->named[pnn.v] : "";
}

void core_node_named(struct core *c, struct pnn pnn, const char *name)
{
	size_t size = strlen(name) + 1;

	if (!pnn_is_valid(pnn) || size > CORE_NAME_SIZE)
		return;
	free(c->named[pnn.v]);
	c->named[pnn.v] = core_alloc(size);
	memcpy(c->named[pnn.v], name, size);
}
