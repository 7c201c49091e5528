/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_registry.c: merges keys into Samba's registry (restore_rules.h).
 *
 * A key's record lists its subkeys: a u32 that counts them, then each name with its NUL. Paths are in upper case, and
 * names in lists as they were typed. The file's lists may name keys that do not come back, so lists are built anew: all
 * additions are sorted by list, and each list is then read and written once.
 */
#include "restore_rules.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include "array.h"
#include "lib/samba_record.h"
#include "tools/common/name.h"

#define PATH_SIZE 4096U /* a longer key is not added to its parent's list */

/* Path and name have no NUL. An empty name says only that the list has to exist. */
struct addition {
	struct slice path, name;
};

struct additions {
	struct addition *item;
	size_t n, size;
};

static int addition_order(const void *a, const void *b)
{
	const struct addition *x = a, *y = b;
	int order = content_key_order(x->path, y->path);

	return order != 0 ? order : content_key_order(x->name, y->name);
}

static void addition_note(struct additions *all, struct slice path, struct slice name)
{
	if (all->n == all->size) {
		all->size = all->size != 0 ? 2 * all->size : 64;
		all->item = array_resize(all->item, all->size, sizeof(*all->item));
	}
	all->item[all->n++] = (struct addition){ path, name };
}

/* Notes the additions for a new key, and for the missing keys above it */
static void additions_note(struct additions *all, const struct content *into, struct slice path)
{
	uint8_t parent[PATH_SIZE];

	addition_note(all, path, slice_of("", 0));
	while (path.len < sizeof(parent)) {
		const uint8_t *last = memrchr(path.p, '\\', path.len);
		size_t len;

		if (last == NULL)
			return;
		len = (size_t)(last - path.p);
		addition_note(all, slice_of(path.p, len), slice_of(last + 1, path.len - len - 1));
		path.len = len;
		memcpy(parent, path.p, len);
		parent[len] = '\0';
		if (content_find(into, slice_of(parent, len + 1)) != NULL)
			return;
	}
}

/* ---- the names of a list, to be found in any case ---- */

struct names {
	struct name {
		char *folded;
		struct slice typed;
	} * item;
	size_t n;
};

static int name_order(const void *a, const void *b)
{
	return strcmp(((const struct name *)a)->folded, ((const struct name *)b)->folded);
}

static struct names names_of(struct slice list)
{
	struct names all = { .n = 0 };
	size_t most = 1;

	for (size_t at = sizeof(uint32_t); at < list.len; at++)
		most += list.p[at] == '\0';
	all.item = array_resize(NULL, most, sizeof(*all.item));
	for (size_t at = sizeof(uint32_t); at < list.len;) {
		struct slice typed =
		    slice_of(list.p + at, strnlen((const char *)list.p + at, list.len - at));

		all.item[all.n++] = (struct name){ name_folded(typed), typed };
		at += typed.len + 1;
	}
	qsort(all.item, all.n, sizeof(*all.item), name_order);
	return all;
}

static const struct name *names_find(const struct names *all, struct slice name)
{
	struct name x = { .folded = name_folded(name) };
	const struct name *found = bsearch(&x, all->item, all->n, sizeof(x), name_order);

	free(x.folded);
	return found;
}

static void names_free(struct names *all)
{
	for (size_t i = 0; i < all->n; i++)
		free(all->item[i].folded);
	free(all->item);
}

/* ---- lists ---- */

/* Leaves in a[] the names that the list lacks, each once and as it was typed; returns their number */
static size_t missing_names_select(const struct merge *m, struct slice key, struct addition *a,
				   size_t n)
{
	struct names live = names_of(content_value(m->into, key));
	struct names file = names_of(content_value(m->from, key));
	struct slice previous = slice_of("", 0);
	size_t n_missing = 0;

	for (size_t i = 0; i < n; i++) {
		const struct name *as;

		if (slice_equal(a[i].name, previous) || names_find(&live, a[i].name) != NULL)
			continue;
		previous = a[i].name;
		as = names_find(&file, previous);
		a[n_missing++].name = as != NULL ? as->typed : previous;
	}
	names_free(&live);
	names_free(&file);
	return n_missing;
}

/* All n additions have the same path */
static void list_write(struct merge *m, struct addition *a, size_t n)
{
	size_t key_len = a->path.len + 1, len = 0;
	uint8_t *own = array_resize(NULL, key_len, 1), *end;
	struct slice now;
	uint32_t count;

	memcpy(own, a->path.p, a->path.len);
	own[a->path.len] = '\0';
	now = content_value(m->into, slice_of(own, key_len));
	n = missing_names_select(m, slice_of(own, key_len), a, n);
	if (now.len > 0 && !samba_subkeys_are_valid(now)) {
		m->plan->refusal =
		    "a list of keys in the live registry has an unknown format" RESTORE_ALL;
		free(own);
		return;
	}
	if (now.len == 0) {
		now = slice_of("\0\0\0", sizeof(count));
	} else if (n == 0) {
		free(own);
		return;
	}
	for (size_t i = 0; i < n; i++)
		len += a[i].name.len + 1;
	own = array_resize(own, key_len + now.len + len, 1);
	end = mempcpy(own + key_len, now.p, now.len);
	for (size_t i = 0; i < n; i++) {
		end = mempcpy(end, a[i].name.p, a[i].name.len);
		*end++ = '\0';
	}
	memcpy(&count, now.p, sizeof(count));
	count = htole32(le32toh(count) + (uint32_t)n);
	memcpy(own + key_len, &count, sizeof(count));
	plan_add(m->plan, slice_of(own, key_len), slice_of(own + key_len, now.len + len))->own =
	    own;
}

void registry_merge(struct merge *m)
{
	struct additions all = { .n = 0 };

	for (size_t i = 0; i < m->from->n; i++) {
		struct slice key = m->from->record[i].key;

		if (!m->is_wanted[i] || meaning_role(m->plan->kind, key) != ROLE_LIST ||
		    key.p[key.len - 1] != '\0')
			continue;
		m->is_wanted[i] = false;
		if (content_find(m->into, key) == NULL)
			additions_note(&all, m->into, slice_of(key.p, key.len - 1));
	}
	if (all.n > 0)
		qsort(all.item, all.n, sizeof(*all.item), addition_order);
	for (size_t first = 0, end = 0; first < all.n; first = end) {
		while (end < all.n && slice_equal(all.item[end].path, all.item[first].path))
			end++;
		list_write(m, &all.item[first], end - first);
	}
	free(all.item);
}
