/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask.h: what a command learns from the daemon of this node */
#ifndef COTDB_ASK_H
#define COTDB_ASK_H

#include <stdio.h>
#include "tools/common/tool.h"

struct cotdb;

/* Connects to the engine; 0 or -errno. The caller closes *h. */
int ask_connect(struct tool *t, struct cotdb **h);
/* The engine's status, the caller's to put. 0, -errno of the connection, -EBADMSG: no JSON object,
 * -EOPNOTSUPP: not a cotdb daemon */
int ask_status(struct tool *t, struct json_object **status);
/* The same, with some of --timeout left over: to ask the supervisor why there was no answer */
int ask_status_early(struct tool *t, struct json_object **status);
/* ask_status() for commands that can do nothing without it: reports failure. 0, or the exit code */
int ask_status_or_fail(struct tool *t, struct json_object **status);
/* A control of cotdb's own that has no answer but its status: 0, or the exit code of what was reported */
int ask_control_or_fail(struct tool *t, uint32_t opcode, uint32_t value);
/* The pnn of the node with this name, in any case, or pnn: 0, or the exit code of what was reported */
int ask_node_or_fail(struct tool *t, const char *node, uint32_t *pnn);
struct asked_node {
	char name[256];	 /* "": it is not known */
	char label[280]; /* "fs2 (pnn 1)", or "pnn 1" */
};
struct asked_node ask_node_name(struct tool *t, uint32_t pnn);
/* Whether this error of a request means that nobody listens on the socket, or no longer does */
bool ask_found_nobody(int error);
/* Reports that the engine could not be asked; the exit code. Looks whether the daemon runs. */
int ask_failed(struct tool *t, int error);

#endif
