/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_config.h: the service addresses in Pacemaker's configuration */
#ifndef COTDB_CHANGE_ADDRESS_CONFIG_H
#define COTDB_CHANGE_ADDRESS_CONFIG_H

#include "change.h"
#include "tools/common/service_address.h"

/* ---- address_config.c. steps: a list of objects, each with a "resource" ---- */

/* Describes an address that exists, with its subnet as far as that is known. The CIB lends the texts. */
struct layout_address address_describe(const struct cib_primitive *p);
/* Whether the constraint has release 0.4's pattern, which matches any resource that is named like an address */
bool constraint_has_old_pattern(const xmlNode *constraint);
/* The id of a constraint of release 0.4 that addresses_insert() would misread, or NULL. The CIB lends it. */
const char *addresses_old_constraint(const struct cib *cib, const struct cib_primitive *smbd);
/* Returns a copy of the CIB with the new addresses, which the caller frees. */
xmlDoc *addresses_insert(const struct cluster_state *state, const struct cib_primitive *smbd,
			 json *steps);
/* Takes the resource out of the bans of voters and remote nodes, which list their resources in a pattern. */
void bans_drop(xmlDoc *doc, const char *id);

/* ---- address_delete.c ---- */

/* Whether the element names the resource in an attribute. Sets do not count. */
bool refers_to(const xmlNode *constraint, const char *id);
/* Whether it is the NFS server or the events of an "address" of the steps, and so useless without that */
bool goes_with_addresses(const struct cib_primitive *p, json *steps);
/* Returns a copy of the CIB without the resources, those that go with them, and everything that refers to any of these.
 * The caller frees it. */
xmlDoc *addresses_delete(const struct cluster_state *state, json *steps);
/* Makes that change in the cluster */
bool resources_delete(const struct operation *o, json *steps, char why[WHY_SIZE]);

/* ---- address_emptied.c. Both take the document, and return it with the rules. ---- */

/* Adds the rule of layout_emptied_rule() for each service address that has none, and that is not in except (or NULL) */
xmlDoc *emptied_rules_add(xmlDoc *doc, const struct cib *except);
/* The same for the new addresses, if a node stays empty */
xmlDoc *emptied_rules_extend(xmlDoc *after, const struct cib *before);

/* ---- address_trial.c ---- */

/* The resource that has the address, or NULL */
const struct cib_primitive *resource_with_address(const struct cib *cib,
						  const struct service_address *a);
/* One that is not stopped, if there are several; NULL: there is none */
const struct cib_primitive *smbd_find(const struct cib *cib);
/* Waits until the addresses that have just been added are served, and deletes them all if one cannot be. Each step also
 * has an "address" and an "interface", and a "node" if it is expected to start. Sets "node" to where it runs. */
int addresses_prove(struct operation *o, json *steps);

#endif
