/* SPDX-License-Identifier: GPL-3.0-or-later */
/* settings.c: see settings.h. A setting is read as Ganesha's do_block_load() does. */
#include "config.h"
#include "settings.h"

#include <stdlib.h>
#include <strings.h>

/* Short names for the tables */
enum {
	ROOT = NFS_BLOCK_ROOT,
	CORE = NFS_BLOCK_CORE,
	V4 = NFS_BLOCK_V4,
	CACHE = NFS_BLOCK_CACHE,
	GRPC = NFS_BLOCK_GRPC,
	DEFAULTS = NFS_BLOCK_DEFAULTS,
	EXPORT = NFS_BLOCK_EXPORT,
	CLIENT = NFS_BLOCK_CLIENT,
	PSEUDO = NFS_BLOCK_PSEUDO,
	PSEUDO_CLIENT = NFS_BLOCK_PSEUDO_CLIENT,
	KRB5 = NFS_BLOCK_KRB5,
	NAMES = NFS_BLOCK_NAMES,
	OTHER = NFS_BLOCK_OTHER,
	ACCESS = DEFAULTS | EXPORT | CLIENT,
	PSEUDO_ACCESS = PSEUDO | PSEUDO_CLIENT,
};

/* clang-format off */
static const struct {
	unsigned int outer;
	const char *name;
	unsigned int since, kind;
} blocks[] = {
	{ ROOT, "EXPORT", 0, EXPORT },
	{ ROOT, "EXPORT_DEFAULTS", 0, DEFAULTS },
	{ ROOT, "NFS_CORE_PARAM", 0, CORE },
	{ ROOT, "NFSv4", 0, V4 },
	{ ROOT, "MDCACHE", 0, CACHE },
	{ ROOT, "CACHEINODE", 0, CACHE },
	{ ROOT, "GRPC", 10, GRPC },
	{ ROOT, "PSEUDOFS", 5, PSEUDO },
	{ ROOT, "NFS_KRB5", 0, KRB5 },
	{ ROOT, "DIRECTORY_SERVICES", 5, NAMES },
	{ EXPORT, "CLIENT", 0, CLIENT },
	{ DEFAULTS, "CLIENT", NFS_VERSION_STRICT, CLIENT },
	{ PSEUDO, "CLIENT", 0, PSEUDO_CLIENT },
	{ EXPORT, "FSAL", 0, OTHER },
	{ EXPORT, "QOS_BLOCK", 7, OTHER },
};

static const char *const other_blocks[] = {
	"LOG", "NFS_IP_NAME", "_9P", "DS", "RADOS_KV", "RADOS_URLS", "FSAL_LIST", "QOS_DEFAULT_CONFIG", "TLS_CONFIG",
	"VFS", "XFS", "CEPH", "GLUSTER", "GPFS", "KVSFS", "LIZARDFS", "LUSTRE", "MEM", "PROXY_V3", "PROXY_V4", "RGW",
	"SAUNAFS",
};

/* The first keyword for some bits is the one that is printed */
static const struct nfs_keyword access_types[] = {
	{ "RW", NFS_READ | NFS_WRITE | NFS_READ_METADATA | NFS_WRITE_METADATA },
	{ "RO", NFS_READ | NFS_READ_METADATA },
	{ "MDONLY", NFS_READ_METADATA | NFS_WRITE_METADATA },
	{ "MDONLY_RO", NFS_READ_METADATA },
	{ "None", 0 }, { NULL, 0 },
}, security_types[] = {
	{ "none", NFS_SEC_NONE }, { "sys", NFS_SEC_SYS },
	{ "krb5", NFS_SEC_KRB5 }, { "krb5i", NFS_SEC_KRB5I }, { "krb5p", NFS_SEC_KRB5P }, { NULL, 0 },
}, squash_types[] = {
	{ "Root_Squash", NFS_SQUASH_ROOT }, { "Root", NFS_SQUASH_ROOT }, { "RootSquash", NFS_SQUASH_ROOT },
	{ "All_Squash", NFS_SQUASH_ALL }, { "All", NFS_SQUASH_ALL }, { "AllSquash", NFS_SQUASH_ALL },
	{ "All_Anonymous", NFS_SQUASH_ALL }, { "AllAnonymous", NFS_SQUASH_ALL },
	{ "Root_Id_Squash", NFS_SQUASH_ROOT_ID }, { "RootId", NFS_SQUASH_ROOT_ID }, { "RootIdSquash", NFS_SQUASH_ROOT_ID },
	{ "No_Root_Squash", 0 }, { "None", 0 }, { "NoIdSquash", 0 }, { NULL, 0 },
}, protocols[] = {
	{ "3", NFS_V3 }, { "V3", NFS_V3 }, { "NFS3", NFS_V3 }, { "NFSv3", NFS_V3 },
	{ "4", NFS_V4 }, { "V4", NFS_V4 }, { "NFS4", NFS_V4 }, { "NFSv4", NFS_V4 },
	{ "9P", NFS_OTHER_PROTOCOL }, { NULL, 0 },
}, core_protocols[] = {
	{ "3", NFS_V3 }, { "V3", NFS_V3 }, { "NFS3", NFS_V3 }, { "NFSv3", NFS_V3 },
	{ "4", NFS_V4 }, { "V4", NFS_V4 }, { "NFS4", NFS_V4 }, { "NFSv4", NFS_V4 },
	{ "9P", NFS_OTHER_PROTOCOL }, { "nfsvsock", NFS_OTHER_PROTOCOL }, { "nfsrdma", NFS_OTHER_PROTOCOL },
	{ "rpcrdma", NFS_OTHER_PROTOCOL }, { "none", 0 }, { NULL, 0 },
}, transports[] = {
	{ "UDP", NFS_UDP }, { "TCP", NFS_TCP }, { "RDMA", NFS_RDMA }, { NULL, 0 },
}, delegations[] = {
	{ "None", 0 }, { "Read", NFS_READ }, { "R", NFS_READ }, { "Write", NFS_WRITE }, { "W", NFS_WRITE },
	{ "Readwrite", NFS_READ | NFS_WRITE }, { "RW", NFS_READ | NFS_WRITE }, { NULL, 0 },
}, minor_versions[] = {
	{ "0", NFS_MINOR_0 }, { "1", NFS_MINOR_1 }, { "2", NFS_MINOR_2 }, { NULL, 0 },
};
/* clang-format on */

#define NEUTRAL		  NFS_NEUTRAL
#define ANY		  .type = NFS_ANY
#define TEXT		  .type = NFS_TEXT
#define BOOL		  .type = NFS_BOOL
#define FSID		  .type = NFS_FSID
#define CLIENTS		  .type = NFS_CLIENTS
#define NUMBER(low, high) .type = NFS_NUMBER, .min = (low), .max = (high)
#define ONE_OF(table)	  .type = NFS_ONE_OF, .keywords = (table)
#define LIST_OF(table)	  .type = NFS_LIST_OF, .keywords = (table)

static const struct nfs_setting settings[] = {
#define SETTING(in, word, version, ...)                                                            \
	{ .blocks = (in), .name = (word), .since = (version), __VA_ARGS__ },
#include "settings.def"
#undef SETTING
};

const struct nfs_setting nfs_core_protocols = { .name = "Protocols", LIST_OF(core_protocols) };
const struct nfs_setting nfs_minor_versions = { .name = "Minor_Versions", LIST_OF(minor_versions) };

const struct nfs_override nfs_overrides[] = {
#define OVERRIDE(in, name, since, how, value, effect, reason)                                      \
	{ in, name, since, NFS_##how, value, effect, reason },
#include "overrides.def"
#undef OVERRIDE
	{ .name = NULL }
};

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum nfs_block nfs_block_kind(const struct nfs_node *node, enum nfs_block outer,
			      unsigned int version)
{
	for (size_t i = 0; i < COUNT(blocks); i++)
		if (blocks[i].outer == outer && version >= blocks[i].since &&
		    nfs_is_block(node, blocks[i].name))
			return (enum nfs_block)blocks[i].kind;
	for (size_t i = 0; i < COUNT(other_blocks) && outer == NFS_BLOCK_ROOT; i++)
		if (nfs_is_block(node, other_blocks[i]))
			return NFS_BLOCK_OTHER;
	return outer == NFS_BLOCK_OTHER ? NFS_BLOCK_OTHER : NFS_BLOCK_UNKNOWN;
}

const char *nfs_block_name(enum nfs_block kind)
{
	for (size_t i = 0; i < COUNT(blocks); i++)
		if (blocks[i].kind == kind)
			return blocks[i].name;
	return "CLIENT";
}

const struct nfs_setting *nfs_setting_find(enum nfs_block kind, struct nfs_text name,
					   unsigned int version)
{
	for (const struct nfs_setting *s = settings; s < settings + COUNT(settings); s++)
		if ((s->blocks & kind) != 0 && version >= s->since && nfs_text_is(name, s->name))
			return s;
	return NULL;
}

const struct nfs_override *nfs_override_find(enum nfs_block kind, struct nfs_text name)
{
	for (const struct nfs_override *o = nfs_overrides; o->name != NULL; o++)
		if ((o->blocks & kind) != 0 && nfs_text_is(name, o->name))
			return o;
	return NULL;
}

static enum nfs_reading keywords_read(const struct nfs_keyword *table, struct nfs_text values,
				      unsigned int version, uint64_t *bits)
{
	for (struct nfs_value value; nfs_value_take(&values, &value);) {
		char *word = nfs_value_text(value, version);
		const struct nfs_keyword *k = table;

		while (k->word != NULL && strcasecmp(k->word, word) != 0)
			k++;
		free(word);
		if (k->word == NULL || (table == transports && k->bits == NFS_RDMA && version <= 6))
			return NFS_READING_UNKNOWN;
		*bits |= k->bits;
	}
	return NFS_READING_GOOD;
}

enum nfs_reading nfs_setting_read(const struct nfs_setting *setting, const struct nfs_node *node,
				  unsigned int version, uint64_t *number)
{
	const struct nfs_text values = nfs_values(node, version);
	struct nfs_text rest = values;
	struct nfs_value value, more;
	bool is_good = true;

	*number = 0;
	if (node->is_block)
		return node->first != NULL ? NFS_READING_INVALID : NFS_READING_EMPTY;
	if (!nfs_value_take(&rest, &value))
		return NFS_READING_EMPTY;
	if (setting->type == NFS_ANY || setting->type == NFS_CLIENTS)
		return NFS_READING_GOOD;
	if (setting->type != NFS_LIST_OF && nfs_value_take(&rest, &more))
		return NFS_READING_INVALID;
	if (setting->keywords != NULL)
		return keywords_read(setting->keywords, values, version, number);
	if (setting->type == NFS_BOOL) {
		*number = value.kind == NFS_WORD_TRUE;
		is_good = value.kind == NFS_WORD_TRUE || value.kind == NFS_WORD_FALSE;
	} else if (setting->type == NFS_NUMBER) {
		is_good = nfs_value_number(value, setting->min, setting->max, number);
	} else if (setting->type == NFS_FSID) {
		is_good = value.kind == NFS_WORD_FSID;
	}
	return is_good ? NFS_READING_GOOD : NFS_READING_INVALID;
}
