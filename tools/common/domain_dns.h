/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain_dns.h: the addresses of the cluster's name in the DNS of its Active Directory. The name is `dns hostname`,
 * or else NETBIOSNAME.REALM.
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

#include <stddef.h>

#define DOMAIN_DNS_MS 20000U
/* The setting in the registry's [global] with the name that cotdb has registered, and so renews */
#define DOMAIN_DNS_SETTING "cotdb:dns name"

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
	const char *config; /* smb.conf; NULL: Samba's default */
	bool
	    is_config_temporary; /* it stands for the default one, so commands that are printed omit it */
	const char *name, *realm; /* NULL: by smb.conf. Before the join, give both. */
	const char *dns_hostname; /* goes with these two; NULL or empty: not set */
	unsigned int timeout_ms;  /* for each program, and for each round of questions */

	struct domain_dns_list wanted, dropped;

	/* The result of the last comparison or update */
	enum domain_dns_state state;
	char *host;			/* "files.ad.example.com"; NULL: not known */
	struct domain_dns_list missing; /* wanted, and not there */
	struct domain_dns_list stale;	/* dropped, and still there */
	struct domain_dns_list foreign; /* there, and neither wanted nor dropped; these stay */
	bool has_other_types; /* of records, such as TXT or CNAME; an update then refuses */
	bool is_unowned;      /* an update has worked, but the name could not be adopted */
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
/* Compares; if that differs, changes the records with the machine account, compares again, and adopts the name */
enum domain_dns_state domain_dns_update(struct domain_dns *d);
/* After a comparison: replaces the records by the wanted and the foreign addresses. False: net has failed. */
bool domain_dns_register(const struct domain_dns *d);
void domain_dns_end(struct domain_dns *d);

/* ---- domain_dns_owner.c: these need d->host, and cotdb has to be active ---- */

/* Whether DOMAIN_DNS_SETTING has this name */
bool domain_dns_is_ours(const struct domain_dns *d);
/* Sets it. Returns whether that has worked. */
bool domain_dns_adopt(const struct domain_dns *d);

/* Of the name's records. All are false if Active Directory does not store the zone, which then does not age. */
struct domain_dns_stamps {
	bool has_static, has_dynamic;
	bool has_old; /* a dynamic one was last renewed a day ago or more */
};
/* Needs d->realm. False: the directory has not answered. */
bool domain_dns_stamps_read(const struct domain_dns *d, struct domain_dns_stamps *s);

#endif
