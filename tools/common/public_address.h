/* SPDX-License-Identifier: GPL-3.0-or-later */
/* public_address.h: addresses for clients as an admin types them, and whether this node's networks can take them */
#ifndef COTDB_PUBLIC_ADDRESS_H
#define COTDB_PUBLIC_ADDRESS_H

#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PUBLIC_ADDRESSES_MAX	  256
#define PUBLIC_ADDRESS_ERROR_SIZE 400 /* a sentence without full stop, which says what to do */

struct public_address {
	int family;		     /* AF_INET or AF_INET6 */
	uint8_t bytes[16];	     /* in the network's order; IPv4 leaves the last 12 at 0 */
	char text[INET6_ADDRSTRLEN]; /* as inet_ntop() spells it */
	unsigned int prefix;	     /* 0: not known yet */
	char nic[IF_NAMESIZE];	     /* "": not known yet */
};

struct public_addresses {
	struct public_address of[PUBLIC_ADDRESSES_MAX];
	size_t n;
};

/* Appends what the word names: ADDRESS[-LAST][/PREFIX], or several of these with commas. LAST is an address, or only its
 * last part: 192.0.2.11-13/24, 2001:db8::a-f. An address that is in the list already is an error. */
bool public_addresses_parse(struct public_addresses *all, const char *word,
			    char error[PUBLIC_ADDRESS_ERROR_SIZE]);
/* Whether the text is this address, in any spelling */
bool public_address_is(const struct public_address *a, const char *text);

/* Fills in nic and prefix from the subnet of this node that has the address. nic: the admin's --interface, or NULL. An
 * address outside every subnet is accepted only with both an interface and a prefix. */
bool public_address_place(struct public_address *a, const char *nic,
			  char error[PUBLIC_ADDRESS_ERROR_SIZE]);
/* Whether neither this node nor a machine on the address's link has any of them, which are placed. Asks by ARP or
 * neighbour discovery, which needs root and takes a second. Leave out addresses that the cluster has already. */
bool public_addresses_are_free(const struct public_addresses *all,
			       char error[PUBLIC_ADDRESS_ERROR_SIZE]);

#endif
