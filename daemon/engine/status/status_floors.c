/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status_floors.c: which versions of persistent databases are missing, and which nodes have them.
 *
 *  "floors": { "has_witness": true (null: only the leader knows yet),
 *              "awaited": [ "node1", ... ] (by the data gate),
 *              "skipped": [ "node1", ... ] (a start was forced without them, and they have not joined since),
 *              "missing": [ { "database": "passdb.tdb", "version": "17.4" (null: it has no floor),
 *                             "nodes": [ "node1", ... ] (that had it last), "local_version": "15.2" (null: none),
 *                             "is_damaged": false (this node's replica) }, ... ], "missing_count": 1,
 *                 (databases that are not served; while the data gate is closed, those that are older on this node
 *                  than their floor)
 *              "given_up": [ { "database", "version", "nodes" }, ... ], "given_up_count": 0,
 *              "waiting_ms": 0 (of the oldest commit that waits for its floor),
 *              "write_error": null (or why this node cannot write the floors) }
 *
 * Each of these also has a sentence in "warnings".
 */
#include <stdarg.h>
#include <string.h>
#include "daemon/engine/store/store.h"
#include "lib/shell_word.h"
#include "status_json.h"

/* The status has to fit into one answer */
#define DATABASES_LISTED 64U
#define NODES_LISTED	 32U

struct names {
	char text[512];
};

static void warn(json *warnings, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void warn(json *warnings, const char *format, ...)
{
	char text[4096];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	json_object_array_add(warnings, json_object_new_string(text));
}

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

static struct names names_of(const struct engine *e, const struct node_set *nodes,
			     const char *between)
{
	json *list = nodes_json(e, nodes);
	struct names names = { "" };
	size_t len = 0;

	for (size_t i = 0; i < json_object_array_length(list) && len < sizeof(names.text); i++)
		len += (size_t)snprintf(names.text + len, sizeof(names.text) - len, "%s%s",
					i > 0 ? between : "",
					json_object_get_string(json_object_array_get_idx(list, i)));
	json_object_put(list);
	return names;
}

static void version_add(json *to, const char *name, const struct core_content *version)
{
	char text[32];

	snprintf(text, sizeof(text), "%" PRIu32 ".%" PRIu64, version->generation, version->seq);
	add_text(to, name, content_is_set(version) && !version->is_damaged ? text : NULL);
}

static json *held_json(const struct engine *e, const char *database, const struct core_held *held)
{
	json *to = json_object_new_object();

	add_text(to, "database", database);
	version_add(to, "version", &held->version);
	json_object_object_add(to, "nodes", nodes_json(e, &held->holders));
	return to;
}

/* ---- missing versions ---- */

static json *missing_json(const struct engine *e, const char *database,
			  const struct core_held *floor, const struct core_content *local)
{
	json *to = held_json(e, database, floor);

	version_add(to, "local_version", local);
	add_bool(to, "is_damaged", local->is_damaged);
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

	for (size_t i = 0; core_db_info(e->core, i, &info) == 0; i++)
		if (info.db_id == db_id)
			return info.content;
	return (struct core_content){ 0 };
}

static void lost_warn(struct engine *e, const struct core_db_info *info,
		      const struct core_held *floor, json *warnings)
{
	const char *damage = store_db_damage(e, info->db_id);
	struct node_set active = { 0 };
	struct core_node_status node;
	char here[512] = "";

	for (size_t i = 0; core_node_status(e->core, i, &node) == 0; i++)
		node_set_put(&active, node.pnn, node.state == CORE_NODE_ACTIVE);
	if (damage != NULL)
		snprintf(here, sizeof(here), ". The damage on this node: %s", damage);
	if (floor->holders.n > 0)
		warn(warnings,
		     "%s IS NOT SERVED: no active node has the newest version; start cotdb on %s, "
		     "or, if that is "
		     "impossible: cotdb accept-loss %s%s",
		     info->name, names_of(e, &floor->holders, " or ").text,
		     shell_word(info->name).text, here);
	else if (content_is_set(&floor->version))
		warn(warnings,
		     "%s IS NOT SERVED: the newest version is damaged or gone on all nodes (%s); "
		     "continue with an "
		     "older replica (cotdb accept-loss), or restore a backup: cotdb db restore "
		     "FILE%s",
		     info->name, names_of(e, &active, ", ").text, here);
	else
		warn(warnings,
		     "%s IS NOT SERVED: its replica is damaged on all active nodes (%s); start a "
		     "node that has a good "
		     "one, or restore a backup: cotdb db restore FILE%s",
		     info->name, names_of(e, &active, ", ").text, here);
}

/* These three return how many there are, of which the list gets the first */
static size_t lost_list(struct engine *e, json *list, json *warnings)
{
	struct core_db_info info;
	size_t n = 0;

	for (size_t i = 0; core_db_info(e->core, i, &info) == 0; i++) {
		if (!info.is_lost || n++ >= DATABASES_LISTED)
			continue;
		const struct core_held floor = floor_by_id(e, info.db_id);
		json_object_array_add(list, missing_json(e, info.name, &floor, &info.content));
		lost_warn(e, &info, &floor, warnings);
	}
	if (n > DATABASES_LISTED)
		warn(warnings, "%zu more databases are not served; to list them: cotdb health",
		     n - DATABASES_LISTED);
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
			json_object_array_add(list, missing_json(e, f->name, &f->floor, &local));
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

json *status_floors_json(struct engine *e, const struct core_status *c, json *warnings,
			 uint64_t now_ms)
{
	json *to = json_object_new_object(), *missing = json_object_new_array(),
	     *given_up = json_object_new_array();
	size_t given_up_n = given_up_list(e, given_up);
	struct core_floors_status s;

	core_floors_status(e->core, &s);
	uint64_t waiting_ms = s.waiting_since_ms != 0 ? ms_since(now_ms, s.waiting_since_ms) : 0;
	if (s.has_witness || (c->is_active && c->leader.v == e->pnn))
		add_bool(to, "has_witness", s.has_witness);
	else
		add_text(to, "has_witness", NULL);
	json_object_object_add(to, "awaited", nodes_json(e, &s.awaited));
	json_object_object_add(to, "skipped", nodes_json(e, &s.skipped));
	json_object_object_add(to, "missing", missing);
	add_number(to, "missing_count",
		   s.awaited.n > 0 ? older_list(e, missing) : lost_list(e, missing, warnings));
	json_object_object_add(to, "given_up", given_up);
	add_number(to, "given_up_count", given_up_n);
	add_number(to, "waiting_ms", waiting_ms);
	add_text(to, "write_error", s.error[0] != '\0' ? s.error : NULL);

	if (given_up_n > 0)
		warn(warnings,
		     "a loss was accepted: acknowledged changes to %zu database%s were given up; "
		     "see cotdb health",
		     given_up_n, given_up_n > 1 ? "s" : "");
	if (s.skipped.n > 0)
		warn(warnings,
		     "a loss was accepted: the cluster was started without the data of %s; see "
		     "cotdb health",
		     names_of(e, &s.skipped, ", ").text);
	if (s.error[0] != '\0')
		warn(warnings, "commits to persistent databases may wait: %s", s.error);
	if (waiting_ms >= STALLED_MS)
		warn(warnings,
		     "a commit has waited for %" PRIu64
		     " s for the leader to write the floors; check the "
		     "cluster file system and state_dir on the leader",
		     waiting_ms / 1000);
	return to;
}
