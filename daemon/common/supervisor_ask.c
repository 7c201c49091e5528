/* SPDX-License-Identifier: GPL-3.0-or-later */
/* supervisor_ask.c: one request to the supervisor, one answer, and a look at its lock
 * (supervisor_ask.h) */
#include "config.h"
#include "supervisor_ask.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "lib/status/field.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

static int open_socket(const char *run_dir)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd,
	    n = snprintf(addr.sun_path, sizeof(addr.sun_path), "%s/" SUPERVISOR_SOCKET, run_dir);

	if (n < 0 || (size_t)n >= sizeof(addr.sun_path))
		return -ENAMETOOLONG;
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)&addr, sizeof(addr)) < 0) {
		int error = -errno;

		(void)close(fd);
		return error == -EAGAIN ? -ETIMEDOUT : error; /* its backlog is full */
	}
	return fd;
}

int supervisor_ask_text(const char *run_dir, const char *request, unsigned int timeout_ms,
			char *text, size_t size)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct iovec iov = { .iov_base = text, .iov_len = size - 1 };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1 };
	ssize_t n;
	int fd = open_socket(run_dir), error;

	if (fd < 0)
		return fd;
	error = fd_wait(fd, POLLOUT, deadline_ms);
	if (error == 0 && send(fd, request, strlen(request), MSG_NOSIGNAL) < 0)
		error = errno == EPIPE ? -ECONNRESET : -errno;
	if (error == 0)
		error = fd_wait(fd, POLLIN, deadline_ms);
	if (error == 0) {
		n = recvmsg(fd, &msg, 0);
		if (n < 0)
			error = -errno;
		else if (n == 0)
			error = -ECONNRESET;
		else if ((msg.msg_flags & MSG_TRUNC) != 0)
			error = -EMSGSIZE;
		else
			text[n] = '\0';
	}
	(void)close(fd);
	return error;
}

int supervisor_answer_parse(const char *text, struct supervisor_answer *a)
{
	static const char *const states[] = { "active", "starting", "degraded", "stopping",
					      "failed" };
	struct json_object *o = json_tokener_parse(text);
	const char *state, *reason, *sentence;
	size_t i;
	int number, error = -EBADMSG;

	memset(a, 0, sizeof(*a));
	if (!json_object_is_type(o, json_type_object))
		goto out;
	state = field_text(o, "state", NULL);
	for (i = 0; state != NULL && i < sizeof(states) / sizeof(states[0]); i++) {
		if (strcmp(state, states[i]) == 0)
			break;
	}
	if (state == NULL || i == sizeof(states) / sizeof(states[0]))
		goto out;
	a->state = (unsigned int)i;
	reason = field_text(o, "reason", NULL);
	number = reason != NULL ? reason_by_name(reason) : -1;
	a->reason = number >= 0 ? (enum reason)number : REASON_NONE;
	a->is_final = field_bool(o, "is_final", false);
	a->ocf = (int)field_number(o, "ocf", 0);
	a->pid = (pid_t)field_number(o, "pid", 0);
	a->engine_pid = (pid_t)field_number(o, "engine_pid", 0);
	(void)snprintf(a->socket, sizeof(a->socket), "%s", field_text(o, "socket", ""));
	(void)snprintf(a->refusal, sizeof(a->refusal), "%s", field_text(o, "refusal", ""));
	sentence = field_text(o, "text", "");
	(void)snprintf(a->text, sizeof(a->text), "%s",
		       sentence[0] != '\0' ? sentence : reason_row(a->reason)->text);
	error = 0;
out:
	json_object_put(o);
	return error;
}

int supervisor_ask(const char *run_dir, const char *request, unsigned int timeout_ms,
		   struct supervisor_answer *a)
{
	char text[SUPERVISOR_ANSWER_SIZE];
	int error = supervisor_ask_text(run_dir, request, timeout_ms, text, sizeof(text));

	return error != 0 ? error : supervisor_answer_parse(text, a);
}

int supervisor_is_locked(const char *run_dir)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[512];
	int fd, error = 0, n = snprintf(path, sizeof(path), "%s/%s", run_dir, SUPERVISOR_RUN_FILE);

	if (n < 0 || (size_t)n >= sizeof(path))
		return -ENAMETOOLONG;
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	if (fcntl(fd, F_OFD_GETLK, &lock) < 0)
		error = -errno;
	(void)close(fd);
	return error != 0 ? error : lock.l_type != F_UNLCK;
}
