/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_act.c: start, wait for, watch and stop the daemon of this node, in OCF's terms.
 *
 * While a start waits, Pacemaker carries out nothing else, not even the fencing of another node. So
 * a start whose reason only Pacemaker or an admin can end gives up after YIELD_MS, with a soft
 * error: Pacemaker then does its part and starts again. And whatever else depends on others may
 * have its cause in a node that waits to be fenced (the cluster filesystem hangs until then, a
 * member does not answer): that gets PATIENCE_MS, a little more than the daemon's own time-outs.
 * Each step of joining gets that long, once: a slow node that makes progress has not failed.
 * Only the wait for corosync to admit the engine may take the start's whole timeout. No fencing
 * shortens it, and Pacemaker cannot fence while corosync delivers nothing.
 *
 * In a cold start what Pacemaker has to do is to start the others. Starts that gave up, here now and
 * there then, would never meet: so the start has succeeded then, and the daemon waits for them.
 *
 * Pacemaker lists a degraded monitor among the failed actions until an admin cleans up: it has no fail count, and only
 * that expires (check_operation_expiry() of its scheduler). A cleanup by the agent would be followed by a probe,
 * which costs the resource its reload. So a monitor succeeds during the waits that a healthy cluster has, too.
 *
 * A stop has succeeded only when the supervisor itself said so and is gone: its last answer has the
 * reason (retire-failed among them), and its end frees the lock. One that ends without an answer
 * may have left databases that clients still write to, so that is a failure, and the node is
 * fenced.
 */
#include "config.h"
#include "supervisor_act.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include <json-c/json.h>
#include "daemon/common/options.h"
#include "daemon/common/socket_path.h"
#include "lib/compat.h"
#include "lib/exit_reason.h"
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/status/field.h"
#include "tools/common/clean.h"
#include "tools/common/json_print.h"
#include "daemon/common/supervisor_ask.h"

#define YIELD_MS    3000U
#define PATIENCE_MS 7000U
#define SLICE_MS    500U /* one wait request: so often is the reason looked at */
#define SETTLE_MS   50	 /* between two tries to reach a daemon that is just starting or ending */
#define ASK_MS	    5000U
#define ORDINARY_MS 60000U /* Pacemaker's default for stonith-timeout */

static unsigned int left_ms(uint64_t deadline_ms, unsigned int at_most_ms)
{
	uint64_t now = monotonic_ms(), left = now < deadline_ms ? deadline_ms - now : 0;

	return left < at_most_ms ? (unsigned int)left : at_most_ms;
}

/* Until that process is gone, at most that long; without one (-1) just that long */
static bool wait_gone(int pidfd, unsigned int timeout_ms)
{
	return fd_wait(pidfd, POLLIN, monotonic_ms() + timeout_ms) == 0;
}

enum waits_for { WAITS_FOR_ITSELF, WAITS_FOR_OTHERS, WAITS_FOR_PACEMAKER };

static enum waits_for reason_waits_for(enum reason reason)
{
	switch (reason) {
	case REASON_STARTING:
	case REASON_JOINING:
	case REASON_ENGINE_RESTARTING:
	case REASON_EVICTED:
		return WAITS_FOR_ITSELF;
	case REASON_NO_QUORUM:
	case REASON_FENCING_PENDING:
	case REASON_COLD_START:
	case REASON_FIRST_START:
	case REASON_FENCING_FAILED:
	case REASON_NO_PACEMAKER:
	case REASON_LOCK_BUSY:
		return WAITS_FOR_PACEMAKER;
	default:
		return WAITS_FOR_OTHERS;
	}
}

static bool is_step_of_joining(enum reason reason)
{
	switch (reason) {
	case REASON_JOINING:
	case REASON_STATE_MISSING:
	case REASON_RING_CHANGING:
	case REASON_LINK_PENDING:
	case REASON_LOCK_PENDING:
	case REASON_ADMISSION_PENDING:
		return true;
	default:
		return false;
	}
}

/* Whether that is part of starting, stopping or losing a node. Machines may be switched on hours apart. */
static bool wait_is_ordinary(enum reason reason, uint64_t waiting_ms)
{
	switch (reason) {
	case REASON_STARTING:
	case REASON_NO_QUORUM:
	case REASON_FENCING_PENDING:
	case REASON_LOCK_BUSY:
	case REASON_NO_PACEMAKER:
		return waiting_ms < ORDINARY_MS;
	default:
		return is_step_of_joining(reason) ? waiting_ms < ORDINARY_MS
						  : reason_is_cold(reason);
	}
}

/* How long a start has waited: since when for others without progress, since when for Pacemaker */
struct waited {
	uint64_t others_since_ms, pacemaker_since_ms;
	bool has_reached[REASON_COUNT]; /* the steps of joining */
};

/* Takes the reason of now; whether the start has to give up */
static bool waited_enough(struct waited *w, enum reason reason)
{
	enum waits_for whom = reason_waits_for(reason);
	uint64_t now = monotonic_ms();

	if (is_step_of_joining(reason) && !w->has_reached[reason]) {
		w->has_reached[reason] = true;
		w->others_since_ms = now;
	}
	if (whom == WAITS_FOR_ITSELF || w->others_since_ms == 0)
		w->others_since_ms = now;
	if (whom != WAITS_FOR_PACEMAKER || w->pacemaker_since_ms == 0)
		w->pacemaker_since_ms = now;
	return now - w->others_since_ms >= PATIENCE_MS || now - w->pacemaker_since_ms >= YIELD_MS;
}

/* As text that fits Pacemaker, or as JSON in the form of tool_fail() unless it is a success */
static int say(const struct supervisor_act *act, int code, const char *text)
{
	struct json_object *answer, *said;
	char reason[SUPERVISOR_ANSWER_SIZE];

	if (!act->is_json) {
		(void)snprintf(reason, sizeof(reason), "%s", text);
		exit_reason_fit(reason, EXIT_REASON_MAX);
		print_line(act->out, "%s", reason);
		return code;
	}
	answer = said = json_outcome(code, text);
	if (code != OCF_SUCCESS) {
		answer = json_object_new_object();
		json_object_object_add(answer, "error", said);
	}
	(void)json_print(act->out, answer, JSON_ON_A_LINE);
	return code;
}

/* What the daemon answers */
static int say_answer(const struct supervisor_act *act, int code, const struct supervisor_answer *a)
{
	char text[EXIT_REASON_MAX + 1];

	if (act->is_json)
		return say(act, code, a->text);
	exit_reason_of(a->reason, a->text, text, sizeof(text));
	return say(act, code, text);
}

/* The same at the end of a start, or of a wait, which leaves room for the words of smbd's agent */
static int say_result(const struct supervisor_act *act, bool is_start, int code,
		      const struct supervisor_answer *a)
{
	char text[EXIT_REASON_OF_WAIT + 1];

	if (act->is_json || is_start)
		return say_answer(act, code, a);
	exit_reason_of(a->reason, a->text, text, sizeof(text));
	return say(act, code, text);
}

/* Nobody answered: is it not running, or does it hang? */
static int say_silent(const struct supervisor_act *act, int error)
{
	int is_locked = supervisor_is_locked(act->run_dir);
	char text[256];

	if (is_locked == 0)
		return say(act, OCF_NOT_RUNNING, "the daemon is not running");
	if (is_locked == -EACCES || error == -EACCES)
		return say(act, OCF_ERR_GENERIC,
			   "not permitted; the daemon's sockets belong to root");
	(void)snprintf(text, sizeof(text), "the supervisor does not answer: %s",
		       is_locked < 0 ? strerror(-is_locked) : strerror(-error));
	return say(act, OCF_ERR_GENERIC, text);
}

/* A reason's exit code, never that of success */
static int failure_code(const struct supervisor_answer *a)
{
	return a->ocf > 0 ? a->ocf : OCF_ERR_GENERIC;
}

static uint64_t waiting_ms_of(const char *text)
{
	struct json_object *answer = json_tokener_parse(text);
	uint64_t waiting_ms = field_number(answer, "waiting_ms", UINT64_MAX);

	json_object_put(answer);
	return waiting_ms;
}

enum asked_as { AS_STATUS, AS_MONITOR, AS_PROBE };

static int act_status(const struct supervisor_act *act, enum asked_as as)
{
	char text[SUPERVISOR_ANSWER_SIZE];
	struct supervisor_answer a;
	int error =
	    supervisor_ask_text(act->run_dir, "status", act->timeout_ms, text, sizeof(text));

	if (error == 0)
		error = supervisor_answer_parse(text, &a);
	if (error != 0)
		return say_silent(act, error);
	if (act->is_json)
		(void)json_print(act->out, json_tokener_parse(text), JSON_C_TO_STRING_SPACED);
	else
		(void)say_answer(act, OCF_SUCCESS, &a);
	/* A failed start leaves the daemon to Pacemaker's stop, which a cleanup cancels. If the probe then found it
	 * degraded, Pacemaker would take it for started, and never try again. */
	if (as == AS_PROBE && a.state == SUPERVISOR_STARTING && a.is_final)
		return OCF_ERR_GENERIC;
	switch (a.state) {
	case SUPERVISOR_ACTIVE:
		return OCF_SUCCESS;
	case SUPERVISOR_DEGRADED:
	case SUPERVISOR_STARTING:
		return as != AS_STATUS && wait_is_ordinary(a.reason, waiting_ms_of(text))
			   ? OCF_SUCCESS
			   : OCF_DEGRADED;
	case SUPERVISOR_STOPPING:
	case SUPERVISOR_FAILED:
		break;
	}
	return failure_code(&a) == OCF_NOT_RUNNING ? OCF_ERR_GENERIC : failure_code(&a);
}

/* The daemon that this process started, or 0 and -1 */
struct started {
	pid_t child;
	int pidfd;
	int err; /* what it writes to its standard error: a file in memory */
};

/* Of "cotdbd: REASON: DETAILS" the details say more */
static void reason_drop(char *text)
{
	for (unsigned int i = 0; i < REASON_COUNT && strlen(text) > EXIT_REASON_MAX; i++) {
		const char *sentence = reason_row((enum reason)i)->text;
		char *at = strstr(text, sentence),
		     *rest = at != NULL ? at + strlen(sentence) : NULL;

		if (rest != NULL && strncmp(rest, ": ", 2) == 0)
			memmove(at, rest + 2, strlen(rest + 2) + 1);
	}
}

/* The daemon has ended by itself: its last words, and its exit code, which is OCF's */
static int say_ended(const struct supervisor_act *act, const struct started *s, int status)
{
	char text[1024] = "";
	ssize_t n = pread(s->err, text, sizeof(text) - 1, 0);
	size_t len = n > 0 ? (size_t)n : 0;

	text[len] = '\0';
	while (len > 0 && text[len - 1] == '\n')
		text[--len] = '\0';
	if (!act->is_json)
		reason_drop(text);
	if (len == 0 && WIFSIGNALED(status))
		(void)snprintf(text, sizeof(text), "cotdbd was killed by signal %d",
			       WTERMSIG(status));
	else if (len == 0)
		(void)snprintf(text, sizeof(text), "cotdbd exited with code %d",
			       WEXITSTATUS(status));
	if (WIFEXITED(status) && WEXITSTATUS(status) > 0 && WEXITSTATUS(status) < OCF_NOT_RUNNING)
		return say(act, WEXITSTATUS(status), text);
	return say(act, OCF_ERR_GENERIC, text);
}

static int say_waited(const struct supervisor_act *act, bool is_start,
		      const struct supervisor_answer *a)
{
	return say_result(act, is_start,
			  is_start && reason_is_cold(a->reason) ? OCF_SUCCESS : failure_code(a), a);
}

static int act_wait(const struct supervisor_act *act, struct started *s, bool is_start)
{
	uint64_t deadline_ms = monotonic_ms() + act->timeout_ms;
	struct waited waited = { 0 };
	struct supervisor_answer a = { .text = "the daemon does not answer" }, last = { 0 };
	bool has_last = false;
	char request[32];
	int error, status;

	for (;;) {
		unsigned int slice_ms = left_ms(deadline_ms, SLICE_MS);

		(void)snprintf(request, sizeof(request), "wait %u", slice_ms);
		error = supervisor_ask(act->run_dir, request,
				       slice_ms + left_ms(deadline_ms, ASK_MS), &a);
		if (error == -EACCES)
			return say_silent(act, error);
		if (error == 0 && a.state == SUPERVISOR_ACTIVE)
			return say(act, OCF_SUCCESS, a.text);
		if (error == 0 && (a.is_final || a.state == SUPERVISOR_FAILED))
			return say_result(act, is_start, failure_code(&a), &a);
		if (error != 0) {
			bool is_gone = wait_gone(s->pidfd, left_ms(deadline_ms, SETTLE_MS));

			if (is_gone && waitpid(s->child, &status, WNOHANG) == s->child) {
				if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
					return say_ended(act, s, status);
				s->child = 0; /* it went into the background */
				(void)close(s->pidfd);
				s->pidfd = -1; /* poll() passes over it */
			}
			if (s->child == 0 && supervisor_is_locked(act->run_dir) == 0)
				return say_silent(act, error);
		}
		if (error == 0) {
			last = a;
			has_last = true;
			if (waited_enough(&waited, a.reason))
				return say_waited(act, is_start, &a);
		} else {
			waited = (struct waited){ 0 };
			/* the last bit of time may be too short for an answer: the one before it
			 * says more than that */
			has_last = has_last && error == -ETIMEDOUT;
		}
		if (left_ms(deadline_ms, 1) == 0) {
			if (!has_last)
				return say_silent(act, error);
			return say_waited(act, is_start, &last);
		}
	}
}

/* In the child: a session of its own, so that it outlives the agent and its time-out */
static void exec_daemon(const struct supervisor_act *act, int err)
{
	char *argv[OPTION_COUNT_OF + 2] = { (char *)(uintptr_t)act->program };
	size_t n = 1;

	for (char **o = act->options;
	     o != NULL && *o != NULL && n < sizeof(argv) / sizeof(argv[0]) - 1; o++)
		argv[n++] = *o;
	(void)setsid();
	if (fd_detach(err) != 0)
		_exit(OCF_ERR_GENERIC);
	(void)close_range(STDERR_FILENO + 1, ~0U, 0);
	if (chdir("/") == 0)
		(void)execv(act->program, argv);
	dprintf(STDERR_FILENO, "cannot start %s: %s", act->program, strerror(errno));
	_exit(OCF_ERR_INSTALLED);
}

static int act_start(const struct supervisor_act *act)
{
	struct started s = { .pidfd = -1, .err = -1 };
	int code, is_locked = supervisor_is_locked(act->run_dir);

	if (is_locked < 0)
		return say_silent(act, is_locked);
	if (is_locked > 0)
		return act_wait(act, &s, true);
	if (compat_kernel_lack() != NULL)
		return say(act, OCF_ERR_INSTALLED, compat_kernel_lack());
	s.err = memfd_create("cotdbd-stderr", MFD_CLOEXEC);
	if (s.err < 0)
		return say(act, OCF_ERR_GENERIC, strerror(errno));
	s.child = fork();
	if (s.child < 0) {
		code = say(act, OCF_ERR_GENERIC, strerror(errno));
		goto out;
	}
	if (s.child == 0)
		exec_daemon(act, s.err);
	s.pidfd = pidfd_open(s.child, 0);
	code = act_wait(act, &s, true);
	if (s.pidfd >= 0)
		(void)close(s.pidfd);
out:
	(void)close(s.err);
	return code;
}

static int ended_code(const struct supervisor_act *act, bool is_ended)
{
	return is_ended ? say(act, OCF_SUCCESS, "stopped")
			: say(act, OCF_ERR_GENERIC, "timeout: the daemon's processes did not exit");
}

/* Until nobody holds the run file's lock */
static bool wait_unlocked(const struct supervisor_act *act, uint64_t deadline_ms)
{
	while (supervisor_is_locked(act->run_dir) != 0) {
		if (left_ms(deadline_ms, 1) == 0)
			return false;
		(void)wait_gone(-1, left_ms(deadline_ms, SETTLE_MS));
	}
	return true;
}

static int act_stop(const struct supervisor_act *act)
{
	uint64_t deadline_ms = monotonic_ms() + act->timeout_ms;
	struct supervisor_answer before, a;
	int pidfd[2] = { -1, -1 }, code, error;
	bool is_ended = true;
	char text[256];

	error = supervisor_ask(act->run_dir, "status", left_ms(deadline_ms, ASK_MS), &before);
	if (error == -EACCES)
		return say_silent(act, error);
	if (error != 0) /* not running; or its socket is closed already, and its end is near */
		return supervisor_is_locked(act->run_dir) == 0
			   ? say(act, OCF_SUCCESS, "the daemon is not running")
			   : ended_code(act, wait_unlocked(act, deadline_ms));
	pidfd[0] = before.pid > 0 ? pidfd_open(before.pid, 0) : -1;
	pidfd[1] = before.engine_pid > 0 ? pidfd_open(before.engine_pid, 0) : -1;
	error = supervisor_ask(act->run_dir, "stop", left_ms(deadline_ms, act->timeout_ms), &a);
	if (error != 0) {
		(void)snprintf(text, sizeof(text),
			       "the supervisor did not confirm that it stopped: %s",
			       strerror(-error));
		code = say(act, OCF_ERR_GENERIC, text);
	} else if (a.reason == REASON_RETIRE_FAILED) {
		code = say(act, OCF_ERR_GENERIC, a.text);
	} else {
		for (size_t i = 0; i < 2; i++) {
			if (pidfd[i] >= 0 && !wait_gone(pidfd[i], left_ms(deadline_ms, INT32_MAX)))
				is_ended = false;
		}
		code = ended_code(act, is_ended && wait_unlocked(act, deadline_ms));
	}
	for (size_t i = 0; i < 2; i++) {
		if (pidfd[i] >= 0)
			(void)close(pidfd[i]);
	}
	return code;
}

/* 0, or not with a sentence in error */
static int options_read(const struct supervisor_act *act, struct options *options, char *error,
			size_t size)
{
	int rc = 0;

	options_init(options);
	for (char **o = act->options; rc == 0 && o != NULL && *o != NULL; o++)
		rc = options_parse(options, *o, error, size);
	return rc;
}

static int act_validate(const struct supervisor_act *act)
{
	struct options options;
	char error[512] = "";

	if (options_read(act, &options, error, sizeof(error)) != 0)
		return say(act, OCF_ERR_CONFIGURED, error);
	return say(act, OCF_SUCCESS, "the options are valid");
}

static int act_reload(const struct supervisor_act *act)
{
	char request[sizeof(SUPERVISOR_RELOAD) + OPTIONS_LINES_SIZE] = SUPERVISOR_RELOAD;
	char text[512] = "the options are too long";
	struct supervisor_answer a;
	struct options options;
	int error;

	if (options_read(act, &options, text, sizeof(text)) != 0 ||
	    options_lines(&options, request + strlen(request)) != 0)
		return say(act, OCF_ERR_CONFIGURED, text);
	error = supervisor_ask(act->run_dir, request, act->timeout_ms, &a);
	if (error != 0)
		return say_silent(act, error);
	if (a.refusal[0] != '\0')
		return say(act, OCF_ERR_CONFIGURED, a.refusal);
	return say(act, OCF_SUCCESS, "the options are reloaded");
}

/* An admin who has given the daemon another socket may need the usual ones for a second daemon. The link stays when the
 * daemon ends: ctdbd removes whatever is at its path (sock_clean(), ctdb/common/sock_io.c; 4.17 to 4.25). */
static int act_link(const struct supervisor_act *act)
{
	const char *usual = option_table[OPTION_socket].dflt;
	struct supervisor_answer a;
	int error;

	if (act->options == NULL || act->options[0] == NULL || act->options[0][0] != '/' ||
	    act->options[1] != NULL)
		return say(act, OCF_ERR_ARGS, "link takes one absolute path");
	error = supervisor_ask(act->run_dir, "status", act->timeout_ms, &a);
	if (error != 0)
		return say_silent(act, error);
	if (strcmp(a.socket, usual) != 0)
		return say(act, OCF_SUCCESS,
			   "no link was created, because the option socket is set");
	error = socket_path_link(act->options[0], usual);
	if (error == -EADDRINUSE)
		return say(act, OCF_ERR_GENERIC, "another daemon is listening on that socket");
	if (error != 0)
		return say(act, OCF_ERR_GENERIC, strerror(-error));
	return say(act, OCF_SUCCESS, "the path points to the daemon's socket");
}

static int act_fit(const struct supervisor_act *act)
{
	if (act->options == NULL || act->options[0] == NULL || act->options[1] != NULL)
		return say(act, OCF_ERR_ARGS, "fit takes one sentence");
	return say(act, OCF_SUCCESS, act->options[0]);
}

int supervisor_act(const struct supervisor_act *act, const char *verb)
{
	struct started none = { .pidfd = -1, .err = -1 };

	if (strcmp(verb, "status") == 0)
		return act_status(act, AS_STATUS);
	if (strcmp(verb, "monitor") == 0)
		return act_status(act, AS_MONITOR);
	if (strcmp(verb, "probe") == 0)
		return act_status(act, AS_PROBE);
	if (strcmp(verb, "start") == 0)
		return act_start(act);
	if (strcmp(verb, "wait") == 0)
		return act_wait(act, &none, false);
	if (strcmp(verb, "stop") == 0)
		return act_stop(act);
	if (strcmp(verb, "reload") == 0)
		return act_reload(act);
	if (strcmp(verb, "validate") == 0)
		return act_validate(act);
	if (strcmp(verb, "link") == 0)
		return act_link(act);
	if (strcmp(verb, "fit") == 0)
		return act_fit(act);
	return say(act, OCF_ERR_ARGS,
		   "unknown action; use status, monitor, probe, start, wait, stop, reload, "
		   "validate, link or fit");
}
