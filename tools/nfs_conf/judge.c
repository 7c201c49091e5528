/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge.c: holds each block and setting against the tables (judge.h) */
#include "config.h"
#include "judge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define ABOUT_ACCESS                                                                               \
	(NFS_BLOCK_ROOT | NFS_BLOCK_DEFAULTS | NFS_BLOCK_EXPORT | NFS_BLOCK_CLIENT |               \
	 NFS_BLOCK_PSEUDO | NFS_BLOCK_PSEUDO_CLIENT)
/* No block has more settings in the tables */
#define SEEN_MAX 128

struct seen {
	const struct nfs_setting *list[SEEN_MAX];
	size_t n;
};

void nfs_judge_note(const struct nfs_judge *j, enum nfs_note note, unsigned int line,
		    const char *format, ...)
{
	char text[NFS_NOTE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	j->note(j->arg, note, line, text);
}

/* Returns whether it is new */
static bool seen_add(struct seen *seen, const struct nfs_setting *setting)
{
	for (size_t i = 0; i < seen->n; i++)
		if (seen->list[i] == setting)
			return false;
	if (seen->n < SEEN_MAX)
		seen->list[seen->n++] = setting;
	return true;
}

static void unreadable_note(const struct nfs_judge *j, const struct nfs_node *node)
{
	const char *hint = "put commas between values, a semicolon after the last, and double "
			   "quotes around a text with special characters";

	if (node->is_broken)
		hint = "a semicolon is missing";
	else if (nfs_values_are_readable(node, NFS_VERSION_KNOWN))
		hint = "this Ganesha reads only prefix lengths from 1 to 99; write one address "
		       "without /128";
	nfs_judge_note(j, NFS_NOTE_ERROR, node->line, "syntax error in %.*s: %s",
		       NFS_SHOWN(node->name), hint);
}

static void keywords_note(const struct nfs_judge *j, const struct nfs_node *node,
			  const struct nfs_setting *setting)
{
	const struct nfs_keyword *const table = setting->keywords;
	char words[NFS_NOTE_SIZE / 2] = "";
	size_t len = 0;

	for (const struct nfs_keyword *k = table; k->word != NULL && len < sizeof(words); k++)
		if (k == table || k->bits != k[-1].bits)
			len += (size_t)snprintf(words + len, sizeof(words) - len, "%s%s",
						len > 0 ? ", " : "", k->word);
	nfs_judge_note(j, NFS_NOTE_ERROR, node->line,
		       "%s has a value that Ganesha %u does not take; it needs %s %s",
		       setting->name, j->c->version,
		       setting->type == NFS_ONE_OF ? "one of" : "a list of", words);
}

static void invalid_note(const struct nfs_judge *j, const struct nfs_node *node,
			 const struct nfs_setting *setting)
{
	if (setting->keywords != NULL)
		keywords_note(j, node, setting);
	else if (setting->type == NFS_NUMBER)
		nfs_judge_note(j, NFS_NOTE_ERROR, node->line,
			       "%s needs a number from %" PRId64 " to %" PRIu64 ", without quotes",
			       setting->name, setting->min, setting->max);
	else
		nfs_judge_note(j, NFS_NOTE_ERROR, node->line, "%s needs %s", setting->name,
			       setting->type == NFS_BOOL   ? "true or false, without quotes"
			       : setting->type == NFS_FSID ? "two numbers, such as 101.1"
							   : "one value");
}

static bool may_repeat(const struct nfs_setting *setting, unsigned int version)
{
	if (setting->type == NFS_CLIENTS || strcmp(setting->name, "HAProxy_Hosts") == 0)
		return true;
	return version < NFS_VERSION_STRICT && strcmp(setting->name, "Export_Id") != 0 &&
	       strcmp(setting->name, "Path") != 0 && strcmp(setting->name, "Pseudo") != 0;
}

static void setting_judge(const struct nfs_judge *j, const struct nfs_node *node,
			  const struct nfs_setting *setting, enum nfs_block kind, struct seen *seen)
{
	const struct nfs_override *o = nfs_override_find(kind, node->name);
	uint64_t number;
	const enum nfs_reading reading = nfs_setting_read(setting, node, j->c->version, &number);

	if (o == NULL && !seen_add(seen, setting)) {
		if (!may_repeat(setting, j->c->version))
			nfs_judge_note(j, NFS_NOTE_ERROR, node->line,
				       "%s is set twice in one block", setting->name);
		else if (setting->keywords != NULL)
			nfs_judge_note(j, NFS_NOTE_IGNORED, node->line,
				       "%s is set twice in one block; Ganesha %u may add the "
				       "values up, and later ones leave the export out",
				       setting->name, j->c->version);
	}
	if (reading == NFS_READING_UNKNOWN || reading == NFS_READING_INVALID)
		invalid_note(j, node, setting);
	else if (reading == NFS_READING_EMPTY)
		nfs_judge_note(j, NFS_NOTE_IGNORED, node->line, "%s has no value", setting->name);
	else if (o != NULL)
		nfs_judge_override(j, node, o);
	else
		nfs_judge_applied(j, node, kind, number);
}

static void unknown_note(const struct nfs_judge *j, const struct nfs_node *node,
			 enum nfs_block outer)
{
	const char *place =
	    outer == NFS_BLOCK_ROOT ? "the file's top level" : nfs_block_name(outer);

	NFS_EACH (inner, node) {
		if (!nfs_is_setting(inner, "Export_Id") || nfs_is_block(node, "PSEUDOFS"))
			continue;
		nfs_judge_note(
		    j, NFS_NOTE_ERROR, node->line,
		    "%.*s has an Export_Id, but only an EXPORT at the file's top level is served",
		    NFS_SHOWN(node->name));
		return;
	}
	if (j->c->version > NFS_VERSION_KNOWN)
		nfs_judge_note(
		    j, NFS_NOTE_SETTING, node->line,
		    "%.*s in %s is not checked, because Ganesha %u is newer than cotdb's tables",
		    NFS_SHOWN(node->name), place, j->c->version);
	else
		nfs_judge_note(j, (outer & ABOUT_ACCESS) != 0 ? NFS_NOTE_IGNORED : NFS_NOTE_SETTING,
			       node->line, "Ganesha %u does not know %.*s in %s, and ignores it",
			       j->c->version, NFS_SHOWN(node->name), place);
}

static void node_judge(const struct nfs_judge *j, const struct nfs_node *node, enum nfs_block outer,
		       struct seen *seen)
{
	const unsigned int version = j->c->version;
	const enum nfs_block kind = nfs_block_kind(node, outer, version);
	const struct nfs_setting *setting = nfs_setting_find(outer, node->name, version);
	const struct nfs_override *o = nfs_override_find(outer, node->name);

	if (node->is_block && node->is_broken) {
		nfs_judge_note(j, NFS_NOTE_ERROR, node->line,
			       "Ganesha skips all of this %.*s, because of a syntax error in it",
			       NFS_SHOWN(node->name));
	} else if (!node->is_block && !nfs_values_are_readable(node, version)) {
		unreadable_note(j, node);
	} else if (setting != NULL) {
		setting_judge(j, node, setting, outer, seen);
	} else if (o != NULL) {
		nfs_judge_override(j, node, o);
	} else if (kind != NFS_BLOCK_UNKNOWN) {
		nfs_judge_applied(j, node, outer, 0);
		nfs_judge_block(j, node, kind);
	} else if (outer != NFS_BLOCK_GRPC) {
		unknown_note(j, node, outer);
	}
}

void nfs_judge_block(const struct nfs_judge *j, const struct nfs_node *block, enum nfs_block kind)
{
	struct seen seen = { .n = 0 };

	NFS_EACH (node, block)
		node_judge(j, node, kind, &seen);
	if (kind == NFS_BLOCK_CLIENT || kind == NFS_BLOCK_PSEUDO_CLIENT)
		nfs_judge_clients(j, block);
}

/* Returns whether the block has any effect */
static bool repetition_judge(const struct nfs_judge *j, const struct nfs_node *node,
			     enum nfs_block kind, const struct nfs_node *counting)
{
	const bool is_merged = kind == NFS_BLOCK_DEFAULTS && j->c->version < NFS_VERSION_STRICT;

	if (node == counting)
		return true;
	nfs_judge_note(
	    j, (kind & ABOUT_ACCESS) != 0 ? NFS_NOTE_IGNORED : NFS_NOTE_SETTING, node->line,
	    "Ganesha %u %s this %s, because of the one in line %u; join them", j->c->version,
	    is_merged ? "resets a part of" : "ignores", nfs_block_name(kind), counting->line);
	return is_merged;
}

static void root_judge(const struct nfs_judge *j)
{
	const unsigned int single =
	    NFS_BLOCKS_SHARED | NFS_BLOCK_KRB5 | NFS_BLOCK_NAMES | NFS_BLOCK_PSEUDO;
	const struct nfs_node *counting[sizeof(single) * 8] = { NULL };
	struct seen seen = { .n = 0 };

	NFS_EACH (node, &j->c->syntax.root) {
		const enum nfs_block kind = nfs_block_kind(node, NFS_BLOCK_ROOT, j->c->version);
		const struct nfs_node **one = &counting[ffs((int)kind)];

		if ((kind & single) != 0 && *one == NULL)
			*one = nfs_conf_block(j->c, kind);
		if ((kind & single) == 0 || repetition_judge(j, node, kind, *one))
			node_judge(j, node, NFS_BLOCK_ROOT, &seen);
	}
}

void nfs_judge_run(const struct nfs_judge *j)
{
	const struct nfs_syntax *s = &j->c->syntax;

	if (j->c->text == NULL || s->fatal.line != 0)
		return;
	if (s->is_only_end_skipped)
		nfs_judge_note(j, NFS_NOTE_IGNORED, s->skipped.line,
			       "%s; Ganesha would ignore whatever is added after it",
			       s->skipped.what);
	else if (s->skipped.line != 0 && j->c->refusal[0] != '\0')
		return; /* the rest would be about what the error has left */
	else if (s->skipped.line != 0)
		nfs_judge_note(j, NFS_NOTE_ERROR, s->skipped.line,
			       "%s; Ganesha skips a part of the file", s->skipped.what);
	root_judge(j);
	for (size_t i = 0; i < j->exports->n; i++)
		nfs_judge_export(j, &j->exports->list[i]);
}
