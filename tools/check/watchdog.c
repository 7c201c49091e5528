/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * watchdog.c: the quorum and the timeouts of fencing by watchdog, which is SBD without a disk (check.h).
 *
 * Nothing confirms such a fencing. A node that loses quorum stops feeding its watchdog, and Pacemaker takes it for off
 * after stonith-watchdog-timeout.
 */
#include "config.h"
#include "check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VARIABLE "SBD_WATCHDOG_TIMEOUT="
#ifdef __s390__
#define SBD_DEFAULT_S 15U
#else
#define SBD_DEFAULT_S 5U
#endif
#define DEVICE_MARGIN_S 5U /* as crmsh chooses it */

/* systemd reads the file for sbd.service and pacemaker.service, and the last assignment counts. 0: it cannot be read */
unsigned int check_watchdog_read(const char *path)
{
	FILE *in = fopen(path, "re");
	unsigned long seconds = SBD_DEFAULT_S;
	char line[512];

	if (in == NULL)
		return 0;
	while (fgets(line, sizeof(line), in) != NULL) {
		const char *at = line + strspn(line, " \t");

		if (strncmp(at, VARIABLE, strlen(VARIABLE)) != 0)
			continue;
		at += strlen(VARIABLE);
		seconds = strtoul(at + strspn(at, " \t\"'"), NULL, 10);
	}
	(void)fclose(in);
	return seconds > 0 && seconds < 100000 ? (unsigned int)seconds : SBD_DEFAULT_S;
}

static void property_advise(const struct cib *cib, const char *name, uint64_t ms,
			    struct cib_findings *f)
{
	const struct cib_fencing_option o = cib_fencing_option(cib, name);
	char pair[80];

	(void)snprintf(pair, sizeof(pair), "%s-%s=%" PRIu64 "s",
		       o.text != NULL && o.text == o.new_text ? "fencing" : "stonith", name,
		       (ms + 999) / 1000);
	cib_findings_cure(f, "crm configure property %s; with pcs: pcs property set %s", pair,
			  pair);
}

/*
 * Twice the watchdog's timeout is what Pacemaker takes for a negative value (pacemaker-controld(7)). The request for a
 * fencing has to outlast that; crmsh adds a fifth. sbd 1.5 distrusts a quorum device that may be slower than the
 * watchdog, and so resets the node (sbd_cpg_membership_health_update()).
 */
static void timeouts_check(const struct cib *cib, const struct cib_corosync *corosync,
			   uint64_t watchdog_s, struct cib_findings *f)
{
	const char *text = cib_fencing_option(cib, "watchdog-timeout").text;
	const uint64_t least_ms = 2000 * watchdog_s;
	const uint64_t wait_ms = text[0] == '-' ? least_ms : cib_time_ms(text, 0);
	const uint64_t request_ms = (wait_ms > least_ms ? wait_ms : least_ms) * 6 / 5;
	const unsigned int sync_s = (corosync->device_sync_ms + 999U) / 1000U;

	if (watchdog_s > 0 && watchdog_s <= sync_s) {
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
				 VARIABLE "%" PRIu64
					  " is not above the quorum device's sync_timeout of %u s",
				 watchdog_s, sync_s);
		cib_findings_cure(f,
				  "first set stonith-watchdog-timeout to %u s; then set " VARIABLE
				  "%u in SBD's file on each node, and restart its cluster services",
				  2 * (sync_s + DEVICE_MARGIN_S), sync_s + DEVICE_MARGIN_S);
	}
	if (wait_ms < least_ms) {
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, corosync->own_nodeid,
				 "stonith-watchdog-timeout=%.32s is less than twice " VARIABLE
				 "%" PRIu64,
				 text, watchdog_s);
		property_advise(cib, "watchdog-timeout", least_ms, f);
	}
	if (cib_fence_timeout_ms(cib) < request_ms) {
		cib_findings_add(f, CIB_RULE_WATCHDOG_TIMEOUT, 0,
				 "stonith-timeout is %" PRIu64 " s, but a fencing needs %" PRIu64
				 " s",
				 cib_fence_timeout_ms(cib) / 1000, (request_ms + 999) / 1000);
		property_advise(cib, "timeout", request_ms, f);
	}
}

void check_watchdog(const struct cib *cib, const struct cib_corosync *corosync,
		    unsigned int watchdog_s, struct cib_findings *f)
{
	if (!cib_has_watchdog_fencing(cib))
		return;
	if (corosync->is_two_node)
		cib_findings_add(f, CIB_RULE_WATCHDOG_TWO_NODE, 0, "%s", "");
	timeouts_check(cib, corosync, watchdog_s, f);
}
