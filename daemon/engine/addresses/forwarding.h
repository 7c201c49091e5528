/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * forwarding.h: keeps cotdb-forward up to date with the service addresses and all nodes' connections to them. So the
 * kernel is ready for a move before the engine hears of it.
 */
#ifndef COTDB_FORWARDING_H
#define COTDB_FORWARDING_H

#include "conn_share.h"
#include "daemon/common/forward_orders.h"
#include "daemon/common/ipc.h"

struct engine;

struct forwarding {
	struct engine *engine;
	struct conns *conns;
	bool is_ready;			/* cotdb-forward has its tables */
	char error[FORWARD_ERROR_SIZE]; /* why it has not; "": it is starting, or not wanted */
	uint32_t asked, answered;	/* numbers of IPC_FORWARD_SYNC */
	uint32_t tickle_after;		/* the answer for which tickles wait; 0: none */
	uint64_t tickle_due_ms;		/* or for this time */
	bool tickles_early; /* the last ones began without that answer, and have to be repeated */
	bool has_news;	    /* since the last IPC_FORWARD_SYNC */
	struct writer orders, places; /* what is to be sent; what was sent last */
	uint8_t order_bytes[IPC_MAX], place_bytes[IPC_MAX];
};

/* cotdb-forward has started or ended, and knows nothing */
void forwarding_reset(struct forwarding *f);
/* IPC_FORWARD_STATE; 0 or -EBADMSG */
int forwarding_take_state(struct forwarding *f, struct cursor *c);
/* The book of addresses may have changed */
void forwarding_settle(struct forwarding *f);
/* conn_ops.changed */
void forwarding_route(struct forwarding *f, const struct conn *x);
void forwarding_order(struct forwarding *f, enum forward_order order, const struct conn *x);
/* Before conns_flush(): sends what is queued, and delays tickles until that is in the kernel */
void forwarding_flush(struct forwarding *f);

#endif
