/* SPDX-License-Identifier: GPL-3.0-or-later */
/* settings.h: the blocks and settings that Ganesha knows, and those that cotdb overrides */
#ifndef COTDB_NFS_CONF_SETTINGS_H
#define COTDB_NFS_CONF_SETTINGS_H

#include "value.h"

/* The newest Ganesha that the tables know */
#define NFS_VERSION_KNOWN 15
/* From this one on, only the first block of a kind counts, a repeated setting is an error, and EXPORT_DEFAULTS has clients */
#define NFS_VERSION_STRICT 5

enum nfs_block {
	NFS_BLOCK_UNKNOWN = 0,
	NFS_BLOCK_ROOT = 1 << 0,
	NFS_BLOCK_CORE = 1 << 1,
	NFS_BLOCK_V4 = 1 << 2,
	NFS_BLOCK_CACHE = 1 << 3,
	NFS_BLOCK_GRPC = 1 << 4,
	NFS_BLOCK_DEFAULTS = 1 << 5,
	NFS_BLOCK_EXPORT = 1 << 6,
	NFS_BLOCK_CLIENT = 1 << 7,
	NFS_BLOCK_PSEUDO = 1 << 8,
	NFS_BLOCK_PSEUDO_CLIENT = 1 << 9,
	NFS_BLOCK_KRB5 = 1 << 10,
	NFS_BLOCK_NAMES = 1 << 11,
	NFS_BLOCK_OTHER = 1 << 12, /* Ganesha knows it, but the tables do not have its content */
};
/* The blocks that have settings of cotdb's, and that Ganesha gets once */
#define NFS_BLOCKS_SHARED                                                                          \
	(NFS_BLOCK_CORE | NFS_BLOCK_V4 | NFS_BLOCK_CACHE | NFS_BLOCK_GRPC | NFS_BLOCK_DEFAULTS)

/* The bits that keywords stand for */
enum { NFS_READ = 1, NFS_WRITE = 2, NFS_READ_METADATA = 4, NFS_WRITE_METADATA = 8 };
enum { NFS_SEC_NONE = 1, NFS_SEC_SYS = 2, NFS_SEC_KRB5 = 4, NFS_SEC_KRB5I = 8, NFS_SEC_KRB5P = 16 };
enum { NFS_SQUASH_ROOT = 1, NFS_SQUASH_ALL = 2, NFS_SQUASH_ROOT_ID = 4 };
enum { NFS_V3 = 1, NFS_V4 = 2, NFS_OTHER_PROTOCOL = 4 };
enum { NFS_UDP = 1, NFS_TCP = 2, NFS_RDMA = 4 };
enum { NFS_MINOR_0 = 1, NFS_MINOR_1 = 2, NFS_MINOR_2 = 4 };

/* A table of these ends with a NULL word */
struct nfs_keyword {
	const char *word;
	uint64_t bits;
};

struct nfs_setting {
	unsigned int blocks;
	const char *name;
	unsigned int since;
	enum {
		NFS_ANY,
		NFS_TEXT,
		NFS_BOOL,
		NFS_NUMBER,
		NFS_FSID,
		NFS_ONE_OF,
		NFS_LIST_OF,
		NFS_CLIENTS
	} type;
	int64_t min;
	uint64_t max;
	const struct nfs_keyword *keywords;
};

#define NFS_NEUTRAL "neither opens nor closes access"

struct nfs_override {
	unsigned int blocks;
	const char *name;
	unsigned int since;
	enum { NFS_SET, NFS_WITH_ADDRESS, NFS_WITH_RECORDS, NFS_MINOR_VERSIONS, NFS_REMOVE } how;
	const char *value, *effect, *reason;
};

/* Ends with a NULL name */
extern const struct nfs_override nfs_overrides[];
/* The two lists of which cotdb allows a part */
extern const struct nfs_setting nfs_core_protocols, nfs_minor_versions;

enum nfs_reading {
	NFS_READING_GOOD,
	NFS_READING_EMPTY,   /* or not readable: Ganesha leaves it unset */
	NFS_READING_UNKNOWN, /* a keyword: Ganesha warns, and leaves it unset */
	NFS_READING_INVALID, /* Ganesha drops the block */
};

/* The kind of a block that is inside one of that kind */
enum nfs_block nfs_block_kind(const struct nfs_node *node, enum nfs_block outer,
			      unsigned int version);
const char *nfs_block_name(enum nfs_block kind);
/* NULL: there is none of that name */
const struct nfs_setting *nfs_setting_find(enum nfs_block kind, struct nfs_text name,
					   unsigned int version);
const struct nfs_override *nfs_override_find(enum nfs_block kind, struct nfs_text name);
/* If it is good, *number is its number, its truth or its keywords' bits */
enum nfs_reading nfs_setting_read(const struct nfs_setting *setting, const struct nfs_node *node,
				  unsigned int version, uint64_t *number);

#endif
