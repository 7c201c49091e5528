/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_events.c: this node's journal and flight recorder, for `cotdb events` and `cotdb report`.
 *
 * COTDB_CONTROL_EVENTS has a u32 of flags, and then, for each node whose events the client has up to some time: u32
 * pnn, u32 boot, u64 at_us. All nodes get the same question. The answer is that of journal_json.c. With
 * COTDB_EVENTS_WITH_LOG it also has "log", the flight recorder's text, and "versions".
 */
#include "config.h"
#include "control_handlers.h"

#include <gnu/libc-version.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include "daemon/common/journal.h"
#include "daemon/common/log.h"
#include "lib/json_add.h"
#include "lib/version.h"

static void log_add(json *to)
{
	json *versions = json_object_new_object();
	char *text = log_recorder_text();
	struct utsname system = { 0 };

	/* Escaped control characters might not fit the answer */
	for (char *c = text; c != NULL && *c != '\0'; c++)
		if ((unsigned char)*c < ' ' && *c != '\n')
			*c = '?';
	add_text(to, "log", text);
	free(text);
	(void)uname(&system);
	add_text(versions, "cotdb", PACKAGE_VERSION);
	add_text(versions, "commit", version_commit[0] != '\0' ? version_commit : NULL);
	add_text(versions, "kernel", system.release);
	add_text(versions, "machine", system.machine);
	add_text(versions, "glibc", gnu_get_libc_version());
	json_object_object_add(to, "versions", versions);
}

int32_t control_events(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint64_t after_us = 0, at_us;
	uint32_t flags = 0, pnn, boot;
	const char *text;
	json *answer;

	(void)cursor_u32(&c, &flags);
	while (c.left > 0 && !cursor_u32(&c, &pnn) && !cursor_u32(&c, &boot) &&
	       !cursor_u64(&c, &at_us))
		if (pnn == r->engine->pnn && boot == journal_boot())
			after_us = at_us;
	if (cursor_end(&c))
		return control_refuse(a, "malformed data");
	answer = journal_json(after_us);
	if ((flags & COTDB_EVENTS_WITH_LOG) != 0)
		log_add(answer);
	text = json_object_to_json_string_ext(answer, JSON_C_TO_STRING_NOSLASHESCAPE);
	if (text != NULL)
		ctdb_text_encode(&a->data, text);
	json_object_put(answer);
	return text != NULL && !a->data.failed ? 0 : control_refuse(a, "cannot report the events");
}

/* To the engine, what `cotdb db restore` stores is a transaction like any other */
int32_t control_db_restored(struct control_request *r, struct control_answer *a)
{
	struct core_db_info db;

	if (control_db_find(r, a, &db) != 0)
		return -1;
	journal_add(&(struct event){ .kind = EVENT_DATABASE_RESTORED, .subject = db.name },
		    "%s was restored from a file on %s", db.name,
		    core_node_name(r->engine->core, pnn_of(r->from_pnn)));
	return 0;
}
