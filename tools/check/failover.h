/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failover.h: would all addresses still be served after the loss of any one node? */
#ifndef COTDB_CHECK_FAILOVER_H
#define COTDB_CHECK_FAILOVER_H

#include "findings.h"

/*
 * Adds its findings to *f. Asks corosync for its votes, if corosync->is_known. Runs crm_simulate once for each node, and
 * waits for it for at most timeout_ms in all.
 *
 * memory_fd: a file, empty at first, that keeps the scheduler's answer for later calls, also by other processes. While
 * that answer holds, the scheduler is not asked again. -1: none.
 */
void check_failover(const struct cib *cib, const struct cib_corosync *corosync, int memory_fd,
		    unsigned int timeout_ms, struct cib_findings *f);

#endif
