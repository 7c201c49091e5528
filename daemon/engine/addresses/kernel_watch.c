/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * kernel_watch.c: the netlink socket on which the kernel reports each change of this node's interfaces and addresses.
 *
 * At first everything is listed: interfaces, then addresses, since only one list can be read at a time. Lists and
 * reports come through one queue, in the order in which they were true, so the last message about an address counts.
 *
 * When anything was missed, the socket is given up, and everything is listed again on another. The old one is of no
 * use: its queue has reports from before the loss, whose sequel may be what was lost, and until that queue is empty the
 * kernel drops further reports without a second ENOBUFS (netlink_overrun() of Linux).
 */
#include "kernel_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/common/log.h"

#define BUFFER_SIZE   (64U << 10) /* the kernel fills 32 KiB at most with a list */
#define RECEIVE_BYTES (1 << 20)
#define MESSAGES_MAX  64 /* of one turn of the loop */

enum reading { READING_NOTHING, READING_LINKS, READING_ADDRESSES };

struct kernel_watch {
	struct loop *loop;
	int fd; /* -1: something was missed, and everything has to be listed */
	struct address_book *book;
	loop_due changed;
	void *data;
	enum reading reading;
	uint32_t seq;
	uint8_t buffer[BUFFER_SIZE];
};

static int watch_ready(int fd, int revents, void *data);

static int watch_ask(struct kernel_watch *w, enum reading reading)
{
	uint8_t question[KERNEL_QUESTION_SIZE];
	size_t len = kernel_question(question, reading == READING_LINKS, ++w->seq);

	w->reading = reading;
	return send(w->fd, question, len, 0) < 0 ? -errno : 0;
}

static void watch_end(struct kernel_watch *w)
{
	if (w->fd < 0)
		return;
	loop_del(w->loop, w->fd);
	close(w->fd);
	w->fd = -1;
}

static int watch_begin(struct kernel_watch *w)
{
	const struct sockaddr_nl self = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
	};
	const int bytes = RECEIVE_BYTES;
	int rc;

	w->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
	if (w->fd < 0)
		return -errno;
	/* Without the privilege to force it, the usual limit has to do */
	if (setsockopt(w->fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) != 0)
		(void)setsockopt(w->fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
	book_kernel_begin(w->book);
	rc = bind(w->fd, (const struct sockaddr *)&self, sizeof(self)) != 0 ? -errno : 0;
	if (rc == 0)
		rc = loop_add(w->loop, w->fd, POLLIN, w, watch_ready);
	if (rc == 0)
		rc = watch_ask(w, READING_LINKS);
	if (rc != 0)
		watch_end(w);
	return rc;
}

/* The end of a list, or the error that came instead */
static int watch_listed(struct kernel_watch *w, const struct kernel_message *m)
{
	if (m->seq != w->seq || w->reading == READING_NOTHING)
		return 0;
	if (m->kind == KERNEL_FAILED)
		return m->error;
	if (w->reading == READING_LINKS)
		return watch_ask(w, READING_ADDRESSES);
	w->reading = READING_NOTHING;
	book_kernel_end(w->book);
	return 0;
}

static int watch_take(struct kernel_watch *w, size_t len)
{
	struct cursor c = cursor_of(w->buffer, len);
	struct kernel_message m;
	int rc;

	while ((rc = kernel_message_next(&c, &m)) > 0) {
		if (m.is_interrupted)
			return -EINTR;
		if (m.kind == KERNEL_DONE || m.kind == KERNEL_FAILED)
			rc = watch_listed(w, &m);
		else
			rc = book_kernel(w->book, &m);
		if (rc < 0)
			return rc;
	}
	return rc;
}

/* 1: there may be more; 0: no; -errno: something was missed */
static int watch_receive(struct kernel_watch *w)
{
	struct sockaddr_nl from = { 0 };
	struct iovec iov = { .iov_base = w->buffer, .iov_len = sizeof(w->buffer) };
	struct msghdr h = {
		.msg_name = &from, .msg_namelen = sizeof(from), .msg_iov = &iov, .msg_iovlen = 1
	};
	ssize_t len = recvmsg(w->fd, &h, 0);
	int rc;

	if (len < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	if (from.nl_pid != 0) /* another process, not the kernel */
		return 1;
	rc = (h.msg_flags & MSG_TRUNC) != 0 ? -EMSGSIZE : watch_take(w, (size_t)len);
	return rc < 0 ? rc : 1;
}

static int watch_ready(int fd, int revents, void *data)
{
	struct kernel_watch *w = data;
	int rc = 1;

	(void)fd, (void)revents;
	for (int i = 0; i < MESSAGES_MAX && rc > 0; i++)
		rc = watch_receive(w);
	if (rc >= 0) {
		if (w->reading == READING_NOTHING)
			w->changed(w->data);
		return 0;
	}
	log_at(rc == -ENOBUFS || rc == -EINTR ? LOG_INFO : LOG_WARNING,
	       "missed changes of this node's addresses: listing them again | error=%s",
	       strerror(-rc));
	watch_end(w);
	/* A list that has failed may fail again, so it waits for the next second */
	if (w->reading == READING_NOTHING)
		kernel_watch_second(w);
	return 0;
}

void kernel_watch_second(struct kernel_watch *w)
{
	int rc = w != NULL && w->fd < 0 ? watch_begin(w) : 0;

	if (rc != 0)
		log_warning("cannot list this node's addresses; retrying every second | error=%s",
			    strerror(-rc));
}

int kernel_watch_open(struct loop *l, struct address_book *b, loop_due changed, void *data,
		      struct kernel_watch **watch)
{
	struct kernel_watch *w = calloc(1, sizeof(*w));
	int rc;

	*watch = NULL;
	if (w == NULL)
		return -ENOMEM;
	*w = (struct kernel_watch){ .loop = l, .book = b, .changed = changed, .data = data };
	rc = watch_begin(w);
	if (rc == 0)
		*watch = w;
	else
		free(w);
	return rc;
}

void kernel_watch_close(struct kernel_watch *w)
{
	if (w == NULL)
		return;
	watch_end(w);
	free(w);
}

/* No name of an interface has a '/' in it, or is "." or ".." (dev_valid_name() of Linux) */
static int promote_open(const char *interface, int flags)
{
	char path[64 + KERNEL_NAME_SIZE];

	(void)snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/promote_secondaries",
		       interface);
	return open(path, flags | O_CLOEXEC);
}

static bool is_promoting(const char *interface)
{
	int fd = promote_open(interface, O_RDONLY);
	char value = '0';
	bool is_on = fd >= 0 && read(fd, &value, 1) == 1 && value != '0';

	if (fd >= 0)
		close(fd);
	return is_on;
}

/* One of the two settings is enough (IN_DEV_PROMOTE_SECONDARIES() of Linux) */
int kernel_promote_secondaries(const char *interface)
{
	int fd, rc;

	if (is_promoting("all") || is_promoting(interface))
		return 0;
	fd = promote_open(interface, O_WRONLY);
	if (fd < 0)
		return -errno;
	rc = write(fd, "1", 1) == 1 ? 1 : -errno;
	close(fd);
	return rc;
}
