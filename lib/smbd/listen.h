/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * listen.h: where a server listens, as the kernel knows it. Its configuration does not show that: smbd derives
 * addresses from interfaces, networks and patterns, leaves out what another node has, and goes on when one of them
 * cannot be bound.
 */
#ifndef COTDB_AGENT_LISTEN_H
#define COTDB_AGENT_LISTEN_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/un.h>

union listen_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct listen_socket {
	union listen_address at;
	uint64_t inode;
	bool is_own; /* of the server that was asked for */
};

struct listen_list {
	struct listen_socket *s;
	size_t n, size;
};

/* Lists the listening TCP sockets of this network namespace, and marks the server's. server: the
 * process that leads its session; 0: none. 0 or -errno; *l is emptied first */
[[nodiscard]] int listen_read(pid_t server, struct listen_list *l);
void listen_free(struct listen_list *l);

/* Whether the server listens at this address and port */
bool listen_is_at(const struct listen_list *l, const union listen_address *a);
/* Whether the server has accepted a connection that is still established, other than a probe's; l: from listen_read() */
bool listen_has_clients(const struct listen_list *l);

/* A set of ports. All 0: it is empty */
struct listen_ports {
	uint8_t bits[(UINT16_MAX + 1) / 8];
};

static inline void listen_ports_add(struct listen_ports *set, uint16_t port)
{
	set->bits[port / 8] |= (uint8_t)(1U << port % 8);
}

static inline bool listen_ports_have(const struct listen_ports *set, uint16_t port)
{
	return (set->bits[port / 8] & 1U << port % 8) != 0;
}

#define LISTEN_USE_MAX 512U

/* The local addresses at which any server has established connections, and how many it has. Probes do not count. */
struct listen_use {
	union listen_address at[LISTEN_USE_MAX];
	size_t connections[LISTEN_USE_MAX];
	size_t n;
};

/* except: ports that do not count, or NULL. 0, or -errno: *use is incomplete */
[[nodiscard]] int listen_in_use(const struct listen_ports *except, struct listen_use *use);

/* Parses a numeric address; returns whether it is valid. port: 1 to 65535 */
bool listen_parse(const char *text, unsigned int port, union listen_address *a);
socklen_t listen_address_size(const union listen_address *a);
unsigned int listen_port(const union listen_address *a);
/* Whether it is 0.0.0.0 or :: */
bool listen_is_wildcard(const union listen_address *a);
bool listen_is_same(const union listen_address *a, const union listen_address *b);
/* Whether it is an address of this node */
bool listen_is_local(const union listen_address *a);
/* Sets the loopback address from which this local one can be asked. False if there is none, or it is that one. Samba
 * allows the loopback address unless "hosts deny" names it, as ALL does (allow_access_internal(), lib/util/access.c). */
bool listen_loopback_for(const union listen_address *a, union listen_address *loopback);
/* "192.0.2.1 port 445" */
#define LISTEN_TEXT 80 /* bytes */
void listen_address_text(const union listen_address *a, char *text, size_t size);

/* Addresses of this node at which the server takes connections, the most reliable first: loopback, then the
 * others, link-local last. Without any, those of other nodes for which it listens. port: preferred;
 * 0: none is. Returns how many, at most max */
size_t listen_ways(const struct listen_list *l, unsigned int port, union listen_address *ways,
		   size_t max);

/* Names the socket's owner: "NAME (process PID)", or "another program" */
void listen_holder(uint64_t inode, char *text, size_t size);

/* Whether a server listens on a Unix socket whose path ends like this; *at: that socket */
bool listen_find_unix(pid_t server, const char *path_end, struct sockaddr_un *at);

#endif
