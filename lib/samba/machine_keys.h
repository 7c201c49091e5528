/* SPDX-License-Identifier: GPL-3.0-or-later */
/* machine_keys.h: the Kerberos keys of the machine account, in secrets.tdb and in a keytab */
#ifndef COTDB_MACHINE_KEYS_H
#define COTDB_MACHINE_KEYS_H

#include "lib/slice.h"

/* The record's key in secrets.tdb; the workgroup follows, in capitals */
#define MACHINE_KEYS_RECORD "SECRETS/MACHINE_DOMAIN_INFO/"
#define MACHINE_KEYS_MAX    32U

struct machine_keys {
	struct slice of[MACHINE_KEYS_MAX];
	size_t n;
	size_t n_current; /* the first ones: of the password, and of a change that is under way */
};

/* record: without CTDB's header; *keys borrows from it. False: it has another format, or no key. */
bool machine_keys_parse(struct slice record, struct machine_keys *keys);

enum keytab_content {
	KEYTAB_CURRENT,
	KEYTAB_STALE,	/* it is the account's, but lacks the current password's keys */
	KEYTAB_EMPTY,	/* it has no key at all */
	KEYTAB_FOREIGN, /* it is another account's, or has another format */
};

/* account: "FILES$" */
enum keytab_content keytab_compare(struct slice file, const struct machine_keys *keys,
				   const char *account);

#endif
