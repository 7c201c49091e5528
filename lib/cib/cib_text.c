/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_text.c: parses a file or a text as a CIB. If it is none, the error says what it is instead, and which command
 * gives the right file.
 *
 * The text may come from anywhere, so it is parsed with nothing that reaches outside of it: a
 * document type declaration stops the parser at once (no entities, no external subset), the network
 * is off, size and depth are limited, also after decompression.
 */
#include "config.h"
#include "cib_private.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <bzlib.h>
#include <libxml/parser.h>

#define GET_IT "'cibadmin --query >FILE' writes the whole CIB"

/* Whether the element is a section of a CIB, as `cibadmin --query --scope` prints it */
static bool is_section(const char *name)
{
	static const char *const sections[] = {
		"crm_config",  "nodes",	 "resources", "constraints", "rsc_defaults",
		"op_defaults", "alerts", "tags",      "acls",	     "fencing-topology",
		"status",      "clone",	 "group",     "primitive",   "cluster_property_set",
	};

	for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
		if (strcmp(name, sections[i]) == 0)
			return true;
	}
	return false;
}

/* Takes doc */
static int cib_of_doc(xmlDoc *doc, struct cib **cib, char *error, size_t error_size)
{
	const xmlNode *root = xmlDocGetRootElement(doc);
	struct cib *c = calloc(1, sizeof(*c));
	int code = -ENOMEM;

	if (c == NULL) {
		xmlFreeDoc(doc);
	} else {
		c->doc = doc;
		code = cib_fill(c);
	}
	if (code == 0) {
		*cib = c;
		return 0;
	}
	if (code == -ENOMEM)
		(void)snprintf(error, error_size, "out of memory");
	else if (code == -E2BIG)
		(void)snprintf(error, error_size,
			       "the CIB's id-ref references expand to too many settings");
	else if (root != NULL && is_section((const char *)root->name))
		(void)snprintf(error, error_size,
			       "this is only the section <%s> of a CIB: " GET_IT
			       ", without --scope",
			       (const char *)root->name);
	else
		(void)snprintf(
		    error, error_size,
		    "this is XML, but not a CIB (no <cib> with a <configuration>): " GET_IT);
	cib_free(c);
	return code;
}

/* Stops the parser at the start of a document type declaration */
static void refuse_dtd(void *arg, const xmlChar *name, const xmlChar *external,
		       const xmlChar *system)
{
	xmlParserCtxt *parser = arg;

	(void)name;
	(void)external;
	(void)system;
	parser->_private = parser;
	xmlStopParser(parser);
}

/* Recognizes the output of `crm configure show` or `pcs config` by a keyword at the start of a line. Returns the
 * tool's name, or NULL. */
static const char *tool_of(const char *text, size_t len)
{
	static const struct {
		const char *word, *tool;
	} words[] = {
		{ "node ", "crmsh" },	  { "primitive ", "crmsh" }, { "clone ", "crmsh" },
		{ "group ", "crmsh" },	  { "order ", "crmsh" },     { "colocation ", "crmsh" },
		{ "property ", "crmsh" }, { "location ", "crmsh" },  { "Cluster Name:", "pcs" },
		{ "Resources:", "pcs" },  { "pcs ", "pcs" },
	};

	for (const char *at = text, *end = text + len; at < end;) {
		const char *next = memchr(at, '\n', (size_t)(end - at));

		for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
			size_t n = strlen(words[i].word);

			if ((size_t)(end - at) >= n && memcmp(at, words[i].word, n) == 0)
				return words[i].tool;
		}
		at = next != NULL ? next + 1 : end;
	}
	return NULL;
}

static void explain_no_xml(const char *text, size_t len, const xmlError *e, char *error,
			   size_t error_size)
{
	const char *tool, *at = text;

	while (at < text + len && isspace((unsigned char)*at))
		at++;
	tool = at < text + len && *at != '<' ? tool_of(at, (size_t)(text + len - at)) : NULL;
	if (tool != NULL)
		(void)snprintf(error, error_size, "this is not XML, but output of %s: " GET_IT,
			       tool);
	else if (at == text + len)
		(void)snprintf(error, error_size, "this is not XML: it is empty; " GET_IT);
	else
		(void)snprintf(error, error_size, "this is not XML: line %d: %.*s; " GET_IT,
			       e != NULL ? e->line : 0,
			       e != NULL && e->message != NULL ? (int)strcspn(e->message, "\n") : 0,
			       e != NULL && e->message != NULL ? e->message : "");
}

int cib_of_text(const char *text, size_t len, struct cib **cib, char *error, size_t error_size)
{
	xmlParserCtxt *parser;
	xmlDoc *doc;
	int code = -EBADMSG;

	if (len > CIB_MAX_BYTES) {
		(void)snprintf(error, error_size, "the CIB is larger than %u MiB",
			       CIB_MAX_BYTES >> 20);
		return -EFBIG;
	}
	parser = xmlNewParserCtxt();
	if (parser == NULL) {
		(void)snprintf(error, error_size, "out of memory");
		return -ENOMEM;
	}
	parser->sax->internalSubset = refuse_dtd;
	doc = xmlCtxtReadMemory(parser, text, (int)len, "cib", NULL,
				XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING |
				    XML_PARSE_NOCDATA);
	if (parser->_private != NULL) {
		(void)snprintf(error, error_size,
			       "a document type declaration (DOCTYPE) is not allowed in a CIB");
		xmlFreeDoc(doc);
	} else if (doc == NULL) {
		explain_no_xml(text, len, xmlCtxtGetLastError(parser), error, error_size);
	} else {
		code = cib_of_doc(doc, cib, error, error_size);
	}
	xmlFreeParserCtxt(parser);
	return code;
}

int cib_of_tree(const xmlNode *tree, struct cib **cib, char *error, size_t error_size)
{
	xmlDoc *doc = xmlNewDoc((const xmlChar *)"1.0");
	xmlNode *copy = doc != NULL ? xmlDocCopyNode((xmlNode *)(uintptr_t)tree, doc, 1) : NULL;

	if (copy == NULL) {
		xmlFreeDoc(doc);
		(void)snprintf(error, error_size, "out of memory");
		return -ENOMEM;
	}
	(void)xmlDocSetRootElement(doc, copy);
	return cib_of_doc(doc, cib, error, error_size);
}

/* ---- files ---- */

struct bytes {
	char *data;
	size_t len, size;
};

/* Enlarges the buffer if it is full; fails beyond CIB_MAX_BYTES */
static int bytes_grow(struct bytes *b)
{
	char *grown;

	if (b->len < b->size)
		return 0;
	if (b->size > CIB_MAX_BYTES)
		return -EFBIG;
	grown = realloc(b->data, b->size * 2 + 65536);
	if (grown == NULL)
		return -ENOMEM;
	b->data = grown;
	b->size = b->size * 2 + 65536;
	return 0;
}

static int bytes_read(int fd, struct bytes *b)
{
	for (;;) {
		int error = bytes_grow(b);
		ssize_t n;

		if (error != 0)
			return error;
		n = read(fd, b->data + b->len, b->size - b->len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? -errno : 0;
		b->len += (size_t)n;
	}
}

/* Replaces *b by its decompressed bytes. Concatenated streams are joined, as by bunzip2. */
static int bytes_unpack(struct bytes *b)
{
	struct bytes out = { .data = NULL };
	bz_stream z = { .next_in = b->data, .avail_in = (unsigned int)b->len };
	int error = 0, result = BZ_STREAM_END;

	while (error == 0 && (result == BZ_OK || (result == BZ_STREAM_END && z.avail_in > 0))) {
		if (result == BZ_STREAM_END && BZ2_bzDecompressInit(&z, 0, 0) != BZ_OK) {
			error = -ENOMEM;
			break;
		}
		do {
			unsigned int before = z.avail_in;

			error = bytes_grow(&out);
			if (error != 0)
				break;
			z.next_out = out.data + out.len;
			z.avail_out = (unsigned int)(out.size - out.len);
			result = BZ2_bzDecompress(&z);
			/* The input is truncated */
			if (result == BZ_OK && before == 0 &&
			    z.avail_out == (unsigned int)(out.size - out.len))
				result = BZ_UNEXPECTED_EOF;
			out.len = out.size - z.avail_out;
		} while (result == BZ_OK);
		(void)BZ2_bzDecompressEnd(&z);
		if (error == 0 && result != BZ_STREAM_END)
			error = result == BZ_MEM_ERROR ? -ENOMEM : -EBADMSG;
	}
	free(b->data);
	*b = out;
	return error;
}

int cib_of_file(const char *path, struct cib **cib, char *error, size_t error_size)
{
	bool is_stdin = strcmp(path, "-") == 0;
	int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC), code;
	struct bytes b = { .data = NULL };

	code = fd < 0 ? -errno : bytes_read(fd, &b);
	if (fd >= 0 && !is_stdin)
		(void)close(fd);
	if (code == 0 && b.len > 3 && memcmp(b.data, "BZh", 3) == 0)
		code = bytes_unpack(&b);
	if (code == -EBADMSG)
		(void)snprintf(error, error_size, "%s is a damaged bzip2 file", path);
	else if (code == 0 || code == -EFBIG)
		code = cib_of_text(b.data, code == 0 ? b.len : CIB_MAX_BYTES + 1, cib, error,
				   error_size);
	else
		(void)snprintf(error, error_size, "cannot read %s: %s",
			       is_stdin ? "standard input" : path, strerror(-code));
	free(b.data);
	return code;
}
