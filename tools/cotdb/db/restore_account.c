/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_account.c: keeps a machine password that is newer than the file's (restore_rules.h).
 *
 * winbindd changes that password every week, and the domain controller encrypts tickets with the newest. Samba writes an
 * account as several records that have to agree (secrets_store_domain_info(), source3/passdb/machine_account_secrets.c).
 * Their keys end with the domain's name, without a NUL; only the salt's ends with the realm.
 */
#include "restore_rules.h"

#include <stdio.h>
#include <string.h>
#include "lib/cursor.h"

#define CHANGE_TIME "SECRETS/MACHINE_LAST_CHANGE_TIME/"
#define PASSWORD    "SECRETS/MACHINE_PASSWORD/"
#define SALT	    "SECRETS/SALTING_PRINCIPAL/"

static const char *const of_account[] = { "SECRETS/MACHINE_", "SECRETS/$MACHINE.ACC/",
					  "SECRETS/SID/", "SECRETS/DOMGUID/",
					  "SECRETS/PROTECT/IDS/" };

static bool begins_with(struct slice key, const char *prefix)
{
	return key.len >= strlen(prefix) && memcmp(key.p, prefix, strlen(prefix)) == 0;
}

/* The value of the record with that prefix, in the domain that `key` ends with */
static struct slice domain_value(const struct content *c, const char *prefix, struct slice key)
{
	size_t begin = key.len;
	char wanted[MEANING_NAME_SIZE];

	while (begin > 0 && key.p[begin - 1] != '/')
		begin--;
	(void)snprintf(wanted, sizeof(wanted), "%s%.*s", prefix, (int)(key.len - begin),
		       (const char *)key.p + begin);
	return content_value(c, slice_of(wanted, strlen(wanted)));
}

/* The time of the last password change, in seconds; 0: there is no password for the domain that `key` ends with */
static uint32_t password_time(const struct content *c, struct slice key)
{
	struct slice time = domain_value(c, CHANGE_TIME, key);
	struct cursor in = cursor_of(time.p, time.len);
	uint32_t seconds;

	if (cursor_le32(&in, &seconds) || cursor_end(&in))
		return 0;
	return domain_value(c, PASSWORD, key).len > 0 ? seconds : 0;
}

static bool is_of_domain(struct slice key)
{
	for (size_t i = 0; i < sizeof(of_account) / sizeof(of_account[0]); i++)
		if (begins_with(key, of_account[i]))
			return true;
	return false;
}

bool account_has_key(struct slice key)
{
	return is_of_domain(key) || begins_with(key, SALT);
}

/* A file from before the join has no password, and its restore undoes the join */
static bool is_of_newer_account(struct slice key, const struct content *copy,
				const struct content *served)
{
	return is_of_domain(key) && password_time(copy, key) > 0 &&
	       password_time(served, key) > password_time(copy, key);
}

/* The salt has the server's name, as in host/files.example.org@EXAMPLE.ORG */
static bool is_of_other_server(const struct content *copy, const struct content *served)
{
	for (const struct content_record *r = copy->record; r < copy->record + copy->n; r++)
		if (begins_with(r->key, SALT) && content_find(served, r->key) != NULL &&
		    !slice_equal(content_value(served, r->key), r->value))
			return true;
	return false;
}

bool account_may_replace(const struct content *copy, const struct content *served)
{
	bool has_password = false, is_older = false;

	for (const struct content_record *r = copy->record; r < copy->record + copy->n; r++) {
		has_password |= begins_with(r->key, PASSWORD);
		is_older |= is_of_newer_account(r->key, copy, served);
	}
	return has_password && (!is_older || is_of_other_server(copy, served));
}

void account_keep(struct plan *p, const struct content *copy, const struct content *served)
{
	size_t n = 0;

	for (size_t i = 0; i < p->n; i++)
		p->keeps_account |= is_of_newer_account(p->step[i].key, copy, served);
	p->keeps_account = p->keeps_account && !is_of_other_server(copy, served);
	if (!p->keeps_account)
		return;
	for (const struct plan_step *s = p->step; s < p->step + p->n; s++)
		if (!is_of_newer_account(s->key, copy, served) &&
		    !(begins_with(s->key, SALT) && s->value.len == 0))
			p->step[n++] = *s;
	p->n = n;
}
