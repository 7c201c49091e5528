/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kept_change.h: what COTDB_CONTROL_KEPT_CHANGE does to a process's kept connections. The numbers are on the wire. */
#ifndef COTDB_KEPT_CHANGE_H
#define COTDB_KEPT_CHANGE_H

#define KEPT_CHANGE_MAX                                                                            \
	5000U /* processes in one request, and connections in an answer to COTDB_CONTROL_KEPT */

enum kept_change {
	KEPT_HOLD =
	    1, /* "held", and within 0.3 s "quiet" or "served"; "served" after 3 s, unless it is being ended */
	KEPT_RESUME = 2, /* "served" */
	KEPT_END_IF_QUIET =
	    3, /* ends it if no byte has passed since it became "quiet"; else "served" */
	KEPT_END = 4,
};

#endif
