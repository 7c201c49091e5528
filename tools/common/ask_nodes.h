/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_nodes.h: one question to the engines of all nodes at once, so that a hung node delays no other's answer */
#ifndef COTDB_ASK_NODES_H
#define COTDB_ASK_NODES_H

#include "lib/cotdb.h"
#include "tools/common/tool.h"

struct node_answer {
	uint32_t pnn, reqid;
	const char *name;	    /* lent by the status */
	struct json_object *node;   /* its element of the status's "nodes"; lent */
	struct json_object *answer; /* NULL: see error */
	uint64_t answered_us;	    /* monotonic_us() */
	/* -EHOSTDOWN: it is no member, and was not asked. -ETIMEDOUT. -EOPNOTSUPP: refused, by an older release or because it
	 * cannot be reached. -EBADMSG: no JSON object. Or -errno of the connection. */
	int error;
};

struct node_answers {
	struct node_answer *of;
	size_t n;
};

/* Sends a control whose answer is JSON to each node in this node's status, and waits for them until deadline_ms on the
 * monotonic clock. c->pnn is ignored. The caller ends *a with node_answers_free(), before it drops the status. */
void ask_nodes(struct cotdb *h, struct json_object *status, const struct cotdb_control *c,
	       uint64_t deadline_ms, struct node_answers *a);
void node_answers_free(struct node_answers *a);
/* The answer's error, as a sentence about that node */
const char *node_answer_why(const struct node_answer *one);

#endif
