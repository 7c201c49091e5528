/* SPDX-License-Identifier: GPL-3.0-or-later */
/* scheduler.h: asks Pacemaker's scheduler what it would do with a CIB */
#ifndef COTDB_FORECAST_SCHEDULER_H
#define COTDB_FORECAST_SCHEDULER_H

#include <stdint.h>
#include <libxml/tree.h>

#define SCHEDULER_ERROR_SIZE 200

/* The transition graph, which the caller frees; NULL: error says why. Returns by deadline_ms of monotonic_ms(). */
xmlDoc *scheduler_ask(xmlDoc *cib, uint64_t deadline_ms, char error[SCHEDULER_ERROR_SIZE]);

#endif
