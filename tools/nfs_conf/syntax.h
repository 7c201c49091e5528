/* SPDX-License-Identifier: GPL-3.0-or-later */
/* syntax.h: the blocks, settings and values that NFS-Ganesha finds in a text */
#ifndef COTDB_NFS_CONF_SYNTAX_H
#define COTDB_NFS_CONF_SYNTAX_H

#include <stddef.h>
#include <stdint.h>

#define NFS_DEPTH_MAX 32

/* A piece of the file's text, which is not terminated */
struct nfs_text {
	const char *p;
	size_t len;
};
/* For "%.*s" in a message */
#define NFS_SHOWN(text) (int)((text).len < 40 ? (text).len : 40), (text).p

/* A block, or a setting */
struct nfs_node {
	struct nfs_text name;
	struct nfs_text values;	       /* of a setting: all between = and ; */
	struct nfs_node *first, *next; /* the content of a block, and what follows this node */
	unsigned int line, end_line;
	bool is_block;
	bool is_broken; /* Ganesha skips its content after a syntax error */
};

#define NFS_EACH(node, block)                                                                      \
	for (const struct nfs_node *node = (block)->first; node != NULL; node = node->next)

struct nfs_fault {
	unsigned int line; /* 0: there is no fault */
	const char *what;
};

struct nfs_syntax {
	struct nfs_node root;
	struct nfs_fault fatal;	  /* Ganesha takes nothing of the file, or it names other files */
	struct nfs_fault skipped; /* the first error after which Ganesha carries on */
	bool is_only_end_skipped; /* that error is a stray sign after the last block */
	size_t n_export_ids;	  /* the word Export_Id, also in what is skipped */
};

/* Borrows the text until nfs_syntax_free(). Ends the program when there is no memory. */
void nfs_syntax_parse(struct nfs_syntax *s, const char *text);
void nfs_syntax_free(struct nfs_syntax *s);

/* Names and keywords ignore case */
bool nfs_text_is(struct nfs_text text, const char *word);
bool nfs_is_block(const struct nfs_node *node, const char *name);
bool nfs_is_setting(const struct nfs_node *node, const char *name);
/* Takes the next word, quoted string, comma or equals sign off a setting's values. false: there is none. */
bool nfs_values_take(struct nfs_text *values, struct nfs_text *token);

#endif
