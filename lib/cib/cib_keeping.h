/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_keeping.h: whether the CIB allows keep_connections (doc/design/kept-connections.md) */
#ifndef COTDB_CIB_KEEPING_H
#define COTDB_CIB_KEEPING_H

#include "cib.h"

bool keeping_is_on(const struct cib *cib);
/* What in the CIB rules it out for that address, as a static text; NULL: nothing does */
const char *keeping_obstacle(const struct cib *cib, const struct cib_primitive *address);

#endif
