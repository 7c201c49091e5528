/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_exports.c: why Ganesha leaves out an export (export_commit_common()) or a client (add_client()); see judge.h */
#include "config.h"
#include "judge.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/common/text_list.h"

#define HOST_NAME_LEN_MAX 64
/* From this version on, a client that one block names twice is an error */
#define VERSION_WITHOUT_TWINS 9

static bool address_is_in_range(const char *text)
{
	const char *slash = strchr(text, '/');
	const bool is_v6 = strchr(text, ':') != NULL;

	for (const char *at = text; !is_v6 && at != NULL; at = strchr(at + 1, '.'))
		if (strtoul(at + (*at == '.'), NULL, 10) > UINT8_MAX)
			return false;
	return slash == NULL || strtoul(slash + 1, NULL, 10) <= (is_v6 ? 128U : 32U);
}

/* NULL: Ganesha takes it */
static const char *client_fault(struct nfs_value client, const char *text, unsigned int version)
{
	switch (client.kind) {
	case NFS_WORD_ANY_CLIENT:
	case NFS_WORD_NAME:
		return NULL;
	case NFS_WORD_NETGROUP:
	case NFS_WORD_PATTERN:
		return client.text.len > HOST_NAME_LEN_MAX ? "is longer than 64 characters" : NULL;
	case NFS_WORD_ADDRESS:
		if (version <= 6 && strcmp(strchrnul(text, '/'), "/0") == 0)
			return "has a prefix length that this Ganesha does not take; "
			       "write * instead";
		return address_is_in_range(text) ? NULL : "has a number that is out of range";
	case NFS_WORD_QUOTED:
		return "must not be in quotes";
	default:
		return "is no address, network with a prefix length, host name, "
		       "pattern or netgroup";
	}
}

static int text_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void client_judge(const struct nfs_judge *j, unsigned int line, struct nfs_value client,
			 void **seen)
{
	char *text = nfs_value_text(client, j->c->version),
	     **found = allocated(tsearch(text, seen, text_compare));
	const char *fault = client_fault(client, text, j->c->version);

	if (*found != text && j->c->version >= VERSION_WITHOUT_TWINS &&
	    client.kind != NFS_WORD_NAME)
		fault = "is named twice in one CLIENT";
	if (fault != NULL)
		nfs_judge_note(j, NFS_NOTE_ERROR, line, "the client %.60s %s", text, fault);
	if (*found != text)
		free(text);
}

void nfs_judge_clients(const struct nfs_judge *j, const struct nfs_node *block)
{
	bool is_explained = block->first == NULL;
	void *seen = NULL;

	NFS_EACH (node, block) {
		struct nfs_text values = nfs_values(node, j->c->version);

		if (!nfs_is_setting(node, "Clients"))
			continue;
		is_explained = is_explained || !nfs_values_are_readable(node, j->c->version);
		for (struct nfs_value client; nfs_value_take(&values, &client);)
			client_judge(j, node->line, client, &seen);
	}
	if (seen == NULL && !is_explained)
		nfs_judge_note(j, NFS_NOTE_ERROR, block->line, "this CLIENT has no Clients");
	tdestroy(seen, free);
}

static bool module_is_known(const char *name)
{
	static const char *const modules[] = { "VFS",	   "XFS",   "CEPH",	"GLUSTER",
					       "GPFS",	   "KVSFS", "LIZARDFS", "LUSTRE",
					       "MEM",	   "NULL",  "PSEUDO",	"PROXY_V3",
					       "PROXY_V4", "RGW",   "SAUNAFS" };

	for (size_t i = 0; i < sizeof(modules) / sizeof(modules[0]); i++)
		if (strcasecmp(name, modules[i]) == 0)
			return true;
	return false;
}

static const char *export_fault(const struct nfs_conf *c, const struct nfs_export *x)
{
	size_t n_modules = 0, n_names = 0;
	uint64_t protocols;

	NFS_EACH (node, x->node) {
		n_modules += nfs_is_block(node, "FSAL");
		NFS_EACH (inner, node)
			n_names += nfs_is_block(node, "FSAL") && nfs_is_setting(inner, "Name");
	}
	if (x->id < 0)
		return "has no valid Export_Id";
	if (x->path == NULL)
		return "has no Path";
	if (x->pseudo == NULL)
		return "has no Pseudo, so no client of NFS 4 can reach it";
	if ((x->path[0] == '\'' || x->pseudo[0] == '\'') && c->version == 6)
		return "has a path in single quotes, which Ganesha 6 takes for a part of it; use "
		       "double quotes";
	if (x->pseudo[0] != '/')
		return "has a Pseudo that does not begin with /";
	if (x->module == NULL)
		return "has no FSAL with a Name";
	if (n_modules > 1)
		return "has more than one FSAL";
	if (n_names > 1 && c->version >= NFS_VERSION_STRICT)
		return "has an FSAL with more than one Name";
	if (!module_is_known(x->module) && c->version <= NFS_VERSION_KNOWN)
		return "has an FSAL whose Name is none of Ganesha's";
	if (x->path[0] != '/' && (!strcasecmp(x->module, "VFS") || !strcasecmp(x->module, "XFS")))
		return "has a Path that does not begin with /";
	if (x->id == 0 &&
	    (x->pseudo[1] != '\0' ||
	     !nfs_conf_number(c, x->node, NFS_BLOCK_EXPORT, "Protocols", &protocols) ||
	     (protocols & NFS_V4) == 0))
		return "has Export_Id = 0, which needs Pseudo = / and Protocols = 4";
	return NULL;
}

static void twin_note(const struct nfs_judge *j, const struct nfs_export *x,
		      const struct nfs_export *earlier, const char *name)
{
	if (earlier != NULL)
		nfs_judge_note(j, NFS_NOTE_ERROR, x->node->line,
			       "this EXPORT has the same %s as the one in line %u", name,
			       earlier->node->line);
}

void nfs_judge_export(const struct nfs_judge *j, const struct nfs_export *x)
{
	const char *fault = x->node->is_broken ? NULL : export_fault(j->c, x);

	if (fault != NULL)
		nfs_judge_note(j, NFS_NOTE_ERROR, x->node->line, "this EXPORT %s", fault);
	twin_note(j, x, x->same_id, "Export_Id");
	twin_note(j, x, x->same_pseudo, "Pseudo");
	twin_note(j, x, x->same_tag, "Tag");
}
