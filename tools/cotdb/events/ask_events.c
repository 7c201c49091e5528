/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_events.c: see ask_events.h; daemon/engine/controls/control_events.c has the question's format */
#include "ask_events.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "daemon/common/journal.h"
#include "lib/cursor.h"
#include "lib/jenkins.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/ask_nodes.h"

static int64_t wall_us(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void journal_take(struct event_reader *r, struct event_cursor *c,
			 const struct timeline_answer *a)
{
	uint32_t boot = (uint32_t)field_number(a->journal, "boot", 0);

	c->at_us = timeline_take(&r->timeline, a, boot == c->boot ? c->at_us : 0);
	c->boot = boot;
}

static void file_take(struct event_reader *r, const char *run_dir)
{
	struct timeline_answer a = { .node = r->own_name };

	if (journal_open(run_dir, false) != 0)
		return;
	if (r->own_name[0] == '\0')
		(void)gethostname(r->own_name, sizeof(r->own_name) - 1);
	a.asked_us = wall_us();
	a.journal = journal_json(0);
	a.answered_us = wall_us();
	journal_take(r, &r->own, &a);
	json_object_put(a.journal);
}

static struct event_cursor *cursor_of_node(struct event_reader *r, struct cotdb *h, uint32_t pnn)
{
	return pnn == cotdb_pnn(h) ? &r->own : &r->of[pnn % CORE_MAX_NODES];
}

static void question_write(struct event_reader *r, struct cotdb *h, struct writer *w)
{
	writer_u32(w, 0);
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++) {
		const struct event_cursor *c = cursor_of_node(r, h, pnn);

		if (c->at_us == 0)
			continue;
		writer_u32(w, pnn);
		writer_u32(w, c->boot);
		writer_u64(w, c->at_us);
	}
}

static void missing_add(struct event_reader *r, const struct node_answer *one)
{
	json *to = json_object_new_object();

	add_text(to, "node", one->name);
	add_text(to, "why", node_answer_why(one));
	json_object_array_add(r->missing, to);
}

static void nodes_take(struct event_reader *r, struct cotdb *h, json *status, uint64_t deadline_ms)
{
	uint8_t data[4 + 16 * CORE_MAX_NODES];
	struct writer w = writer_of(data, sizeof(data));
	int64_t asked_us = wall_us();
	uint64_t begin_us = monotonic_us();
	struct node_answers answers;

	question_write(r, h, &w);
	ask_nodes(h, status,
		  &(struct cotdb_control){
		      .opcode = COTDB_CONTROL_EVENTS, .data = data, .len_bytes = w.len },
		  deadline_ms, &answers);
	for (const struct node_answer *one = answers.of; one < answers.of + answers.n; one++) {
		const struct timeline_answer a = { one->name, one->answer, asked_us,
						   asked_us +
						       (int64_t)(one->answered_us - begin_us) };

		if (one->pnn == cotdb_pnn(h))
			(void)snprintf(r->own_name, sizeof(r->own_name), "%s", one->name);
		if (one->answer != NULL)
			journal_take(r, cursor_of_node(r, h, one->pnn), &a);
		else
			missing_add(r, one);
	}
	node_answers_free(&answers);
}

int event_reader_ask(struct event_reader *r, struct tool *t)
{
	struct cotdb *h = NULL;
	json *status = NULL;
	int rc = ask_connect(t, &h);

	json_object_put(r->missing);
	r->missing = json_object_new_array();
	if (rc == 0) {
		cotdb_set_timeout(h, (int)tool_left_ms(t));
		rc = status_ask(h, cotdb_pnn(h), &status);
	}
	if (rc == 0)
		nodes_take(r, h, status, t->deadline_ms);
	else
		file_take(r, t->run_dir);
	timeline_merge(&r->timeline);
	json_object_put(status);
	cotdb_close(h);
	return rc;
}

void event_reader_free(struct event_reader *r)
{
	timeline_free(&r->timeline);
	json_object_put(r->missing);
}

void events_report_restored(struct cotdb *h, const char *database)
{
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));

	writer_u32(&w, jenkins_db_id(database));
	(void)cotdb_control_send(h, &(struct cotdb_control){ .pnn = COTDB_BROADCAST_CONNECTED,
							     .opcode = COTDB_CONTROL_DB_RESTORED,
							     .data = data,
							     .len_bytes = w.len });
}
