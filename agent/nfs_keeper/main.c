/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-nfs-keeper, which only ocf:cotdb:nfs runs (nfs.h).
 *
 *   probe ADDRESS SECONDS       exits with 0 if the server answers, or prints what is wrong
 *   run ADDRESS RECORDS AGENT   runs the server, in the directory that has its ganesha.conf
 *
 * SIGUSR1 says that the agent has found the server good, and SIGTERM stops it. The file "state" in that directory says
 * "waiting", "starting" or "serving". The children inherit the agent's descriptors, and die with this process.
 */
#include "config.h"
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include "lib/monotonic.h"

enum {
	POLL_MS = 100,
	LEAVE_MS = 20000, /* for the other servers' answers */
	EXIT_MS = 10000,  /* before SIGKILL */
	/* A filesystem gives up each connection of a lost node by its own timer, so the server's locks may outlast ours */
	LOST_LOCKS_MS = 10000,
};

static struct {
	const char *address;
	char bus[PATH_MAX + 32]; /* "--bus=ADDRESS" */
	int signals, lock;
	bool is_approved, is_stopping;
	struct job bus_daemon, server;
	struct grace grace;
} keeper = { .grace = { .fd = -1 } };

struct line {
	int level;
	char text[512];
};

static int line_log(void *arg)
{
	const struct line *line = arg;

	syslog(LOG_DAEMON | line->level, "%s | address=%s", line->text, keeper.address);
	return 0;
}

/* syslog() blocks while its daemon does not read, and the grace period must not wait for that */
void keeper_log(int level, const char *format, ...)
{
	struct line line = { .level = level };
	struct job writer;
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line.text, sizeof(line.text), format, args);
	va_end(args);
	if (level <= LOG_ERR)
		fprintf(stderr, "%s\n", line.text);
	if (job_spawn(&writer, JOB_PROMPT, line_log, &line, monotonic_ms()) == 0) {
		(void)job_wait(&writer, monotonic_ms() + POLL_MS);
		job_drop(&writer);
	}
}

static int program_exec(void *argv)
{
	(void)execvp(*(char **)argv, argv);
	return JOB_EXIT_ERRNO + errno;
}

void keeper_spawn(struct job *j, const char *const *argv)
{
	if (job_spawn(j, JOB_COMMAND, program_exec, (void *)argv, monotonic_ms()) != 0)
		*j = (struct job){ .has_ended = true, .status = -1 };
}

void keeper_forget(struct job *j)
{
	job_drop(j);
	*j = (struct job){ .pid = 0 };
}

static void state_write(const char *state)
{
	FILE *f = fopen("state", "we");

	if (f != NULL) {
		fprintf(f, "%s\n", state);
		(void)fclose(f);
	}
}

/* Waits for one event, but not longer than most_ms; -1: without a bound */
static void events_handle(int most_ms)
{
	const int due_ms = grace_step(&keeper.grace);
	struct pollfd fds[] = { { keeper.signals, POLLIN, 0 }, { keeper.grace.fd, POLLIN, 0 } };
	struct signalfd_siginfo signal;

	(void)poll(fds, 2, most_ms < 0 || (due_ms >= 0 && due_ms < most_ms) ? due_ms : most_ms);
	while (read(keeper.signals, &signal, sizeof(signal)) == sizeof(signal)) {
		keeper.is_approved |= signal.ssi_signo == SIGUSR1;
		keeper.is_stopping |= signal.ssi_signo == SIGTERM;
	}
	jobs_reap();
}

/* ---- the start ---- */

/*
 * A client whose old lock is still in the filesystem cannot reclaim it. That lock goes when the filesystem gives up the
 * former server's node, and so does this one. The file is empty only after an orderly stop.
 */
static bool records_lock(const char *records)
{
	struct flock whole = { .l_type = F_WRLCK };
	char path[PATH_MAX];
	struct stat st;
	int rc;

	state_write("waiting");
	(void)snprintf(path, sizeof(path), "%s/lock", records);
	rc = keeper.lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	while (keeper.lock >= 0 && (rc = fcntl(keeper.lock, F_SETLK, &whole)) != 0 &&
	       (errno == EAGAIN || errno == EACCES) && !keeper.is_stopping)
		events_handle(5 * POLL_MS);
	if (rc == 0 && (rc = fstat(keeper.lock, &st)) == 0 && st.st_size > 0)
		for (const uint64_t end_ms = monotonic_ms() + LOST_LOCKS_MS;
		     monotonic_ms() < end_ms && !keeper.is_stopping;)
			events_handle(POLL_MS);
	if (keeper.is_stopping)
		return false;
	if (rc == 0 && ftruncate(keeper.lock, 1) == 0 && fsync(keeper.lock) == 0)
		return true;
	keeper_log(LOG_ERR, "cannot lock %s: %s", path, strerror(errno));
	return false;
}

/* Ganesha always takes the same name on what it believes to be the system's bus, so each server has a bus of its own */
static void server_start(void)
{
	char directory[PATH_MAX] = "";
	const char *const bus[] = { "dbus-daemon", "--nofork", "--config-file=bus.conf", NULL };
	const char *const server[] = { keeper.grace.agent, "serve", NULL };

	if (getcwd(directory, sizeof(directory)) == NULL)
		abort();
	(void)snprintf(keeper.bus, sizeof(keeper.bus), "--bus=unix:path=%s/bus", directory);
	if (setenv("DBUS_SYSTEM_BUS_ADDRESS", keeper.bus + strlen("--bus="), 1) != 0)
		abort();
	state_write("starting");
	keeper_spawn(&keeper.bus_daemon, bus);
	while (access("bus", F_OK) != 0 && !keeper.bus_daemon.has_ended && !keeper.is_stopping)
		events_handle(POLL_MS / 10);
	keeper_spawn(&keeper.server, server);
}

/* ---- serving, and the stop ---- */

static const char *server_fault(void)
{
	return keeper.bus_daemon.has_ended	? "its dbus-daemon has exited"
	       : keeper.server.has_ended	? "ganesha.nfsd has exited; see the system log"
	       : grace_is_broken(&keeper.grace) ? "ganesha.nfsd does not begin its grace period"
						: NULL;
}

static const char *server_serve(void)
{
	bool is_serving = false;

	while (!keeper.is_stopping && server_fault() == NULL) {
		if (keeper.is_approved && !keeper.grace.is_wanted)
			grace_join(&keeper.grace);
		events_handle(-1);
		if (!is_serving && (is_serving = keeper.grace.fd >= 0))
			state_write("serving");
	}
	return server_fault();
}

static void server_stop(void)
{
	uint64_t end_ms = monotonic_ms() + LEAVE_MS;

	grace_announce_leaving(&keeper.grace);
	while (!grace_is_everywhere(&keeper.grace) && monotonic_ms() < end_ms &&
	       !keeper.server.has_ended)
		events_handle(POLL_MS);
	if (!keeper.server.has_ended && !grace_is_everywhere(&keeper.grace))
		keeper_log(LOG_WARNING, "not all servers have confirmed their grace period; they "
					"may grant this server's locks to others");
	/* Its end is the others' signal if it has crashed, so that must not wait for the filesystem */
	grace_leave(&keeper.grace);
	if (!keeper.server.has_ended)
		(void)kill(keeper.server.pid, SIGTERM);
	if (!keeper.server.has_ended && !job_wait(&keeper.server, monotonic_ms() + EXIT_MS))
		job_kill(&keeper.server);
	if (keeper.server.has_ended || job_wait(&keeper.server, monotonic_ms() + EXIT_MS))
		if (ftruncate(keeper.lock, 0) == 0)
			(void)fsync(keeper.lock);
}

static int keeper_run(const char *records, const char *agent)
{
	const char *fault;
	sigset_t signals;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGCHLD);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGUSR1);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	keeper.signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	keeper.grace.bus = keeper.bus;
	keeper.grace.agent = agent;
	if (keeper.signals < 0 || !records_lock(records))
		return EXIT_FAILURE;
	server_start();
	fault = server_serve();
	if (fault != NULL)
		keeper_log(LOG_ERR, "%s", fault);
	server_stop();
	return fault != NULL ? EXIT_FAILURE : EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	if (argc == 5 && strcmp(argv[1], "run") == 0) {
		keeper.address = argv[2];
		return keeper_run(argv[3], argv[4]);
	}
	if (argc == 4 && strcmp(argv[1], "probe") == 0) {
		const char *wrong =
		    probe_server(argv[2], 1000 * (unsigned int)strtoul(argv[3], NULL, 10));

		if (wrong != NULL)
			puts(wrong);
		return wrong != NULL ? EXIT_FAILURE : EXIT_SUCCESS;
	}
	fputs("cotdb-nfs-keeper: only ocf:cotdb:nfs runs this program; see ocf_cotdb_nfs(7)\n",
	      stderr);
	return 2;
}
