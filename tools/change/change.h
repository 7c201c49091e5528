/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * change.h: how setup and the commands of cotdb-operate change a cluster.
 *
 * No command decides where a resource may run. Each asks Pacemaker's scheduler what a change would do, shows that, makes
 * the change, and waits for its goal. Everything is read from the CIB, which is there on a node whose daemon is stopped.
 *
 * Functions that return an int return 0, or the exit code of what they have reported through tool_fail().
 */
#ifndef COTDB_CHANGE_H
#define COTDB_CHANGE_H

#include <stdlib.h>
#include "edit.h"
#include "lib/cib/cib_keeping.h"
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "tools/common/progress.h"
#include "tools/common/text_list.h"
#include "tools/common/tool.h"
#include "tools/forecast/effects.h"
#include "tools/forecast/transition.h"
#include "tools/picture/pacemaker.h"
#include "tools/picture/picture.h"

#define WHY_SIZE 600

/* For a plan that stops a server of ocf:cotdb:nfs */
#define NFS_PAUSE                                                                                  \
	"NFS: whenever an instance stops or starts, all instances pause new opens and locks for "  \
	"about a minute. It is unknown which NFS clients have open files or locks."

/* The cluster at one moment. The next cluster_state_read() invalidates everything borrowed from it. */
struct cluster_state {
	struct cib *cib;
	bool *is_address; /* by primitive: it moves with smbd */
	struct transition next;
	struct picture picture; /* by cluster_state_picture() */
};

struct operation {
	struct tool *t;
	struct cluster_state state;
	json *report;	   /* what --json prints */
	uint64_t input_ms; /* when the command was typed, or its question answered */
	/* The limits of a question and of a patch; 0: they follow from --timeout */
	unsigned int answer_ms, patch_ms;
	const struct hold *outer_hold; /* of this command, which may begin another meanwhile */
};

#define FOR_EACH_PRIMITIVE(p, c)                                                                   \
	for (const struct cib_primitive *p = (c)->primitives;                                      \
	     p < (c)->primitives + (c)->n_primitives; p++)
/* Only corosync's nodes: a remote node runs neither cotdb nor smbd */
#define FOR_EACH_MEMBER_NODE(n, c)                                                                 \
	for (const struct cib_node *n = (c)->nodes; n < (c)->nodes + (c)->n_nodes; n++)            \
		if (cib_node_id(n) != 0 && n->name != NULL)

static inline bool is_same(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcmp(a, b) == 0;
}

/* An array that may be empty; the caller's to free() */
static inline void *zeroed(size_t n, size_t size)
{
	void *p = calloc(n + 1, size);

	if (p == NULL)
		abort();
	return p;
}

static inline bool list_has(json *list, const char *text)
{
	FOR_EACH_IN (one, list)
		if (is_same(json_object_get_string(one), text))
			return true;
	return false;
}

/* If element is NULL, any element matches */
static inline xmlNode *child_named(const xmlNode *parent, const char *element, const char *id)
{
	FOR_EACH_CHILD (n, parent, element)
		if (is_same(attr_of(n, "id"), id))
			return n;
	return NULL;
}

/* The id of the primitive's clone or group, or else its own */
static inline const char *outermost(const struct cib_primitive *p)
{
	return attr_of(p->xml, "id");
}

static inline bool is_service_address(const struct cluster_state *state,
				      const struct cib_primitive *p)
{
	return state->is_address[p - state->cib->primitives];
}

static inline const char *address_of(const struct cib_primitive *p)
{
	const char *text = cib_param(p, cib_address_param(p)).text;

	return text != NULL ? text : p->id;
}

/* ---- wait.c ---- */

/* From now on SIGINT, SIGTERM and SIGHUP end the next wait, so that the command can clean up and report */
void interrupts_catch(void);
bool interrupt_is_pending(void);
#define say(o, ...) progress_say((o)->t, __VA_ARGS__)
/* "a, b" of a list of texts; the caller's to free() */
char *list_text(json *list);
static inline bool is_dry_run(const struct operation *o)
{
	return o->t->option[TOOL_OPTION_dry_run] != NULL;
}
/* Whether the plan may be carried out: by --yes, or by asking */
int confirm(struct operation *o);

/* Why a goal is not reached; "": it is */
struct verdict {
	char why[WHY_SIZE];
	bool is_final;	       /* waiting will not help */
	unsigned int grace_ms; /* nor will it once this reason has lasted so long; 0: no limit */
	size_t done, total;    /* for the progress bar; 0: there is none */
	uint64_t read_ms; /* how long the scheduler has taken; the next poll comes later then */
};
/* Both return false */
bool not_yet(struct verdict *v, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool never(struct verdict *v, const char *format, ...) __attribute__((format(printf, 2, 3)));

struct wait {
	struct tool *t;
	uint64_t end_ms;
	const char *failure, *advice; /* how the error begins and ends; advice may be NULL */
};
/* Polls until poll() returns true */
int wait_for(const struct wait *w, bool (*poll)(void *arg, struct verdict *v), void *arg);
typedef bool goal(struct operation *o, const void *arg, struct verdict *v);
/* The same for --timeout at most, with a fresh o->state for each poll */
int await(struct operation *o, goal *is_reached, const void *arg, const char *failure);
/* A goal: Pacemaker has nothing left to do for cotdb, Samba and the addresses */
bool is_settled(struct operation *o, const void *unused, struct verdict *v);

/* ---- pacemaker.c: its programs. False: why says what went wrong ---- */

/* The timeout for one question to Pacemaker or to the daemons */
unsigned int answer_ms(const struct operation *o);
/* A copy of o->t whose deadline is answer_ms() from now */
struct tool tool_brief(const struct operation *o);
bool pacemaker_read(const struct operation *o, struct cib **cib, char why[WHY_SIZE]);
/* Merges attributes and children into the element that matches; fails if none does */
bool pacemaker_modify(const struct operation *o, const char *xpath, xmlNode *change,
		      char why[WHY_SIZE]);
/* Adds the children of a <constraints>, unless the configuration has changed since o->state was read */
bool pacemaker_constrain(const struct operation *o, xmlNode *constraints, char why[WHY_SIZE]);
/* Succeeds also if nothing matches */
bool pacemaker_delete(const struct operation *o, const char *xpath, char why[WHY_SIZE]);
/* Sets a node attribute that lasts until Pacemaker stops on that node; value NULL deletes it */
bool pacemaker_set_transient(const struct operation *o, const char *node, const char *name,
			     const char *value, char why[WHY_SIZE]);
/* Whether the cluster still has the resources and constraints of that CIB */
bool pacemaker_is_unchanged(const struct operation *o, xmlDoc *planned_on, char why[WHY_SIZE]);
/* Applies what differs between the two in one transaction, unless the cluster has changed since `before` was read */
bool pacemaker_change(const struct operation *o, xmlDoc *before, xmlDoc *after, char why[WHY_SIZE]);

/* ---- cluster_state.c ---- */

bool cluster_state_read(struct operation *o, char why[WHY_SIZE]);
/* Reads the state for a command that is about to change something: waits until Pacemaker is idle, and refuses to work
 * beside another command */
int cluster_state_await_idle(struct operation *o);
void cluster_state_end(struct cluster_state *state);
/* Asks the daemons, at most once after each cluster_state_read() */
const struct picture *cluster_state_picture(struct operation *o);
/* A member node in that picture */
const struct node *cluster_state_node(struct operation *o, const struct cib_node *n);
/* Fails unless this node's daemon answers. A command needs it to ask the other nodes' daemons. */
int engine_require(const struct operation *o);
/* The configuration's version */
long cluster_state_epoch(const struct cluster_state *state);
/* NULL: there is none */
const struct cib_primitive *primitive_named(const struct cib *cib, const char *id);
const struct cib_node *node_running(const struct cib *cib, const struct cib_primitive *p);
/* NULL: it runs nowhere, or is no service address */
const struct cib_node *address_node(const struct cluster_state *state,
				    const struct cib_primitive *p);
bool runs_smbd(const struct cib *cib, const struct cib_node *n);
/* The connections of an address; UINT64_MAX: not known */
struct connection_count {
	uint64_t reported;   /* by Samba, or by `ctdb addtickle` */
	uint64_t other;	     /* to ports other than smbd's, a few seconds ago */
	bool are_kept;	     /* a move leaves the reported ones on their nodes */
	const char *why_not; /* NULL unless keep_connections is on; lent by the state */
};
struct connection_count connections_of(struct operation *o, const struct cib_primitive *p);
static inline bool move_resets(struct connection_count count)
{
	return count.other != 0 || (count.reported != 0 && !count.are_kept);
}
/* Adds them to a step of a plan, as "connections" and "other_connections" */
void connections_add(json *step, struct connection_count count);
/* "2 connections, and 1 to other ports"; the caller's to free() */
char *connections_text(struct connection_count count);
/* What a move does: "resets 2 connections", or "keeps ..."; the caller's to free() */
char *move_text(struct connection_count count);
/* Whether Pacemaker neither runs nor plans a start or stop of a service or an address on the node (NULL: on any) */
bool is_idle(const struct cluster_state *state, const struct cib_node *node, struct verdict *v);

/* Borrows the CIB until return; the caller ends *f with transition_end(), also after a failure */
bool forecast_make(const struct operation *o, xmlDoc *cib, struct transition *f,
		   char why[WHY_SIZE]);
bool will_run(const struct transition *f, const struct cib_primitive *p, const struct cib_node *n);
/* Whether smbd will run on that node; NULL: on any node */
bool will_run_smbd(const struct cib *cib, const struct transition *f, const struct cib_node *n);
/* Whether the resource stops on some node, where Pacemaker would not stop it anyway */
bool will_stop(const struct cluster_state *state, const struct transition *f,
	       const struct cib_primitive *p);
/* The same for a stop or a demotion */
bool will_disturb(const struct cluster_state *state, const struct transition *f,
		  const struct cib_primitive *p);

/* ---- hold.c: location constraints that last no longer than the command ---- */

struct hold {
	char id[64];  /* how the ids of its constraints begin */
	char end[32]; /* when they expire */
	time_t end_s;
	char removal[160];    /* the command with which an admin removes them */
	xmlNode *constraints; /* NULL: it has ended */
	pid_t guard;	      /* 0: they are not in the cluster */
	int release;
	uint64_t lifetime_ms;
};

/* n_waits: how many waits of --timeout it has to outlast */
void hold_init(const struct operation *o, struct hold *h, unsigned int n_waits);
/* node NULL: all nodes */
void hold_add(struct hold *h, const char *resource, const char *node, const char *score);
/* Adds a constraint without effect, so that the hold keeps other commands out even if it moves nothing */
void hold_claim(const struct operation *o, struct hold *h);
/* A copy of the current CIB with the hold's constraints, which the caller frees */
xmlDoc *hold_trial(const struct operation *o, const struct hold *h);
/* Forecasts the effect of the hold's constraints */
bool hold_forecast(const struct operation *o, const struct hold *h, struct transition *f,
		   char why[WHY_SIZE]);
/* Finds the constraints' final effects, also by way of smbd's node attribute. The caller frees *e, also after a
 * failure. */
int hold_effects(const struct operation *o, const struct hold *h, struct forecast_effects *e);
/* Takes back the constraint that was added last, before hold_begin() */
void hold_drop_last(struct hold *h);
/* Puts the constraints into the cluster; fails if o->state has another hold, or the configuration has changed since */
int hold_begin(struct operation *o, struct hold *h);
/* Removes the first constraint from the cluster ahead of the others */
int hold_lift_first(struct operation *o, const struct hold *h);
/* Must always be called. An inner hold ends first, and takes the outer one's constraints along. Returns code, the result
 * of the work in between, unless the constraints cannot be removed. */
int hold_end(struct operation *o, struct hold *h, int code);
/* Whether no other command has a constraint that has yet to expire. own may be NULL. */
bool hold_is_free(const struct cib *cib, const struct hold *own, struct verdict *v);

#endif
