/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * realtime.c: the engine runs with the lowest real-time priority while it sleeps often. The kernel then runs it at once
 * for a client's request, and need not wake another processor for it.
 *
 * corosync has to rank higher, or a busy engine could cost it the token. It takes SCHED_RR 99, but only a nice value
 * with `sched_rr: no` or if the kernel refuses (main() in its exec/main.c). So its process is checked, not its
 * configuration. It also leaves a cgroup that has no real-time budget. The engine stays in Pacemaker's, and is refused.
 *
 * An engine that loops must not starve other processes, and one that only has much work must not be killed. So two
 * signals drop the priority, wherever the engine is, until it has been mostly idle again:
 *
 *   SIGXCPU  It has run for RUN_US without sleeping: the soft RLIMIT_RTTIME. The hard limit would kill it.
 *   SIGPROF  The shortest sleep resets that count. So its share of a processor is checked after each SAMPLE_US of work.
 *
 * The allowed share is low because a busy engine is faster without the priority: it then finds many packets at once,
 * instead of interrupting its clients for each.
 *
 * SCHED_RESET_ON_FORK is not used: children would still inherit the limit, and lose the supervisor's nice value.
 */
#include "realtime.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/time.h>
#include "daemon/common/log.h"
#include "lib/monotonic.h"

enum {
	PRIORITY = 1,
	RUN_US = 50000,
	SAMPLE_US = 200000,
	BUSY_PERCENT = 30, /* of a processor; above it, the priority is dropped */
	CALM_PERCENT = 15, /* below it, the priority is taken again */
};

enum realtime_state { RT_OFF, RT_ON, RT_BUSY, RT_COROSYNC, RT_REFUSED };

static const struct {
	const char *name, *text;
} states[] = {
	[RT_OFF] = { "off", "normal" },
	[RT_ON] = { "on", "real-time" },
	[RT_BUSY] = { "busy", "normal while it is very busy" },
	[RT_COROSYNC] = { "corosync", "normal, to stay below corosync's" },
	[RT_REFUSED] = { "refused", "normal, because the system refuses real-time" },
};

struct sample {
	uint64_t wall_ns, cpu_ns;
};

static enum realtime_state state;
static struct rlimit inherited_limit;
static struct sample last_update, last_signal;
static volatile sig_atomic_t is_demoted; /* by a signal */

/* Renews the sample, and returns the share of a processor that was used since the old one. */
static uint64_t sample_renew(struct sample *s)
{
	const struct sample old = *s;
	struct timespec t;

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	s->cpu_ns = (uint64_t)t.tv_sec * 1000000000U + (uint64_t)t.tv_nsec;
	s->wall_ns = monotonic_ns();
	return (s->cpu_ns - old.cpu_ns) / ((s->wall_ns - old.wall_ns) / 100 + 1);
}

static bool priority_set(int priority)
{
	const struct sched_param p = { .sched_priority = priority };

	return sched_setscheduler(0, priority > 0 ? SCHED_FIFO : SCHED_OTHER, &p) == 0;
}

static void guard_signalled(int number)
{
	const int error = errno;

	if (number == SIGXCPU || sample_renew(&last_signal) > BUSY_PERCENT) {
		(void)priority_set(0);
		is_demoted = true;
	}
	errno = error;
}

static bool guard_set_timer(suseconds_t us)
{
	const struct timeval every = { .tv_usec = us };

	return setitimer(ITIMER_PROF, &(struct itimerval){ every, every }, NULL) == 0;
}

static bool guard_set_limit(void)
{
	return setrlimit(RLIMIT_RTTIME, &(struct rlimit){ RUN_US, inherited_limit.rlim_max }) == 0;
}

static void realtime_drop(void)
{
	(void)priority_set(0);
	(void)setrlimit(RLIMIT_RTTIME, &inherited_limit);
}

/* Not under a hard limit: one long system call could reach it before the signal is handled. */
static bool realtime_take(void)
{
	const struct sigaction guard = { .sa_handler = guard_signalled, .sa_flags = SA_RESTART };

	if (getrlimit(RLIMIT_RTTIME, &inherited_limit) != 0 ||
	    inherited_limit.rlim_max != RLIM_INFINITY)
		return false;
	is_demoted = false;
	last_signal = last_update;
	if (sigaction(SIGXCPU, &guard, NULL) == 0 && sigaction(SIGPROF, &guard, NULL) == 0 &&
	    guard_set_timer(SAMPLE_US) && guard_set_limit() && priority_set(PRIORITY))
		return true;
	realtime_drop();
	return false;
}

static enum realtime_state realtime_choose(bool is_enabled, pid_t corosync_pid, uint64_t percent)
{
	struct sched_param p;

	if (!is_enabled)
		return RT_OFF;
	if (state == RT_REFUSED) /* each attempt could add a line to the audit log */
		return RT_REFUSED;
	if (corosync_pid <= 0 || sched_getparam(corosync_pid, &p) != 0 ||
	    p.sched_priority <= PRIORITY)
		return RT_COROSYNC;
	if ((state == RT_ON && is_demoted) || (state == RT_BUSY && percent >= CALM_PERCENT))
		return RT_BUSY;
	return RT_ON;
}

void realtime_update(bool is_enabled, pid_t corosync_pid)
{
	enum realtime_state next =
	    realtime_choose(is_enabled, corosync_pid, sample_renew(&last_update));

	if (next == state)
		return;
	if (state == RT_ON)
		realtime_drop();
	if (next == RT_ON && !realtime_take())
		next = RT_REFUSED;
	if (next != RT_ON)
		(void)guard_set_timer(0);
	log_at(state == RT_BUSY || next == RT_BUSY ? LOG_INFO : LOG_NOTICE,
	       "priority of cotdb-engine: %s | realtime=%s", states[next].text, states[next].name);
	state = next;
}

void realtime_suspend(void)
{
	if (state == RT_ON)
		realtime_drop();
}

void realtime_resume(void)
{
	if (state == RT_ON && !is_demoted && !(guard_set_limit() && priority_set(PRIORITY)))
		is_demoted = true;
}

static enum realtime_state realtime_current(void)
{
	return state == RT_ON && is_demoted ? RT_BUSY : state;
}

const char *realtime_name(void)
{
	return states[realtime_current()].name;
}

const char *realtime_text(void)
{
	return states[realtime_current()].text;
}
