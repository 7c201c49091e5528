/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_status.c: the resources' histories and fail counts in the CIB's status section (cib_status.h), and a resource's state
 * on a node, which its last operation (by call-id) gives.
 *
 * Both are under the primitive's id, or for an instance of a clone under ID:NUMBER (pe_base_name_end()). A fail count is
 * named fail-count-THAT#OPERATION_INTERVAL, and those of a resource are added up (generate_fail_regex() and
 * update_failcount_for_attr() of Pacemaker 2.1.5 to 3.0).
 */
#include "config.h"
#include "cib_status.h"

#include <ctype.h>
#include <limits.h>
#include "cib_operation.h"
#include "cib_private.h"

/* ---- names ---- */

/* The length of the name's first len bytes without an instance's number */
static size_t owner_len(const char *name, size_t len)
{
	size_t end = len;

	while (end > 0 && isdigit((unsigned char)name[end - 1]))
		end--;
	return end > 1 && end < len && name[end - 1] == ':' ? end - 1 : len;
}

static struct cib_id owner_of(const char *name, size_t len)
{
	struct cib_id id = {};

	len = owner_len(name, len);
	if (len < sizeof(id.text))
		memcpy(id.text, name, len);
	return id;
}

struct cib_id cib_instance_owner(const char *name)
{
	return owner_of(name, strlen(name));
}

static bool is_owned_by(const char *name, size_t len, const char *id)
{
	return id != nullptr && id[0] != '\0' && owner_len(name, len) == strlen(id) &&
	       strncmp(name, id, strlen(id)) == 0;
}

/* ---- fail counts ---- */

/* The name without its prefix, which has a '#'; NULL: n is no fail count */
static const char *fail_count_name(const xmlNode *n)
{
	static constexpr char prefix[] = "fail-count-";
	const char *name = is_element(n, "nvpair") ? attr_of(n, "name") : nullptr;

	return name != nullptr && strncmp(name, prefix, strlen(prefix)) == 0 &&
		       strchr(name, '#') != nullptr
		   ? name + strlen(prefix)
		   : nullptr;
}

struct cib_id cib_fail_count_owner(const xmlNode *n)
{
	const char *name = fail_count_name(n);

	return name != nullptr ? owner_of(name, strcspn(name, "#")) : (struct cib_id){};
}

bool cib_fail_count_is_infinite(const xmlNode *state, const char *id, const char *operation)
{
	long long sum = 0;

	FOR_EACH_CHILD (set, child_of(state, "transient_attributes"), "instance_attributes") {
		FOR_EACH_CHILD (pair, set, "nvpair") {
			const char *name = fail_count_name(pair);

			if (name != nullptr && is_owned_by(name, strcspn(name, "#"), id) &&
			    (operation == nullptr || strcmp(strchr(name, '#') + 1, operation) == 0))
				sum += cib_score(attr_of(pair, "value"));
		}
	}
	return sum >= cib_score("INFINITY");
}

/* ---- histories ---- */

bool cib_state_has_history(const xmlNode *state)
{
	return child_of(state, "lrm") != nullptr;
}

xmlNode *cib_histories(const xmlNode *state)
{
	return child_of(child_of(state, "lrm"), "lrm_resources");
}

static const char *history_name(const xmlNode *n)
{
	const char *name = is_element(n, "lrm_resource") ? attr_of(n, "id") : nullptr;

	return name != nullptr ? name : "";
}

bool cib_is_history_of(const xmlNode *n, const char *id)
{
	const char *name = history_name(n);

	return is_owned_by(name, strlen(name), id);
}

struct cib_id cib_history_owner(const xmlNode *n)
{
	return cib_instance_owner(history_name(n));
}

xmlNode *cib_history_find(const xmlNode *state, const char *id)
{
	FOR_EACH_HISTORY (history, state)
		if (cib_is_history_of(history, id))
			return history;
	return nullptr;
}

const xmlNode *cib_history_failure(const xmlNode *history, bool *is_last)
{
	const xmlNode *failed = nullptr;
	long last_call = -1, failed_call = -1;

	FOR_EACH_RESULT (op, history) {
		const long call = number_of(op, "call-id", -1);

		if (call > last_call)
			last_call = call;
		if (has_failed(op) && call >= failed_call) {
			failed_call = call;
			failed = op;
		}
	}
	*is_last = failed != nullptr && failed_call == last_call;
	return failed;
}

/* ---- a resource's state ---- */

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

	FOR_EACH_RESULT (op, last->parent)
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
	FOR_EACH_RESULT (op, last->parent) {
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
	const xmlNode *last = NULL;
	struct cib_history h = { .is_probed = false };
	long failed_call = LONG_MIN;

	FOR_EACH_HISTORY (resource, node->state) {
		const xmlNode *own = cib_is_history_of(resource, p->id) ? resource : NULL;

		FOR_EACH_RESULT (op, own) {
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
