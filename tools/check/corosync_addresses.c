/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * corosync_addresses.c: what goes wrong with the addresses of corosync's nodelist. Names are looked up as
 * corosync does it (totemip_parse()), which may take as long as the resolver does: this is for
 * `cotdb check` only.
 *
 *   ring0_addr: node1   and Debian's line "127.0.1.1 node1" in /etc/hosts: corosync takes that
 *                       address on node1, and talks to nobody but itself
 *   no nodeid:          corosync makes one of the IPv4 address, far above 1024 (only without knet,
 *                       which does not start then)
 *   no ring0_addr:      works, but the others read "ring0_addr" first
 */
#include "config.h"
#include "findings.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <corosync/cmap.h>

#define MAX_LINKS 8U

/* The address families that corosync accepts, in its order of preference */
struct families {
	int first, second;
};

static struct families families_read(cmap_handle_t cmap)
{
	static const struct {
		const char *name;
		struct families f;
	} known[] = {
		{ "ipv4", { AF_INET, AF_UNSPEC } },
		{ "ipv6", { AF_INET6, AF_UNSPEC } },
		{ "ipv4-6", { AF_INET, AF_INET6 } },
	};
	struct families f = { AF_INET6, AF_INET };
	char *value = NULL;

	if (cmap_get_string(cmap, "totem.ip_version", &value) != CS_OK || value == NULL)
		return f;
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		if (strcmp(known[i].name, value) == 0)
			f = known[i].f;
	}
	free(value);
	return f;
}

static bool resolve(const char *name, struct families f, struct sockaddr_storage *address)
{
	const int order[] = { f.first, f.second };
	struct addrinfo hints = { .ai_socktype = SOCK_DGRAM }, *found = NULL;

	for (size_t i = 0; i < 2; i++) {
		hints.ai_family = order[i];
		if (order[i] == AF_UNSPEC || getaddrinfo(name, NULL, &hints, &found) != 0)
			continue;
		memset(address, 0, sizeof(*address));
		memcpy(address, found->ai_addr, found->ai_addrlen);
		freeaddrinfo(found);
		return true;
	}
	return false;
}

static bool is_loopback(const struct sockaddr_storage *a)
{
	if (a->ss_family == AF_INET6)
		return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)a)->sin6_addr);
	return ntohl(((const struct sockaddr_in *)a)->sin_addr.s_addr) >> 24 == 127;
}

/* generate_nodeid(): the address as a number, perhaps without its highest bit */
static bool is_made_of(uint32_t nodeid, const struct sockaddr_storage *a)
{
	uint32_t number;

	if (a->ss_family != AF_INET)
		return false;
	number = ntohl(((const struct sockaddr_in *)a)->sin_addr.s_addr);
	return nodeid == number || nodeid == (number & 0x7fffffff);
}

static void text_add(char *text, size_t size, const char *what, const char *more)
{
	size_t len = strlen(text);

	(void)snprintf(text + len, size - len, "%s%s%s%s%s", len > 0 ? ", " : "", what,
		       more[0] != '\0' ? " (" : "", more, more[0] != '\0' ? ")" : "");
}

static void node_addresses_check(cmap_handle_t cmap, struct cib_corosync *c, struct families f,
				 uint32_t nodeid, unsigned int position)
{
	struct sockaddr_storage address;
	char key[64], shown[INET6_ADDRSTRLEN] = "", number[16];

	for (unsigned int link = 0; link < MAX_LINKS; link++) {
		char *name = NULL;

		(void)snprintf(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, link);
		if (cmap_get_string(cmap, key, &name) != CS_OK || name == NULL)
			continue;
		if (resolve(name, f, &address)) {
			(void)getnameinfo((struct sockaddr *)&address, sizeof(address), shown,
					  sizeof(shown), NULL, 0, NI_NUMERICHOST);
			if (is_loopback(&address) && c->n_members > 1)
				text_add(c->loopback, sizeof(c->loopback), name,
					 strcmp(name, shown) != 0 ? shown : "");
			if (link == 0 && is_made_of(nodeid, &address)) {
				(void)snprintf(number, sizeof(number), "%u", nodeid);
				text_add(c->made_ids, sizeof(c->made_ids), name, number);
			}
		}
		free(name);
	}
}

void cib_corosync_addresses(struct cib_corosync *c)
{
	cmap_iter_handle_t iter;
	char key[CMAP_KEYNAME_MAXLEN + 1];
	struct families f;
	cmap_handle_t cmap;

	if (cmap_initialize(&cmap) != CS_OK)
		return;
	f = families_read(cmap);
	if (cmap_iter_init(cmap, "nodelist.node.", &iter) == CS_OK) {
		while (cmap_iter_next(cmap, iter, key, NULL, NULL) == CS_OK) {
			unsigned int position;
			uint32_t nodeid;
			int end = 0;

			if (sscanf(key, "nodelist.node.%u.nodeid%n", &position, &end) == 1 &&
			    end != 0 && key[end] == '\0' &&
			    cmap_get_uint32(cmap, key, &nodeid) == CS_OK)
				node_addresses_check(cmap, c, f, nodeid, position);
		}
		(void)cmap_iter_finalize(cmap, iter);
	}
	(void)cmap_finalize(cmap);
}
