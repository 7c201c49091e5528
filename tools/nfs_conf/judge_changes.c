/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_changes.c: where the servers differ from a single Ganesha, or from those of cotdb 0.6.0, and what that does to
 * access (judge.h). That release put its own blocks first, so a Ganesha that takes only the first ignored the admin's.
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define OPENS  "opens access"
#define CLOSES "closes access"
#define EITHER "may open or close access"

#define BLOCKS_OF_0_6 (NFS_BLOCK_CORE | NFS_BLOCK_V4 | NFS_BLOCK_CACHE | NFS_BLOCK_DEFAULTS)

/* Besides what exports inherit */
static const struct {
	const char *name, *effect;
} effects[] = {
	{ "CLIENT", "opens or closes access for its clients, as it says" },
	{ "Interface_Name", CLOSES },
	{ "XprtSec", CLOSES },
	{ "Max_Client_Ids", CLOSES },
	{ "Enable_Connection_Manager", CLOSES },
	{ "enable_rpc_cred_fallback", OPENS },
	{ "HAProxy_Hosts", EITHER },
	{ "HA_Proxy_Protocol", EITHER },
	{ "Manage_Gids_Expiration", EITHER },
	{ "DomainName", EITHER },
	{ "IdmapConf", EITHER },
	{ "UseGetpwnam", EITHER },
};

static const char *inherited_effect(const struct nfs_default *d, uint64_t value)
{
	const char *name = d->setting->name;
	const bool has_more = (value & ~d->built_in) != 0, has_less = (d->built_in & ~value) != 0;

	if (strcmp(name, "Squash") == 0)
		return (value & NFS_SQUASH_ALL) != 0
			   ? "closes access beyond that of the anonymous user"
		       : has_less ? OPENS " for root"
				  : NFS_NEUTRAL;
	if (strcmp(name, "SecType") == 0)
		return has_less && has_more ? CLOSES
			   " for the other types, and opens it with Kerberos"
		       : has_less ? CLOSES " for the other types"
				  : OPENS " with Kerberos";
	if (strcmp(name, "Protocols") == 0)
		return (value & NFS_V4) != 0 ? NFS_NEUTRAL : CLOSES;
	if (strcmp(name, "Transports") == 0)
		return (value & NFS_TCP) != 0 ? NFS_NEUTRAL : CLOSES;
	if (strcmp(name, "Access_Type") == 0)
		return OPENS " for all clients that no CLIENT restricts";
	if (strcmp(name, "PrivilegedPort") == 0)
		return CLOSES " from ports above 1023";
	return strcmp(name, "NFS_Commit") == 0 ? NFS_NEUTRAL : EITHER;
}

static void applied_note(const struct nfs_judge *j, const struct nfs_node *node,
			 enum nfs_block kind, const char *effect)
{
	if ((kind & BLOCKS_OF_0_6) != 0 && j->c->version >= NFS_VERSION_STRICT)
		nfs_judge_note(j, NFS_NOTE_SETTING, node->line,
			       "%.*s in %s applies, but cotdb 0.6.0 ignored it; that %s",
			       NFS_SHOWN(node->name), nfs_block_name(kind), effect);
}

void nfs_judge_applied(const struct nfs_judge *j, const struct nfs_node *node, enum nfs_block kind,
		       uint64_t number)
{
	const struct nfs_default *d = nfs_default_find(j->c, node->name);
	const char *effect = NFS_NEUTRAL;

	if (nfs_is_setting(node, "Protocols") && (number & ~(uint64_t)NFS_V4) != 0)
		nfs_judge_note(j, NFS_NOTE_SETTING, node->line,
			       "Protocols is overridden, because only NFS 4 is served; that closes "
			       "access for %s",
			       (number & NFS_V4) != 0 ? "the others" : "all these clients");
	for (size_t i = 0; i < sizeof(effects) / sizeof(effects[0]); i++)
		if (nfs_text_is(node->name, effects[i].name))
			effect = effects[i].effect;
	if (d == NULL)
		applied_note(j, node, kind, effect);
	else if (number != d->built_in && !(nfs_is_setting(node, "Protocols") && (number & NFS_V4)))
		applied_note(j, node, kind, inherited_effect(d, number));
}

static bool value_is(const struct nfs_node *node, const char *ours, unsigned int version)
{
	struct nfs_value value;
	char *text;
	bool is_same;

	if (!nfs_value_single(node, version, &value))
		return false;
	if (value.kind == NFS_WORD_TRUE || value.kind == NFS_WORD_FALSE)
		return strcmp(ours, value.kind == NFS_WORD_TRUE ? "true" : "false") == 0;
	text = nfs_value_text(value, version);
	is_same = value.sign == 0 && strcasecmp(text, ours) == 0;
	free(text);
	return is_same;
}

void nfs_judge_override(const struct nfs_judge *j, const struct nfs_node *node,
			const struct nfs_override *o)
{
	const unsigned int version = j->c->version;
	bool is_same = value_is(node, o->value, version);
	uint64_t bits;

	if (o->how == NFS_MINOR_VERSIONS) {
		(void)nfs_setting_read(&nfs_minor_versions, node, version, &bits);
		is_same = (bits & NFS_MINOR_0) == 0;
		if ((bits & NFS_MINOR_1) == 0 || (bits & NFS_MINOR_2) == 0)
			applied_note(j, node, NFS_BLOCK_V4, CLOSES " for the other versions");
	} else if (strstr(o->name, "Protocols") != NULL) {
		(void)nfs_setting_read(&nfs_core_protocols, node, version, &bits);
		is_same = (bits & ~(uint64_t)NFS_V4) == 0;
	}
	if (!is_same)
		nfs_judge_note(j, NFS_NOTE_SETTING, node->line,
			       "%s is overridden%s%s, because %s; that %s", o->name,
			       o->value[0] != '\0' ? " with " : "", o->value, o->reason, o->effect);
}
