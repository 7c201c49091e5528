/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ping.c: cotdb ping [NODE]: a PING control to this node's engine, or through it and the
 * data plane to that of another node, whose answer proves that records could move too.
 */
#include "commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"

static int ping_print(struct tool *t, uint32_t pnn, struct asked_node node, uint64_t latency_us)
{
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "pnn", json_object_new_int64(pnn));
		add_text(answer, "name", node.name[0] != '\0' ? node.name : NULL);
		json_object_object_add(answer, "latency_us", json_object_new_uint64(latency_us));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	print_line(stdout, "%s answered in %" PRIu64 ".%03" PRIu64 " ms", node.label,
		   latency_us / 1000, latency_us % 1000);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int command_ping(struct tool *t)
{
	struct cotdb_control c = { .opcode = (uint32_t)cotdb_control_number("PING") };
	struct cotdb_reply reply = { 0 };
	struct cotdb *h = NULL;
	uint64_t start_us, latency_us;
	struct asked_node node = { .name = "" };
	char why[513] = "";
	bool is_remote;
	int rc, code = TOOL_EXIT_OK;

	if (t->operands.n > 0)
		code = ask_node_or_fail(t, t->operands.word[0], &c.pnn);
	if (code != TOOL_EXIT_OK)
		return code;
	if (t->operands.n > 0) /* afterwards there may be no time left */
		node = ask_node_name(t, c.pnn);
	rc = ask_connect(t, &h);
	if (rc != 0)
		return ask_failed(t, rc);
	if (t->operands.n == 0)
		c.pnn = cotdb_pnn(h);
	is_remote = c.pnn != cotdb_pnn(h);
	cotdb_set_timeout(h, (int)tool_left_ms(t));
	start_us = monotonic_us();
	rc = cotdb_control(h, &c, &reply);
	latency_us = monotonic_us() - start_us;
	if (rc == 0 && reply.text != NULL)
		(void)snprintf(why, sizeof(why), "%.*s",
			       (int)(reply.text_len < 512 ? reply.text_len : 512), reply.text);
	cotdb_close(h);
	/* This node's engine has just answered */
	if (rc == -ETIMEDOUT && is_remote)
		return tool_fail(t, TOOL_EXIT_TIMEOUT,
				 "%s: no answer within %u ms; check its load, and that cotdb's TCP "
				 "port (4379 by default) is open between the nodes",
				 node.label, t->timeout_ms);
	if (rc != 0)
		return ask_failed(t, rc);
	if (t->operands.n == 0)
		node = ask_node_name(t, c.pnn);
	if (reply.status < 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "%s is unreachable: %s", node.label, why);
	return ping_print(t, c.pnn, node, latency_us);
}
