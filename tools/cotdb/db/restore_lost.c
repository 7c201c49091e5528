/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_lost.c: see restore_lost.h.
 *
 * Such a restore replaces the database without merging, so it must not be a second way to accept a loss. It is refused
 * while an absent node has the newest version, and while an active one has an older replica that may know of more ids
 * than the file. `cotdb accept-loss` ends both: it removes the floor, and the best replica is served, if there is one.
 * A node that is not in the nodelist does not count, and the status does not name it.
 */
#include "restore_lost.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "array.h"
#include "daemon/core/core.h"
#include "lib/jenkins.h"
#include "lib/json_add.h"
#include "lib/protocol.h"
#include "lib/shell_word.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "restore_commit.h"
#include "tools/common/ask.h"
#include "tools/common/ask_nodes.h"

/* ---- what would be dropped ---- */

uint64_t lost_commits(json *status, const struct content *c)
{
	json *given_up = db_given_up(status, c->database);
	const char *version = field_text(db_awaited(status, c->database), "version",
					 field_text(given_up, "version", ""));
	const char *dot = strchr(version, '.');
	const uint64_t seqnum = dot != NULL ? strtoull(dot + 1, NULL, 10) : 0;

	return seqnum > c->seqnum ? seqnum - c->seqnum : 0;
}

/* A replica that is absent or damaged has no ids. One that cannot be read may have any. */
static int local_check(struct tool *t, const struct db_args *a, const struct db_source *s)
{
	const char *database = s->content.database;
	const char *path = field_text(db_in_status(s->status, database), "path", NULL);
	struct content local = { .n = 0 };
	struct plan plan = { .n = 0 };
	char why[256];
	int rc = path != NULL ? content_of_file(&local, path, why, sizeof(why)) : -ENOENT;
	bool has_newer;

	if (rc == 0)
		plan_make(&plan, a, &s->content, &local);
	has_newer = plan.counters_kept + plan.mappings_kept > 0;
	plan_free(&plan);
	content_free(&local);
	if (rc != 0 && rc != -ENOENT && rc != -EBADMSG)
		return tool_fail(
		    t, TOOL_EXIT_FAILED,
		    "nothing was changed: cannot read %s, which may have newer ids "
		    "than the file: %s; if it stays unreadable, remove it and run this again",
		    path, why);
	if (has_newer)
		return tool_fail(
		    t, TOOL_EXIT_FAILED,
		    "nothing was changed: this node's older replica of %s has newer ids than the "
		    "file, which would be given out twice; run cotdb accept-loss %s first",
		    database, shell_word(database).text);
	return 0;
}

/* Another node's records cannot be read from here, so any version but this node's own may have newer ids */
static int peer_check(struct tool *t, const struct node_answer *peer, const char *database,
		      const char *own_version)
{
	json *missing = db_awaited(peer->answer, database);
	const char *version = field_text(missing, "local_version", NULL);

	if (strcmp(field_text(peer->node, "state", ""), "active") != 0)
		return 0;
	if (peer->answer == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "nothing was changed: cannot ask %s for its replica of %s: %s",
				 peer->name, database, node_answer_why(peer));
	if (version == NULL || strcmp(version, own_version) == 0)
		return 0;
	return tool_fail(t, TOOL_EXIT_FAILED,
			 "nothing was changed: the older replica of %s on %s may have newer ids "
			 "than the file, which "
			 "would be given out twice; run cotdb accept-loss %s first",
			 database, peer->name, shell_word(database).text);
}

static int ids_check(struct tool *t, struct cotdb *h, const struct db_args *a,
		     const struct db_source *s, json *status)
{
	const struct cotdb_control question = { .opcode = COTDB_CONTROL_STATUS };
	const char *database = s->content.database;
	const char *own_version = field_text(db_awaited(status, database), "local_version", "");
	struct node_answers answers;
	int code = strcmp(db_state(s->status, database), "lost") == 0 ? local_check(t, a, s) : 0;

	if (code != 0)
		return code;
	ask_nodes(h, status, &question, t->deadline_ms, &answers);
	for (size_t i = 0; i < answers.n && code == 0; i++)
		code = peer_check(t, &answers.of[i], database, own_version);
	node_answers_free(&answers);
	return code;
}

static bool has_counters(enum db_kind kind)
{
	return kind == KIND_PASSDB || kind_is_idmap(kind);
}

/* Uses a fresh status, because a status lists only some of the missing databases, and others may have been restored
 * since */
int lost_check(struct tool *t, struct cotdb *h, const struct db_args *a, const struct db_source *s,
	       uint64_t *commits)
{
	const char *database = s->content.database;
	json *status = NULL;
	int rc = status_ask(h, cotdb_pnn(h), &status), code = 0;

	if (rc != 0)
		return ask_failed(t, rc);
	if (db_is_awaited(status, database))
		code = db_is_served(t, status, database);
	else if (db_awaited(status, database) == NULL &&
		 field_number(status, "floors.missing_count", 0) >
		     field_count(status, "floors.missing"))
		code = tool_fail(
		    t, TOOL_EXIT_FAILED,
		    "nothing was changed: too many databases are not served to tell whether a node "
		    "has %s; "
		    "first restore those that cotdb status lists, or run cotdb accept-loss",
		    database);
	else if (!a->is_import && (has_counters(s->kind) || has_counters(kind_expected(database))))
		code = ids_check(t, h, a, s, status);
	*commits = lost_commits(status, &s->content);
	json_object_put(status);
	return code;
}

/* ---- replacing ---- */

int lost_replace(struct tool *t, struct cotdb *h, const struct content *c)
{
	const char *database = c->database;
	struct cotdb_control control = { .pnn = cotdb_pnn(h), .opcode = COTDB_CONTROL_DB_REPLACE };
	struct cotdb_reply reply = { .status = 0 };
	uint8_t *data = malloc(CORE_MAX_RECORD);
	struct writer w;
	int rc, code = 0;

	if (data == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED, "out of memory");
	w = writer_of(data, CORE_MAX_RECORD);
	rc = restore_encode_whole(c, jenkins_db_id(database), &w);
	if (rc == 0) {
		control.data = data;
		control.len_bytes = w.len;
		rc = cotdb_control(h, &control, &reply);
	}
	if (rc != 0)
		code = tool_fail_errno(t, rc, database);
	else if (reply.status != 0)
		code = tool_fail(t, TOOL_EXIT_FAILED, "cannot restore %s: %.*s", database,
				 (int)(reply.text_len < 512 ? reply.text_len : 512),
				 reply.text != NULL ? reply.text : "");
	free(data);
	return code;
}

int lost_begin(struct tool *t, struct cotdb *h, const struct db_source *s, const struct plan *p)
{
	struct content begin = { .seqnum = s->content.seqnum, .n = p->first_n + 1 };
	int code;

	begin.record = array_zeroed(begin.n, sizeof(*begin.record));
	memcpy(begin.database, s->content.database, sizeof(begin.database));
	for (size_t i = 0; i < p->first_n; i++)
		begin.record[i] = (struct content_record){ p->step[i].key, p->step[i].value };
	begin.record[p->first_n] =
	    (struct content_record){ slice_of(CONTENT_PARTIAL, sizeof(CONTENT_PARTIAL)),
				     slice_of(s->path, strlen(s->path)) };
	code = lost_replace(t, h, &begin);
	free(begin.record);
	return code;
}
