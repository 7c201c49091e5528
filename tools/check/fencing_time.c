/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fencing_time.c: whether the configured fencing ends before clients give up (check.h).
 *
 * If only two nodes run cotdb, smbd on the remaining one is silent until the other is fenced (doc/design/doubt.md). So
 * is any smbd that waits for the DLM. The time is the sum of what is configured, for the node whose loss takes longest.
 * A device's own time is known only for SBD's disk, and counts as nothing otherwise.
 */
#include "config.h"
#include "check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "cib_check.h"
#include "tools/common/run.h"

#define MACOS_MS   45000U /* SMB_RESP_TIMO_W_LEASING in Apple's SMBClient */
#define WINDOWS_MS 60000U /* the default of SessTimeout */
#define DUMP_MS	   2000U
#define MSGWAIT	   "Timeout (msgwait)"

struct fencing_time {
	uint64_t delay_ms, wait_ms;
	const char *wait_name;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static bool do_all_clients_wait(const struct cib *cib, const struct cib_corosync *corosync)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	struct cib_names possible = { .n = 0 }, proved = { .n = 0 };
	size_t n;

	if (cotdb == NULL)
		return false;
	cib_servers_find(cib, corosync, (size_t)(cotdb - cib->primitives), &possible, &proved);
	n = possible.n < cib_clone_max(cib, cotdb) ? possible.n : cib_clone_max(cib, cotdb);
	return n == 2 || (n > 2 && check_has_dlm(cib));
}

/*
 * A quorum device votes once its server has given up on the lost node, after 1.5 heartbeats of 0.8 times its timeout
 * (corosync-qnetd(8), qdevice_net_instance_init_from_cmap()). corosync waits for the vote for at most sync_timeout.
 */
static uint64_t detection_ms(const struct cib_corosync *corosync)
{
	const uint64_t ring_ms = (uint64_t)corosync->token_ms + corosync->consensus_ms;
	const uint64_t vote_ms = (uint64_t)corosync->device_timeout_ms * 6 / 5;
	const uint64_t most_ms = ring_ms + corosync->device_sync_ms;

	return larger(ring_ms, vote_ms < most_ms ? vote_ms : most_ms);
}

/* Pacemaker applies it only without a majority, and if priorities differ (node_priority_fencing_delay()) */
static uint64_t priority_delay_ms(const struct cib *cib, const struct cib_corosync *corosync)
{
	bool has_priority = false;
	size_t n = 0;

	for (size_t i = 0; i < cib->n_nodes; i++) {
		const struct cib_node *node = &cib->nodes[i];

		n += !node->is_remote && node->id != NULL && cib_is_member(corosync, node);
	}
	for (size_t i = 0; i < cib->n_primitives; i++)
		has_priority |= cib_score(cib_meta(cib, &cib->primitives[i], "priority").text) != 0;
	return n == 2 && has_priority ? cib_time_ms(cib_property(cib, "priority-fencing-delay"), 0)
				      : 0;
}

static int dump_become(const void *device)
{
	const char *argv[] = { "sbd", "-d", device, "dump", NULL };

	(void)run_exec(argv);
	argv[0] = "/usr/sbin/sbd"; /* only root has that in PATH */
	return run_exec(argv);
}

/* sbd(8) asks for the same timeouts on all disks, so one is enough. 0: not known */
static uint64_t msgwait_ms(const struct cib_primitive *p, const struct sbd_conf *sbd)
{
	const char *list = cib_param(p, "devices").text, *line;
	char device[SBD_DEVICE_SIZE];
	unsigned int seconds = 0;
	struct run r;

	if (sbd == NULL || p->type == NULL ||
	    (strcmp(p->type, "fence_sbd") != 0 && strcmp(p->type, "external/sbd") != 0))
		return 0;
	if (list == NULL)
		list = cib_param(p, "sbd_device").text;
	if (list == NULL)
		list = sbd->device;
	list += strspn(list, " ");
	(void)snprintf(device, sizeof(device), "%.*s", (int)strcspn(list, ",; "), list);
	if (device[0] != '/')
		return 0;
	r = run_function(dump_become, device, DUMP_MS);
	line = r.output != NULL ? strstr(r.output, MSGWAIT) : NULL;
	if (line == NULL || sscanf(line, MSGWAIT " : %6u", &seconds) != 1)
		seconds = 0;
	free(r.output);
	return 1000 * (uint64_t)seconds;
}

static bool has_node_without_device(const struct cib *cib, const struct cib_corosync *corosync)
{
	for (size_t i = 0; i < cib->n_nodes; i++) {
		const struct cib_node *n = &cib->nodes[i];

		if (!n->is_remote && n->id != NULL && n->name != NULL &&
		    cib_is_member(corosync, n) &&
		    check_watchdog_use(cib, n->name) == WATCHDOG_ALONE)
			return true;
	}
	return false;
}

static struct fencing_time slowest_find(const struct cib *cib, const struct cib_corosync *corosync,
					const struct sbd_conf *sbd)
{
	struct fencing_time slowest = { .wait_name = "the wait for the watchdog" };

	if (has_node_without_device(cib, corosync))
		slowest.wait_ms = check_watchdog_wait_ms(cib, sbd);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		struct fencing_time t = { .wait_name = "SBD's msgwait" };

		if (!cib_is_running_device(p) || check_is_watchdog_device(p))
			continue;
		/* "delay" is the fence agents' own parameter */
		t.delay_ms =
		    check_device_delay_ms(p) + cib_timeout_ms(cib_param(p, "delay").text, 0);
		t.wait_ms = msgwait_ms(p, sbd);
		if (t.delay_ms + t.wait_ms > slowest.delay_ms + slowest.wait_ms)
			slowest = t;
	}
	slowest.delay_ms += priority_delay_ms(cib, corosync);
	return slowest;
}

static void part_add(struct cib_names *parts, const char *name, uint64_t ms)
{
	char text[64];

	(void)snprintf(text, sizeof(text), "%s %" PRIu64 " s", name, (ms + 500) / 1000);
	if (ms > 0)
		cib_names_add(parts, text);
}

void check_fencing_time(const struct cib *cib, const struct cib_corosync *corosync,
			const struct sbd_conf *sbd, struct cib_findings *f)
{
	struct cib_names parts = { .n = 0 };
	struct fencing_time t;
	uint64_t all_ms;

	if (!cib_is_fencing_enabled(cib) || !cib_has_fencing_device(cib) ||
	    !do_all_clients_wait(cib, corosync))
		return;
	t = slowest_find(cib, corosync, sbd);
	all_ms = detection_ms(corosync) + t.delay_ms + t.wait_ms;
	if (all_ms < MACOS_MS)
		return;
	part_add(&parts, "corosync", detection_ms(corosync));
	part_add(&parts, "fencing delays", t.delay_ms);
	part_add(&parts, t.wait_name, t.wait_ms);
	cib_findings_add(f, CIB_RULE_FENCING_SLOW, 0,
			 "it can take %" PRIu64 " s (%s), but macOS waits %u s%s",
			 (all_ms + 500) / 1000, parts.text, MACOS_MS / 1000,
			 all_ms >= WINDOWS_MS ? " and Windows 60 s" : "");
}
