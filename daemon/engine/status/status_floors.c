/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status_floors.c: which versions of persistent databases are missing, and which nodes have them.
 *
 *  "floors": { "has_witness": true (it is current; null: this node does not know),
 *              "unwitnessed": [ "passdb.tdb", ... ] (on the leader: whose floors it could not write there),
 *              "awaited": [ "node1", ... ] (by the data gate),
 *              "skipped": [ "node1", ... ] (a start was forced without them, and they have not joined since),
 *              "awaited_unlisted": 0, "skipped_unlisted": 0 (how many of these are not in corosync's nodelist),
 *              "unlisted_nodes": [ "node1", ... ] (their names),
 *              "missing": [ { "database": "passdb.tdb", "version": "17.4" (null: it has no floor),
 *                             "nodes": [ "node1", ... ] (that had it last, and are in the nodelist),
 *                             "unlisted": 0 (how many others had it), "local_version": "15.2" (null: none),
 *                             "is_damaged": false (this node's replica), "damage": null (what it is) }, ... ],
 *              "missing_count": 1,
 *                 (databases that are not served; while the data gate is closed, those that are older on this node
 *                  than their floor)
 *              "given_up": [ { "database", "version", "nodes", "unlisted" }, ... ], "given_up_count": 0,
 *              "waiting_ms": 0 (of the oldest commit that waits for its floor),
 *              "write_error": null (or why this node cannot write the floors) }
 */
#include <stdio.h>
#include "daemon/engine/store/store.h"
#include "status_json.h"

/* The status has to fit into one answer */
#define DATABASES_LISTED 64U
#define NODES_LISTED	 32U

static json *nodes_json(const struct engine *e, const struct node_set *nodes)
{
	json *list = json_object_new_array();
	char number[16];

	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++) {
		if (!node_set_has(nodes, i) || json_object_array_length(list) == NODES_LISTED)
			continue;
		const char *name = core_node_name(e->core, i);
		snprintf(number, sizeof(number), "pnn %" PRIu32, i.v);
		json_object_array_add(list, json_object_new_string(name[0] ? name : number));
	}
	return list;
}

static uint32_t unlisted_count(const struct engine *e, const struct node_set *nodes)
{
	return nodes->n - core_nodes_listed(e->core, nodes).n;
}

static json *unlisted_json(const struct engine *e, const struct core_floors_status *s)
{
	struct node_set nodes = s->awaited;

	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		if (node_set_has(&s->skipped, i))
			node_set_put(&nodes, i, true);
	const struct node_set listed = core_nodes_listed(e->core, &nodes);
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		if (node_set_has(&listed, i))
			node_set_put(&nodes, i, false);
	return nodes_json(e, &nodes);
}

static void version_add(json *to, const char *name, const struct core_content *version)
{
	char text[32];

	snprintf(text, sizeof(text), "%" PRIu32 ".%" PRIu64, version->generation, version->seq);
	add_text(to, name, content_is_set(version) && !version->is_damaged ? text : NULL);
}

static json *held_json(const struct engine *e, const char *database, const struct core_held *held)
{
	const struct node_set listed = core_nodes_listed(e->core, &held->holders);
	json *to = json_object_new_object();

	add_text(to, "database", database);
	version_add(to, "version", &held->version);
	json_object_object_add(to, "nodes", nodes_json(e, &listed));
	add_number(to, "unlisted", held->holders.n - listed.n);
	return to;
}

/* ---- missing versions ---- */

static json *missing_json(const struct engine *e, uint32_t db_id, const char *database,
			  const struct core_held *floor, const struct core_content *local)
{
	json *to = held_json(e, database, floor);

	version_add(to, "local_version", local);
	add_bool(to, "is_damaged", local->is_damaged);
	add_text(to, "damage", store_db_damage(e, db_id));
	return to;
}

static struct core_held floor_by_id(const struct engine *e, uint32_t db_id)
{
	const struct core_floor *f;

	for (size_t i = 0; (f = core_floor(e->core, i)) != NULL; i++)
		if (f->db_id == db_id)
			return f->floor;
	return (struct core_held){ 0 };
}

static struct core_content version_by_id(const struct engine *e, uint32_t db_id)
{
	struct core_db_info info;

	return core_db_by_id(e->core, db_id, &info) ? info.content : (struct core_content){ 0 };
}

/* These three list the first few databases, and return the total */
static size_t lost_list(struct engine *e, json *list)
{
	struct core_db_info info;
	size_t n = 0;

	for (size_t i = 0; core_db_info(e->core, i, &info) == 0; i++) {
		if (!info.is_lost || n++ >= DATABASES_LISTED)
			continue;
		const struct core_held floor = floor_by_id(e, info.db_id);
		json_object_array_add(
		    list, missing_json(e, info.db_id, info.name, &floor, &info.content));
	}
	return n;
}

static size_t older_list(const struct engine *e, json *list)
{
	const struct core_floor *f;
	size_t n = 0;

	for (size_t i = 0; (f = core_floor(e->core, i)) != NULL; i++) {
		const struct core_content local = version_by_id(e, f->db_id),
					  *least = &f->floor.version;
		bool is_older = local.generation != least->generation
				    ? local.generation < least->generation
				    : local.tag != least->tag || local.seq < least->seq;

		if (content_is_set(least) && (is_older || local.is_damaged) &&
		    n++ < DATABASES_LISTED)
			json_object_array_add(
			    list, missing_json(e, f->db_id, f->name, &f->floor, &local));
	}
	return n;
}

static size_t given_up_list(const struct engine *e, json *list)
{
	const struct core_floor *f;
	size_t n = 0;

	for (size_t i = 0; (f = core_floor(e->core, i)) != NULL; i++)
		if (content_is_set(&f->given_up.version) && n++ < DATABASES_LISTED)
			json_object_array_add(list, held_json(e, f->name, &f->given_up));
	return n;
}

static json *unwitnessed_json(const struct engine *e)
{
	json *list = json_object_new_array();
	const struct core_floor *f;

	for (size_t i = 0; (f = core_floor(e->core, i)) != NULL; i++)
		if (json_object_array_length(list) < DATABASES_LISTED &&
		    core_floor_is_unwitnessed(e->core, f))
			json_object_array_add(list, json_object_new_string(f->name));
	return list;
}

json *status_floors_json(struct engine *e, uint64_t now_ms)
{
	json *to = json_object_new_object(), *missing = json_object_new_array(),
	     *given_up = json_object_new_array();
	size_t given_up_n = given_up_list(e, given_up);
	struct core_floors_status s;

	core_floors_status(e->core, &s);
	uint64_t waiting_ms = s.waiting_since_ms != 0 ? ms_since(now_ms, s.waiting_since_ms) : 0;
	if (s.witness != CORE_WITNESS_UNKNOWN)
		add_bool(to, "has_witness", s.witness == CORE_WITNESS_CURRENT);
	else
		add_text(to, "has_witness", NULL);
	json_object_object_add(to, "unwitnessed", unwitnessed_json(e));
	json_object_object_add(to, "awaited", nodes_json(e, &s.awaited));
	json_object_object_add(to, "skipped", nodes_json(e, &s.skipped));
	add_number(to, "awaited_unlisted", unlisted_count(e, &s.awaited));
	add_number(to, "skipped_unlisted", unlisted_count(e, &s.skipped));
	json_object_object_add(to, "unlisted_nodes", unlisted_json(e, &s));
	json_object_object_add(to, "missing", missing);
	add_number(to, "missing_count",
		   s.awaited.n > 0 ? older_list(e, missing) : lost_list(e, missing));
	json_object_object_add(to, "given_up", given_up);
	add_number(to, "given_up_count", given_up_n);
	add_number(to, "waiting_ms", waiting_ms);
	add_text(to, "write_error", s.error[0] != '\0' ? s.error : NULL);
	return to;
}
