/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ask.c: the engine's status through its client socket, by a control of cotdb's own; and what to
 * say when there is no answer. Then the run file's lock, which the supervisor holds for as long as
 * it lives, tells "no daemon" from "a daemon whose engine is not there".
 */
#include "ask.h"
#include "lib/status/field.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "lib/cursor.h"
#include "lib/cotdb.h"
#include "lib/status/ask.h"
#include "daemon/common/supervisor_ask.h"
#include "tools/common/name.h"

/* Enough of --timeout for the supervisor, which answers at once or not at all */
#define SUPERVISOR_SHARE 3

static int socket_connect(struct tool *t, struct cotdb **h)
{
	unsigned int left_ms = tool_left_ms(t);

	return left_ms != 0 ? cotdb_connect(h, t->client_socket, (int)left_ms) : -ETIMEDOUT;
}

/* Whether the supervisor has named another socket, which is the tool's from now on */
static bool socket_find(struct tool *t)
{
	static struct supervisor_answer a;

	if (t->has_socket ||
	    supervisor_ask(t->run_dir, "status", tool_left_ms(t) / SUPERVISOR_SHARE, &a) != 0 ||
	    a.socket[0] == '\0' || strcmp(a.socket, t->client_socket) == 0)
		return false;
	t->client_socket = a.socket;
	t->has_socket = true;
	return true;
}

int ask_connect(struct tool *t, struct cotdb **h)
{
	int rc = socket_connect(t, h);

	if ((rc == -ENOENT || rc == -ECONNREFUSED) && socket_find(t))
		rc = socket_connect(t, h);
	return rc;
}

int ask_status(struct tool *t, struct json_object **status)
{
	struct cotdb *h = NULL;
	int rc = ask_connect(t, &h);

	if (rc == 0) {
		cotdb_set_timeout(h, (int)tool_left_ms(t));
		rc = status_ask(h, cotdb_pnn(h), status);
	}
	cotdb_close(h);
	return rc;
}

int ask_status_early(struct tool *t, struct json_object **status)
{
	uint64_t deadline_ms = t->deadline_ms;
	int rc;

	t->deadline_ms -= t->timeout_ms / SUPERVISOR_SHARE;
	rc = ask_status(t, status);
	t->deadline_ms = deadline_ms;
	return rc;
}

bool ask_found_nobody(int error)
{
	return error == -ENOENT || error == -ECONNREFUSED || error == -ECONNRESET ||
	       error == -EPIPE;
}

int ask_failed(struct tool *t, int error)
{
	int is_locked =
	    error == -ENOENT || error == -ECONNREFUSED ? supervisor_is_locked(t->run_dir) : 0;

	if (error == -EOPNOTSUPP)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "the daemon on %s is not cotdb, or is another version of it",
				 t->client_socket);
	if (error == -EBADMSG)
		return tool_fail(t, TOOL_EXIT_FAILED, "cannot parse the daemon's answer on %s",
				 t->client_socket);
	if (is_locked == -EACCES) /* it may be running, with another socket */
		return tool_fail_errno(t, is_locked, t->run_dir);
	if (is_locked == 1)
		return tool_fail(t, TOOL_EXIT_NOT_ACTIVE,
				 "the daemon is running, but its engine does not accept clients; "
				 "see cotdb status");
	return tool_fail_errno(t, error, t->client_socket);
}

int ask_control_or_fail(struct tool *t, uint32_t opcode, uint32_t value)
{
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control c = { .opcode = opcode, .data = data, .len_bytes = sizeof(data) };
	struct cotdb_reply reply = { 0 };
	struct cotdb *h = NULL;
	int rc = ask_connect(t, &h), code = TOOL_EXIT_OK;

	writer_u32(&w, value);
	if (rc == 0) {
		c.pnn = cotdb_pnn(h);
		cotdb_set_timeout(h, (int)tool_left_ms(t));
		rc = cotdb_control(h, &c, &reply);
	}
	if (rc != 0)
		code = ask_failed(t, rc);
	else if (reply.status != 0 && reply.text_len > 0)
		code = tool_fail(t, TOOL_EXIT_FAILED, "%.*s",
				 (int)(reply.text_len < 512 ? reply.text_len : 512), reply.text);
	else if (reply.status != 0)
		code = ask_failed(t, -EOPNOTSUPP);
	cotdb_close(h);
	return code;
}

int ask_status_or_fail(struct tool *t, struct json_object **status)
{
	int rc = ask_status(t, status);

	return rc == 0 ? TOOL_EXIT_OK : ask_failed(t, rc);
}

/* How many nodes are called so; *pnn is that of the last. The daemon's messages call a node without a name "pnn 2". */
static size_t nodes_find(struct json_object *status, const char *node, bool ignores_case,
			 uint32_t *pnn)
{
	const char *number = strncmp(node, "pnn ", 4) == 0 ? node + 4 : node;
	size_t found = 0;

	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *one = field_at(status, "nodes", i);
		const char *name = field_text(one, "name", "");

		if (!(ignores_case ? name_equal(name, node) : strcmp(name, node) == 0) &&
		    strcmp(field_text(one, "pnn", ""), number) != 0)
			continue;
		*pnn = (uint32_t)field_number(one, "pnn", 0);
		found++;
	}
	return found;
}

int ask_node_or_fail(struct tool *t, const char *node, uint32_t *pnn)
{
	struct json_object *status = NULL;
	int code = ask_status_or_fail(t, &status);
	size_t found;

	if (code != TOOL_EXIT_OK)
		return code;
	found = nodes_find(status, node, false, pnn);
	if (found == 0)
		found = nodes_find(status, node, true, pnn);
	json_object_put(status);
	if (found > 1) /* a machine took over the name of one that was scrapped */
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "more than one node is called '%s': use the pnn", node);
	if (found == 0)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "no node has the name or pnn '%s'; see cotdb nodes", node);
	return TOOL_EXIT_OK;
}

struct asked_node ask_node_name(struct tool *t, uint32_t pnn)
{
	struct asked_node node = { .name = "" };
	struct json_object *status = NULL;

	(void)ask_status(t, &status);
	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *one = field_at(status, "nodes", i);

		if (field_number(one, "pnn", UINT64_MAX) == pnn)
			(void)snprintf(node.name, sizeof(node.name), "%s",
				       field_text(one, "name", ""));
	}
	json_object_put(status);
	if (node.name[0] != '\0')
		(void)snprintf(node.label, sizeof(node.label), "%s (pnn %" PRIu32 ")", node.name,
			       pnn);
	else
		(void)snprintf(node.label, sizeof(node.label), "pnn %" PRIu32, pnn);
	return node;
}
