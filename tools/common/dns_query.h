/* SPDX-License-Identifier: GPL-3.0-or-later */
/* dns_query.h: questions to name servers. The functions may hang, so they are work for run_function(). */
#ifndef COTDB_DNS_QUERY_H
#define COTDB_DNS_QUERY_H

/* Prints the names of a zone's servers, one on each line, as this node's resolver knows them. zone: a text */
int dns_servers_print(const void *zone);

/* Prints a line if this node's resolver finds an address for a name, and nothing if it says that there is none. It does
 * not read /etc/hosts. name: a text */
int dns_presence_print(const void *name);

struct dns_question {
	const char *server, *name;
};
#define DNS_OTHER_TYPE "other"
/* Prints the addresses of a name, one on each line, and DNS_OTHER_TYPE for each other record. Fails unless the server
 * is authoritative, so the answer is from no cache. question: a struct dns_question */
int dns_records_print(const void *question);

#endif
