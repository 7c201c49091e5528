/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_standby.c: what keeps a node from running resources, and what the ctdb command calls it.
 *
 *   standby=on               a permanent attribute of the node, as `crm node standby` sets it
 *   standby=yes              the same to Pacemaker (crm_str_to_boolean()), as it is set for ctdb
 *   cotdb-standby=disabled   another one, beside that: which of ctdb's words was used
 *   cotdb-leaving=TIME       a third: a command is at work on the node, until then at most (since 1970)
 *   cotdb-ban-NODEID         a location constraint that keeps resources off the node until a time
 *
 * A transient attribute standby overrides the permanent one. `crm node standby NODE reboot` sets it, and
 * `crm node online` leaves it behind as "off".
 *
 * An admin who brings a node back leaves the word behind, so it counts only beside standby=yes. crmsh and
 * pcs write "on", also over another value (do_standby() of crmsh, _create_standby_unstandby_dict() of pcs).
 *
 * A ban ends by Pacemaker's own clock, also when cotdb runs nowhere; crm_resource --ban --lifetime
 * writes the same kind of rule for one resource (cli_resource_ban() in its source).
 * It is not a standby with a rule, because an admin who puts the node on standby during a ban means it to
 * stay there.
 *
 * Fencing devices are left out of a ban. A node on standby still fences, but the fencer does not use a
 * device on a node where its score is negative (cib_device_update() of Pacemaker 2.1.5,
 * register_if_fencing_device() of 3.0).
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>
#include "cib_private.h"

static const xmlNode *with_id(const xmlNode *parent, const char *element, const char *id)
{
	FOR_EACH_CHILD (n, parent, element) {
		const char *is = attr_of(n, "id");

		if (is != NULL && strcmp(is, id) == 0)
			return n;
	}
	return NULL;
}

/* When the rule ends, in seconds since 1970; INT64_MAX: it is not as cib_ban_xml() writes it */
static int64_t ban_end(const xmlNode *ban)
{
	const char *text = attr_of(child_of(child_of(ban, "rule"), "date_expression"), "end");
	struct tm tm = { 0 };
	int end = 0;

	if (text == NULL ||
	    sscanf(text, "%4d-%2d-%2d %2d:%2d:%2dZ%n", &tm.tm_year, &tm.tm_mon, &tm.tm_mday,
		   &tm.tm_hour, &tm.tm_min, &tm.tm_sec, &end) != 6 ||
	    end == 0 || text[end] != '\0')
		return INT64_MAX;
	tm.tm_year -= 1900;
	tm.tm_mon -= 1;
	return (int64_t)timegm(&tm);
}

static enum standby standby_of_word(const char *standby, const char *word)
{
	return word == NULL || strcmp(standby, CIB_STANDBY_OURS) != 0 ? STANDBY_ADMIN
	       : strcmp(word, "disabled") == 0			      ? STANDBY_DISABLED
	       : strcmp(word, "stopped") == 0			      ? STANDBY_STOPPED
								      : STANDBY_ADMIN;
}

void cib_standby(const struct cib *cib, uint32_t nodeid, int64_t now_s, struct cib_standby *s)
{
	static const struct cib_node unknown = { .id = NULL };
	const struct cib_node *node = cib_node_of(cib, nodeid);
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *standby, *transient, *word, *leaving;
	const xmlNode *ban;
	char id[64];

	if (node == NULL)
		node = &unknown;
	(void)snprintf(id, sizeof(id), CIB_BAN_ID "%u", nodeid);
	ban = with_id(child_of(cib_configuration(cib), "constraints"), "rsc_location", id);
	standby = cib_pair_value(node->permanent, node->n_permanent, "standby");
	transient = cib_pair_value(node->transient, node->n_transient, "standby");
	word = cib_node_value(node, CIB_STANDBY_WORD);
	leaving = cib_node_value(node, CIB_LEAVING);
	*s = (struct cib_standby){
		.hands_off = cib_hands_off(cib, cotdb, node),
		.has_attribute = standby != NULL,
		.has_transient = transient != NULL,
		.has_word = word != NULL,
		.has_ban = ban != NULL,
		.is_leaving = leaving != NULL && strtoll(leaving, NULL, 10) > now_s,
		.ban_end_s = ban != NULL ? ban_end(ban) : 0,
	};
	if (cib_is_true(cib_node_value(node, "standby"), false))
		s->is = transient != NULL ? STANDBY_ADMIN : standby_of_word(standby, word);
	else if (s->ban_end_s > now_s)
		s->is = STANDBY_BANNED;
}

/* A pattern for all resources but those with a fencing device in them. Pacemaker matches the ids of the outermost
 * resources with an extended regular expression, and '!' negates it (unpack_simple_location()). Of
 * the characters of an XML id only '.' is special there. The caller frees it; NULL: no memory. */
static char *ban_pattern(const struct cib *cib)
{
	char *pattern = NULL;
	size_t len, devices = 0;
	FILE *f = open_memstream(&pattern, &len);

	if (f == NULL)
		return NULL;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *id = attr_of(p->xml, "id");

		if (id == NULL || p->cls == NULL || strcasecmp(p->cls, "stonith") != 0)
			continue;
		(void)fputs(devices++ == 0 ? "!^(" : "|", f);
		for (; *id != '\0'; id++)
			(void)fprintf(f, *id == '.' ? "[%c]" : "%c", *id);
	}
	(void)fputs(devices > 0 ? ")$" : ".*", f);
	if (fclose(f) == 0)
		return pattern;
	free(pattern);
	return NULL;
}

char *cib_ban_xml(const struct cib *cib, uint32_t nodeid, const char *name, int64_t end_s)
{
	xmlNode *ban = xmlNewNode(NULL, BAD_CAST "rsc_location"), *rule, *e;
	xmlBuffer *buffer = xmlBufferCreate();
	time_t end = (time_t)end_s;
	char id[64], text[64];
	char *pattern = ban_pattern(cib), *xml = NULL;
	struct tm tm;

	if (ban == NULL || buffer == NULL || pattern == NULL || gmtime_r(&end, &tm) == NULL)
		goto out;
#define SET(node, name, value) (void)xmlNewProp(node, BAD_CAST name, BAD_CAST(value))
	(void)snprintf(id, sizeof(id), CIB_BAN_ID "%u", nodeid);
	SET(ban, "id", id);
	SET(ban, "rsc-pattern", pattern);
	rule = xmlNewChild(ban, NULL, BAD_CAST "rule", NULL);
	(void)snprintf(id, sizeof(id), CIB_BAN_ID "%u-rule", nodeid);
	SET(rule, "id", id);
	SET(rule, "score", "-INFINITY");
	SET(rule, "boolean-op", "and");
	e = xmlNewChild(rule, NULL, BAD_CAST "expression", NULL);
	(void)snprintf(id, sizeof(id), CIB_BAN_ID "%u-node", nodeid);
	SET(e, "id", id);
	SET(e, "attribute", "#uname");
	SET(e, "operation", "eq");
	SET(e, "value", name);
	e = xmlNewChild(rule, NULL, BAD_CAST "date_expression", NULL);
	(void)snprintf(id, sizeof(id), CIB_BAN_ID "%u-end", nodeid);
	(void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%SZ", &tm);
	SET(e, "id", id);
	SET(e, "operation", "lt");
	SET(e, "end", text);
#undef SET
	if (xmlNodeDump(buffer, NULL, ban, 0, 0) > 0)
		xml = strdup((const char *)xmlBufferContent(buffer));
out:
	free(pattern);
	xmlFreeNode(ban);
	if (buffer != NULL)
		xmlBufferFree(buffer);
	return xml;
}
