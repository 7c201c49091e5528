/* SPDX-License-Identifier: GPL-3.0-or-later */
/* serving.c: see serving.h */
#include "serving.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const char *const serving_result_names[] = { "unknown", "works", "fails" };
const char *const serving_impact_names[] = { "all", "transient", "some", "none" };
const char *const serving_stops_names[] = { "connected", "logins", "some", "nobody" };

const struct serving_effect serving_effects[] = {
#define FAULT(name, stops, course, impact) { STOPS_##stops, COURSE_##course, IMPACT_##impact },
#include "fault.def"
};

static void text_drop(struct serving_text *t)
{
	free(t->p);
	*t = (struct serving_text){ NULL, 0 };
}

static int report_end(struct serving_facts *f, uint64_t now_ms)
{
	for (struct serving_text *t = f->next; t < f->next + SERVING_PARTS; t++)
		if (t->len > 0 && (t->len < 2 || t->p[0] != '{' || t->p[t->len - 1] != '}'))
			return -EBADMSG;
	for (size_t i = 0; i < SERVING_PARTS; i++) {
		if (f->next[i].len == 0)
			continue;
		text_drop(&f->part[i]);
		f->part[i] = f->next[i];
		f->next[i] = (struct serving_text){ NULL, 0 };
	}
	f->reported_ms = now_ms;
	return 0;
}

int serving_facts_take(struct serving_facts *f, struct cursor *c, uint64_t now_ms)
{
	struct serving_text *t;
	struct slice bytes;
	uint8_t part, is_last;
	char *grown;

	if (cursor_u8(c, &part) || cursor_u8(c, &is_last) || part >= SERVING_PARTS ||
	    cursor_block(c, SERVING_FACTS_MAX - f->next[part].len, &bytes) || bytes.len == 0)
		return -EBADMSG;
	t = &f->next[part];
	grown = realloc(t->p, t->len + bytes.len);
	if (grown == NULL)
		return -ENOMEM;
	memcpy(grown + t->len, bytes.p, bytes.len);
	t->p = grown;
	t->len += bytes.len;
	return part == PART_NOW && is_last != 0 ? report_end(f, now_ms) : 0;
}

void serving_facts_write(const struct serving_facts *f, const char *head, struct writer *w)
{
	writer_bytes(w, head, strlen(head) - 1);
	for (const struct serving_text *t = f->part; t < f->part + SERVING_PARTS; t++) {
		if (t->len <= 2)
			continue;
		writer_u8(w, ',');
		writer_bytes(w, t->p + 1, t->len - 2);
	}
	writer_bytes(w, "}", 2);
}

void serving_facts_free(struct serving_facts *f)
{
	for (size_t i = 0; i < SERVING_PARTS; i++) {
		text_drop(&f->part[i]);
		text_drop(&f->next[i]);
	}
	f->reported_ms = 0;
}

void serving_tests_write(const struct serving_tests *t, struct writer *w)
{
	writer_u32(w, (uint32_t)t->n);
	for (size_t i = 0; i < t->n; i++) {
		uint8_t one[SERVING_NAME_SIZE + SERVING_WHY_SIZE + 14];
		struct writer inner = writer_of(one, sizeof(one));

		writer_text(&inner, t->list[i].name);
		writer_text(&inner, t->list[i].why);
		writer_u8(&inner, (uint8_t)t->list[i].result);
		writer_u8(&inner, t->list[i].is_shared);
		writer_u8(&inner, (uint8_t)t->list[i].effect.impact);
		writer_u8(&inner, (uint8_t)t->list[i].effect.stops);
		writer_u8(&inner, (uint8_t)t->list[i].effect.course);
		writer_block(w, one, inner.len);
	}
}

/* What this release does not know counts as the worst */
static struct serving_effect effect_of(uint8_t impact, uint8_t stops, uint8_t course)
{
	if (impact > IMPACT_NONE || stops > STOPS_NOBODY || course > COURSE_FOLLOWS)
		return serving_effects[FAULT_STORAGE];
	return (struct serving_effect){ (enum serving_stops)stops, (enum serving_course)course,
					(enum serving_impact)impact };
}

static bool test_read(struct cursor *c, struct serving_test *t)
{
	uint8_t result, is_shared, impact, stops, course;
	struct cursor inner;
	struct slice one;

	if (cursor_block(c, c->left, &one))
		return false;
	inner = cursor_of(one.p, one.len);
	if (cursor_text(&inner, t->name, sizeof(t->name)) ||
	    cursor_text(&inner, t->why, sizeof(t->why)) || cursor_u8(&inner, &result) ||
	    cursor_u8(&inner, &is_shared) || cursor_u8(&inner, &impact) ||
	    cursor_u8(&inner, &stops) || cursor_u8(&inner, &course))
		return false;
	t->result = result <= SERVING_FAILS ? (enum serving_result)result : SERVING_UNKNOWN;
	t->is_shared = is_shared != 0;
	t->effect = effect_of(impact, stops, course);
	return true;
}

static bool is_same(const struct serving_test *a, const struct serving_test *b)
{
	return strcmp(a->name, b->name) == 0 && strcmp(a->why, b->why) == 0 &&
	       a->result == b->result && a->effect.impact == b->effect.impact &&
	       a->effect.stops == b->effect.stops && a->effect.course == b->effect.course &&
	       a->is_shared == b->is_shared;
}

int serving_tests_read(struct serving_tests *t, struct cursor *c)
{
	struct serving_test *list;
	bool has_changed;
	uint32_t n;

	if (cursor_u32(c, &n) || n > SERVING_TESTS_MAX)
		return -EBADMSG;
	list = calloc(n + 1, sizeof(*list));
	if (list == NULL)
		return -ENOMEM;
	has_changed = n != t->n;
	for (size_t i = 0; i < n; i++) {
		if (!test_read(c, &list[i])) {
			free(list);
			return -EBADMSG;
		}
		has_changed = has_changed || !is_same(&list[i], &t->list[i]);
	}
	free(t->list);
	*t = (struct serving_tests){ list, n };
	return has_changed;
}

const struct serving_test *serving_test_find(const struct serving_tests *t, const char *name)
{
	for (size_t i = 0; i < t->n; i++)
		if (strcmp(t->list[i].name, name) == 0)
			return &t->list[i];
	return NULL;
}

static uint32_t mount_index(const struct serving_mounts *m, const char *directory)
{
	uint32_t i = 0;

	while (i < m->n && strcmp(m->list[i].directory, directory) != 0)
		i++;
	return i;
}

const struct serving_mount *serving_mount_find(const struct serving_mounts *m,
					       const char *directory)
{
	static const struct serving_mount none;
	uint32_t i = mount_index(m, directory);

	return i < m->n ? &m->list[i] : &none;
}

void serving_mounts_add(struct serving_mounts *m, const struct serving_tests *t)
{
	m->nodes += t->n > 0;
	for (size_t k = 0; k < t->n; k++) {
		const struct serving_test *test = &t->list[k];
		uint32_t i = mount_index(m, test->name);
		bool is_domain = strcmp(test->name, SERVING_DOMAIN) == 0;

		if ((test->name[0] != '/' && !is_domain) || i == SERVING_TESTS_MAX)
			continue;
		if (i == m->n)
			memcpy(m->list[m->n++].directory, test->name, sizeof(test->name));
		m->list[i].having += test->is_shared;
		m->list[i].working +=
		    (test->is_shared || is_domain) && test->result == SERVING_WORKS;
		m->list[i].failing += test->result == SERVING_FAILS;
	}
}

void serving_mounts_write(const struct serving_mounts *m, struct writer *w)
{
	writer_u32(w, m->nodes);
	writer_u32(w, m->n);
	for (const struct serving_mount *one = m->list; one < m->list + m->n; one++) {
		writer_text(w, one->directory);
		writer_u32(w, one->having);
		writer_u32(w, one->working);
		writer_u32(w, one->failing);
	}
}

int serving_mounts_read(struct serving_mounts *m, struct cursor *c)
{
	if (cursor_u32(c, &m->nodes) || cursor_u32(c, &m->n) || m->n > SERVING_TESTS_MAX)
		return -EBADMSG;
	for (struct serving_mount *one = m->list; one < m->list + m->n; one++)
		if (cursor_text(c, one->directory, sizeof(one->directory)) ||
		    cursor_u32(c, &one->having) || cursor_u32(c, &one->working) ||
		    cursor_u32(c, &one->failing))
			return -EBADMSG;
	return 0;
}
