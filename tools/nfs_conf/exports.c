/* SPDX-License-Identifier: GPL-3.0-or-later */
/* exports.c: lists the EXPORT blocks, and finds those that collide or are nested (conf.h) */
#include "config.h"
#include "conf.h"

#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "tools/common/text_list.h"

/* As clean_export_paths() */
static char *path_trim(char *path)
{
	for (size_t len = path != NULL ? strlen(path) : 0; len > 1 && path[len - 1] == '/'; len--)
		path[len - 1] = '\0';
	return path;
}

static int id_compare(const void *a, const void *b)
{
	return ((const struct nfs_export *)a)->id - ((const struct nfs_export *)b)->id;
}

static int pseudo_compare(const void *a, const void *b)
{
	return strcmp(((const struct nfs_export *)a)->pseudo,
		      ((const struct nfs_export *)b)->pseudo);
}

static int tag_compare(const void *a, const void *b)
{
	return strcmp(((const struct nfs_export *)a)->tag, ((const struct nfs_export *)b)->tag);
}

/* Returns the equal one that the tree already has, or NULL */
static const struct nfs_export *tree_add(void **tree, const struct nfs_export *x,
					 int (*compare)(const void *, const void *))
{
	const struct nfs_export *const *found = allocated(tsearch(x, tree, compare));

	return *found != x ? *found : NULL;
}

static void nothing_free(void *unused)
{
	(void)unused;
}

static const struct nfs_export *outer_find(void *const *pseudos, const char *pseudo)
{
	char above[PATH_MAX];
	const struct nfs_export key = { .pseudo = above }, *const *found = NULL;

	(void)snprintf(above, sizeof(above), "%s", pseudo);
	while (found == NULL && above[0] == '/' && above[1] != '\0') {
		char *slash = strrchr(above, '/');

		slash[slash == above] = '\0';
		found = tfind(&key, pseudos, pseudo_compare);
	}
	return found != NULL ? *found : NULL;
}

static struct nfs_export export_read(const struct nfs_conf *c, const struct nfs_node *node)
{
	uint64_t id;

	return (struct nfs_export){
		.node = node,
		.path = path_trim(nfs_block_text(node, "Path", c->version)),
		.pseudo = path_trim(nfs_block_text(node, "Pseudo", c->version)),
		.tag = nfs_block_text(node, "Tag", c->version),
		.module = nfs_export_module(c, node),
		.id =
		    nfs_conf_number(c, node, NFS_BLOCK_EXPORT, "Export_Id", &id) ? (int32_t)id : -1,
	};
}

struct nfs_exports nfs_exports_list(const struct nfs_conf *c)
{
	struct nfs_exports e = { .n = 0 };
	void *ids = NULL, *pseudos = NULL, *tags = NULL;
	size_t n = 0;

	NFS_EACH (node, &c->syntax.root)
		n += nfs_is_block(node, "EXPORT");
	e.list = allocated(calloc(n + 1, sizeof(*e.list)));
	NFS_EACH (node, &c->syntax.root) {
		struct nfs_export *x = &e.list[e.n];

		if (!nfs_is_block(node, "EXPORT"))
			continue;
		*x = export_read(c, node);
		x->same_id = x->id >= 0 ? tree_add(&ids, x, id_compare) : NULL;
		x->same_pseudo = x->pseudo != NULL ? tree_add(&pseudos, x, pseudo_compare) : NULL;
		x->same_tag = x->tag != NULL ? tree_add(&tags, x, tag_compare) : NULL;
		e.n++;
	}
	for (struct nfs_export *x = e.list; x < e.list + e.n; x++)
		x->outer = x->pseudo != NULL ? outer_find(&pseudos, x->pseudo) : NULL;
	tdestroy(ids, nothing_free);
	tdestroy(pseudos, nothing_free);
	tdestroy(tags, nothing_free);
	return e;
}

void nfs_exports_free(struct nfs_exports *e)
{
	for (struct nfs_export *x = e->list; x < e->list + e->n; x++) {
		free(x->path);
		free(x->pseudo);
		free(x->tag);
		free(x->module);
	}
	free(e->list);
	*e = (struct nfs_exports){ .n = 0 };
}
