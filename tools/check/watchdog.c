/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * watchdog.c: the quorum, the timeouts and sbd's settings for fencing by watchdog, which is SBD without a disk (check.h).
 *
 * Nothing confirms such a fencing. A node that loses quorum stops feeding its watchdog, and Pacemaker takes it for off
 * after stonith-watchdog-timeout. doc/design/fencing.md derives the timeouts.
 */
#include "config.h"
#include "check.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "tools/common/fix_text.h"

#define VARIABLE	"SBD_WATCHDOG_TIMEOUT="
#define DEVICE_MARGIN_S 5U /* as crmsh chooses it */
#define NOTICE_S                                                                                   \
	5U /* our allowance for the loss of quorum to reach sbd, through Pacemaker and its CIB */
#define RESTART "restart this node's cluster services"

bool check_is_watchdog_device(const struct cib_primitive *p)
{
	return p->type != NULL && strcmp(p->type, "fence_watchdog") == 0;
}

/* A device of the type fence_watchdog limits this fencing to its nodes (node_does_watchdog_fencing() in the fencer) */
enum watchdog_use check_watchdog_use(const struct cib *cib, const char *node)
{
	bool has_device = false;

	if (!cib_has_watchdog_fencing(cib))
		return WATCHDOG_UNUSED;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (!cib_is_running_device(p))
			continue;
		if (!check_is_watchdog_device(p))
			has_device |= cib_device_may_fence(p, node);
		else if (node[0] != '\0' && !cib_device_may_fence(p, node))
			return WATCHDOG_UNUSED;
	}
	return has_device ? WATCHDOG_FALLBACK : WATCHDOG_ALONE;
}

/* For a negative value Pacemaker doubles the variable, and knows neither sbd's default nor its options */
uint64_t check_watchdog_wait_ms(const struct cib *cib, const struct sbd_conf *sbd)
{
	const char *text = cib_fencing_option(cib, "watchdog-timeout").text;

	if (text != NULL && text[0] == '-')
		return sbd != NULL ? 2 * sbd->variable_ms : 0;
	return cib_time_ms(text, 0);
}

static void property_advise(const struct cib *cib, const char *name, uint64_t ms,
			    struct cib_findings *f)
{
	const struct cib_fencing_option o = cib_fencing_option(cib, name);

	cib_findings_cure(f, FIX_SET_PROPERTY("%s", "%" PRIu64 "s"), o.name, (ms + 999) / 1000);
}

static unsigned int device_sync_s(const struct cib_corosync *corosync)
{
	return (unsigned int)(((uint64_t)corosync->device_sync_ms + 999) / 1000);
}

/* The longest time until a node that is cut off has been reset, from when the others have noticed its loss */
static uint64_t reset_s(const struct cib_corosync *corosync, const struct sbd_conf *sbd,
			uint64_t watchdog_s)
{
	const unsigned int sync_s = device_sync_s(corosync);

	return (sync_s > NOTICE_S ? sync_s : NOTICE_S) + (uint64_t)sbd->feeding_s + watchdog_s;
}

/* Twice the watchdog's timeout is what Pacemaker takes for a negative value (pacemaker-controld(7)) */
static uint64_t least_wait_s(const struct cib_corosync *corosync, const struct sbd_conf *sbd,
			     uint64_t watchdog_s)
{
	const uint64_t seconds = reset_s(corosync, sbd, watchdog_s);

	return seconds > 2 * watchdog_s ? seconds : 2 * watchdog_s;
}

/* sbd 1.5 distrusts a quorum device that may be slower than the watchdog, and so resets the node
 * (sbd_cpg_membership_health_update()) */
static void device_check(const struct cib *cib, const struct cib_corosync *corosync,
			 const struct sbd_conf *sbd, struct cib_findings *f)
{
	const unsigned int sync_s = device_sync_s(corosync);

	if (sbd->watchdog_s > sync_s)
		return;
	cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
			 VARIABLE "%u is not above the quorum device's sync_timeout of %u s",
			 sbd->watchdog_s, sync_s);
	cib_findings_cure(f,
			  "first set %s to %" PRIu64 " s; then set " VARIABLE
			  "%u in SBD's file on each node, and restart its cluster services",
			  cib_fencing_option(cib, "watchdog-timeout").name,
			  least_wait_s(corosync, sbd, sync_s + DEVICE_MARGIN_S),
			  sync_s + DEVICE_MARGIN_S);
}

/* Returns how long Pacemaker has to wait */
static uint64_t wait_check(const struct cib *cib, const struct cib_corosync *corosync,
			   const struct sbd_conf *sbd, struct cib_findings *f)
{
	const struct cib_fencing_option o = cib_fencing_option(cib, "watchdog-timeout");
	const uint64_t wait_ms = check_watchdog_wait_ms(cib, sbd);
	const uint64_t least_ms = 1000 * least_wait_s(corosync, sbd, sbd->watchdog_s);

	if (wait_ms >= least_ms)
		return wait_ms;
	if (wait_ms == 0)
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
				 "%s=%.32s turns this fencing off, because "
				 "%s sets no SBD_WATCHDOG_TIMEOUT",
				 o.name, o.text, sbd->path);
	else if (wait_ms < 2000 * (uint64_t)sbd->watchdog_s)
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
				 "%s=%.32s is less than twice " VARIABLE "%u", o.name, o.text,
				 sbd->watchdog_s);
	else
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
				 "Pacemaker waits %" PRIu64 " s, but with " VARIABLE
				 "%u a node that is cut off may run for %" PRIu64 " s",
				 wait_ms / 1000, sbd->watchdog_s,
				 reset_s(corosync, sbd, sbd->watchdog_s));
	property_advise(cib, "watchdog-timeout", least_ms, f);
	return least_ms;
}

/* The request for a fencing has to outlast the wait; crmsh adds a fifth */
static void request_check(const struct cib *cib, uint64_t wait_ms, struct cib_findings *f)
{
	const uint64_t request_ms = wait_ms * 6 / 5;

	if (cib_fence_timeout_ms(cib) >= request_ms)
		return;
	cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, 0,
			 "%s is %" PRIu64 " s, but a fencing needs %" PRIu64 " s",
			 cib_fencing_option(cib, "timeout").name, cib_fence_timeout_ms(cib) / 1000,
			 (request_ms + 999) / 1000);
	property_advise(cib, "timeout", request_ms, f);
}

/* If the node has a device, Pacemaker relies on its watchdog only after that has failed */
static void unsafe_report(const struct sbd_conf *sbd, const char *setting, const char *effect,
			  enum watchdog_use use, uint32_t nodeid, struct cib_findings *f)
{
	if (setting == NULL)
		return;
	cib_findings_add(f, CIB_RULE_WATCHDOG_UNSAFE, nodeid, "%s has %s, so %s", sbd->path,
			 setting, effect);
	if (use != WATCHDOG_FALLBACK || f->is_out_of_memory)
		return;
	f->list[f->n - 1].severity = CIB_WARNING;
	cib_findings_cure(
	    f, "%s",
	    "if every node has a fencing device, set stonith-watchdog-timeout to 0; otherwise "
	    "remove that setting, and " RESTART);
}

/* Returns whether the watchdog's timeout is known. With a disk it is not: sbd takes it from there. */
static bool settings_check(const struct sbd_conf *sbd, enum watchdog_use use, uint32_t nodeid,
			   struct cib_findings *f)
{
	if (sbd->problem != NULL) {
		cib_findings_add(f, CIB_RULE_WATCHDOG_UNCHECKED, nodeid, "%s: %s", sbd->path,
				 sbd->problem);
		return false;
	}
	/* While it can read a disk, inquisitor_child() feeds the watchdog whatever Pacemaker reports */
	unsafe_report(sbd, sbd->uses_disk, "sbd keeps the node running without quorum", use, nodeid,
		      f);
	unsafe_report(sbd, sbd->disables_watchdog, "no watchdog resets the node if it hangs", use,
		      nodeid, f);
	unsafe_report(sbd, sbd->ignores_cluster, "sbd does not watch both corosync and Pacemaker",
		      use, nodeid, f);
	if (sbd->uses_disk != NULL)
		return false;
	if (sbd->watchdog_s == 0)
		cib_findings_add(f, CIB_RULE_WATCHDOG_UNCHECKED, nodeid,
				 "%s: the watchdog's timeout is not a time of 1 s or more; a "
				 "comment after a value counts as part of it",
				 sbd->path);
	return sbd->watchdog_s > 0;
}

void check_watchdog(const struct cib *cib, const struct cib_corosync *corosync,
		    const struct sbd_conf *sbd, struct cib_findings *f)
{
	const enum watchdog_use use =
	    check_watchdog_use(cib, check_node_name(corosync, corosync->own_nodeid));
	uint64_t wait_ms = check_watchdog_wait_ms(cib, sbd);

	if (!cib_has_watchdog_fencing(cib))
		return;
	if (corosync->is_two_node)
		cib_findings_add(f, CIB_RULE_WATCHDOG_TWO_NODE, 0, "%s", "");
	if (sbd != NULL && use != WATCHDOG_UNUSED &&
	    settings_check(sbd, use, corosync->own_nodeid, f)) {
		device_check(cib, corosync, sbd, f);
		wait_ms = wait_check(cib, corosync, sbd, f);
	}
	request_check(cib, wait_ms, f);
}
