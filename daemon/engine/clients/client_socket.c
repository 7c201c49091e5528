/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_socket.c: the listening socket.
 *
 * Which processes may connect is decided by the file's mode alone, as CTDB does it. A socket file
 * that no process listens on is left over and removed; where one does, this daemon must not start,
 * since Samba would find one of two daemons.
 *
 * The file may vanish while the daemon runs: systemd removes /run/ctdb when ctdb.service ends, for example. Connected
 * clients do not notice, but every new smbd process fails. So the engine makes it again.
 */
#include "client_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <poll.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "lib/proc.h"

#define BACKLOG 1024
/* Connections taken in one turn of the loop */
#define ACCEPT_AT_ONCE 16

static int spare_open(void)
{
	return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

/* No descriptor left: the connection would be reported for ever, so take it with the one kept for
 * this, and close it */
static void refuse_one(struct clients *s)
{
	if (s->spare_fd < 0)
		return;
	close(s->spare_fd);
	int fd = accept4(s->listener.fd, NULL, NULL, SOCK_CLOEXEC);
	if (fd >= 0)
		close(fd);
	s->spare_fd = spare_open();
	log_error("cannot accept a client: too many open files; connected clients continue; raise "
		  "cotdbd's limit of open files (ulimit -n) | clients=%zu",
		  s->count);
}

/* False: nobody waits, or no more can be taken now */
static bool accept_one(struct clients *s)
{
	struct ucred cred = { 0 };
	socklen_t len = sizeof(cred);
	int fd = accept4(s->listener.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0) {
		if (errno == EMFILE || errno == ENFILE)
			refuse_one(s);
		return false;
	}
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) == 0)
		client_accept(s, fd, cred.pid);
	else
		close(fd);
	return true;
}

static int socket_ready(int32_t fd, int32_t revents, void *data)
{
	struct clients *s = data;

	(void)fd, (void)revents;
	for (int i = 0; i < ACCEPT_AT_ONCE && accept_one(s); i++)
		;
	engine_after_event(s->engine);
	return 0;
}

/* Thousands of clients are normal */
static void descriptors_raise(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
		limit.rlim_cur = limit.rlim_max;
		setrlimit(RLIMIT_NOFILE, &limit);
	}
}

/* How many pid namespaces a process has a number in, from that of /proc on downwards (proc(5),
 * NSpid); 0: it has ended, or the kernel does not report it */
static unsigned int pid_numbers(pid_t pid)
{
	unsigned int n = 0;
	char value[256];

	proc_status(pid, "NSpid", value, sizeof(value));
	for (const char *p = value; *p != '\0'; p++)
		n += *p == '\t';
	return n;
}

bool client_is_elsewhere(const struct client *cl)
{
	/* SO_PEERCRED has no number for one that is not in our namespace or below it */
	return cl->pid == 0 || pid_numbers(cl->pid) > pid_numbers(getpid());
}

/* Takes the new one, and closes the old one if there is any */
static int listener_replace(struct clients *s, const struct socket_listener *next)
{
	int rc = loop_add(s->engine->loop, next->fd, POLLIN, s, socket_ready);

	if (rc != 0) {
		unlink(s->path);
		close(next->fd);
		return rc;
	}
	if (s->listener.fd >= 0) {
		for (int i = 0; i < BACKLOG && accept_one(s); i++)
			;
		loop_del(s->engine->loop, s->listener.fd);
		close(s->listener.fd);
	}
	s->listener = *next;
	return 0;
}

int client_socket_open(struct clients *s, const char *path)
{
	struct socket_listener first;
	int rc;

	descriptors_raise();
	s->spare_fd = spare_open();
	s->path = strdup(path);
	rc = s->path != NULL ? socket_path_listen(&first, path, SOCK_STREAM, BACKLOG) : -ENOMEM;
	return rc == 0 ? listener_replace(s, &first) : rc;
}

void client_socket_restore(struct clients *s)
{
	struct socket_listener next;
	int rc;

	if (s->listener.fd < 0 || socket_path_is_ours(&s->listener, s->path)) {
		s->path_error = 0;
		return;
	}
	rc = socket_path_listen_again(&next, s->path, SOCK_STREAM, BACKLOG);
	if (rc == 0)
		rc = listener_replace(s, &next);
	if (rc == 0)
		log_warning("the socket for Samba was removed or replaced; created it "
			    "again | socket=%s",
			    s->path);
	else if (rc != s->path_error && rc == -EADDRINUSE)
		log_error("another process has taken over the socket for Samba; new clients "
			  "connect to it instead of cotdb; stop it, for example ctdbd | socket=%s",
			  s->path);
	else if (rc != s->path_error)
		log_error("cannot create the socket for Samba again; new clients cannot connect; "
			  "retrying | socket=%s error=%s",
			  s->path, strerror(-rc));
	s->path_error = rc;
}

void client_socket_close(struct clients *s)
{
	if (s->spare_fd >= 0)
		close(s->spare_fd);
	s->spare_fd = -1;
	if (s->listener.fd >= 0) {
		if (socket_path_is_ours(&s->listener, s->path))
			unlink(s->path);
		loop_del(s->engine->loop, s->listener.fd);
		close(s->listener.fd);
	}
	s->listener.fd = -1;
	free(s->path);
	s->path = NULL;
}
