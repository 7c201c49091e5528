/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain_dns.h: the addresses of the cluster's name, NETBIOSNAME.REALM, in the DNS of its Active Directory.
 *
 *	struct domain_dns d = { .timeout_ms = DOMAIN_DNS_MS };
 *
 *	domain_dns_want(&d, "192.0.2.11");
 *	if (domain_dns_compare(&d) == DOMAIN_DNS_DIFFERS)
 *		domain_dns_update(&d);
 *	puts(d.sentence);
 *	domain_dns_end(&d);
 */
#ifndef COTDB_DOMAIN_DNS_H
#define COTDB_DOMAIN_DNS_H

#include <stdbool.h>
#include <stddef.h>

#define DOMAIN_DNS_MS 20000U

enum domain_dns_state {
	DOMAIN_DNS_UNKNOWN,
	DOMAIN_DNS_NO_MEMBER,
	DOMAIN_DNS_DIFFERS,
	DOMAIN_DNS_SAME, /* it has all wanted addresses, and no dropped one; it may have foreign ones */
};

struct domain_dns_list {
	char **of;
	size_t n;
};

struct domain_dns {
	/* Set by the caller, and borrowed until domain_dns_end() */
	const char *config;	  /* smb.conf; NULL: Samba's default */
	const char *name, *realm; /* NULL: by smb.conf. Before the join, give both. */
	unsigned int timeout_ms;  /* for each program, and for each round of questions */

	struct domain_dns_list wanted, dropped;

	/* The result of the last comparison or update */
	enum domain_dns_state state;
	char *host;			/* "files.ad.example.com"; NULL: not known */
	struct domain_dns_list missing; /* wanted, and not there */
	struct domain_dns_list stale;	/* dropped, and still there */
	struct domain_dns_list foreign; /* there, and neither wanted nor dropped; these stay */
	bool has_other_types; /* of records, such as TXT or CNAME; an update then refuses */
	char *change;	      /* for a plan: "add A to HOST in DNS"; NULL unless it differs */
	char *command;	      /* makes the change by hand; NULL: there is none, or no need */
	char *sentence;	      /* the state, or what the admin has to do, with the command */
};

/* Adds a service address. This and the next function copy the text, and ignore what is no IP address. */
void domain_dns_want(struct domain_dns *d, const char *address);
/* Adds an address that may be deleted unless it is wanted: a former service address, or a foreign one that the plan
 * names */
void domain_dns_drop(struct domain_dns *d, const char *address);

/* Asks the domain's name servers. Changes nothing, and needs no account. */
enum domain_dns_state domain_dns_compare(struct domain_dns *d);
/* Compares; if that differs, changes the records with the machine account, and compares again */
enum domain_dns_state domain_dns_update(struct domain_dns *d);
void domain_dns_end(struct domain_dns *d);

#endif
