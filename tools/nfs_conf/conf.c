/* SPDX-License-Identifier: GPL-3.0-or-later */
/* conf.c: reads the admin's file, and refuses it if serving it would widen access or break coherence (conf.h) */
#include "config.h"
#include "conf.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include <sys/stat.h>
#include "lib/fd.h"
#include "tools/common/text_list.h"

#define BYTE_ORDER_MARK "\xEF\xBB\xBF"

void nfs_conf_refuse(struct nfs_conf *c, unsigned int line, const char *format, ...)
{
	char cause[NFS_REFUSAL_SIZE - sizeof(" (line 4294967295 of the exports)") + 1];
	va_list args;

	if (c->refusal[0] != '\0')
		return;
	va_start(args, format);
	if (line == 0)
		(void)vsnprintf(c->refusal, sizeof(c->refusal), format, args);
	else if (vsnprintf(cause, sizeof(cause), format, args) >= 0)
		(void)snprintf(c->refusal, sizeof(c->refusal), "%s (line %u of the exports)", cause,
			       line);
	va_end(args);
	for (char *at = c->refusal; *at != '\0'; at++)
		if (iscntrl((unsigned char)*at))
			*at = '?';
}

/* Before version 5, each block begins again with Ganesha's defaults (proc_block()) */
const struct nfs_node *nfs_conf_block(const struct nfs_conf *c, enum nfs_block kind)
{
	const struct nfs_node *found = NULL;

	NFS_EACH (node, &c->syntax.root)
		if ((found == NULL || c->version < NFS_VERSION_STRICT) &&
		    nfs_block_kind(node, NFS_BLOCK_ROOT, c->version) == kind)
			found = node;
	return found;
}

bool nfs_conf_number(const struct nfs_conf *c, const struct nfs_node *block, enum nfs_block kind,
		     const char *name, uint64_t *number)
{
	const struct nfs_setting *setting =
	    nfs_setting_find(kind, (struct nfs_text){ name, strlen(name) }, c->version);
	bool is_found = false;
	uint64_t one;

	NFS_EACH (node, block) {
		if (!nfs_is_setting(node, name) ||
		    nfs_setting_read(setting, node, c->version, &one) != NFS_READING_GOOD)
			continue;
		*number = is_found && setting->keywords != NULL ? *number | one : one;
		is_found = true;
	}
	return is_found;
}

char *nfs_export_module(const struct nfs_conf *c, const struct nfs_node *export)
{
	const struct nfs_node *last = NULL;

	NFS_EACH (node, export)
		if (nfs_is_block(node, "FSAL") && node->first != NULL)
			last = node;
	return last != NULL ? nfs_block_text(last, "Name", c->version) : NULL;
}

bool nfs_export_uses(const struct nfs_conf *c, const struct nfs_node *export, const char *module)
{
	NFS_EACH (node, export) {
		char *name;
		bool is_used;

		if (!nfs_is_block(node, "FSAL"))
			continue;
		name = nfs_block_text(node, "Name", c->version);
		is_used = name != NULL && strcasecmp(name, module) == 0;
		free(name);
		if (is_used || nfs_export_uses(c, node, module))
			return true;
	}
	return false;
}

/* ---- the refusals ---- */

/* A list replaces the default, and adds to any other value (do_block_load()). Returns the last line that has set it, or 0. */
static unsigned int list_read(const struct nfs_conf *c, enum nfs_block kind, const char *name,
			      const struct nfs_setting *setting, uint64_t built_in, uint64_t *bits)
{
	const struct nfs_node *block = nfs_conf_block(c, kind);
	unsigned int line = 0;

	if (block == NULL)
		return 0;
	NFS_EACH (node, block) {
		enum nfs_reading reading;
		uint64_t more;

		if (!nfs_is_setting(node, name) ||
		    (reading = nfs_setting_read(setting, node, c->version, &more)) ==
			NFS_READING_EMPTY)
			continue;
		*bits = (*bits == built_in ? 0 : *bits) | (reading == NFS_READING_GOOD ? more : 0);
		line = node->line;
	}
	return line;
}

/* Overriding these two must not allow what the admin has excluded */
static void protocols_read(struct nfs_conf *c)
{
	const uint64_t both = NFS_V3 | NFS_V4, all = NFS_MINOR_0 | NFS_MINOR_1 | NFS_MINOR_2;
	uint64_t bits = both;
	const unsigned int old_line =
	    list_read(c, NFS_BLOCK_CORE, "NFS_Protocols", &nfs_core_protocols, both, &bits);
	unsigned int line =
	    list_read(c, NFS_BLOCK_CORE, "Protocols", &nfs_core_protocols, both, &bits);

	if ((bits & NFS_V4) == 0)
		nfs_conf_refuse(
		    c, line != 0 ? line : old_line,
		    "Protocols excludes NFS 4, or has an unknown value; only NFS 4 is served");
	c->minor_versions = all;
	line = list_read(c, NFS_BLOCK_V4, "Minor_Versions", &nfs_minor_versions, all,
			 &c->minor_versions);
	if ((c->minor_versions & (NFS_MINOR_1 | NFS_MINOR_2)) == 0)
		nfs_conf_refuse(c, line,
				"Minor_Versions excludes 1 and 2, or has an unknown value; NFS 4.0 "
				"is not served");
}

bool nfs_conf_is_blank(const struct nfs_conf *c)
{
	return c->text != NULL && c->text[strspn(c->text, " \t\r\n")] == '\0';
}

static bool has_broken_node(const struct nfs_node *block)
{
	NFS_EACH (node, block)
		if (node->is_broken || has_broken_node(node))
			return true;
	return false;
}

static bool export_is_lost(const struct nfs_conf *c, const struct nfs_node *export)
{
	char *path = nfs_block_text(export, "Path", c->version),
	     *module = nfs_export_module(c, export);
	const bool is_lost = (path == NULL || module == NULL) && has_broken_node(export);

	free(path);
	free(module);
	return is_lost;
}

/* Ganesha's recovery from a syntax error can swallow exports, which a reload would then take from their clients */
static void skipped_judge(struct nfs_conf *c)
{
	const struct nfs_syntax *s = &c->syntax;
	bool is_lost = false;
	size_t n_ids = 0;

	NFS_EACH (block, &s->root) {
		NFS_EACH (node, block)
			n_ids += nfs_is_setting(node, "Export_Id") && !node->is_broken;
		is_lost = is_lost || (nfs_is_block(block, "EXPORT") && export_is_lost(c, block));
	}
	if (is_lost || n_ids < s->n_export_ids)
		nfs_conf_refuse(c, s->skipped.line, "%s", s->skipped.what);
}

/* With Ganesha 4.3 and 6.5, the module for GlusterFS grants a lock that a client holds through another server */
static void modules_judge(struct nfs_conf *c)
{
	NFS_EACH (node, &c->syntax.root)
		if (nfs_is_block(node, "EXPORT") && nfs_export_uses(c, node, "GLUSTER"))
			nfs_conf_refuse(c, node->line,
					"the FSAL GLUSTER is not supported, because its locks do "
					"not hold between NFS instances");
}

/* Ganesha drops a block for a repeated setting. Overriding that setting would bring the block back. */
static void repetitions_judge(struct nfs_conf *c, const struct nfs_node *block, enum nfs_block kind)
{
	for (const struct nfs_override *o = nfs_overrides; o->name != NULL; o++) {
		size_t n = 0;

		if ((o->blocks & kind) == 0)
			continue;
		NFS_EACH (node, block)
			if (nfs_is_setting(node, o->name) && ++n == 2)
				nfs_conf_refuse(c, node->line, "%s is set twice in one block",
						o->name);
	}
	NFS_EACH (node, block)
		if (nfs_is_block(node, "EXPORT") || nfs_is_block(node, "CLIENT") ||
		    node == c->defaults_block)
			repetitions_judge(c, node, nfs_block_kind(node, kind, c->version));
}

/* ---- reading ---- */

static void size_refuse(struct nfs_conf *c)
{
	c->is_unread = false;
	nfs_conf_refuse(c, 0, "the file of exports is larger than %d MiB",
			NFS_CONF_MAX_BYTES >> 20);
}

void nfs_conf_parse(struct nfs_conf *c, const char *text, size_t len, unsigned int version)
{
	*c = (struct nfs_conf){ .version = version };
	if (len > NFS_CONF_MAX_BYTES)
		size_refuse(c);
	else if (memchr(text, '\0', len) != NULL)
		nfs_conf_refuse(
		    c, 0, "the file of exports is UTF-16, or has NUL bytes; save it as UTF-8");
	if (c->refusal[0] != '\0')
		return;
	c->text = allocated(strndup(text, len));
	nfs_syntax_parse(&c->syntax, c->text + (strncmp(c->text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0));
	if (c->syntax.fatal.line != 0)
		nfs_conf_refuse(c, c->syntax.fatal.line, "%s", c->syntax.fatal.what);
	if (c->syntax.skipped.line != 0)
		skipped_judge(c);
	modules_judge(c);
	protocols_read(c);
	nfs_defaults_read(c);
	if (version >= NFS_VERSION_STRICT)
		repetitions_judge(c, &c->syntax.root, NFS_BLOCK_ROOT);
}

void nfs_conf_read(struct nfs_conf *c, const char *path, unsigned int version)
{
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	char *text = NULL;
	size_t len;

	*c = (struct nfs_conf){ .version = version, .is_unread = true };
	if (fd >= 0 && fstat(fd, &st) == 0 && !S_ISREG(st.st_mode))
		nfs_conf_refuse(c, 0, "the exports are not a regular file: %s", path);
	else if (fd >= 0 && (text = fd_text(fd, &len)) != NULL)
		nfs_conf_parse(c, text, len, version);
	else if (errno == EFBIG)
		size_refuse(c);
	else if (errno == ENOENT)
		nfs_conf_refuse(c, 0, "the file of exports does not exist: %s", path);
	else
		nfs_conf_refuse(c, 0, "cannot read the exports (%s): %s", strerror(errno), path);
	if (fd >= 0)
		(void)close(fd);
	free(text);
}

void nfs_conf_free(struct nfs_conf *c)
{
	nfs_syntax_free(&c->syntax);
	free(c->text);
	c->text = NULL;
}
