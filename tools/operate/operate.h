/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * operate.h: cotdb-operate, the program behind `cotdb addresses add|remove|balance`, `cotdb rolling-restart` and
 * `cotdb wait-serving`.
 *
 * No command decides where a resource may run. Each asks Pacemaker's scheduler what a change would do, shows that, makes
 * the change, and waits for its goal. Everything is read from the CIB, which is there on a node whose daemon is stopped.
 *
 * Functions that return an int return 0, or the exit code of what they have reported through tool_fail().
 */
#ifndef COTDB_OPERATE_H
#define COTDB_OPERATE_H

#include <libxml/hash.h>
#include <stdlib.h>
#include "daemon/cib/cib_xml.h"
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "tools/check/failover.h"
#include "tools/check/survey.h"
#include "tools/common/progress.h"
#include "tools/common/text_list.h"
#include "tools/common/tool.h"
#include "tools/cotdb/health/picture.h"

#define WHY_SIZE 600

/* What the scheduler would do with a CIB */
struct forecast {
	xmlDoc *graph;
	xmlHashTable *actions; /* by operation, resource and node */
};

/* The cluster at one moment. The next cluster_state_read() invalidates everything borrowed from it. */
struct cluster_state {
	struct cib *cib;
	bool *is_address; /* by primitive: it moves with smbd */
	struct forecast next;
	struct picture picture; /* by cluster_state_picture() */
};

struct operation {
	struct tool *t;
	struct cluster_state state;
	json *report;	   /* what --json prints */
	uint64_t input_ms; /* when the command was typed, or its question answered */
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

/* ---- dialogue.c ---- */

/* From now on SIGINT, SIGTERM and SIGHUP end the next wait, so that the command can clean up and report */
void interrupts_catch(void);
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
};
/* Both return false */
bool not_yet(struct verdict *v, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool never(struct verdict *v, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Polls until the goal is reached, for --timeout at most. failure: how the error begins. */
int await(struct operation *o,
	  bool (*goal)(struct operation *o, const void *arg, struct verdict *v), const void *arg,
	  const char *failure);
/* A goal: Pacemaker has nothing left to do for cotdb, Samba and the addresses */
bool is_settled(struct operation *o, const void *unused, struct verdict *v);

/* ---- pacemaker.c: its programs. False: why says what went wrong ---- */

/* The timeout for one question to Pacemaker or to the daemons */
unsigned int answer_ms(const struct operation *o);
bool pacemaker_read(const struct operation *o, struct cib **cib, char why[WHY_SIZE]);
/* Merges attributes and children into the element that matches; fails if none does */
bool pacemaker_modify(const struct operation *o, const char *xpath, xmlNode *change,
		      char why[WHY_SIZE]);
/* Adds the children of a <constraints>, unless the configuration has changed since o->state was read */
bool pacemaker_constrain(const struct operation *o, xmlNode *constraints, char why[WHY_SIZE]);
/* Succeeds also if nothing matches */
bool pacemaker_delete(const struct operation *o, const char *xpath, char why[WHY_SIZE]);
/* Applies, in one transaction, what differs between the CIB of o->state and this one */
bool pacemaker_change(const struct operation *o, xmlDoc *after, char why[WHY_SIZE]);
/* The caller frees the result. */
char *xml_text(xmlNode *n);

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
/* A copy of the CIB to try changes on, which the caller frees; and a section of its configuration */
xmlDoc *cluster_state_copy_cib(const struct cluster_state *state);
xmlNode *section_of(xmlDoc *doc, const char *name);
/* NULL: there is none */
const struct cib_primitive *primitive_named(const struct cib *cib, const char *id);
const struct cib_node *node_running(const struct cib *cib, const struct cib_primitive *p);
bool runs_smbd(const struct cib *cib, const struct cib_node *n);
/* Number of client connections to that address; UINT64_MAX: not known */
uint64_t connections_of(struct operation *o, const struct cib_primitive *p);
/* Whether Pacemaker neither runs nor plans a start or stop of a service or an address on the node (NULL: on any) */
bool is_idle(const struct cluster_state *state, const struct cib_node *node, struct verdict *v);

/* Borrows the CIB until return; the caller ends *f with forecast_end(), also after a failure */
bool forecast_make(const struct operation *o, xmlDoc *cib, struct forecast *f, char why[WHY_SIZE]);
void forecast_end(struct forecast *f);
/* The graph's <rsc_op>, or NULL */
xmlNode *forecast_action(const struct forecast *f, const char *operation, const char *id,
			 const char *node);
bool forecast_has(const struct forecast *f, const char *operation, const char *id,
		  const char *node);
bool will_run(const struct forecast *f, const struct cib_primitive *p, const struct cib_node *n);
/* Whether smbd will run on that node; NULL: on any node */
bool will_run_smbd(const struct cib *cib, const struct forecast *f, const struct cib_node *n);
/* Whether the resource stops on some node, where Pacemaker would not stop it anyway */
bool will_stop(const struct cluster_state *state, const struct forecast *f,
	       const struct cib_primitive *p);

/* ---- gate.c ---- */

/* Whether that node serves users, or is ready to as the passive one */
bool node_serves_users(struct operation *o, const struct cib_node *n, struct verdict *v);
/* The same, but it may have failed tests */
bool node_has_started(struct operation *o, const struct cib_node *n, struct verdict *v);

/* ---- clients.c: whom planned work will hurt ---- */

/* Prints which clients of these nodes or addresses have open files and locks that are not persistent, or why that is
 * unknown, and sets the report's "clients". Borrows the two lists of texts. If both are NULL, all clients count. */
void clients_report(struct operation *o, json *nodes, json *addresses);
/* The same for the addresses and the smbd that the forecast stops */
void clients_report_forecast(struct operation *o, const struct forecast *f);
/* The printed lines for the report's "clients"; the caller's to put */
json *clients_describe(json *clients);

/* ---- restart_faults.c ---- */

bool allows_outage(const struct operation *o);
/* Lists, for each node, the faults that --allow-outage accepts */
void faults_accept(struct operation *o);
/* Whether the node serves, or has only faults that were accepted before the first restart */
bool node_passes(struct operation *o, const struct cib_node *n, struct verdict *v);
/* A share that is not optional, and that only this node serves; NULL: none */
const char *share_lost(struct operation *o, const struct forecast *f, const struct node *n);

/* ---- restart.c, for update.c ---- */

/* Why the node is left alone, or NULL */
const char *node_skip_reason(struct operation *o, const struct cib_node *n);
/* Whether the command line names this node, or none */
bool node_is_chosen(const struct tool *t, const struct cib_node *n);
/* A goal: every node that is in service serves */
bool all_serve(struct operation *o, const void *unused, struct verdict *v);
bool addresses_run(const struct operation *o, struct verdict *v);

/* ---- update.c: a new Samba ---- */

/* A goal: all nodes serve, and have reported an installed Samba that runs and accepts smb.conf */
bool all_may_restart(struct operation *o, const void *unused, struct verdict *v);
/* Compares the versions, and prints what they require; fails if that is impossible or not allowed */
int update_plan(struct operation *o);
/* Whether the plan restarts all nodes together, which update_run() does */
bool update_is_together(const struct operation *o);
int update_run(struct operation *o);
/* Whether the joint restart leaves nothing to restart on this node */
bool update_covers(struct operation *o, const struct cib_node *n);
/* Before one node is stopped: fails if Samba no longer allows that, or is not the planned one */
int update_check(struct operation *o);
/* Whether a node that is back runs the planned version */
bool update_has_reached(struct operation *o, const struct cib_node *n, struct verdict *v);

/* ---- update_obstacles.c ---- */

/* Whether nothing is known that would keep smbd, or cotdb too, from starting once it has stopped on all nodes */
bool all_can_start(struct operation *o, bool with_cotdb, struct verdict *v);

/* ---- together.c: a restart of Samba on all nodes at once ---- */

/* Whether Pacemaker would stop all, and only then start all. Sets the plan's "resource", "parameter" and "also_stops". */
bool together_judge(struct operation *o, bool with_cotdb, json *plan, struct verdict *v);
/* Requests the restart that has been judged on the current o->state, unless the configuration has changed since */
int together_begin(struct operation *o, json *plan);

/* ---- hold.c: location constraints that last no longer than the command ---- */

struct hold {
	char id[64];	      /* how the ids of its constraints begin */
	char end[32];	      /* when they expire */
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
/* A copy of the current CIB with the hold's constraints, which the caller frees */
xmlDoc *hold_trial(const struct operation *o, const struct hold *h);
/* Forecasts the effect of the hold's constraints */
bool hold_forecast(const struct operation *o, const struct hold *h, struct forecast *f,
		   char why[WHY_SIZE]);
/* Finds the constraints' final effects, also by way of smbd's node attribute. The caller frees *e, also after a
 * failure. */
int hold_effects(const struct operation *o, const struct hold *h, struct failover_effects *e);
/* Takes back the constraint that was added last, before hold_begin() */
void hold_drop_last(struct hold *h);
/* Puts the constraints into the cluster; fails if o->state has another hold, or the configuration has changed since */
int hold_begin(struct operation *o, struct hold *h);
/* Removes the first constraint from the cluster ahead of the others */
int hold_lift_first(struct operation *o, const struct hold *h);
/* Must always be called. Returns code, the result of the work in between, unless the constraints cannot be removed. */
int hold_end(struct operation *o, struct hold *h, int code);
/* Whether no other command has a constraint that has yet to expire */
bool hold_is_free(const struct cib *cib, struct verdict *v);

/* ---- restart_moves.c: the addresses in a rolling restart, whose plan is the report's "nodes" ---- */

/* Prints how often the addresses will move, and whom the plan will hurt. */
void moves_announce(struct operation *o);
/* Adds to the ban of a node the constraints that say where its addresses go. */
int moves_steer(struct operation *o, const struct cib_node *n, struct hold *h);
/* Updates the report's "addresses" from o->state, and adds what has changed to its "moves". */
void moves_note(struct operation *o);
/* Waits for Pacemaker, and prints where the addresses have ended up. */
int moves_conclude(struct operation *o);

/* ---- remove.c, also for add.c. steps: a list of objects, each with a "resource" ---- */

/* Whether the element names the resource in an attribute. Sets do not count. */
bool refers_to(const xmlNode *constraint, const char *id);
/* Deletes the resources, and everything that refers to them */
bool resources_delete(const struct operation *o, json *steps, char why[WHY_SIZE]);
/* Names what else the forecast stops, also as the report's "also_stops"; fails if that is a service */
int others_report(struct operation *o, const struct forecast *f, json *steps);

/* ---- the commands ---- */

int ban_serve(struct operation *o, const char *mode, const char *resource, const char *node);
int wait_serving(struct operation *o);
int rolling_restart(struct operation *o);
int addresses_add(struct operation *o);
int addresses_remove(struct operation *o);
int addresses_balance(struct operation *o);

/* ---- dns_name.c ---- */

#define DNS_NAME_WORDS 6
/* Prints the member "dns_name" of a node's facts, and returns an exit code. The words are the duty, the path of
 * smb.conf, and its netbios name, realm, dns hostname and additional dns hostnames. The duty is "test"; or "restore",
 * which also registers a name that is gone; or "renew", which also renews old records. */
int dns_name_serve(struct operation *o, char *const words[DNS_NAME_WORDS]);

#endif
