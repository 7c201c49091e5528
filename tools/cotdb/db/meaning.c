/* SPDX-License-Identifier: GPL-3.0-or-later */
/* meaning.c: what the records of Samba's persistent databases are (meaning.h); the table is
 * meaning.def */
#include "meaning.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>
#include "tools/common/clean.h"

enum evidence { OWN, SHARED };
enum name_from { NONE, REST, KEY, VALUE };
enum value_kind { OPEN, SECRET };

static const struct {
	const char *text, *database[2];
} kinds[KINDS] = {
#define KIND(kind, text, ...) [KIND_##kind] = { text, { __VA_ARGS__ } },
#include "lib/meaning.def"
};

static const struct row {
	const char *key, *what;
	size_t key_len, offset;
	enum db_kind kind;
	enum evidence evidence;
	enum meaning_role role;
	enum name_from from;
	enum value_kind value;
} rows[] = {
#define MEANING(kind, key, evidence, role, what, from, offset, value)                              \
	{ key, what, sizeof(key) - 1, offset, KIND_##kind, evidence, ROLE_##role, from, value },
#include "lib/meaning.def"
};
#define ROWS (sizeof(rows) / sizeof(rows[0]))

static bool row_fits(const struct row *row, struct slice key)
{
	size_t last = row->key_len - 1, digits = 0;

	if (key.len > 1 && key.p[key.len - 1] == '\0')
		key.len--;
	if (row->key[last] == '*')
		return key.len >= last && memcmp(key.p, row->key, last) == 0;
	if (row->key[last] != '#')
		return slice_equal(key, slice_of(row->key, row->key_len));
	while (digits < key.len && key.p[digits] >= '0' && key.p[digits] <= '9')
		digits++;
	return digits == key.len;
}

static const struct row *row_find(enum db_kind kind, struct slice key)
{
	for (const struct row *row = rows; row < rows + ROWS; row++)
		if ((row->kind == kind || row->kind == KIND_BLANK) && row_fits(row, key))
			return row;
	return NULL;
}

enum db_kind kind_of(const struct content *c)
{
	size_t explained[KINDS] = { 0 }, all;
	bool has_own[KINDS] = { false };
	enum db_kind best = KIND_UNKNOWN;

	for (size_t i = 0; i < c->n; i++) {
		enum db_kind counted = KIND_UNKNOWN;

		for (const struct row *row = rows; row < rows + ROWS; row++) {
			if (row->kind == counted || row->key[0] == '*' ||
			    !row_fits(row, c->record[i].key))
				continue;
			counted = row->kind;
			explained[counted]++;
			has_own[counted] |= row->evidence == OWN;
		}
	}
	for (enum db_kind kind = KIND_UNKNOWN; kind < KINDS; kind++)
		if (has_own[kind] && explained[kind] > explained[best])
			best = kind;
	all = c->n - explained[KIND_BLANK];
	return all == 0 ? KIND_BLANK : 2 * explained[best] >= all ? best : KIND_UNKNOWN;
}

enum db_kind kind_of_both(const struct content *file, const struct content *live)
{
	enum db_kind kind = kind_of(file);

	return kind_is_known(kind) ? kind : kind_of(live);
}

enum db_kind kind_expected(const char *database)
{
	for (enum db_kind kind = KIND_UNKNOWN; kind < KINDS; kind++)
		for (size_t i = 0; i < 2 && kinds[kind].database[i] != NULL; i++)
			if (strcmp(kinds[kind].database[i], database) == 0)
				return kind;
	return KIND_UNKNOWN;
}

const char *kind_text(enum db_kind kind)
{
	return kinds[kind].text;
}

const char *kind_database(enum db_kind kind, const struct content *c)
{
	static const char version[] = "IDMAP_VERSION"; /* only idmap_tdb writes it */
	bool is_tdb2 =
	    kind == KIND_IDMAP && content_find(c, slice_of(version, sizeof(version))) == NULL;

	return kinds[kind].database[is_tdb2];
}

enum meaning_role meaning_role(enum db_kind kind, struct slice key)
{
	const struct row *row = row_find(kind, key);

	return row != NULL ? row->role : ROLE_PLAIN;
}

void meaning_text(struct slice bytes, char *text, size_t size)
{
	size_t len = 0;

	if (bytes.len > 1 && bytes.p[bytes.len - 1] == '\0')
		bytes.len--;
	for (size_t i = 0; i < bytes.len;) {
		size_t n = clean_character(bytes.p + i, bytes.len - i), needs = n != 0 ? n : 4;

		if (len + needs + (i + (n != 0 ? n : 1) < bytes.len ? 4 : 1) > size) {
			(void)snprintf(text + len, size - len, "...");
			return;
		}
		if (n != 0)
			memcpy(text + len, bytes.p + i, n);
		else
			(void)snprintf(text + len, size - len, "\\x%02x", bytes.p[i]);
		len += needs;
		i += n != 0 ? n : 1;
	}
	text[len] = '\0';
}

void meaning_value(struct slice value, char *text, size_t size)
{
	uint32_t number;

	if (value.len != sizeof(number)) {
		meaning_text(value, text, size);
		return;
	}
	memcpy(&number, value.p, sizeof(number));
	(void)snprintf(text, size, "%u", le32toh(number));
}

void meaning_of(enum db_kind kind, const struct content_record *r, struct meaning *m)
{
	const struct row *row = row_find(kind, r->key);
	struct slice from;
	size_t offset;

	*m = (struct meaning){ .kind = "record", .is_secret = true };
	if (row == NULL)
		return;
	m->kind = row->what;
	m->is_secret = row->value == SECRET;
	from = row->from == VALUE ? r->value : r->key;
	offset = row->from == REST ? row->key_len - 1 : row->offset;
	if (row->from == NONE || from.len <= offset)
		return;
	from = slice_of(from.p + offset, strnlen((const char *)from.p + offset, from.len - offset));
	meaning_text(from, m->name, sizeof(m->name));
}
