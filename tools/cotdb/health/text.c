/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * text.c: the report for people, and for Nagios and its kin. These show the first line, and take what follows its '|'
 * for performance data: label=value;warning;critical;minimum;maximum. So that line has no text from outside.
 */
#include "config.h"
#include "judge.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include "lib/smbd/claim.h"
#include "tools/common/answer_text.h"
#include "tools/common/clean.h"
#include "tools/common/help.h"
#include "tools/cotdb/output/status_text.h"
#include "tools/cotdb/output/table.h"

#define NAMES_IN_HEADLINE 4U

static void status_print(const char *status, FILE *out)
{
	fputs(colour(out, strcmp(status, "ok") == 0	    ? COLOUR_GOOD
			  : strcmp(status, "critical") == 0 ? COLOUR_BAD
							    : COLOUR_WARNING),
	      out);
	for (; *status != '\0'; status++)
		fputc(toupper((unsigned char)*status), out);
	fputs(colour(out, COLOUR_NONE), out);
}

/* "2 nodes online, 1 fenced" */
static void states_print(json *report, FILE *out)
{
	bool is_first = true;

	for (size_t i = 0; i < NODE_STATES; i++) {
		size_t n = 0;

		FOR_EACH_IN (node, field(report, "nodes"))
			n += field_is(node, "state", node_state_names[i]);
		if (n > 0 && is_first)
			fprintf(out, "%zu node%s %s", n, n > 1 ? "s" : "", node_state_names[i]);
		else if (n > 0)
			fprintf(out, ", %zu %s", n, node_state_names[i]);
		is_first &= n == 0;
	}
	if (is_first)
		fputs("nothing is known about the cluster", out);
	else if (field_count(report, "unknown") > 0)
		fputs("; not all is known", out);
	else if (field_count(report, "not_tested") > 0)
		fputs("; not everything can be tested", out);
}

static void verdict_print(json *report, FILE *out)
{
	const char *last = "";
	size_t names = 0;

	status_print(field_text(report, "status", "unknown"), out);
	fputs(": ", out);
	FOR_EACH_IN (problem, field(report, "problems")) {
		if (field_is(problem, "name", last))
			continue;
		last = field_text(problem, "name", "?");
		if (names <= NAMES_IN_HEADLINE)
			fprintf(out, "%s%s", names > 0 ? ", " : "",
				names < NAMES_IN_HEADLINE ? last : "...");
		names++;
	}
	fputs(names > 0 ? "; " : "", out);
	states_print(report, out);
}

static void performance_print(json *report, FILE *out)
{
	uint64_t serving = field_number(report, "nodes_serving", 0);
	uint64_t expected = field_number(report, "nodes_expected", 0);
	size_t critical = 0;

	FOR_EACH_IN (problem, field(report, "problems"))
		critical += field_is(problem, "severity", "critical");
	fprintf(out, " | critical=%zu warning=%zu", critical,
		field_count(report, "problems") - critical);
	if (expected > 0)
		fprintf(out, " serving=%" PRIu64 ";;;0;%" PRIu64 " connections=%" PRIu64, serving,
			expected, field_number(report, "smb_connections", 0));
	fputc('\n', out);
}

static void problem_print(json *problem, FILE *out)
{
	const char *command = field_text(problem, "command", NULL);
	char *where = answer_text_where(problem), duration[32];

	fputc('\n', out);
	status_print(field_text(problem, "severity", "?"), out);
	fprintf(out, " %s%s%s: %s\n", colour(out, COLOUR_BOLD), field_text(problem, "name", "?"),
		colour(out, COLOUR_NONE), field_text(problem, "summary", ""));
	if (where[0] != '\0')
		print_line(out, "    Where:    %s", where);
	if (field(problem, "users") != NULL)
		print_line(out, "    Users:    %s", field_text(problem, "users", ""));
	status_text_duration(field_number(problem, "for_ms", 0), duration, sizeof(duration));
	if (field(problem, "since") != NULL)
		print_line(out, "    Since:    %s, %s ago", field_text(problem, "since", ""),
			   duration);
	print_line(out, "    Affects:  %s", field_text(problem, "affected", ""));
	print_line(out, "    Fix:      %s%s", field_text(problem, "advice", ""),
		   command != NULL ? ":" : "");
	if (command != NULL)
		print_line(out, "                  %s", command);
	free(where);
}

static void heading_add(struct table *t, const char *const *titles, size_t n)
{
	table_init(t, n);
	for (size_t i = 0; i < n; i++) {
		table_add(t, titles[i]);
		table_colour(t, COLOUR_BOLD);
	}
}

static void service_add(struct table *t, json *node, const char *program)
{
	table_add(t, field_is(node, program, "unused") ? "-" : field_text(node, program, "?"));
	if (field_is(node, program, "suspended"))
		table_colour(t, COLOUR_BAD);
}

static void nodes_print(json *report, FILE *out)
{
	static const char *const titles[] = { "NODE", "STATE",	  "COTDB",	 "SAMBA",
					      "SMBD", "WINBINDD", "CONNECTIONS", "ADDRESSES" };
	struct table t;

	heading_add(&t, titles, sizeof(titles) / sizeof(titles[0]));
	FOR_EACH_IN (node, field(report, "nodes")) {
		char *addresses = answer_text_list(field(node, "addresses"), ", ");
		const char *samba = field_text(node, "samba_version", "-");
		bool is_bad = field_is(node, "state", "lost") ||
			      field_is(node, "state", "blocked") ||
			      field_is(node, "state", "unresponsive");

		table_add(&t, field_text(node, "name", "?"));
		table_add(&t, field_text(node, "state", "?"));
		table_colour(&t, field_is(node, "state", "online")  ? COLOUR_GOOD
				 : field_is(node, "state", "voter") ? COLOUR_NONE
				 : is_bad			    ? COLOUR_BAD
								    : COLOUR_WARNING);
		table_add(&t, field_text(node, "version", "-"));
		table_add(&t, samba[0] != '-' ? smbd_claim_brief(samba) : samba);
		service_add(&t, node, "smbd");
		service_add(&t, node, "winbindd");
		if (field_number(node, "kept_connections", 0) > 0)
			table_addf(&t, "%s (%s kept)", field_text(node, "smb_connections", "?"),
				   field_text(node, "kept_connections", "?"));
		else
			table_add(&t, field_text(node, "smb_connections", "?"));
		table_add(&t, addresses[0] != '\0' ? addresses : "-");
		free(addresses);
	}
	fputc('\n', out);
	table_print(&t, out, "");
}

static void size_add(struct table *t, json *bytes)
{
	static const char *const units[] = { "KiB", "MiB", "GiB" };
	double size = (double)json_object_get_uint64(bytes) / 1024;
	size_t unit = 0;

	for (; size >= 1000 && unit < 2; unit++)
		size /= 1024;
	if (bytes != NULL)
		table_addf(t, "%.*f %s", unit > 0, size, units[unit]);
	else
		table_add(t, "?");
}

static void databases_print(json *report, FILE *out)
{
	static const char *const titles[] = { "DATABASE", "TYPE", "STATE", "RECORDS HERE", "SIZE" };
	struct table t;

	heading_add(&t, titles, sizeof(titles) / sizeof(titles[0]));
	FOR_EACH_IN (database, field(report, "databases")) {
		table_add(&t, field_text(database, "name", "?"));
		table_add(&t, field_text(database, "type", "?"));
		table_add(&t, field_text(database, "state", "?"));
		table_colour(&t, !field_bool(database, "is_served", false) ? COLOUR_BAD
				 : field_is(database, "state", "ok")	   ? COLOUR_GOOD
									   : COLOUR_WARNING);
		table_add(&t, field_text(database, "records", "?"));
		size_add(&t, field(database, "size_bytes"));
	}
	fputc('\n', out);
	table_print(&t, out, "");
}

void health_text(json *report, FILE *out)
{
	verdict_print(report, out);
	performance_print(report, out);
	FOR_EACH_IN (problem, field(report, "problems"))
		problem_print(problem, out);
	if (field_count(report, "problems") > 0) {
		fputc('\n', out);
		help_hint_print(out, field_text(field_at(report, "problems", 0), "name", "NAME"));
	}
	if (field_count(report, "unknown") + field_count(report, "not_tested") +
		field_count(report, "notes") >
	    0)
		fputc('\n', out);
	FOR_EACH_IN (note, field(report, "notes"))
		print_line(out, "Note: %s", json_object_get_string(note));
	FOR_EACH_IN (unknown, field(report, "unknown"))
		print_line(out, "Not known: %s", json_object_get_string(unknown));
	FOR_EACH_IN (share, field(report, "not_tested"))
		print_line(out, "Not tested: %s; cotdb verify tests as a client",
			   json_object_get_string(share));
	if (field_count(report, "nodes") > 0)
		nodes_print(report, out);
	/* On a small screen this long table would push the problems out of sight */
	if (field_count(report, "databases") > 0 && field_count(report, "problems") == 0)
		databases_print(report, out);
	fputc('\n', out); /* the first line may have scrolled away */
	verdict_print(report, out);
	fputc('\n', out);
}
