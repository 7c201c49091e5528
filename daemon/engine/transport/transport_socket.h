/* SPDX-License-Identifier: GPL-3.0-or-later */
/* transport_socket.h: the options and addresses of the sockets of the transport "tcp" */
#ifndef COTDB_TRANSPORT_SOCKET_H
#define COTDB_TRANSPORT_SOCKET_H

#include <netinet/in.h>
#include "transport_link.h"

/* Sets up an outgoing or accepted socket: no delay, and a timeout for a silent peer */
void socket_tune(const struct transport *t, int fd);

/* text: a number, not a name. 0 or -EINVAL */
int socket_address_parse(const char *text, uint16_t port, struct sockaddr_storage *address,
			 socklen_t *len);
/* Formats an address without its port; "" if that fails */
void socket_address_text(const struct sockaddr_storage *address, socklen_t len,
			 char text[INET6_ADDRSTRLEN]);

#endif
