/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ban.c: a hold for `cotdb verify --failover`, whose side is Ban in tools/verify/pacemaker.py.
 *
 *   cotdb-operate --ban plan|hold RESOURCE 'NODE...' TIMEOUT_MS SOCKET
 *
 * It answers with a line of JSON, which has the "error" or null. A plan has the resources that the ban "stops" and
 * "starts", each with its node, and the affected "clients", also as "lines" of text. A hold is in the cluster from that
 * line on, until standard input ends. The line has its "id", its "end" and the "command" that removes it, which is needed
 * unless the exit code is 0.
 *
 *   cotdb-operate --ban await RESOURCE 'FOLLOWER...' TIMEOUT_MS SOCKET
 *
 * This waits for the "followers" of a plan: the NFS servers and event scripts that ran, and that the ban has stopped.
 */
#include "config.h"
#include "operate.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"

/* verify allows four times --timeout each for the move and for its transfer, and one to find the address */
#define WAITS 9

static void action_report(const xmlNode *op, json *report)
{
	const char *name = action_operation(op), *node = attr_of(op, "on_node");
	const struct cib_id id = action_id(op);

	if (id.text[0] != '\0' && (is_same(name, "stop") || is_same(name, "demote")))
		add_text(field(report, "stops"), id.text, node);
	if (id.text[0] != '\0' && (is_same(name, "start") || is_same(name, "promote")))
		add_text(field(report, "starts"), id.text, node);
}

static int plan_report(struct operation *o, const struct hold *h)
{
	struct transition f = { NULL, NULL };
	struct verdict v;
	bool is_made = hold_is_free(o->state.cib, NULL, &v) && hold_forecast(o, h, &f, v.why);

	json_object_object_add(o->report, "stops", json_object_new_object());
	json_object_object_add(o->report, "starts", json_object_new_object());
	FOR_EACH_ACTION (op, &f, "rsc_op")
		action_report(op, o->report);
	followers_record(o);
	if (is_made) {
		clients_report_forecast(o, &f);
		json_object_object_add(o->report, "lines",
				       clients_describe(field(o->report, "clients")));
	}
	transition_end(&f);
	return is_made ? 0 : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", v.why);
}

/* A test is no reason to bring clients back to a node that is waiting for its reboot */
static int ban_run(struct operation *o, struct hold *h, const char *mode, const char *resource)
{
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (node_stays_empty(n))
			hold_add(h, resource, n->name, "-INFINITY");
	}
	return is_same(mode, "hold") ? hold_begin(o, h) : plan_report(o, h);
}

static int followers_serve(struct operation *o, char *ids)
{
	char *rest = NULL;
	int code;

	for (char *id = strtok_r(ids, " ", &rest); id != NULL; id = strtok_r(NULL, " ", &rest))
		follower_expect(o, id);
	code = followers_await(o, FOLLOWERS_FAILURE);
	add_text(o->report, "error", code != 0 ? o->t->failure->text : NULL);
	puts(json_object_to_json_string(o->report));
	return 0;
}

int ban_serve(struct operation *o, const char *mode, const char *resource, char *nodes)
{
	char why[WHY_SIZE], *rest = NULL;
	struct hold h;
	int code;

	if (is_same(mode, "await"))
		return followers_serve(o, nodes);
	hold_init(o, &h, WAITS);
	for (char *node = strtok_r(nodes, " ", &rest); node != NULL;
	     node = strtok_r(NULL, " ", &rest))
		hold_add(&h, resource, node, "-INFINITY");
	if (!cluster_state_read(o, why))
		code = tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	else
		code = ban_run(o, &h, mode, resource);
	add_text(o->report, "error", code != 0 ? o->t->failure->text : NULL);
	add_text(o->report, "id", attr_of(xmlFirstElementChild(h.constraints), "id"));
	add_text(o->report, "end", h.end);
	add_text(o->report, "command", h.removal);
	puts(json_object_to_json_string(o->report));
	(void)fflush(stdout);
	(void)fd_wait(STDIN_FILENO, POLLIN, monotonic_ms() + h.lifetime_ms);
	return hold_end(o, &h, 0);
}
