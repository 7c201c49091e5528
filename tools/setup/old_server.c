/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * old_server.c: the Samba that a node had before setup. A new cluster begins without users and shares, so setup refuses a
 * node that has some, unless they are taken over. Two nodes may have been one server, as in a pair with DRBD.
 */
#include "config.h"
#include "old_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sodium.h>
#include <stdlib.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/samba/account_scope.h"
#include "tools/smb_conf/obstacles.h"

#define CTDB_DATABASES "/var/lib/ctdb/persistent/*.tdb.[0-9]*"
#define TAKE	       "; run setup there with --take-over, or see takeover.md"

/* The databases that say who the users are, and what they may do */
static const char *const databases[] = { PASSDB, GROUP_MAPPING, SHARE_INFO };

void old_server_free(struct old_server *old)
{
	samba_index_free(&old->index);
	smb_conf_free(&old->conf);
	samba_config_free(&old->all);
}

/* Calls use() for each of the databases that exists. False: one cannot be read. */
static bool databases_read(const struct smb_conf *conf,
			   bool (*use)(struct tdb_context *tdb, void *arg), void *arg)
{
	bool is_read = true;

	for (size_t i = 0; i < COUNT(databases); i++) {
		char *path = old_file_path(conf, databases[i]);
		struct tdb_context *tdb = tdb_open(path, 0, TDB_DEFAULT, O_RDONLY, 0);

		is_read &= tdb != NULL ? use(tdb, arg) : errno == ENOENT;
		if (tdb != NULL)
			(void)tdb_close(tdb);
		free(path);
	}
	return is_read;
}

static bool scope_add(struct tdb_context *tdb, void *scope)
{
	return account_scope_add_database(scope, tdb, 0);
}

bool old_server_scope_add(const struct smb_conf *conf, json *scope)
{
	return databases_read(conf, scope_add, scope);
}

bool old_server_is_used(const struct smb_conf *conf)
{
	json *scope = account_scope_new();
	const bool is_used =
	    samba_own_share(conf) != NULL || smb_conf_text(conf, 0, "realm", "")[0] != '\0' ||
	    !old_server_scope_add(conf, scope) || first_member(field(scope, "users")) != NULL;

	json_object_put(scope);
	return is_used;
}

/* ---- daemons that still run ---- */

/* A daemon holds a lock on its pid file for as long as it runs (pidfile_create()). 0: it does not. */
static pid_t daemon_pid(const struct smb_conf *conf, const char *name)
{
	char *path = text_format("%s/%s.pid", smb_conf_text(conf, 0, "pid directory", ""), name);
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	const bool is_held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0)
		(void)close(fd);
	free(path);
	return is_held ? lock.l_pid : 0;
}

/* What a daemon stored after the copy would be lost, and the cluster would give those ids out again. samba-dcerpcd is
 * started by either of the others, and outlives them unless systemd ends it. */
static void daemons_check(struct setup *s, const struct smb_conf *conf)
{
	const bool stops_smbd = texts_have(&s->services, "smbd") || texts_have(&s->services, "smb");
	const bool stops_winbindd = texts_have(&s->services, "winbind");
	const struct {
		const char *name;
		bool is_stopped;
	} daemons[] = { { "smbd", stops_smbd },
			{ "winbindd", stops_winbindd },
			{ "samba-dcerpcd", stops_smbd || stops_winbindd } };

	for (size_t i = 0; i < COUNT(daemons); i++) {
		const pid_t pid = daemon_pid(conf, daemons[i].name);

		if (pid != 0 && !daemons[i].is_stopped)
			texts_add(
			    s->is_dry && !s->is_local ? &s->notes : &s->refusals,
			    "the old %s is running on %s as process %ld, and setup cannot stop it "
			    "through systemd; stop it first",
			    daemons[i].name, s->node, (long)pid);
	}
}

void old_server_running_check(struct setup *s)
{
	struct samba_config loaded = { .log = NULL };

	if (s->old.conf.n_sections > 0)
		daemons_check(s, &s->old.all.conf);
	else if (s->is_local && access(local_old_conf(), F_OK) == 0 &&
		 samba_load(&loaded, local_old_conf(), SAMBA_ALL, command_query_ms()))
		daemons_check(s, &loaded.conf);
	samba_config_free(&loaded);
}

/* ---- two nodes that are one server ---- */

enum { PART_CONF, PART_SID, PART_USERS, PARTS };
#define DIGITS 16 /* of each part of a digest */

static const char *const part_names[PARTS] = {
	"smb.conf", "SID", "users, id mappings, permissions or machine password"
};

/* Digests of pairs are added up, because the order of records means nothing */
static uint64_t pair_digest(const void *key, size_t key_len, const void *value, size_t len)
{
	uint8_t bytes[crypto_generichash_BYTES_MIN];
	crypto_generichash_state state;
	uint64_t digest = 0;

	(void)crypto_generichash_init(&state, NULL, 0, sizeof(bytes));
	(void)crypto_generichash_update(&state, key, key_len);
	(void)crypto_generichash_update(&state, value, len);
	(void)crypto_generichash_final(&state, bytes, sizeof(bytes));
	for (size_t i = 0; i < sizeof(digest); i++)
		digest = digest << 8 | bytes[i];
	return digest;
}

/* Samba writes a database's version when it first opens it, which a node that has never served may not have done */
static int record_add(struct tdb_context *tdb, TDB_DATA key, TDB_DATA data, void *sum)
{
	(void)tdb;
	if (key.dsize < strlen("INFO/") || memcmp(key.dptr, "INFO/", strlen("INFO/")) != 0)
		*(uint64_t *)sum += pair_digest(key.dptr, key.dsize, data.dptr, data.dsize);
	return 0;
}

static bool records_add(struct tdb_context *tdb, void *sum)
{
	return tdb_traverse_read(tdb, record_add, sum) >= 0;
}

/* Of the other databases, only what a node that has never served does not get by itself */
static uint64_t grants_digest(const struct smb_conf *conf)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < OLD_COPIED_N; i++) {
		struct content c;

		free(old_file_read(conf, old_copied_name(i), &c));
		for (size_t k = 0; k < c.n; k++)
			if (handover_tells_servers_apart(old_copied_name(i), c.record[k].key))
				sum += pair_digest(c.record[k].key.p, c.record[k].key.len,
						   c.record[k].value.p, c.record[k].value.len);
		content_free(&c);
	}
	return sum;
}

/* Without defaults, since the node's own name is one of them */
static uint64_t settings_digest(const struct smb_conf *conf)
{
	uint64_t sum = 0;

	for (const struct smb_section *at = conf->sections; at < conf->sections + conf->n_sections;
	     at++) {
		for (size_t i = 0; i < at->n; i++) {
			char *line =
			    text_format("%s=%s", at->settings[i].name, at->settings[i].value);

			sum += pair_digest(at->name, strlen(at->name) + 1, line, strlen(line));
			free(line);
		}
	}
	return sum;
}

char *old_server_digest(void)
{
	struct samba_config all, changed = { .log = NULL };
	const char *path = local_old_conf();
	char *digest = NULL;

	if (access(path, F_OK) != 0)
		return NULL;
	if (!samba_load(&all, path, SAMBA_ALL, command_query_ms()) ||
	    !samba_load(&changed, path, SAMBA_CHANGED, command_query_ms())) {
		digest = text_copy("unreadable");
	} else if (old_server_is_used(&all.conf)) {
		char *sid = sid_of(path);
		uint64_t users = grants_digest(&all.conf);

		(void)databases_read(&all.conf, records_add, &users);
		digest =
		    text_format("%016jx%016jx%016jx", (uintmax_t)settings_digest(&changed.conf),
				(uintmax_t)pair_digest("", 0, sid, sid != NULL ? strlen(sid) : 0),
				(uintmax_t)users);
		free(sid);
	}
	samba_config_free(&changed);
	samba_config_free(&all);
	return digest;
}

void old_server_compare(struct setup *s, const char *node, const char *digest)
{
	struct texts parts = { .n = 0 };
	char *own, *all;

	if (digest == NULL || s->stage != SETUP_NEW || s->is_undo)
		return;
	own = old_server_digest();
	for (size_t i = 0; i < PARTS; i++)
		if (own == NULL || strlen(own) != strlen(digest) || strlen(own) != PARTS * DIGITS ||
		    strncmp(own + i * DIGITS, digest + i * DIGITS, DIGITS) != 0)
			texts_add(&parts, "%s", part_names[i]);
	all = texts_join(&parts, ", ");
	if (own == NULL)
		setup_refuse(s, "%s is a file server already, and %s is not" TAKE, node, s->node);
	else if (parts.n == 0)
		texts_add(
		    &s->plan,
		    "%s and %s are one old server: they have the same smb.conf, SID and users",
		    s->node, node);
	else if (s->t->option[TOOL_OPTION_old_server] != NULL)
		texts_add(&s->plan,
			  "give up the old server of %s, which differs in its %s. That node gets "
			  "the cluster's users and ids, so files on its own disks may "
			  "get other owners",
			  node, all);
	else
		setup_refuse(
		    s,
		    "%s is a file server too, and differs from %s in its %s; name the one that "
		    "counts, and run setup there: add %s--old-server %s",
		    node, s->node, all, s->is_takeover ? "" : "--take-over ", s->node);
	free(all);
	free(own);
	texts_free(&parts);
}

/* ---- a node that is not taken over ---- */

static bool has_ctdb_databases(void)
{
	glob_t found;

	if (glob(CTDB_DATABASES, 0, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

static void users_check(struct setup *s, const struct smb_conf *conf, const char *path)
{
	char *users;

	if (smb_conf_text(conf, 0, "realm", "")[0] != '\0') {
		setup_refuse(s, "the smb.conf of %s is for a domain already" TAKE, s->node);
		return;
	}
	if (smb_conf_bool(conf, 0, "clustering", false))
		return;
	users = command_output(WORDS("pdbedit", "--configfile", path, "--list"));
	if (users == NULL)
		setup_refuse(s,
			     "cannot tell whether Samba has users on %s; see why pdbedit -L fails",
			     s->node);
	else if (users[0] != '\0')
		setup_refuse(s, "%s is a file server already, with the user %.*s" TAKE, s->node,
			     (int)strcspn(users, ":\n"), users);
	free(users);
}

void old_server_check(struct setup *s)
{
	const char *path = access(SMB_CONF_PATH, F_OK) == 0 ? SMB_CONF_PATH : "/dev/null";
	struct smb_conf conf = { .text = NULL };
	char *text;

	/* Once cotdb is configured, ctdbd's databases have been migrated or given up */
	if (s->stage == SETUP_NEW && has_ctdb_databases()) {
		setup_refuse(
		    s,
		    "%s has databases of ctdbd, in /var/lib/ctdb/persistent; use cotdb migrate "
		    "(migration.md), or move them away",
		    s->node);
		return;
	}
	if (s->may_be_old_server)
		return;
	text = command_output((const char *const[])SMB_TESTPARM(path));
	if (text == NULL || smb_conf_parse(text, &conf) != 0) {
		setup_refuse(s,
			     "testparm cannot read the smb.conf of %s; correct it, or move it away",
			     s->node);
	} else {
		if (samba_own_share(&conf) != NULL)
			setup_refuse(s, "%s is a file server already, with the share [%s]" TAKE,
				     s->node, samba_own_share(&conf));
		users_check(s, &conf, path);
	}
	smb_conf_free(&conf);
}
