/* SPDX-License-Identifier: GPL-3.0-or-later */
/* daemons.c: findings from the running daemons: the settings that they could not make, their options, and the databases
 * that their smbds have attached (check.h) */
#include "config.h"
#include "check.h"

#include "lib/status/field.h"
#include "lib/cotdb.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "keeping.h"
#include "smbd.h"

#define ASK_MS 5000

static void secondaries_check(struct json_object *status, struct cib_findings *f)
{
	for (size_t i = 0; i < field_count(status, "addresses"); i++) {
		const char *error =
		    field_text(field_at(status, "addresses", i), "promote_error", NULL);

		if (error == NULL)
			continue;
		cib_findings_add(f, CIB_RULE_SECONDARIES,
				 (uint32_t)field_number(status, "node.nodeid", 0), "on %s: %s",
				 field_text(status, "node.name", "?"), error);
		return;
	}
}

/* Adds this node's status, followed by that of each other node that answers */
static void statuses_ask(struct cotdb *h, struct json_object *statuses)
{
	struct json_object *own, *other;

	if (status_ask(h, cotdb_pnn(h), &own) != 0)
		return;
	json_object_array_add(statuses, own);
	for (size_t i = 0; i < field_count(own, "nodes"); i++) {
		struct json_object *node = field_at(own, "nodes", i);

		if (field_bool(node, "is_connected", false) &&
		    !field_bool(node, "is_self", false) &&
		    status_ask(h, (uint32_t)field_number(node, "pnn", 0), &other) == 0)
			json_object_array_add(statuses, other);
	}
}

struct json_object *check_daemons(const struct cib *cib, struct cib_findings *f)
{
	struct json_object *statuses;
	struct cotdb *h = NULL;
	struct options o;

	check_paths(cib, &o);
	if (cotdb_connect(&h, o.text[OPTION_socket], ASK_MS) != 0)
		return NULL;
	statuses = json_object_new_array();
	statuses_ask(h, statuses);
	cotdb_close(h);
	FOR_EACH_IN (status, statuses)
		secondaries_check(status, f);
	check_forwarding(cib, statuses, f);
	check_in_force(cib, statuses, f);
	check_databases_agree(cib, statuses, f);
	return statuses;
}

struct json_object *check_serving(const struct cib *cib, struct json_object *statuses)
{
	struct json_object *list = json_object_new_array(), *one;
	struct cotdb *h = NULL;
	struct options o;

	check_paths(cib, &o);
	if (list_at(statuses, 0) == NULL || cotdb_connect(&h, o.text[OPTION_socket], ASK_MS) != 0)
		return list;
	FOR_EACH_IN (status, statuses) {
		struct cotdb_control c = { .pnn = (uint32_t)field_number(status, "node.pnn", 0),
					   .opcode = COTDB_CONTROL_SERVING };
		struct cotdb_reply r;

		if (cotdb_control(h, &c, &r) == 0 && r.status == 0 &&
		    status_parse(r.data, r.len_bytes, &one) == 0)
			json_object_array_add(list, one);
	}
	cotdb_close(h);
	return list;
}
