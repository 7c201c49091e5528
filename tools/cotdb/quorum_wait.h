/* SPDX-License-Identifier: GPL-3.0-or-later */
/* quorum_wait.h: why nothing starts on a node: corosync has no quorum, or waits for all
 * (wait_for_all) */
#ifndef COTDB_QUORUM_WAIT_H
#define COTDB_QUORUM_WAIT_H

#include <stdbool.h>
#include <stddef.h>

/* True: corosync waits for nodes; text says for which, and how to go on without them. False: it
 * does not, or it has not answered in that time. */
bool quorum_waits(unsigned int timeout_ms, char *text, size_t size);

#endif
