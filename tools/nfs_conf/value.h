/* SPDX-License-Identifier: GPL-3.0-or-later */
/* value.h: what Ganesha makes of the words of a setting. A version is the major number of its release. */
#ifndef COTDB_NFS_CONF_VALUE_H
#define COTDB_NFS_CONF_VALUE_H

#include "syntax.h"

enum nfs_word_kind {
	NFS_WORD_UNKNOWN, /* several tokens for Ganesha, or none */
	NFS_WORD_QUOTED,
	NFS_WORD_TRUE,
	NFS_WORD_FALSE,
	NFS_WORD_NUMBER,
	NFS_WORD_FSID,
	NFS_WORD_ANY_CLIENT,
	NFS_WORD_ADDRESS, /* perhaps with a prefix length; both may be out of range */
	NFS_WORD_NETGROUP,
	NFS_WORD_PATH,
	NFS_WORD_NAME,
	NFS_WORD_PATTERN,
};

struct nfs_value {
	struct nfs_text text;
	enum nfs_word_kind kind;
	char sign; /* of a number: '-', '~' or 0 */
};

enum nfs_word_kind nfs_word_kind(struct nfs_text word);

/* Whether it is a list of known words with commas between them. If not, Ganesha takes it for empty, or rejects the file. */
bool nfs_values_are_readable(const struct nfs_node *setting, unsigned int version);
/* Lends the values of a setting; none if they are not readable */
struct nfs_text nfs_values(const struct nfs_node *setting, unsigned int version);
/* Takes the next value off those. false: there is none. */
bool nfs_value_take(struct nfs_text *values, struct nfs_value *value);
/* false: the setting has no value, or several */
bool nfs_value_single(const struct nfs_node *setting, unsigned int version,
		      struct nfs_value *value);

/* Without quotes and escapes; the caller's to free */
char *nfs_value_text(struct nfs_value value, unsigned int version);
/* The value of the last such setting in the block that has one, or NULL; the caller's to free */
char *nfs_block_text(const struct nfs_node *block, const char *name, unsigned int version);
/* Whether it is a number in that range. A negative one is stored in two's complement. */
bool nfs_value_number(struct nfs_value value, int64_t min, uint64_t max, uint64_t *number);

#endif
