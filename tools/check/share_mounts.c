/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_mounts.c: a filesystem that Pacemaker mounts for a share has to be tied to smbd (smbd.h). Otherwise smbd also runs
 * where it is not mounted, and serves the directory below the mount point. The one with the recovery lock is tied to smbd
 * through cotdb, which cib_service.c checks. For the same reason, a mount must not vanish from under a share.
 */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include <string.h>
#include "fix_layout.h"
#include "lib/cib/cib_graph.h"
#include "lib/reclock_spec.h"
#include "lib/samba/share.h"

/* What a clone of ocf:heartbeat:Filesystem mounts */
struct managed {
	size_t primitive;
	char mount_point[PATH_MAX];
	const char *share; /* the first share on this mount */
};

bool check_is_filesystem(const struct cib_primitive *p)
{
	const char *mount_point = cib_param(p, "directory").text;

	return p->provider != NULL && p->type != NULL && mount_point != NULL &&
	       mount_point[0] == '/' && strcmp(p->provider, "heartbeat") == 0 &&
	       strcmp(p->type, "Filesystem") == 0;
}

const struct cib_primitive *check_mount_resource(const struct cib *cib, const struct mounts *mounts,
						 const char *directory)
{
	char mount_point[PATH_MAX];

	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++) {
		if (!check_is_filesystem(p))
			continue;
		mounts_resolve(mounts, cib_param(p, "directory").text, mount_point);
		if (strcmp(mount_point, directory) == 0)
			return p;
	}
	return NULL;
}

static bool has_lock(const struct cib *cib, const struct mounts *mounts, const char *mount_point)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *lock = cotdb != NULL ? cib_param(cotdb, "recovery_lock").text : NULL;
	struct reclock_spec spec;
	char path[PATH_MAX];

	if (lock == NULL || reclock_spec_parse(lock, &spec) != NULL || spec.target[0] != '/')
		return false;
	mounts_resolve(mounts, spec.target, path);
	return path_is_below(path, mount_point);
}

/* Whether smbd has that relation to the primitive; also true if that is unknown */
static bool is_tied(const struct cib *cib, enum cib_relation relation, size_t smbd, size_t to,
		    struct cib_findings *f)
{
	bool *from = calloc(2 * cib->n_primitives, sizeof(*from)), is_so = true;
	struct cib_graph *graph = from != NULL ? cib_graph_new(cib, relation) : NULL;

	if (from != NULL)
		from[to] = true;
	if (graph != NULL && cib_graph_reach(graph, from, from + cib->n_primitives) == 0)
		is_so = from[cib->n_primitives + smbd];
	else
		f->is_out_of_memory = true;
	cib_graph_free(graph);
	free(from);
	return is_so;
}

static void ties_check(const struct cib *cib, const struct cib_primitive *smbd,
		       const struct managed *m, struct cib_findings *f)
{
	const char *then = smbd->clone_id != NULL   ? smbd->clone_id
			   : smbd->group_id != NULL ? smbd->group_id
						    : smbd->id;
	const char *first = cib->primitives[m->primitive].clone_id;
	const struct cib_word a = cib_word(first), b = cib_word(then);
	const size_t i = (size_t)(smbd - cib->primitives);

	if (!is_tied(cib, CIB_NEEDS, i, m->primitive, f)) {
		cib_findings_add(f, CIB_RULE_NOT_ORDERED, 0,
				 "%s must start after %s, which has [%.80s]", b.text, a.text,
				 m->share);
		fix_add_order(f, "Mandatory", first, then);
	}
	if (!is_tied(cib, CIB_WITH, i, m->primitive, f)) {
		cib_findings_add(f, CIB_RULE_NOT_PLACED, 0,
				 "%s must run with %s, which has [%.80s]", b.text, a.text,
				 m->share);
		fix_add_colocation(f, then, first);
	}
}

static void shares_assign(const struct smb_conf *conf, const struct mounts *mounts,
			  struct managed *list, size_t n)
{
	char path[PATH_MAX], resolved[PATH_MAX];

	for (size_t section = 1; n > 0 && section < conf->n_sections; section++) {
		if (!share_has_files(conf, section) ||
		    share_path(conf, section, path) > SHARE_PARENT)
			continue;
		mounts_resolve(mounts, path, resolved);
		for (struct managed *m = list; m < list + n; m++)
			if (m->share == NULL && path_is_below(resolved, m->mount_point))
				m->share = conf->sections[section].name;
	}
}

/* With auto_unmount, a FUSE mount is removed when its process dies (mount.fuse(8)). smbd goes on until the next monitor.
 * A share below the mount point then has no directory, but one at or above it still does. */
static void vanishing_check(const struct cib_primitive *p, const char *mount_point,
			    const struct smb_conf *conf, const struct mounts *mounts,
			    struct cib_findings *f)
{
	const char *options = cib_param(p, "options").text;
	char path[PATH_MAX], resolved[PATH_MAX];

	if (options == NULL || !smb_list_has_exactly(options, "auto_unmount"))
		return;
	for (size_t section = 1; section < conf->n_sections; section++) {
		if (!share_has_files(conf, section) ||
		    share_path(conf, section, path) >= SHARE_PARENT)
			continue;
		mounts_resolve(mounts, path, resolved);
		if (path_is_below(mount_point, resolved))
			cib_findings_add(f, CIB_RULE_MOUNT_VANISHES, 0, "%s, in [%.80s]",
					 cib_word(p->id).text, conf->sections[section].name);
	}
}

void check_share_mounts(const struct cib *cib, const struct cib_primitive *smbd,
			const struct smb_conf *conf, const char *mounts_path,
			struct cib_findings *f)
{
	struct managed *list = calloc(cib->n_primitives, sizeof(*list));
	struct mounts mounts;
	size_t n = 0;

	if (list == NULL) {
		f->is_out_of_memory = true;
		return;
	}
	(void)mounts_read(mounts_path, &mounts);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (!check_is_filesystem(&cib->primitives[i]))
			continue;
		list[n].primitive = i;
		mounts_resolve(&mounts, cib_param(&cib->primitives[i], "directory").text,
			       list[n].mount_point);
		vanishing_check(&cib->primitives[i], list[n].mount_point, conf, &mounts, f);
		n += cib->primitives[i].clone_id != NULL &&
		     !has_lock(cib, &mounts, list[n].mount_point);
	}
	shares_assign(conf, &mounts, list, n);
	for (size_t i = 0; i < n; i++)
		if (list[i].share != NULL)
			ties_check(cib, smbd, &list[i], f);
	mounts_free(&mounts);
	free(list);
}
