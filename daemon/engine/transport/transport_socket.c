/* SPDX-License-Identifier: GPL-3.0-or-later */
/* transport_socket.c: see transport_socket.h */
#include "transport_socket.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>

void socket_tune(const struct transport *t, int fd)
{
	/* TCP_USER_TIMEOUT also decides when a silent connection ends, whatever TCP_KEEPCNT
	 * would */
	static const int on = 1, idle_s = 2, interval_s = 1;
	const unsigned int user_ms = t->timeout_ms;

	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &user_ms, sizeof(user_ms));
}

int socket_address_parse(const char *text, uint16_t port, struct sockaddr_storage *address,
			 socklen_t *len)
{
	const struct addrinfo hints = {
		.ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
	};
	struct addrinfo *found;
	char service[8];

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(text, service, &hints, &found) != 0)
		return -EINVAL;
	memcpy(address, found->ai_addr, found->ai_addrlen);
	*len = found->ai_addrlen;
	freeaddrinfo(found);
	return 0;
}

void socket_address_text(const struct sockaddr_storage *address, socklen_t len,
			 char text[INET6_ADDRSTRLEN])
{
	if (getnameinfo((const struct sockaddr *)address, len, text, INET6_ADDRSTRLEN, NULL, 0,
			NI_NUMERICHOST) != 0)
		text[0] = '\0';
}
