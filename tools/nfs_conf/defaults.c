/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * defaults.c: what exports inherit from EXPORT_DEFAULTS on a Ganesha that has just started (conf.h).
 *
 * Ganesha reads each such block, and each reload, on top of the values that it already has, and first adds its built-in
 * bits to them (do_block_init()). So a reload turns SecType = krb5p into none, sys, krb5p, and cannot turn RW into RO. An
 * EXPORT is read afresh, and so render.c writes these values into each export instead.
 */
#include "config.h"
#include "conf.h"

#include <inttypes.h>
#include <string.h>
#include "judge.h"

#define NOBODY ((uint64_t)-2)

static const struct {
	const char *name;
	uint64_t built_in;
} inherited[NFS_N_DEFAULTS] = {
	{ "Access_Type", 0 },
	{ "SecType", NFS_SEC_NONE | NFS_SEC_SYS },
	{ "Transports", NFS_UDP | NFS_TCP },
	{ "Protocols", NFS_V3 | NFS_V4 },
	{ "Squash", NFS_SQUASH_ROOT },
	{ "Anonymous_Uid", NOBODY },
	{ "Anonymous_Gid", NOBODY },
	{ "PrivilegedPort", false },
	{ "Manage_Gids", false },
	{ "NFS_Commit", false },
};

const struct nfs_default *nfs_default_find(const struct nfs_conf *c, struct nfs_text name)
{
	for (size_t i = 0; i < NFS_N_DEFAULTS; i++)
		if (nfs_text_is(name, inherited[i].name))
			return &c->defaults[i];
	return NULL;
}

/* false: Ganesha would drop the block for it */
static bool default_read(struct nfs_default *d, const struct nfs_node *node, unsigned int version)
{
	uint64_t value;
	const enum nfs_reading reading = nfs_setting_read(d->setting, node, version, &value);

	if (reading == NFS_READING_UNKNOWN && d->is_set && d->value == d->built_in)
		return false; /* it would leave a list without any value */
	if (reading != NFS_READING_GOOD)
		return reading != NFS_READING_INVALID;
	if (d->setting->keywords != NULL && d->value != d->built_in)
		value |= d->value;
	d->value = value;
	d->is_set = true;
	return true;
}

static void error_flag(void *has_error, enum nfs_note note, unsigned int line, const char *text)
{
	(void)line;
	(void)text;
	*(bool *)has_error |= note == NFS_NOTE_ERROR;
}

/* A Ganesha that is newer than the tables may take what they do not */
static bool client_is_good(const struct nfs_conf *c, const struct nfs_node *client)
{
	bool has_error = false;

	nfs_judge_block(&(struct nfs_judge){ .c = c, .note = error_flag, .arg = &has_error },
			client, NFS_BLOCK_CLIENT);
	return !has_error || c->version > NFS_VERSION_KNOWN;
}

/* Returns the first setting for which Ganesha would drop the block, or NULL */
static const struct nfs_node *block_read(struct nfs_conf *c, const struct nfs_node *block)
{
	bool is_seen[NFS_N_DEFAULTS] = { false };
	const struct nfs_node *wrong = NULL;

	for (struct nfs_default *d = c->defaults; d < c->defaults + NFS_N_DEFAULTS; d++)
		d->value = d->built_in | (d->setting->keywords != NULL ? d->value : 0);
	NFS_EACH (node, block) {
		const struct nfs_setting *setting =
		    nfs_setting_find(NFS_BLOCK_DEFAULTS, node->name, c->version);
		const struct nfs_default *d = nfs_default_find(c, node->name);
		uint64_t unused;
		bool is_good;

		if (d != NULL) {
			const size_t i = (size_t)(d - c->defaults);

			is_good = default_read(&c->defaults[i], node, c->version) &&
				  (!is_seen[i] || c->version < NFS_VERSION_STRICT);
			is_seen[i] = true;
		} else if (nfs_block_kind(node, NFS_BLOCK_DEFAULTS, c->version) ==
			   NFS_BLOCK_CLIENT) {
			is_good = client_is_good(c, node);
		} else {
			is_good = setting == NULL ||
				  nfs_setting_read(setting, node, c->version, &unused) !=
				      NFS_READING_INVALID;
		}
		if (!is_good && wrong == NULL)
			wrong = node;
	}
	return wrong;
}

/* A single Ganesha would serve without the block's restrictions */
void nfs_defaults_read(struct nfs_conf *c)
{
	for (size_t i = 0; i < NFS_N_DEFAULTS; i++) {
		const struct nfs_text name = { inherited[i].name, strlen(inherited[i].name) };

		c->defaults[i] = (struct nfs_default){ .setting = nfs_setting_find(
							   NFS_BLOCK_DEFAULTS, name, c->version),
						       .built_in = inherited[i].built_in };
	}
	c->defaults_block = nfs_conf_block(c, NFS_BLOCK_DEFAULTS);
	NFS_EACH (block, &c->syntax.root) {
		const struct nfs_node *wrong;

		if (!nfs_is_block(block, "EXPORT_DEFAULTS") ||
		    (c->version >= NFS_VERSION_STRICT && block != c->defaults_block))
			continue;
		if ((wrong = block_read(c, block)) != NULL)
			nfs_conf_refuse(
			    c, wrong->line,
			    "%.*s is invalid or repeated, so Ganesha would drop EXPORT_DEFAULTS",
			    NFS_SHOWN(wrong->name));
	}
}

/* Ganesha 4 adds a repeated keyword to the earlier one, and may so arrive at bits that have no keyword of their own */
static void keywords_print(const struct nfs_setting *setting, uint64_t bits, FILE *out)
{
	uint64_t left = bits;

	for (const struct nfs_keyword *k = setting->keywords; k->word != NULL; k++) {
		if ((k->bits & ~bits) != 0 || ((k->bits & left) == 0 && bits != 0))
			continue;
		if (left != bits && setting->type == NFS_ONE_OF)
			fprintf(out, "; %s = ", setting->name);
		else if (left != bits)
			fputs(", ", out);
		fputs(k->word, out);
		if ((left &= ~k->bits) == 0)
			return;
	}
}

void nfs_default_print(const struct nfs_default *d, FILE *out)
{
	fprintf(out, "%s = ", d->setting->name);
	if (d->setting->keywords != NULL)
		keywords_print(d->setting, d->value, out);
	else if (d->setting->type == NFS_BOOL)
		fputs(d->value != 0 ? "true" : "false", out);
	else
		fprintf(out, "%" PRId64, (int64_t)d->value);
	fputs("; ", out);
}
