/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * tickle.c: see the header.
 *
 * A tickle is a TCP segment from our address and port to the client's, with the flag ACK and a sequence number that the
 * client does not expect. It answers with the numbers that it does expect, our kernel has no such connection and
 * answers that with RST, and its number is right: so the client's connection ends at once. An idle client would
 * otherwise notice after minutes, one that is writing after its next retransmission.
 *
 * What Linux does as the client (the functions are in its net/ipv4; measured with 6.18. RFC 9293, 3.10.7.4, asks the
 * first of all systems):
 *   - tcp_validate_incoming() answers a segment outside of the window by tcp_send_dupack(). That is 0 for all
 *     connections but those that expect a number near it: they answer every second round, which sends 2^31.
 *   - It answers one in 500 ms for each connection (net.ipv4.tcp_invalid_ratelimit, tcp_oow_rate_limited()). Of
 *     several tickles that come at once only the first counts, and if the answer goes to the old node, since
 *     the client has not learned the address's new place yet, the next one half a second later.
 *   - net.ipv4.tcp_challenge_ack_limit, for the whole host, is not asked here: it is about SYN, RST and wrong
 *     acknowledgements.
 * Hence the times: the first rounds are for tickles that are lost on their way to the client, as when its port of a
 * switch is not known yet; and soon after the 500 ms of each of them there is another one, for answers that are lost.
 *
 * Before each round the address is announced to the neighbours, so that the answers come here: by an ARP request and
 * an ARP reply, because some systems take only one of them, or an IPv6 neighbour advertisement.
 *
 * A packet counts against its socket's buffer until it has left, and the buffer holds about 300. One for a machine on the
 * link that is switched off stays for 3 s, until the kernel gives up asking for its MAC address: longer than all rounds.
 * So nobody waits for buffer space. A full socket is closed, which takes none of its packets back, and a new one goes
 * on. The pause after that is for a link that is merely slow: 100 Mbit/s carry a buffer's packets in that time.
 */
#include "tickle.h"

#include <errno.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include "conn_table.h"
#include "daemon/common/list.h"
#include "daemon/common/log.h"
#include "tickle_packet.h"

static const uint16_t round_ms[] = { 0, 100, 300, 520, 620, 820, 1040, 1560, 2080 };
#define ROUNDS		 (sizeof(round_ms) / sizeof(round_ms[0]))
#define TICKLES_PER_TURN 256U /* of the loop: less than a millisecond */
#define FULL_MS		 2U   /* the pause after a socket was full */
#define SEQ_OTHER	 0x80000000U

struct job {
	LIST_ENTRY(job) link;
	struct tickle *owner;
	struct ctdb_address ip;
	char interface[IFNAMSIZ];
	struct ctdb_connection *list;
	size_t n, at, failed;
	int fd; /* -1: no socket could be opened */
	size_t round;
	bool is_announced; /* in this round */
	uint64_t begin_ms;
	loop_timer timer;
};

struct tickle {
	struct engine *engine;
	void (*done)(void *data, const struct ctdb_address *ip);
	void *data;
	LIST_HEAD(, job) jobs;
	bool has_logged; /* that there is no raw socket */
};

struct tickle *tickle_new(struct engine *e, void (*done)(void *data, const struct ctdb_address *ip),
			  void *data)
{
	struct tickle *t = calloc(1, sizeof(*t));

	if (t != NULL)
		*t = (struct tickle){ .engine = e, .done = done, .data = data };
	return t;
}

/* ---- sockets ---- */

/* Returns -1 on failure, and logs the first one */
static int socket_open(struct tickle *t, int family, int kind, int protocol)
{
	int fd = socket(family, kind | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);

	if (fd < 0 && !t->has_logged) {
		t->has_logged = true;
		log_error("cannot open a raw socket for tickle ACKs: clients reconnect late after "
			  "their address has moved | error=%s",
			  strerror(errno));
	}
	return fd;
}

static socklen_t address_of(struct sockaddr_storage *to, const struct ctdb_address *a,
			    const char *interface)
{
	struct sockaddr_in *in = (struct sockaddr_in *)to;
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)to;

	memset(to, 0, sizeof(*to));
	to->ss_family = a->family;
	if (a->family == AF_INET) {
		memcpy(&in->sin_addr, a->ip, sizeof(in->sin_addr));
		return sizeof(*in);
	}
	memcpy(&in6->sin6_addr, a->ip, sizeof(in6->sin6_addr));
	if (IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr))
		in6->sin6_scope_id = if_nametoindex(interface);
	return sizeof(*in6);
}

/* A socket for packets with their IP header (raw(7), IPPROTO_RAW), which never receives any. It is bound to the
 * address, so that the routes of this address are taken if they are special. */
static int tickle_socket(struct tickle *t, const struct ctdb_address *ip, const char *interface)
{
	int fd = socket_open(t, ip->family, SOCK_RAW, IPPROTO_RAW);
	struct sockaddr_storage from;
	socklen_t len = address_of(&from, ip, interface);

	if (fd >= 0 && bind(fd, (struct sockaddr *)&from, len) < 0)
		log_info("cannot send from a new service address yet | error=%s", strerror(errno));
	return fd;
}

/* ---- the neighbours ---- */

static void packet_send(int fd, int index, uint16_t protocol, const uint8_t to[PACKET_MAC],
			const uint8_t *p, size_t len)
{
	struct sockaddr_ll ll = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(protocol),
		.sll_ifindex = index,
		.sll_halen = PACKET_MAC,
	};

	memcpy(ll.sll_addr, to, PACKET_MAC);
	if (sendto(fd, p, len, MSG_DONTWAIT, (struct sockaddr *)&ll, sizeof(ll)) < 0)
		log_debug("cannot announce a service address | error=%s", strerror(errno));
}

/* Announces the address to the neighbours. Skips an interface without ARP, such as lo, and InfiniBand, whose ARP
 * packets differ. */
static void announce(struct tickle *t, const struct ctdb_address *ip, const char *interface)
{
	static const uint8_t all[PACKET_MAC] = { 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF };
	static const uint8_t all_ipv6[PACKET_MAC] = { 0x33, 0x33, 0, 0, 0, 1 };
	uint8_t p[PACKET_NEIGHBOUR], mac[PACKET_MAC];
	struct ifreq r = { 0 };
	int fd, index;

	/* protocol 0: it receives nothing (packet(7)) */
	fd = socket_open(t, AF_PACKET, SOCK_DGRAM, 0);
	if (fd < 0)
		return;
	snprintf(r.ifr_name, sizeof(r.ifr_name), "%s", interface);
	if (ioctl(fd, SIOCGIFFLAGS, &r) < 0 || (r.ifr_flags & (IFF_LOOPBACK | IFF_NOARP)))
		goto out;
	if (ioctl(fd, SIOCGIFHWADDR, &r) < 0 || r.ifr_hwaddr.sa_family != ARPHRD_ETHER)
		goto out;
	memcpy(mac, r.ifr_hwaddr.sa_data, sizeof(mac));
	if (ioctl(fd, SIOCGIFINDEX, &r) < 0)
		goto out;
	index = r.ifr_ifindex;
	if (ip->family == AF_INET6) {
		packet_neighbour(p, ip, mac);
		packet_send(fd, index, ETH_P_IPV6, all_ipv6, p, PACKET_NEIGHBOUR);
		goto out;
	}
	packet_arp(p, ip, mac, false);
	packet_send(fd, index, ETH_P_ARP, all, p, PACKET_ARP);
	packet_arp(p, ip, mac, true);
	packet_send(fd, index, ETH_P_ARP, all, p, PACKET_ARP);
out:
	close(fd);
}

/* ---- rounds ---- */

/* Tickles the client at job->at */
static int job_send_one(const struct job *job)
{
	const struct ctdb_connection *c = &job->list[job->at];
	uint8_t p[PACKET_TICKLE_MAX];
	size_t len = packet_tickle(p, c, job->round % 2 ? SEQ_OTHER : 0);
	struct sockaddr_storage to;
	socklen_t to_len = address_of(&to, &c->src, job->interface);

	if (sendto(job->fd, p, len, MSG_DONTWAIT, (struct sockaddr *)&to, to_len) < 0)
		return -errno;
	return 0;
}

/* Tickles a batch of clients from job->at on. Returns the pause before the next batch. */
static uint32_t job_send(struct job *job)
{
	size_t end = job->n - job->at > TICKLES_PER_TURN ? job->at + TICKLES_PER_TURN : job->n;
	bool was_full = false;

	for (; job->at < end && !was_full; job->at++) {
		int rc = job_send_one(job);

		was_full = rc == -EAGAIN;
		if (was_full) {
			close(job->fd);
			job->fd = tickle_socket(job->owner, &job->ip, job->interface);
			rc = job_send_one(job);
		}
		if (rc != 0)
			job->failed++; /* no route to this one */
	}
	return was_full ? FULL_MS : 0;
}

static void job_free(struct tickle *t, struct job *job)
{
	LIST_REMOVE(job, link);
	loop_timer_del(t->engine->loop, job->timer);
	if (job->fd >= 0)
		close(job->fd);
	free(job->list);
	free(job);
}

static void job_done(struct job *job)
{
	struct tickle *t = job->owner;
	struct ctdb_address ip = job->ip;
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&ip, text);
	if (job->failed > 0)
		log_warning("cannot send all tickle ACKs: some clients reconnect late | address=%s "
			    "clients=%zu packets_failed=%zu",
			    text, job->n, job->failed);
	job_free(t, job);
	t->done(t->data, &ip);
}

/* Runs one turn. Returns the time until the next, or -1 after the last. */
static int64_t job_turn(struct job *job)
{
	uint64_t due, now;

	if (!job->is_announced)
		announce(job->owner, &job->ip, job->interface);
	job->is_announced = true;
	if (job->fd >= 0) {
		uint32_t pause_ms = job_send(job);

		if (job->at < job->n)
			return pause_ms;
	}
	job->at = 0;
	job->is_announced = false;
	if (++job->round == ROUNDS)
		return -1;
	due = job->begin_ms + round_ms[job->round];
	now = monotonic_ms();
	return due > now ? (int64_t)(due - now) : 0;
}

static void job_go_on(void *data)
{
	struct job *job = data;
	struct engine *e = job->owner->engine;
	int64_t wait_ms = job_turn(job);

	if (wait_ms < 0 ||
	    loop_timer_add(e->loop, (uint64_t)wait_ms, job, job_go_on, &job->timer) != 0)
		job_done(job);
	engine_after_event(e);
}

static struct job *job_find(const struct tickle *t, const struct ctdb_address *ip)
{
	LIST_EACH (job, &t->jobs, link)
		if (ctdb_address_same_ip(&job->ip, ip))
			return job;
	return NULL;
}

bool tickle_is_running(const struct tickle *t, const struct ctdb_address *ip)
{
	return job_find(t, ip) != NULL;
}

void tickle_end(struct tickle *t, const struct ctdb_address *ip)
{
	struct job *job = job_find(t, ip);

	if (job != NULL)
		job_free(t, job);
}

void tickle_begin(struct tickle *t, const struct ctdb_address *ip, const char *interface,
		  struct ctdb_connection *connections, size_t n)
{
	struct job *job = calloc(1, sizeof(*job));
	char text[CTDB_ADDRESS_TEXT_SIZE];

	tickle_end(t, ip);
	if (job == NULL) {
		free(connections);
		return;
	}
	*job = (struct job){
		.owner = t,
		.ip = *ip,
		.list = connections,
		.n = n,
		.fd = n > 0 ? tickle_socket(t, ip, interface) : -1,
		.begin_ms = monotonic_ms(),
	};
	snprintf(job->interface, sizeof(job->interface), "%s", interface);
	LIST_INSERT_HEAD(&t->jobs, job, link);
	ctdb_address_text(ip, text);
	if (n > 0)
		log_notice(
		    "sending tickle ACKs, so that the clients of a service address reconnect "
		    "to this node | address=%s clients=%zu",
		    text, n);
	/* the first turn is now: each millisecond counts */
	if (loop_timer_add(t->engine->loop, (uint64_t)job_turn(job), job, job_go_on, &job->timer) !=
	    0)
		job_free(t, job);
}

void tickle_free(struct tickle *t)
{
	if (t == NULL)
		return;
	LIST_EACH (job, &t->jobs, link)
		job_free(t, job);
	free(t);
}
