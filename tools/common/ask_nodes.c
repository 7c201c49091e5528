/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_nodes.c: see ask_nodes.h */
#include "ask_nodes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lib/client.h"
#include "lib/monotonic.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "text_list.h"

static bool is_awaited(const struct node_answer *one)
{
	return one->error == -ETIMEDOUT;
}

static void node_ask(struct cotdb *h, struct cotdb_control c, struct json_object *node,
		     struct node_answer *one)
{
	*one = (struct node_answer){ .pnn = (uint32_t)field_number(node, "pnn", UINT32_MAX),
				     .name = field_text(node, "name", "?"),
				     .node = node,
				     .error = -EHOSTDOWN };
	/* This engine answers even while it is in no view */
	if (one->pnn != cotdb_pnn(h) && strcmp(field_text(node, "state", "absent"), "absent") == 0)
		return;
	c.pnn = one->pnn;
	one->error = client_control_begin(h, &c, &one->reqid);
	if (one->error == 0)
		one->error = -ETIMEDOUT;
}

/* Returns whether the reply was awaited. It may also be a late answer to an earlier question. */
static bool reply_take(struct node_answers *a, const struct cotdb_event *e)
{
	for (struct node_answer *one = a->of; one < a->of + a->n; one++) {
		if (!is_awaited(one) || e->type != COTDB_EVENT_REPLY || e->reqid != one->reqid)
			continue;
		one->answered_us = monotonic_us();
		one->error = e->status != 0 ? -EOPNOTSUPP
					    : status_parse(e->data, e->len_bytes, &one->answer);
		return true;
	}
	return false;
}

void ask_nodes(struct cotdb *h, struct json_object *status, const struct cotdb_control *c,
	       uint64_t deadline_ms, struct node_answers *a)
{
	size_t awaited = 0;
	int rc = 1;

	a->n = field_count(status, "nodes");
	a->of = allocated(calloc(a->n + 1, sizeof(*a->of)));
	for (size_t i = 0; i < a->n; i++) {
		node_ask(h, *c, field_at(status, "nodes", i), &a->of[i]);
		awaited += is_awaited(&a->of[i]);
	}
	while (awaited > 0 && rc > 0) {
		uint64_t now_ms = monotonic_ms();
		struct cotdb_event e;

		rc =
		    cotdb_event_wait(h, &e, now_ms < deadline_ms ? (int)(deadline_ms - now_ms) : 0);
		if (rc > 0)
			awaited -= reply_take(a, &e);
	}
	for (size_t i = 0; i < a->n && rc < 0; i++)
		if (is_awaited(&a->of[i]))
			a->of[i].error = rc;
}

const char *node_answer_why(const struct node_answer *one)
{
	int error = one->error;

	return error == -EHOSTDOWN    ? "cotdb does not run there, or it cannot be reached"
	       : error == -ETIMEDOUT  ? "it does not answer"
	       : error == -EOPNOTSUPP ? "it runs an older release, or has just left"
	       : error == -EBADMSG    ? "its answer cannot be parsed"
				      : "the connection to this node's daemon has failed";
}

void node_answers_free(struct node_answers *a)
{
	for (size_t i = 0; i < a->n; i++)
		json_object_put(a->of[i].answer);
	free(a->of);
	*a = (struct node_answers){ NULL, 0 };
}
