/* SPDX-License-Identifier: GPL-3.0-or-later */
/* old_layout.h: how setup recognises what earlier releases have put into the CIB */
#ifndef COTDB_SETUP_OLD_LAYOUT_H
#define COTDB_SETUP_OLD_LAYOUT_H

#include "compare.h"

/* Whether setup has made the cluster without marks. Then only this node's smb.conf shows that. */
bool old_layout_is_unmarked(const struct setup_owned *owned);
/* Whether that address is the file server's in such a cluster, by both its name and its tie to smbd */
bool old_layout_has_address(const struct cib *cib, const struct setup_owned *owned,
			    size_t primitive);
/* Whether an old pattern matches the resource just because it is named like a service address */
bool old_layout_matches_name(const struct constraint *c, const char *id);
/* Whether today's layout has other constraints in its place */
bool old_layout_is_obsolete(const struct setup *s, const struct constraint *c,
			    const struct constraints *wanted);
/* Whether c starts its resources after smbd, and wanted is the order that replaces such a one */
bool old_layout_is_start_order(const struct constraint *c, const struct constraint *wanted);

#endif
