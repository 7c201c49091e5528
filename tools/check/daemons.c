/* SPDX-License-Identifier: GPL-3.0-or-later */
/* daemons.c: what the daemons that run have to say: persistent databases that an admin has to decide about,
 * what they could not set, their options, and what their smbds have attached (check.h) */
#include "config.h"
#include "check.h"

#include <string.h>
#include "lib/status/field.h"
#include "lib/cotdb.h"
#include "lib/shell_word.h"
#include "lib/status/ask.h"
#include "smbd.h"

#define ASK_MS 5000

static void databases_look(struct json_object *status, struct cib_findings *f)
{
	for (size_t i = 0; i < field_count(status, "databases"); i++) {
		struct json_object *db = field_at(status, "databases", i);
		const char *state = field_text(db, "state", "ok");

		if (strcmp(state, "damaged") == 0 || strcmp(state, "lost") == 0)
			cib_findings_add(f, CIB_RULE_DATABASE_LOST, 0, "%s",
					 field_text(db, "name", "?"));
	}
}

static void copies_look(struct json_object *status, struct cib_findings *f)
{
	for (size_t i = 0; i < field_count(status, "copies"); i++) {
		struct json_object *copy = field_at(status, "copies", i);

		if (!field_bool(copy, "is_acknowledged", false))
			cib_findings_add(f, CIB_RULE_DATABASE_COPY,
					 (uint32_t)field_number(status, "node.nodeid", 0),
					 "%s has %s", field_text(status, "node.name", "?"),
					 shell_word(field_text(copy, "file", "?")).text);
	}
}

static void secondaries_look(struct json_object *status, struct cib_findings *f)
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

/* Adds the status of this node, and behind it that of each other one that answers */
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

void check_daemons(const struct cib *cib, struct cib_findings *f)
{
	struct json_object *statuses;
	struct cotdb *h = NULL;
	struct options o;

	check_paths(cib, &o);
	if (cotdb_connect(&h, o.text[OPTION_socket], ASK_MS) != 0)
		return;
	statuses = json_object_new_array();
	statuses_ask(h, statuses);
	cotdb_close(h);
	databases_look(json_object_array_get_idx(statuses, 0), f);
	for (size_t i = 0; i < json_object_array_length(statuses); i++) {
		copies_look(json_object_array_get_idx(statuses, i), f);
		secondaries_look(json_object_array_get_idx(statuses, i), f);
	}
	check_in_force(cib, statuses, f);
	check_databases_agree(statuses, f);
	json_object_put(statuses);
}
