/* SPDX-License-Identifier: GPL-3.0-or-later */
/* model.c: makes the model of a CIB (model.h) */
#include "config.h"
#include "model.h"

#include <stdio.h>
#include <stdlib.h>
#include "lib/cib/cib_operation.h"
#include "lib/cib/cib_status.h"
#include "lib/cib/link_attribute.h"

/* The version for a file that states none. Pacemaker knows it from 2.0 on. */
#define SCHEMA "pacemaker-3.0"

bool model_is_up(const xmlNode *state)
{
	const char *peer = attr_of(state, "crmd");

	FOR_EACH_CHILD (set, child_of(state, "transient_attributes"), "instance_attributes") {
		FOR_EACH_CHILD (v, set, "nvpair") {
			const char *name = attr_of(v, "name");

			if (name != NULL && strcmp(name, "shutdown") == 0 &&
			    number_of(v, "value", 0) != 0)
				return false;
		}
	}
	return (has_prefix(peer, "online") || number_of(state, "crmd", 0) > 0) &&
	       has_prefix(attr_of(state, "join"), "member") &&
	       has_prefix(attr_of(state, "expected"), "member");
}

/* The node attributes that the scheduler reads by itself ("Special Node Attributes" in Pacemaker Explained) */
static bool is_pacemakers(const char *attribute)
{
	static const char *const prefixes[] = {
		"#",	       "fail-count-", "last-failure-",
		"maintenance", "master-",     "resource-discovery-enabled",
		"shutdown",    "site-name",   "standby",
		"terminate"
	};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
		if (has_prefix(attribute, prefixes[i]))
			return true;
	}
	return false;
}

bool model_is_for_rules(const char *attribute)
{
	return !is_pacemakers(attribute) || has_prefix(attribute, "#health");
}

/* Collects the node attributes that the configuration names. False: they cannot be listed, as when rsc-pattern's
 * matches are part of a name (%1). LINK_ATTRIBUTE alone stands for all that begin with it. */
static bool names_collect(const xmlNode *configuration, xmlHashTable *names)
{
	static const char *const uses[] = { "attribute", "score-attribute", "node-attribute" };

	FOR_EACH_BELOW (n, configuration) {
		for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++) {
			const char *name = attr_of(n, uses[i]);

			if (name != NULL && strchr(name, '%') != NULL) {
				if (!has_prefix(name, LINK_ATTRIBUTE))
					return false;
				name = LINK_ATTRIBUTE;
			}
			if (name != NULL)
				(void)xmlHashAddEntry(names, (const xmlChar *)name, n);
		}
	}
	return true;
}

/* The graph does not repeat an action that is under way, so it is taken to end as expected. Its transition-key is
 * "action:transition:expected exit code:controller". */
static void pending_end(xmlNode *state, xmlNode *op)
{
	const char *key = attr_of(op, "transition-key");
	char code[8];

	if (number_of(op, "op-status", 0) != -1 || key == NULL ||
	    sscanf(key, "%*[^:]:%*[^:]:%7[0-9]", code) != 1)
		return;
	attr_set(op, "op-status", "0");
	attr_set(op, "rc-code", code);
	attr_set(op, "call-id", number_of(op, "interval", 0) == 0 ? "2000000001" : "2000000000");
	status_announce_pending(state, op);
}

static void pendings_end(xmlNode *status)
{
	FOR_EACH_CHILD (state, status, "node_state") {
		FOR_EACH_HISTORY (history, state) {
			FOR_EACH_RESULT (op, history)
				pending_end(state, op);
		}
	}
}

static bool is_named(xmlHashTable *names, const char *name)
{
	return xmlHashLookup(names, (const xmlChar *)name) != NULL ||
	       (has_prefix(name, LINK_ATTRIBUTE) &&
		xmlHashLookup(names, (const xmlChar *)LINK_ATTRIBUTE) != NULL);
}

static void status_prune(xmlNode *status, const xmlNode *configuration)
{
	xmlHashTable *names = xmlHashCreate(64);
	bool are_listed = names != NULL && names_collect(configuration, names);

	for (xmlNode *n = child_of(status, NULL), *next; n != NULL; n = next) {
		const char *name = is_element(n, "nvpair") ? attr_of(n, "name") : NULL;

		next = element_after(n, status, name == NULL);
		attr_unset(n, "crm-debug-origin");
		if (name != NULL && are_listed && !is_pacemakers(name) && !is_named(names, name))
			element_remove(n);
	}
	xmlHashFree(names, NULL);
}

/* A configuration without any status is judged with all nodes up */
static void states_add(const struct cib *cib, xmlNode *status)
{
	bool is_up = child_of(status, "node_state") == NULL;

	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++) {
		xmlNode *state;

		if (n->state != NULL || n->is_remote || n->id == NULL || n->name == NULL)
			continue;
		state = element_add(status, "node_state");
		attr_set(state, "id", n->id);
		attr_set(state, "uname", n->name);
		status_set_up(state, is_up);
	}
}

xmlDoc *model_new(const struct cib *cib)
{
	static const char *const kept[] = { "validate-with", "crm_feature_set", "execution-date" };
	const xmlNode *from = xmlDocGetRootElement(cib->doc);
	xmlNode *old_status = child_of(from, "status"), *root, *configuration, *status;
	xmlDoc *model = xmlNewDoc((const xmlChar *)"1.0");

	root = model != NULL ? xmlNewDocNode(model, NULL, (const xmlChar *)"cib", NULL) : NULL;
	(void)xmlDocSetRootElement(model, root);
	configuration = xmlAddChild(
	    root, xmlDocCopyNode((xmlNode *)(uintptr_t)cib_configuration(cib), model, 1));
	status = old_status != NULL ? xmlAddChild(root, xmlDocCopyNode(old_status, model, 1))
				    : element_add(root, "status");
	if (configuration == NULL || status == NULL) {
		xmlFreeDoc(model);
		return NULL;
	}
	attr_set(root, "admin_epoch", "0");
	attr_set(root, "epoch", "1");
	attr_set(root, "num_updates", "0");
	attr_set(root, "have-quorum", "1"); /* votes.c judges that */
	attr_set(root, "validate-with", SCHEMA);
	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
		if (attr_of(from, kept[i]) != NULL)
			attr_set(root, kept[i], attr_of(from, kept[i]));
	}
	pendings_end(status);
	status_prune(status, configuration);
	states_add(cib, status);
	return model;
}
