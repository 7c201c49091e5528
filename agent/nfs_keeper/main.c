/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-nfs-keeper, which only ocf:cotdb:nfs runs (nfs.h).
 *
 *   probe ADDRESS SECONDS                 exits with an enum probe_result, and prints what is wrong
 *   run ADDRESS RECORDS STEPS STANDING    runs the server, in a directory of its own, until SIGTERM
 *
 * The file "state" there says "preparing", "waiting" (for the former server's locks), "starting", "serving" or
 * "suspended" (stall.c).
 */
#include "config.h"
#include "nfs.h"

#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include <sys/signalfd.h>
#include "lib/monotonic.h"

enum {
	POLL_MS = 100,
	REMIND_MS = 60000,
	LEAVE_MS = 20000, /* for the other servers' answers */
	EXIT_MS = 3000,	  /* before SIGKILL, and after it */
	UNLOCK_MS = 1000,
};

static struct {
	char bus[PATH_MAX + 32]; /* "--bus=ADDRESS" */
	int signals;
	bool has_lock, is_stopping;
	uint64_t begun_ms, reminded_ms;
	struct job lock_holder, bus_daemon, feeder, server;
	struct grace grace;
	struct stall stall;
} keeper = { .grace = { .group = { .fd = -1 } } };

/* -1 is never */
static int sooner_ms(int a_ms, int b_ms)
{
	return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

/* Waits for one event, but not longer than most_ms; -1: without a bound */
static void events_handle(int most_ms)
{
	const int grace_ms = grace_step(&keeper.grace);
	const int due_ms = sooner_ms(grace_ms, stall_step(&keeper.stall, &keeper.grace));
	struct pollfd fds[] = { { keeper.signals, POLLIN, 0 },
				{ keeper.grace.group.fd, POLLIN, 0 } };
	struct signalfd_siginfo signal;

	(void)poll(fds, 2, sooner_ms(most_ms, due_ms));
	while (read(keeper.signals, &signal, sizeof(signal)) == sizeof(signal)) {
		keeper.has_lock |=
		    signal.ssi_signo == SIGUSR1 && (pid_t)signal.ssi_pid == keeper.lock_holder.pid;
		keeper.is_stopping |= signal.ssi_signo == SIGTERM;
	}
	jobs_reap();
}

static const char *server_fault(void)
{
	return keeper.lock_holder.has_ended  ? "the process that holds its lock has exited"
	       : keeper.bus_daemon.has_ended ? "its dbus-daemon has exited"
	       : keeper.server.has_ended
		   ? "ganesha.nfsd has exited; see cotdb check and the system log"
	       : keeper.feeder.has_ended	? "the process that reads its exports has exited"
	       : grace_is_broken(&keeper.grace) ? "ganesha.nfsd does not begin its grace period"
						: NULL;
}

static bool is_going_on(void)
{
	return !keeper.is_stopping && server_fault() == NULL;
}

/* ---- the start ---- */

static void start_wait(void)
{
	events_handle(REMIND_MS);
	if (monotonic_ms() - keeper.reminded_ms < REMIND_MS)
		return;
	keeper.reminded_ms = monotonic_ms();
	keeper_log(
	    LOG_WARNING,
	    "this instance has waited for %u s to start; see crm_mon, and repair the filesystem or "
	    "fence the node on which it hangs",
	    (unsigned int)((keeper.reminded_ms - keeper.begun_ms) / 1000));
}

/* Whether the start can go on after it */
static bool step_run(const char *name, const char *argument)
{
	const char *argv[] = { NULL, name, argument, NULL };
	struct job step;
	bool has_passed;

	keeper_spawn(&step, JOB_ORDINARY, step_exec, argv);
	while (!step.has_ended && is_going_on())
		start_wait();
	has_passed = is_going_on() && step.status == 0;
	if (is_going_on() && !has_passed)
		keeper_log_failure(&step, LOG_ERR, "cannot run cotdb-nfs-steps");
	keeper_forget(&step);
	return has_passed;
}

static bool records_lock(const char *records)
{
	keeper_spawn(&keeper.lock_holder, JOB_ORDINARY, records_lock_hold, records);
	while (!keeper.has_lock && is_going_on())
		start_wait();
	return is_going_on();
}

static int server_exec(void *argv)
{
	ipv4_force_if_needed(keeper.grace.group.address);
	return step_exec(argv);
}

/* Ganesha always takes the same name on what it believes to be the system's bus, so each server has a bus of its own */
static void helpers_spawn(void)
{
	char directory[PATH_MAX] = "";
	const char *const bus[] = { "dbus-daemon", "--nofork", "--config-file=bus.conf", NULL };
	const char *feeder[] = { NULL, "feed", NULL };

	if (getcwd(directory, sizeof(directory)) == NULL)
		abort();
	(void)snprintf(keeper.bus, sizeof(keeper.bus), "--bus=unix:path=%s/bus", directory);
	if (setenv("DBUS_SYSTEM_BUS_ADDRESS", keeper.bus + strlen("--bus="), 1) != 0)
		abort();
	keeper_spawn(&keeper.feeder, JOB_ORDINARY, step_exec, feeder);
	keeper_spawn(&keeper.bus_daemon, JOB_COMMAND, program_exec, bus);
	while (access("bus", F_OK) != 0 && is_going_on())
		events_handle(POLL_MS / 10);
}

static bool ganesha_start(void)
{
	const bool is_unprotected = keeper.grace.group.standing == UNPROTECTED;
	const char *server[] = { NULL, "serve", NULL };

	keeper_state_write("preparing");
	if (!step_run("prepare", is_unprotected ? "expired" : NULL))
		return false;
	keeper_state_write("starting");
	if (keeper.bus_daemon.pid == 0)
		helpers_spawn();
	if (is_going_on())
		keeper_spawn(&keeper.server, JOB_COMMAND, server_exec, server);
	return step_run("approve", NULL);
}

/* A file that is refused comes first, so that this answer need not wait for the lock */
static bool server_start(const char *records)
{
	keeper.begun_ms = keeper.reminded_ms = monotonic_ms();
	keeper_state_write("preparing");
	return step_run("configure", NULL) && records_lock(records) && ganesha_start();
}

/* ---- serving, and the stop ---- */

/* Returns whether Ganesha has to be restarted */
static bool server_serve(void)
{
	bool is_serving = false;

	grace_join(&keeper.grace);
	stall_watch(&keeper.stall, &keeper.server);
	while (is_going_on() && keeper.stall.taint == NULL) {
		events_handle(-1);
		if (!is_serving && (is_serving = keeper.grace.group.fd >= 0))
			keeper_state_write("serving");
	}
	return is_going_on();
}

static bool server_is_gone(void)
{
	return keeper.server.pid == 0 || keeper.server.has_ended;
}

/* Lets the others begin their grace period, before this server's locks are freed */
static void leaving_announce(void)
{
	const uint64_t end_ms = monotonic_ms() + LEAVE_MS;
	struct group *group = &keeper.grace.group;

	group_announce_leaving(group);
	while (!group_has_confirmed(group) && monotonic_ms() < end_ms && !server_is_gone())
		events_handle(POLL_MS);
	if (!server_is_gone() && !group_has_confirmed(group))
		keeper_log(LOG_WARNING, "not all instances have confirmed their grace period; they "
					"may grant this instance's locks to others");
}

/* Not through Pacemaker, whose stop would fail while the filesystem holds Ganesha */
static bool server_restart(void)
{
	keeper_log(LOG_WARNING, "restarting ganesha.nfsd, because %s", keeper.stall.taint);
	leaving_announce();
	keeper.begun_ms = keeper.reminded_ms = monotonic_ms();
	keeper.stall = (struct stall){ .server = NULL };
	grace_reset(&keeper.grace);
	if (!step_run("restart", NULL))
		return false;
	keeper_state_write("preparing");
	job_kill(&keeper.server);
	while (is_going_on())
		start_wait();
	if (!keeper.server.has_ended)
		return false;
	keeper_forget(&keeper.server);
	return is_going_on() && ganesha_start();
}

static void server_stop(void)
{
	leaving_announce();
	/* Its end is the others' signal if it has crashed, so that must not wait for the filesystem */
	group_leave(&keeper.grace.group);
	if (!server_is_gone())
		(void)kill(keeper.server.pid, keeper.stall.suspended_ms != 0 ? SIGKILL : SIGTERM);
	if (!server_is_gone() && !job_wait(&keeper.server, monotonic_ms() + EXIT_MS))
		job_kill(&keeper.server);
	if (!server_is_gone())
		(void)job_wait(&keeper.server, monotonic_ms() + EXIT_MS);
	if (server_is_gone() && keeper.has_lock && !keeper.lock_holder.has_ended) {
		(void)kill(keeper.lock_holder.pid, SIGUSR2);
		(void)job_wait(&keeper.lock_holder, monotonic_ms() + UNLOCK_MS);
	}
}

static int keeper_run(const char *records)
{
	sigset_t signals;
	bool has_failed;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGCHLD);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGUSR1);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	keeper.signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	keeper.grace.bus = keeper.bus;
	if (keeper.signals < 0)
		return EXIT_FAILURE;
	for (bool has_started = server_start(records); has_started && server_serve();)
		has_started = server_restart();
	has_failed = !keeper.is_stopping;
	if (keeper.lock_holder.has_ended)
		keeper_log_failure(&keeper.lock_holder, LOG_ERR, server_fault());
	else if (server_fault() != NULL)
		keeper_log(LOG_ERR, "%s", server_fault());
	server_stop();
	return has_failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	if (argc == 6 && strcmp(argv[1], "run") == 0) {
		children_init(argv[2], argv[4]);
		keeper.grace.group.address = argv[2];
		keeper.grace.group.standing = strcmp(argv[5], "unprotected") == 0 ? UNPROTECTED
					      : strcmp(argv[5], "failing") == 0	  ? FAILING
										  : SOUND;
		return keeper_run(argv[3]);
	}
	if (argc == 4 && strcmp(argv[1], "probe") == 0) {
		const char *why;
		const enum probe_result result =
		    probe_server(argv[2], 1000 * (unsigned int)strtoul(argv[3], NULL, 10), &why);

		if (result != PROBE_OK)
			puts(why);
		return (int)result;
	}
	fputs("cotdb-nfs-keeper: only ocf:cotdb:nfs runs this program; see ocf_cotdb_nfs(7)\n",
	      stderr);
	return 2;
}
