/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_write.c: writes the changes of all shares in one transaction, and leaves the rest of the registry (registry.h).
 *
 * Samba's tools cannot do that. `net conf import` drops all else unless it is given one section, and for each new share
 * every tool writes the whole list of shares again (regdb_create_subkey_internal()): 4,000 shares take 70 times as long
 * as 400. So Samba imports a batch at a time into a registry of its own, where it checks and spells each setting. The
 * records that it has made are then merged into the cluster's. They are those of source3/registry/reg_backend_db.c:
 *
 *   SHARES          u32 n, n x (name, NUL)                           the list of shares
 *   SHARES\NAME     the same, with n = 0
 *   VALUES\NAME     u32 n, n x (name, NUL, u32 type, u32 len, data)   the share's settings
 *
 * Numbers are little endian, and each key ends with a NUL.
 */
#include "config.h"
#include "registry.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <tdb.h>
#include "lib/cotdb.h"
#include "lib/samba_record.h"

#define SHARES "HKLM\\SOFTWARE\\SAMBA\\SMBCONF"
#define VALUES "SAMBA_REGVAL\\" SHARES

/* A share's record of settings, as Samba has made it */
struct made {
	const struct registry_change *change;
	TDB_DATA key, values;
};

/* ---- the records that Samba makes ---- */

struct batch {
	struct samba_index index; /* of its text */
	struct made *made;	  /* for its sections, from the first share on */
};

static TDB_DATA data_copy(TDB_DATA data)
{
	TDB_DATA copy = { malloc(data.dsize + 1), data.dsize };

	if (copy.dptr == NULL)
		abort();
	memcpy(copy.dptr, data.dptr, data.dsize);
	return copy;
}

static int record_take(struct tdb_context *tdb, TDB_DATA key, TDB_DATA data, void *arg)
{
	const size_t len = strlen(VALUES "\\");
	struct batch *b = arg;
	size_t section;

	(void)tdb;
	if (key.dsize <= len || memcmp(key.dptr, VALUES "\\", len) != 0 ||
	    key.dptr[key.dsize - 1] != '\0')
		return 0;
	section = samba_index_find(&b->index, (const char *)key.dptr + len);
	if (section > 0 && b->made[section - 1].key.dptr == NULL) {
		b->made[section - 1].key = data_copy(key);
		b->made[section - 1].values = data_copy(data);
	}
	return 0;
}

/* Returns NULL, or why it has failed, for the caller to free() */
static char *batch_make(struct made *made, size_t n)
{
	char *shares = registry_changes_text(made->change, n), *failure;
	struct tdb_context *registry = samba_registry_make(shares, command_change_ms(), &failure);
	struct batch b = { .made = made };
	struct smb_conf conf;

	if (smb_conf_parse(text_format("[global]\n%s", shares), &conf) != 0)
		abort();
	b.index = samba_index_make(&conf);
	if (registry != NULL) {
		(void)tdb_traverse_read(registry, record_take, &b);
		(void)tdb_close(registry);
	}
	for (size_t i = 0; i < n && failure == NULL; i++)
		if (made[i].key.dptr == NULL)
			failure = text_format("net conf import has not made a share [%s]",
					      made[i].change->section);
	samba_index_free(&b.index);
	smb_conf_free(&conf);
	free(shares);
	return failure;
}

/* ---- the merge ---- */

/* A record that is being built */
struct list {
	FILE *out;
	char *bytes;
	size_t len;
	uint32_t n;
};

static void list_begin(struct list *l)
{
	*l = (struct list){ .n = 0 };
	l->out = text_stream_open(&l->bytes, &l->len);
	(void)fwrite(&l->n, sizeof(l->n), 1, l->out);
}

/* Ends the list, and stores it unless there is an error already. Returns 0 or -errno. */
static int list_store(struct list *l, int error, struct cotdb_transaction *t, const void *key)
{
	const uint32_t n = htole32(l->n);

	text_stream_close(l->out);
	memcpy(l->bytes, &n, sizeof(n));
	if (error == 0)
		error = cotdb_transaction_store(t, (struct cotdb_key){ key, strlen(key) + 1 },
						l->bytes, l->len);
	free(l->bytes);
	return error;
}

/* Adds the settings of a record. The change replaces those of the live one, and drops what it deletes from its own. */
static int settings_add(struct list *to, struct slice record, const struct registry_change *change,
			bool is_live)
{
	struct cursor c = cursor_of(record.p, record.len);
	uint32_t n = 0;

	if (record.len > 0 && cursor_le32(&c, &n))
		return -EBADMSG;
	for (; n > 0; n--) {
		const char *name = (const char *)c.p;
		uint32_t len;

		if (cursor_skip(&c, strnlen(name, c.left) + 1 + sizeof(uint32_t)) ||
		    cursor_le32(&c, &len) || cursor_skip(&c, len))
			return -EBADMSG;
		if (is_live ? registry_change_has(change, name)
			    : change->deleted != NULL && smb_name_equal(name, change->deleted))
			continue;
		(void)fwrite(name, (size_t)((const char *)c.p - name), 1, to->out);
		to->n++;
	}
	return c.left == 0 ? 0 : -EBADMSG;
}

struct merge {
	struct cotdb_db *db;
	struct cotdb_transaction *transaction;
	struct list shares;
};

/* *data is the caller's to free() */
static int record_read(const struct merge *m, const char *key, void **data, size_t *len)
{
	*data = NULL;
	return cotdb_read(m->db, (struct cotdb_key){ key, strlen(key) + 1 }, data, len);
}

/* -ESTALE: the share has come or gone since the registry was read */
static int share_merge(struct merge *m, const struct made *made)
{
	const char *values = (const char *)made->key.dptr;
	const char *key = values + strlen(VALUES) - strlen(SHARES);
	const struct registry_change *change = made->change;
	struct list list;
	size_t len = 0;
	void *live;
	int error = record_read(m, key, &live, &len);

	free(live);
	if (error != 0 || (len == 0) != change->is_new)
		return error != 0 ? error : -ESTALE;
	list_begin(&list);
	if (change->is_new) {
		(void)fwrite(change->section, strlen(change->section) + 1, 1, m->shares.out);
		m->shares.n++;
		error = list_store(&list, 0, m->transaction, key);
		list_begin(&list);
	} else {
		if ((error = record_read(m, values, &live, &len)) == 0)
			error = settings_add(&list, slice_of(live, len), change, true);
		free(live);
	}
	if (error == 0)
		error = settings_add(&list, slice_of(made->values.dptr, made->values.dsize), change,
				     false);
	return list_store(&list, error, m->transaction, values);
}

/* The transaction keeps Samba's tools from changing what is read here */
static int shares_merge(struct merge *m, const struct made *made, size_t n)
{
	size_t len = 0;
	void *names;
	int error = record_read(m, SHARES, &names, &len);
	struct cursor c = cursor_of(names, len);

	list_begin(&m->shares);
	if (error == 0 &&
	    (!samba_subkeys_are_valid(slice_of(names, len)) || cursor_le32(&c, &m->shares.n)))
		error = -EBADMSG;
	if (error == 0)
		(void)fwrite(c.p, c.left, 1, m->shares.out);
	free(names);
	for (size_t i = 0; error == 0 && i < n; i++)
		error = share_merge(m, &made[i]);
	error = list_store(&m->shares, error, m->transaction, SHARES);
	return error == 0 ? cotdb_transaction_commit(m->transaction, NULL) : error;
}

static int commit(struct setup *s, const struct made *made, size_t n)
{
	struct merge m = { .db = NULL };
	struct cotdb *h;
	int error = cotdb_connect(&h, s->t->client_socket, (int)command_change_ms());

	if (error != 0)
		return tool_fail_errno(s->t, error, s->t->client_socket);
	if ((error = cotdb_attach(h, "registry.tdb", COTDB_DB_PERSISTENT, &m.db)) == 0 &&
	    (error = cotdb_transaction_begin(m.db, &m.transaction)) == 0)
		error = shares_merge(&m, made, n);
	cotdb_transaction_end(m.transaction);
	cotdb_close(h);
	if (error == 0)
		return 0;
	if (error == -EBADMSG)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "cannot write the shares: a record of registry.tdb has an unknown "
				 "format; make them with net conf");
	return tool_fail(s->t, error == -ETIMEDOUT ? TOOL_EXIT_TIMEOUT : TOOL_EXIT_FAILED,
			 "cannot write the shares into the registry: %s; run this command again",
			 error == -ESTALE ? "one has just been added or deleted"
					  : strerror(-error));
}

int registry_changes_write(struct setup *s, const struct registry_changes *changes)
{
	struct made *made = allocated(calloc(changes->n + 1, sizeof(*made)));
	char *failure = NULL;
	int code;

	for (size_t i = 0; i < changes->n; i++)
		made[i].change = &changes->of[i];
	for (size_t i = 0; i < changes->n && failure == NULL; i += REGISTRY_BATCH) {
		progress_show(s->t, "writing", "the shares", i, changes->n);
		failure = batch_make(&made[i], registry_batch_size(changes, i));
	}
	code = failure != NULL
		   ? tool_fail(s->t, TOOL_EXIT_FAILED, "cannot write the shares: %s", failure)
		   : commit(s, made, changes->n);
	for (size_t i = 0; i < changes->n; i++) {
		free(made[i].key.dptr);
		free(made[i].values.dptr);
	}
	free(failure);
	free(made);
	return code;
}
