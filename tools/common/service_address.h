/* SPDX-License-Identifier: GPL-3.0-or-later */
/* service_address.h: addresses for clients as an admin types them, and whether this node's networks can take them */
#ifndef COTDB_SERVICE_ADDRESS_H
#define COTDB_SERVICE_ADDRESS_H

#include <net/if.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#define SERVICE_ADDRESSES_MAX	   256
#define SERVICE_ADDRESS_ERROR_SIZE 400 /* a sentence without full stop, which says what to do */

struct service_address {
	int family;		     /* AF_INET or AF_INET6 */
	uint8_t bytes[16];	     /* in the network's order; IPv4 leaves the last 12 at 0 */
	char text[INET6_ADDRSTRLEN]; /* as inet_ntop() spells it */
	unsigned int prefix;	     /* 0: not known yet */
	char nic[IF_NAMESIZE];	     /* "": not known yet */
};

struct service_addresses {
	struct service_address of[SERVICE_ADDRESSES_MAX];
	size_t n;
};

/* Appends what the word names: ADDRESS[-LAST][/PREFIX], or several of these with commas. LAST is an address, or only its
 * last part: 192.0.2.11-13/24, 2001:db8::a-f. An address that is in the list already is an error. */
bool service_addresses_parse(struct service_addresses *all, const char *word,
			     char error[SERVICE_ADDRESS_ERROR_SIZE]);
/* Whether the text is this address, in any spelling */
bool service_address_is(const struct service_address *a, const char *text);

/* Fills in nic and prefix from the subnet of this node that has the address. nic: the admin's --interface, or NULL. An
 * address outside every subnet is accepted only with both an interface and a prefix. */
bool service_address_place(struct service_address *a, const char *nic,
			   char error[SERVICE_ADDRESS_ERROR_SIZE]);
/* Whether neither this node nor a machine on the address's link has any of the addresses. They must have been placed.
 * Asks by ARP or neighbour discovery, which needs root and takes a second. Leave out addresses that the cluster has
 * already. */
bool service_addresses_are_free(const struct service_addresses *all,
				char error[SERVICE_ADDRESS_ERROR_SIZE]);

#endif
