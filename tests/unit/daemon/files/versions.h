/* SPDX-License-Identifier: GPL-3.0-or-later */
/* versions.h: a small database whose version N has the sequence number N, and N in each record */
#ifndef COTDB_VERSIONS_H
#define COTDB_VERSIONS_H

#include "daemon/files/records.h"

enum { NONE = -1, DAMAGED = -2 }; /* instead of a version */

/* Its records are lent until the next call */
struct core_change change_to(uint64_t version, bool is_whole);
/* Whether a file that matches has this version */
bool has(const char *pattern, int version);

#endif
