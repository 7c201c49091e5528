/* SPDX-License-Identifier: GPL-3.0-or-later */
/* preload.h: what the keeper and cotdb-preload.so agree on (preload.c) */
#ifndef COTDB_AGENT_PRELOAD_H
#define COTDB_AGENT_PRELOAD_H

#define PRELOAD_DCERPCD "samba-dcerpcd"
#define PRELOAD_PATH	PKGLIBDIR "/cotdb-preload.so"
/* Environment variable with the VFS modules that smb.conf names, each between spaces */
#define PRELOAD_MODULES "COTDB_SMBD_MODULES"
/* ... and with the daemon's socket, for smbd alone */
#define PRELOAD_SOCKET "COTDB_SMBD_SOCKET"

/* preload_crash.c: if this is smbd, it reports the crashes of its children from now on */
void preload_crashes_watch(void);
/* preload_rpc.c: if this process starts samba-dcerpcd, that gets LD_PRELOAD as it is now */
void preload_rpc_prepare(void);

#endif
