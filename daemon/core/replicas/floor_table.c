/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor_table.c: a table of floors as bytes. The witness, each node's file and the multicast messages have the same
 * format, which doc/design/file-formats.md describes.
 */
#include <stdlib.h>
#include "floor.h"
#include "lib/jenkins.h"

#define FORMAT	    "cotdb-floors 1\n"
#define FORMAT_LEN  (sizeof(FORMAT) - 1)
#define HOLDERS_MAX 64 /* they only name nodes for the admin */

struct floor_table *floor_table_new(size_t capacity)
{
	return core_alloc(sizeof(struct floor_table) + capacity * sizeof(struct core_floor));
}

struct core_floor *floor_find(const struct floor_table *t, uint32_t db_id)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->db[i].db_id == db_id)
			return (struct core_floor *)(uintptr_t)&t->db[i];
	return NULL;
}

static void nodes_write(struct writer *w, const struct node_set *set, uint32_t max)
{
	uint32_t left = set->n < max ? set->n : max;

	writer_u16(w, (uint16_t)left);
	for (struct pnn i = { 0 }; left > 0; i.v++) {
		if (!node_set_has(set, i))
			continue;
		writer_u16(w, (uint16_t)i.v);
		left--;
	}
}

static int nodes_read(struct cursor *s, struct node_set *set)
{
	uint16_t n, pnn;

	if (cursor_u16(s, &n))
		return 1;
	while (n-- > 0)
		if (cursor_u16(s, &pnn) || !node_set_add(set, pnn_of(pnn)))
			return 1;
	return 0;
}

static void held_write(struct writer *w, const struct core_held *h)
{
	writer_u8(w, content_is_set(&h->version));
	if (!content_is_set(&h->version))
		return;
	writer_u32(w, h->version.generation);
	writer_u32(w, h->version.tag);
	writer_u64(w, h->version.seq);
	nodes_write(w, &h->holders, HOLDERS_MAX);
}

static int held_read(struct cursor *s, struct core_held *h)
{
	uint8_t is_set;

	return cursor_u8(s, &is_set) ||
	       (is_set != 0 &&
		(cursor_u32(s, &h->version.generation) || cursor_u32(s, &h->version.tag) ||
		 cursor_u64(s, &h->version.seq) || nodes_read(s, &h->holders)));
}

#define HEAD_BYTES  (64 + 4 * CORE_MAX_NODES)
#define FLOOR_BYTES (CORE_NAME_SIZE + 48 + 4 * HOLDERS_MAX)
static_assert(HEAD_BYTES + CORE_MAX_DBS * FLOOR_BYTES <= CORE_FLOORS_MAX, "any table fits");

struct writer floor_table_encode(const struct floor_table *t)
{
	size_t size = HEAD_BYTES + t->n * FLOOR_BYTES;
	struct writer w = writer_of(core_alloc(size), size);

	if (t->generation == 0)
		return w;
	writer_bytes(&w, FORMAT, FORMAT_LEN);
	writer_u32(&w, (uint32_t)t->n);
	writer_u32(&w, t->generation);
	writer_u32(&w, t->least_witness);
	writer_u8(&w, t->has_witness);
	nodes_write(&w, &t->members, CORE_MAX_NODES);
	nodes_write(&w, &t->skipped, CORE_MAX_NODES);
	for (size_t i = 0; i < t->n; i++) {
		writer_text(&w, t->db[i].name);
		held_write(&w, &t->db[i].floor);
		held_write(&w, &t->db[i].given_up);
	}
	writer_u64(&w, core_hash(0, slice_of(w.p, w.len)));
	return w;
}

static int floor_read(struct cursor *s, struct core_floor *f)
{
	if (cursor_text(s, f->name, sizeof(f->name)) || f->name[0] == '\0' ||
	    strchr(f->name, '/') != NULL)
		return 1;
	f->db_id = jenkins_db_id(f->name);
	return held_read(s, &f->floor) || held_read(s, &f->given_up);
}

struct floor_table *floor_table_decode(struct slice bytes)
{
	struct cursor s = cursor_of(bytes.p, bytes.len);
	struct floor_table *t;
	struct slice format;
	uint8_t has_witness = 0;
	uint64_t sum;
	uint32_t n;
	bool is_bad;

	if (bytes.len == 0)
		return floor_table_new(0);
	if (cursor_bytes(&s, FORMAT_LEN, &format) || memcmp(format.p, FORMAT, FORMAT_LEN) != 0 ||
	    cursor_u32(&s, &n) || n > CORE_MAX_DBS)
		return NULL;
	t = floor_table_new(n);
	is_bad = cursor_u32(&s, &t->generation) || cursor_u32(&s, &t->least_witness) ||
		 cursor_u8(&s, &has_witness) || nodes_read(&s, &t->members) ||
		 nodes_read(&s, &t->skipped);
	t->has_witness = has_witness != 0;
	while (!is_bad && t->n < n)
		is_bad = floor_read(&s, &t->db[t->n++]);
	if (is_bad || t->generation == 0 || cursor_u64(&s, &sum) || cursor_end(&s) ||
	    sum != core_hash(0, slice_of(bytes.p, bytes.len - sizeof(sum)))) {
		free(t);
		return NULL;
	}
	return t;
}
