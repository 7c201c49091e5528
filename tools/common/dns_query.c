/* SPDX-License-Identifier: GPL-3.0-or-later */
/* dns_query.c: see dns_query.h. libresolv builds and parses the messages. TCP carries an answer of any size. */
#include "config.h"
#include "dns_query.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"

static unsigned char answer[NS_MAXMSG];

int dns_servers_print(const void *zone)
{
	int len = res_query(zone, ns_c_in, ns_t_ns, answer, sizeof(answer));
	char name[NS_MAXDNAME];
	ns_msg message;
	ns_rr record;

	if (len < 0 || len > (int)sizeof(answer) || ns_initparse(answer, len, &message) != 0)
		return EXIT_FAILURE;
	for (int i = 0; ns_parserr(&message, ns_s_an, i, &record) == 0; i++)
		if (ns_rr_type(record) == ns_t_ns &&
		    dn_expand(answer, answer + len, ns_rr_rdata(record), name, sizeof(name)) > 0)
			puts(name);
	return EXIT_SUCCESS;
}

int dns_presence_print(const void *name)
{
	static const ns_type types[] = { ns_t_a, ns_t_aaaa };

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		if (res_query(name, ns_c_in, (int)types[i], answer, sizeof(answer)) >= 0)
			return puts(name) < 0;
		if (h_errno != HOST_NOT_FOUND && h_errno != NO_DATA)
			return EXIT_FAILURE;
	}
	return EXIT_SUCCESS;
}

/* Returns the descriptor, or -1 */
static int server_connect(const char *server)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	const struct timeval patience = { .tv_sec = 2 }; /* for each of its addresses */
	struct addrinfo *list;
	int fd = -1;

	if (getaddrinfo(server, "53", &hints, &list) != 0)
		return -1;
	for (const struct addrinfo *a = list; a != NULL && fd < 0; a = a->ai_next) {
		fd = socket(a->ai_family, a->ai_socktype | SOCK_CLOEXEC, 0);
		if (fd < 0)
			continue;
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
		if (connect(fd, a->ai_addr, a->ai_addrlen) != 0) {
			(void)close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(list);
	return fd;
}

/* Each message has its length in front of it (RFC 1035, 4.2.2). The result borrows `answer`. */
static bool server_ask(int fd, const char *name, ns_type type, ns_msg *message)
{
	unsigned char query[NS_INT16SZ + NS_PACKETSZ], length[NS_INT16SZ];
	int len = res_mkquery(ns_o_query, name, ns_c_in, (int)type, NULL, 0, NULL,
			      query + NS_INT16SZ, NS_PACKETSZ);

	if (len < 0)
		return false;
	ns_put16((unsigned int)len, query);
	if (fd_write(fd, query, NS_INT16SZ + (size_t)len) != 0 ||
	    fd_read(fd, length, sizeof(length)) != sizeof(length))
		return false;
	len = (int)ns_get16(length);
	return fd_read(fd, answer, (size_t)len) == len && ns_initparse(answer, len, message) == 0 &&
	       ns_msg_getflag(*message, ns_f_aa) != 0 &&
	       (ns_msg_getflag(*message, ns_f_rcode) == ns_r_noerror ||
		ns_msg_getflag(*message, ns_f_rcode) == ns_r_nxdomain);
}

static void record_print(const ns_rr *record)
{
	ns_type type = ns_rr_type(*record);
	char text[INET6_ADDRSTRLEN];

	if (type == ns_t_a && ns_rr_rdlen(*record) == NS_INADDRSZ)
		puts(inet_ntop(AF_INET, ns_rr_rdata(*record), text, sizeof(text)));
	else if (type == ns_t_aaaa && ns_rr_rdlen(*record) == NS_IN6ADDRSZ)
		puts(inet_ntop(AF_INET6, ns_rr_rdata(*record), text, sizeof(text)));
	else if (type != ns_t_rrsig && type != ns_t_nsec) /* a signed zone makes these itself */
		puts(DNS_OTHER_TYPE);
}

int dns_records_print(const void *question)
{
	/* A server may answer ANY with only some of the records (RFC 8482) */
	static const ns_type types[] = { ns_t_a, ns_t_aaaa, ns_t_any };
	const struct dns_question *q = question;
	int fd = server_connect(q->server);
	ns_msg message;
	ns_rr record;

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		if (fd < 0 || !server_ask(fd, q->name, types[i], &message))
			return EXIT_FAILURE;
		for (int k = 0; k < ns_msg_count(message, ns_s_an); k++) {
			if (ns_parserr(&message, ns_s_an, k, &record) != 0)
				return EXIT_FAILURE;
			record_print(&record);
		}
	}
	return EXIT_SUCCESS;
}
