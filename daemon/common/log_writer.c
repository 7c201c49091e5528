/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log_writer.c: cotdb-log, which takes lines from the queue and waits until the log has them.
 *
 * It is a process and not a thread, because a write to a frozen filesystem cannot be killed. Such a thread would keep
 * the sockets and locks of a dead engine.
 */
#include "log_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "ipc.h"
#include "lib/compat.h"
#include "lib/fd.h"

enum {
	IDLE_MS = 1000,
	LATE_S = 2,   /* syslog stamps a line when it arrives, so one that is this late says so */
	ORPHAN_S = 2, /* how long this process may outlive its parent */
	SPACE_S = 10, /* how long a measurement counts */
};

static struct {
	struct log_shared *shared; /* NULL: this is another process */
	const char *file;	   /* "": syslog */
	bool is_standard;	   /* the file is an inherited one, and cannot be rotated */
	int fd;
	bool has_own_failed;
} writer = { .fd = -1 };

uint32_t log_writer_now_s(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint32_t)now.tv_sec;
}

/* Opens the file, unless the open one still has its name. After a failure the open one stays in use. 0 or -errno */
static int file_follow(void)
{
	struct stat named, held;
	int fd;

	if (writer.fd >= 0 && (writer.is_standard ||
			       (stat(writer.file, &named) == 0 && fstat(writer.fd, &held) == 0 &&
				named.st_dev == held.st_dev && named.st_ino == held.st_ino)))
		return 0;
	fd = open(writer.file, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0666);
	if (fd < 0)
		return -errno;
	if (writer.fd >= 0)
		close(writer.fd);
	writer.fd = fd;
	return 0;
}

static void syslog_write(const struct log_line *line)
{
	static char tag[sizeof(line->ident) + 16]; /* openlog() keeps the pointer */
	uint32_t late_s = log_writer_now_s() - line->at_s;

	if (line->level > LOG_DEBUG) /* syslog has no such level */
		return;
	snprintf(tag, sizeof(tag), "%.*s[%d]", (int)sizeof(line->ident), line->ident, line->pid);
	openlog(tag, 0, LOG_DAEMON);
	if (late_s >= LATE_S)
		syslog(line->level, "%s (%u s ago)", line->text, late_s);
	else
		syslog(line->level, "%s", line->text);
}

static bool line_write(const struct log_line *line)
{
	char text[sizeof(line->text) + 1];

	if (writer.file[0] == '\0') {
		syslog_write(line);
		return true;
	}
	(void)file_follow();
	return fd_write(writer.fd, text,
			(size_t)snprintf(text, sizeof(text), "%s\n", line->text)) == 0;
}

bool log_writer_own(const struct log_line *line)
{
	if (writer.shared != NULL)
		writer.has_own_failed = !line_write(line);
	return writer.shared != NULL;
}

static void dropped_report(void)
{
	unsigned int dropped = writer.shared->dropped;

	if (dropped == writer.shared->reported)
		return;
	log_at(log_level() < LOG_WARNING ? LOG_ERR : LOG_WARNING,
	       "log lines were dropped, because %s did not take them in time | lines=%u",
	       writer.file[0] == '\0' ? "the syslog daemon" : "the log file",
	       dropped - writer.shared->reported);
	if (!writer.has_own_failed)
		writer.shared->reported = dropped;
}

/* Once a second. The engine cannot do this, because the log may be on a filesystem whose server does not answer. */
static void space_measure(const struct options *o)
{
	static uint32_t measured_s;
	struct space s;

	if (measured_s == log_writer_now_s())
		return;
	measured_s = log_writer_now_s();
	if (space_look(o, SPACE_LOG, &(struct space_files){ 0 }, &s) != 0)
		return;
	writer.shared->space = s;
	writer.shared->space_until_s = measured_s + SPACE_S;
}

static void on_orphaned(int number)
{
	(void)number;
	(void)alarm(ORPHAN_S);
}

/* Whatever ends the parent, its last lines are still written */
static void signals_set(void)
{
	static const int ignored[] = { SIGTERM, SIGINT, SIGHUP, SIGPIPE, SIGXFSZ, SIGTTOU };
	const struct sigaction orphaned = { .sa_handler = on_orphaned, .sa_flags = SA_RESTART };

	for (size_t i = 0; i < sizeof(ignored) / sizeof(ignored[0]); i++)
		(void)signal(ignored[i], SIG_IGN);
	(void)sigaction(SIGUSR1, &orphaned, NULL);
	(void)prctl(PR_SET_PDEATHSIG, SIGUSR1);
}

/* The program that has started the daemon may wait for the end of its standard output. 0 or -errno */
static int output_open(const char *file)
{
	int rc = 0;

	writer.file = file;
	writer.is_standard = strcmp(file, "-") == 0 || strncmp(file, "/dev/std", 8) == 0;
	if (strcmp(file, "-") == 0)
		writer.fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, IPC_FD + 1);
	else if (writer.is_standard)
		rc = file_follow();
	(void)fd_detach(-1);
	return file[0] == '\0' || writer.is_standard ? rc : file_follow();
}

/* False: the queue has ended */
static bool line_take(void)
{
	const ssize_t head = offsetof(struct log_line, text);
	struct log_line line;
	ssize_t n = recv(IPC_FD, &line, sizeof(line), MSG_DONTWAIT);

	if (n > head) {
		line.text[n - head - 1] = '\0';
		if (!line_write(&line))
			writer.shared->dropped++;
	} else if (n <= 0) {
		/* ECONNRESET: the parent has not read the errno. Its lines follow. */
		bool is_open = n < 0 && (errno == EAGAIN || errno == EINTR || errno == ECONNRESET);

		dropped_report();
		if (!is_open)
			return false;
		(void)poll(&(struct pollfd){ .fd = IPC_FD, .events = POLLIN }, 1, IDLE_MS);
	}
	return true;
}

void log_writer_run(int fd, struct log_shared *shared, const struct options *o)
{
	int error;

	(void)prctl(PR_SET_NAME, "cotdb-log");
	(void)setpgid(0, 0); /* the supervisor waits for the end of the engine's group */
	signals_set();
	if (dup2(fd, IPC_FD) < 0 || close_range(IPC_FD + 1, ~0U, 0) != 0)
		_exit(1);
	writer.shared = shared;
	error = -output_open(o->text[OPTION_log_file]);
	(void)send(IPC_FD, &error, sizeof(error), MSG_DONTWAIT | MSG_NOSIGNAL);
	do
		space_measure(o);
	while (line_take());
	_exit(0);
}
