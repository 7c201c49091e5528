/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * render.c: prints the configuration of one server: the admin's file with cotdb's settings in it (conf.h).
 *
 * It prints the tree, not the text, so no comment, quote or brace of the admin's can reach cotdb's settings. Each node
 * stays on its line. Whatever is added goes to the end of its block, and blocks that the file lacks follow the file.
 * Comments for the agent come last.
 */
#include "config.h"
#include "conf.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/common/text_list.h"

/* It grants nothing. It keeps Ganesha from using its list of default clients, and Ganesha 9 from hiding an export whose
 * other CLIENT blocks exclude NFS 4 (export_check_options()). */
#define NO_CLIENTS "CLIENT { Clients = *; } "

struct render {
	struct nfs_conf *c;
	const char *address, *records;
	FILE *out;
	unsigned int line;
	char *default_clients; /* the CLIENT blocks of an export that has none */
};

static void line_reach(struct render *r, unsigned int line)
{
	for (; r->line < line; r->line++)
		fputc('\n', r->out);
}

static void setting_print(struct render *r, const struct nfs_node *node)
{
	fprintf(r->out, "%.*s =%.*s; ", (int)node->name.len, node->name.p, (int)node->values.len,
		node->values.p);
	for (size_t i = 0; i < node->values.len; i++)
		r->line += node->values.p[i] == '\n';
}

/* Prints it again elsewhere, on one line */
static void copy_print(const struct nfs_node *node, FILE *out)
{
	struct nfs_text values = node->values, token;

	fprintf(out, "%.*s %c", (int)node->name.len, node->name.p, node->is_block ? '{' : '=');
	while (nfs_values_take(&values, &token))
		fprintf(out, " %.*s", (int)token.len, token.p);
	NFS_EACH (inner, node)
		if (nfs_override_find(NFS_BLOCK_CLIENT, inner->name) == NULL)
			copy_print(inner, out);
	fputs(node->is_block ? "} " : "; ", out);
}

static void overrides_print(struct render *r, enum nfs_block kind)
{
	const uint64_t minor = r->c->minor_versions;

	for (const struct nfs_override *o = nfs_overrides; o->name != NULL; o++) {
		/* Bind_Addr takes no quotes */
		const char *quote = kind == NFS_BLOCK_CORE ? "" : "\"";

		if ((o->blocks & kind) == 0 || o->how == NFS_REMOVE || r->c->version < o->since)
			continue;
		fprintf(r->out, "%s = ", o->name);
		if (o->how == NFS_SET)
			fputs(o->value, r->out);
		else if (o->how == NFS_MINOR_VERSIONS)
			fputs(!(minor & NFS_MINOR_1)  ? "2"
			      : (minor & NFS_MINOR_2) ? "1, 2"
						      : "1",
			      r->out);
		else
			fprintf(r->out, "%s%s%s", quote,
				o->how == NFS_WITH_ADDRESS ? r->address : r->records, quote);
		fputs("; ", r->out);
	}
}

static const struct nfs_default *default_protocols(const struct nfs_conf *c)
{
	return nfs_default_find(c, (struct nfs_text){ "Protocols", strlen("Protocols") });
}

/* NFS 4 stays in EXPORT_DEFAULTS. In the export itself, it would change what a missing Pseudo means (export_commit_common()). */
static bool stays_default(const struct nfs_conf *c, const struct nfs_default *d)
{
	return d == default_protocols(c) && d->is_set && (d->value & NFS_V4) != 0;
}

/* Ganesha leaves such a setting of an export unset, but would take the inherited one for a repetition */
static bool is_unknown_and_inherited(const struct nfs_conf *c, const struct nfs_node *node)
{
	const struct nfs_default *d = nfs_default_find(c, node->name);
	uint64_t unused;

	return d != NULL && d->is_set && !stays_default(c, d) && c->version <= NFS_VERSION_KNOWN &&
	       nfs_setting_read(d->setting, node, c->version, &unused) == NFS_READING_UNKNOWN;
}

/*
 * A wrong value stays, so that Ganesha drops the export as a single one would. If it does take that value, cotdb's comes
 * later and wins, or is a repetition and so an error.
 */
static bool is_left_out(const struct render *r, const struct nfs_node *node, enum nfs_block kind)
{
	const struct nfs_setting *setting = nfs_setting_find(kind, node->name, r->c->version);
	enum nfs_reading reading = NFS_READING_GOOD;
	struct nfs_text values = node->values, token;
	uint64_t unused;

	if (kind == NFS_BLOCK_EXPORT && is_unknown_and_inherited(r->c, node))
		return true;
	/* It sets nothing, but would make the inherited setting a repetition */
	if (kind == NFS_BLOCK_EXPORT && !node->is_block && !nfs_values_take(&values, &token))
		return nfs_default_find(r->c, node->name) != NULL ||
		       nfs_override_find(kind, node->name) != NULL;
	if (nfs_override_find(kind, node->name) == NULL &&
	    (kind != NFS_BLOCK_DEFAULTS || nfs_default_find(r->c, node->name) == NULL))
		return false;
	if (setting != NULL)
		reading = nfs_setting_read(setting, node, r->c->version, &unused);
	return reading == NFS_READING_GOOD ||
	       (reading == NFS_READING_EMPTY && nfs_override_find(kind, node->name) != NULL);
}

static bool has_clients(const struct nfs_node *export, unsigned int version)
{
	struct nfs_value unused;

	NFS_EACH (block, export) {
		NFS_EACH (node, block) {
			struct nfs_text values = nfs_values(node, version);

			if (nfs_is_block(block, "CLIENT") && nfs_is_setting(node, "Clients") &&
			    nfs_value_take(&values, &unused))
				return true;
		}
	}
	return false;
}

/* Whether the export is in the pseudo filesystem when it has no CLIENT of its own (export_can_be_mounted()) */
static bool is_mounted(const struct nfs_conf *c, const struct nfs_node *export)
{
	const struct nfs_default *d = default_protocols(c);
	uint64_t protocols = d->is_set ? d->value : d->built_in;

	(void)nfs_conf_number(c, export, NFS_BLOCK_EXPORT, "Protocols", &protocols);
	return (protocols & NFS_V4) != 0;
}

static void inherited_print(struct render *r, const struct nfs_node *export)
{
	const struct nfs_conf *c = r->c;
	uint64_t unused;

	for (const struct nfs_default *d = c->defaults; d < c->defaults + NFS_N_DEFAULTS; d++)
		if (d->is_set && !stays_default(c, d) &&
		    !nfs_conf_number(c, export, NFS_BLOCK_EXPORT, d->setting->name, &unused))
			nfs_default_print(d, r->out);
	/* With Ganesha 9, the Protocols of a copied CLIENT would put it there */
	if (c->version >= NFS_VERSION_STRICT && !has_clients(export, c->version))
		fputs(is_mounted(c, export) ? r->default_clients : NO_CLIENTS, r->out);
}

static void node_print(struct render *r, const struct nfs_node *node, enum nfs_block outer)
{
	const enum nfs_block kind = nfs_block_kind(node, outer, r->c->version);

	line_reach(r, node->line);
	if (!node->is_block) {
		setting_print(r, node);
		return;
	}
	/* Ganesha 15 no longer knows its other name, CacheInode */
	if (kind == NFS_BLOCK_CACHE)
		fputs("MDCACHE { ", r->out);
	else
		fprintf(r->out, "%.*s { ", (int)node->name.len, node->name.p);
	NFS_EACH (inner, node)
		if (!is_left_out(r, inner, kind))
			node_print(r, inner, kind);
	line_reach(r, node->end_line);
	if (kind == NFS_BLOCK_EXPORT)
		inherited_print(r, node);
	if (kind == NFS_BLOCK_DEFAULTS && stays_default(r->c, default_protocols(r->c)))
		fputs("Protocols = 4; ", r->out);
	overrides_print(r, kind);
	fputs("} ", r->out);
}

/*
 * Ganesha's list of default clients gets back at each reload what it had two reloads before (export_defaults_commit()). So
 * no export depends on it.
 */
static char *default_clients_make(const struct nfs_conf *c)
{
	char *text = NULL;
	size_t len;
	FILE *out = text_stream_open(&text, &len);

	if (c->defaults_block != NULL && has_clients(c->defaults_block, c->version))
		NFS_EACH (node, c->defaults_block)
			if (nfs_is_block(node, "CLIENT"))
				copy_print(node, out);
	fputs(NO_CLIENTS, out);
	text_stream_close(out);
	return text;
}

static bool is_too_large(const struct render *r)
{
	return ftell(r->out) > NFS_RENDERED_MAX_BYTES;
}

static void blocks_print(struct render *r)
{
	static const enum nfs_block shared[] = { NFS_BLOCK_CORE, NFS_BLOCK_V4, NFS_BLOCK_CACHE,
						 NFS_BLOCK_DEFAULTS, NFS_BLOCK_GRPC };
	enum { N = sizeof(shared) / sizeof(shared[0]) };
	const struct nfs_node *counting[N];

	for (size_t i = 0; i < N; i++)
		counting[i] = nfs_conf_block(r->c, shared[i]);
	NFS_EACH (node, &r->c->syntax.root) {
		bool is_wanted =
		    (nfs_block_kind(node, NFS_BLOCK_ROOT, r->c->version) & NFS_BLOCKS_SHARED) == 0;

		for (size_t i = 0; i < N; i++)
			is_wanted = is_wanted || node == counting[i];
		if (is_wanted && !is_too_large(r))
			node_print(r, node, NFS_BLOCK_ROOT);
	}
	for (size_t i = 0; i < N; i++) {
		const char *name = nfs_block_name(shared[i]);
		const struct nfs_node added = { .name = { name, strlen(name) },
						.line = r->line + 1,
						.is_block = true };

		if (counting[i] == NULL &&
		    nfs_block_kind(&added, NFS_BLOCK_ROOT, r->c->version) == shared[i])
			node_print(r, &added, NFS_BLOCK_ROOT);
	}
}

static void comments_print(struct render *r)
{
	uint8_t is_printed[(UINT16_MAX + 1) / 8] = { 0 };
	bool has_ceph = false;
	uint64_t id;

	fputs(NFS_END_COMMENT, r->out);
	NFS_EACH (node, &r->c->syntax.root) {
		if (!nfs_is_block(node, "EXPORT"))
			continue;
		has_ceph = has_ceph || nfs_export_uses(r->c, node, "CEPH");
		if (!nfs_conf_number(r->c, node, NFS_BLOCK_EXPORT, "Export_Id", &id))
			continue;
		if ((is_printed[id / 8] & (1 << id % 8)) == 0)
			fprintf(r->out, "#cotdb export %" PRIu64 "\n", id);
		is_printed[id / 8] |= (uint8_t)(1 << id % 8);
	}
	if (has_ceph)
		fputs("#cotdb module ceph\n", r->out);
}

char *nfs_conf_render(struct nfs_conf *c, const char *address, const char *records)
{
	struct render r = { .c = c, .address = address, .records = records, .line = 1 };
	char *text = NULL;
	size_t len;

	if (c->refusal[0] != '\0')
		return NULL;
	r.out = text_stream_open(&text, &len);
	r.default_clients = default_clients_make(c);
	blocks_print(&r);
	comments_print(&r);
	if (is_too_large(&r))
		nfs_conf_refuse(c, 0,
				"the exports are larger than %d MiB once each has the defaults and "
				"their clients",
				NFS_RENDERED_MAX_BYTES >> 20);
	text_stream_close(r.out);
	free(r.default_clients);
	if (c->refusal[0] == '\0')
		return text;
	free(text);
	return NULL;
}
