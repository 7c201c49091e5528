/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conf.h: the admin's file of NFS exports, as the installed NFS-Ganesha would read it (doc/nfs-exports.md).
 *
 * The agent renders the servers' configuration from it (render.c), and `cotdb check` judges it (judge.h).
 */
#ifndef COTDB_NFS_CONF_H
#define COTDB_NFS_CONF_H

#include <stdio.h>
#include "settings.h"

#define NFS_CONF_MAX_BYTES     (16 << 20)
#define NFS_RENDERED_MAX_BYTES (64 << 20)
/* Pacemaker's limit for an exit reason, with the NUL */
#define NFS_REFUSAL_SIZE 128
#define NFS_N_DEFAULTS	 10
/* In a rendered configuration, before the comments for the agent */
#define NFS_END_COMMENT "\n#cotdb end of file\n"

/* A setting that exports inherit from EXPORT_DEFAULTS */
struct nfs_default {
	const struct nfs_setting *setting;
	uint64_t built_in, value; /* as nfs_setting_read() has them */
	bool is_set;
};

struct nfs_conf {
	char *text;
	unsigned int version;
	struct nfs_syntax syntax;
	char refusal[NFS_REFUSAL_SIZE]; /* why no server may have this file; "": one may */
	bool is_unread;			/* the refusal is not about its content */
	struct nfs_default defaults[NFS_N_DEFAULTS];
	const struct nfs_node *defaults_block; /* the one that counts, or NULL */
	uint64_t minor_versions;	       /* that the admin allows */
};

/* Each known release prints its version in the same way, so one that does not is treated as the next after them */
#define NFS_VERSION_UNNAMED 1000U
#define NFS_VERSION_NEXT    (NFS_VERSION_KNOWN + 1U)

/* The major version of the ganesha.nfsd in PATH, or NFS_VERSION_UNNAMED; 0: it cannot be run */
unsigned int nfs_version_find(unsigned int timeout_ms);

/* Both fill *c, which is the caller's until nfs_conf_free(), also after a refusal */
void nfs_conf_read(struct nfs_conf *c, const char *path, unsigned int version);
void nfs_conf_parse(struct nfs_conf *c, const char *text, size_t len, unsigned int version);
void nfs_conf_free(struct nfs_conf *c);
/* Keeps the first refusal. line 0: it is about the whole file. */
void nfs_conf_refuse(struct nfs_conf *c, unsigned int line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Whether the file has not even a comment, as after a save that has failed */
bool nfs_conf_is_blank(const struct nfs_conf *c);
/* Of the blocks of that kind, the one whose settings count; NULL: there is none */
const struct nfs_node *nfs_conf_block(const struct nfs_conf *c, enum nfs_block kind);
/* Whether the block has a good value for that setting, which is then in *number */
bool nfs_conf_number(const struct nfs_conf *c, const struct nfs_node *block, enum nfs_block kind,
		     const char *name, uint64_t *number);
/* The name in an export's block FSAL, or NULL; the caller's to free */
char *nfs_export_module(const struct nfs_conf *c, const struct nfs_node *export);
/* Whether that is its module, or one that is stacked below it */
bool nfs_export_uses(const struct nfs_conf *c, const struct nfs_node *export, const char *module);

/* defaults.c: fills c->defaults, or refuses the file */
void nfs_defaults_read(struct nfs_conf *c);
/* NULL: exports do not inherit a setting of that name */
const struct nfs_default *nfs_default_find(const struct nfs_conf *c, struct nfs_text name);
/* Prints it as a setting, without a line break */
void nfs_default_print(const struct nfs_default *d, FILE *out);

/*
 * render.c: the whole configuration for the server of that address, with the admin's line numbers; the caller's to free.
 * NULL after a refusal. The two texts must not need escapes.
 */
char *nfs_conf_render(struct nfs_conf *c, const char *address, const char *records);

/* An EXPORT block. A text is NULL if it is not set. */
struct nfs_export {
	const struct nfs_node *node;
	char *path, *pseudo, *tag, *module;
	int32_t id; /* -1: it has none */
	const struct nfs_export
	    *outer; /* the nearest export above it in the pseudo filesystem, or NULL */
	/* Earlier exports with the same value, or NULL */
	const struct nfs_export *same_id, *same_pseudo, *same_tag;
};

struct nfs_exports {
	struct nfs_export *list;
	size_t n;
};

/* exports.c: they borrow from *c, and are the caller's until nfs_exports_free() */
struct nfs_exports nfs_exports_list(const struct nfs_conf *c);
void nfs_exports_free(struct nfs_exports *e);

#endif
