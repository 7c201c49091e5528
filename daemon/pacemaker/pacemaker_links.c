/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_links.c: this node has the attribute of link_attribute.h for each resource whose address the engine has
 * excluded, and for no other.
 *
 * What the node has is read from the CIB, not remembered. So it does not matter what an earlier engine or helper has
 * left, whether a resource has been deleted, or whether Pacemaker has been restarted and has forgotten everything. A
 * submitted value overrides the CIB only for ON_WAY_MS. So a failed update is noticed and repeated after that time.
 */
#include "config.h"
#include "pacemaker.h"

#include <string.h>
#include "lib/cib/link_attribute.h"
#include "daemon/common/log.h"
#include "lib/payload.h"

#define RUN_LIMIT_MS 10000U
#define ON_WAY_MS    5000U

/* The names of the attributes that the node is to have, in the engine's order */
static GPtrArray *names_wanted(const struct cib *cib, const GArray *down)
{
	GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
	struct ctdb_address *of = g_new0(struct ctdb_address, cib->n_primitives + 1);

	for (size_t i = 0; i < cib->n_primitives && down->len > 0; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *ip = cib_is_address(p) ? cib_param(p, cib_address_param(p)).text : NULL;

		if (ip == NULL || p->id == NULL || ctdb_address_parse(&of[i], ip, 0) != 0)
			of[i].family = 0;
	}
	for (guint k = 0; k < down->len; k++)
		for (size_t i = 0; i < cib->n_primitives; i++)
			if (ctdb_address_same_ip(&of[i],
						 &g_array_index(down, struct ctdb_address, k)))
				g_ptr_array_add(names, g_strconcat(LINK_ATTRIBUTE,
								   cib->primitives[i].id, NULL));
	g_free(of);
	return names;
}

/* The attribute's value; "": it is not set */
static const char *value_of(const struct links *l, const struct cib_node *own, const char *name)
{
	const char *value = g_hash_table_lookup(l->handed, name);

	if (value == NULL)
		value = cib_pair_value(own->transient, own->n_transient, name);
	return value != NULL ? value : "";
}

static gboolean on_way_over(gpointer arg)
{
	struct pacemaker *p = arg;

	p->links.timer = 0;
	g_hash_table_remove_all(p->links.handed);
	links_settle(p);
	return G_SOURCE_REMOVE;
}

static void run_ended(struct pacemaker *p, int status)
{
	if (status != 0)
		log_warning("cannot set the node attribute for a link, by which Pacemaker places a "
			    "service address; retrying | error=%s",
			    program_failure(status));
	links_settle(p);
}

static void hand_over(struct pacemaker *p, const char *name, bool is_down)
{
	char program[] = "attrd_updater", update[] = "--update=" LINK_DOWN, delete[] = "--delete";
	char *named = g_strconcat("--name=", name, NULL);
	char *argv[] = { program, named, is_down ? update : delete, NULL };
	struct links *l = &p->links;

	g_hash_table_insert(l->handed, g_strdup(name), g_strdup(is_down ? LINK_DOWN : ""));
	if (l->timer != 0)
		(void)g_source_remove(l->timer);
	l->timer = g_timeout_add(ON_WAY_MS, on_way_over, p);
	l->program.owner = p;
	l->program.ended = run_ended;
	(void)program_run(&l->program, argv, RUN_LIMIT_MS);
	g_free(named);
}

/* A wanted attribute that the node lacks, or NULL */
static const char *name_missing(const struct links *l, const struct cib_node *own,
				const GPtrArray *wanted)
{
	for (guint i = 0; i < wanted->len; i++)
		if (strcmp(value_of(l, own, wanted->pdata[i]), LINK_DOWN) != 0)
			return wanted->pdata[i];
	return NULL;
}

/* An attribute that the node has but should not. One that is still being set is found once it is in the CIB. */
static const char *name_stale(const struct links *l, const struct cib_node *own, GPtrArray *wanted)
{
	for (size_t i = 0; i < own->n_transient; i++) {
		const char *name = own->transient[i].name;

		if (g_str_has_prefix(name, LINK_ATTRIBUTE) && value_of(l, own, name)[0] != '\0' &&
		    !g_ptr_array_find_with_equal_func(wanted, name, g_str_equal, NULL))
			return name;
	}
	return NULL;
}

void links_settle(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;
	const struct links *l = &p->links;
	const struct cib_node *own;
	const char *name;
	GPtrArray *wanted;

	if (l->down == NULL || l->program.pid != 0 || !p->is_up || cib == NULL)
		return;
	own = cib_node_of(cib, p->topology.corosync.own_nodeid);
	if (own == NULL)
		return;
	wanted = names_wanted(cib, l->down);
	if ((name = name_missing(l, own, wanted)) != NULL)
		hand_over(p, name, true);
	else if ((name = name_stale(l, own, wanted)) != NULL)
		hand_over(p, name, false);
	g_ptr_array_unref(wanted);
}

void links_want(struct pacemaker *p, GArray *down)
{
	struct links *l = &p->links;

	if (l->down != NULL)
		g_array_unref(l->down);
	else
		l->handed = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
	l->down = down;
	links_settle(p);
}
