/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover_users.c: copies a single server's databases into the cluster, one transaction each */
#include "config.h"
#include "takeover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <tdb.h>
#include "lib/cotdb.h"

#define PASSDB	   "passdb.tdb"
#define SHARE_INFO "share_info.tdb"
#define SHARE_KEY  "SECDESC/" /* then the share's name, and a NUL (lib/sharesec.c) */

/* The users come last: a cluster that has them has all the rest */
static const char *const databases[] = { "group_mapping.tdb", "account_policy.tdb", PASSDB };

struct copy {
	struct cotdb_transaction *transaction;
	const struct setup *
	    only_new; /* only the permissions of the shares that it adds are copied; NULL: all records */
	int error;
};

/* The share whose permissions have that key, or NULL */
static const char *share_of(TDB_DATA key)
{
	const size_t len = strlen(SHARE_KEY);

	return key.dsize > len && memcmp(key.dptr, SHARE_KEY, len) == 0 &&
		       key.dptr[key.dsize - 1] == '\0'
		   ? (const char *)key.dptr + len
		   : NULL;
}

/* share may be NULL */
static bool is_added(const struct setup *s, const char *share)
{
	return share != NULL && samba_index_find(&s->old.index, share) != 0 &&
	       samba_index_find(&s->registry.own_index, share) == 0;
}

static int record_copy(struct tdb_context *from, TDB_DATA key, TDB_DATA data, void *arg)
{
	struct copy *c = arg;

	(void)from;
	if (c->only_new != NULL && !is_added(c->only_new, share_of(key)))
		return 0;
	c->error = cotdb_transaction_store(
	    c->transaction, (struct cotdb_key){ key.dptr, key.dsize }, data.dptr, data.dsize);
	return c->error;
}

struct comparison {
	struct tdb_context *old; /* NULL: the server has no passdb */
	size_t n_cluster, n_old; /* users */
};

static bool is_user(TDB_DATA key)
{
	return key.dsize >= 5 && memcmp(key.dptr, "USER_", 5) == 0;
}

static int user_count(struct tdb_context *old, TDB_DATA key, TDB_DATA data, void *arg)
{
	struct comparison *c = arg;

	(void)old;
	(void)data;
	c->n_old += is_user(key);
	return 0;
}

static int user_compare(void *arg, const struct cotdb_record *r)
{
	TDB_DATA key = { (unsigned char *)(uintptr_t)r->key.p, r->key.len_bytes }, old;
	struct comparison *c = arg;
	bool is_equal;

	if (r->len_bytes == 0 || !is_user(key))
		return 0;
	if (c->old == NULL)
		return -EEXIST;
	c->n_cluster++;
	old = tdb_fetch(c->old, key);
	is_equal = old.dsize == r->len_bytes && memcmp(old.dptr, r->data, old.dsize) == 0;
	free(old.dptr);
	return is_equal ? 0 : -EEXIST;
}

/* Returns 0; -EEXIST if the cluster has users, and not exactly those in that file; or another -errno */
static int users_compare(struct setup *s, const char *path)
{
	struct comparison c = { .old = tdb_open(path, 0, TDB_DEFAULT, O_RDONLY, 0) };
	struct cotdb_db *db;
	struct cotdb *h;
	int error;

	if (c.old == NULL && errno != ENOENT)
		return -errno;
	if ((error = cotdb_connect(&h, s->t->client_socket, (int)command_query_ms())) == 0) {
		if ((error = cotdb_attach(h, PASSDB, COTDB_DB_PERSISTENT, &db)) == 0)
			error = cotdb_each(db, user_compare, &c);
		cotdb_close(h);
	}
	if (error == 0 && c.n_cluster > 0) {
		if (tdb_traverse_read(c.old, user_count, &c) < 0)
			error = -EIO;
		else if (c.n_old != c.n_cluster)
			error = -EEXIST;
		s->takeover.has_users = error == 0;
	}
	if (c.old != NULL)
		(void)tdb_close(c.old);
	return error;
}

struct permissions {
	struct setup *s;
	struct tdb_context *old;
};

static int permissions_compare(void *arg, const struct cotdb_record *r)
{
	const struct permissions *p = arg;
	TDB_DATA key = { (unsigned char *)(uintptr_t)r->key.p, r->key.len_bytes }, old;

	if (r->len_bytes == 0 || share_of(key) == NULL)
		return 0;
	old = tdb_fetch(p->old, key);
	if (old.dptr != NULL &&
	    (old.dsize != r->len_bytes || memcmp(old.dptr, r->data, old.dsize) != 0))
		setup_refuse(
		    p->s,
		    "the cluster has other permissions for [%s] than the old server, from an "
		    "earlier setup; give them up with sharesec --delete, or continue without "
		    "--take-over",
		    share_of(key));
	free(old.dptr);
	return 0;
}

/* Either side's permissions may be the newer ones. A share without permissions grants all, so the cluster's can only
 * restrict it. */
static void permissions_check(struct setup *s)
{
	char *path = old_server_database(&s->old.all.conf, SHARE_INFO);
	struct permissions p = { s, tdb_open(path, 0, TDB_DEFAULT, O_RDONLY, 0) };
	int error = p.old == NULL && errno != ENOENT ? -errno : 0;
	struct cotdb_db *db;
	struct cotdb *h;

	if (p.old != NULL) {
		if ((error = cotdb_connect(&h, s->t->client_socket, (int)command_query_ms())) ==
		    0) {
			if ((error = cotdb_attach(h, SHARE_INFO, COTDB_DB_PERSISTENT, &db)) == 0)
				error = cotdb_each(db, permissions_compare, &p);
			cotdb_close(h);
		}
		(void)tdb_close(p.old);
	}
	if (error != 0)
		setup_refuse(
		    s, "cannot compare the old server's " SHARE_INFO " with the cluster's: %s",
		    strerror(-error));
	free(path);
}

/* A user of an earlier cluster could have a newer password, or the same RID as one of the server's */
void takeover_users_check(struct setup *s)
{
	char *path;
	int error;

	if (!s->is_takeover)
		return;
	path = old_server_database(&s->old.all.conf, PASSDB);
	error = users_compare(s, path);
	if (error == -EEXIST)
		setup_refuse(s,
			     "the cluster has users from an earlier setup, which differ from the "
			     "old server's; "
			     "delete them with pdbedit, or continue without --take-over");
	else if (error != 0)
		setup_refuse(s, "cannot compare the old server's " PASSDB " with the cluster's: %s",
			     strerror(-error));
	free(path);
	permissions_check(s);
}

/* Returns 0 or -errno */
static int database_copy(struct cotdb *h, const char *name, const char *path,
			 const struct setup *only_new)
{
	struct tdb_context *from = tdb_open(path, 0, TDB_DEFAULT, O_RDONLY, 0);
	struct copy c = { .only_new = only_new };
	struct cotdb_db *db;
	int error;

	if (from == NULL)
		return errno == ENOENT ? 0 : -errno;
	if ((error = cotdb_attach(h, name, COTDB_DB_PERSISTENT, &db)) == 0 &&
	    (error = cotdb_transaction_begin(db, &c.transaction)) == 0) {
		error = tdb_traverse_read(from, record_copy, &c) < 0 ? -EIO : c.error;
		if (error == 0)
			error = cotdb_transaction_commit(c.transaction, NULL);
	}
	cotdb_transaction_end(c.transaction);
	(void)tdb_close(from);
	return error;
}

static int database_take(struct setup *s, const char *name)
{
	struct cotdb *h;
	int code = 0, error = cotdb_connect(&h, s->t->client_socket, (int)command_query_ms());
	char *path;

	if (error != 0)
		return tool_fail_errno(s->t, error, s->t->client_socket);
	path = old_server_database(&s->old.all.conf, name);
	error = database_copy(h, name, path, s->stage == SETUP_DONE ? s : NULL);
	if (error != 0)
		code =
		    tool_fail(s->t, TOOL_EXIT_FAILED, "cannot copy %s: %s", path, strerror(-error));
	free(path);
	cotdb_close(h);
	return code;
}

int takeover_share_permissions(struct setup *s)
{
	return s->is_takeover ? database_take(s, SHARE_INFO) : 0;
}

/* Users and groups are stored by their RIDs, so they keep their SIDs only if the server does */
static int sid_take(struct setup *s)
{
	char *sid = sid_of(local_old_conf());
	int code = sid != NULL ? command_change(s, WORDS("net", "setlocalsid", sid), NULL)
			       : tool_fail(s->t, TOOL_EXIT_FAILED,
					   "the old server has no SID; see net getlocalsid -s %s",
					   local_old_conf());

	free(sid);
	return code;
}

int takeover_users(struct setup *s)
{
	int code;

	if (!s->is_takeover)
		return 0;
	if ((code = takeover_share_permissions(s)) != 0 || (code = sid_take(s)) != 0 ||
	    s->takeover.has_users)
		return code;
	for (size_t i = 0; code == 0 && i < sizeof(databases) / sizeof(databases[0]); i++)
		code = database_take(s, databases[i]);
	if (code == 0)
		report_step(s, "the users are copied");
	return code;
}
