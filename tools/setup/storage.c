/* SPDX-License-Identifier: GPL-3.0-or-later */
/* storage.c: the filesystem of the shares, who mounts it, and their directories. Only a child process touches it. */
#include "config.h"
#include "setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cib/cib_graph.h"
#include "lib/monotonic.h"
#include "tools/common/run.h"

/* False: the resource mounts nothing */
static bool mount_point_resolve(const struct setup *s, const struct cib_primitive *p,
				char resolved[PATH_MAX])
{
	const char *directory = cib_param(p, "directory").text;

	if (!is_same(p->type, "Filesystem") || directory == NULL || directory[0] != '/')
		return false;
	mounts_resolve(&s->mounts, directory, resolved);
	return true;
}

/* The resource whose directory is nearest above a resolved path, and that directory; NULL: none */
static const struct cib_primitive *resource_find(const struct setup *s, const char *path,
						 char mount_point[PATH_MAX])
{
	const struct cib_primitive *found = NULL;
	char resolved[PATH_MAX];

	mount_point[0] = '\0';
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];

		if (mount_point_resolve(s, p, resolved) && path_is_below(path, resolved) &&
		    strlen(resolved) > strlen(mount_point)) {
			strcpy(mount_point, resolved);
			found = p;
		}
	}
	return found;
}

/* The result's mount_point is NULL if the path cannot be served */
static struct setup_storage storage_of(struct setup *s, const char *path)
{
	char resolved[PATH_MAX], mount_point[PATH_MAX];
	struct setup_storage found = { .mount_point = NULL };
	const struct mount *m;

	mounts_resolve(&s->mounts, path, resolved);
	m = mounts_find(&s->mounts, resolved);
	found.resource = resource_find(s, resolved, mount_point);
	if (strlen(mount_point) < strlen(m->directory))
		found.resource = NULL;
	found.is_single = found.resource != NULL && found.resource->clone_id == NULL;
	if (found.resource != NULL && strcmp(mount_point, m->directory) != 0) {
		if (!found.is_single)
			setup_refuse(
			    s, "%s is not mounted on %s; see why Pacemaker has not started %s",
			    mount_point, s->node, found.resource->id);
		else if (!s->is_local)
			setup_refuse(s,
				     "%s is not mounted on %s; run setup on the node that has %s",
				     mount_point, s->node, found.resource->id);
	} else if (found.resource == NULL && !mount_is_shared(m)) {
		setup_refuse(
		    s,
		    "%s is on a local filesystem of %s (%s on %s); use a directory on the cluster "
		    "filesystem, mount one there, or let a Filesystem resource mount a shared disk",
		    path, s->node, m->type, m->directory);
	} else {
		found.mount_point = m->directory;
		found.type = m->type;
		found.source = m->source;
	}
	return found;
}

/* An "msdfs proxy" of the old server has none */
static bool share_has_directory(const struct setup_share *share)
{
	return share->path[0] != '\0';
}

/* Prints an errno for each share's directory, as soon as it is known */
static int directories_test(const void *arg)
{
	const struct setup *s = arg;
	struct stat st;

	for (size_t i = 0; i < s->n_shares; i++)
		(void)dprintf(STDOUT_FILENO, "%d\n",
			      !share_has_directory(&s->share[i]) ? 0
			      : stat(s->share[i].path, &st) != 0 ? errno
			      : S_ISDIR(st.st_mode)		 ? 0
								 : ENOTDIR);
	return 0;
}

/* An errno for each share; ETIMEDOUT from the first that does not answer. The caller frees the result. */
static int *directories_errors(const struct setup *s)
{
	struct run r = run_start(directories_test, s);
	int *errors = allocated(calloc(s->n_shares + 1, sizeof(*errors)));
	char *at;

	(void)run_wait(&r, monotonic_ms() + command_query_ms());
	run_end(&r);
	at = r.output;
	for (size_t i = 0; i < s->n_shares; i++)
		errors[i] = at != NULL && at[strspn(at, "\n")] != '\0' ? (int)strtol(at, &at, 10)
								       : ETIMEDOUT;
	free(r.output);
	return errors;
}

/* Prints EPERM unless it is a directory that only root can change */
static int root_directory_test(const void *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		printf("%d", errno);
	else
		printf("%d", S_ISDIR(st.st_mode) && st.st_uid == 0 && (st.st_mode & 022) == 0
				 ? 0
				 : EPERM);
	return 0;
}

/* Prints EPERM unless it is a regular file of root's. The daemon would follow a link that a user has planted. */
static int root_file_test(const void *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		printf("%d", errno);
	else
		printf("%d", S_ISREG(st.st_mode) && st.st_uid == 0 ? 0 : EPERM);
	return 0;
}

/* Runs one of the tests above, and returns the errno that it prints */
static int path_error(int (*test)(const void *path), const char *path)
{
	struct run r = run_function(test, path, command_query_ms());
	int error = r.output != NULL ? (int)strtol(r.output, NULL, 10) : ETIMEDOUT;

	free(r.output);
	return error;
}

static void directories_plan(struct setup *s)
{
	int *errors = directories_errors(s);

	for (size_t i = 0; i < s->n_shares && (i == 0 || errors[i - 1] != ETIMEDOUT); i++) {
		const struct setup_share *share = &s->share[i];

		if (errors[i] == ENOENT && share->old != 0)
			setup_refuse(
			    s,
			    "the path of [%s], %s, does not exist; create it, or delete the share",
			    share->name, share->path);
		else if (errors[i] == ENOENT)
			texts_add(&s->plan,
				  "create %s, where all users may write (mode 1777); restrict that "
				  "later with chown and chmod",
				  share->path);
		else if (errors[i] != 0)
			setup_refuse(s, "%s: %s", share->path, strerror(errors[i]));
	}
	free(errors);
}

/* The filesystem of a path that the cluster uses already, which need not be mounted here. Its mount_point is NULL if it
 * cannot hold shares. */
static struct setup_storage storage_used(const struct setup *s, const char *path)
{
	char resolved[PATH_MAX], mount_point[PATH_MAX];
	const struct cib_primitive *resource;
	const struct mount *m;

	if (path == NULL || path[0] != '/')
		return (struct setup_storage){ .mount_point = NULL };
	mounts_resolve(&s->mounts, path, resolved);
	m = mounts_find(&s->mounts, resolved);
	resource = resource_find(s, resolved, mount_point);
	if (resource != NULL && strlen(mount_point) >= strlen(m->directory))
		return (struct setup_storage){ cib_param(resource, "directory").text, m->type,
					       m->source, resource, resource->clone_id == NULL };
	if (mount_is_shared(m))
		return (struct setup_storage){ m->directory, m->type, m->source, NULL, false };
	return (struct setup_storage){ .mount_point = NULL };
}

bool storage_is_all_mounted(const struct setup *s, const char *target)
{
	char point[PATH_MAX];

	for (size_t i = 0; i < s->cib->n_primitives; i++)
		if (mount_point_resolve(s, &s->cib->primitives[i], point) &&
		    (path_is_below(point, target) || path_is_below(target, point)) &&
		    strcmp(mounts_find(&s->mounts, point)->directory, point) != 0)
			return false;
	return true;
}

const char *storage_mount_point(const struct setup *s, const char *directory)
{
	return storage_used(s, directory).mount_point;
}

static bool smbd_needs(const struct cib *cib, const struct cib_primitive *mount)
{
	struct cib_graph *graph = allocated(cib_graph_new(cib, CIB_NEEDS));
	bool *from = allocated(calloc(cib->n_primitives, sizeof(*from)));
	bool *reached = allocated(calloc(cib->n_primitives, sizeof(*reached)));
	bool needs;

	from[mount - cib->primitives] = true;
	if (cib_graph_reach(graph, from, reached) != 0)
		abort();
	needs = reached[owned_smbd(cib) - cib->primitives];
	free(reached);
	free(from);
	cib_graph_free(graph);
	return needs;
}

/* NULL: the lock is no file, or there is none */
static const char *lock_file(const char *lock)
{
	return lock != NULL && lock[0] != '!' ? strchr(lock, '/') : NULL;
}

/* Whether smbd, or else an address, is in a group that runs on one node */
static bool has_single_group(const struct setup *s)
{
	const struct cib_primitive *p = s->owned.smbd;

	for (size_t i = 0; p == NULL && i < s->cib->n_primitives; i++)
		if (s->owned.is_own[i] && cib_is_address(&s->cib->primitives[i]))
			p = &s->cib->primitives[i];
	return p != NULL && p->group_id != NULL && p->clone_id == NULL;
}

/* Makes the candidate the base if it suits how smbd runs, and is the first, or the first that smbd depends on */
static void base_offer(struct setup *s, struct setup_storage candidate, bool *is_certain)
{
	const struct cib_primitive *smbd = s->owned.smbd;

	if (*is_certain || candidate.mount_point == NULL ||
	    is_same(candidate.mount_point, s->base.mount_point) ||
	    (candidate.is_single ? smbd != NULL && smbd->clone_id != NULL : has_single_group(s)))
		return;
	*is_certain =
	    smbd != NULL && candidate.resource != NULL && smbd_needs(s->cib, candidate.resource);
	if (*is_certain || s->base.mount_point == NULL)
		s->base = candidate;
}

/* A share that was added later may be on another filesystem than the one that the cluster was built on */
static void base_find(struct setup *s)
{
	const struct cib_primitive *cotdb = s->owned.cotdb, *smbd = s->owned.smbd;
	const struct smb_conf *conf = &s->registry.effective;
	bool is_certain = false;

	if (cotdb != NULL)
		base_offer(s, storage_used(s, lock_file(cib_param(cotdb, "recovery_lock").text)),
			   &is_certain);
	is_certain = s->base.mount_point != NULL;
	for (size_t i = 1; !is_certain && i < conf->n_sections; i++)
		base_offer(s, storage_used(s, smb_conf_text(conf, i, "path", NULL)), &is_certain);
	if (s->stage == SETUP_NEW)
		s->base = s->storage;
	base_offer(s, s->storage, &is_certain);
	if (s->base.mount_point != NULL)
		return;
	s->base.is_single = smbd != NULL && smbd->clone_id == NULL;
	if (s->stage != SETUP_NEW && s->refusals.n == 0 && (cotdb == NULL || smbd == NULL))
		setup_refuse(s,
			     "setup cannot tell which filesystem the cluster serves; name one of "
			     "its shares with --share");
}

/* doc/design/witness.md has what the lock's filesystem must guarantee */
static void lock_filesystem_check(struct setup *s)
{
	const char *type = s->base.type;

	if (s->owned.cotdb != NULL || s->base.mount_point == NULL || s->base.is_single)
		return;
	/* Linux's SMB client ignores XATTR_CREATE (cifs_xattr_set()). An NFS server may acknowledge an attribute
	 * that it has not synced (tables_sync() in daemon/reclock/witness.c). */
	if (strcmp(type, "cifs") == 0 || strcmp(type, "smb3") == 0)
		setup_refuse(
		    s,
		    "%s is an SMB mount, on which the recovery lock cannot protect users and "
		    "shares; use a cluster filesystem (filesystems.md)",
		    s->base.mount_point);
	else if (strncmp(type, "nfs", 3) == 0)
		texts_add(&s->notes,
			  "%s is an NFS mount: export it with 'sync', or a crash of its server may "
			  "roll the data witness back (limits.md).",
			  s->base.mount_point);
}

static bool path_ends_with(const char *path, const char *end)
{
	return path != NULL && strlen(path) >= strlen(end) &&
	       strcmp(path + strlen(path) - strlen(end), end) == 0;
}

/* Whether the base has that file. Any answer but yes or no is a reason not to begin. */
static bool base_has(struct setup *s, int (*test)(const void *path), const char *name)
{
	char *path = text_format("%s/%s", s->base.mount_point, name);
	const int error = path_error(test, path);

	if (error == EPERM)
		setup_refuse(s,
			     "%s is for the recovery lock, and must be %s; correct that, or remove "
			     "it if it is not cotdb's",
			     path,
			     test == root_file_test ? "a regular file of root's"
						    : "a directory of root's with mode 0700");
	else if (error != 0 && error != ENOENT)
		setup_refuse(s, "%s: %s", path, strerror(error));
	free(path);
	return error == 0;
}

/* A new cotdb takes the file that an earlier one has left, because that is the data witness */
static void lock_find(struct setup *s)
{
	const size_t refusals = s->refusals.n;
	char point[PATH_MAX];
	bool has_directory;

	if (s->owned.cotdb != NULL)
		s->has_old_lock = path_ends_with(cib_param(s->owned.cotdb, "recovery_lock").text,
						 "/" SETUP_OLD_LOCK);
	if (s->owned.cotdb != NULL || s->base.mount_point == NULL || s->base.is_single)
		return;
	mounts_resolve(&s->mounts, s->base.mount_point, point);
	if (strcmp(mounts_find(&s->mounts, point)->directory, point) != 0) {
		setup_refuse(s,
			     "%s is not mounted on %s, so setup cannot look for the recovery lock; "
			     "run it on a node that has the mount",
			     point, s->node);
		return;
	}
	has_directory = base_has(s, root_directory_test, RECLOCK_DIRECTORY);
	if (s->refusals.n > refusals || (has_directory && base_has(s, root_file_test, SETUP_LOCK)))
		return;
	s->has_old_lock = base_has(s, root_file_test, SETUP_OLD_LOCK);
	s->makes_lock_directory = !has_directory && !s->has_old_lock;
	if (s->makes_lock_directory)
		texts_add(&s->plan,
			  "create %s/" RECLOCK_DIRECTORY " for the recovery lock (mode 0700)",
			  point);
}

void storage_root_directory_plan(struct setup *s)
{
	if (s->makes_lock_directory || base_has(s, root_directory_test, RECLOCK_DIRECTORY))
		return;
	s->makes_lock_directory = true;
	texts_add(&s->plan, "create %s/" RECLOCK_DIRECTORY " (mode 0700)", s->base.mount_point);
}

void storage_read(struct setup *s)
{
	const int error = mounts_read(MOUNTS_PATH, &s->mounts);

	if (error != 0)
		setup_refuse(s, "cannot read " MOUNTS_PATH ": %s", strerror(-error));
}

void storage_check(struct setup *s)
{
	const size_t refusals = s->refusals.n;

	if (s->mounts.n == 0)
		return;
	for (size_t i = 0; i < s->n_shares; i++) {
		struct setup_storage found;

		if (!share_has_directory(&s->share[i]))
			continue;
		found = storage_of(s, s->share[i].path);
		if (s->storage.mount_point == NULL) {
			s->storage = found;
			s->storage_share = found.mount_point != NULL ? &s->share[i] : NULL;
		} else if (found.mount_point != NULL &&
			   found.mount_point != s->storage.mount_point) {
			setup_refuse(
			    s,
			    "the shares are on two filesystems, %s and %s; leave out [%s], and "
			    "add it later with net conf",
			    s->storage.mount_point, found.mount_point, s->share[i].name);
		}
	}
	if (s->is_local)
		return;
	base_find(s);
	lock_filesystem_check(s);
	if (s->refusals.n == refusals || s->storage.mount_point != NULL)
		lock_find(s);
	if (s->storage.mount_point == NULL)
		return;
	directories_plan(s);
	if (s->storage.resource == NULL && s->stage == SETUP_NEW)
		texts_add(
		    &s->notes,
		    "Pacemaker does not mount %s. On each node, let `systemctl edit pacemaker` "
		    "add RequiresMountsFor=%s to [Unit].",
		    s->storage.mount_point, s->storage.mount_point);
}

/* With o2cb, the fcntl locks of OCFS2 are local to a node */
static bool is_on_o2cb(const struct setup_storage *storage)
{
	FILE *in =
	    strcmp(storage->type, "ocfs2") == 0 ? fopen("/sys/fs/ocfs2/cluster_stack", "re") : NULL;
	char stack[8] = "";
	bool is_o2cb;

	if (in == NULL)
		return false;
	is_o2cb = fgets(stack, sizeof(stack), in) != NULL && strncmp(stack, "o2cb", 4) == 0;
	(void)fclose(in);
	return is_o2cb;
}

char *storage_lock(const struct setup *s)
{
	if (s->base.is_single || s->base.mount_point == NULL)
		return NULL;
	return text_format("%s%s/%s", is_on_o2cb(&s->base) ? "flock:" : "", s->base.mount_point,
			   s->has_old_lock ? SETUP_OLD_LOCK : SETUP_LOCK);
}

/* Resolves the lock that cotdb has, or else will get. False: it is no file. */
static bool lock_resolve(const struct setup *s, char resolved[PATH_MAX])
{
	char *new_lock = storage_lock(s);
	const char *path = lock_file(
	    s->owned.cotdb != NULL ? cib_param(s->owned.cotdb, "recovery_lock").text : new_lock);
	const bool is_file = path != NULL;

	if (is_file)
		mounts_resolve(&s->mounts, path, resolved);
	free(new_lock);
	return is_file;
}

static bool contains_map(const struct setup *s, const char *directory)
{
	const char *map = s->takeover.map_copy != NULL ? s->takeover.map_copy
						       : registry_setting(s, "username map", "");

	return path_ends_with(map, "/" SETUP_MAP) && path_is_below(map, directory);
}

const char *storage_lock_veto(const struct setup *s, const char *path)
{
	char resolved[PATH_MAX], lock[PATH_MAX];
	bool has_lock;

	mounts_resolve(&s->mounts, path, resolved);
	has_lock = lock_resolve(s, lock) && path_is_below(lock, resolved);
	if (has_lock && path_ends_with(lock, "/" SETUP_OLD_LOCK))
		return contains_map(s, resolved) ? SETUP_OLD_LOCK "/" RECLOCK_DIRECTORY
						 : SETUP_OLD_LOCK;
	return (has_lock && path_ends_with(lock, "/" SETUP_LOCK)) || contains_map(s, resolved)
		   ? RECLOCK_DIRECTORY
		   : NULL;
}

/* setup itself makes smbd depend on the filesystem that the cluster was built on */
void storage_dependency_check(struct setup *s)
{
	const struct cib_primitive *mount = s->storage.resource;

	if (mount != NULL && mount != s->base.resource &&
	    (s->owned.smbd == NULL || !smbd_needs(s->cib, mount)))
		setup_refuse(s,
			     "smbd does not depend on %s, which mounts %s; add an order and a "
			     "colocation first",
			     mount->id, s->storage.mount_point);
	else if (mount == NULL && !is_same(s->storage.mount_point, s->base.mount_point))
		setup_refuse(
		    s,
		    "smbd does not depend on %s; let Pacemaker mount it before smbd, or add "
		    "the share with net conf",
		    s->storage.mount_point);
}

int storage_make_directories(struct setup *s)
{
	int *errors = directories_errors(s), code = 0;

	if (s->makes_lock_directory) {
		char *path = text_format("%s/" RECLOCK_DIRECTORY, s->base.mount_point);

		/* Without -p, so that it fails if a user has made one since the plan */
		code = command_change(s, WORDS("mkdir", "-m", "0700", path), NULL);
		free(path);
	}
	for (size_t i = 0; code == 0 && i < s->n_shares; i++)
		if (errors[i] == ENOENT && s->share[i].old == 0)
			code = command_change(
			    s, WORDS("mkdir", "-p", "-m", "1777", s->share[i].path), NULL);
	free(errors);
	return code;
}
