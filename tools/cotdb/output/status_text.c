/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status_text.c: the engine's status as text. First the one line that answers "is it well, and if
 * not, what does it wait for"; then what an admin has to know although it works; then the details
 * from the cluster down to this node.
 */
#include "status_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "tools/common/help.h"
#include "tools/common/text_list.h"
#include "lib/status/field.h"
#include "lib/shell_word.h"
#include "table.h"

#define STATUS_FORMAT 1
#define DURATION_SIZE 32

void status_text_duration(uint64_t ms, char *text, size_t size)
{
	static const struct {
		uint64_t ms;
		const char *name;
	} unit[] = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "min" }, { 1000, "s" } };

	for (size_t i = 0; i < 4; i++) {
		uint64_t whole = ms / unit[i].ms;

		if (whole == 0)
			continue;
		if (i == 3 || ms % unit[i].ms / unit[i + 1].ms == 0)
			(void)snprintf(text, size, "%" PRIu64 " %s", whole, unit[i].name);
		else
			(void)snprintf(text, size, "%" PRIu64 " %s %" PRIu64 " %s", whole,
				       unit[i].name, ms % unit[i].ms / unit[i + 1].ms,
				       unit[i + 1].name);
		return;
	}
	(void)snprintf(text, size, "%" PRIu64 " ms", ms);
}

/* "sentence: text (reason)" of a gate, a node or the whole */
static void reason_text(struct json_object *of, char *text, size_t size)
{
	const char *detail = field_text(of, "text", "");

	(void)snprintf(text, size, "%s%s%s (%s)", field_text(of, "sentence", "no reason is known"),
		       *detail != '\0' ? ": " : "", detail, field_text(of, "reason", "unknown"));
}

/* "1,204" */
static void print_count(FILE *out, uint64_t n)
{
	uint64_t unit = 1;

	while (n / unit >= 1000)
		unit *= 1000;
	fprintf(out, "%" PRIu64, n / unit);
	while ((unit /= 1000) > 0)
		fprintf(out, ",%03" PRIu64, n / unit % 1000);
}

static const char *doubt_node(struct json_object *status)
{
	return field_text(status, "doubt.node", field_text(status, "doubt.pnn", "?"));
}

char *status_text_doubt(struct json_object *status)
{
	uint64_t records = field_number(status, "doubt.records", UINT64_MAX);
	char *text = NULL;
	size_t len;
	FILE *out;

	if (field(status, "doubt") == NULL)
		return NULL;
	out = text_stream_open(&text, &len);
	print_clean(out, doubt_node(status));
	fputs(" is lost and not fenced yet: ", out);
	if (records == UINT64_MAX) {
		fputs("its records wait for it", out);
	} else {
		print_count(out, records);
		fprintf(out, " %s for it at most", records == 1 ? "record waits" : "records wait");
	}
	fputs(", as do changes to persistent databases; all other records are served", out);
	text_stream_close(out);
	return text;
}

/* It has if fencing is ruled out, or if Pacemaker does not know the lost node */
static bool headline_has_advice(struct json_object *status)
{
	for (size_t i = 0; i < field_count(status, "nodes"); i++)
		if (field(field_at(status, "nodes", i), "fencing_veto") != NULL)
			return true;
	return strstr(field_text(status, "text", ""), "confirm-off") != NULL;
}

static void print_doubt_advice(struct json_object *status, FILE *out)
{
	if (headline_has_advice(status))
		return;
	fprintf(out,
		"If this lasts, bring it back or repair its fencing; or, only if you are sure that "
		"it is powered off: %s ",
		field(status, "doubt.node") != NULL ? "stonith_admin --confirm"
						    : "cotdb confirm-off");
	print_clean(out, shell_word(doubt_node(status)).text);
	fputc('\n', out);
}

/* Who waits for a fencing, and what to do */
static void print_fencing(struct json_object *status, FILE *out)
{
	const char *reason = field_text(status, "reason", "");
	char *doubt = status_text_doubt(status);

	if (doubt != NULL) {
		fprintf(out, "%s.\n", doubt);
		print_doubt_advice(status, out);
	} else if (strcmp(reason, "fencing-pending") == 0 ||
		   strcmp(reason, "fencing-failed") == 0) {
		fputs("Clients wait for the fencing, also for new sessions and unrelated files.\n",
		      out);
	}
	free(doubt);
}

static void print_headline(struct json_object *status, FILE *out)
{
	char duration[DURATION_SIZE], reason[1024];

	print_clean(out, field_text(status, "node.name", "this node"));
	fputs(" (pnn ", out);
	print_clean(out, field_text(status, "node.pnn", "?"));
	fputs(") is ", out);
	if (field_bool(status, "is_active", false)) {
		status_text_duration(field_number(status, "active_ms", 0), duration,
				     sizeof(duration));
		fprintf(out, "active for %s", duration);
		if (field_bool(status, "is_recovering", false))
			fputs(", recovery in progress", out);
	} else {
		status_text_duration(field_number(status, "waiting_ms", 0), duration,
				     sizeof(duration));
		fprintf(out,
			"%s ACTIVE for %s: ", field(status, "doubt") != NULL ? "PARTLY" : "NOT",
			duration);
		reason_text(status, reason, sizeof(reason));
		print_clean(out, reason);
	}
	if (field_bool(status, "is_frozen", false))
		fputs("; its databases are FROZEN", out);
	if (field_bool(status, "is_stopping", false))
		fputs("; it is stopping", out);
	fputs(".\n", out);
}

/* Both the engine and the supervisor tell it */
static void print_unfenced(struct json_object *status, FILE *out)
{
	if (field_bool(status, "allow_unfenced", false))
		fputs("WARNING: ALLOW_UNFENCED IS SET: a lost node is assumed to be dead without "
		      "fencing; records may be lost or duplicated\n",
		      out);
}

static void print_warnings(struct json_object *status, FILE *out)
{
	if (field_number(status, "format", 0) != STATUS_FORMAT)
		fputs("WARNING: the daemon and this command are different versions; parts of the "
		      "status may be missing or wrong\n",
		      out);
	print_unfenced(status, out);
	for (size_t i = 0; i < field_count(status, "warnings"); i++) {
		struct json_object *warning = field_at(status, "warnings", i);

		if (!json_object_is_type(warning, json_type_string) ||
		    strncmp(json_object_get_string(warning), "allow_unfenced", 14) == 0)
			continue; /* said above, louder */
		fputs("WARNING: ", out);
		print_clean(out, json_object_get_string(warning));
		fputc('\n', out);
	}
}

static void print_lock(struct json_object *status, struct table *t)
{
	char duration[DURATION_SIZE];
	const char *path = field_text(status, "recovery_lock.path", NULL);
	uint64_t waiting_ms = field_number(status, "recovery_lock.waiting_ms", 0);

	table_add(t, "Recovery lock");
	if (path == NULL) {
		table_add(t, "none is configured");
		return;
	}
	status_text_duration(waiting_ms, duration, sizeof(duration));
	table_addf(t, "%s, %s%s%s%s", path,
		   field_bool(status, "recovery_lock.is_held_here", false)
		       ? "held by this node"
		       : "not held by this node",
		   waiting_ms > 1000 ? "; THE FILESYSTEM HAS NOT ANSWERED FOR " : "",
		   waiting_ms > 1000 ? duration : "",
		   field_bool(status, "recovery_lock.is_alive", false)
		       ? ""
		       : "; its helper process is not running");
}

static void print_pacemaker(struct json_object *status, struct table *t)
{
	const char *text = field_text(status, "pacemaker.text", "");

	table_add(t, "Pacemaker");
	table_addf(t, "%s%s%s",
		   !field_bool(status, "pacemaker.is_alive", false) ? "the helper is not running"
		   : field_bool(status, "pacemaker.is_connected", false) ? "connected"
									 : "not connected",
		   *text != '\0' ? ": " : "", text);
}

static void print_draining(struct json_object *status, struct table *t)
{
	const char *state = field_text(status, "draining.state", "off");

	if (strcmp(state, "off") == 0)
		return;
	table_add(t, "Draining");
	table_addf(t, "%s: %s records handed over, %s left", state,
		   field_text(status, "draining.given", "?"),
		   field_number(status, "draining.passes", 0) == 0
		       ? "an unknown number"
		       : field_text(status, "draining.left", "?"));
}

static bool node_has_cpg(struct json_object *node)
{
	return strcmp(field_text(node, "transport", ""), "cpg") == 0;
}

/* Which connections between nodes are encrypted. The field encrypt is true only if all are. */
static const char *encrypted_text(struct json_object *status)
{
	bool has_cpg = false;

	if (field_bool(status, "encrypt", false))
		return "encrypted";
	for (size_t i = 0; i < field_count(status, "nodes"); i++)
		has_cpg |= node_has_cpg(field_at(status, "nodes", i));
	if (!has_cpg)
		return "not encrypted (unless the other node encrypts)";
	return field_bool(status, "corosync.is_encrypted", false)
		   ? "encrypted over cpg, not over TCP (unless the other node encrypts)"
		   : "not encrypted over cpg, because corosync does not encrypt";
}

static void print_floors(struct json_object *status, struct table *t)
{
	if (field(status, "floors") == NULL || !field_bool(status, "was_active", false))
		return;
	table_add(t, "Data witness");
	table_add(t, field(status, "floors.has_witness") == NULL ? "see cotdb status on the leader"
		     : field_bool(status, "floors.has_witness", false) ? "the recovery lock's file"
		     : field_count(status, "floors.unwitnessed") > 0
			 ? "out of date: see cotdb health"
			 : "none that is current: a cold start may wait for other nodes");
}

static void print_summary(struct json_object *status, FILE *out)
{
	struct table t;
	bool is_quorate = field_bool(status, "corosync.is_quorate", false);
	bool is_encrypted = field_bool(status, "corosync.is_encrypted", false);

	table_init(&t, 2);
	table_add(&t, "Generation");
	table_addf(&t, "%s, view %s", field_text(status, "generation", "?"),
		   field_text(status, "view", "?"));
	table_add(&t, "Leader");
	if (field(status, "leader") == NULL)
		table_add(&t, "none is known");
	else
		table_addf(&t, "%s (pnn %s)", field_text(status, "leader.name", "?"),
			   field_text(status, "leader.pnn", "?"));
	table_add(&t, "Corosync");
	table_addf(&t, "%s%s, encryption %s", is_quorate ? "quorate" : "NO QUORUM",
		   field_bool(status, "corosync.has_two_node", false) ? ", two_node" : "",
		   is_encrypted ? "on" : "OFF");
	if (field(status, "encrypt") != NULL) {
		table_add(&t, "Connections");
		table_add(&t, encrypted_text(status));
	}
	if (field(status, "realtime") != NULL) {
		table_add(&t, "Priority");
		table_add(&t, field_text(status, "realtime.text", "?"));
	}
	print_lock(status, &t);
	print_floors(status, &t);
	print_pacemaker(status, &t);
	table_add(&t, "Clients");
	if (field_number(status, "waiting.calls", 0) == 0)
		table_addf(&t, "%s connected, 0 calls waiting",
			   field_text(status, "clients.count", "?"));
	else
		table_addf(
		    &t, "%s connected, %s calls waiting, the oldest for %llu.%llu s%s%s",
		    field_text(status, "clients.count", "?"),
		    field_text(status, "waiting.calls", "?"),
		    (unsigned long long)field_number(status, "waiting.waited_ms", 0) / 1000,
		    (unsigned long long)field_number(status, "waiting.waited_ms", 0) / 100 % 10,
		    field_bool(status, "is_active", true) ? "" : ": ",
		    field_bool(status, "is_active", true) ? ""
							  : field_text(status, "sentence", "?"));
	table_add(&t, "Records");
	table_addf(&t, "%s received, %s sent, %s created, %s taken over from departed nodes%s",
		   field_text(status, "records.handoffs_in", "?"),
		   field_text(status, "records.handoffs_out", "?"),
		   field_text(status, "records.created", "?"),
		   field_text(status, "records.adopted", "?"),
		   field_number(status, "records.orphans", 0) > 0 ? ", more pending" : "");
	print_draining(status, &t);
	table_add(&t, "Vacuuming");
	table_addf(&t, "%s records deleted as lmaster, %s pending, %s cached",
		   field_text(status, "vacuuming.deleted", "?"),
		   field_text(status, "vacuuming.waiting", "?"),
		   field_text(status, "vacuuming.cached", "0"));
	if (field_number(status, "traverses.incomplete", 0) > 0) {
		table_add(&t, "Traverses");
		table_addf(&t, "%s of %s were incomplete: see the log",
			   field_text(status, "traverses.incomplete", "?"),
			   field_text(status, "traverses.begun", "?"));
	}
	table_add(&t, "Engine");
	table_addf(&t, "pid %s, version %s", field_text(status, "node.pid", "?"),
		   field_text(status, "version", "?"));
	table_print(&t, out, "");
}

static void print_gates(struct json_object *status, FILE *out)
{
	struct table t;

	table_init(&t, 4);
	table_add(&t, "GATE");
	table_add(&t, "STATE");
	table_add(&t, "WAITS");
	table_add(&t, "REASON");
	for (size_t i = 0; i < field_count(status, "gates"); i++) {
		struct json_object *gate = field_at(status, "gates", i);
		bool is_open = field_bool(gate, "is_open", false);
		char duration[DURATION_SIZE] = "", reason[1024] = "";

		if (!is_open) {
			status_text_duration(field_number(gate, "waiting_ms", 0), duration,
					     sizeof(duration));
			reason_text(gate, reason, sizeof(reason));
			if (strcmp(field_text(gate, "reason", ""), "none") == 0)
				(void)snprintf(reason, sizeof(reason),
					       "waiting for an earlier gate");
		}
		table_add(&t, field_text(gate, "name", "?"));
		table_add(&t, is_open ? "open" : "CLOSED");
		table_add(&t, duration);
		table_add(&t, reason);
	}
	table_print(&t, out, "");
}

void status_text_waits(struct json_object *status, const char *node, FILE *out)
{
	size_t n = field_count(status, "waiting.list");
	uint64_t more = field_number(status, "waiting.more", 0);
	char duration[DURATION_SIZE];

	if (n == 0)
		return;
	fputc('\n', out);
	print_line(out, "WAITS%s%s", node != NULL ? " on " : "", node != NULL ? node : "");
	for (size_t i = 0; i < n; i++) {
		struct json_object *wait = field_at(status, "waiting.list", i);
		const char *cure = field_text(wait, "cure", "");

		status_text_duration(field_number(wait, "waited_ms", 0), duration,
				     sizeof(duration));
		fprintf(out, "for %s: ", duration);
		print_clean(out, field_text(wait, "sentence", "?"));
		fputs(*cure != '\0' ? "\n    " : "\n", out);
		if (*cure != '\0') {
			print_clean(out, cure);
			fputc('\n', out);
		}
	}
	if (more > 0)
		fprintf(out, "and %" PRIu64 " more\n", more);
}

/* Why commands of ctdb were refused, which ctdb does not print, and why clients were disconnected */
static void print_refused(struct json_object *status, FILE *out)
{
	size_t n = field_count(status, "refused");
	char duration[DURATION_SIZE];

	if (n > 0)
		fputs("\nREFUSED\n", out);
	for (size_t i = 0; i < n; i++) {
		struct json_object *one = field_at(status, "refused", i);
		const char *command = field_text(one, "command", NULL);
		uint64_t pid = field_number(one, "pid", 0);

		status_text_duration(field_number(one, "ago_ms", 0), duration, sizeof(duration));
		fprintf(out, "%s ago: ", duration);
		if (field_text(one, "disconnected", NULL) != NULL) {
			fputs("disconnected ", out);
		} else {
			fputs(command ? "ctdb " : "control ", out);
			print_clean(out, command ? command : field_text(one, "control", "?"));
			fputs(" from ", out);
		}
		print_clean(out, field_text(one, "program", pid ? "a process" : "another node"));
		if (pid)
			fprintf(out, " (pid %" PRIu64 ")", pid);
		fputs(": ", out);
		print_clean(out, field_text(one, "text", "?"));
		fputc('\n', out);
	}
}

/* What `cotdb confirm-off` takes for this node alone: its name, unless that could be misread */
static struct shell_word node_operand(struct json_object *status, struct json_object *node)
{
	const char *name = field_text(node, "name", "");
	struct shell_word word = shell_word(name);
	size_t called_so = 0;

	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *one = field_at(status, "nodes", i);

		called_so += strcmp(field_text(one, "name", ""), name) == 0 ||
			     strcmp(field_text(one, "pnn", ""), name) == 0;
	}
	if (called_so == 1 && name[0] != '\0' && name[0] != '-' && strlen(word.text) < 300)
		return word;
	return shell_word(field_text(node, "pnn", "?"));
}

void status_text_nodes(struct json_object *status, FILE *out, const char *indent)
{
	struct table t;

	table_init(&t, 7);
	table_add(&t, "NODE");
	table_add(&t, "PNN");
	table_add(&t, "NODEID");
	table_add(&t, "ADDRESS");
	table_add(&t, "STATE");
	table_add(&t, "LINK");
	table_add(&t, "REMARKS");
	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *node = field_at(status, "nodes", i);
		const char *reason = field_text(node, "reason", "none");
		bool is_self = field_bool(node, "is_self", false);
		bool is_pending = field_bool(node, "is_fencing_pending", false);
		bool is_draining = field_bool(node, "is_draining", false);
		bool has_reason = strcmp(reason, "none") != 0;
		char pending[512] = "";

		if (is_pending && strcmp(field_text(node, "state", ""), "absent") == 0)
			snprintf(pending, sizeof(pending),
				 "waiting for fencing; if it is off and cannot be fenced: cotdb "
				 "confirm-off %.300s",
				 node_operand(status, node).text);
		else if (is_pending)
			snprintf(pending, sizeof(pending),
				 "waiting for fencing of its previous run");

		table_add(&t, field_text(node, "name", "?"));
		table_add(&t, field_text(node, "pnn", "?"));
		table_add(&t, field_text(node, "nodeid", "?"));
		table_add(&t, field_text(node, "address", "?"));
		table_add(&t, field_text(node, "state", "?"));
		table_add(&t, is_self					 ? "self"
			      : !field_bool(node, "is_connected", false) ? "-"
			      : node_has_cpg(node)			 ? "up, cpg"
									 : "up");
		table_addf(&t, "%s%s%s%s%s", is_draining ? "draining" : "",
			   is_draining && (is_pending || has_reason) ? "; " : "", pending,
			   is_pending && has_reason ? "; " : "",
			   has_reason ? field_text(node, "sentence", reason) : "");
	}
	table_print(&t, out, indent);
}

void status_text_databases(struct json_object *status, FILE *out, const char *indent)
{
	size_t told = field_count(status, "databases");
	uint64_t all = field_number(status, "databases_count", told);
	struct table t;

	table_init(&t, 4);
	table_add(&t, "ID");
	table_add(&t, "TYPE");
	table_add(&t, "NAME");
	table_add(&t, "FILE");
	for (size_t i = 0; i < told; i++) {
		struct json_object *db = field_at(status, "databases", i);

		table_add(&t, field_text(db, "db_id", "?"));
		table_add(&t, field_text(db, "type", "?"));
		table_add(&t, field_text(db, "name", "?"));
		table_add(&t, field_text(db, "path", "not open yet"));
	}
	table_print(&t, out, indent);
	if (all > told)
		fprintf(out, "%sand %" PRIu64 " more, which do not fit into the engine's answer\n",
			indent, all - told);
}

/* Of the engine's status or the supervisor's */
static void print_hint(struct json_object *status, FILE *out)
{
	const char *reason = field_text(status, "reason", "none");

	if (strcmp(reason, "none") == 0)
		return;
	fputc('\n', out);
	help_hint_print(out, reason);
}

void status_text(struct json_object *status, FILE *out)
{
	print_headline(status, out);
	print_fencing(status, out);
	print_warnings(status, out);
	fputc('\n', out);
	print_summary(status, out);
	status_text_waits(status, NULL, out);
	print_refused(status, out);
	fputc('\n', out);
	print_gates(status, out);
	fputc('\n', out);
	status_text_nodes(status, out, "");
	print_hint(status, out);
}

void status_text_supervisor(struct json_object *answer, const char *why, FILE *out)
{
	struct table t;
	char duration[DURATION_SIZE];

	fputs("The engine does not answer (", out);
	print_clean(out, why);
	fputs("); this is its supervisor's status.\n", out);
	print_unfenced(answer, out);
	fputc('\n', out);
	table_init(&t, 2);
	table_add(&t, "State");
	table_add(&t, field_text(answer, "state", "?"));
	table_add(&t, "Reason");
	table_addf(&t, "%s (%s)", field_text(answer, "text", "?"),
		   field_text(answer, "reason", "unknown"));
	table_add(&t, "For");
	status_text_duration(field_number(answer, "since_ms", 0), duration, sizeof(duration));
	table_addf(&t, "%s%s", duration,
		   field_bool(answer, "is_final", false) ? "; waiting does not help" : "");
	table_add(&t, "Generation");
	table_add(&t, field_text(answer, "generation", "?"));
	table_add(&t, "Restarts");
	table_add(&t, field_text(answer, "restarts", "?"));
	table_add(&t, "Processes");
	table_addf(&t, "supervisor %s, engine %s", field_text(answer, "pid", "?"),
		   field_text(answer, "engine_pid", "?"));
	table_print(&t, out, "");
	print_hint(answer, out);
}
