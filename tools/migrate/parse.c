/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * parse.c: the lists of nodes and of public addresses, as ctdbd reads them (ctdb/conf/node.c and
 * ctdb_set_public_addresses() in ctdb/server/ctdb_takeover.c of Samba).
 */
#include <arpa/inet.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>
#include "migrate.h"
#include "tools/common/text_list.h"

/*
 * Normalises an address, and returns its family's number of bits; 0 if it is invalid. An IPv6 address may stand in
 * brackets, and ::ffff:192.0.2.1 is an IPv4 address (ip_from_string() in ctdb/protocol/protocol_util.c).
 */
static unsigned int address_read(const char *text, size_t len, char usual[INET6_ADDRSTRLEN])
{
	bool has_brackets = len > 2 && text[0] == '[' && text[len - 1] == ']';
	char bare[INET6_ADDRSTRLEN];
	struct in6_addr address;
	const void *v4 = &address;

	if (has_brackets)
		len -= 2;
	if (len >= sizeof(bare))
		return 0;
	memcpy(bare, text + has_brackets, len);
	bare[len] = '\0';
	if (inet_pton(AF_INET6, bare, &address) == 1) {
		if (!IN6_IS_ADDR_V4MAPPED(&address))
			return inet_ntop(AF_INET6, &address, usual, INET6_ADDRSTRLEN) != NULL ? 128
											      : 0;
		v4 = &address.s6_addr[12];
	} else if (has_brackets || inet_pton(AF_INET, bare, &address) != 1) {
		return 0;
	}
	return inet_ntop(AF_INET, v4, usual, INET6_ADDRSTRLEN) != NULL ? 32 : 0;
}

void migrate_parse_nodes(struct migrate_config *c, const char *file, char *text)
{
	unsigned int line = 0, number = 0;
	char ip[INET6_ADDRSTRLEN], *p;

	while ((p = migrate_line(&text, &line)) != NULL) {
		bool is_commented =
		    *p == '#'; /* ctdbd: any such line is a node that was taken out */

		if (*p == '\0')
			continue;
		if (!is_commented && address_read(p, strlen(p), ip) == 0) {
			migrate_problem(c, file, line,
					"'%.80s' is not a node address such as 192.0.2.1", p);
			continue;
		}
		c->node = migrate_grow(c->node, c->nodes, sizeof(*c->node));
		c->node[c->nodes++] = (struct migrate_node){ text_copy(is_commented ? p : ip),
							     number++, is_commented };
	}
}

/* Parses IP/BITS. Returns the bits, or 0 if the text has another form. */
static unsigned int prefix_read(const char *text, char ip[INET6_ADDRSTRLEN])
{
	const char *slash = strchr(text, '/');
	unsigned long bits;
	char *end;

	if (slash == NULL || slash[1] == '-')
		return 0;
	bits = strtoul(slash + 1, &end, 10);
	return *end == '\0' && bits <= address_read(text, (size_t)(slash - text), ip)
		   ? (unsigned int)bits
		   : 0;
}

/* ctdbd 4.25 accepts an interface's alternative names, but IPaddr2's monitor compares nic with the interface's own
 * (ip_served()) */
static bool is_altname(const char *nic)
{
	char name[IF_NAMESIZE];

	return strlen(nic) >= IF_NAMESIZE ||
	       (strchr(nic, ':') == NULL && if_indextoname(if_nametoindex(nic), name) != NULL &&
		strcmp(name, nic) != 0);
}

/* Parses IP/BITS INTERFACE[,INTERFACE...] */
static void address_parse(struct migrate_config *c, const char *file, unsigned int line, char *p)
{
	char ip[INET6_ADDRSTRLEN], *save = NULL, *prefix = strtok_r(p, " \t", &save),
				   *nics = strtok_r(NULL, " \t", &save),
				   *rest = strtok_r(NULL, "", &save);
	unsigned int bits = prefix_read(prefix, ip);
	const char *nic = NULL;
	size_t *known;

	if (bits == 0) {
		migrate_problem(c, file, line,
				"'%.80s' is not an address with a netmask, such as 192.0.2.1/24",
				prefix);
		return;
	}
	if (nics != NULL && *nics != '#')
		nic = strtok_r(nics, ",", &save);
	if (rest != NULL)
		rest += strspn(rest, " \t");
	if (nic != NULL && rest != NULL && *rest != '#')
		migrate_void(migrate_add(c, MIGRATE_FILE, file, line, "", rest, false),
			     "ctdbd ignores the third word of a line and all after it; "
			     "several interfaces are written eth0,eth1.");
	if (nic != NULL && is_altname(nic))
		migrate_problem(c, file, line,
				"'%.80s' can only be an altname, which IPaddr2 does not accept: "
				"use the name that ip link shows first",
				nic);
	known = migrate_number(&c->by_ip, ip);
	if (*known != 0)
		migrate_problem(c, file, line, "%s is already in line %zu", ip, *known);
	*known = line;
	c->address = migrate_grow(c->address, c->addresses, sizeof(*c->address));
	c->address[c->addresses++] = (struct migrate_address){
		.ip = text_copy(ip),
		.bits = bits,
		.has_more = nic != NULL && strtok_r(NULL, ",", &save) != NULL,
		.nic = text_copy(nic != NULL ? nic : ""),
	};
}

void migrate_parse_addresses(struct migrate_config *c, const char *file, char *text)
{
	unsigned int line = 0;
	char *p;

	while ((p = migrate_line(&text, &line)) != NULL)
		if (*p != '\0' && *p != '#')
			address_parse(c, file, line, p);
}
