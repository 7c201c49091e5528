/* SPDX-License-Identifier: GPL-3.0-or-later */
/* nfs_exports.h: the EXPORT blocks of NFS-Ganesha's configuration, as far as they say which files are served */
#ifndef COTDB_CHECK_NFS_EXPORTS_H
#define COTDB_CHECK_NFS_EXPORTS_H

#include <stddef.h>

/* NULL: not set. module: the name in its FSAL block */
struct nfs_export {
	char *path, *module;
};

struct nfs_exports {
	struct nfs_export *list;
	size_t n;
	char *problem; /* the first reason why the list is incomplete, or NULL */
};

/* Adds the exports of that file. *e begins as { 0 }, and is the caller's to free. */
void nfs_exports_read(struct nfs_exports *e, const char *file);
/* The same for a file's text */
void nfs_exports_parse(struct nfs_exports *e, const char *file, const char *text);
void nfs_exports_free(struct nfs_exports *e);

#endif
