/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * link_attribute.h: the transient node attribute by which a location rule keeps an address off a node:
 *
 *     location l_ip1_link p_ip1 rule -inf: cotdb-link-p_ip1 eq down
 *
 * It is there only while the node's interface for that address has no link, so a node that sets none gets addresses.
 */
#ifndef COTDB_LINK_ATTRIBUTE_H
#define COTDB_LINK_ATTRIBUTE_H

#define LINK_ATTRIBUTE "cotdb-link-" /* and the id of the address's primitive */
#define LINK_DOWN      "down"

#endif
