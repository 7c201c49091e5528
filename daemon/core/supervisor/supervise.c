/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervise.c: the life of the engine, seen by its supervisor (supervise.h).
 *
 *   leftovers -> running -> [stopping ->] [ending ->] retiring -> restarting -> running ...
 *                                                             \-> exiting
 *
 * Why this keeps I5: other nodes take over this node's records when they receive LEFT or REVOKED.
 * That is sent only from engine_retired(), which is reached only when engine and workers were
 * reaped and every volatile file was locked, wiped and unlinked; so no client of the old
 * incarnation can write a record that another node owns by then. Every way of not getting there (a
 * lock that a client holds for ever, an engine that cannot be killed) ends in exiting with
 * REASON_RETIRE_FAILED and with nothing sent: the node has to be fenced.
 *
 * Restarts are limited: restart_limit in restart_window, with growing pauses; the first one
 * follows at once, because a crash by accident should be mended within seconds. Evictions count
 * too, and pause longer: the first one within EVICTION_WINDOWS not at all, the next ones for a
 * twelfth of restart_window and up to all of it. A network that lets a node in and then loses its
 * data has it evicted again and again, which costs the others a recovery each time. An engine that
 * had to leave for want of room pauses in the same way, and until there is room; that is no
 * failure, and does not count as a restart.
 */
#include "supervise.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/core/fsm.h"
#include "daemon/core/invariant.h"

#define RESTARTS_MAX	 256U /* a limit above this is taken for this */
#define BACKOFF_FIRST_MS 250U
#define BACKOFF_MAX_MS	 4000U
#define NEVER		 UINT64_MAX
#define ROOM_MS		 1000U /* between two looks whether there is room again */
#define EVICTION_WINDOWS 10U   /* of restart_window: so long an eviction is remembered */

struct supervise {
	struct supervise_config config;
	const struct supervise_ops *ops;
	void *world;
	struct fsm fsm;
	struct fsm_log log;
	uint64_t boot_id;	/* of the engine that runs or is being retired; 0: none */
	bool has_engine;	/* started and not ended */
	bool is_wanted_stopped; /* by an admin, by Pacemaker, by failing */
	bool is_left;		/* the engine ended because that was wanted */
	bool is_retired;	/* no volatile file is left that a client could write */
	bool has_killed_holders;
	enum reason exit_reason; /* once it is clear that we end */
	bool is_exit_decided;
	uint64_t deadline_ms;			  /* of the state */
	uint64_t heartbeat_ms;			  /* last one */
	uint64_t kill_engine_ms, kill_holders_ms; /* at the latest: supervise_stop_within() */
	uint64_t restart_ms[RESTARTS_MAX];
	uint32_t restarts;
	bool is_evicted; /* the engine that ended was */
	bool is_short;	 /* ... or has found no room */
	uint32_t evictions;
	uint64_t evicted_ms; /* the last one */
};

static const struct fsm_state supervise_states[] = {
	[SUPERVISE_RETIRING_LEFTOVERS] = { "retiring-leftovers",
					   FSM_TO(SUPERVISE_RUNNING) | FSM_TO(SUPERVISE_EXITING) },
	[SUPERVISE_RUNNING] = { "running", FSM_TO(SUPERVISE_STOPPING) | FSM_TO(SUPERVISE_ENDING) |
					       FSM_TO(SUPERVISE_RETIRING) },
	[SUPERVISE_STOPPING] = { "stopping",
				 FSM_TO(SUPERVISE_ENDING) | FSM_TO(SUPERVISE_RETIRING) },
	[SUPERVISE_ENDING] = { "ending", FSM_TO(SUPERVISE_RETIRING) | FSM_TO(SUPERVISE_EXITING) },
	[SUPERVISE_RETIRING] = { "retiring",
				 FSM_TO(SUPERVISE_RESTARTING) | FSM_TO(SUPERVISE_EXITING) },
	[SUPERVISE_RESTARTING] = { "restarting",
				   FSM_TO(SUPERVISE_RUNNING) | FSM_TO(SUPERVISE_EXITING) },
	[SUPERVISE_EXITING] = { "exiting", 0 },
};

static void supervise_invariant(const void *owner, const struct fsm *f)
{
	const struct supervise *s = owner;

	/* A new incarnation says that the one before can write no more */
	if (f->state == SUPERVISE_RUNNING || f->state == SUPERVISE_RESTARTING)
		ASSERT(I5, s->is_retired && s->boot_id == 0);
	if (f->state == SUPERVISE_EXITING)
		ASSERT(I5, s->is_exit_decided &&
			       (s->is_retired || !supervise_is_clean(s->exit_reason)));
	else
		ASSERT(supervisor, s->has_engine == (f->state == SUPERVISE_STOPPING ||
						     f->state == SUPERVISE_ENDING));
}

static const struct fsm_type supervise_fsm = { "supervisor", supervise_states, CORE_LOG_INFO,
					       supervise_invariant };

#define SUPERVISE_MOVE(s, to, ...)                                                                 \
	fsm_move(&supervise_fsm, &(s)->fsm, to, &(s)->log, s, __VA_ARGS__)

static uint64_t now_ms(struct supervise *s)
{
	return s->ops->now_ms(s->world);
}

static uint64_t earlier_ms(uint64_t a_ms, uint64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

static void supervise_log(struct supervise *s, enum core_log level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void supervise_log(struct supervise *s, enum core_log level, const char *format, ...)
{
	char text[384];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	s->ops->log(s->world, level, text);
}

static void exit_decide(struct supervise *s, enum reason why)
{
	if (s->is_exit_decided)
		return;
	s->is_exit_decided = true;
	s->exit_reason = why;
}

static void exit_now(struct supervise *s, const char *cause)
{
	s->deadline_ms = NEVER;
	SUPERVISE_MOVE(s, SUPERVISE_EXITING, "%s | reason=%s", cause,
		       reason_row(s->exit_reason)->name);
	s->ops->state_changed(s->world);
	s->ops->exit(s->world, s->exit_reason);
}

/* What a client still holds cannot be taken away: silence, and let the node be fenced */
static void retire_give_up(struct supervise *s, const char *cause)
{
	supervise_log(s, CORE_LOG_ERROR,
		      "%s; the other nodes cannot take over until this node is fenced "
		      "| pnn=%u boot_id=%016llx",
		      cause, s->config.pnn.v, (unsigned long long)s->boot_id);
	s->is_exit_decided = true;
	s->exit_reason = REASON_RETIRE_FAILED;
	exit_now(s, cause);
}

static void retire_begin(struct supervise *s, bool kill_holders)
{
	s->has_killed_holders = kill_holders;
	s->deadline_ms = now_ms(s) + s->config.retire_timeout_ms;
	s->ops->retire(s->world, kill_holders);
}

static void retire_second_try(struct supervise *s, const char *cause)
{
	supervise_log(s, CORE_LOG_WARNING,
		      "%s; killing the clients that hold locks in the volatile databases", cause);
	retire_begin(s, true);
}

static void engine_begin(struct supervise *s, const char *cause)
{
	s->boot_id = 0;
	s->has_engine = false;
	s->deadline_ms = NEVER;
	SUPERVISE_MOVE(s, SUPERVISE_RUNNING, "%s", cause);
	s->is_retired = false;
	s->ops->state_changed(s->world);
	s->ops->engine_start(s->world);
}

static void engine_end(struct supervise *s, const char *cause)
{
	s->deadline_ms = now_ms(s) + s->config.stop_timeout_ms;
	SUPERVISE_MOVE(s, SUPERVISE_ENDING, "%s", cause);
	s->ops->state_changed(s->world);
	s->ops->engine_kill(s->world);
}

static void announce(struct supervise *s)
{
	struct incarnation inc = { .pnn = s->config.pnn, .boot_id = s->boot_id };

	ASSERT(I5, s->is_retired && !s->has_engine);
	s->ops->announce(s->world, inc, s->is_left);
}

static void restarts_expire(struct supervise *s, uint64_t now)
{
	uint32_t keep = 0;

	for (uint32_t i = 0; i < s->restarts; i++) {
		if (now - s->restart_ms[i] < s->config.restart_window_ms)
			s->restart_ms[keep++] = s->restart_ms[i];
	}
	s->restarts = keep;
}

static uint32_t backoff_ms(uint32_t restarts)
{
	uint32_t ms = BACKOFF_FIRST_MS;

	if (restarts <= 1)
		return 0;
	while (--restarts > 1 && ms < BACKOFF_MAX_MS)
		ms *= 2;
	return ms;
}

static uint32_t eviction_backoff_ms(struct supervise *s, uint64_t now)
{
	uint64_t window_ms = s->config.restart_window_ms, ms = window_ms / 12;

	if (now - s->evicted_ms >= EVICTION_WINDOWS * window_ms)
		s->evictions = 0;
	s->evicted_ms = now;
	s->evictions++;
	if (s->evictions <= 1)
		return 0;
	for (uint32_t i = 2; i < s->evictions && ms < window_ms; i++)
		ms *= 2;
	return (uint32_t)(ms < window_ms ? ms : window_ms);
}

static void wait_for_room(struct supervise *s)
{
	uint64_t now = now_ms(s);
	uint32_t wait_ms = eviction_backoff_ms(s, now);

	s->deadline_ms = now + (wait_ms > ROOM_MS ? wait_ms : ROOM_MS);
	SUPERVISE_MOVE(s, SUPERVISE_RESTARTING,
		       "databases retired; waiting for free space | wait_ms=%u", wait_ms);
	s->ops->state_changed(s->world);
}

static void restart_or_give_up(struct supervise *s)
{
	uint64_t now = now_ms(s);
	uint32_t limit = s->config.restart_limit, wait_ms;

	if (limit > RESTARTS_MAX)
		limit = RESTARTS_MAX;
	restarts_expire(s, now);
	if (s->restarts >= limit) {
		exit_decide(s, REASON_RESTART_LIMIT);
		exit_now(s, "cotdb-engine exited too often");
		return;
	}
	s->restart_ms[s->restarts++] = now;
	wait_ms = backoff_ms(s->restarts);
	if (s->is_evicted) {
		uint32_t evicted_ms = eviction_backoff_ms(s, now);

		wait_ms = evicted_ms > wait_ms ? evicted_ms : wait_ms;
	}
	s->deadline_ms = now + wait_ms;
	SUPERVISE_MOVE(s, SUPERVISE_RESTARTING, "retired | restarts=%u wait_ms=%u", s->restarts,
		       wait_ms);
	s->ops->state_changed(s->world);
	if (wait_ms == 0)
		engine_begin(s, "restarting at once");
}

/* The one place from where LEFT and REVOKED go out */
static void engine_retired(struct supervise *s)
{
	announce(s);
	s->boot_id = 0;
	if (s->is_exit_decided)
		exit_now(s, "retired");
	else if (s->is_short)
		wait_for_room(s);
	else
		restart_or_give_up(s);
}

struct supervise *supervise_new(const struct supervise_config *config,
				const struct supervise_ops *ops, void *world)
{
	struct supervise *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return NULL;
	s->config = *config;
	s->ops = ops;
	s->world = world;
	s->deadline_ms = s->kill_engine_ms = s->kill_holders_ms = NEVER;
	s->log = (struct fsm_log){ .write = ops->log, .world = world };
	return s;
}

void supervise_free(struct supervise *s)
{
	free(s);
}

void supervise_configure(struct supervise *s, const struct supervise_config *config)
{
	s->config = *config;
}

void supervise_start(struct supervise *s)
{
	retire_begin(s, false);
}

void supervise_engine_started(struct supervise *s, uint64_t boot_id)
{
	s->boot_id = boot_id;
	s->has_engine = true;
	s->is_left = false;
	s->heartbeat_ms = now_ms(s);
	if (s->is_wanted_stopped)
		engine_end(s, "a stop was requested while cotdb-engine was starting");
}

void supervise_engine_heartbeat(struct supervise *s)
{
	s->heartbeat_ms = now_ms(s);
}

void supervise_engine_ended(struct supervise *s, enum reason why)
{
	uint32_t state = s->fsm.state;

	if (!s->has_engine)
		return;
	s->has_engine = false;
	if (state != SUPERVISE_RUNNING && state != SUPERVISE_STOPPING && state != SUPERVISE_ENDING)
		return;
	if (why == REASON_STOPPING && state == SUPERVISE_RUNNING) {
		s->is_wanted_stopped = true;
		exit_decide(s, REASON_NONE);
	}
	s->is_short = why == REASON_NO_SPACE;
	if (reason_row(why)->cure == REASON_CURE_FINAL && !s->is_short)
		exit_decide(s, why);
	s->is_left = s->is_wanted_stopped;
	s->is_evicted = why == REASON_EVICTED;
	SUPERVISE_MOVE(s, SUPERVISE_RETIRING, "cotdb-engine exited | reason=%s boot_id=%016llx",
		       reason_row(why)->name, (unsigned long long)s->boot_id);
	s->ops->state_changed(s->world);
	retire_begin(s, false);
}

void supervise_retired(struct supervise *s, bool is_done)
{
	uint32_t state = s->fsm.state;

	if (state != SUPERVISE_RETIRING && state != SUPERVISE_RETIRING_LEFTOVERS)
		return;
	if (!is_done) {
		if (!s->has_killed_holders)
			retire_second_try(
			    s, "cannot retire (empty and remove) the volatile databases");
		else
			retire_give_up(s,
				       "cannot retire (empty and remove) the volatile databases");
		return;
	}
	s->is_retired = true;
	if (state == SUPERVISE_RETIRING)
		engine_retired(s);
	else if (s->is_exit_decided)
		exit_now(s, "stopped before cotdb-engine was started");
	else
		engine_begin(s, "no files are left from before");
}

void supervise_stop(struct supervise *s)
{
	s->is_wanted_stopped = true;
	exit_decide(s, REASON_NONE);
	if (s->fsm.state == SUPERVISE_RUNNING && s->has_engine) {
		s->deadline_ms = now_ms(s) + s->config.drain_timeout_ms + s->config.stop_timeout_ms;
		SUPERVISE_MOVE(s, SUPERVISE_STOPPING, "a stop was requested");
		s->ops->state_changed(s->world);
		s->ops->engine_ask_stop(s->world);
	} else if (s->fsm.state == SUPERVISE_RESTARTING) {
		exit_now(s, "stopped before cotdb-engine was started again");
	}
}

void supervise_stop_within(struct supervise *s, uint32_t within_ms)
{
	s->kill_engine_ms = now_ms(s) + within_ms / 2;
	s->kill_holders_ms = s->kill_engine_ms + within_ms / 4;
	supervise_stop(s);
}

void supervise_fail(struct supervise *s, enum reason why)
{
	s->is_wanted_stopped = true;
	exit_decide(s, why);
	if ((s->fsm.state == SUPERVISE_RUNNING || s->fsm.state == SUPERVISE_STOPPING) &&
	    s->has_engine)
		engine_end(s, reason_row(why)->text);
	else if (s->fsm.state == SUPERVISE_RESTARTING)
		exit_now(s, reason_row(why)->text);
}

uint64_t supervise_deadline_ms(const struct supervise *s)
{
	uint64_t hang_ms = s->heartbeat_ms + s->config.hang_timeout_ms;

	switch (s->fsm.state) {
	case SUPERVISE_RUNNING:
		return s->has_engine ? hang_ms : NEVER;
	case SUPERVISE_STOPPING: /* it drains, and turns meanwhile */
		return earlier_ms(hang_ms, earlier_ms(s->deadline_ms, s->kill_engine_ms));
	case SUPERVISE_RETIRING_LEFTOVERS:
	case SUPERVISE_RETIRING:
		return s->has_killed_holders ? s->deadline_ms
					     : earlier_ms(s->deadline_ms, s->kill_holders_ms);
	default:
		return s->deadline_ms;
	}
}

void supervise_tick(struct supervise *s)
{
	if (now_ms(s) < supervise_deadline_ms(s))
		return;
	switch ((enum supervise_state)s->fsm.state) {
	case SUPERVISE_RUNNING:
		supervise_log(s, CORE_LOG_ERROR,
			      "killing cotdb-engine: it does not answer; this node's clients are "
			      "disconnected | waited_ms=%u",
			      s->config.hang_timeout_ms);
		engine_end(s, "cotdb-engine hangs");
		break;
	case SUPERVISE_STOPPING:
		supervise_log(s, CORE_LOG_WARNING,
			      "killing cotdb-engine: it does not stop | is_hanging=%d",
			      now_ms(s) < earlier_ms(s->deadline_ms, s->kill_engine_ms));
		engine_end(s, "cotdb-engine does not stop");
		break;
	case SUPERVISE_ENDING:
		retire_give_up(s, "cannot kill cotdb-engine or a cotdb-tdb-worker");
		break;
	case SUPERVISE_RETIRING_LEFTOVERS:
	case SUPERVISE_RETIRING:
		if (!s->has_killed_holders)
			retire_second_try(s, "timeout while retiring the volatile databases");
		else
			retire_give_up(s, "timeout while retiring the volatile databases");
		break;
	case SUPERVISE_RESTARTING:
		if (s->is_short && s->ops->has_room != NULL && !s->ops->has_room(s->world))
			s->deadline_ms = now_ms(s) + ROOM_MS;
		else
			engine_begin(s, "the back-off is over");
		break;
	case SUPERVISE_EXITING:
		break;
	}
}

enum supervise_state supervise_state(const struct supervise *s)
{
	return (enum supervise_state)s->fsm.state;
}

bool supervise_is_ending(const struct supervise *s, enum reason *why)
{
	*why = s->exit_reason;
	return s->is_exit_decided;
}

bool supervise_is_clean(enum reason why)
{
	return why != REASON_RETIRE_FAILED;
}

const char *supervise_state_name(const struct supervise *s)
{
	return supervise_states[s->fsm.state].name;
}

uint32_t supervise_restarts(const struct supervise *s)
{
	uint64_t now = s->ops->now_ms(s->world);
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->restarts; i++)
		n += now - s->restart_ms[i] < s->config.restart_window_ms;
	return n;
}
