/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kept_change.h: what COTDB_CONTROL_KEPT_CHANGE does to a process's kept connections. The numbers are on the wire. */
#ifndef COTDB_KEPT_CHANGE_H
#define COTDB_KEPT_CHANGE_H

#define KEPT_CHANGE_MAX                                                                            \
	5000U /* processes in one request, and connections in an answer to COTDB_CONTROL_KEPT */

/* A client is idle if no data has passed for so long, and it sends no request while it is held. An echo counts too, and
 * an idle smbclient of Samba 4.17 sends one every 5 s (readline_callback(), source3/client/client.c). */
#define KEPT_IDLE_MS 3000U

enum kept_change {
	/* If it is idle: "held", and within 0.3 s "quiet" or "served"; "served" after 3 s, unless it is being ended */
	KEPT_HOLD = 1,
	KEPT_RESUME = 2, /* "served" */
	/* Ends it if no byte has passed since it became "quiet"; else "served" */
	KEPT_END_IF_QUIET = 3,
	KEPT_END = 4,
	/* As KEPT_HOLD, but it need not be idle. Release 0.6 refuses this number, and does this for KEPT_HOLD. */
	KEPT_HOLD_BUSY = 5,
};

#endif
