/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_vetoes.c: which rows of lib/veto.def hold for a node. Functions of Pacemaker are named as in 2.1.5; 3.0 does the same.
 *
 * Rules about the time are not evaluated here. A setting that one of them may change counts as forbidding: Pacemaker
 * still fences a lost node by itself whenever it is allowed to.
 */
#include "config.h"

#include <strings.h>
#include "cib_private.h"
#include "cib_status.h"
#include "lib/veto.h"

static bool is_word(const char *text, const char *word)
{
	return text != NULL && strcasecmp(text, word) == 0;
}

static bool property_may_be(const struct cib *cib, const char *name, bool value)
{
	for (size_t i = 0; i < cib->n_properties; i++) {
		const struct cib_pair *p = &cib->properties[i];

		if (p->ruled != NULL && strcmp(p->name, name) == 0 &&
		    cib_is_true(p->value, !value) == value)
			return true;
	}
	return false;
}

static enum truth primitive_is_unmanaged(const struct cib *cib, const struct cib_primitive *p)
{
	if (cib_primitive_hands_off(cib, p) != CIB_MANAGED)
		return YES;
	if (cib_meta(cib, p, "is-managed").open_set != NULL ||
	    cib_meta(cib, p, "maintenance").open_set != NULL)
		return MAYBE;
	return NO;
}

/* With these values of on-fail, a failure causes no stop, and so no fencing (unpack_rsc_op_failure()) */
static bool primitive_is_left_failed(const struct cib *cib, const struct cib_primitive *p)
{
	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *op = &p->ops[i];
		const char *on_fail;

		if (!is_word(op->name, "monitor") || !op->is_enabled ||
		    is_word(op->role, "Stopped"))
			continue;
		on_fail = cib_op_value(cib, p, op, "monitor", "on-fail").text;
		if (is_word(on_fail, "block") || is_word(on_fail, "ignore"))
			return true;
	}
	return false;
}

static uint16_t resources_vetoes(const struct cib *cib)
{
	bool is_any_managed = false;
	uint16_t vetoes = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		enum truth is_unmanaged = primitive_is_unmanaged(cib, p);

		is_any_managed |= is_unmanaged != YES;
		if (cib_is_cotdb(p) && is_unmanaged != NO)
			vetoes |= VETO_BIT(VETO_UNMANAGED);
		if (cib_is_cotdb(p) && primitive_is_left_failed(cib, p))
			vetoes |= VETO_BIT(VETO_ON_FAIL);
	}
	/* any_managed_resources(), for which fencing devices count, too */
	if (!is_any_managed && cib->n_primitives > 0)
		vetoes |= VETO_BIT(VETO_NOTHING_MANAGED);
	return vetoes;
}

/* A Pacemaker that starts has the configuration of its last run, and no history, until the DC has replaced its CIB */
static bool status_is_empty(const xmlNode *status)
{
	FOR_EACH_CHILD (state, status, "node_state")
		if (cib_state_has_history(state))
			return false;
	return status != NULL;
}

uint16_t cib_cluster_vetoes(const struct cib *cib)
{
	const struct cib_fencing_option enabled = cib_fencing_option(cib, "enabled");
	uint16_t vetoes = resources_vetoes(cib);

	if (!cib_is_fencing_enabled(cib))
		vetoes |= VETO_BIT(VETO_DISABLED);
	if (cib_is_true(cib_property(cib, "maintenance-mode"), false))
		vetoes |= VETO_BIT(VETO_MAINTENANCE);
	if (property_may_be(cib, "maintenance-mode", true) ||
	    property_may_be(cib, enabled.old_name, false) ||
	    property_may_be(cib, enabled.new_name, false))
		vetoes |= VETO_BIT(VETO_RULE);
	if (status_is_empty(cib_status(cib)))
		vetoes |= VETO_BIT(VETO_STARTING);
	return vetoes;
}

/* determine_online_status_fencing() leaves a node alone that is expected to be down. A fenced one is, too, but its
 * history is erased then (send_stonith_update()); and cotdb may need a second fencing, if the first began too early
 * to count. */
static bool node_has_stopped(const xmlNode *state)
{
	return state != NULL && is_word(attr_of(state, "expected"), "down") &&
	       cib_state_has_history(state);
}

/* A probe that finds nothing also follows a loss of power, and Pacemaker starts the daemon then. On standby it does not,
 * and after a refresh or a restart of Pacemaker that probe is all that is left of an orderly stop. */
static bool daemon_has_stopped(const struct cib *cib, const struct cib_node *node)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	struct cib_history h;

	if (node == NULL || cotdb == NULL)
		return false;
	h = cib_history(node, cotdb);
	return !h.has_failed &&
	       (h.is_stopped ||
		(h.is_absent && cib_is_true(cib_node_value(node, "standby"), false)));
}

/* A probe is no proof: it also finds nothing where the daemon was killed, and clients still have its databases */
static bool stop_is_proven(const struct cib *cib, const struct cib_node *node)
{
	return node != NULL && cib_cotdb(cib) != NULL &&
	       (cib_node_is_online(node) || node_has_stopped(node->state)) &&
	       cib_last_history(node, cib_cotdb(cib)).is_stopped &&
	       !cib_last_history(node, cib_cotdb(cib)).has_failed;
}

uint16_t cib_node_vetoes(const struct cib *cib, uint32_t nodeid)
{
	uint16_t vetoes = 0;

	if (cib_is_true(cib_node_attribute(cib, nodeid, "maintenance"), false))
		vetoes |= VETO_BIT(VETO_NODE_MAINTENANCE);
	if (node_has_stopped(cib_node_state(cib, nodeid)))
		vetoes |= VETO_BIT(VETO_STOPPED);
	/* handle_startup_fencing() */
	if (!cib_is_true(cib_property(cib, "startup-fencing"), true) &&
	    cib_node_state(cib, nodeid) == NULL)
		vetoes |= VETO_BIT(VETO_UNSEEN);
	if (daemon_has_stopped(cib, cib_node_of(cib, nodeid)))
		vetoes |= VETO_BIT(VETO_DAEMON_STOPPED);
	if (stop_is_proven(cib, cib_node_of(cib, nodeid)))
		vetoes |= VETO_STOP_IS_PROVEN;
	return vetoes;
}
