/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: cotdb addresses: the addresses that move with smbd, and where each one is */
#include "commands.h"

#include <stdio.h>
#include <string.h>
#include "tools/cotdb/ask.h"
#include "tools/common/clean.h"
#include "lib/status/field.h"
#include "tools/cotdb/output/status_text.h"
#include "tools/cotdb/output/table.h"

static bool is_silent(struct json_object *node)
{
	return strcmp(field_text(node, "state", "absent"), "absent") != 0 &&
	       !field_bool(node, "tells_addresses", false);
}

/* A node that does not say what it has may have an address that nobody else has */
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
				   "started, or is release 0.1.",
				   field_text(node, "name", "?"));
	}
}

/* A line for each address and node: there is none while all is well */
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

static void print_not_serving(struct json_object *status, FILE *out)
{
	FOR_EACH_IN (node, field(status, "not_serving"))
		print_line(out, "%s takes no addresses: %s.", field_text(node, "name", "?"),
			   field_text(node, "why", "?"));
}

static void print_addresses(struct json_object *status, FILE *out, const char *indent)
{
	size_t n = field_count(status, "addresses");
	struct table t;

	if (n == 0) {
		print_line(out, "There are no public addresses: Pacemaker's configuration ties "
				"none to smbd, and service_addresses lists none.");
		return;
	}
	table_init(&t, 5);
	table_add(&t, "ADDRESS");
	table_add(&t, "RESOURCE");
	table_add(&t, "NODE");
	table_add(&t, "INTERFACE");
	table_add(&t, "CONNECTIONS");
	for (size_t i = 0; i < n; i++) {
		struct json_object *a = field_at(status, "addresses", i);
		const char *other = field_text(a, "also_on.name", NULL);

		table_add(&t, field_text(a, "address", "?"));
		table_add(&t, field_text(a, "resource", "-"));
		table_addf(&t, "%s%s%s", field_text(a, "node.name", nowhere(status)),
			   other != NULL ? " and " : "", other != NULL ? other : "");
		table_add(&t, field_text(a, "interface", "-"));
		table_add(&t, field_text(a, "connections", "?"));
	}
	table_print(&t, out, indent);
	print_no_link(status, out);
	print_not_serving(status, out);
	print_silent(status, out);
}

int command_addresses(struct tool *t)
{
	return command_part(t, "addresses", print_addresses);
}
