/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_link.c: which interface an address needs on a node, and whether rules keep it off nodes without a link or smbd */
#include "config.h"

#include <stdio.h>
#include "cib_private.h"
#include "lib/cib/link_attribute.h"

/* Whether the address is in another network namespace, whose interfaces the engine cannot see */
static bool is_in_namespace(const struct cib_primitive *p)
{
	struct cib_value v = cib_param(p, "network_namespace");

	return v.open_set != NULL || (v.text != NULL && v.text[0] != '\0');
}

/* A node that never gets the address need not have the interface. IPaddr2 reads "eth0:x" as eth0 with a label. */
enum address_nic cib_address_nic(const struct cib *cib, const struct cib_primitive *p,
				 const char *node, char nic[CIB_NIC_SIZE])
{
	struct cib_value v;

	nic[0] = '\0';
	if (node == NULL || is_in_namespace(p))
		return NIC_UNKNOWN;
	if (cib_bans(cib, p, node))
		return NIC_BANNED;
	v = cib_param_on(cib, p, "nic", node);
	if (v.open_set != NULL)
		return NIC_UNKNOWN;
	(void)snprintf(nic, CIB_NIC_SIZE, "%s", v.text != NULL ? v.text : "");
	nic[strcspn(nic, ":")] = '\0';
	return nic[0] != '\0' ? NIC_NAMED : NIC_BY_NETWORK;
}

static const char *behind(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix)
									  : NULL;
}

/* A constraint with rsc-pattern may have %0 or %1 for the id. The attributes of ocf:heartbeat:ethmonitor and
 * ocf:pacemaker:ping do not replace this one, which is also set when a node cannot serve. */
static bool is_link_attribute(const char *name, const struct cib_primitive *p)
{
	const char *id = behind(name, LINK_ATTRIBUTE);

	return id != NULL && (strcmp(id, p->id) == 0 || strchr(id, '%') != NULL);
}

static bool asks_for_link(const xmlNode *rule, const struct cib_primitive *p)
{
	FOR_EACH_CHILD (e, rule, NULL)
		if (is_element(e, "rule") ? asks_for_link(e, p)
					  : is_link_attribute(attr_of(e, "attribute"), p))
			return true;
	return false;
}

bool cib_lacks_link_rule(const struct cib *cib, const struct cib_primitive *p)
{
	if (p->id == NULL || is_in_namespace(p))
		return false;
	FOR_EACH_CHILD (location, child_of(cib_configuration(cib), "constraints"), "rsc_location") {
		FOR_EACH_CHILD (rule, location, "rule")
			if (asks_for_link(cib_rule_resolve(cib, rule), p) &&
			    cib_location_is_about(cib, location, p))
				return false;
	}
	return true;
}

/* ---- the node attribute of smbd's agent ---- */

/* Whether the rule bans all nodes without that attribute */
static bool asks_for_smbd(const xmlNode *rule, const struct cib_primitive *smbd)
{
	const xmlNode *first = child_of(rule, NULL);

	if (first == NULL || cib_score(attr_of(rule, "score")) > cib_score("-INFINITY") ||
	    (next_of(first->next, NULL) != NULL && !attr_is(rule, "boolean-op", "or")))
		return false;
	FOR_EACH_CHILD (e, rule, "expression") {
		const char *id = behind(attr_of(e, "attribute"), CIB_SMBD_ATTRIBUTE);

		if (id != NULL && strcmp(id, smbd->id) == 0 &&
		    (attr_is(e, "operation", "not_defined") ||
		     (attr_is(e, "operation", "ne") && attr_is(e, "value", "1"))))
			return true;
	}
	return false;
}

bool cib_has_ready_rule(const struct cib *cib, const struct cib_primitive *address,
			const struct cib_primitive *smbd)
{
	FOR_EACH_CHILD (location, child_of(cib_configuration(cib), "constraints"), "rsc_location") {
		FOR_EACH_CHILD (rule, smbd->id != NULL ? location : NULL, "rule")
			if (asks_for_smbd(cib_rule_resolve(cib, rule), smbd) &&
			    cib_location_is_about(cib, location, address))
				return true;
	}
	return false;
}

bool cib_smbd_is_announced(const struct cib *cib, const struct cib_primitive *smbd)
{
	char name[CIB_NAME_SIZE + sizeof(CIB_SMBD_ATTRIBUTE)];

	if (smbd->id == NULL || smbd->clone_id == NULL || smbd->provider == NULL ||
	    strcmp(smbd->provider, "cotdb") != 0)
		return false;
	(void)snprintf(name, sizeof(name), CIB_SMBD_ATTRIBUTE "%s", smbd->id);
	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++)
		if (cib_history(n, smbd).is_started && cib_node_value(n, name) == NULL)
			return false;
	return true;
}
