/* SPDX-License-Identifier: GPL-3.0-or-later */
/* preload.h: what the keeper and cotdb-preload.so agree on (preload.c) */
#ifndef COTDB_AGENT_PRELOAD_H
#define COTDB_AGENT_PRELOAD_H

#define PRELOAD_PATH PKGLIBDIR "/cotdb-preload.so"
/* Environment variable with the VFS modules that smb.conf names, each between spaces */
#define PRELOAD_MODULES "COTDB_SMBD_MODULES"

#endif
