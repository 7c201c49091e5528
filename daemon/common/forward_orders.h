/* SPDX-License-Identifier: GPL-3.0-or-later */
/* forward_orders.h: what the engine and cotdb-forward say about single connections. ipc.h has the packets. */
#ifndef COTDB_FORWARD_ORDERS_H
#define COTDB_FORWARD_ORDERS_H

#define FORWARD_ERROR_SIZE  160
#define FORWARD_PROOF_MS    3000U
#define FORWARD_DISTANCE_MS 5000U /* the most that a proof takes longer for a distant client */
#define FORWARD_HOLD_MS	    3000U

enum forward_order {
	FORWARD_FORGET,
	FORWARD_OWN,   /* this process of this node serves it, also when the address is elsewhere */
	FORWARD_OTHER, /* the node with this next hop serves it */
	FORWARD_PROVE, /* FORWARD_BROKEN follows, unless the client answers in time */
	FORWARD_HOLD,  /* drop its requests. FORWARD_QUIET or FORWARD_RESUMED follows. */
	FORWARD_RESUME,
	FORWARD_CONFIRM,   /* FORWARD_STILL_QUIET or FORWARD_RESUMED follows */
	FORWARD_HOLD_IDLE, /* as FORWARD_HOLD, if it is idle and stays so */
};

enum forward_verdict {
	FORWARD_BROKEN,
	FORWARD_QUIET,	     /* it is held, and smbd has answered all that it has received */
	FORWARD_STILL_QUIET, /* no byte has passed since then, and it stays held until the next order */
	FORWARD_RESUMED,     /* it is not held: it was busy, or FORWARD_HOLD_MS are over */
};

#endif
