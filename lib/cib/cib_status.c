/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_status.c: a resource's state on a node, from its last operation (by call-id) in the CIB's status section. A
 * clone's instance has the resource's id, with a suffix such as ":0" if the instances differ.
 */
#include "config.h"

#include <limits.h>
#include "cib_operation.h"
#include "cib_private.h"

static bool is_history_of(const xmlNode *resource, const char *id)
{
	const char *is = attr_of(resource, "id");
	size_t len = id != NULL ? strlen(id) : 0;

	return len > 0 && is != NULL && strncmp(is, id, len) == 0 &&
	       (is[len] == '\0' || is[len] == ':');
}

/* An operation that has not ended has no call-id yet, and takes the place of the last start, stop or probe. A monitor of
 * an earlier run may stand beside it: Pacemaker keeps one that was degraded. */
static long call_of(const xmlNode *op)
{
	bool is_pending = number_of(op, "op-status", 0) == -1;

	return is_pending && number_of(op, "interval", 0) == 0 ? LONG_MAX
							       : number_of(op, "call-id", 0);
}

/* All results of a recurring monitor have one call-id, and a degraded or failed one stays beside the others */
static const xmlNode *newest_result(const xmlNode *last)
{
	const xmlNode *newest = last;

	FOR_EACH_CHILD (op, last->parent, "lrm_rsc_op")
		if (call_of(op) == call_of(last) &&
		    number_of(op, "last-rc-change", 0) > number_of(newest, "last-rc-change", 0))
			newest = op;
	return newest;
}

static void results_read(const xmlNode *last, struct cib_history *h)
{
	const xmlNode *newest = newest_result(last);

	if (number_of(newest, "rc-code", 0) == OCF_DEGRADED)
		h->degraded = attr_of(newest, "exit-reason");
	h->is_failing = has_failed(newest);
	h->is_monitored = number_of(last, "interval", 0) != 0;
	FOR_EACH_CHILD (op, last->parent, "lrm_rsc_op") {
		if (!attr_is(op, "operation", "start") || has_failed(op))
			continue;
		h->started_s = number_of(op, "last-rc-change", 0);
		h->start_ms = (uint64_t)number_of(op, "exec-time", 0);
	}
}

/* Such a failure bans the resource from no node. It has no fail count, so it stays in the history when it expires
 * (check_operation_expiry() of Pacemaker's scheduler), and counts here only until the next operation. */
static bool is_soft_probe_failure(const xmlNode *op)
{
	return is_probe(op) && number_of(op, "rc-code", 0) == OCF_GENERIC_ERROR;
}

struct cib_history cib_last_history(const struct cib_node *node, const struct cib_primitive *p)
{
	const xmlNode *lrm = child_of(child_of(node->state, "lrm"), "lrm_resources"), *last = NULL;
	struct cib_history h = { .is_probed = false };
	long failed_call = LONG_MIN;

	FOR_EACH_CHILD (resource, lrm, "lrm_resource") {
		const xmlNode *own = is_history_of(resource, p->id) ? resource : NULL;

		FOR_EACH_CHILD (op, own, "lrm_rsc_op") {
			h.has_failed |= has_failed(op) && !is_soft_probe_failure(op);
			h.is_unfit |= number_of(op, "rc-code", 0) == OCF_NOT_INSTALLED;
			if (has_failed(op) && call_of(op) > failed_call) {
				failed_call = call_of(op);
				h.failure = attr_of(op, "exit-reason");
				h.failed_s = number_of(op, "last-rc-change", 0);
			}
			if (last == NULL || call_of(op) > call_of(last))
				last = op;
		}
	}
	if (last == NULL)
		return h;
	h.has_failed |= has_failed(last);
	results_read(last, &h);
	h.changed_s = number_of(last, "last-rc-change", 0);
	h.is_pending = call_of(last) == LONG_MAX;
	h.is_probed = !h.is_pending || !is_probe(last);
	h.is_stopped = !h.is_pending && !has_failed(last) && is_stop(last);
	h.is_absent =
	    !h.is_pending && is_probe(last) && number_of(last, "rc-code", 0) == OCF_NOT_RUNNING;
	h.is_started = !h.is_pending && !has_failed(last) && !is_stop(last) &&
		       number_of(last, "rc-code", 0) != OCF_NOT_RUNNING;
	return h;
}

struct cib_history cib_history(const struct cib_node *node, const struct cib_primitive *p)
{
	return cib_node_is_online(node) ? cib_last_history(node, p)
					: (struct cib_history){ .is_probed = false };
}
