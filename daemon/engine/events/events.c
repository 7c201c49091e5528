/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * events.c: compares the core's status with what it was, and puts the differences into the journal. It decides nothing.
 *
 * Every node records what it sees of the others, so that an event outlasts the node that it is about; `cotdb events`
 * merges the records. What an engine finds when it starts is no event: the others have recorded it when it happened.
 *
 * The group does not show why an engine has left. Its supervisor does: it announces that the engine was stopped or
 * has failed, or it disappears silently, and then the node is lost.
 */
#include "config.h"
#include "events.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/journal.h"
#include "daemon/common/log.h"
#include "daemon/engine/cluster/cluster.h"

/* A node, as this engine has recorded it */
struct events_node {
	uint64_t active_boot_id;  /* of its last active engine */
	bool is_running;	  /* its supervisor has not announced the end of that */
	uint32_t lost_generation; /* 0: it is not lost */
	uint64_t kept_out_boot_id, fenced_boot_id, unfenced_boot_id;
};

struct events {
	struct events_node node[CORE_MAX_NODES];
	uint32_t lost_db[CORE_MAX_DBS];
	size_t lost_dbs;
	uint32_t recovered_generation, losses;
	bool was_active, was_quorate, has_lost_quorum;
};

static const char *name_of(const struct engine *e, struct pnn pnn)
{
	const char *name = pnn.v == e->pnn ? e->node_name : core_node_name(e->core, pnn);

	return name[0] != '\0' ? name : "an unnamed node";
}

static struct event event_about(const struct engine *e, enum event_kind kind,
				struct incarnation inc)
{
	return (struct event){ .kind = kind, .node = name_of(e, inc.pnn), .key = inc.boot_id };
}

/* NULL: nothing is recorded, or no node can have that number */
static struct events_node *node_of(const struct engine *e, struct pnn pnn)
{
	return e->events != NULL && pnn_is_valid(pnn) ? &e->events->node[pnn.v] : NULL;
}

/* ---- differences ---- */

static void node_journal_change(struct engine *e, const struct core_node_status *n,
				uint32_t generation)
{
	struct event event =
	    event_about(e, EVENT_NODE_JOINED, (struct incarnation){ n->pnn, n->boot_id });
	struct events_node *was = node_of(e, n->pnn);

	if (n->state == CORE_NODE_KEPT_OUT && was->kept_out_boot_id != n->boot_id) {
		was->kept_out_boot_id = n->boot_id;
		event.kind = EVENT_NODE_KEPT_OUT;
		event.subject = reason_row(n->reason)->name;
		journal_add(&event, "%s is not admitted: %s", event.node,
			    reason_row(n->reason)->text);
	}
	if (n->state != CORE_NODE_ACTIVE)
		return;
	if (was->active_boot_id == n->boot_id &&
	    (was->lost_generation == 0 || was->lost_generation == generation))
		return;
	was->active_boot_id = n->boot_id;
	was->is_running = true;
	was->lost_generation = 0;
	if (e->events->was_active || n->pnn.v == e->pnn)
		journal_add(&event, "%s joined the cluster", event.node);
}

/* Between two active views the other nodes' states are those of the old generation */
static void nodes_journal_changes(struct engine *e, const struct core_status *s)
{
	struct core_node_status n;

	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (s->view == CORE_VIEW_ACTIVE || (n.pnn.v == e->pnn && s->generation == 0))
			node_journal_change(e, &n, s->generation);
	e->events->was_active |= s->view == CORE_VIEW_ACTIVE;
}

static void quorum_journal_change(struct engine *e)
{
	struct events *v = e->events;
	bool is_quorate = cluster_is_quorate(e);

	if (v->was_quorate && !is_quorate) {
		v->has_lost_quorum = true;
		journal_add(&(struct event){ .kind = EVENT_QUORUM_LOST }, "quorum was lost");
	} else if (!v->was_quorate && is_quorate && v->has_lost_quorum) {
		journal_add(&(struct event){ .kind = EVENT_QUORUM_REGAINED }, "quorum is back");
	}
	v->was_quorate = is_quorate;
}

static void recovery_journal(struct engine *e, const struct core_status *s)
{
	const struct core_recovery *r = &s->recovery;
	struct event event = { .kind = EVENT_RECOVERED, .key = r->generation };
	uint64_t fencing_ms = ms_since(r->fenced_ms, r->unfenced_ms);
	char fencing[64] = "";

	if (r->swept_ms == 0 || r->generation == e->events->recovered_generation ||
	    !pnn_is_known(s->leader))
		return;
	e->events->recovered_generation = r->generation;
	event.node = name_of(e, s->leader);
	event.duration_ms = r->swept_ms > r->begin_ms ? r->swept_ms - r->begin_ms : 1;
	if (fencing_ms > 0)
		(void)snprintf(fencing, sizeof(fencing), " (%.3f s waiting for absent nodes)",
			       (double)fencing_ms / 1e3);
	journal_add(&event, "recovered in %.3f s%s; generation %u, leader %s",
		    (double)event.duration_ms / 1e3, fencing, r->generation, event.node);
}

static void database_journal_change(struct events *v, const struct core_db_info *db)
{
	struct event event = { .kind = EVENT_DATABASE_LOST, .subject = db->name };
	size_t i = 0;

	while (i < v->lost_dbs && v->lost_db[i] != db->db_id)
		i++;
	if (db->is_lost && i == v->lost_dbs && i < CORE_MAX_DBS) {
		v->lost_db[v->lost_dbs++] = db->db_id;
		journal_add(&event, "%s is not served: no active node has a good and current file",
			    db->name);
	} else if (!db->is_behind && i < v->lost_dbs) {
		v->lost_db[i] = v->lost_db[--v->lost_dbs];
		event.kind = EVENT_DATABASE_SERVED;
		journal_add(&event, "%s is served again", db->name);
	}
}

static void losses_journal(struct engine *e)
{
	struct event event = { .kind = EVENT_LOSS_ACCEPTED };
	struct core_floors_status s;

	core_floors_status(e->core, &s);
	event.subject = s.was_by_option ? "option" : "command";
	for (; e->events->losses < s.losses; e->events->losses++)
		journal_add(
		    &event,
		    "%s accepted a loss: persistent databases may lack acknowledged changes",
		    s.was_by_option ? "the option accept_loss" : "an admin");
}

void events_look(struct engine *e)
{
	struct core_db_info db;
	struct core_status s;

	if (e->events == NULL)
		return;
	journal_restore();
	core_status(e->core, &s);
	quorum_journal_change(e);
	nodes_journal_changes(e, &s);
	losses_journal(e);
	for (size_t i = 0; s.view == CORE_VIEW_ACTIVE && core_db_info(e->core, i, &db) == 0; i++)
		database_journal_change(e->events, &db);
	recovery_journal(e, &s);
}

/* ---- the end of another node's engine ---- */

void events_resolved(struct engine *e, struct incarnation inc, bool is_left)
{
	struct events_node *was = node_of(e, inc.pnn);
	struct event event;

	if (was == NULL || !was->is_running || was->active_boot_id != inc.boot_id)
		return;
	was->is_running = false;
	event = event_about(e, is_left ? EVENT_NODE_LEFT : EVENT_ENGINE_FAILED, inc);
	journal_add(&event, is_left ? "%s left the cluster" : "cotdb-engine failed on %s",
		    event.node);
}

void events_supervisor_gone(struct engine *e, struct pnn pnn, bool is_lost)
{
	struct events_node *was = node_of(e, pnn);
	struct event event;

	if (was == NULL || was->active_boot_id == 0 || was->lost_generation != 0 || pnn.v == e->pnn)
		return;
	if (!is_lost && !was->is_running)
		return;
	was->lost_generation = core_generation(e->core);
	event = event_about(e, EVENT_NODE_LOST, (struct incarnation){ pnn, was->active_boot_id });
	journal_add(&event, "%s was lost", event.node);
}

void events_fenced(struct engine *e, struct incarnation inc, const char *by, const char *requester)
{
	struct events_node *was = node_of(e, inc.pnn);
	struct event event;

	if (was == NULL || was->fenced_boot_id == inc.boot_id)
		return;
	was->fenced_boot_id = inc.boot_id;
	event = event_about(e, EVENT_NODE_FENCED, inc);
	event.peer = by;
	event.subject = requester;
	journal_add(&event, "%s was fenced%s%s%s%s", event.node, by[0] != '\0' ? " by " : "", by,
		    requester[0] != '\0' ? ", at the request of " : "", requester);
}

void events_fencing_failed(struct engine *e, struct incarnation inc, const char *why)
{
	struct events_node *was = node_of(e, inc.pnn);
	struct event event;

	if (was == NULL || was->unfenced_boot_id == inc.boot_id)
		return;
	was->unfenced_boot_id = inc.boot_id;
	event = event_about(e, EVENT_FENCING_FAILED, inc);
	journal_add(&event, "fencing of %s failed: %s", event.node, why);
}

/* ---- this engine ---- */

int events_open(struct engine *e)
{
	const char *run_dir = e->options->text[OPTION_run_dir];
	int rc = journal_open(run_dir, true);
	const struct journal_entry *entry;

	if (rc != 0)
		log_warning("cannot open the file of events; this node forgets them when "
			    "cotdb-engine exits | file=%s/" JOURNAL_FILE " error=%s",
			    run_dir, strerror(-rc));
	e->events = calloc(1, sizeof(*e->events));
	if (e->events == NULL)
		return -ENOMEM;
	/* An engine is often evicted before it hears that quorum is back */
	for (size_t i = 0; (entry = journal_at(i)) != NULL; i++)
		if (entry->kind == EVENT_QUORUM_LOST || entry->kind == EVENT_QUORUM_REGAINED)
			e->events->has_lost_quorum = entry->kind == EVENT_QUORUM_LOST;
	return 0;
}

/* Whether the journal has an engine of this node that was not stopped in order */
static bool is_restart(void)
{
	const struct journal_entry *entry;
	uint64_t boot_id = 0;

	for (size_t i = 0; (entry = journal_at(i)) != NULL; i++) {
		if (entry->kind == EVENT_ENGINE_STARTED || entry->kind == EVENT_ENGINE_RESTARTED)
			boot_id = entry->key;
		else if (entry->kind == EVENT_NODE_LEFT && entry->key == boot_id)
			boot_id = 0;
	}
	return boot_id != 0;
}

void events_started(struct engine *e)
{
	struct event event = { .node = e->node_name, .key = e->boot_id };

	event.kind = is_restart() ? EVENT_ENGINE_RESTARTED : EVENT_ENGINE_STARTED;
	journal_add(&event, "cotdb-engine " PACKAGE_VERSION " %s on %s",
		    event.kind == EVENT_ENGINE_STARTED ? "started" : "was restarted", event.node);
}

void events_close(struct engine *e)
{
	struct event event = { .node = e->node_name, .key = e->boot_id };

	if (e->events == NULL)
		return;
	if (e->is_leaving && e->stop_reason == REASON_STOPPING) {
		event.kind = EVENT_NODE_LEFT;
		journal_add(&event, "%s left the cluster", event.node);
	} else {
		event.kind = EVENT_ENGINE_FAILED;
		journal_add(&event, "cotdb-engine failed on %s: %s",
			    event.node[0] != '\0' ? event.node : "this node", e->stop_text);
	}
	free(e->events);
	e->events = NULL;
}
