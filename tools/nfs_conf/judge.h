/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge.h: what an admin should know of the file of exports. It judges the text, and touches nothing. */
#ifndef COTDB_NFS_CONF_JUDGE_H
#define COTDB_NFS_CONF_JUDGE_H

#include "conf.h"

#define NFS_NOTE_SIZE 240

enum nfs_note {
	NFS_NOTE_ERROR,	  /* Ganesha rejects the file, leaves an export out, or drops a value */
	NFS_NOTE_IGNORED, /* it ignores something that may be meant to restrict access */
	NFS_NOTE_SETTING, /* overridden, ignored without harm, or ignored only by cotdb 0.6.0 */
};

struct nfs_judge {
	const struct nfs_conf *c;
	const struct nfs_exports *exports;
	/* Borrows the text, which may have any bytes of the file */
	void (*note)(void *arg, enum nfs_note note, unsigned int line, const char *text);
	void *arg;
};

/* Notes everything but the file's refusal */
void nfs_judge_run(const struct nfs_judge *j);

/* The same for one block of that kind, without what concerns the exports as a whole */
void nfs_judge_block(const struct nfs_judge *j, const struct nfs_node *block, enum nfs_block kind);

/*
 * reload.c: the comments that follow the rendered configuration; the caller's to free. running is the server's present
 * configuration, or NULL at a start. It refuses the file for an error that is not listed there.
 */
char *nfs_judge_reload(struct nfs_conf *c, const char *running);

/* For the files of the judge */
void nfs_judge_note(const struct nfs_judge *j, enum nfs_note note, unsigned int line,
		    const char *format, ...) __attribute__((format(printf, 4, 5)));
void nfs_judge_export(const struct nfs_judge *j, const struct nfs_export *x);
void nfs_judge_clients(const struct nfs_judge *j, const struct nfs_node *block);
void nfs_judge_override(const struct nfs_judge *j, const struct nfs_node *node,
			const struct nfs_override *o);
/* A good setting, or a block, that is directly inside a block of that kind */
void nfs_judge_applied(const struct nfs_judge *j, const struct nfs_node *node, enum nfs_block kind,
		       uint64_t number);

#endif
