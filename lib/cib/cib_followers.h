/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_followers.h: the resources of ocf:cotdb:nfs and ocf:cotdb:events, where they should run, and whether they do.
 *
 * They are called followers, because each follows something that does not depend on it. One with the parameter ip
 * follows that service address, and the clone of the event scripts follows cotdb.
 */
#ifndef COTDB_CIB_FOLLOWERS_H
#define COTDB_CIB_FOLLOWERS_H

#include "cib.h"

#define CIB_EVENTS_ATTRIBUTE "cotdb-events" /* "failing" while the node's event scripts are */

static inline bool cib_is_follower(const struct cib_primitive *p)
{
	return p->id != NULL && (cib_is_nfs(p) || cib_is_events(p));
}

/* The address that the parameter ip names; NULL: there is no such resource, or no such parameter */
const struct cib_primitive *cib_followed_address(const struct cib *cib,
						 const struct cib_primitive *p);

enum cib_follower_state {
	CIB_FOLLOWER_RUNS,
	CIB_FOLLOWER_RESTARTED, /* it runs, after a failure that Pacemaker still counts */
	CIB_FOLLOWER_DEGRADED,
	CIB_FOLLOWER_FAILED, /* and has not recovered yet */
	CIB_FOLLOWER_STOPPED /* without a failure; it may be starting */
};

/* All pointers are lent by the CIB */
struct cib_follower {
	const struct cib_primitive *p;
	const struct cib_node *node;
	enum cib_follower_state state;
	const char *why; /* the agent's exit reason, or NULL */
	int64_t since_s; /* since 1970, by that node's clock; 0: not known */
	struct cib_history history;
};

/* Lists each follower with each node where it should run. That leaves out one that the admin has stopped, and one whose
 * address or cotdb does not run. The caller frees the list; NULL: no memory. */
struct cib_follower *cib_followers(const struct cib *cib, size_t *n);

#endif
