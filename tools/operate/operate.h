/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * operate.h: cotdb-operate, the program behind `cotdb addresses add|remove|balance|empty|allow`,
 * `cotdb rolling-restart` and `cotdb wait-serving`.
 */
#ifndef COTDB_OPERATE_H
#define COTDB_OPERATE_H

#include "tools/change/address_config.h"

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
void clients_report_forecast(struct operation *o, const struct transition *f);
/* The printed lines for the report's "clients"; the caller's to put */
json *clients_describe(json *clients);

/* Prints what the nodes have found in smb.conf that ends kept connections */
void keeping_remarks_print(struct operation *o);
/* Sets the "user" of each element of the list from its "uid" */
void users_add(json *list);

/* ---- followers.c: the resources of ocf:cotdb:nfs and ocf:cotdb:events ---- */

#define FOLLOWERS_FAILURE "not all resources are back"
/* Whether an NFS server runs on one of these nodes or addresses; if both lists are NULL, anywhere */
bool nfs_runs_with(const struct operation *o, json *nodes, json *addresses);
/* Names those that have failed already */
void followers_announce(struct operation *o);
/* Sets the report's "followers" to those that run, before a change */
void followers_record(struct operation *o);
/* Adds one that is no clone, and has yet to start */
void follower_expect(struct operation *o, const char *id);
/* Waits until these run where they should, and then records them anew. If there are any, it reads o->state again. */
int followers_await(struct operation *o, const char *failure);

/* ---- disconnect.c: the clients of a node whose addresses have left ---- */

static inline bool is_gentle(const struct operation *o)
{
	return o->t->option[TOOL_OPTION_gentle] != NULL;
}
/* --grace; false: it is no time */
bool grace_read(const struct tool *t, unsigned int *ms);
/* How many waits of --timeout a hold has to outlast for clients_disconnect() */
unsigned int grace_waits(const struct operation *o);
/* Prints what clients_disconnect() will do */
void disconnect_announce(const struct operation *o);
/* Whether connections may be ended now. It has to be asked before each round that ends any. If not,
 * the wait goes on until --grace is over, unless the verdict is final. */
typedef bool disconnect_guard(struct operation *o, struct verdict *v);
/* Ends each connection that the node keeps when that loses nothing, and the rest after --grace. Sets the step's "emptied".
 * Borrows nothing from o->state. may_end is NULL if a hold keeps other commands out. */
int clients_disconnect(struct operation *o, const struct cib_node *n, json *step,
		       disconnect_guard *may_end);

/* ---- empty.c ---- */

/* Whether its clients are waited for, once its addresses have left */
bool node_is_emptied(struct operation *o, const struct cib_node *n);
/* With --gentle, fails if a move of the node's addresses would reset a connection */
int moves_check_gentle(struct operation *o, const struct cib_node *n);

/* ---- stay_empty.c: --until-reboot, for the report's "node" ---- */

struct spread;
/* Fails if the rules would do more than the planned moves, or would be a ban */
int stay_empty_judge(const struct spread *s, const struct cib_node *n);
/* Both set the report's "stays_empty", and read o->state again */
int stay_empty_begin(struct operation *o);
int stay_empty_end(struct operation *o, const struct cib_node *n);
/* A disconnect_guard: the node still stays empty, and has no address */
bool stay_empty_lasts(struct operation *o, struct verdict *v);

/* ---- balance.c ---- */

/* Whether the node may give and take addresses. If not, this prints why. */
bool server_check(struct operation *o, const struct cib_node *n);
/* Makes those moves towards an even spread that reset nobody, and adds them to the list. It does not ask. */
int addresses_balance_gently(struct operation *o, json *moves);

/* ---- restart_faults.c ---- */

bool allows_outage(const struct operation *o);
/* Lists, for each node, the faults that --allow-outage accepts */
void faults_accept(struct operation *o);
/* Whether the node serves, or has only faults that were accepted before the first restart */
bool node_passes(struct operation *o, const struct cib_node *n, struct verdict *v);
/* A share that is not optional, and that only this node serves; NULL: none */
const char *share_lost(struct operation *o, const struct transition *f, const struct node *n);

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

/* ---- restart_moves.c: the addresses in a rolling restart, whose plan is the report's "nodes" ---- */

/* Prints how often the addresses will move, and whom the plan will hurt. */
void moves_announce(struct operation *o);
/* Adds to h, which may be the ban of the node itself, the constraints that say where its addresses go. */
int moves_steer(struct operation *o, const struct cib_node *n, const struct hold *ban,
		struct hold *h);
/* Whether the nodes are emptied before they restart */
bool restart_empties(const struct operation *o);
/* Updates the report's "addresses" from o->state, and adds what has changed to its "moves". */
void moves_note(struct operation *o);
/* Waits for Pacemaker, and prints where the addresses have ended up. */
int moves_conclude(struct operation *o);

/* ---- restart_order.c ---- */

/* Sorts the plan's steps */
void steps_order(struct operation *o, json *steps);

/* ---- remove.c, also for add.c. steps: a list of objects, each with a "resource" ---- */

/* Names what else the forecast stops, also as the report's "also_stops"; fails if that is a service */
int others_report(struct operation *o, const struct transition *f, json *steps);

/* ---- the commands ---- */

int ban_serve(struct operation *o, const char *mode, const char *resource, char *nodes);
int wait_serving(struct operation *o);
int rolling_restart(struct operation *o);
int addresses_add(struct operation *o);
int addresses_remove(struct operation *o);
int addresses_balance(struct operation *o);
int addresses_empty(struct operation *o);
int addresses_allow(struct operation *o);

/* ---- dns_name.c ---- */

#define DNS_NAME_WORDS 6
/* Prints the member "dns_name" of a node's facts, and returns an exit code. The words are the duty, the path of
 * smb.conf, and its netbios name, realm, dns hostname and additional dns hostnames. The duty is "test"; or "restore",
 * which also registers a name that is gone; or "renew", which also renews old records. */
int dns_name_serve(struct operation *o, char *const words[DNS_NAME_WORDS]);

#endif
