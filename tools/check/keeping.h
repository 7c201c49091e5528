/* SPDX-License-Identifier: GPL-3.0-or-later */
/* keeping.h: where keep_connections cannot work (doc/design/kept-connections.md) */
#ifndef COTDB_CHECK_KEEPING_H
#define COTDB_CHECK_KEEPING_H

#include "lib/cib/cib_keeping.h"
#include "findings.h"
#include "lib/json_add.h"

/* Makes sed delete cotdb-forward's tables from what `nft list ruleset` prints */
#define KEEPING_SED "'/^table [a-z]* cotdb_[0-9]* {/,/^}/d'"

void check_keeping(const struct cib *cib, struct cib_findings *f);
/* statuses: a list, one for each node */
void check_forwarding(const struct cib *cib, json *statuses, struct cib_findings *f);
/* A finding about a feature that the admin has chosen, and that affects only the clients that use it */
void keeping_remark(const struct cib *cib, uint32_t nodeid, const char *text,
		    struct cib_findings *f);

#endif
