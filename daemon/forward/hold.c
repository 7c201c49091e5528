/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * hold.c: keeps a client's requests from smbd, so that its open files cannot change while a command counts them.
 *
 * The requests are dropped, and the client sends them again. A connection is quiet once smbd has answered all that it has
 * received. A request that waits for long, such as a notify, has an interim answer, and so does not count here.
 *
 * A client that is quiet may still be between two requests of one task. So unless the admin uses force, it also has to be
 * idle (lib/kept_change.h). The hold itself hides a request from the socket, and so the kernel counts what it drops.
 */
#include "config.h"
#include "forward.h"

#include "lib/kept_change.h"
#include "lib/monotonic.h"

#define SAMPLE_MS     2
#define QUIET_SAMPLES 2U
/* A client may delay its last acknowledgement for 200 ms (Linux's TCP_DELACK_MAX, and Windows' default) */
#define BUSY_MS 250U

static LIST_HEAD(, flow) held;

void flow_release(struct flow *f)
{
	if (f->hold.since_ms == 0)
		return;
	f->hold.since_ms = 0;
	f->hold.ended_ms = monotonic_ms();
	LIST_REMOVE(f, hold.link);
	rules_hold(f, false);
}

static void hold_give_up(struct flow *f)
{
	flow_release(f);
	verdict_send(f, FORWARD_RESUMED);
}

/* The previous hold may have dropped a request that the client has yet to repeat */
static bool seems_idle(struct flow *f)
{
	struct traffic now;

	return (f->hold.ended_ms == 0 || monotonic_ms() - f->hold.ended_ms >= KEPT_IDLE_MS) &&
	       socket_traffic(f, &now) == 0 && now.silent_ms >= KEPT_IDLE_MS;
}

void flow_hold(struct flow *f, bool needs_idle)
{
	if (needs_idle && !seems_idle(f)) {
		hold_give_up(f);
		return;
	}
	if (f->hold.since_ms == 0) {
		LIST_INSERT_HEAD(&held, f, hold.link);
		rules_hold(f, true);
	}
	f->hold.since_ms = monotonic_ms();
	f->hold.quiet_samples = 0;
	f->hold.needs_idle = needs_idle;
	f->hold.is_confirming = f->hold.is_confirmed = false;
}

/* Counts the samples in a row that are quiet and alike */
static void hold_sample(struct flow *f)
{
	struct traffic now = { 0 };
	bool is_quiet = process_is_idle(f->pid) && socket_traffic(f, &now) == 0 && now.is_answered;

	if (!is_quiet || now.bytes_received != f->hold.last.bytes_received ||
	    now.bytes_acknowledged != f->hold.last.bytes_acknowledged)
		f->hold.quiet_samples = 0;
	f->hold.quiet_samples += is_quiet;
	f->hold.last = now;
}

void hold_confirm(struct flow *f)
{
	if (f->hold.since_ms == 0 || f->hold.quiet_samples < QUIET_SAMPLES)
		hold_give_up(f);
	else
		f->hold.is_confirming = true;
}

static bool is_still_quiet(struct flow *f)
{
	hold_sample(f);
	return f->hold.quiet_samples > QUIET_SAMPLES &&
	       (!f->hold.needs_idle ||
		(f->hold.last.silent_ms >= KEPT_IDLE_MS && !rules_have_dropped(f)));
}

/* One reading of the kernel's counts serves all flows */
static void confirmations_answer(void)
{
	bool is_counted = false;

	LIST_EACH (f, &held, hold.link) {
		if (!f->hold.is_confirming)
			continue;
		if (f->hold.needs_idle && !is_counted)
			rules_count_dropped();
		is_counted |= f->hold.needs_idle;
		f->hold.is_confirming = false;
		f->hold.is_confirmed = is_still_quiet(f);
		if (f->hold.is_confirmed)
			verdict_send(f, FORWARD_STILL_QUIET);
		else
			hold_give_up(f);
	}
}

int hold_tick(void)
{
	static uint64_t sampled_ms;
	uint64_t now_ms = monotonic_ms();
	int due_ms = -1;

	confirmations_answer();
	if (now_ms - sampled_ms < SAMPLE_MS)
		return LIST_EMPTY(&held) ? -1 : SAMPLE_MS;
	LIST_EACH (f, &held, hold.link) {
		uint64_t age_ms = now_ms - f->hold.since_ms;

		if (f->hold.quiet_samples < QUIET_SAMPLES) {
			hold_sample(f);
			if (f->hold.quiet_samples == QUIET_SAMPLES)
				verdict_send(f, FORWARD_QUIET);
			else if (f->hold.quiet_samples == 0 && age_ms >= BUSY_MS)
				hold_give_up(f);
			due_ms = SAMPLE_MS;
		}
		if (f->hold.since_ms != 0 && !f->hold.is_confirmed && age_ms >= FORWARD_HOLD_MS)
			hold_give_up(f);
		if (due_ms < 0)
			due_ms = (int)BUSY_MS;
	}
	sampled_ms = monotonic_ms();
	return due_ms;
}
