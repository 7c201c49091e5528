/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * version.h: do smbds of another version run on other nodes?
 *
 * smbd does not start beside them, as their records may differ. Each smbd keeps a lock of Samba's own on
 * its version, in a record of g_lock.tdb. One of another version waits 60 s for their end, keeps others
 * waiting meanwhile, and ends (smbd_claim_version(), source3/smbd/server.c).
 */
#ifndef COTDB_AGENT_SMBD_VERSION_H
#define COTDB_AGENT_SMBD_VERSION_H

#include <stddef.h>

#define SMBD_VERSION_WAIT_S 60
#define SMBD_VERSION_TEXT   512 /* bytes */

/* own: what `smbd -V` prints after the word Version; socket: the daemon's, NULL for the default one.
 * 1: another version runs, and text names both versions and their nodes: "4.17.12 on fs1, 4.22.4 here"; 0: none does;
 * -errno: not known, as where Samba has changed the record's format. Takes some seconds at most. */
[[nodiscard]] int smbd_version_differs(const char *socket, const char *own, char *text,
				       size_t size);

/*
 * Writes this version into the record if all holders of its lock have ended, and drops them.
 *
 * smbd never releases that lock, and one of a new version drops about one ended holder in 5 to 10 s (g_lock_trylock(),
 * source3/lib/g_lock.c). Several that change the version at once also refuse each other. After this call they only have
 * to share the lock. They still compare the version while they hold it, so two versions cannot run together.
 *
 * 0: the record has this version; -EBUSY: a holder lives; -EBADMSG: the record has an unknown format; -ENOTSUP: there is
 * none yet, and this version's format is not known; or another -errno. Like smbd, it waits for as long as a process of this
 * node has the record's chain locked.
 */
[[nodiscard]] int smbd_version_prepare(const char *socket, const char *own);

/* Whether the log file shows that the last smbd has exited because of another version */
bool smbd_version_refused(const char *log);

#endif
