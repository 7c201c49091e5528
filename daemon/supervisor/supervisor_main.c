/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_main.c: the command line of sbin/cotdbd, and the way into the background: the process
 * that started it waits until it holds the run-file lock and answers on its socket, or gets one
 * sentence why it does not.
 */
#include "config.h"
#include "supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/version.h"

static int refusal_print(const struct start_error *e)
{
	const struct reason_row *row = reason_row(e->why);

	fprintf(stderr, "cotdbd: %s: %s\n", row->text, e->text);
	return row->ocf != 0 ? row->ocf : 1;
}

/* The parent's part: ends when the child reports how the start went, or when it dies */
static _Noreturn void parent_wait(int fd, pid_t child)
{
	struct start_error e = { 0 };
	int status;

	if (fd_read(fd, &e, sizeof(e)) == (ssize_t)sizeof(e))
		exit(e.why == REASON_NONE ? 0 : refusal_print(&e));
	(void)waitpid(child, &status, 0);
	fprintf(stderr, "cotdbd: exited during its start without giving a reason\n");
	exit(1);
}

/* Returns in the child, with the pipe to the parent */
static int go_background(struct start_error *e)
{
	int fds[2];
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC) != 0 || (pid = fork()) < 0) {
		snprintf(e->text, sizeof(e->text), "%s", strerror(errno));
		e->why = REASON_RESTART_LIMIT;
		exit(refusal_print(e));
	}
	if (pid > 0) {
		close(fds[1]);
		parent_wait(fds[0], pid);
	}
	close(fds[0]);
	(void)setsid();
	return fds[1];
}

/* Reports to the parent, or to what started us, how the start went; the exit code when it was
 * refused */
static int start_tell(const struct start_error *e, int ready_fd)
{
	const struct reason_row *row = reason_row(e->why);

	if (e->why != REASON_NONE)
		log_error("cannot start cotdbd: %s: %s | reason=%s", row->text, e->text, row->name);
	if (ready_fd < 0)
		return e->why == REASON_NONE ? 0 : refusal_print(e);
	if (write(ready_fd, e, sizeof(*e)) != (ssize_t)sizeof(*e))
		log_warning("cannot report the start: the process that started cotdbd has exited; "
			    "see cotdb status");
	close(ready_fd);
	return e->why == REASON_NONE ? 0 : row->ocf != 0 ? row->ocf : 1;
}

static int usage(void)
{
	static char help[16384];

	options_help(help, sizeof(help));
	printf(
	    "Usage: cotdbd [OPTION]...\n"
	    "Clustered database daemon for Samba: supervisor and engine.\n\n"
	    "  --foreground\n        stay in the foreground, log to standard error\n"
	    "  --retire\n        only retire the volatile databases that a killed daemon has left\n"
	    "  --help\n        this text\n"
	    "  --version\n        print the version\n"
	    "%s\n"
	    "Exit status: 0 when started (in the foreground: stopped cleanly), else the OCF\n"
	    "code of the reason, which is printed as one sentence.\n",
	    help);
	return 0;
}

static void retire_give_up(int number)
{
	static const char text[] =
	    "cotdbd: cannot retire the volatile databases: a client still holds a lock\n";

	(void)number;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(1);
}

/* For the agent: other nodes take a stop that has succeeded for proof that no client can use a record here */
static int retire_only(const struct options *o)
{
	const struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	struct retire *r = NULL;
	char path[4200];
	int status, fd, rc;
	pid_t pid;

	/* The lock keeps a daemon from starting meanwhile */
	snprintf(path, sizeof(path), "%s/" SUPERVISOR_RUN_FILE, o->text[OPTION_run_dir]);
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0 || fcntl(fd, F_SETLK, &whole) != 0)
		rc = fd < 0 ? -errno : -EBUSY;
	else
		rc = retire_begin(o->text[OPTION_volatile_dir], &r);
	(void)signal(SIGALRM, retire_give_up);
	(void)alarm((unsigned int)(o->number[OPTION_revoke_timeout] / 1000 + 1));
	while (rc == 0 && (rc = retire_result(r)) == 0 && (pid = wait(&status)) > 0)
		(void)retire_reaped(r, pid, status);
	retire_free(r);
	snprintf(path, sizeof(path), "%s/" SUPERVISOR_PID_FILE, o->text[OPTION_run_dir]);
	if (rc == 1)
		(void)unlink(path);
	if (fd >= 0)
		close(fd);
	if (rc < 0)
		fprintf(stderr, "cotdbd: cannot retire the volatile databases: %s\n",
			rc == -EBUSY ? "the daemon is running" : strerror(-rc));
	return rc != 1;
}

int main(int argc, char **argv)
{
	static struct supervisor s = { .listener.fd = -1,
				       .run_lock_fd = -1,
				       .pid_fd = -1,
				       .engine = { .fd = -1 },
				       .group = { .fd = -1 } };
	struct start_error e = { .why = REASON_BAD_OPTION };
	bool is_foreground = false, only_retires = false;
	int ready_fd = -1, rc;

	options_init(&s.options);
	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return usage();
		if (strcmp(argv[i], "--version") == 0 || strcmp(argv[i], "-V") == 0) {
			printf("cotdbd %s\n", version_text());
			return 0;
		}
		if (strcmp(argv[i], "--foreground") == 0 || strcmp(argv[i], "-f") == 0) {
			is_foreground = true;
			continue;
		}
		if (strcmp(argv[i], "--retire") == 0) {
			only_retires = true;
			continue;
		}
		if (options_parse(&s.options, argv[i], e.text, sizeof(e.text)) != 0)
			return refusal_print(&e);
	}
	if (is_foreground && *s.options.text[OPTION_log_file] == '\0')
		(void)options_parse(&s.options, "--log_file=-", e.text, sizeof(e.text));
	s.engine.state.leader_pnn = CORE_UNKNOWN_PNN;
	if (start_options_check(&s.options, &e) != REASON_NONE)
		return refusal_print(&e);
	if (only_retires)
		return retire_only(&s.options);
	if (compat_kernel_lack() != NULL) {
		fprintf(stderr, "cotdbd: %s\n", compat_kernel_lack());
		return 5; /* OCF_ERR_INSTALLED */
	}

	if (!is_foreground)
		ready_fd = go_background(&e);
	umask(077);
	if (chdir("/") != 0)
		return 1;
	rc = log_open("cotdbd", &s.options);
	if (rc != 0) {
		snprintf(e.text, sizeof(e.text), "option --log_file: %s: %s",
			 s.options.text[OPTION_log_file], strerror(-rc));
		return start_tell(&e, ready_fd);
	}
	e.why = REASON_NONE;
	(void)supervisor_begin(&s, &e);
	if (e.why == REASON_NONE && !is_foreground)
		(void)fd_detach(strcmp(s.options.text[OPTION_log_file], "-") == 0 ? STDERR_FILENO
										  : -1);
	rc = start_tell(&e, ready_fd);
	if (e.why == REASON_NONE)
		rc = supervisor_run(&s);
	log_close();
	return rc;
}
