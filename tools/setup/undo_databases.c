/* SPDX-License-Identifier: GPL-3.0-or-later */
/* undo_databases.c: turns this node's replicas into the databases of a single server (undo.h) */
#include "config.h"
#include "undo.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <tdb.h>
#include <unistd.h>
#include "daemon/common/state_file.h"
#include "daemon/files/wal.h"

#define KEPT ".before-undo"

char *undo_kept_path(const char *path)
{
	char *kept = text_format("%s" KEPT, path);

	for (unsigned int i = 2; access(kept, F_OK) == 0; i++) {
		free(kept);
		kept = text_format("%s" KEPT ".%u", path, i);
	}
	return kept;
}

/* The caller frees the result */
static char *replica_path(const struct setup *s, const char *directory, const char *name)
{
	const struct cib_node *node = cib_node_named(s->cib, s->node);

	/* A node's pnn is its nodeid less one */
	return text_format("%s/%s.%lu", directory, name,
			   strtoul(node != NULL ? node->id : "0", NULL, 10) - 1);
}

bool replica_exists(const struct setup *s, const char *directory)
{
	char *path = replica_path(s, directory, "registry.tdb");
	const bool exists = access(path, F_OK) == 0;

	free(path);
	return exists;
}

/* A daemon that serves keeps the file whole. After a crash, only its log says what the database is. */
char *replica_read(const struct setup *s, const char *directory, const char *name,
		   struct content *c)
{
	char *path = replica_path(s, directory, name);
	char *recovered = text_format("%s/undo-%ld.tmp", directory, (long)getpid()),
	     *failure = NULL;
	const int rc = s->is_cotdb_active ? -ENOENT : wal_export(path, recovered);
	char why[256];

	*c = (struct content){ .n = 0 };
	if (rc != 0 && rc != -ENOENT)
		failure = text_format("%s: its log cannot be read: %s", path, strerror(-rc));
	else if ((rc == 0 || access(path, F_OK) == 0 || errno != ENOENT) &&
		 content_of_file(c, rc == 0 ? recovered : path, why, sizeof(why)) != 0)
		failure = text_format("%s: %s", path, why);
	else if (c->is_partial)
		failure = text_format("%s is only partly restored", path);
	(void)unlink(recovered);
	free(recovered);
	free(path);
	return failure;
}

static TDB_DATA data_of(struct slice bytes)
{
	return (TDB_DATA){ (unsigned char *)(uintptr_t)bytes.p, bytes.len };
}

int replica_write(const struct content *c, const char *path)
{
	struct tdb_context *tdb = tdb_open(path, (int)c->n + 131, TDB_DEFAULT,
					   O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = 0;

	if (tdb == NULL)
		return -errno;
	for (size_t i = 0; error == 0 && i < c->n; i++)
		if (tdb_store(tdb, data_of(c->record[i].key), data_of(c->record[i].value),
			      TDB_INSERT) != 0)
			error = -EIO;
	if (error == 0 && fsync(tdb_fd(tdb)) != 0)
		error = -errno;
	(void)tdb_close(tdb);
	return error;
}

static bool file_has(const char *path, const struct content *c)
{
	struct content stored = { .n = 0 };
	char why[256];
	const bool has_all =
	    content_of_file_as(&stored, CONTENT_PLAIN, path, why, sizeof(why)) == 0 &&
	    handover_is_complete(&stored, c);

	content_free(&stored);
	return has_all;
}

static int file_replace(const char *path, const struct content *c)
{
	char *draft = text_format("%s.cotdb-new", path), *kept = undo_kept_path(path);
	int error;

	(void)unlink(draft);
	if ((error = replica_write(c, draft)) == 0 && !file_has(draft, c))
		error = -EIO;
	if (error == 0 && ((link(path, kept) != 0 && errno != ENOENT) || rename(draft, path) != 0))
		error = -errno;
	if (error == 0)
		error = state_folder_sync(path);
	(void)unlink(draft);
	free(kept);
	free(draft);
	return error;
}

/* ---- what the old server gets ---- */

/* One database on both sides */
struct pair {
	struct content old;
	char *failure; /* why the old server's cannot be read; NULL: it can */
	struct handover handover;
};

static unsigned long first_id(const struct smb_conf *conf)
{
	return strtoul(smb_conf_text(conf, 0, "idmap config * : range", ""), NULL, 10);
}

static const struct content *groups_of(const struct replicas *r)
{
	size_t i = 0;

	while (strcmp(old_copied_name(i), GROUP_MAPPING) != 0)
		i++;
	return &r->contents[i];
}

/* The cluster's "idmap config" comes back with its mappings. winbindd could not use a counter or a mapping from another
 * range, so then the old ones do not count. The caller ends *p with pair_close(). */
static void pair_open(const struct setup *s, const struct replicas *r, size_t i, struct pair *p)
{
	static const struct content none;
	const char *name = old_copied_name(i);
	const struct smb_conf *cluster = &r->cluster.conf;

	p->failure = old_file_read(&s->old.all.conf, name, &p->old);
	p->handover = (struct handover){ .database = name,
					 .from = &r->contents[i],
					 .into = &p->old,
					 .moves_account = s->undo.is_same_member };
	if (!handover_is_idmap(name))
		return;
	if (first_id(cluster) != first_id(&s->old.all.conf))
		p->handover.into = &none;
	if (smb_conf_text(cluster, 0, SMB_COPIED_SETTING, NULL) == NULL)
		p->handover.groups = groups_of(r);
}

static void pair_close(struct pair *p)
{
	content_free(&p->old);
	free(p->failure);
}

/* A cluster without winbindd has not made the database, and the old server keeps its own */
static bool is_unused(const struct pair *p)
{
	return p->handover.from->n == 0 && handover_is_idmap(p->handover.database);
}

/* Deleted users and permissions are the admin's work, but hardly anybody deletes a mapping */
void replicas_warn(struct setup *s, const struct replicas *r)
{
	for (size_t i = 0; i < OLD_COPIED_N; i++) {
		const char *name = old_copied_name(i);
		struct handover_loss of_old, of_cluster;
		struct content result;
		struct pair p;

		if (!handover_is_idmap(name) || r->contents[i].n == 0)
			continue;
		pair_open(s, r, i, &p);
		result = handover_result(&p.handover);
		of_old = handover_loss(name, &p.old, &result);
		of_cluster = handover_loss(name, &r->contents[i], &result);
		if (of_old.n > 0)
			texts_add(
			    &s->plan,
			    "%s: WARNING: the cluster's id mappings replace some of the old %s "
			    "(%zu, such as: %s), so older files may have another owner, or none",
			    s->node, name, of_old.n, of_old.example);
		if (of_cluster.n > 0)
			texts_add(&s->plan,
				  "%s: WARNING: the cluster's %s has given gids of local groups to "
				  "others too (%zu, such as: %s). The groups keep them",
				  s->node, name, of_cluster.n, of_cluster.example);
		free(result.record);
		pair_close(&p);
	}
}

/* A file that cannot be read is replaced, and kept like any other */
int replica_hand_back(const struct setup *s, const struct replicas *r, size_t i)
{
	char *path = old_file_path(&s->old.all.conf, old_copied_name(i));
	struct content wanted;
	struct pair p;
	int error = 0;

	pair_open(s, r, i, &p);
	wanted = handover_result(&p.handover);
	if (!is_unused(&p) && (p.failure != NULL || !handover_is_complete(&p.old, &wanted)))
		error = file_replace(path, &wanted);
	free(wanted.record);
	pair_close(&p);
	free(path);
	return error;
}
