/* SPDX-License-Identifier: GPL-3.0-or-later */
/* meaning.c: what the records of Samba's persistent databases are (meaning.h); the table is
 * meaning.def */
#include "meaning.h"

#include <stdio.h>
#include <string.h>
#include "tools/common/clean.h"

enum name_from { NONE, KEY, VALUE };
enum value_kind { OPEN, SECRET };

static const struct row {
	const char *database, *prefix, *kind;
	enum name_from from;
	size_t offset;
	enum value_kind value;
} rows[] = {
#define MEANING(database, prefix, kind, from, offset, value)                                       \
	{ database, prefix, kind, from, offset, value },
#include "meaning.def"
#undef MEANING
};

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
	(void)snprintf(text, size, "%u", number);
}

void meaning_of(const char *database, const struct content_record *r, struct meaning *m)
{
	*m = (struct meaning){ .kind = "record" };
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct row *row = &rows[i];
		size_t len = strlen(row->prefix);
		struct slice from = r->value;
		const uint8_t *end;

		if (strcmp(row->database, database) != 0 || r->key.len < len ||
		    memcmp(r->key.p, row->prefix, len) != 0)
			continue;
		m->kind = row->kind;
		m->is_secret = row->value == SECRET;
		if (row->from == KEY)
			from = slice_of(r->key.p + len, r->key.len - len);
		else if (row->from == VALUE && from.len > row->offset)
			from = slice_of(from.p + row->offset, from.len - row->offset);
		else
			return;
		end = from.len > 0 ? memchr(from.p, '\0', from.len) : NULL;
		if (end != NULL)
			from.len = (size_t)(end - from.p);
		meaning_text(from, m->name, sizeof(m->name));
		return;
	}
}
