/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * A longer cable, for kernels without netem: holds back each packet that iptables sends to NFQUEUE 0 of this network
 * namespace. Reads the delay in microseconds from its input, a line for each change, and answers "ok". Ends with its
 * input.
 *
 * The packets stay in the kernel, and keep their order. This program sees only their ids.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS    1000000000L
#define HELD_MAX     1024U /* as many as the kernel queues */
#define SOCKET_BYTES (4 << 20)
#define BATCH	     16

struct message {
	struct nlmsghdr header;
	struct nfgenmsg queue;
	uint8_t attributes[492];
};

struct line {
	int fd;
	int64_t delay_ns;
	uint32_t first, end; /* in held[], modulo HELD_MAX */
	struct {
		uint32_t id; /* in network byte order */
		int64_t due_ns;
	} held[HELD_MAX];
};

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * SECOND_NS + t.tv_nsec;
}

static struct message message_of(uint8_t type)
{
	return (struct message){ .header = {
				     .nlmsg_len = NLMSG_LENGTH(sizeof(struct nfgenmsg)),
				     .nlmsg_type = (uint16_t)(NFNL_SUBSYS_QUEUE << 8 | type),
				     .nlmsg_flags = NLM_F_REQUEST,
				 } };
}

static void message_add(struct message *m, uint16_t type, const void *data, size_t len)
{
	struct nlattr a = { .nla_len = (uint16_t)(sizeof(a) + len), .nla_type = type };
	uint8_t *end = m->attributes + m->header.nlmsg_len - NLMSG_LENGTH(sizeof(m->queue));

	memcpy(end, &a, sizeof(a));
	memcpy(end + sizeof(a), data, len);
	m->header.nlmsg_len += NLMSG_ALIGN(a.nla_len);
}

static void message_send(const struct message *m, int fd)
{
	if (send(fd, m, m->header.nlmsg_len, 0) < 0)
		err(1, "cannot write to the queue");
}

static void line_open(struct line *l)
{
	struct nfqnl_msg_config_cmd command = { .command = NFQNL_CFG_CMD_BIND };
	struct nfqnl_msg_config_params params = { .copy_mode = NFQNL_COPY_META };
	uint32_t unsplit = htonl(NFQA_CFG_F_GSO);
	struct message m = message_of(NFQNL_MSG_CONFIG);
	int bytes = SOCKET_BYTES;

	l->fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
	if (l->fd < 0 || setsockopt(l->fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) != 0)
		err(1, "cannot open a netfilter socket");
	message_add(&m, NFQA_CFG_CMD, &command, sizeof(command));
	message_add(&m, NFQA_CFG_PARAMS, &params, sizeof(params));
	message_add(&m, NFQA_CFG_FLAGS, &unsplit, sizeof(unsplit));
	message_add(&m, NFQA_CFG_MASK, &unsplit, sizeof(unsplit));
	message_send(&m, l->fd);
}

static void line_hold(struct line *l, const struct message *m)
{
	struct nlattr a;

	if (m->header.nlmsg_type == NLMSG_ERROR) {
		int error;

		memcpy(&error, &m->queue, sizeof(error));
		errx(1, "the kernel refuses a request for NFQUEUE: %s", strerror(-error));
	}
	memcpy(&a, m->attributes, sizeof(a));
	if (a.nla_type != NFQA_PACKET_HDR)
		errx(1, "a message of the queue does not begin with a packet's id");
	if (l->end - l->first == HELD_MAX)
		errx(1, "too many packets are waiting");
	memcpy(&l->held[l->end % HELD_MAX].id, m->attributes + sizeof(a), sizeof(uint32_t));
	l->held[l->end++ % HELD_MAX].due_ns = now_ns() + l->delay_ns;
}

static void line_receive(struct line *l)
{
	static struct message messages[BATCH];
	struct iovec parts[BATCH];
	struct mmsghdr headers[BATCH];

	for (int i = 0; i < BATCH; i++) {
		parts[i] = (struct iovec){ &messages[i], sizeof(messages[i]) };
		headers[i].msg_hdr = (struct msghdr){ .msg_iov = &parts[i], .msg_iovlen = 1 };
	}
	int n = recvmmsg(l->fd, headers, BATCH, MSG_DONTWAIT, NULL);
	if (n < 0 && errno != EAGAIN)
		err(1, "cannot read from the queue");
	for (int i = 0; i < n; i++)
		line_hold(l, &messages[i]);
}

/* One verdict releases all packets up to its id */
static void line_release(struct line *l)
{
	struct nfqnl_msg_verdict_hdr verdict = { .verdict = htonl(NF_ACCEPT) };
	uint32_t first = l->first;

	while (l->first != l->end && l->held[l->first % HELD_MAX].due_ns <= now_ns())
		verdict.id = l->held[l->first++ % HELD_MAX].id;
	if (l->first == first)
		return;
	struct message m = message_of(NFQNL_MSG_VERDICT_BATCH);
	message_add(&m, NFQA_VERDICT_HDR, &verdict, sizeof(verdict));
	message_send(&m, l->fd);
}

int main(void)
{
	static struct line l;
	char text[32];

	if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){ .sched_priority = 2 }) != 0)
		warn("unreliable: under load the delay is longer without real-time priority");
	prctl(PR_SET_TIMERSLACK, 1UL);
	line_open(&l);
	for (;;) {
		struct pollfd fds[] = { { l.fd, POLLIN, 0 }, { STDIN_FILENO, POLLIN, 0 } };
		int64_t left_ns = l.held[l.first % HELD_MAX].due_ns - now_ns();
		struct timespec timeout = { 0 };

		if (left_ns > 0)
			timeout = (struct timespec){ left_ns / SECOND_NS, left_ns % SECOND_NS };
		if (ppoll(fds, 2, l.first != l.end ? &timeout : NULL, NULL) < 0 && errno != EINTR)
			err(1, "ppoll");
		if (fds[0].revents)
			line_receive(&l);
		line_release(&l);
		if (!fds[1].revents)
			continue;
		if (fgets(text, sizeof(text), stdin) == NULL)
			return 0;
		l.delay_ns = strtoll(text, NULL, 10) * 1000;
		dprintf(STDOUT_FILENO, "ok\n");
	}
}
