/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover_obstacles.c: the obstacles that might keep an address from a node, and how an admin removes each. Whether
 * one does is not judged here: failover.c asks the scheduler. A cause that is missing here costs the hint, not the
 * finding.
 */
#include "config.h"
#include "failover_private.h"

#include <stdio.h>
#include <stdlib.h>
#include "lib/cib/cib_status.h"
#include "lib/cib/link_attribute.h"
#include "tools/common/fix_text.h"
#include "tools/common/text_list.h"

/* This score outweighs any finite stickiness, yet a mount stays when cotdb is stopped on all nodes */
#define PREFERENCE "500000"

static void mark(xmlNode *n, size_t index)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%zu", index);
	attr_set(n, OBSTACLE_MARK, text);
}

static void obstacle_free(struct obstacle *o)
{
	free(o->what);
	free(o->advice);
	free(o->command);
	free(o->crm);
	free(o->pcs);
	xmlFreeNode(o->missing);
}

/* Takes what o points to. n: its element, or NULL */
static void obstacle_add(struct simulation *s, xmlNode *n, struct obstacle o)
{
	struct obstacle *grown = reallocarray(s->obstacles, s->n_obstacles + 1, sizeof(o));

	if (grown == NULL) {
		obstacle_free(&o);
		return;
	}
	s->obstacles = grown;
	if (n != NULL)
		mark(n, s->n_obstacles);
	grown[s->n_obstacles++] = o;
}

void obstacles_free(struct simulation *s, size_t first)
{
	while (s->n_obstacles > first)
		obstacle_free(&s->obstacles[--s->n_obstacles]);
	if (first == 0) {
		free(s->obstacles);
		s->obstacles = NULL;
	}
}

static bool is_named(const xmlNode *pair, const char *name)
{
	const char *is = is_element(pair, "nvpair") ? attr_of(pair, "name") : NULL;

	return is != NULL && strcmp(is, name) == 0;
}

static bool is_on(const xmlNode *pair, const char *name)
{
	return is_named(pair, name) && cib_is_true(attr_of(pair, "value"), false);
}

/* ---- nodes ---- */

/* Notes a node's standby or maintenance mode. */
static void mode_scan(struct simulation *s, xmlNode *pair, const char *node, bool is_transient)
{
	bool is_standby = is_on(pair, "standby");
	const char *mode = is_standby ? "standby" : "maintenance";
	struct obstacle o = { .class = OBSTACLE_KNOWN };

	if (!is_on(pair, mode))
		return;
	o.what = text_format("%s is %s %s", node, is_standby ? "on" : "in", mode);
	if (is_standby)
		o.command = text_format(FIX_END_STANDBY, cib_word(node).text);
	else
		o.command = text_format(FIX_END_MAINTENANCE "%s%s", cib_word(node).text,
					is_transient ? " --lifetime reboot" : "");
	obstacle_add(s, pair, o);
}

static void attribute_scan(struct simulation *s, xmlNode *pair, const char *node)
{
	const char *name = attr_of(pair, "name"), *value = attr_of(pair, "value");
	struct obstacle o = { .class = OBSTACLE_ATTRIBUTE };

	if (value == NULL || !model_is_for_rules(name))
		return;
	if (has_prefix(name, LINK_ATTRIBUTE)) {
		o.class = OBSTACLE_BARRED;
		o.what = text_format("%s cannot serve %s, or has no link for it", node,
				     name + strlen(LINK_ATTRIBUTE));
		o.advice = text_format("see what cotdb health says about %s", node);
	} else {
		o.what = text_format("%s has the attribute %s=%s", node, name, value);
		o.advice = text_format("find out why %s is set on %s", name, node);
	}
	obstacle_add(s, pair, o);
}

/* A cleanup removes a resource's fail counts and its history on that node: they are one obstacle. failures: its
 * index + 1, by resource */
static void failure_note(struct simulation *s, xmlHashTable *failures, xmlNode *n, struct cib_id id,
			 const char *node)
{
	const xmlChar *key = (const xmlChar *)id.text;
	size_t known = (size_t)(uintptr_t)xmlHashLookup(failures, key);
	const struct cib_word resource = cib_word(id.text), where = cib_word(node);

	if (known != 0) {
		mark(n, known - 1);
	} else if (id.text[0] != '\0') {
		struct obstacle o = {
			.class = OBSTACLE_LEFTOVER,
			.what = text_format("%s has failed on %s", id.text, node),
			.command = text_format(FIX_CLEAN_UP, resource.text, where.text),
		};

		obstacle_add(s, n, o);
		(void)xmlHashAddEntry(failures, key, (void *)(uintptr_t)s->n_obstacles);
	}
}

static void state_scan(struct simulation *s, xmlNode *state, const char *node)
{
	xmlHashTable *failures = xmlHashCreate(16);

	FOR_EACH_BELOW (n, state) {
		bool is_last;

		if (cib_history_failure(n, &is_last) != nullptr)
			failure_note(s, failures, n, cib_history_owner(n), node);
		if (!is_element(n, "nvpair") || attr_of(n, "name") == nullptr)
			continue;
		failure_note(s, failures, n, cib_fail_count_owner(n), node);
		mode_scan(s, n, node, true);
		attribute_scan(s, n, node);
	}
	xmlHashFree(failures, NULL);
}

static void nodes_scan(struct simulation *s, const xmlNode *nodes, const xmlNode *status)
{
	FOR_EACH_CHILD (node, nodes, "node") {
		FOR_EACH_BELOW (pair, attr_of(node, "uname") != NULL ? node : NULL)
			mode_scan(s, pair, attr_of(node, "uname"), false);
	}
	FOR_EACH_CHILD (state, status, "node_state") {
		const char *node = attr_of(state, "uname");

		if (node == NULL || cib_is_true(attr_of(state, "remote_node"), false))
			continue;
		if (model_is_up(state))
			state_scan(s, state, node);
		else
			obstacle_add(s, state,
				     (struct obstacle){
					 .class = OBSTACLE_KNOWN,
					 .what = text_format("%s is not online", node),
					 .advice = text_format("start the cluster on %s", node) });
	}
}

/* ---- resources and constraints ---- */

static void resources_scan(struct simulation *s, const xmlNode *resources)
{
	FOR_EACH_BELOW (pair, resources) {
		bool is_maintenance = is_on(pair, "maintenance");
		const char *id = attr_of(pair->parent->parent, "id");
		struct obstacle o = { .class = OBSTACLE_KNOWN };

		if (id == NULL || !is_element(pair->parent, "meta_attributes") ||
		    (!is_maintenance &&
		     (!is_named(pair, "is-managed") || is_on(pair, "is-managed"))))
			continue;
		o.what =
		    text_format("%s is %s", id, is_maintenance ? "in maintenance" : "not managed");
		o.command = text_format(FIX_DELETE_META("%s") "%s", attr_of(pair, "name"),
					cib_word(id).text);
		obstacle_add(s, pair, o);
	}
}

/* crm_resource makes these ids for both shells (cli_resource_ban()) */
bool obstacle_is_temporary(const xmlNode *constraint)
{
	return has_prefix(attr_of(constraint, "id"), "cli-ban-") ||
	       has_prefix(attr_of(constraint, "id"), CIB_BAN_ID);
}

static void constraint_scan(struct simulation *s, xmlNode *constraint)
{
	const char *id = attr_of(constraint, "id"), *attribute = NULL;
	bool is_negative = cib_score(attr_of(constraint, "score")) < 0;
	bool is_move = has_prefix(id, "cli-prefer-"), is_hold = has_prefix(id, CIB_HOLD_ID);
	struct obstacle o = { .class = is_move || obstacle_is_temporary(constraint)
					   ? OBSTACLE_LEFTOVER
					   : OBSTACLE_CONSTRAINT };

	FOR_EACH_BELOW (n, constraint) {
		is_negative |= cib_score(attr_of(n, "score")) < 0;
		if (attr_of(n, "attribute") != NULL && !has_prefix(attr_of(n, "attribute"), "#"))
			attribute = attr_of(n, "attribute");
	}
	if (id == NULL || !(is_negative || is_move || is_hold) || strcmp(id, MODEL_LOCATION) == 0)
		return;
	o.what = text_format("the constraint %s", id);
	if (has_prefix(id, CIB_BAN_ID)) {
		o.class = OBSTACLE_KNOWN;
		o.advice =
		    text_copy("wait until the ban ends, or run ctdb unban on the banned node");
	} else if (is_hold) {
		o.class = OBSTACLE_KNOWN;
		o.advice = text_copy("wait until the cotdb command that has added it ends");
	} else if (attribute != NULL) {
		/* The rule is probably right, and the node is not */
		o.advice = text_format("compare the rule of %s with the nodes' attribute %s", id,
				       attribute);
	} else if (cib_word(id).text[0] != '\'') { /* no valid id has anything to quote */
		o.command = text_format("cibadmin --delete --xml-text '<%s id=\"%s\"/>'",
					(const char *)constraint->name, cib_word(id).text);
	}
	obstacle_add(s, constraint, o);
}

/* Finds the settings with which Pacemaker moves nothing away from a resource that cannot start */
static void settings_find(struct simulation *s, const xmlNode *configuration)
{
	FOR_EACH_BELOW (pair, configuration) {
		const char *value = attr_of(pair, "value"), *id = attr_of(pair, "id");
		struct obstacle o = { .class = OBSTACLE_CONSTRAINT };

		if (value == NULL || id == NULL ||
		    !((is_named(pair, "migration-threshold") && cib_score(value) == 0) ||
		      ((is_named(pair, "start-failure-is-fatal") || is_named(pair, "critical")) &&
		       !cib_is_true(value, true))))
			continue;
		o.what = text_format("the setting %s=%s", attr_of(pair, "name"), value);
		o.advice = text_format("remove that setting: cibadmin --delete --xml-text "
				       "'<nvpair id=\"%s\"/>'",
				       cib_word(id).text);
		obstacle_add(s, pair, o);
	}
}

/* Whether it has an id that `cotdb setup` uses for active and passive nodes */
static bool is_made_by_setup(const struct cib *cib)
{
	FOR_EACH_CHILD (n, child_of(cib_configuration(cib), "constraints"), "rsc_colocation") {
		if (attr_of(n, "id") != NULL && strcmp(attr_of(n, "id"), "l_files_cotdb") == 0)
			return true;
	}
	return false;
}

/* A CIB with an older schema than pacemaker-3.7 does not allow the word Promoted */
static const char *role_in_cib(const struct cib *cib)
{
	const xmlNode *constraints = child_of(cib_configuration(cib), "constraints");

	FOR_EACH_BELOW (n, constraints) {
		if (has_prefix(attr_of(n, "with-rsc-role"), "Promoted") ||
		    has_prefix(attr_of(n, "role"), "Promoted"))
			return "Promoted";
	}
	return "Master";
}

/* The role Master is called Promoted from Pacemaker 2.1 on. crmsh and pcs write the word that the CIB allows. */
static void colocation_add(struct simulation *s, const struct cib_primitive *p,
			   const struct cib_primitive *with, bool is_mandatory)
{
	const char *id = attr_of(p->xml, "id"), *other = attr_of(with->xml, "id");
	const char *role = cib_is_pacemaker(s->cib, 2, 1, 0) ? "Promoted" : "Master";
	const char *score = is_mandatory ? "INFINITY" : PREFERENCE;
	bool has_role = is_promotable(s->cib, p);
	struct obstacle o = { .class = OBSTACLE_MISSING };
	char *name;

	if (id == NULL || other == NULL)
		return;
	name = text_format("l_%s_%s_%s", id, is_mandatory ? "needs" : "with", other);
	o.missing = xmlNewNode(NULL, (const xmlChar *)"rsc_colocation");
	attr_set(o.missing, "id", name);
	attr_set(o.missing, "rsc", id);
	attr_set(o.missing, "with-rsc", other);
	attr_set(o.missing, "score", score);
	if (has_role)
		attr_set(o.missing, "rsc-role", role_in_cib(s->cib));
	o.what = text_format(
	    "%s%s %s %s", has_role ? "the promoted role of " : "", id,
	    is_mandatory ? "has no mandatory colocation with" : "is not colocated with", other);
	if (!s->is_planned && !is_mandatory && cib_is_cotdb(with) && is_made_by_setup(s->cib))
		o.advice = text_copy("run cotdb setup again, or add the constraint yourself");
	o.crm = text_format("crm configure colocation %s %s: %s%s%s %s", cib_word(name).text,
			    is_mandatory ? "inf" : score, cib_word(id).text, has_role ? ":" : "",
			    has_role ? role : "", cib_word(other).text);
	/* pcs 1.0 takes a score only with its name */
	o.pcs = text_format("pcs constraint colocation add %s%s%s with %s score=%s",
			    has_role ? role : "", has_role ? " " : "", cib_word(id).text,
			    cib_word(other).text, score);
	obstacle_add(s, NULL, o);
	free(name);
}

/* If either of two colocations would help, the search finds the one that was added later */
void obstacle_add_colocation(struct simulation *s, const struct cib_primitive *p,
			     const struct cib_primitive *with)
{
	colocation_add(s, p, with, true);
	colocation_add(s, p, with, false);
}

void obstacles_find(struct simulation *s)
{
	const xmlNode *root = xmlDocGetRootElement(s->model);
	const xmlNode *configuration = child_of(root, "configuration");

	FOR_EACH_CHILD (constraint, child_of(configuration, "constraints"), NULL)
		constraint_scan(s, constraint);
	resources_scan(s, child_of(configuration, "resources"));
	settings_find(s, configuration);
	nodes_scan(s, child_of(configuration, "nodes"), child_of(root, "status"));
}

/* ---- the fix ---- */

static void text_append(char text[CIB_TEXT_SIZE], const char *separator, const char *more)
{
	size_t len = strlen(text);

	if (more != NULL)
		(void)snprintf(text + len, CIB_TEXT_SIZE - len, "%s%s", len > 0 ? separator : "",
			       more);
}

static size_t length_of(const char *text)
{
	return text != NULL ? strlen(text) + strlen(" && ") : 0;
}

/* No command is truncated. An obstacle whose command does not fit is left for the next check, which finds it again. */
void obstacles_name_fix(const struct simulation *s, struct cib_findings *f)
{
	char advice[CIB_TEXT_SIZE] = "", crm[CIB_TEXT_SIZE] = "", pcs[CIB_TEXT_SIZE] = "";
	char *commands;
	size_t free_bytes = CIB_TEXT_SIZE - 64;
	bool has_reason = false; /* somebody or something has put an obstacle there */

	for (const struct obstacle *o = s->obstacles; o < s->obstacles + s->n_obstacles; o++) {
		const char *for_crm = o->command != nullptr ? o->command : o->crm;
		const char *for_pcs = o->command != nullptr ? o->command : o->pcs;
		const size_t len = length_of(o->advice) + length_of(for_crm) + length_of(for_pcs);

		if (!o->is_lifted || len > free_bytes)
			continue;
		free_bytes -= len;
		has_reason |= o->class != OBSTACLE_MISSING;
		if (o->advice != NULL && strstr(advice, o->advice) == NULL)
			text_append(advice, "; ", o->advice);
		text_append(crm, " && ", for_crm);
		text_append(pcs, " && ", for_pcs);
	}
	commands = fix_for_shell(crm, pcs);
	if (commands[0] == '\0')
		cib_findings_cure(f, "%s", advice);
	else if (!has_reason)
		cib_findings_cure(f, "%s%s%s", advice, advice[0] != '\0' ? ": " : "", commands);
	else
		cib_findings_cure(f, "%s%swhen the reason for that is gone: %s", advice,
				  advice[0] != '\0' ? "; " : "", commands);
	free(commands);
}
