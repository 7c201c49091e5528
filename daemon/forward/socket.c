/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * socket.c: borrows smbd's sockets with pidfd_getfd(2). Each is closed again at once, or smbd's close() would not end the
 * connection.
 */
#include "config.h"
#include "forward.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "lib/compat.h"

static bool is_end(int fd, bool is_peer, const struct ctdb_address *wanted)
{
	struct sockaddr_storage name = { 0 };
	struct cursor c = cursor_of(&name, ctdb_address_SIZE);
	socklen_t len = sizeof(name);
	struct ctdb_address found;
	int rc = is_peer ? getpeername(fd, (struct sockaddr *)&name, &len)
			 : getsockname(fd, (struct sockaddr *)&name, &len);

	if (rc != 0 || ctdb_address_decode(&c, &found) != 0)
		return false;
	ctdb_address_normal(&found);
	return found.port == wanted->port && ctdb_address_same_ip(&found, wanted);
}

/* A copy of that descriptor, if it is the flow's socket. Files are not copied, because closing one may wait for its
 * filesystem. */
static int socket_try(const struct flow *f, int pidfd, int number)
{
	char path[64], link[sizeof("socket:")] = "";
	int fd;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)f->pid, number);
	if (readlink(path, link, sizeof(link) - 1) < 0 || strcmp(link, "socket:") != 0)
		return -ENOENT;
	fd = pidfd_getfd(pidfd, number, 0);
	if (fd < 0)
		return errno == EBADF || errno == ESRCH ? -ENOENT : -errno;
	if (is_end(fd, true, &f->c.src) && is_end(fd, false, &f->c.dst))
		return fd;
	close(fd);
	return -ENOENT;
}

static int socket_search(struct flow *f, int pidfd)
{
	const struct dirent *entry;
	int fd = -ENOENT;
	char path[64];
	DIR *fds;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)f->pid);
	fds = opendir(path);
	if (fds == NULL)
		return errno == ESRCH ? -ENOENT : -errno;
	while (fd == -ENOENT && (entry = readdir(fds)) != NULL) {
		f->fd = (int)strtol(entry->d_name, NULL, 10);
		fd = socket_try(f, pidfd, f->fd);
	}
	closedir(fds);
	if (fd < 0)
		f->fd = -1;
	return fd;
}

/* The caller closes it */
static int socket_borrow(struct flow *f)
{
	int pidfd = pidfd_open(f->pid, 0), fd;

	if (pidfd < 0)
		return errno == ESRCH || errno == EINVAL ? -ENOENT : -errno;
	fd = f->fd >= 0 ? socket_try(f, pidfd, f->fd) : socket_search(f, pidfd);
	close(pidfd);
	return fd;
}

/* Closes the socket, and returns the result of the work on it */
static int socket_return(int fd, bool has_failed)
{
	int rc = has_failed ? -errno : 0;

	close(fd);
	return rc;
}

/* Routing refuses a source that is not local, unless the socket is transparent (FLOWI_FLAG_ANYSRC in Linux). The option
 * of IPv4 sets the same flag in a socket of IPv6. */
int socket_unbind(struct flow *f)
{
	const int on = 1;
	int fd = socket_borrow(f);

	if (fd < 0)
		return fd;
	return socket_return(fd, setsockopt(fd, IPPROTO_IP, IP_TRANSPARENT, &on, sizeof(on)) != 0);
}

int socket_traffic(struct flow *f, struct traffic *t)
{
	struct tcp_info info = { 0 };
	socklen_t len = sizeof(info);
	int fd = socket_borrow(f), unread = 0, unacknowledged = 0;
	bool has_failed;

	if (fd < 0)
		return fd;
	/* In this order, an ACK in between makes bytes_written too large, and not too small */
	has_failed = ioctl(fd, SIOCOUTQ, &unacknowledged) != 0 ||
		     getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
		     ioctl(fd, SIOCINQ, &unread) != 0;
	*t = (struct traffic){
		.bytes_received = info.tcpi_bytes_received,
		.bytes_acknowledged = info.tcpi_bytes_acked,
		.bytes_written = info.tcpi_bytes_acked + (uint64_t)unacknowledged,
		.segments_sent = info.tcpi_segs_out,
		.segments_received = info.tcpi_segs_in,
		.round_trip_ms = info.tcpi_rtt / 1000,
		.awaits_ack = info.tcpi_unacked > 0,
		.pure_acks = info.tcpi_segs_in - info.tcpi_data_segs_in,
		/* Both times are ages */
		.silent_ms = MIN(info.tcpi_last_data_sent, info.tcpi_last_data_recv),
		.is_answered = unread == 0 && unacknowledged == 0 && info.tcpi_unacked == 0 &&
			       info.tcpi_last_data_sent <= info.tcpi_last_data_recv,
	};
	return socket_return(fd, has_failed);
}

static bool option_swap(int fd, int level, int name, const int *wanted, int *before)
{
	socklen_t len = sizeof(*before);

	return getsockopt(fd, level, name, before, &len) == 0 &&
	       setsockopt(fd, level, name, wanted, sizeof(*wanted)) == 0;
}

int socket_keepalive(struct flow *f, const struct keepalive *wanted, struct keepalive *before)
{
	struct keepalive unused, *old = before != NULL ? before : &unused;
	int fd = socket_borrow(f);
	bool is_set;

	if (fd < 0)
		return fd;
	is_set =
	    option_swap(fd, SOL_SOCKET, SO_KEEPALIVE, &wanted->is_on, &old->is_on) &&
	    option_swap(fd, IPPROTO_TCP, TCP_KEEPCNT, &wanted->count, &old->count) &&
	    option_swap(fd, IPPROTO_TCP, TCP_KEEPINTVL, &wanted->interval_s, &old->interval_s) &&
	    option_swap(fd, IPPROTO_TCP, TCP_KEEPIDLE, &wanted->idle_s, &old->idle_s);
	return socket_return(fd, !is_set);
}

/* smbd's event loop uses epoll, which is tevent's standard backend. Its waits for the engine and for files do not. */
bool process_is_idle(pid_t pid)
{
	char path[64], text[32] = "";
	char *end;
	long number;
	int fd;

	(void)snprintf(path, sizeof(path), "/proc/%d/syscall", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	if (read(fd, text, sizeof(text) - 1) < 0)
		text[0] = '\0';
	close(fd);
	number = strtol(text, &end, 10);
#ifdef SYS_epoll_wait
	if (end != text && number == SYS_epoll_wait)
		return true;
#endif
	return end != text && number == SYS_epoll_pwait;
}
