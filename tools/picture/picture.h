/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * picture.h: which node is meant to serve what, and whether it does (doc/design/serving.md).
 *
 * Every command that needs to know this builds the picture from the facts of facts.h. It is judged by serving_judge(),
 * as in the engine. Only picture_gather() has any I/O.
 */
#ifndef COTDB_PICTURE_H
#define COTDB_PICTURE_H

#include <string.h>
#include "daemon/common/serving_judge.h"
#include "facts.h"
#include "lib/status/field.h"

#define STALLED_MS 3000U  /* shorter stalls happen in a healthy cluster under load */
#define RETEST_MS  20000U /* after a change or an error, a node has new results within this time */

/* In the first four states a node serves; in the next two it has clients, which wait */
enum node_state {
	NODE_ONLINE,
	NODE_MAINTENANCE,
	NODE_DRAINING,
	NODE_STOPPING,
	NODE_BLOCKED,
	NODE_UNRESPONSIVE,
	NODE_JOINING,
	NODE_STOPPED,
	NODE_STANDBY,
	NODE_BANNED,
	NODE_LOST,
	NODE_FENCED,
	NODE_OFFLINE,
	NODE_VOTER,
	NODE_STATES
};
extern const char *const node_state_names[NODE_STATES];

/* Whether a node does what its role asks, for the commands that wait for that */
enum readiness {
	READY,
	UNREADY_PENDING, /* it is starting or testing, or too little is known */
	UNREADY_FAULT,	 /* it admits no clients, or has a fault that a better server is free of */
	UNREADY_CONFIG,	 /* smbd runs, but its configuration cannot be read now */
	UNREADY_FINAL,	 /* waiting does not help */
};

/* The objects are lent by the facts; NULL: that source has nothing about the node */
struct node {
	uint32_t pnn;
	const char *name;
	bool is_self;
	json *status;		   /* from its own engine */
	json *seen;		   /* in the "nodes" of this node's engine */
	json *cib;		   /* in Pacemaker's "nodes" */
	json *serving;		   /* what it publishes */
	bool is_recent, is_tested; /* `serving` counts; so do its shares and tests */
	/* So do these parts; only health sets them */
	bool has_accounts, has_file_ids, has_directories;

	enum node_state state;
	enum serving_role role;
	struct serving_verdict verdict;
	enum readiness readiness;
	/* Why it is not ready, or what a ready node cannot serve; NULL: all is well. It names the node, except with
	 * UNREADY_FINAL. */
	char *why;
};

struct picture {
	json *facts, *own;  /* own: the status of this node's engine, or NULL */
	json *inside;	    /* the same; or, if this node does not serve, that of one that does */
	struct node *nodes; /* sorted by pnn */
	struct serving_node *judged; /* in the same order */
	size_t nodes_n;
};

/* gather.c: the facts that a picture needs, until t's deadline; the caller's to put. A caller that has the CIB adds
 * "pacemaker" itself. */
json *picture_gather(const struct tool *t, bool asks_pacemaker);
/* Makes a picture of what the daemons answer within a few seconds, whatever t's deadline. Takes `pacemaker`, which is
 * facts_of_pacemaker() or NULL. The caller ends *p with picture_end(). */
void picture_take(struct picture *p, const struct tool *t, json *pacemaker);
/* Takes the facts, which may be anything. The caller ends *p with picture_end(). */
void picture_make(struct picture *p, json *facts);
void picture_end(struct picture *p);
/* Never NULL: a node whose pnn is out of range cannot run cotdb, and counts as a voter */
const struct node *picture_node(const struct picture *p, uint32_t pnn);
/* An element of the "nodes" of health's report; the caller's to put */
json *node_json(const struct node *n);
/* How long n has acknowledged nothing that the sender has sent it; 0 unless that is a problem */
uint64_t link_stalled_ms(const struct node *sender, const struct node *n);
/* Whether this node's engine neither answers nor refuses */
bool own_engine_hangs(json *facts);

enum service { SERVICE_UNKNOWN, SERVICE_DOWN, SERVICE_SUSPENDED, SERVICE_UP };
/* program: "smbd" or "winbindd" */
enum service service_of(const struct node *n, const char *program);

/* ---- picture_ports.c ---- */

/* How many TCP connections an element of a status's "addresses" has to ports other than smbd's. Its node has counted
 * them at most 7 s before it was asked. UINT64_MAX: not known */
uint64_t picture_other_connections(const struct picture *p, json *address);

/* ---- picture_verdict.c ---- */

/* The last step of picture_make() */
void picture_judge(struct picture *p);

enum shares_state {
	SHARES_WORK, /* or cannot be tested */
	SHARES_UNTESTED,
	SHARES_EXCUSED, /* they do not work, but are optional, or on a mount that the CIB keeps off this node */
	SHARES_FAIL,
};
/* group: an element of the "shares" that the node publishes */
enum shares_state shares_state_of(const struct node *n, json *group);
/* NULL: the node lists no such share */
json *share_group_find(const struct node *n, const char *share);

#define FOR_EACH_NODE(n, j) for (struct node *n = (j)->nodes; n < (j)->nodes + (j)->nodes_n; n++)

static inline bool field_is(json *object, const char *path, const char *text)
{
	return strcmp(field_text(object, path, ""), text) == 0;
}

/* Whether the node serves all records, or all that a node in doubt cannot have */
static inline bool status_serves(json *status)
{
	return field_bool(status, "is_active", false) || field(status, "doubt") != NULL;
}

static inline bool node_serves(const struct node *n)
{
	return n->state <= NODE_STOPPING;
}

static inline bool node_has_clients(const struct node *n)
{
	return n->state <= NODE_UNRESPONSIVE;
}

#endif
