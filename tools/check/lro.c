/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lro.c: network cards that merge the packets which this node has to forward (check.h).
 *
 * With large receive offload, a card or its driver merges TCP segments in a way that cannot be undone. So Linux turns it
 * off where it routes or bridges (dev_disable_lro()), and drops merged packets there (skb_warn_if_lro()). nft's `fwd`
 * does neither: nft_fwd_neigh_eval() sends the packet as it is. Hyper-V's driver, for one, gives it no segment size
 * (netvsc_alloc_recv_skb()), so it goes out as one frame above the MTU. We assume that such a frame is lost; that
 * follows from the source, and was not seen on a card. GRO is harmless, because its packets are split again.
 *
 * Only cards count, so this looks below bonds and the like. A bond shows the feature as on even if none of its cards has
 * it.
 */
#include "config.h"
#include "check.h"

#include <errno.h>
#include <glob.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "keeping.h"
#include "tools/common/service_address.h"
#include "tools/common/text_list.h"

#define SYSFS "/sys/class/net/"
#define LOWER "lower_" /* begins the name of a link to an interface that another is stacked on */

struct interfaces {
	char **names;
	size_t n;
};

static void interface_add(struct interfaces *all, const char *name)
{
	const int len = (int)strcspn(name, ":"); /* an address may have a label, as in eth0:1 */

	for (size_t i = 0; i < all->n; i++)
		if (strncmp(all->names[i], name, (size_t)len) == 0 && all->names[i][len] == '\0')
			return;
	text_list_add(&all->names, &all->n, "%.*s", len, name);
}

static const uint8_t *bytes_of(const struct sockaddr *a, int family)
{
	if (family == AF_INET)
		return (const uint8_t *)&((const struct sockaddr_in *)(const void *)a)->sin_addr;
	return (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

static bool is_in_subnet(const struct service_address *a, const struct ifaddrs *own)
{
	if (own->ifa_addr == NULL || own->ifa_netmask == NULL ||
	    own->ifa_addr->sa_family != a->family)
		return false;
	for (size_t i = 0; i < (a->family == AF_INET ? 4U : 16U); i++)
		if ((a->bytes[i] ^ bytes_of(own->ifa_addr, a->family)[i]) &
		    bytes_of(own->ifa_netmask, a->family)[i])
			return false;
	return true;
}

/* A node forwards only on an interface that has an address in the service address's subnet. nic: NULL for any. */
static void interfaces_add_for(struct interfaces *all, const char *address, const char *nic,
			       const struct ifaddrs *own)
{
	struct service_addresses parsed;
	char error[SERVICE_ADDRESS_ERROR_SIZE];

	parsed.n = 0;
	if (address == NULL || !service_addresses_parse(&parsed, address, error) || parsed.n == 0)
		return;
	for (; own != NULL; own = own->ifa_next)
		if (is_in_subnet(&parsed.of[0], own))
			interface_add(all, nic != NULL && nic[0] != '\0' ? nic : own->ifa_name);
}

/* The interfaces of the service addresses. Returns whether the list is complete. */
static bool interfaces_find(struct interfaces *all, const struct cib *cib)
{
	const char *listed = cib_param(cib_cotdb(cib), "service_addresses").text;
	bool *is_movable = calloc(cib->n_primitives + 1, sizeof(bool));
	char *words = text_copy(listed != NULL ? listed : ""), *rest = words;
	struct ifaddrs *own = NULL;
	const bool is_known =
	    is_movable != NULL && cib_movable(cib, is_movable) == 0 && getifaddrs(&own) == 0;

	for (size_t i = 0; is_known && i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (is_movable[i])
			interfaces_add_for(all, cib_param(p, cib_address_param(p)).text,
					   cib_param(p, "nic").text, own);
	}
	while (is_known && rest != NULL)
		interfaces_add_for(all, strsep(&rest, " \t,"), NULL, own);
	if (own != NULL)
		freeifaddrs(own);
	free(words);
	free(is_movable);
	return is_known;
}

static void interfaces_add_below(struct interfaces *all, const char *name)
{
	char *pattern = text_format(SYSFS "%s/" LOWER "*", name);
	glob_t links;

	if (glob(pattern, 0, NULL, &links) == 0)
		for (size_t i = 0; i < links.gl_pathc; i++)
			interface_add(all, strrchr(links.gl_pathv[i], '/') + 1 + strlen(LOWER));
	globfree(&links);
	free(pattern);
}

static bool is_card(const char *name)
{
	char *path = text_format(SYSFS "%s/device", name);
	const bool is_there = access(path, F_OK) == 0;

	free(path);
	return is_there;
}

/* 1, 0, or -errno */
static int lro_read(const char *name)
{
	struct ethtool_value flags = { .cmd = ETHTOOL_GFLAGS };
	struct ifreq request = { .ifr_data = (void *)&flags };
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int rc;

	if (fd < 0)
		return -errno;
	(void)snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	rc = ioctl(fd, SIOCETHTOOL, &request) == 0 ? (flags.data & ETH_FLAG_LRO) != 0 : -errno;
	(void)close(fd);
	return rc;
}

static void card_check(const char *name, uint32_t nodeid, struct cib_findings *f)
{
	const int rc = lro_read(name);

	if (rc == 0 || rc == -ENODEV)
		return;
	if (rc > 0)
		cib_findings_add(f, CIB_RULE_LRO_ON, nodeid, "%s", name);
	else
		cib_findings_add(f, CIB_RULE_LRO_ON, nodeid,
				 "perhaps %s, whose settings cannot be read (%s)", name,
				 strerror(-rc));
	cib_findings_cure(f,
			  "turn it off, also in the network's configuration: ethtool -K %s lro off",
			  cib_word(name).text);
}

void check_lro(const struct cib *cib, uint32_t nodeid, struct cib_findings *f)
{
	struct interfaces all = { .n = 0 };

	if (!keeping_is_on(cib))
		return;
	f->is_out_of_memory |= !interfaces_find(&all, cib);
	for (size_t i = 0; i < all.n; i++) {
		interfaces_add_below(&all, all.names[i]);
		if (is_card(all.names[i]))
			card_check(all.names[i], nodeid, f);
	}
	text_list_free(all.names, all.n);
}
