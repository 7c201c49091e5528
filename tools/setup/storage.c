/* SPDX-License-Identifier: GPL-3.0-or-later */
/* storage.c: the filesystem of the shares, who mounts it, and their directories. Only a child process touches it. */
#include "config.h"
#include "setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "daemon/cib/cib_graph.h"
#include "tools/common/run.h"

/* The resource whose directory is nearest above a resolved path, and that directory; NULL: none */
static const struct cib_primitive *resource_find(const struct setup *s, const char *path,
						 char folder[PATH_MAX])
{
	const struct cib_primitive *found = NULL;
	char resolved[PATH_MAX];

	folder[0] = '\0';
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const char *directory = cib_param(p, "directory").text;

		if (p->type == NULL || strcmp(p->type, "Filesystem") != 0 || directory == NULL ||
		    directory[0] != '/')
			continue;
		mounts_resolve(&s->mounts, directory, resolved);
		if (path_is_below(path, resolved) && strlen(resolved) > strlen(folder)) {
			strcpy(folder, resolved);
			found = p;
		}
	}
	return found;
}

/* Its folder is NULL if the path cannot be served */
static struct setup_storage storage_of(struct setup *s, const char *path)
{
	char resolved[PATH_MAX], folder[PATH_MAX];
	struct setup_storage found = { .folder = NULL };
	const struct mount *m;

	mounts_resolve(&s->mounts, path, resolved);
	m = mounts_find(&s->mounts, resolved);
	found.resource = resource_find(s, resolved, folder);
	if (strlen(folder) < strlen(m->folder))
		found.resource = NULL;
	found.is_single = found.resource != NULL && found.resource->clone_id == NULL;
	if (found.resource != NULL && strcmp(folder, m->folder) != 0) {
		if (!found.is_single)
			setup_lack(s,
				   "%s is not mounted on %s; see why Pacemaker has not started %s",
				   folder, s->node, found.resource->id);
		else if (!s->is_local)
			setup_lack(s, "%s is not mounted on %s; run setup on the node that has %s",
				   folder, s->node, found.resource->id);
	} else if (found.resource == NULL && !mount_is_shared(m) &&
		   strcmp(m->type, "lustre") != 0) {
		setup_lack(
		    s,
		    "%s is on a local filesystem of %s (%s on %s); mount a cluster filesystem "
		    "there, or let a Filesystem resource mount a shared disk",
		    path, s->node, m->type, m->folder);
	} else {
		found.folder = m->folder;
		found.type = m->type;
		found.source = m->source;
	}
	return found;
}

static int directory_test(const void *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		printf("%d", errno);
	else
		printf("%d", S_ISDIR(st.st_mode) ? 0 : ENOTDIR);
	return 0;
}

static int directory_error(const char *path)
{
	struct run r = run_function(directory_test, path, SETUP_COMMAND_MS);
	int error = r.output != NULL ? (int)strtol(r.output, NULL, 10) : ETIMEDOUT;

	free(r.output);
	return error;
}

static void directories_look(struct setup *s)
{
	for (size_t i = 0; i < s->n_shares; i++) {
		const char *path = s->share[i].path;
		int error = directory_error(path);

		if (error == ENOENT)
			texts_add(&s->plan,
				  "create %s, where all users may write (mode 1777); restrict that "
				  "later with chown and chmod",
				  path);
		else if (error != 0)
			setup_lack(s, "%s: %s", path, strerror(error));
		if (error == ETIMEDOUT)
			return;
	}
}

void storage_look(struct setup *s)
{
	const size_t lacks = s->lacks.n;
	int error = mounts_read(MOUNTS_PATH, &s->mounts);

	if (error != 0)
		setup_lack(s, "cannot read " MOUNTS_PATH ": %s", strerror(-error));
	for (size_t i = 0; error == 0 && i < s->n_shares; i++) {
		struct setup_storage found = storage_of(s, s->share[i].path);

		if (s->storage.folder == NULL)
			s->storage = found;
		else if (found.folder != NULL && found.folder != s->storage.folder)
			setup_lack(s,
				   "the shares are on two filesystems, %s and %s; set up those of "
				   "one, and add the others with net conf",
				   s->storage.folder, found.folder);
	}
	if (s->is_local || s->lacks.n > lacks || s->n_shares == 0)
		return;
	directories_look(s);
	if (s->storage.resource == NULL && s->stage == SETUP_NEW)
		texts_add(
		    &s->notes,
		    "Pacemaker does not mount %s. On each node, let `systemctl edit pacemaker` "
		    "add RequiresMountsFor=%s to [Unit].",
		    s->storage.folder, s->storage.folder);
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
	if (s->storage.is_single)
		return NULL;
	return text_format("%s%s/" SETUP_LOCK_NAME, is_on_o2cb(&s->storage) ? "flock:" : "",
			   s->storage.folder);
}

bool storage_has_lock_in(const struct setup *s, const char *path)
{
	char resolved[PATH_MAX];

	mounts_resolve(&s->mounts, path, resolved);
	return !s->storage.is_single && path_is_below(s->storage.folder, resolved);
}

static bool smbd_needs(const struct cib *cib, const struct cib_primitive *mount)
{
	struct cib_graph *graph = cib_graph_new(cib, CIB_NEEDS);
	bool *from = calloc(cib->n_primitives, sizeof(*from));
	bool *reached = calloc(cib->n_primitives, sizeof(*reached));
	bool needs;

	if (graph == NULL || from == NULL || reached == NULL)
		abort();
	from[mount - cib->primitives] = true;
	if (cib_graph_reach(graph, from, reached) != 0)
		abort();
	needs = reached[cluster_smbd(cib) - cib->primitives];
	free(reached);
	free(from);
	cib_graph_free(graph);
	return needs;
}

/* The CIB shows no other tie to a filesystem that Pacemaker does not mount */
static bool has_configured_lock(const struct setup *s)
{
	const char *lock = cib_param(cib_cotdb(s->cib), "recovery_lock").text;
	const char *path = lock != NULL ? strchr(lock, '/') : NULL;
	char resolved[PATH_MAX];

	if (path == NULL)
		return false;
	mounts_resolve(&s->mounts, path, resolved);
	return strcmp(mounts_find(&s->mounts, resolved)->folder, s->storage.folder) == 0;
}

void storage_dependency_look(struct setup *s)
{
	const struct cib_primitive *mount = s->storage.resource;

	if (mount != NULL && !smbd_needs(s->cib, mount))
		setup_lack(s,
			   "smbd does not depend on %s, which mounts %s; add an order and a "
			   "colocation first",
			   mount->id, s->storage.folder);
	else if (mount == NULL && !has_configured_lock(s))
		setup_lack(s,
			   "smbd does not depend on %s; let Pacemaker mount it before smbd, or add "
			   "the share with net conf",
			   s->storage.folder);
}

int storage_make_directories(struct setup *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < s->n_shares; i++) {
		const char *path = s->share[i].path;

		if (directory_error(path) == ENOENT)
			code = command_change(s, WORDS("mkdir", "-p", "-m", "1777", path), NULL);
	}
	return code;
}
