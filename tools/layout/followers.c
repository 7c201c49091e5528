/* SPDX-License-Identifier: GPL-3.0-or-later */
/* followers.c: the resources that follow a service address: its NFS server, and its events for CTDB's scripts (layout.h) */
#include "config.h"
#include "plan.h"

#include <stdlib.h>
#include "tools/common/text_list.h"

#define EVENTS_AGENT "ocf:cotdb:events"
/* Both agents bound their own work by this timeout. It covers a filesystem that frees a lost node's locks late, and
 * three events of 30 s. */
#define TIMEOUT_S 120
/* For the nodes where the scripts pass. It is far above the stickiness. A negative score for the others would stop the
 * address if they fail everywhere. */
#define PASSING_SCORE "10000"

/* For p_ip1 and "nfs": p_ip1_nfs, with l_ip1_nfs and o_ip1_nfs. With critical=false its failures do not move the
 * address, which would hurt the SMB clients (Pacemaker 2.1.0 and later). */
static struct layout_object *follower_add(struct layout_plan *plan, const char *address,
					  const char *ip, const char *name, const char *agent)
{
	char *id = text_format("p_%s_%s", layout_address_stem(address), name);
	char *constraint = text_copy(id);
	struct layout_object *o = layout_primitive(plan, id, agent);

	layout_set(&o->params, "ip", ip);
	layout_start_stop(o, TIMEOUT_S, TIMEOUT_S);
	layout_set(&o->meta, "critical", "false");
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
	constraint[0] = 'l';
	(void)layout_colocation(plan, constraint, id, address);
	constraint[0] = 'o';
	(void)layout_order(plan, constraint, "Mandatory", address, id);
	free(constraint);
	free(id);
	return o;
}

/* cotdb stops before the filesystem, whatever that is called */
void layout_nfs(struct layout_plan *plan, const struct layout_spec *spec, const char *exports)
{
	char **ids = layout_address_ids(spec);

	for (size_t i = 0; i < spec->n_addresses; i++) {
		struct layout_object *o =
		    follower_add(plan, ids[i], spec->addresses[i].ip, "nfs", "ocf:cotdb:nfs");
		char *order = text_format("o_%s_nfs_cotdb", layout_address_stem(ids[i]));

		layout_set(&o->params, "exports", exports);
		(void)layout_monitor(o, LAYOUT_MONITOR_S, TIMEOUT_S / 2);
		(void)layout_stop_order(plan, order, o->id, layout_ids(spec).cotdb_clone);
		free(order);
	}
	text_list_free(ids, spec->n_addresses);
}

/* The scripts run the ctdb command. 15 s is ctdbd's MonitorInterval. */
struct layout_object *layout_events(struct layout_plan *plan, const struct layout_spec *spec,
				    unsigned int monitor_s, unsigned int event_s)
{
	struct layout_object *o = layout_primitive(plan, "p_events", EVENTS_AGENT);
	const unsigned int timeout_s = 4 * event_s > TIMEOUT_S ? 4 * event_s : TIMEOUT_S;

	layout_start_stop(o, timeout_s, timeout_s);
	(void)layout_monitor(o, monitor_s != 0 ? monitor_s : 15, timeout_s);
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
	(void)layout_clone(plan, "c_events", "p_events", spec->clone_max);
	(void)layout_order(plan, "o_cotdb_events", "Mandatory", layout_ids(spec).cotdb_clone,
			   "c_events");
	(void)layout_colocation(plan, "l_events_cotdb", "c_events", layout_ids(spec).cotdb_clone);
	return o;
}

void layout_address_events(struct layout_plan *plan, const char *address, const char *ip)
{
	char *id = text_format("l_%s_scripts", layout_address_stem(address));

	(void)layout_monitor(follower_add(plan, address, ip, "events", EVENTS_AGENT), 60,
			     LAYOUT_MONITOR_TIMEOUT_S);
	layout_member(layout_rule(plan, id, PASSING_SCORE, "cotdb-events", "ne", "failing"),
		      address);
	free(id);
}
