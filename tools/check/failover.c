/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover.c: see failover.h. A node can be spared if the others keep quorum (votes.c), and if Pacemaker's scheduler,
 * asked about a CIB in which that node is lost, puts each address on a node with smbd. That needs no list of causes.
 * failover_resources.c asks the same about a resource that cannot start on a node.
 *
 * The cause is found by asking again. Whatever might be in the way is taken out of the CIB, and if the addresses are
 * served then, as much of it is put back as leaves them so. What remains out is the cause, and the scheduler has
 * already confirmed that removing it helps. Putting back halves at a time takes about 2 log n trials for each cause.
 *
 * Addresses that the admin has stopped, or that do not move with smbd, are not asked about.
 */
#include "config.h"
#include "failover.h"
#include "failover_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "lib/cib/cib_operation.h"
#include "lib/monotonic.h"
#include "votes.h"

#define RECHECK_S                                                                                  \
	900 /* as Pacemaker does by default, for rules whose next change it does not compute */
#define RETRY_S 60 /* after a trial has failed */

/* ---- the cause ---- */

static bool is_fixed(struct simulation *s, const struct loss *l)
{
	if (monotonic_ms() >= s->deadline_ms || !model_try(s, l))
		return false;
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		if (l->is_down[i] && !l->is_served[i])
			return false;
	}
	return true;
}

/* Puts back those of these n lifted obstacles that do no harm. is_needed: at least one is known to do harm. Returns
 * whether all were put back. */
static bool obstacles_narrow(struct simulation *s, const struct loss *l, const size_t *lifted,
			     size_t n, bool is_needed)
{
	if (!is_needed) {
		for (size_t i = 0; i < n; i++)
			s->obstacles[lifted[i]].is_lifted = false;
		if (is_fixed(s, l))
			return true;
		for (size_t i = 0; i < n; i++)
			s->obstacles[lifted[i]].is_lifted = true;
	}
	if (n > 1)
		(void)obstacles_narrow(s, l, lifted + n / 2, n - n / 2,
				       obstacles_narrow(s, l, lifted, n / 2, false));
	return false;
}

/*
 * Leaves the cause lifted, and returns its classes; 0: none was found. Unintended obstacles are suspected first, and
 * the admin's own constraints last. Those are never lifted together with attributes: a rule may need one to be set.
 * For the same reason, cotdb's own attribute is first lifted without the others, such as the one that smbd's agent sets.
 */
static unsigned int cause_find(struct simulation *s, const struct loss *l)
{
	static const unsigned int attempts[] = {
		OBSTACLE_LEFTOVER,
		OBSTACLE_LEFTOVER | OBSTACLE_MISSING,
		OBSTACLE_LEFTOVER | OBSTACLE_BARRED,
		OBSTACLE_LEFTOVER | OBSTACLE_BARRED | OBSTACLE_ATTRIBUTE,
		OBSTACLE_KNOWN,
		OBSTACLE_KNOWN | OBSTACLE_LEFTOVER,
		OBSTACLE_KNOWN | OBSTACLE_LEFTOVER | OBSTACLE_BARRED,
		OBSTACLE_KNOWN | OBSTACLE_LEFTOVER | OBSTACLE_BARRED | OBSTACLE_ATTRIBUTE,
		OBSTACLE_LEFTOVER | OBSTACLE_CONSTRAINT,
		OBSTACLE_KNOWN | OBSTACLE_LEFTOVER | OBSTACLE_CONSTRAINT,
	};
	size_t *lifted = calloc(s->n_obstacles + 1, sizeof(*lifted));
	uint64_t tried = 1; /* a bit for each set of classes */
	unsigned int cause = 0;
	bool is_found = false;

	for (size_t k = 0;
	     k < sizeof(attempts) / sizeof(attempts[0]) && lifted != NULL && !is_found; k++) {
		unsigned int classes = 0;
		size_t n = 0;

		for (size_t i = 0; i < s->n_obstacles; i++) {
			s->obstacles[i].is_lifted = (s->obstacles[i].class & attempts[k]) != 0;
			if (s->obstacles[i].is_lifted) {
				classes |= s->obstacles[i].class;
				lifted[n++] = i;
			}
		}
		is_found = (tried & UINT64_C(1) << classes) == 0 && is_fixed(s, l);
		tried |= UINT64_C(1) << classes;
		if (is_found)
			(void)obstacles_narrow(s, l, lifted, n, true);
	}
	free(lifted);
	/* A search that was cut short would blame what is harmless */
	is_found = is_found && monotonic_ms() < s->deadline_ms;
	for (size_t i = 0; i < s->n_obstacles; i++) {
		s->obstacles[i].is_lifted = s->obstacles[i].is_lifted && is_found;
		cause |= s->obstacles[i].is_lifted ? s->obstacles[i].class : 0;
	}
	return cause;
}

/* Names the loss, and the command that simulates it. OCF_ERR_INSTALLED bans a resource from a node at once. */
static void loss_add(const struct simulation *s, const struct loss *l, enum cib_rule rule,
		     const char *addresses, const char *causes, struct cib_findings *f)
{
	const struct cib_node *node = &s->settled->nodes[l->node - s->cib->nodes];
	struct cib_names failed = { .n = 0 };
	char event[CIB_TEXT_SIZE];

	(void)snprintf(event, sizeof(event), "%s", node->name);
	for (size_t i = 0; l->is_hit != NULL && i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];

		if (!l->is_failed[i] || !cib_history(node, p).is_started)
			continue;
		cib_names_add(&failed, p->id);
		(void)snprintf(event, sizeof(event), "%s_start_0@%s=%d", p->id, node->name,
			       OCF_NOT_INSTALLED);
	}
	cib_findings_add(f, rule, cib_node_id(node), "%s without %s%s%s%s", addresses, failed.text,
			 failed.n > 0 ? " on " : "", node->name, causes);
	cib_findings_cure(f,
			  "look for what keeps it from the other nodes: crm_simulate "
			  "--live-check --run --show-scores --show-utilization %s %s",
			  failed.n > 0 ? "--op-inject" : "--node-fail", cib_word(event).text);
}

void loss_report(struct simulation *s, const struct loss *l, struct cib_findings *f)
{
	struct cib_names addresses = { .n = 0 };
	char causes[CIB_TEXT_SIZE] = "";
	unsigned int cause;

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		if (l->is_down[i])
			cib_names_add(&addresses, s->cib->primitives[i].id);
	}
	if (addresses.n == 0)
		return;
	cause = cause_find(s, l);
	for (size_t i = 0, len = 0; i < s->n_obstacles; i++, len = strlen(causes)) {
		if (s->obstacles[i].is_lifted)
			(void)snprintf(causes + len, sizeof(causes) - len, "%s%s",
				       len == 0 ? "; cause: " : ", and ", s->obstacles[i].what);
	}
	if (l->node != NULL)
		loss_add(s, l,
			 cause == OBSTACLE_KNOWN ? CIB_RULE_FAILOVER_SUSPENDED
						 : CIB_RULE_FAILOVER_BLOCKED,
			 addresses.text, causes, f);
	else if (s->is_planned || (cause & ~(unsigned int)OBSTACLE_KNOWN) != 0)
		cib_findings_add(f, CIB_RULE_ADDRESS_NOWHERE, 0, "%s%s", addresses.text, causes);
	else
		return; /* health says that it is down, and there is nothing to add */
	if (cause != 0)
		obstacles_name_fix(s, f);
	for (size_t i = 0; i < s->n_obstacles; i++)
		s->obstacles[i].is_lifted = false;
}

/* ---- each node ---- */

bool loss_try(struct simulation *s, struct loss *l, struct cib_findings *f)
{
	if (!(s->settled == NULL ? model_settle(s, l) : model_try(s, l))) {
		cib_findings_add(f, CIB_RULE_FAILOVER_UNKNOWN, 0, "%s", s->error);
		return false;
	}
	for (size_t i = 0; i < s->cib->n_primitives; i++)
		l->is_down[i] = s->is_wanted[i] && !l->is_served[i];
	return true;
}

void addresses_drop(struct simulation *s, const struct loss *l)
{
	for (size_t i = 0; i < s->cib->n_primitives; i++)
		s->is_wanted[i] = s->is_wanted[i] && !l->is_down[i];
}

/* Tries the loss of each node, and adds to the *n losses. Returns whether the scheduler has answered. */
static bool nodes_try(struct simulation *s, struct loss *losses, size_t *n, struct cib_findings *f)
{
	FOR_EACH_CHILD (state, child_of(xmlDocGetRootElement(s->model), "status"), "node_state") {
		const char *name = attr_of(state, "uname");
		struct loss *l = &losses[*n];

		if (*n > s->cib->n_nodes || name == NULL || !model_is_up(state))
			continue;
		l->node = cib_node_named(s->cib, name);
		if (l->node == NULL || cib_node_id(l->node) == 0)
			continue;
		if (!loss_try(s, l, f))
			return false;
		for (size_t i = 0; i < s->cib->n_primitives; i++)
			l->is_down[i] = l->is_down[i] && !losses[0].is_down[i];
		++*n;
	}
	return true;
}

/* losses[0] is the case in which no node is lost. All nodes are tried before any cause is looked for, since time may
 * run out. */
static bool losses_try(struct simulation *s, struct loss *losses, bool may_fail_over,
		       struct cib_findings *f)
{
	bool is_answered = loss_try(s, &losses[0], f);
	size_t n = 1, before = f->n;

	if (!is_answered || (!s->has_smbd && !s->is_planned))
		return is_answered;
	may_fail_over = may_fail_over && s->has_smbd;
	if (!s->has_smbd && is_row_empty(s->cib, s->is_wanted))
		cib_findings_add(f, CIB_RULE_ADDRESS_NOWHERE, 0, "smbd would not run on any node");
	if (may_fail_over)
		is_answered = nodes_try(s, losses, &n, f);
	obstacles_find(s);
	for (size_t k = 0; k < n; k++)
		loss_report(s, &losses[k], f);
	for (size_t k = 0; k < n; k++)
		addresses_drop(s, &losses[k]);
	/* A search for a cause may have used up the time, and its finding stands */
	if (may_fail_over && is_answered && (f->n == before || monotonic_ms() < s->deadline_ms))
		is_answered = resources_try(s, f);
	obstacles_free(s, 0);
	return is_answered && monotonic_ms() < s->deadline_ms;
}

static void simulate(struct simulation *s, bool may_fail_over, struct cib_findings *f)
{
	size_t n = s->cib->n_nodes + 1, width = s->cib->n_primitives;
	struct loss *losses = calloc(n + 1, sizeof(*losses));
	bool *rows = calloc(n + 1, (width + 1) * sizeof(bool));

	f->is_out_of_memory |= losses == NULL || rows == NULL;
	for (size_t k = 0; k < n && !f->is_out_of_memory; k++)
		losses[k] =
		    (struct loss){ .is_down = rows + k * width, .is_served = rows + n * width };
	if (!f->is_out_of_memory && !losses_try(s, losses, may_fail_over, f) &&
	    s->end_s > time(NULL) + RETRY_S)
		s->end_s = time(NULL) + RETRY_S;
	free(losses);
	free(rows);
}

/* ---- what is asked, and whether it was asked before ---- */

/* A node from which cotdb is permanently excluded only votes. A node with a temporary ban is still a server. */
static size_t servers_find(struct simulation *s)
{
	xmlDoc *copy = xmlCopyDoc(s->model, 1);
	xmlNode *root = xmlDocGetRootElement(copy);
	char error[CIB_TEXT_SIZE];
	struct cib *lasting = NULL;
	size_t n = 0;

	for (xmlNode *c = child_of(child_of(child_of(root, "configuration"), "constraints"), NULL),
		     *next;
	     c != NULL; c = next) {
		next = next_of(c->next, NULL);
		if (obstacle_is_temporary(c))
			element_remove(c);
	}
	if (root != NULL)
		(void)cib_of_tree(root, &lasting, error, sizeof(error));
	for (size_t k = 0; k < s->cib->n_nodes; k++) {
		const struct cib_node *node = &s->cib->nodes[k];

		s->is_server[k] =
		    cib_node_id(node) != 0 && node->name != NULL &&
		    !cib_keeps_cotdb_off(lasting != NULL ? lasting : s->cib, node->name);
		n += s->is_server[k];
	}
	cib_free(lasting);
	xmlFreeDoc(copy);
	return n;
}

static size_t addresses_find(struct simulation *s, struct cib_findings *f)
{
	size_t n = 0;

	f->is_out_of_memory |= cib_movable(s->cib, s->is_wanted) != 0;
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		s->is_wanted[i] = s->is_wanted[i] && !s->cib->primitives[i].is_stopped;
		n += s->is_wanted[i];
	}
	return n;
}

static void answer_find(struct simulation *s, struct cib_findings *f)
{
	size_t n_addresses = addresses_find(s, f);
	size_t n_servers = n_addresses > 0 || s->is_planned ? servers_find(s) : 0;

	for (size_t k = 0; k < s->cib->n_nodes && n_servers == 1; k++) {
		if (s->is_server[k])
			cib_findings_add(f, CIB_RULE_ONE_SERVER, cib_node_id(&s->cib->nodes[k]),
					 "%s", s->cib->nodes[k].name);
	}
	if (n_servers > 1 || s->is_planned)
		simulate(s, n_servers > 1 && n_addresses > 0, f);
}

static void check_placement(const struct cib *cib, bool is_planned, int memory_fd,
			    unsigned int timeout_ms, struct cib_findings *f)
{
	struct simulation s = { .cib = cib,
				.model = model_new(cib),
				.is_planned = is_planned,
				.is_server = calloc(cib->n_nodes + 1, sizeof(bool)),
				.is_wanted = calloc(cib->n_primitives + 1, sizeof(bool)),
				.deadline_ms = monotonic_ms() + timeout_ms,
				.end_s = time(NULL) + RECHECK_S };
	char digest[MEMORY_DIGEST_SIZE];
	size_t first = f->n;

	if (s.model == NULL || s.is_server == NULL || s.is_wanted == NULL ||
	    !memory_digest(s.model, digest)) {
		f->is_out_of_memory = true;
	} else if (!memory_recall(memory_fd, digest, f)) {
		answer_find(&s, f);
		memory_keep(memory_fd, digest, s.end_s, f, first);
	}
	xmlFreeDoc(s.model);
	cib_free(s.settled);
	free(s.is_server);
	free(s.is_wanted);
}

void check_failover(const struct cib *cib, const struct cib_corosync *corosync, int memory_fd,
		    unsigned int timeout_ms, struct cib_findings *f)
{
	size_t n_nodes = 0;

	for (size_t k = 0; k < cib->n_nodes; k++)
		n_nodes += cib_node_id(&cib->nodes[k]) != 0;
	if (corosync->is_known)
		check_votes(corosync, f);
	else if (n_nodes > 1)
		cib_findings_add(f, CIB_RULE_VOTES_UNCHECKED, 0, "%s", "");
	/* Without quorum, and in maintenance-mode, nothing moves: no-quorum and unmanaged say so */
	if (n_nodes > 1 && !corosync->is_without_quorum &&
	    cib_hands_off(cib, NULL, NULL) == CIB_MANAGED)
		check_placement(cib, false, memory_fd, timeout_ms, f);
}

void check_failover_planned(const struct cib *planned, unsigned int timeout_ms,
			    struct cib_findings *f)
{
	check_placement(planned, true, -1, timeout_ms, f);
}
