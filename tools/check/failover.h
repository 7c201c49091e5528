/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failover.h: would all addresses still be served after the loss of any one node, or of one resource on a node? */
#ifndef COTDB_CHECK_FAILOVER_H
#define COTDB_CHECK_FAILOVER_H

#include "findings.h"

/*
 * Adds its findings to *f. Asks corosync for its votes, if corosync->is_known. Runs crm_simulate once for each node
 * and about twice for each resource that smbd needs, and waits for it for at most timeout_ms in all.
 *
 * memory_fd: a file, empty at first, that keeps the scheduler's answer for later calls, also by other processes. While
 * that answer holds, the scheduler is not asked again. -1: none.
 */
void check_failover(const struct cib *cib, const struct cib_corosync *corosync, int memory_fd,
		    unsigned int timeout_ms, struct cib_findings *f);

/*
 * The same questions to the scheduler, about a live CIB with changes that are not committed yet. Users would be served
 * if no finding is a warning. Unlike above, address-nowhere is also reported if nothing would be served at all.
 */
void check_failover_planned(const struct cib *planned, unsigned int timeout_ms,
			    struct cib_findings *f);

#endif
