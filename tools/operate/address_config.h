/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_config.h: the service addresses in Pacemaker's configuration, for `cotdb addresses` */
#ifndef COTDB_OPERATE_ADDRESS_CONFIG_H
#define COTDB_OPERATE_ADDRESS_CONFIG_H

#include "operate.h"
#include "tools/layout/layout.h"

/* ---- address_config.c. steps: a list of objects, each with a "resource" ---- */

/* Describes an address that exists, with its subnet as far as that is known. The CIB lends the texts. */
struct layout_address address_describe(const struct cib_primitive *p);
/* Returns a copy of the CIB with the new addresses, which the caller frees. */
xmlDoc *addresses_insert(const struct cluster_state *state, const struct cib_primitive *smbd,
			 json *steps);
/* Takes the resource out of the bans of voters and remote nodes, which list their resources in a pattern. */
void bans_drop(xmlDoc *doc, const char *id);

/* ---- remove.c ---- */

/* Whether the forecast stops or demotes the resource where Pacemaker would not do that anyway */
bool will_disturb(const struct cluster_state *state, const struct forecast *f,
		  const struct cib_primitive *p);

#endif
