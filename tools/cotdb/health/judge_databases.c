/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_databases.c: the databases, their saved files, and the space for them */
#include "config.h"
#include "judge.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include "daemon/common/space.h"
#include "tools/common/answer_text.h"
#include "tools/common/text_list.h"
#include "floors_text.h"

static bool database_is_lost(json *database)
{
	return field_is(database, "state", "lost") || field_is(database, "state", "damaged");
}

/* The caller frees the result. */
static char *active_nodes_text(const struct judge *j)
{
	json *names = json_object_new_array();
	char *text;

	FOR_EACH_NODE (n, j)
		if (node_has_clients(n))
			json_object_array_add(names, json_object_new_string(n->name));
	text = answer_text_list(names, ", ");
	json_object_put(names);
	return text;
}

static void lost_judge(struct judge *j, const struct node *n, json *database)
{
	const char *name = field_text(database, "name", "?");
	json *missing = field_find(n->status, "floors.missing", "database", name);
	const char *damage =
	    field_text(field_find(j->own, "floors.missing", "database", name), "damage", "");
	struct instance one = { .for_ms = field_number(database, "lost_ms", 0) };
	char *holders = answer_text_list(field(missing, "nodes"), ", "),
	     *active = active_nodes_text(j), *what;

	if (holders[0] != '\0') {
		one.advice = "start cotdb on a node that has it; or, only if that is impossible";
		one.command = "cotdb accept-loss DATABASE";
		one.word = name;
		what = text_format("the newest version of %s is on %s", name, holders);
	} else if (field(missing, "version") != NULL) {
		one.advice = "continue with an older replica or an empty database (cotdb "
			     "accept-loss), or restore a backup";
		one.command = "cotdb db restore FILE";
		if (field_number(missing, "unlisted", 0) > 0)
			what = text_format(
			    "the newest version of %s was on a node that is not in the nodelist",
			    name);
		else
			what = text_format(
			    "the newest version of %s is damaged or gone on all nodes (%s)", name,
			    active);
	} else if (field_is(database, "state", "damaged")) {
		what = text_format("%s is damaged on all active nodes (%s)", name, active);
	} else {
		what = text_format("no active node has the newest version of %s", name);
	}
	problem_addf(j, PROBLEM_DATABASE_LOST, one, "%s%s%s", what,
		     damage[0] != '\0' ? "; the damage on this node: " : "", damage);
	free(what);
	free(active);
	free(holders);
}

static struct instance loss_instance(bool has_holder)
{
	if (has_holder)
		return (struct instance){ 0 };
	return (struct instance){ .advice =
				      "no node of this cluster has the data; to end this warning",
				  .command = "cotdb accept-loss --forget" };
}

static void write_error_judge(struct judge *j, const struct node *n)
{
	const char *error = field_text(n->status, "floors.write_error", NULL);
	char *names = answer_text_list(field(n->status, "floors.unwitnessed"), ", ");

	if (error != NULL)
		problem_addf(
		    j, PROBLEM_FLOORS_UNWRITTEN, (struct instance){ .node = n->name }, "%s%s%s",
		    error,
		    names[0] != '\0' ? "; a disk that is put back could silently roll back " : "",
		    names);
	free(names);
}

static void floors_judge(struct judge *j, const struct node *n)
{
	uint64_t waiting_ms = field_number(n->status, "floors.waiting_ms", 0);
	bool may_skipped_join = field_count(n->status, "floors.skipped") >
				field_number(n->status, "floors.skipped_unlisted", 0);

	if (waiting_ms >= STALLED_MS)
		problem_add(j, PROBLEM_FLOORS_UNWRITTEN,
			    (struct instance){
				.node = field_text(n->status, "leader.name", NULL),
				.for_ms = waiting_ms,
				.detail = "a commit waits for the leader to write the floors" });
	write_error_judge(j, n);
	if (!node_has_clients(n)) /* its table may be out of date */
		return;
	FOR_EACH_IN (loss, field(n->status, "floors.given_up")) {
		char *holders = answer_text_list(field(loss, "nodes"), ", ");

		problem_addf(j, PROBLEM_LOSS_ACCEPTED, loss_instance(holders[0] != '\0'),
			     "version %s of %s was given up, and is on %s",
			     field_text(loss, "version", "?"), field_text(loss, "database", "?"),
			     holders[0] != '\0' ? holders : "no node");
		free(holders);
	}
	FOR_EACH_IN (node, field(n->status, "floors.skipped"))
		problem_addf(j, PROBLEM_LOSS_ACCEPTED, loss_instance(may_skipped_join),
			     "the cluster was started without %s%s", json_object_get_string(node),
			     floors_text_remark(n->status, node));
}

static void database_judge(struct judge *j, const struct node *n, json *database)
{
	const char *name = field_text(database, "name", "?");

	if (database_is_lost(database))
		lost_judge(j, n, database);
	if (field_number(database, "file_bytes", 0) >= SPACE_FILE_WARN)
		problem_add(j, PROBLEM_DATABASE_LARGE,
			    (struct instance){ .node = n->name, .detail = name });
}

static void copy_judge(struct judge *j, const struct node *n, json *copy)
{
	const char *file = field_text(copy, "file", "FILE");
	/* A leading '-' would be taken for an option */
	const char *word = file[0] == '-' ? field_text(copy, "path", NULL) : file;
	struct instance one = { .node = n->name, .word = word, .detail = file };
	time_t now = (time_t)field_number(j->facts, "time", 0);
	struct tm tm = { 0 };

	if (field_is(copy, "why", "damaged")) {
		one.advice = "keep or remove the file with cotdb db; to inspect it, on that node";
		one.command = "cotdb db show FILE";
	}
	if (strptime(field_text(copy, "time", ""), "%Y-%m-%dT%H:%M:%SZ", &tm) != NULL &&
	    timegm(&tm) < now)
		one.for_ms = (uint64_t)(now - timegm(&tm)) * 1000;
	problem_add(j, PROBLEM_DATABASE_COPY, one);
}

static void space_judge(struct judge *j, const struct node *n, json *space)
{
	const char *directory = field_text(space, "folder", "?");
	const char *error = field_text(space, "write_error", NULL);

	if (error != NULL) {
		problem_addf(j, PROBLEM_DISK_UNWRITABLE, (struct instance){ .node = n->name },
			     "cannot write to %s: %s", directory, error);
		return;
	}
	problem_addf(j, PROBLEM_LOW_SPACE, (struct instance){ .node = n->name, .word = directory },
		     "%s (%s) has %" PRIu64 " MiB and %s inodes free, and needs %" PRIu64 " MiB",
		     directory, field_text(space, "option", "?"),
		     field_number(space, "free_bytes", 0) >> 20,
		     field_text(space, "free_inodes", "unlimited"),
		     field_number(space, "needed_bytes", 0) >> 20);
}

void judge_databases(struct judge *j)
{
	FOR_EACH_NODE (n, j) {
		FOR_EACH_IN (database, field(node_has_clients(n) ? n->status : NULL, "databases"))
			database_judge(j, n, database);
		floors_judge(j, n);
		FOR_EACH_IN (copy, field(n->status, "copies"))
			if (!field_bool(copy, "is_acknowledged", false))
				copy_judge(j, n, copy);
		FOR_EACH_IN (space, field(n->status, "space"))
			if (field_is(space, "state", "low") || field_is(space, "state", "short"))
				space_judge(j, n, space);
	}
}

json *database_json(const struct judge *j, json *database)
{
	json *file = field(field(j->facts, "files"), field_text(database, "db_id", ""));
	json *to = json_object_new_object();
	bool is_serving = status_serves(j->own);

	add_text(to, "name", field_text(database, "name", "?"));
	add_text(to, "db_id", field_text(database, "db_id", "?"));
	add_text(to, "type", field_text(database, "type", "?"));
	add_text(to, "state",
		 is_serving || database_is_lost(database) ? field_text(database, "state", "ok")
							  : "waiting");
	add_bool(to, "is_served", is_serving && !database_is_lost(database));
	json_object_object_add(to, "records", json_object_get(field(file, "records")));
	json_object_object_add(to, "size_bytes",
			       json_object_get(field(file, "size_bytes") != NULL
						   ? field(file, "size_bytes")
						   : field(database, "file_bytes")));
	return to;
}
