/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * connect.c: starts the probes that connect to this node's smbd, and judges their results.
 *
 * A probe that hangs keeps its connection: closing it would not end its smbd process, and its answer is the first sign
 * of recovery. But that process may stay stuck when new ones work again, as after `umount -l`. So further probes start,
 * at intervals that double with each one that hangs, and sooner after a change of the mounts or of smb.conf. Only the
 * newest probe's result counts.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/monotonic.h"

static void report_take(struct watch *w, const struct job *j)
{
	struct connect_test *t = &w->connect;

	if (j->status != 0 || pread(j->out, &t->last, sizeof(t->last), 0) != sizeof(t->last))
		t->last = (struct connect_report){ .result.state = ADMISSION_UNTESTED };
	t->newest = NULL;
	admission_take(w, &t->admission, &t->last.result);
}

static bool is_due(const struct watch *w, size_t running)
{
	const struct connect_test *t = &w->connect;
	bool has_changed = t->plan != w->plan || t->config_changed_ms != w->config.changed_ms;

	if (t->newest == NULL)
		return w->now_ms >= t->admission.due_ms;
	/* Half of the probes are kept for the doubling intervals, in case the mounts change all the time */
	return t->admission.result.state == ADMISSION_HANGS &&
	       ms_since(w->now_ms, t->newest->started_ms) >= ADMISSION_EVERY_MS &&
	       (w->now_ms >= t->admission.due_ms ||
		(has_changed && running < CONNECT_PROBES_MAX / 2));
}

static void probe_start(struct watch *w, struct job *j)
{
	struct connect_test *t = &w->connect;
	struct admission *a = &t->admission;

	if (t->config_changed_ms != w->config.changed_ms)
		t->last =
		    (struct connect_report){ .reached = t->last.reached, .limit = t->last.limit };
	t->config_changed_ms = w->config.changed_ms;
	t->plan = w->plan;
	if (job_spawn(j, JOB_PROMPT, connect_probe_run, w, w->now_ms) != 0) {
		t->newest = NULL;
		admission_take(w, a, &(struct admission_result){ .state = ADMISSION_UNTESTED });
		return;
	}
	t->newest = j;
	if (a->asked_ms == 0)
		a->asked_ms = w->now_ms;
	a->due_ms = w->now_ms + 2 * ADMISSION_EVERY_MS + ms_since(w->now_ms, a->asked_ms);
}

void connect_settle(struct watch *w)
{
	struct connect_test *t = &w->connect;
	bool is_wanted = w->smbd == SMBD_STARTED && w->conf.n_sections > 0;
	struct job *unused = NULL;
	size_t running = 0;

	for (struct job *j = t->probes; j < t->probes + CONNECT_PROBES_MAX; j++) {
		if (is_wanted && j->has_ended && j == t->newest)
			report_take(w, j);
		else if (j->has_ended && t->newest != NULL)
			t->admission.due_ms = 0;
		if (j->has_ended || !is_wanted)
			job_drop(j);
		if (j->pid == 0)
			unused = j;
		else
			running++;
	}
	if (!is_wanted) {
		*t = (struct connect_test){ .newest = NULL };
		return;
	}
	admission_await(w, &t->admission, PROBE_HANG_MS, "smbd does not answer a new client");
	if (admission_may_probe(w, &t->admission) && unused != NULL && is_due(w, running))
		probe_start(w, unused);
}

/* Whether a share lacks a module of IPC$, which may be the one that fails */
static bool modules_differ(const struct watch *w)
{
	char modules[512], *rest = NULL;

	smb_list_join(smb_conf_text(&w->conf, connect_section(w), "vfs objects", ""), modules,
		      sizeof(modules));
	for (char *m = strtok_r(modules, " ", &rest); m != NULL; m = strtok_r(NULL, " ", &rest))
		for (const struct share *s = w->shares; s < w->shares + w->n_shares; s++)
			if (!share_is_optional(s) &&
			    !smb_list_has(smb_conf_text(&w->conf, s->section, "vfs objects", ""),
					  m))
				return true;
	return false;
}

/* If smbd waits for a mount that stops the connected users too, that mount's own test says so */
enum serving_fault connect_fault(const struct watch *w)
{
	enum admission_state state = w->connect.admission.result.state;

	if (state == ADMISSION_FULL)
		return FAULT_FULL;
	return state == ADMISSION_FAILED && w->connect.last.reached == SMB_STEP_TREE &&
		       modules_differ(w)
		   ? FAULT_SOME_SHARES
		   : FAULT_CONNECT;
}
