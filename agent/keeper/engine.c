/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine.c: the daemon's engine, as the keeper sees it.
 *
 * smbd ends by itself when the engine does, and the supervisor starts the next one within a moment.
 * So that end is no failure of smbd, and Pacemaker need not know of it, as it need not know of the
 * engine's: smbd is started again as soon as the next engine is active (run.c).
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "lib/compat.h"
#include "lib/cotdb.h"
#include "lib/exit_reason.h"
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "lib/status/ask.h"
#include "daemon/common/supervisor_ask.h"

#define ASK_MS 200U
#define END_MS 500 /* an engine that ends by itself closes its clients' connections first */

int keeper_engine_open(const char *run_dir, struct keeper_engine *e)
{
	struct supervisor_answer a;
	int error = supervisor_ask(run_dir, "status", ASK_MS, &a);

	keeper_engine_close(e);
	if (error != 0)
		return error;
	if (a.engine_pid <= 0)
		return -ESRCH;
	e->pidfd = pidfd_open(a.engine_pid, 0);
	if (e->pidfd < 0)
		return -errno;
	e->pid = a.engine_pid;
	return 0;
}

void keeper_engine_close(struct keeper_engine *e)
{
	if (e->pidfd >= 0)
		(void)close(e->pidfd);
	*e = (struct keeper_engine){ .pidfd = -1 };
}

bool keeper_engine_has_ended(const struct keeper_engine *e)
{
	struct pollfd p = { .fd = e->pidfd, .events = POLLIN };

	return e->pidfd >= 0 && poll(&p, 1, END_MS) == 1;
}

enum keeper_engine_next keeper_engine_next(const char *run_dir, const struct keeper_engine *old)
{
	struct supervisor_answer a;
	int error = supervisor_ask(run_dir, "status", ASK_MS, &a);

	if (error == -ETIMEDOUT)
		return KEEPER_ENGINE_COMES;
	if (error != 0)
		return KEEPER_ENGINE_NONE;
	switch (a.state) {
	case SUPERVISOR_ACTIVE: /* it may not know yet that the old one has ended */
		return a.engine_pid != old->pid ? KEEPER_ENGINE_ACTIVE : KEEPER_ENGINE_COMES;
	case SUPERVISOR_STARTING:
	case SUPERVISOR_DEGRADED:
		return KEEPER_ENGINE_COMES;
	case SUPERVISOR_STOPPING:
	case SUPERVISOR_FAILED:
		break;
	}
	return KEEPER_ENGINE_NONE;
}

/* ---- what keeps clients waiting ----------------------------------------------------------------- */

static int left_ms(uint64_t deadline_ms)
{
	uint64_t now = monotonic_ms();

	return now < deadline_ms ? (int)(deadline_ms - now) : 0;
}

/* A traverse or a commit may wait for this node alone, and a request that is tried again waits for no node */
static bool wait_is_for_others(struct json_object *wait, const char *own_name)
{
	const char *kind = field_text(wait, "kind", "");

	if (strcmp(kind, "traverse") != 0 && strcmp(kind, "commit") != 0)
		return strcmp(kind, "retry") != 0;
	for (size_t i = 0; i < field_count(wait, "nodes"); i++) {
		const char *name = json_object_get_string(field_at(wait, "nodes", i));

		if (name != NULL && strcmp(name, own_name) != 0)
			return true;
	}
	return false;
}

static bool wait_holds_up_recovery(struct json_object *wait)
{
	for (size_t i = 0; i < field_count(wait, "work"); i++) {
		const char *work = json_object_get_string(field_at(wait, "work", i));

		if (work != NULL && (strcmp(work, "sweep") == 0 || strcmp(work, "freeze") == 0))
			return true;
	}
	return false;
}

/* By the status's list of waits (daemon/engine/waits/waits.c). A process of this node that keeps a lock may be waiting
 * for the cluster itself. But if it holds up a recovery, all other waits follow from that. */
static enum keeper_holdup waits_look(struct json_object *status, uint32_t own, char *text,
				     size_t size)
{
	bool is_recovering = field_bool(status, "is_recovering", false), has_holder = false;
	const char *why = is_recovering ? "cotdbd is in recovery" : NULL;

	for (size_t i = 0; i < field_count(status, "waiting.list"); i++) {
		struct json_object *wait = field_at(status, "waiting.list", i);
		bool is_here = field_number(wait, "holder.pnn", CTDB_MAX_NODES) == own;

		/* smbd answers a negotiation without these locks */
		if (strcmp(field_text(wait, "kind", ""), "samba-lock") == 0)
			continue;
		if (is_here && is_recovering && wait_holds_up_recovery(wait))
			return KEEPER_HOLDUP_HERE;
		has_holder |= is_here;
		if (!is_here && why == NULL &&
		    wait_is_for_others(wait, field_text(status, "node.name", "")))
			why = field_text(wait, "sentence", "");
	}
	if (why == NULL)
		return has_holder ? KEEPER_HOLDUP_HERE : KEEPER_HOLDUP_NONE;
	(void)snprintf(text, size, "%s", why);
	return KEEPER_HOLDUP_CLUSTER;
}

/* The daemon is active beside a silent member until corosync gives that up. Samba may wait for it in ways that
 * are in no list: for a control, or for the message that a g_lock is free. */
static bool has_silent_member(struct cotdb *h, struct json_object *status, uint64_t deadline_ms,
			      char *text, size_t size)
{
	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *node = field_at(status, "nodes", i);
		struct cotdb_control ping = { .opcode = CTDB_CONTROL_PING,
					      .pnn = (uint32_t)field_number(node, "pnn", 0) };

		if (strcmp(field_text(node, "state", ""), "active") != 0)
			continue;
		cotdb_set_timeout(h, left_ms(deadline_ms));
		if (cotdb_control(h, &ping, NULL) != 0) {
			(void)snprintf(text, size, "%s does not answer",
				       field_text(node, "name", "a node"));
			return true;
		}
	}
	return false;
}

static enum keeper_holdup engine_look(const char *socket, uint64_t deadline_ms, char *text,
				      size_t size)
{
	enum keeper_holdup holdup = KEEPER_HOLDUP_CLUSTER;
	struct json_object *status = NULL;
	struct cotdb *h = NULL;

	if (cotdb_connect(&h, socket, left_ms(deadline_ms)) != 0 ||
	    status_ask(h, cotdb_pnn(h), &status) != 0)
		(void)snprintf(text, size, "the engine of cotdbd does not answer");
	else if (!field_bool(status, "is_active", true))
		(void)snprintf(text, size, "cotdbd is in recovery");
	else if (!has_silent_member(h, status, deadline_ms, text, size))
		holdup = waits_look(status, cotdb_pnn(h), text, size);
	json_object_put(status);
	cotdb_close(h);
	return holdup;
}

enum keeper_holdup keeper_engine_holdup(const char *run_dir, unsigned int timeout_ms, char *text,
					size_t size)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct supervisor_answer a;
	int error = supervisor_ask(run_dir, "status", timeout_ms, &a);

	if (error == -ETIMEDOUT) {
		(void)snprintf(text, size, "cotdbd does not answer");
		return KEEPER_HOLDUP_CLUSTER;
	}
	if (error != 0 || a.state == SUPERVISOR_STOPPING || a.state == SUPERVISOR_FAILED)
		return KEEPER_HOLDUP_NONE; /* there is nothing to wait for */
	if (a.state != SUPERVISOR_ACTIVE) {
		exit_reason_of(a.reason, a.text, text, size);
		return KEEPER_HOLDUP_CLUSTER;
	}
	/* The monitor has to work with any release, and 0.1 names no socket */
	return a.socket[0] != '\0' ? engine_look(a.socket, deadline_ms, text, size)
				   : KEEPER_HOLDUP_NONE;
}

/* ---- databases that wait ---- */

/* One that is damaged everywhere, and whose loss has been accepted, does not count: Samba may not need it */
static bool missing_look(struct json_object *status, char *text, size_t size)
{
	FOR_EACH_IN (missing, field(status, "floors.missing")) {
		const char *node = json_object_get_string(field_at(missing, "nodes", 0));

		if (field(missing, "version") == NULL && field_bool(missing, "is_damaged", false))
			continue;
		(void)snprintf(text, size, "the newest %s is on %s; see cotdb health",
			       field_text(missing, "database", "?"),
			       node != NULL ? node : "no node");
		return true;
	}
	return false;
}

int keeper_engine_lacks_data(const char *run_dir, unsigned int timeout_ms, char *text, size_t size)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct json_object *status = NULL;
	struct supervisor_answer a;
	struct cotdb *h = NULL;
	int rc = supervisor_ask(run_dir, "status", timeout_ms, &a);

	if (rc != 0)
		return rc;
	rc = cotdb_connect(&h, a.socket, left_ms(deadline_ms));
	if (rc == 0)
		rc = status_ask(h, cotdb_pnn(h), &status);
	if (rc == 0)
		rc = missing_look(status, text, size);
	json_object_put(status);
	cotdb_close(h);
	return rc;
}
