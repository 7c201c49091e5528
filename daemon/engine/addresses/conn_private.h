/* SPDX-License-Identifier: GPL-3.0-or-later */
/* conn_private.h: what conn_share.c and conn_keep.c share */
#ifndef COTDB_CONN_PRIVATE_H
#define COTDB_CONN_PRIVATE_H

#include "conn_share.h"

/* x: NULL for a change of the address */
void conns_queue_change(struct conns *s, enum conn_change change, const struct conn_place *p,
			const struct conn *x);
void conns_send_news(struct conns *s);
void conns_make_old(struct conns *s, struct conn *x);
/* Whether an open connection stays so when its address leaves its node, or arrives on another */
bool conn_outlives_move(const struct conns *s, const struct conn *x);
/* Counts an open connection that its smbd has closed, if it was kept */
void conns_note_end(const struct conns *s, const struct conn *x);
/* Sends this node's next hops to that node, or to all others */
void conns_send_hops(struct conns *s, uint32_t pnn);

#endif
