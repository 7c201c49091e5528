/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover_acls.h: whether the Windows ACLs have come along when the shares were copied to the cluster filesystem */
#ifndef COTDB_SETUP_TAKEOVER_ACLS_H
#define COTDB_SETUP_TAKEOVER_ACLS_H

#include "setup.h"

/* Adds a warning to the plan for those of s->share that seem to have lost them. It waits ten seconds at most. */
void takeover_acls_check(struct setup *s);

#endif
