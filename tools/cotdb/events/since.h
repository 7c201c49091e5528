/* SPDX-License-Identifier: GPL-3.0-or-later */
/* since.h: a moment in the past, as an admin types it */
#ifndef COTDB_SINCE_H
#define COTDB_SINCE_H

#include <time.h>

/* Parses an age ("10min", "3d"), or a local time ("14:30", the last one that has passed; "2026-12-18 14:30:05").
 * 0 or -EINVAL */
int since_parse(const char *text, time_t now, time_t *since);

#endif
