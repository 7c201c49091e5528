/* SPDX-License-Identifier: GPL-3.0-or-later */
/* votes.h: would the other nodes keep quorum after the loss of any one? */
#ifndef COTDB_CHECK_VOTES_H
#define COTDB_CHECK_VOTES_H

#include "findings.h"

/* Asks votequorum and cmap, which block while corosync hangs. Part of check_failover(). */
void check_votes(const struct cib_corosync *corosync, struct cib_findings *f);

#endif
