/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * accounts.c: the SID that goes with the server's name, and the uid of each user in passdb.tdb.
 *
 * A job reads this node's files of the databases without locks, so it holds up nobody. A commit at that moment changes
 * their version, and they are read again. `net getlocalsid` is of no use here: it stores a SID if there is none.
 */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tdb.h>
#include "lib/protocol.h"

#define USER_PREFIX "USER_"
#define USER_SIZE   256
#define USERS_BYTES (128U << 10)
#define LOOKUPS_MAX 200U /* of names that /etc/passwd lacks */

struct tdb_context *accounts_database_open(const struct watch *w, const char *name)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.%u", w->options.text[OPTION_persistent_dir], name,
		       w->pnn);
	return tdb_open(path, 0, TDB_NOLOCK | TDB_NOMMAP, O_RDONLY, 0);
}

/* Samba's struct dom_sid: u8 revision, u8 n, 6 bytes of authority in big endian, 15 x u32 */
static bool sid_parse(TDB_DATA record, char text[SID_TEXT_SIZE])
{
	struct cursor c = cursor_of(record.dptr, record.dsize);
	uint8_t revision, n, authority;
	uint32_t part;

	if (cursor_skip(&c, CTDB_RECORD_HEADER_SIZE) || cursor_u8(&c, &revision) ||
	    cursor_u8(&c, &n) || n > 15 || cursor_skip(&c, 5) || cursor_u8(&c, &authority))
		return false;
	(void)snprintf(text, SID_TEXT_SIZE, "S-%u-%u", revision, authority);
	while (n-- > 0 && !cursor_u32(&c, &part))
		(void)snprintf(text + strlen(text), SID_TEXT_SIZE - strlen(text), "-%" PRIu32,
			       part);
	return true;
}

bool accounts_sid_read(const struct watch *w, const char *name, char text[SID_TEXT_SIZE])
{
	struct tdb_context *tdb = accounts_database_open(w, "secrets.tdb");
	char key[64];
	TDB_DATA record;
	bool is_there;

	if (tdb == NULL)
		return false;
	(void)snprintf(key, sizeof(key), "SECRETS/SID/%.15s", name);
	for (char *c = key; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	record = tdb_fetch(tdb, (TDB_DATA){ (unsigned char *)key, strlen(key) });
	is_there = sid_parse(record, text);
	free(record.dptr);
	(void)tdb_close(tdb);
	return is_there;
}

struct users {
	json *local; /* all of /etc/passwd: getpwnam() would read it once for each user */
	json *uids;
	size_t bytes, lookups, omitted;
};

/* Reads /etc/passwd, with the names in lower case like the keys of passdb.tdb */
static void passwd_read(json *local)
{
	FILE *f = fopen("/etc/passwd", "re");
	const struct passwd *p;

	while (f != NULL && (p = fgetpwent(f)) != NULL) {
		for (char *c = p->pw_name; *c != '\0'; c++)
			*c = (char)tolower((unsigned char)*c);
		if (!json_object_object_get_ex(local, p->pw_name, NULL))
			add_number(local, p->pw_name, p->pw_uid);
	}
	if (f != NULL)
		(void)fclose(f);
}

static int user_add(struct tdb_context *tdb, TDB_DATA key, TDB_DATA record, void *arg)
{
	const size_t prefix = strlen(USER_PREFIX);
	struct users *u = arg;
	const struct passwd *p;
	char name[USER_SIZE];
	json *uid;

	(void)tdb;
	/* A deleted record keeps its header */
	if (key.dsize <= prefix || key.dsize >= USER_SIZE ||
	    record.dsize <= CTDB_RECORD_HEADER_SIZE || memcmp(key.dptr, USER_PREFIX, prefix) != 0)
		return 0;
	(void)snprintf(name, sizeof(name), "%.*s", (int)(key.dsize - prefix), key.dptr + prefix);
	uid = json_object_object_get(u->local, name);
	u->bytes += strlen(name) + 14;
	if (u->bytes > USERS_BYTES || (uid == NULL && u->lookups++ >= LOOKUPS_MAX))
		u->omitted++;
	else if (uid == NULL && (p = getpwnam(name)) != NULL)
		add_number(u->uids, name, p->pw_uid);
	else
		json_object_object_add(u->uids, name, json_object_get(uid));
	return 0;
}

static int accounts_print(void *arg)
{
	struct users u = { .local = json_object_new_object(), .uids = json_object_new_object() };
	struct tdb_context *tdb = accounts_database_open(arg, "passdb.tdb");
	json *to = json_object_new_object();
	char sid[SID_TEXT_SIZE];

	add_text(to, "sid", accounts_sid_read(arg, config_netbios_name(arg), sid) ? sid : NULL);
	passwd_read(u.local);
	if (tdb != NULL && tdb_traverse_read(tdb, user_add, &u) < 0) {
		fprintf(stderr, "cannot read passdb.tdb\n");
		return 1;
	}
	json_object_object_add(to, "users", u.uids);
	add_number(to, "users_omitted", u.omitted);
	return fputs(json_object_to_json_string(to), stdout) < 0;
}

void accounts_settle(struct watch *w)
{
	if (task_has_ended(&w->accounts, w->now_ms))
		task_take_json(w, &w->accounts, &w->accounts_json, PART_ACCOUNTS);
	if (w->conf.n_sections > 0)
		task_start_if_due(&w->accounts, accounts_print, w, w->now_ms);
}

void accounts_init(struct watch *w)
{
	static const struct task_rules rules = { "the lookup of users", 60000, 60000, 1000 };

	w->accounts.rules = &rules;
}
