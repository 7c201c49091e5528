/* SPDX-License-Identifier: GPL-3.0-or-later */
/* edit.c: see edit.h */
#include "config.h"
#include "edit.h"

#include <libxml/parser.h>
#include <stdlib.h>
#include "tools/common/text_list.h"

char *edit_text(xmlNode *n)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text;

	if (buffer == NULL || (n != NULL && xmlNodeDump(buffer, n->doc, n, 0, 0) < 0))
		abort();
	text = text_copy((const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

/* Takes the text */
static xmlDoc *doc_parse(char *text)
{
	xmlDoc *doc = text != NULL ? xmlReadMemory(text, (int)strlen(text), NULL, "UTF-8",
						   XML_PARSE_NONET | XML_PARSE_NOBLANKS)
				   : NULL;

	if (doc == NULL)
		abort();
	free(text);
	return doc;
}

xmlDoc *edit_copy(xmlDoc *doc)
{
	return doc_parse(edit_text(xmlDocGetRootElement(doc)));
}

xmlDoc *edit_merge(xmlDoc *doc, const struct layout_plan *plan)
{
	char *text =
	    doc != NULL ? edit_text(xmlDocGetRootElement(doc)) : text_copy("<configuration/>");
	xmlDoc *merged = doc_parse(layout_merge(plan, text, strlen(text)));

	free(text);
	xmlFreeDoc(doc);
	return merged;
}

struct cib *edit_read(xmlDoc *doc)
{
	char error[CIB_TEXT_SIZE];
	struct cib *cib;

	if (cib_of_tree(xmlDocGetRootElement(doc), &cib, error, sizeof(error)) != 0)
		abort();
	return cib;
}

xmlNode *edit_section(xmlDoc *doc, const char *name)
{
	xmlNode *root = xmlDocGetRootElement(doc);

	return child_of(is_element(root, "cib") ? child_of(root, "configuration") : root, name);
}

static xmlNode *member_find(const xmlNode *parent, const char *id)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		bool is_container = is_element(n, "group") || is_element(n, "clone") ||
				    is_element(n, "master") || is_element(n, "bundle");
		xmlNode *inner = is_container ? member_find(n, id) : NULL;

		if (inner != NULL || attr_is(n, "id", id))
			return inner != NULL ? inner : n;
	}
	return NULL;
}

xmlNode *edit_find(xmlDoc *doc, const char *id)
{
	xmlNode *n = member_find(edit_section(doc, "resources"), id);

	return n != NULL ? n : member_find(edit_section(doc, "constraints"), id);
}

static bool has_id_below(const xmlNode *parent, const char *id, size_t len)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		const char *own = attr_of(n, "id");

		if ((own != NULL && strncmp(own, id, len) == 0 &&
		     (own[len] == '\0' || own[len] == '-')) ||
		    has_id_below(n, id, len))
			return true;
	}
	return false;
}

bool edit_has_id(xmlDoc *doc, const char *id)
{
	return has_id_below(child_of(xmlDocGetRootElement(doc), "configuration"), id, strlen(id));
}

void edit_delete(xmlNode *n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

static xmlNode *part_add(xmlNode *parent, const char *element, const char *suffix)
{
	char *id = text_format("%s-%s", attr_of(parent, "id"), suffix), *longer;
	xmlNode *n;

	for (; edit_has_id(parent->doc, id); id = longer) {
		longer = text_format("%s_", id);
		free(id);
	}
	n = xmlNewChild(parent, NULL, BAD_CAST element, NULL);
	if (n == NULL || xmlSetProp(n, BAD_CAST "id", BAD_CAST id) == NULL)
		abort();
	free(id);
	return n;
}

static void pair_set(xmlNode *resource, const char *element, const char *name, const char *value)
{
	xmlNode *plain = NULL, *pair;

	FOR_EACH_CHILD (set, resource, element) {
		for (xmlNode *n = child_of(set, "nvpair"), *next; n != NULL; n = next) {
			next = next_of(n->next, "nvpair");
			if (attr_is(n, "name", name))
				edit_delete(n);
		}
		if (plain == NULL && attr_of(set, "id") != NULL && child_of(set, "rule") == NULL)
			plain = set;
	}
	if (value == NULL)
		return;
	if (plain == NULL)
		plain = part_add(resource, element, element);
	pair = part_add(plain, "nvpair", name);
	if (xmlSetProp(pair, BAD_CAST "name", BAD_CAST name) == NULL ||
	    xmlSetProp(pair, BAD_CAST "value", BAD_CAST value) == NULL)
		abort();
}

void edit_meta(xmlNode *resource, const char *name, const char *value)
{
	pair_set(resource, "meta_attributes", name, value);
}

void edit_param(xmlNode *resource, const char *name, const char *value)
{
	pair_set(resource, "instance_attributes", name, value);
}

static bool section_is_same(xmlDoc *a, xmlDoc *b, const char *name)
{
	char *one = edit_text(edit_section(a, name)), *other = edit_text(edit_section(b, name));
	bool is_equal = strcmp(one, other) == 0;

	free(one);
	free(other);
	return is_equal;
}

bool edit_is_same(xmlDoc *a, xmlDoc *b)
{
	return section_is_same(a, b, "resources") && section_is_same(a, b, "constraints");
}
