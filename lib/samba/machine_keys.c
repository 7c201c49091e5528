/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * machine_keys.c: see machine_keys.h. The keys themselves are compared, because version numbers prove nothing: Samba
 * writes -1 into a keytab unless it is told to ask the controller, and secrets.tdb has none.
 */
#include "config.h"
#include "machine_keys.h"

#include <strings.h>
#include "lib/cursor.h"

/* ---- secrets.tdb: a secrets_domain_infoB of Samba's librpc/idl/secrets.idl, whose version 1 never changes ---- */

/* NDR aligns numbers, and puts what a structure points to behind it. A cursor that has failed yields 0. */
struct ndr {
	struct cursor c;
	size_t len;
};

static void ndr_skip(struct ndr *n, size_t alignment, size_t len)
{
	(void)cursor_skip(&n->c, (alignment - (n->len - n->c.left) % alignment) % alignment);
	(void)cursor_skip(&n->c, len);
}

static uint32_t ndr_u32(struct ndr *n)
{
	uint32_t value;

	ndr_skip(n, 4, 0);
	return cursor_le32(&n->c, &value) ? 0 : value;
}

static void text_skip(struct ndr *n)
{
	ndr_skip(n, 4, 8); /* its capacity and offset */
	ndr_skip(n, 1, 2 * (size_t)ndr_u32(n));
}

static void password_read(struct ndr *n, struct machine_keys *keys)
{
	uint16_t count = 0;
	bool has_salt;

	ndr_skip(n, 4, 8);	    /* change_time */
	text_skip(n);		    /* change_server */
	ndr_skip(n, 1, ndr_u32(n)); /* cleartext_blob */
	ndr_skip(n, 1, 16);	    /* nt_hash */
	has_salt = ndr_u32(n) != 0;
	ndr_skip(n, 4, 4); /* default_iteration_count */
	(void)cursor_le16(&n->c, &count);
	for (struct slice key; count > 0 && !n->c.failed; count--) {
		ndr_skip(n, 4, 8); /* keytype, iteration_count */
		if (!cursor_bytes(&n->c, ndr_u32(n), &key) && keys->n < MACHINE_KEYS_MAX)
			keys->of[keys->n++] = key;
	}
	if (has_salt)
		text_skip(n);
}

/* Which pointers of a secrets_domain_info1 are set */
struct pointers {
	unsigned int texts, former_passwords;
	bool has_sid, has_salt, has_change;
};

static struct pointers head_read(struct ndr *n)
{
	struct pointers p = { .texts = 0 };

	ndr_skip(n, 8, 16); /* reserved_flags, join_time */
	text_skip(n);	    /* computer_name */
	text_skip(n);	    /* account_name */
	ndr_skip(n, 2, 2);  /* secure_channel_type */
	for (int i = 0; i < 3; i++) {
		ndr_skip(n, 4, 4); /* domain_info: name, dns_domain, dns_forest */
		p.texts += ndr_u32(n) != 0;
	}
	ndr_skip(n, 4, 16); /* domain_guid */
	p.has_sid = ndr_u32(n) != 0;
	ndr_skip(n, 4, 20); /* trust_flags to supported_enc_types */
	p.has_salt = ndr_u32(n) != 0;
	ndr_skip(n, 4, 8); /* password_last_change */
	ndr_skip(n, 8, 8); /* password_changes */
	p.has_change = ndr_u32(n) != 0;
	ndr_skip(n, 4, 4); /* password */
	for (int i = 0; i < 2; i++)
		p.former_passwords += ndr_u32(n) != 0;
	return p;
}

bool machine_keys_parse(struct slice record, struct machine_keys *keys)
{
	struct ndr n = { cursor_of(record.p, record.len), record.len };
	struct pointers p;

	keys->n = keys->n_current = 0;
	if (ndr_u32(&n) != 1)
		return false;
	ndr_skip(&n, 4, 12); /* reserved, the union's level, info1 */
	p = head_read(&n);
	while (p.texts-- > 0)
		text_skip(&n);
	if (p.has_sid)
		ndr_skip(&n, 1, 8 + 4 * (size_t)ndr_u32(&n));
	if (p.has_salt)
		text_skip(&n);
	if (p.has_change) {
		ndr_skip(&n, 4, 16); /* local_status, remote_status, change_time */
		text_skip(&n);	     /* change_server */
		ndr_skip(&n, 4, 4);  /* password */
		password_read(&n, keys);
	}
	password_read(&n, keys);
	keys->n_current = keys->n;
	while (p.former_passwords-- > 0)
		password_read(&n, keys);
	return cursor_end(&n.c) == 0 && keys->n_current > 0;
}

/* ---- a keytab: version 2 of "Keytab file format" in MIT's documentation, which Heimdal writes too ---- */

/* Big endian. A cursor that has failed yields 0. */
static uint32_t number_read(struct cursor *c, size_t len)
{
	uint32_t value = 0;

	for (uint8_t byte; len > 0; len--) {
		if (cursor_u8(c, &byte))
			return 0;
		value = value << 8 | byte;
	}
	return value;
}

static bool entry_read(struct slice entry, struct slice *name, struct slice *key)
{
	struct cursor c = cursor_of(entry.p, entry.len);
	uint32_t components = number_read(&c, 2);

	*name = slice_of("", 0);
	(void)cursor_skip(&c, number_read(&c, 2)); /* the realm */
	while (components-- > 0 && !c.failed)
		(void)cursor_bytes(&c, number_read(&c, 2), name);
	(void)cursor_skip(&c, 4 + 4 + 1 + 2); /* type of the name, time, version, type of the key */
	return !cursor_bytes(&c, number_read(&c, 2), key);
}

enum keytab_content keytab_compare(struct slice file, const struct machine_keys *keys,
				   const char *account)
{
	struct cursor c = cursor_of(file.p, file.len);
	bool has_key = false, is_ours = false;
	struct slice entry, name, key;

	if (file.len > 0 && number_read(&c, 2) != 0x0502)
		return KEYTAB_FOREIGN;
	for (uint32_t size; (size = number_read(&c, 4)) != 0;) {
		const bool is_hole = size > INT32_MAX;

		if (cursor_bytes(&c, is_hole ? 0U - size : size, &entry) || is_hole ||
		    !entry_read(entry, &name, &key))
			continue;
		has_key = true;
		is_ours |= name.len == strlen(account) &&
			   strncasecmp((const char *)name.p, account, name.len) == 0;
		for (size_t i = 0; i < keys->n; i++) {
			if (!slice_equal(key, keys->of[i]))
				continue;
			if (i < keys->n_current)
				return KEYTAB_CURRENT;
			is_ours = true;
		}
	}
	return is_ours ? KEYTAB_STALE : has_key ? KEYTAB_FOREIGN : KEYTAB_EMPTY;
}
