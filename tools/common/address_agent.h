/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_agent.h: what this node's IPaddr2 does about an interface without a link */
#ifndef COTDB_ADDRESS_AGENT_H
#define COTDB_ADDRESS_AGENT_H

/*
 * IPaddr2 has this parameter from resource-agents 4.17 on. While it is true, the monitor of an address without a link
 * returns "not installed", which bans the address from that node (ip_monitor() of 4.18). So a switch that restarts
 * would take the address from one node after the other. crmsh and pcs refuse the parameter if the agent lacks it.
 */
#define ADDRESS_LINK_CHECK "check_link_status"

enum link_check {
	LINK_CHECK_ABSENT, /* the agent lacks the parameter */
	LINK_CHECK_OFF,	   /* by default, as on RHEL before 10.1 */
	LINK_CHECK_ON,
	LINK_CHECK_UNKNOWN, /* it is not installed, or does not answer; any agent runs with the parameter set */
};

/* Runs the agent's meta-data action, once in a process */
enum link_check address_agent_link_check(void);

#endif
