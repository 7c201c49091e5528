/* SPDX-License-Identifier: GPL-3.0-or-later */
/* caches.h: how a command tests the mounts of lib/samba/caches.h, although they may hang */
#ifndef COTDB_TOOLS_CACHES_H
#define COTDB_TOOLS_CACHES_H

#include "lib/samba/caches.h"

/* Tests all mounts of the list at once. One that has not answered in time is not tested. */
void caches_read_all(json *list, unsigned int timeout_ms);
/* Whether GlusterFS is mounted at that directory, and was seen to have each write on more than one host when it
 * returns */
bool caches_replicate_writes(const char *mount_directory, unsigned int timeout_ms);

#endif
