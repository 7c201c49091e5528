/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_followers.c: see cib_followers.h */
#include "config.h"
#include "cib_followers.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>
#include "cib_private.h"

/* An IPv6 address has many spellings */
static bool is_same_address(const char *a, const char *b)
{
	struct in6_addr x, y;

	if (inet_pton(AF_INET6, a, &x) == 1 && inet_pton(AF_INET6, b, &y) == 1)
		return memcmp(&x, &y, sizeof(x)) == 0;
	return strcmp(a, b) == 0;
}

const struct cib_primitive *cib_followed_address(const struct cib *cib,
						 const struct cib_primitive *p)
{
	const char *ip = cib_param(p, "ip").text;
	const struct cib_primitive *found = NULL;

	for (size_t i = 0; i < cib->n_primitives && ip != NULL; i++) {
		const struct cib_primitive *a = &cib->primitives[i];
		const char *own =
		    cib_address_param(a) != NULL ? cib_param(a, cib_address_param(a)).text : NULL;

		if (own != NULL && is_same_address(ip, own) && (found == NULL || found->is_stopped))
			found = a;
	}
	return found;
}

/* The attribute outlasts a failed start, and a cleanup of the resource */
static bool are_scripts_failing(const struct cib_node *node, const struct cib_primitive *p)
{
	const char *value = cib_node_value(node, CIB_EVENTS_ATTRIBUTE);

	return cib_is_events(p) && p->clone_id != NULL && value != NULL &&
	       strcasecmp(value, "failing") == 0;
}

/* followed: the history of what it follows, on the same node */
static struct cib_follower follower_of(const struct cib_primitive *p, const struct cib_node *node,
				       const struct cib_history *followed)
{
	const struct cib_history h = cib_history(node, p);
	const bool is_failing = are_scripts_failing(node, p);
	struct cib_follower one = { p, node, CIB_FOLLOWER_RUNS, NULL, h.changed_s, h };

	if (h.is_failing || (!h.is_started && (h.has_failed || is_failing))) {
		one.state = CIB_FOLLOWER_FAILED;
		one.why = h.failure;
	} else if (!h.is_started) {
		one.state = CIB_FOLLOWER_STOPPED;
		one.since_s = followed->changed_s > h.changed_s ? followed->changed_s : h.changed_s;
	} else if (h.degraded != NULL || is_failing) {
		one.state = CIB_FOLLOWER_DEGRADED;
		one.why = h.degraded;
		one.since_s = 0;
	} else if (h.has_failed) {
		one.state = CIB_FOLLOWER_RESTARTED;
		one.why = h.failure;
		one.since_s = h.started_s;
	}
	if (one.why != NULL && one.why[0] == '\0')
		one.why = NULL;
	return one;
}

/* Whether Pacemaker has a reason to leave it stopped there */
static bool is_excused(const struct cib *cib, const struct cib_follower *one)
{
	const struct cib_primitive *p = one->p;
	struct cib_standby standby;
	size_t instances = 0;

	cib_standby(cib, cib_node_id(one->node), time(NULL), &standby);
	if (standby.is != STANDBY_OFF || cib_hands_off(cib, p, one->node) != CIB_MANAGED)
		return true;
	if (p->clone_id == NULL)
		return false;
	for (size_t i = 0; i < cib->n_nodes; i++)
		instances += cib_history(&cib->nodes[i], p).is_started;
	return instances >= cib_clone_max(cib, p) ||
	       cib_keeps_off(cib, (size_t)(p - cib->primitives), one->node->name);
}

/* Adds the nodes where the followed resource runs. If that is not one address, a follower that is no clone may be on any
 * of them, and the best one counts. */
static size_t places_add(const struct cib *cib, const struct cib_primitive *p,
			 const struct cib_primitive *followed, struct cib_follower *list)
{
	size_t n = 0;

	for (const struct cib_node *node = cib->nodes; node < cib->nodes + cib->n_nodes; node++) {
		const struct cib_history there = cib_history(node, followed);
		struct cib_follower one;

		if (!there.is_started || node->name == NULL)
			continue;
		one = follower_of(p, node, &there);
		if (one.state == CIB_FOLLOWER_STOPPED && is_excused(cib, &one))
			continue;
		if (n == 0 || p->clone_id != NULL)
			list[n++] = one;
		else if (one.state < list[0].state)
			list[0] = one;
	}
	return n;
}

struct cib_follower *cib_followers(const struct cib *cib, size_t *n)
{
	struct cib_follower *list = calloc(1, sizeof(*list));

	*n = 0;
	for (size_t i = 0; i < cib->n_primitives && list != NULL; i++) {
		const struct cib_primitive *p = &cib->primitives[i], *followed;
		struct cib_follower *longer;

		if (!cib_is_follower(p) || p->is_stopped)
			continue;
		followed = cib_followed_address(cib, p);
		followed = followed != NULL ? followed : cib_cotdb(cib);
		if (followed == NULL || followed->is_stopped)
			continue;
		longer = reallocarray(list, *n + cib->n_nodes + 1, sizeof(*list));
		if (longer == NULL)
			free(list);
		else
			*n += places_add(cib, p, followed, longer + *n);
		list = longer;
	}
	return list;
}
