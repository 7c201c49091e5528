/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_devices.c: which nodes have no working fencing device? After the loss of such a node the others
 * wait for ever.
 *
 * Pacemaker's fencer matches a device to a node by pcmk_host_check ("Special Meta-Attributes for
 * Fencing Resources" in Pacemaker Explained): static-list means the names in pcmk_host_list and
 * pcmk_host_map, and is the default where one of them is given; otherwise the device itself is
 * asked, or can fence every node. Only a static list proves anything here. A topology chooses among
 * the devices that are for the node (stonith_choose_peer()): it adds none.
 */
#include "config.h"
#include "cib_private.h"
#include "cib_status.h"

#include <strings.h>

/* Separators. In pcmk_host_list a name ends at LIST_END. In pcmk_host_map it ends at ':' or '=', and the port after
 * it at MAP_END. */
#define LIST_END " \t\n;,"
#define MAP_END	 " \t\n;"

static bool list_has(const char *list, const char *name)
{
	for (const char *at = list; at != NULL && *at != '\0';) {
		size_t len = strcspn(at, LIST_END);

		if (len == strlen(name) && strncasecmp(at, name, len) == 0)
			return true;
		at += len;
		at += strspn(at, LIST_END);
	}
	return false;
}

static bool map_has(const char *map, const char *name)
{
	for (const char *at = map; at != NULL && *at != '\0';) {
		size_t len = strcspn(at, ":=" MAP_END);

		if ((at[len] == ':' || at[len] == '=') && len == strlen(name) &&
		    strncasecmp(at, name, len) == 0)
			return true;
		at += strcspn(at, MAP_END);
		at += strspn(at, MAP_END);
	}
	return false;
}

bool cib_is_running_device(const struct cib_primitive *p)
{
	return p->cls != NULL && strcmp(p->cls, "stonith") == 0 && !p->is_stopped;
}

bool cib_device_may_fence(const struct cib_primitive *p, const char *name)
{
	const char *check = cib_pair_value(p->params, p->n_params, "pcmk_host_check");
	const char *list = cib_pair_value(p->params, p->n_params, "pcmk_host_list");
	const char *map = cib_pair_value(p->params, p->n_params, "pcmk_host_map");
	bool is_static =
	    check != NULL ? strcasecmp(check, "static-list") == 0 : list != NULL || map != NULL;

	return !is_static || list_has(list, name) || map_has(map, name);
}

/* Whether the device has failed to start on each online node that could fence this one. A start only asks the device for
 * its status, so that happens with a wrong address or password. Pacemaker then sets the fail count to INFINITY. */
static bool has_failed_on_others(const struct cib *cib, const struct cib_primitive *p,
				 const char *name)
{
	bool has_failed = false;

	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++) {
		if (n->is_remote || n->name == NULL || strcasecmp(n->name, name) == 0 ||
		    !cib_node_is_online(n))
			continue;
		if (!cib_fail_count_is_infinite(n->state, p->id, "start_0"))
			return false;
		has_failed = true;
	}
	return has_failed;
}

/* Whether a fencing device of that name (NULL: any) is there and may fence this node */
static bool has_device(const struct cib *cib, const char *id, size_t len, const char *name)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (!cib_is_running_device(p))
			continue;
		if (id != NULL &&
		    (p->id == NULL || strlen(p->id) != len || strncmp(p->id, id, len) != 0))
			continue;
		if (cib_device_may_fence(p, name) && !has_failed_on_others(cib, p, name))
			return true;
	}
	return false;
}

/* A level works when all of its devices do */
static bool level_may_fence(const struct cib *cib, const char *devices, const char *name)
{
	for (const char *at = devices; at != NULL && *at != '\0';) {
		size_t len = strcspn(at, ",");

		if (len > 0 && !has_device(cib, at, len, name))
			return false;
		at += len + (at[len] == ',');
	}
	return true;
}

/* If a node has fencing levels, only their devices are tried. Levels for a pattern or an attribute are not
 * evaluated, so they never count against a node. */
static bool topology_may_fence(const struct cib *cib, const char *name)
{
	bool has_level = false;

	FOR_EACH_CHILD (level, child_of(cib_configuration(cib), "fencing-topology"),
			"fencing-level") {
		const char *target = attr_of(level, "target");

		if (target != NULL && strcasecmp(target, name) != 0)
			continue;
		if (target == NULL || level_may_fence(cib, attr_of(level, "devices"), name))
			return true;
		has_level = true;
	}
	return !has_level;
}

bool cib_may_fence(const struct cib *cib, const char *name)
{
	return cib_has_watchdog_fencing(cib) ||
	       (has_device(cib, NULL, 0, name) && topology_may_fence(cib, name));
}
