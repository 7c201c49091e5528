/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_databases.c: copies a single server's databases into the cluster, and compares them (takeover.h).
 *
 * Each is one transaction, and smbd stays stopped until all are equal, so an interrupted run can be repeated. The
 * cluster may have records from an earlier setup. If the copy would lose one that decides an owner or an access, nothing
 * is copied: either side may be the newer one, and only the admin knows which.
 */
#include "config.h"
#include "takeover.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/cotdb.h"
#include "lib/shell_word.h"
#include "old_files.h"

#define SHARE_KEY "SECDESC/" /* then the share's name, and a NUL (lib/sharesec.c) */

/* One database on both sides */
struct pair {
	struct content old, live;
	struct handover handover;
	struct cotdb *h;
	struct cotdb_db *db;
	struct cotdb_transaction *transaction;
	int error; /* of the first record that could not be noted */
};

static char *cluster_failure(const struct pair *p, int error)
{
	return error != 0
		   ? text_format("the cluster's %s: %s", p->handover.database, strerror(-error))
		   : NULL;
}

/* Reads the old server's records. If it has some, or the cluster has that database, reads the cluster's too, in a
 * transaction. Returns NULL, or why that has failed, for the caller to free(). The caller ends *p with pair_close(). */
static char *pair_open(const struct setup *s, const char *name, struct pair *p)
{
	char *failure;
	int error;

	*p = (struct pair){ .handover = { name, &p->old, &p->live, s->takeover.keeps_account,
					  NULL } };
	if ((failure = old_file_read(&s->old.all.conf, name, &p->old)) != NULL)
		return failure;
	if (p->old.n == 0 && !cluster_has_database(name))
		return NULL;
	if ((error = cotdb_connect(&p->h, s->t->client_socket, (int)command_change_ms())) == 0 &&
	    (error = cotdb_attach(p->h, name, COTDB_DB_PERSISTENT, &p->db)) == 0 &&
	    (error = cotdb_transaction_begin(p->db, &p->transaction)) == 0)
		error = content_of_db(&p->live, p->db);
	return cluster_failure(p, error);
}

static void pair_close(struct pair *p)
{
	cotdb_transaction_end(p->transaction);
	if (p->h != NULL)
		cotdb_close(p->h);
	content_free(&p->old);
	content_free(&p->live);
}

/* ---- the check ---- */

/* Without the copy, the cluster would give the ids of newer mappings to others */
const char *takeover_alternative(const struct setup *s)
{
	return s->takeover.has_id_mappings ? "" : ", or continue without --take-over";
}

/* sharesec of Samba 4.25 needs the share, in spite of --force */
static void loss_refuse(struct setup *s, const char *name, const struct handover_loss *loss)
{
	if (strcmp(name, PASSDB) == 0)
		setup_refuse(s,
			     "the cluster has users from an earlier setup, such as %s, which "
			     "differ from the old server's; delete them with pdbedit%s",
			     loss->name, takeover_alternative(s));
	else if (strcmp(name, SHARE_INFO) == 0 &&
		 samba_index_find(&s->registry.own_index, loss->name) != 0)
		setup_refuse(s,
			     "the cluster has other permissions for [%s] than the old server, "
			     "from an earlier setup; give them up with sharesec --delete %s%s",
			     loss->name, shell_word(loss->name).text, takeover_alternative(s));
	else
		setup_refuse(s,
			     "the cluster's %s has records from an earlier setup that the old "
			     "server lacks or contradicts (%zu, such as: %s); to give them up, "
			     "save them with cotdb db backup FILE and run ctdb wipedb %s%s",
			     name, loss->n, loss->example, name, takeover_alternative(s));
}

void takeover_databases_check(struct setup *s)
{
	old_server_running_check(s);
	for (size_t i = 0; i < OLD_COPIED_N; i++) {
		const char *name = old_copied_name(i);
		struct pair p;
		char *failure = pair_open(s, name, &p);
		struct content wanted = handover_result(&p.handover);
		const struct handover_loss loss = handover_loss(name, &p.live, &wanted);

		if (failure != NULL)
			setup_refuse(s, "cannot compare %s", failure);
		else if (loss.n > 0)
			loss_refuse(s, name, &loss);
		free(wanted.record);
		pair_close(&p);
		free(failure);
	}
}

/* ---- the copy ---- */

static void record_note(struct pair *p, struct slice key, struct slice value)
{
	if (p->error == 0)
		p->error = cotdb_transaction_store(
		    p->transaction, (struct cotdb_key){ key.p, key.len }, value.p, value.len);
}

static void change_note(void *pair, const struct content_change *c)
{
	if (c->b != NULL)
		record_note(pair, c->b->key, c->b->value);
	else
		record_note(pair, c->a->key, slice_of(NULL, 0));
}

static char *pair_commit(struct pair *p)
{
	struct cotdb_reply reply = { .text = NULL };
	const int error =
	    p->error != 0 ? p->error : cotdb_transaction_commit(p->transaction, &reply);

	if (error == -EREMOTEIO && reply.text_len > 0)
		return text_format("the cluster's %s: %.*s", p->handover.database,
				   (int)reply.text_len, reply.text);
	return cluster_failure(p, error);
}

/* Returns NULL, or why it has failed, for the caller to free() */
static char *pair_copy(struct pair *p)
{
	struct content wanted = handover_result(&p->handover), stored = { .n = 0 };
	char *failure = NULL;

	if (handover_loss(p->handover.database, &p->live, &wanted).n > 0) {
		failure = text_format("%s: it has changed meanwhile", p->handover.database);
	} else if (!handover_is_complete(&p->live, &wanted)) {
		content_compare(&p->live, &wanted, change_note, p);
		if ((failure = pair_commit(p)) == NULL)
			failure = cluster_failure(p, content_of_db(&stored, p->db));
		if (failure == NULL && !handover_is_complete(&stored, &wanted))
			failure = text_format("%s: the copy differs", p->handover.database);
	}
	content_free(&stored);
	free(wanted.record);
	return failure;
}

/* Takes the failure */
static int copy_end(struct setup *s, struct pair *p, char *failure)
{
	const int code =
	    failure != NULL
		? tool_fail(s->t, TOOL_EXIT_FAILED,
			    "cannot copy %s; correct that, and run this command again", failure)
		: 0;

	pair_close(p);
	free(failure);
	return code;
}

static int database_copy(struct setup *s, const char *name)
{
	struct pair p;
	char *failure = pair_open(s, name, &p);

	return copy_end(s, &p, failure != NULL ? failure : pair_copy(&p));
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

int takeover_databases_copy(struct setup *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < OLD_COPIED_N; i++) {
		progress_show(s->t, "copying", old_copied_name(i), i, OLD_COPIED_N);
		code = database_copy(s, old_copied_name(i));
	}
	if (code == 0)
		code = sid_take(s);
	if (code == 0 && registry_setting(s, SMB_COPIED_SETTING, NULL) == NULL)
		code = command_change(
		    s, WORDS("net", "conf", "setparm", "global", SMB_COPIED_SETTING, "yes"), NULL);
	if (code == 0)
		report_step(s, "the databases are copied, and equal to the old server's");
	return code;
}

int takeover_databases_forget(struct setup *s)
{
	if (registry_setting(s, SMB_COPIED_SETTING, NULL) == NULL)
		return 0;
	return command_change(s, WORDS("net", "conf", "delparm", "global", SMB_COPIED_SETTING),
			      NULL);
}

/* ---- shares that are taken over again ---- */

/* Whether the record has the permissions of a share that only the old server has */
static bool is_of_added_share(const struct setup *s, struct slice key)
{
	const size_t len = strlen(SHARE_KEY);
	const char *share;

	if (key.len <= len || memcmp(key.p, SHARE_KEY, len) != 0 || key.p[key.len - 1] != '\0')
		return false;
	share = (const char *)key.p + len;
	return samba_index_find(&s->old.index, share) != 0 &&
	       samba_index_find(&s->registry.own_index, share) == 0;
}

int takeover_share_permissions(struct setup *s)
{
	struct pair p;
	char *failure;

	if (!s->is_takeover)
		return 0;
	if ((failure = pair_open(s, SHARE_INFO, &p)) != NULL || p.old.n == 0)
		return copy_end(s, &p, failure);
	for (const struct content_record *r = p.old.record; r < p.old.record + p.old.n; r++)
		if (is_of_added_share(s, r->key))
			record_note(&p, r->key, r->value);
	return copy_end(s, &p, pair_commit(&p));
}
