/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_enums.h: what the engine learns from the CIB through its helper. The numbers are sent between processes. */
#ifndef COTDB_CIB_ENUMS_H
#define COTDB_CIB_ENUMS_H

/* What keeps a node from running resources, in Pacemaker; the last three are the ctdb command's words for it */
enum standby { STANDBY_OFF, STANDBY_ADMIN, STANDBY_STOPPED, STANDBY_DISABLED, STANDBY_BANNED };

/* Which interface an address gets on a node: the one that has its network, the one that its resource names, none because
 * a constraint bans it there, or one that cannot be told before it has the address */
enum address_nic { NIC_BY_NETWORK, NIC_NAMED, NIC_BANNED, NIC_UNKNOWN };

#endif
