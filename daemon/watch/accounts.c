/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * accounts.c: the SID that goes with the server's name, and this node's Unix accounts for Samba's users and groups.
 *
 * A job reads this node's files of the databases without locks, so it holds up nobody. A commit at that moment changes
 * their version, and they are read again. `net getlocalsid` is of no use here: it stores a SID if there is none.
 */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tdb.h>
#include "lib/protocol.h"

#define LOOKUPS_MAX 200U
/* While the comparison with the other nodes is open, or a cache lags, it is repeated after this time, or this multiple
 * of its CPU time */
#define AGAIN_MS    4000U
#define AGAIN_TIMES 200U
/* A node that has just become wrong does not wait for that multiple: the others may follow before its addresses move */
#define FRESH_MS 30000U

/* The file is mapped, because a traverse would otherwise read each of its 100,001 chains with a system call. Only jobs
 * call this, so a disk's error ends no more than a job. */
struct tdb_context *accounts_database_open(const struct watch *w, const char *name)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.%u", w->options.text[OPTION_persistent_dir], name,
		       w->pnn);
	return tdb_open(path, 0, TDB_NOLOCK, O_RDONLY, 0);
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

bool accounts_scope_read(const struct watch *w, json *scope)
{
	static const char *const names[] = { "passdb.tdb", "group_mapping.tdb", "share_info.tdb" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct tdb_context *tdb = accounts_database_open(w, names[i]);
		const bool is_read =
		    tdb == NULL || account_scope_add_database(scope, tdb, CTDB_RECORD_HEADER_SIZE);

		if (tdb != NULL)
			(void)tdb_close(tdb);
		if (!is_read) {
			fprintf(stderr, "cannot read %s\n", names[i]);
			return false;
		}
	}
	account_scope_add_config(scope, &w->conf);
	return true;
}

/* Adds what this node has found out by itself, so that a node whose smbd does not run can go by it */
static void scope_publish(const struct watch *w, json *found, json *to)
{
	json *own = account_scope_new();

	account_scope_merge(own, found);
	json_object_object_del(own, "users");
	json_object_object_add(to, "scope", w->conf.n_sections > 0 ? json_object_get(own) : NULL);
	json_object_put(own);
}

static void sids_add(const struct watch *w, json *to)
{
	const bool is_read = w->conf.n_sections > 0;
	char sid[SID_TEXT_SIZE];

	add_text(to, "sid",
		 is_read && accounts_sid_read(w, config_netbios_name(w), sid) ? sid : NULL);
	add_text(to, "expected_sid",
		 is_read ? smb_conf_text(&w->conf, 0, SMB_SID_SETTING, NULL) : NULL);
}

static int accounts_print(void *arg)
{
	static const struct account_source here = { account_source_here, NULL, LOOKUPS_MAX };
	const struct watch *w = arg;
	json *to = json_object_new_object(), *scope = account_scope_new(), *table = NULL;
	struct account_peers peers = { .facts = NULL };
	int code = 1;

	sids_add(w, to);
	if (accounts_scope_read(w, scope)) {
		account_scope_merge(scope, field(w->directories_json, "scope"));
		scope_publish(w, scope, to);
		account_peers_ask(w, &peers);
		FOR_EACH_IN (facts, peers.facts)
			account_scope_merge(scope, field(facts, "scope"));
		if ((table = account_table_read(&here, scope)) == NULL)
			fprintf(stderr, "cannot read /etc/passwd or /etc/group\n");
	}
	if (table != NULL) {
		account_table_pack(table, scope, to);
		json_object_object_add(to, "agreement", agreement_judge(w, table, scope, &peers));
		cache_lag_judge(w, table, scope, &peers, to);
		code = fputs(json_object_to_json_string(to), stdout) < 0;
	}
	json_object_put(peers.facts);
	json_object_put(table);
	json_object_put(scope);
	json_object_put(to);
	return code;
}

static bool have_changed(json *before, json *now, const char *name)
{
	return !json_object_equal(field(before, name), field(now, name));
}

/* A directory service announces no change, so only the next comparison finds one */
static void accounts_schedule(struct watch *w, uint64_t cpu_ms)
{
	const bool is_open = field_bool(w->accounts_json, "agreement.is_open", false);
	uint64_t pause_ms = cache_lag_pause_ms(w);

	if (is_open && w->now_ms - w->agreement_ms <= FRESH_MS)
		pause_ms = 0;
	else if ((is_open || first_member(w->cache_clocks) != NULL) &&
		 AGAIN_TIMES * cpu_ms < pause_ms)
		pause_ms = AGAIN_TIMES * cpu_ms;
	if (pause_ms < AGAIN_MS)
		pause_ms = AGAIN_MS;
	if (w->now_ms + pause_ms < w->accounts.due_ms)
		w->accounts.due_ms = w->now_ms + pause_ms;
}

static void accounts_take(struct watch *w)
{
	const uint64_t cpu_ms = w->accounts.job.cpu_ms;
	json *before = json_object_get(w->accounts_json);

	task_take_json(w, &w->accounts, &w->accounts_json, PART_ACCOUNTS);
	cache_lag_take(w);
	if (have_changed(before, w->accounts_json, "agreement.result"))
		w->agreement_ms = w->now_ms;
	accounts_schedule(w, cpu_ms);
	if (have_changed(before, w->accounts_json, "users") ||
	    have_changed(before, w->accounts_json, "user_details") ||
	    have_changed(before, w->accounts_json, "groups"))
		task_request(&w->directories, w->now_ms);
	if (report_accounts_excess(w) > 0)
		watch_changed(w, PART_SHARES);
	changes_note_sid(w, field_text(w->accounts_json, "sid", NULL));
	json_object_put(before);
}

/* A node whose smbd is stopped takes part, so that it is compared before it serves */
void accounts_settle(struct watch *w)
{
	if (task_has_ended(&w->accounts, w->now_ms))
		accounts_take(w);
	if (w->conf.n_sections > 0 || (w->smbd == SMBD_STOPPED && w->is_active))
		task_start_if_due(&w->accounts, accounts_print, w, w->now_ms);
}

void accounts_init(struct watch *w)
{
	static const struct task_rules rules = { "the lookup of users", 60000, 60000, 1000 };

	w->accounts.rules = &rules;
}
