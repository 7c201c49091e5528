/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * listen.c: /proc/net lists the sockets with their inodes, /proc/PID/fd has the inodes that a process
 * holds (proc(5), proc_pid_fd(5)). Unlike netlink's sock_diag, this needs no kernel module.
 */
#include "config.h"
#include "listen.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/payload.h"
#include "process.h"

#define STATE_ESTABLISHED 0x01U	   /* TCP_ESTABLISHED */
#define STATE_LISTEN	  0x0AU	   /* TCP_LISTEN */
#define UNIX_ACCEPTS	  0x10000U /* __SO_ACCEPTCON */
#define MAX_WAYS_LOCAL	  16U	   /* local addresses that are tried for a wildcard */
#define MAX_UNIX	  64U	   /* Unix sockets with the same end of their path */

void listen_free(struct listen_list *l)
{
	free(l->s);
	*l = (struct listen_list){ 0 };
}

static int list_add(struct listen_list *l, const struct listen_socket *s)
{
	if (l->n == l->size) {
		size_t size = l->size != 0 ? l->size * 2 : 16;
		struct listen_socket *more = realloc(l->s, size * sizeof(*more));

		if (more == NULL)
			return -ENOMEM;
		l->s = more;
		l->size = size;
	}
	l->s[l->n++] = *s;
	return 0;
}

/* The kernel prints an address as 32-bit words in the machine's own order */
static bool parse_address(const char *hex, unsigned int port, union listen_address *a)
{
	uint32_t word[4];
	size_t len = strlen(hex), words = len / 8;

	*a = (union listen_address){ .any.sa_family = AF_UNSPEC };
	if (len % 8 != 0 || (words != 1 && words != 4))
		return false;
	for (size_t i = 0; i < words; i++) {
		if (sscanf(hex + i * 8, "%8" SCNx32, &word[i]) != 1)
			return false;
	}
	if (words == 1) {
		a->v4.sin_family = AF_INET;
		a->v4.sin_port = htons((uint16_t)port);
		memcpy(&a->v4.sin_addr, word, sizeof(a->v4.sin_addr));
	} else {
		a->v6.sin6_family = AF_INET6;
		a->v6.sin6_port = htons((uint16_t)port);
		memcpy(&a->v6.sin6_addr, word, sizeof(a->v6.sin6_addr));
	}
	return true;
}

static struct ctdb_address address_decoded(const union listen_address *a)
{
	struct cursor c = cursor_of(a, sizeof(*a));
	struct ctdb_address decoded;

	static_assert(sizeof(*a) == ctdb_address_SIZE, "a payload holds the same bytes");
	(void)ctdb_address_decode(&c, &decoded);
	ctdb_address_normal(&decoded);
	return decoded;
}

static bool is_from_probe(const union listen_address *peer, const union listen_address *at)
{
	const struct ctdb_address client = address_decoded(peer), server = address_decoded(at);

	return ctdb_address_is_probe(&client, &server);
}

/* The next socket in /proc/net/tcp or tcp6; false at the end. The heading is skipped like any other text, and so are
 * the connections that a server has with this node's probes: one that hangs would look like a client. */
static bool table_next(FILE *f, struct listen_socket *s, unsigned int *state)
{
	char line[512], hex[33], peer_hex[33];
	unsigned int port, peer_port;
	union listen_address peer;

	*s = (struct listen_socket){ .is_own = false };
	while (fgets(line, sizeof(line), f) != NULL) {
		if (sscanf(line,
			   " %*d: %32[0-9A-Fa-f]:%x %32[0-9A-Fa-f]:%x %x %*s %*s %*s %*u %*u "
			   "%" SCNu64,
			   hex, &port, peer_hex, &peer_port, state, &s->inode) == 6 &&
		    parse_address(hex, port, &s->at) && parse_address(peer_hex, peer_port, &peer) &&
		    !is_from_probe(&peer, &s->at))
			return true;
	}
	return false;
}

/* The kernel lists listening sockets before all others (tcp_seq_start()), so that a server's many
 * connections are not read. Without IPv6 there is no tcp6. */
static int read_table(const char *path, struct listen_list *l)
{
	FILE *f = fopen(path, "re");
	struct listen_socket s;
	unsigned int state;
	int error = 0;

	if (f == NULL)
		return errno == ENOENT ? 0 : -errno;
	while (error == 0 && table_next(f, &s, &state) && state == STATE_LISTEN)
		error = list_add(l, &s);
	(void)fclose(f);
	return error;
}

/* A connection gets its inode when it is accepted */
static bool table_has_client(const char *path, const struct listen_list *l)
{
	FILE *f = fopen(path, "re");
	struct listen_socket s;
	unsigned int state;
	bool has_client = false;

	if (f == NULL)
		return false;
	while (!has_client && table_next(f, &s, &state))
		has_client = state == STATE_ESTABLISHED && s.inode != 0 && listen_is_at(l, &s.at);
	(void)fclose(f);
	return has_client;
}

bool listen_has_clients(const struct listen_list *l)
{
	return table_has_client("/proc/net/tcp", l) || table_has_client("/proc/net/tcp6", l);
}

/* An IPv6 socket also takes IPv4 connections, and shows their addresses as ::ffff:192.0.2.1 (ipv6(7)) */
static void address_unmap(union listen_address *a)
{
	struct sockaddr_in v4 = { .sin_family = AF_INET, .sin_port = a->v6.sin6_port };

	if (a->any.sa_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&a->v6.sin6_addr))
		return;
	memcpy(&v4.sin_addr, a->v6.sin6_addr.s6_addr + 12, sizeof(v4.sin_addr));
	*a = (union listen_address){ .any.sa_family = AF_UNSPEC };
	a->v4 = v4;
}

static int use_add(struct listen_use *use, union listen_address a)
{
	size_t i = 0;

	address_unmap(&a);
	while (i < use->n && !listen_is_same(&a, &use->at[i]))
		i++;
	if (i == LISTEN_USE_MAX)
		return -ENOBUFS;
	if (i == use->n) {
		use->at[use->n] = a;
		use->connections[use->n++] = 0;
	}
	use->connections[i]++;
	return 0;
}

/* Listening sockets come first; a connection from another port is an outgoing one */
static int table_in_use(const char *path, const struct listen_ports *except, struct listen_use *use)
{
	struct listen_ports counted = { { 0 } };
	FILE *f = fopen(path, "re");
	struct listen_socket s;
	unsigned int state;
	int error = 0;

	if (f == NULL)
		return -errno;
	while (error == 0 && table_next(f, &s, &state)) {
		const uint16_t port = (uint16_t)listen_port(&s.at);

		if (state == STATE_LISTEN && (except == NULL || !listen_ports_have(except, port)))
			listen_ports_add(&counted, port);
		else if (state == STATE_ESTABLISHED && listen_ports_have(&counted, port))
			error = use_add(use, s.at);
	}
	(void)fclose(f);
	return error;
}

int listen_in_use(const struct listen_ports *except, struct listen_use *use)
{
	int error;

	use->n = 0;
	error = table_in_use("/proc/net/tcp", except, use);
	if (error != 0)
		return error;
	error = table_in_use("/proc/net/tcp6", except, use);
	return error == -ENOENT ? 0 : error;
}

/* Calls visit() with the inode of each socket of a process, until it returns true; returns whether it did */
static bool each_socket(pid_t pid, bool (*visit)(uint64_t inode, void *context), void *context)
{
	char path[64], to[64];
	struct dirent *entry;
	bool is_enough = false;
	uint64_t inode;
	DIR *dir;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	dir = opendir(path);
	if (dir == NULL)
		return false;
	while (!is_enough && (entry = readdir(dir)) != NULL) {
		ssize_t n = readlinkat(dirfd(dir), entry->d_name, to, sizeof(to) - 1);

		to[n > 0 ? n : 0] = '\0';
		if (sscanf(to, "socket:[%" SCNu64 "]", &inode) == 1)
			is_enough = visit(inode, context);
	}
	(void)closedir(dir);
	return is_enough;
}

/* The same for a session's leader. If nothing is found there, the leader may be a wrapper script, so the session's
 * other processes are searched. */
static bool each_socket_of_server(pid_t server, bool (*visit)(uint64_t inode, void *context),
				  void *context, const bool *has_found)
{
	struct process_list l = { 0 };
	struct process leader;
	bool is_enough;

	if (server <= 0)
		return false;
	is_enough = each_socket(server, visit, context);
	if (is_enough || *has_found || !process_find(server, &leader) ||
	    process_descendants(&leader, &l) != 0) {
		process_list_free(&l);
		return is_enough;
	}
	for (size_t i = 0; i < l.n && !is_enough; i++) {
		if (l.p[i].session == leader.session)
			is_enough = each_socket(l.p[i].pid, visit, context);
	}
	process_list_free(&l);
	return is_enough;
}

struct marking {
	struct listen_list *l;
	bool has_found;
};

static bool mark_own(uint64_t inode, void *context)
{
	struct marking *m = context;

	for (size_t i = 0; i < m->l->n; i++) {
		if (m->l->s[i].inode == inode)
			m->l->s[i].is_own = m->has_found = true;
	}
	return false;
}

int listen_read(pid_t server, struct listen_list *l)
{
	struct marking m = { .l = l };
	int error;

	l->n = 0;
	error = read_table("/proc/net/tcp", l);
	if (error == 0)
		error = read_table("/proc/net/tcp6", l);
	if (error == 0)
		(void)each_socket_of_server(server, mark_own, &m, &m.has_found);
	return error;
}

/* ---- addresses ---------------------------------------------------------------------------------- */

bool listen_parse(const char *text, unsigned int port, union listen_address *a)
{
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
				  .ai_socktype = SOCK_STREAM },
			*found = NULL;
	char service[16];

	*a = (union listen_address){ .any.sa_family = AF_UNSPEC };
	(void)snprintf(service, sizeof(service), "%u", port);
	if (port == 0 || port > UINT16_MAX || getaddrinfo(text, service, &hints, &found) != 0)
		return false;
	if (found->ai_addrlen <= sizeof(*a))
		memcpy(a, found->ai_addr, found->ai_addrlen);
	freeaddrinfo(found);
	return a->any.sa_family != AF_UNSPEC;
}

socklen_t listen_address_size(const union listen_address *a)
{
	return a->any.sa_family == AF_INET6 ? sizeof(a->v6) : sizeof(a->v4);
}

unsigned int listen_port(const union listen_address *a)
{
	return ntohs(a->any.sa_family == AF_INET6 ? a->v6.sin6_port : a->v4.sin_port);
}

static void set_port(union listen_address *a, unsigned int port)
{
	if (a->any.sa_family == AF_INET6)
		a->v6.sin6_port = htons((uint16_t)port);
	else
		a->v4.sin_port = htons((uint16_t)port);
}

bool listen_is_wildcard(const union listen_address *a)
{
	return a->any.sa_family == AF_INET6 ? IN6_IS_ADDR_UNSPECIFIED(&a->v6.sin6_addr)
					    : a->v4.sin_addr.s_addr == htonl(INADDR_ANY);
}

static bool is_loopback(const union listen_address *a)
{
	return a->any.sa_family == AF_INET6 ? IN6_IS_ADDR_LOOPBACK(&a->v6.sin6_addr)
					    : ntohl(a->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

static bool is_link_local(const union listen_address *a)
{
	return a->any.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&a->v6.sin6_addr);
}

/* Ignores ports, and the interfaces of link-local addresses, which the kernel does not list */
bool listen_is_same(const union listen_address *a, const union listen_address *b)
{
	if (a->any.sa_family != b->any.sa_family)
		return false;
	return a->any.sa_family == AF_INET6 ? IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &b->v6.sin6_addr)
					    : a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
}

bool listen_is_at(const struct listen_list *l, const union listen_address *a)
{
	for (size_t i = 0; i < l->n; i++) {
		const union listen_address *at = &l->s[i].at;

		if (l->s[i].is_own && listen_port(at) == listen_port(a) &&
		    (listen_is_same(at, a) ||
		     (listen_is_wildcard(at) && at->any.sa_family == a->any.sa_family)))
			return true;
	}
	return false;
}

/* An answer to ::1 does not leave the interface of a link-local address */
bool listen_loopback_for(const union listen_address *a, union listen_address *loopback)
{
	return !is_link_local(a) &&
	       listen_parse(a->any.sa_family == AF_INET6 ? "::1" : "127.0.0.1", listen_port(a),
			    loopback) &&
	       !listen_is_same(a, loopback);
}

/* Finds this node's addresses that equal `like`; for a wildcard, all of its family */
static size_t local_find(const union listen_address *like, union listen_address *found, size_t max)
{
	struct ifaddrs *all = NULL;
	size_t n = 0;

	if (getifaddrs(&all) != 0)
		return 0;
	for (const struct ifaddrs *i = all; i != NULL && n < max; i = i->ifa_next) {
		union listen_address a = { .any.sa_family = AF_UNSPEC };

		if (i->ifa_addr == NULL || i->ifa_addr->sa_family != like->any.sa_family ||
		    (i->ifa_flags & IFF_UP) == 0)
			continue;
		memcpy(&a, i->ifa_addr, listen_address_size(like));
		if (!listen_is_wildcard(like) && !listen_is_same(&a, like))
			continue;
		set_port(&a, listen_port(like));
		found[n++] = a;
	}
	freeifaddrs(all);
	return n;
}

bool listen_is_local(const union listen_address *a)
{
	union listen_address found;

	return is_loopback(a) || local_find(a, &found, 1) == 1;
}

void listen_address_text(const union listen_address *a, char *text, size_t size)
{
	char address[NI_MAXHOST];

	if (getnameinfo(&a->any, listen_address_size(a), address, sizeof(address), NULL, 0,
			NI_NUMERICHOST) != 0)
		(void)snprintf(address, sizeof(address), "?");
	(void)snprintf(text, size, "%s port %u", address, listen_port(a));
}

/* A lower rank is more likely to work. IPv4 comes first, because most clients use it. */
static int rank(const union listen_address *a, unsigned int port)
{
	int is_other_port = port != 0 && listen_port(a) != port;
	int kind = is_link_local(a) ? 2 : is_loopback(a) ? 0 : 1;

	return is_other_port * 8 + kind * 2 + (a->any.sa_family == AF_INET6);
}

/* Inserts an address by its rank, after those of the same rank */
static size_t way_add(union listen_address *ways, size_t n, size_t max,
		      const union listen_address *a, unsigned int port)
{
	size_t at = n;

	while (at > 0 && rank(&ways[at - 1], port) > rank(a, port))
		at--;
	if (at == max)
		return n;
	if (n == max)
		n--;
	memmove(ways + at + 1, ways + at, (n - at) * sizeof(*ways));
	ways[at] = *a;
	return n + 1;
}

/* Lists either the server's addresses that this node has, or the rest. smbd may listen at addresses that are on
 * other nodes now (ip_nonlocal_bind), and these must not crowd out one at which it can be reached. */
static size_t ways_of(const struct listen_list *l, unsigned int port, bool is_here,
		      union listen_address *ways, size_t max)
{
	size_t n = 0;

	for (size_t i = 0; i < l->n; i++) {
		const union listen_address *at = &l->s[i].at;
		union listen_address local[MAX_WAYS_LOCAL];
		size_t locals;

		if (!l->s[i].is_own)
			continue;
		if (!listen_is_wildcard(at) && !is_link_local(at)) {
			if (listen_is_local(at) == is_here)
				n = way_add(ways, n, max, at, port);
			continue;
		}
		/* local_find() adds the interface to a link-local address */
		locals = is_here ? local_find(at, local, MAX_WAYS_LOCAL) : 0;
		for (size_t k = 0; k < locals; k++)
			n = way_add(ways, n, max, &local[k], port);
	}
	return n;
}

size_t listen_ways(const struct listen_list *l, unsigned int port, union listen_address *ways,
		   size_t max)
{
	size_t n = ways_of(l, port, true, ways, max);

	return n > 0 ? n : ways_of(l, port, false, ways, max);
}

/* ---- who ---------------------------------------------------------------------------------------- */

static bool is_inode(uint64_t inode, void *context)
{
	return inode == *(uint64_t *)context;
}

void listen_holder(uint64_t inode, char *text, size_t size)
{
	DIR *proc = opendir("/proc");
	char name[64] = "";
	pid_t pid = 0;

	(void)snprintf(text, size, "another program");
	if (proc == NULL)
		return;
	while ((pid = proc_next(proc)) != 0 && !each_socket(pid, is_inode, &inode))
		;
	(void)closedir(proc);
	if (pid != 0)
		proc_read(pid, "comm", name, sizeof(name));
	name[strcspn(name, "\n")] = '\0';
	if (name[0] != '\0')
		(void)snprintf(text, size, "%s (process %d)", name, pid);
}

/* ---- Unix sockets ------------------------------------------------------------------------------- */

struct unix_sockets {
	struct {
		uint64_t inode;
		struct sockaddr_un at;
	} s[MAX_UNIX];
	size_t n;
	struct sockaddr_un *found;
	bool has_found;
};

static bool is_one_of(uint64_t inode, void *context)
{
	struct unix_sockets *all = context;

	for (size_t i = 0; i < all->n && !all->has_found; i++) {
		all->has_found = all->s[i].inode == inode;
		if (all->has_found)
			*all->found = all->s[i].at;
	}
	return all->has_found;
}

bool listen_find_unix(pid_t server, const char *path_end, struct sockaddr_un *at)
{
	FILE *f = fopen("/proc/net/unix", "re");
	struct unix_sockets all = { .found = at };
	size_t size = 0, end_len = strlen(path_end);
	char *line = NULL;
	ssize_t len;

	if (f == NULL)
		return false;
	while ((len = getline(&line, &size, f)) > 0 && all.n < MAX_UNIX) {
		struct sockaddr_un *next = &all.s[all.n].at;
		unsigned int flags;
		int path_at;

		if (line[len - 1] == '\n')
			line[--len] = '\0';
		if (sscanf(line, "%*[^:]: %*x %*x %x %*x %*x %" SCNu64 " %n", &flags,
			   &all.s[all.n].inode, &path_at) != 2 ||
		    (flags & UNIX_ACCEPTS) == 0 || (size_t)len <= end_len ||
		    strcmp(line + (size_t)len - end_len, path_end) != 0)
			continue;
		next->sun_family = AF_UNIX;
		(void)snprintf(next->sun_path, sizeof(next->sun_path), "%s", line + path_at);
		all.n++;
	}
	free(line);
	(void)fclose(f);
	return all.n > 0 && each_socket_of_server(server, is_one_of, &all, &all.has_found);
}
