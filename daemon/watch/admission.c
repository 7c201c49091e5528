/* SPDX-License-Identifier: GPL-3.0-or-later */
/* admission.c: see admission.h */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>
#include "daemon/common/log.h"
#include "lib/cotdb.h"
#include "lib/monotonic.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"

#define AGAIN_MS  1000U
#define ENGINE_MS 3000U

static void result_set(struct watch *w, struct admission *a, const struct admission_result *r)
{
	bool is_fault = r->state >= ADMISSION_HANGS;

	if (is_fault != admission_has_fault(a)) {
		a->since_ms = w->now_ms;
		if (is_fault)
			log_warning("clients cannot get in; see cotdb health | why=%s", r->why);
		else if (r->state == ADMISSION_OK)
			log_notice("a fault that kept clients out has ended | why=%s",
				   a->result.why);
	}
	if (r->state != a->result.state)
		watch_changed(w, PART_NOW);
	a->result = *r;
}

/* What a probe may do depends on the settings, and changes made while smbd was stopped are read only after its start */
bool admission_may_probe(const struct watch *w, const struct admission *a)
{
	return w->is_active && (a->result.state != ADMISSION_UNTESTED ||
				w->config.outdated_ms == 0 || w->config.error[0] != '\0');
}

/* One probe may fail because Samba is just stopping, or changing its machine password */
void admission_take(struct watch *w, struct admission *a, const struct admission_result *r)
{
	a->asked_ms = 0;
	a->is_suspect = r->state >= ADMISSION_HANGS && !admission_has_fault(a) && !a->is_suspect;
	a->due_ms =
	    w->now_ms +
	    (a->is_suspect || r->state == ADMISSION_UNTESTED ? AGAIN_MS : ADMISSION_EVERY_MS);
	if (!a->is_suspect)
		result_set(w, a, r);
}

void admission_await(struct watch *w, struct admission *a, uint64_t limit_ms, const char *why)
{
	struct admission_result hangs = { .state = ADMISSION_HANGS };

	if (a->asked_ms == 0 ||
	    ms_since(w->now_ms, a->asked_ms > w->stalled_ms ? a->asked_ms : w->stalled_ms) <
		limit_ms)
		return;
	(void)snprintf(hangs.why, sizeof(hangs.why), "%s", why);
	result_set(w, a, &hangs);
}

enum serving_result admission_test(const struct watch *w, const struct admission *a)
{
	if (!w->is_active) /* no probe starts */
		return SERVING_UNKNOWN;
	if (admission_has_fault(a))
		return SERVING_FAILS;
	if (a->is_suspect || ms_since(w->now_ms, a->asked_ms) >= PROBE_SLOW_MS)
		return SERVING_UNKNOWN;
	return a->result.state == ADMISSION_OK ? SERVING_WORKS : SERVING_UNKNOWN;
}

json *admission_json(const struct watch *w, const struct admission *a)
{
	static const char *const names[] = {
		[ADMISSION_UNTESTED] = "untested",
		[ADMISSION_UNCHECKED] = "unchecked",
		[ADMISSION_OK] = "ok",
		[ADMISSION_HANGS] = "hangs",
		[ADMISSION_FAILED] = "failed",
		[ADMISSION_FULL] = "full",
		[ADMISSION_NO_WINBINDD] = "no-winbindd",
		[ADMISSION_UNTRUSTED] = "untrusted",
		[ADMISSION_NO_ID] = "no-id",
		[ADMISSION_NO_MAPPING] = "no-mapping",
		[ADMISSION_CLOCK] = "clock",
		[ADMISSION_KEYTAB] = "keytab",
	};
	const struct admission_result *r = &a->result;
	json *to = json_object_new_object();

	add_text(to, "state", names[r->state]);
	add_text(to, "why", admission_has_fault(a) ? r->why : NULL);
	add_number(to, "for_ms", admission_has_fault(a) ? ms_since(w->now_ms, a->since_ms) : 0);
	add_text(to, "not_tested", r->not_tested[0] != '\0' ? r->not_tested : NULL);
	return to;
}

pid_t admission_daemon(const struct watch *w, const char *program)
{
	struct cotdb *h = NULL;
	json *status = NULL;
	pid_t pid = -1;

	if (cotdb_connect(&h, w->options.text[OPTION_socket], ENGINE_MS) == 0 &&
	    status_ask(h, cotdb_pnn(h), &status) == 0)
		pid = 0;
	FOR_EACH_IN (process, field(status, "processes"))
		if (strcmp(field_text(process, "program", ""), program) == 0)
			pid = (pid_t)field_number(process, "pid", 0);
	json_object_put(status);
	cotdb_close(h);
	return pid;
}
