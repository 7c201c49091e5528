/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * redact_cib.c: the CIB with its status section (redact.h). Elements stay; text and comments go.
 *
 * Any agent may quote its parameters in an exit reason, so only those of cotdb's agents stay.
 */
#include "config.h"
#include "redact.h"

#include <libxml/parser.h>
#include <libxml/tree.h>
#include <libxml/xpath.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/text_list.h"

/* Also returns NULL for a CIB with a DTD, whose entities could hold anything */
static xmlDoc *cib_parse(const char *text)
{
	xmlDoc *doc = xmlReadDoc((const xmlChar *)text, NULL, NULL,
				 XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);

	if (doc == NULL || doc->intSubset == NULL)
		return doc;
	xmlFreeDoc(doc);
	return NULL;
}

/* Lent by the element; "": it has none */
static const char *attribute_of(const xmlNode *element, const char *name)
{
	const xmlAttr *a = xmlHasProp(element, (const xmlChar *)name);

	return a != NULL && a->children != NULL ? (const char *)a->children->content : "";
}

static void attribute_redact(struct redactor *r, xmlNode *element, const char *name)
{
	const char *value = attribute_of(element, name), *key = attribute_of(element, "name");
	char *shown;

	if (redact_is_public(REDACT_XML, name)) {
		redact_publish(r, value);
		return;
	}
	if (key[0] == '\0')
		key = attribute_of(element, "attribute");
	if (strcmp(name, "value") == 0)
		shown = redact_setting(r, key, value, redact_is_public(REDACT_CIB, key));
	else if (strcmp(name, "exit-reason") == 0 &&
		 strcmp(attribute_of(element->parent, "provider"), "cotdb") == 0)
		shown = redact_text(r, value);
	else
		shown = redact_setting(r, name, value, false);
	(void)xmlSetProp(element, (const xmlChar *)name, (const xmlChar *)shown);
	free(shown);
}

/* The parser limits the depth */
static void element_redact(struct redactor *r, xmlNode *element) /* NOLINT(misc-no-recursion) */
{
	xmlNode *next;

	for (xmlAttr *a = element->properties, *after; a != NULL; a = after) {
		after = a->next;
		if (a->ns != NULL)
			(void)xmlRemoveProp(a);
		else
			attribute_redact(r, element, (const char *)a->name);
	}
	for (xmlNode *child = element->children; child != NULL; child = next) {
		next = child->next;
		if (child->type == XML_ELEMENT_NODE) {
			element_redact(r, child);
		} else {
			xmlUnlinkNode(child);
			xmlFreeNode(child);
		}
	}
}

char *redact_cib(struct redactor *r, const char *text)
{
	xmlDoc *doc = cib_parse(text);
	xmlNode *root = xmlDocGetRootElement(doc);
	xmlBuffer *buffer = xmlBufferCreate();
	char *shown = NULL;

	if (root != NULL && buffer != NULL) {
		element_redact(r, root);
		if (xmlNodeDump(buffer, doc, root, 0, 1) > 0)
			shown = text_format("%s\n", (const char *)xmlBufferContent(buffer));
	}
	xmlBufferFree(buffer);
	xmlFreeDoc(doc);
	return shown;
}

char *cib_text_parameter(const char *cib, const char *type, const char *name)
{
	char *path = text_format("string(//primitive[@provider='cotdb' and @type='%s']/"
				 "instance_attributes/nvpair[@name='%s']/@value)",
				 type, name);
	xmlDoc *doc = cib != NULL ? cib_parse(cib) : NULL;
	xmlXPathContext *context = doc != NULL ? xmlXPathNewContext(doc) : NULL;
	xmlXPathObject *found = context != NULL ? xmlXPathEval((xmlChar *)path, context) : NULL;
	char *value = NULL;

	if (found != NULL && found->stringval != NULL && found->stringval[0] != '\0')
		value = text_copy((const char *)found->stringval);
	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
	xmlFreeDoc(doc);
	free(path);
	return value;
}
