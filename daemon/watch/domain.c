/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain.c: starts the probes of a domain member, and judges their results.
 *
 * Most probes cost the controller one request on winbindd's open connection. A thorough one makes winbindd log in
 * again, which alone proves the machine password. It runs every few minutes, after a change of secrets.tdb, after a
 * failure, and when another node's test changes, so that the nodes find a common fault together.
 *
 * They do not find its end together: winbindd avoids a controller that has failed for a minute
 * (FAILED_CONNECTION_CACHE_TIMEOUT). So the first node to recover does not pass the test until the others have had time.
 */
#include "config.h"
#include "watch.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define THOROUGH_EVERY_MS 300000U
#define THOROUGH_HANG_MS  10000U /* winbindd may have to find a controller first */
#define PAUSE_MAX_MS	  20000U
#define PROBE_LIMIT_MS	  90000U /* longer than "winbind request timeout" */
#define CATCH_UP_MS	  90000U

bool domain_is_member(const struct watch *w)
{
	const char *security;

	if (w->conf.n_sections == 0)
		return false;
	security = smb_conf_text(&w->conf, 0, "security", "AUTO");
	return strcasecmp(security, "ADS") == 0 || strcasecmp(security, "DOMAIN") == 0 ||
	       (strcasecmp(security, "AUTO") == 0 &&
		strcasecmp(smb_conf_text(&w->conf, 0, "server role", ""), "member server") == 0);
}

static void report_take(struct watch *w)
{
	struct domain_test *t = &w->domain;
	struct admission *a = &t->admission;
	uint64_t pause_ms;

	if (t->probe.status != 0 ||
	    pread(t->probe.out, &t->last, sizeof(t->last), 0) != sizeof(t->last))
		t->last = (struct domain_report){ .result.state = ADMISSION_UNTESTED };
	job_drop(&t->probe);
	admission_take(w, a, &t->last.result);
	if (t->last.result.state == ADMISSION_OK || t->last.result.state >= ADMISSION_NO_ID)
		return;
	t->thorough_due_ms = 0;
	/* The controller logs each refused login, and users' requests queue behind a search for a controller */
	pause_ms = admission_has_fault(a) && a->result.state != ADMISSION_NO_WINBINDD
		       ? ms_since(w->now_ms, a->since_ms)
		       : 0;
	if (pause_ms > ADMISSION_EVERY_MS)
		a->due_ms = w->now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
}

static void probe_start_if_due(struct watch *w, uint32_t failing_elsewhere)
{
	struct domain_test *t = &w->domain;
	struct admission *a = &t->admission;
	bool has_changed =
	    t->secrets_version != w->secrets_version || t->failing_elsewhere != failing_elsewhere;

	if (!has_changed && w->now_ms < a->due_ms)
		return;
	t->is_thorough = has_changed || w->now_ms >= t->thorough_due_ms;
	if (t->is_thorough)
		t->thorough_due_ms = w->now_ms + THOROUGH_EVERY_MS;
	if (t->is_thorough || t->config_changed_ms != w->config.changed_ms)
		t->last.has_searched = false;
	t->secrets_version = w->secrets_version;
	t->config_changed_ms = w->config.changed_ms;
	t->failing_elsewhere = failing_elsewhere;
	if (a->asked_ms == 0)
		a->asked_ms = w->now_ms;
	if (job_spawn(&t->probe, JOB_PROMPT, domain_probe_run, w, w->now_ms) == 0)
		return;
	t->thorough_due_ms = 0;
	admission_take(w, a, &(struct admission_result){ .state = ADMISSION_UNTESTED });
}

void domain_settle(struct watch *w)
{
	const struct serving_mount *others = serving_mount_find(&w->elsewhere, SERVING_DOMAIN);
	struct domain_test *t = &w->domain;
	struct admission *a = &t->admission;

	if (w->smbd != SMBD_STARTED || !domain_is_member(w)) {
		job_drop(&t->probe);
		*t = (struct domain_test){ .is_common = false };
		return;
	}
	if (t->probe.has_ended) {
		report_take(w);
	} else if (ms_since(w->now_ms, t->probe.started_ms) >= PROBE_LIMIT_MS) {
		job_drop(&t->probe);
		t->thorough_due_ms = 0;
	}
	admission_await(w, a, t->is_thorough ? THOROUGH_HANG_MS : PROBE_HANG_MS,
			"the domain does not answer");
	if (admission_has_fault(a))
		t->is_common |= others->failing > 0 && others->working == 0;
	else if (others->failing == 0 || ms_since(w->now_ms, a->since_ms) >= CATCH_UP_MS)
		t->is_common = false;
	if (admission_may_probe(w, a) && t->probe.pid == 0)
		probe_start_if_due(w, others->failing);
}

enum serving_result domain_result(const struct watch *w)
{
	enum serving_result result = admission_test(w, &w->domain.admission);

	return result == SERVING_WORKS && w->domain.is_common ? SERVING_UNKNOWN : result;
}

enum serving_fault domain_fault(const struct watch *w)
{
	return w->domain.is_common ? FAULT_DOMAIN_EVERYWHERE : FAULT_DOMAIN;
}
