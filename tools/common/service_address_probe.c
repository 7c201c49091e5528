/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * service_address_probe.c: whether a machine has an address already (service_address.h). Firewalls drop pings, but a host
 * has to answer ARP and neighbour solicitations. The ARP request has no sender address (RFC 5227, 2.1.1), so it changes
 * nobody's cache. Nothing leaves the link.
 */
#include "config.h"
#include "service_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define ROUNDS	 3
#define ROUND_MS 330U
#define ND_HOPS	 255 /* a solicitation with another limit is dropped (RFC 4861, 7.1.1) */

enum { ARP, ND };

struct probe {
	const struct service_addresses *all;
	struct ifaddrs *own;
	struct pollfd fd[2];
	char *error;
};

static bool is_own(const struct probe *p, const struct service_address *a)
{
	for (const struct ifaddrs *i = p->own; i != NULL; i = i->ifa_next) {
		size_t at = a->family == AF_INET ? offsetof(struct sockaddr_in, sin_addr)
						 : offsetof(struct sockaddr_in6, sin6_addr);

		if (i->ifa_addr == NULL || i->ifa_addr->sa_family != a->family ||
		    memcmp((const uint8_t *)i->ifa_addr + at, a->bytes,
			   a->family == AF_INET ? 4 : 16) != 0)
			continue;
		(void)snprintf(p->error, SERVICE_ADDRESS_ERROR_SIZE,
			       "%s is in use: this node has it on %s; choose a free address, which "
			       "can move between the nodes",
			       a->text, i->ifa_name);
		return true;
	}
	return false;
}

/* False: the interface is not Ethernet, or has no ARP, so there is nobody to ask in this way */
static bool link_find(const struct probe *p, const char *nic, struct sockaddr_ll *link)
{
	for (const struct ifaddrs *i = p->own; i != NULL; i = i->ifa_next) {
		if (i->ifa_addr == NULL || i->ifa_addr->sa_family != AF_PACKET ||
		    strcmp(i->ifa_name, nic) != 0)
			continue;
		memcpy(link, i->ifa_addr, sizeof(*link));
		return link->sll_hatype == ARPHRD_ETHER && (i->ifa_flags & IFF_NOARP) == 0;
	}
	return false;
}

static bool arp_ask(struct probe *p, const struct service_address *a)
{
	struct ether_arp request = { .ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4,
						 htons(ARPOP_REQUEST) } };
	struct sockaddr_ll to;
	int *fd = &p->fd[ARP].fd;

	if (!link_find(p, a->nic, &to))
		return true;
	memcpy(request.arp_sha, to.sll_addr, ETH_ALEN);
	memcpy(request.arp_tpa, a->bytes, 4);
	memset(to.sll_addr, 0xff, ETH_ALEN);
	to.sll_protocol = htons(ETH_P_ARP);
	if (*fd < 0)
		*fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, to.sll_protocol);
	return *fd >= 0 &&
	       sendto(*fd, &request, sizeof(request), 0, (struct sockaddr *)&to, sizeof(to)) > 0;
}

/* Sends a solicitation to the address's solicited-node group (RFC 4291, 2.7.1). The kernel adds the checksum. */
static bool nd_ask(struct probe *p, const struct service_address *a)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6,
				   .sin6_scope_id = if_nametoindex(a->nic) };
	struct {
		struct nd_neighbor_solicit head;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} request = { .head.nd_ns_type = ND_NEIGHBOR_SOLICIT,
		      .option = { ND_OPT_SOURCE_LINKADDR, 1 } };
	int *fd = &p->fd[ND].fd, hops = ND_HOPS;
	size_t len = sizeof(request.head);
	struct sockaddr_ll link;

	if (link_find(p, a->nic, &link)) {
		memcpy(request.mac, link.sll_addr, ETH_ALEN);
		len = sizeof(request);
	}
	memcpy(&request.head.nd_ns_target, a->bytes, 16);
	(void)inet_pton(AF_INET6, "ff02::1:ff00:0", &to.sin6_addr);
	memcpy(to.sin6_addr.s6_addr + 13, a->bytes + 13, 3);
	if (*fd < 0)
		*fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	return *fd >= 0 &&
	       setsockopt(*fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops)) == 0 &&
	       sendto(*fd, &request, len, 0, (struct sockaddr *)&to, sizeof(to)) > 0;
}

static bool is_claimed(const struct probe *p, int family, const void *bytes, unsigned int index,
		       const char *who)
{
	for (const struct service_address *a = p->all->of; a < p->all->of + p->all->n; a++) {
		if (a->family != family ||
		    memcmp(a->bytes, bytes, family == AF_INET ? 4 : 16) != 0 ||
		    (index != 0 && index != if_nametoindex(a->nic)))
			continue;
		(void)snprintf(p->error, SERVICE_ADDRESS_ERROR_SIZE,
			       "%s is in use: %s answers for it on %s; choose a free address, or "
			       "remove it from that machine",
			       a->text, who, a->nic);
		return true;
	}
	return false;
}

static bool arp_is_claim(const struct probe *p)
{
	struct sockaddr_ll from = { .sll_ifindex = 0 };
	socklen_t len = sizeof(from);
	struct ether_arp answer;
	const uint8_t *m = answer.arp_sha;
	char who[sizeof("00:00:00:00:00:00")];

	if (recvfrom(p->fd[ARP].fd, &answer, sizeof(answer), MSG_DONTWAIT, (struct sockaddr *)&from,
		     &len) != (ssize_t)sizeof(answer) ||
	    answer.arp_hln != ETH_ALEN || answer.arp_pln != 4)
		return false;
	(void)snprintf(who, sizeof(who), "%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2], m[3],
		       m[4], m[5]);
	return is_claimed(p, AF_INET, answer.arp_spa, (unsigned int)from.sll_ifindex, who);
}

static bool nd_is_claim(const struct probe *p)
{
	struct nd_neighbor_advert answer;

	return recv(p->fd[ND].fd, &answer, sizeof(answer), MSG_DONTWAIT) ==
		   (ssize_t)sizeof(answer) &&
	       answer.nd_na_type == ND_NEIGHBOR_ADVERT &&
	       is_claimed(p, AF_INET6, &answer.nd_na_target, 0, "another machine");
}

static bool round_is_silent(struct probe *p)
{
	uint64_t end_ms = monotonic_ms() + ROUND_MS, left_ms;

	for (const struct service_address *a = p->all->of; a < p->all->of + p->all->n; a++) {
		if (is_own(p, a))
			return false;
		if (a->family == AF_INET ? arp_ask(p, a) : nd_ask(p, a))
			continue;
		(void)snprintf(p->error, SERVICE_ADDRESS_ERROR_SIZE,
			       "cannot test whether %s is in use: %s; run this as root, on a node "
			       "where %s is up",
			       a->text, strerror(errno), a->nic);
		return false;
	}
	while ((left_ms = ms_since(end_ms, monotonic_ms())) > 0) {
		if (poll(p->fd, 2, (int)left_ms) > 0 &&
		    ((p->fd[ARP].revents != 0 && arp_is_claim(p)) ||
		     (p->fd[ND].revents != 0 && nd_is_claim(p))))
			return false;
	}
	return true;
}

bool service_addresses_are_free(const struct service_addresses *all,
				char error[SERVICE_ADDRESS_ERROR_SIZE])
{
	struct probe p = { all, NULL, { { -1, POLLIN, 0 }, { -1, POLLIN, 0 } }, error };
	bool is_free = true;

	if (getifaddrs(&p.own) != 0) {
		(void)snprintf(error, SERVICE_ADDRESS_ERROR_SIZE,
			       "cannot list this node's addresses: %s", strerror(errno));
		return false;
	}
	for (int i = 0; i < ROUNDS && all->n > 0 && is_free; i++)
		is_free = round_is_silent(&p);
	for (int i = ARP; i <= ND; i++)
		if (p.fd[i].fd >= 0)
			(void)close(p.fd[i].fd);
	freeifaddrs(p.own);
	return is_free;
}
