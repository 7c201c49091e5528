/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: cotdb addresses: the addresses that move with smbd, and where each one is */
#include "commands.h"

#include <stdio.h>
#include <string.h>
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/cotdb/output/status_text.h"
#include "tools/cotdb/output/table.h"
#include "tools/picture/picture.h"

#define OTHERS_MS                                                                                  \
	2000U /* for the other nodes and Pacemaker; the list is of use without their answers */

static bool is_silent(struct json_object *node)
{
	return strcmp(field_text(node, "state", "absent"), "absent") != 0 &&
	       !field_bool(node, "tells_addresses", false);
}

/* A node that does not report its addresses may hold one that no other node has */
static const char *nowhere(struct json_object *status)
{
	for (size_t i = 0; i < field_count(status, "nodes"); i++)
		if (is_silent(field_at(status, "nodes", i)))
			return "unknown";
	return "nowhere";
}

static void print_silent(struct json_object *status, FILE *out)
{
	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *node = field_at(status, "nodes", i);

		if (is_silent(node))
			print_line(out,
				   "%s does not report its addresses: its daemon has only just "
				   "started.",
				   field_text(node, "name", "?"));
	}
}

/* Prints a line for each address and node without a link */
static void print_no_link(struct json_object *status, FILE *out)
{
	for (size_t i = 0; i < field_count(status, "addresses"); i++) {
		struct json_object *a = field_at(status, "addresses", i);

		for (size_t k = 0; k < field_count(a, "no_link_on"); k++) {
			struct json_object *node = field_at(a, "no_link_on", k);

			print_line(out, "No link for %s on %s (interface %s).",
				   field_text(a, "address", "?"), field_text(node, "name", "?"),
				   field_text(node, "interface", "?"));
		}
	}
}

static void print_kept(struct json_object *status, FILE *out)
{
	FOR_EACH_IN (a, field(status, "addresses")) {
		FOR_EACH_IN (node, field(a, "kept_on"))
			print_line(out, "%s keeps %s of the connections to %s.",
				   field_text(node, "name", "?"),
				   field_text(node, "connections", "?"),
				   field_text(a, "address", "?"));
		if (field_bool(status, "keep_connections", false) && field(a, "node") != NULL &&
		    !field_bool(a, "move_keeps", false))
			print_line(out, "A move of %s would reset its connections: %s.",
				   field_text(a, "address", "?"),
				   field_text(a, "move_resets_because", "?"));
	}
}

static void print_not_serving(struct json_object *status, FILE *out)
{
	FOR_EACH_IN (node, field(status, "not_serving"))
		print_line(out, "%s takes no addresses: %s.", field_text(node, "name", "?"),
			   field_text(node, "why", "?"));
}

static void print_staying_empty(struct json_object *nodes, FILE *out)
{
	FOR_EACH_IN (node, nodes)
		print_line(out,
			   "%s stays empty until it reboots, unless no other node can take an "
			   "address. To end that: cotdb addresses allow %s",
			   field_text(node, "name", "?"), field_text(node, "name", "?"));
}

static void print_addresses(struct json_object *status, FILE *out)
{
	size_t n = field_count(status, "addresses");
	struct table t;

	if (n == 0) {
		print_line(out, "There are no service addresses: Pacemaker's configuration ties "
				"none to smbd, and service_addresses lists none.");
		return;
	}
	table_init(&t, 6);
	table_add(&t, "ADDRESS");
	table_add(&t, "RESOURCE");
	table_add(&t, "NODE");
	table_add(&t, "INTERFACE");
	table_add(&t, "CONNECTIONS");
	table_add(&t, "OTHER PORTS");
	for (size_t i = 0; i < n; i++) {
		struct json_object *a = field_at(status, "addresses", i);
		const char *other = field_text(a, "also_on.name", NULL);

		table_add(&t, field_text(a, "address", "?"));
		table_add(&t, field_text(a, "resource", "-"));
		table_addf(&t, "%s%s%s", field_text(a, "node.name", nowhere(status)),
			   other != NULL ? " and " : "", other != NULL ? other : "");
		table_add(&t, field_text(a, "interface", "-"));
		table_add(&t, field_text(a, "connections", "?"));
		table_add(&t, field_text(a, "other_connections", "unknown"));
	}
	table_print(&t, out, "");
	print_kept(status, out);
	print_no_link(status, out);
	print_not_serving(status, out);
	print_silent(status, out);
}

/* ---- whether they are spread evenly ---- */

static bool is_listed(struct json_object *list, uint64_t pnn)
{
	FOR_EACH_IN (node, list)
		if (field_number(node, "pnn", UINT64_MAX) == pnn)
			return true;
	return false;
}

/* Counts only the addresses that Pacemaker moves */
static size_t addresses_count(struct json_object *status, uint64_t pnn)
{
	size_t n = 0;

	FOR_EACH_IN (a, field(status, "addresses"))
		n += field(a, "resource") != NULL && field_number(a, "node.pnn", UINT64_MAX) == pnn;
	return n;
}

/* Whether the node could take an address from a node that has at least two more */
static bool has_too_few(struct json_object *status, struct json_object *node)
{
	uint64_t pnn = field_number(node, "pnn", UINT64_MAX);
	size_t own = addresses_count(status, pnn);

	if (strcmp(field_text(node, "state", ""), "active") != 0 || is_silent(node))
		return false;
	FOR_EACH_IN (other, field(status, "nodes")) {
		uint64_t from = field_number(other, "pnn", UINT64_MAX);

		if (addresses_count(status, from) < own + 2)
			continue;
		FOR_EACH_IN (a, field(status, "addresses"))
			if (field_number(a, "node.pnn", UINT64_MAX) == from &&
			    !is_listed(field(a, "no_link_on"), pnn))
				return true;
	}
	return false;
}

/* Only a node that is ready, runs smbd and was not emptied is meant to have addresses */
static bool is_uneven(const struct picture *picture, struct json_object *status)
{
	FOR_EACH_NODE (n, picture)
		if (n->readiness == READY && n->role != ROLE_PASSIVE &&
		    !field_bool(n->cib, "stays_empty", false) && has_too_few(status, n->seen))
			return true;
	return false;
}

/* ---- the command ---- */

static void other_connections_add(const struct picture *picture, struct json_object *status)
{
	FOR_EACH_IN (a, field(status, "addresses")) {
		const bool is_nowhere =
		    field(a, "node") == NULL && strcmp(nowhere(status), "nowhere") == 0;
		const uint64_t n = is_nowhere ? 0 : picture_other_connections(picture, a);

		if (json_object_is_type(a, json_type_object))
			add_count(a, "other_connections", n);
	}
}

/* The nodes that stay empty, for the caller to put; NULL: Pacemaker has not answered */
static struct json_object *staying_empty_list(const struct picture *picture)
{
	struct json_object *nodes;

	if (field(picture->facts, "pacemaker") == NULL)
		return NULL;
	nodes = json_object_new_array();
	FOR_EACH_NODE (n, picture) {
		struct json_object *node;

		if (!field_bool(n->cib, "stays_empty", false))
			continue;
		json_object_array_add(nodes, node = json_object_new_object());
		add_number(node, "pnn", n->pnn);
		add_text(node, "name", n->name);
	}
	return nodes;
}

int command_addresses(struct tool *t)
{
	struct json_object *status = NULL, *staying_empty;
	struct picture picture;
	struct tool brief = *t;
	int code;

	if (t->operands.n > 0)
		return command_operate(t);
	if ((code = tool_allow_only(t, 0, "without add, remove, balance, empty or allow")) != 0 ||
	    (code = ask_status_or_fail(t, &status)) != 0)
		return code;
	if (tool_left_ms(t) > OTHERS_MS)
		brief.deadline_ms = monotonic_ms() + OTHERS_MS;
	picture_make(&picture, picture_gather(&brief, true));
	staying_empty = staying_empty_list(&picture);
	other_connections_add(&picture, status);
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "addresses",
				       json_object_get(field(status, "addresses")));
		json_object_object_add(answer, "staying_empty", json_object_get(staying_empty));
		code = tool_print_json(t, answer, TOOL_EXIT_OK);
	} else {
		print_addresses(status, stdout);
		print_staying_empty(staying_empty, stdout);
		if (is_uneven(&picture, status))
			puts("The addresses are spread unevenly. To move as few as possible: "
			     "cotdb addresses balance");
		code = fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
	}
	json_object_put(staying_empty);
	picture_end(&picture);
	json_object_put(status);
	return code;
}
