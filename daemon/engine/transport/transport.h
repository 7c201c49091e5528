/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport.h: the data plane: packets between the engines of two nodes, in order, without loss
 * while a link lasts. What outlives a link (resending, duplicates) is the core's session; what a
 * link is made of is struct transport_ops.
 */
#ifndef COTDB_TRANSPORT_H
#define COTDB_TRANSPORT_H

#include <errno.h>
#include "daemon/engine/engine.h"

struct transport_ops {
	const char *name;
	/* Listens, ...; sets e->transport. 0 or -errno */
	int (*open)(struct engine *e, const struct core_config *self);
	void (*close)(struct engine *e);
	/* The core's ops (core_ops.h has what they mean) */
	void (*peer_set)(struct engine *e, uint32_t pnn, const struct core_peer *peer);
	void (*peer_wake)(struct engine *e, uint32_t pnn);
	void (*peer_resume)(struct engine *e, uint32_t pnn);
	/* Corosync has lost a link, or has it back, or this node's addresses have changed */
	void (*links_changed)(struct engine *e);
	/* Offers again what peer_resume asked for, and writes what the core has queued for the
	 * peers that were woken. Not inside an op. */
	void (*flush)(struct engine *e);
	/* The name of the one that has this peer; NULL: always this one */
	const char *(*name_for)(const struct engine *e, uint32_t pnn);
	/* Why records can be read on the network although the option encrypt is true; NULL: they cannot, or it is false */
	const char *(*exposure)(const struct engine *e);
};

extern const struct transport_ops transport_tcp;
extern const struct transport_ops transport_cpg;

/* peer_timeout from now on, also for the TCP connections that exist */
void transport_set_timeout(struct engine *e, uint32_t timeout_ms);

/* What begins with its own length, as packets do. 1; 0: more of it has to come; -EBADMSG */
static inline int transport_frame(struct slice bytes, uint32_t min, uint32_t max,
				  struct slice *frame)
{
	struct cursor c = cursor_of(bytes.p, bytes.len);
	uint32_t len;

	if (cursor_u32(&c, &len))
		return 0;
	if (len < min || len > max)
		return -EBADMSG;
	*frame = slice_of(bytes.p, len);
	return len <= bytes.len;
}

#endif
