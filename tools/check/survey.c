/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * survey.c: what `cotdb health` needs to know of Pacemaker, corosync and the configuration. It kills this program when
 * its time is up, so each result is printed at once, as a JSON object on a line of its own:
 *
 *  { "pacemaker": { "nodes": [ { "pnn": 0, "name": "node1", "state": "online" | "lost" | "fenced" | "offline",
 *                                "is_voter": false, "is_standby": false, "is_banned": false, "is_in_maintenance": false,
 *                                "cotdb", "smbd", "winbindd": { "is_started": false, "stopped_ms": 5000 (for how long),
 *                                                               "degraded": "why" (by its monitor) }
 *                                   (null: it is not configured, or not meant to run there) }, ... ],
 *                   "cotdb", "smbd": RESOURCE (null: none), "addresses": [ RESOURCE, ... ],
 *                   "unfinished_setup": "cotdb setup ..." (the command that finishes it; null: there is none) } },
 *     or { "pacemaker_error": "why" }
 *     (RESOURCE: { "resource": "c_smbd", "is_disabled": false, "is_held": false (disabled by cotdb setup),
 *                  "stopped_ms": 5000 (on all online nodes) })
 *  { "corosync": { "pnn": 0, "name": "node1" (of this node), "is_quorate": true } }
 *  { "findings": [ as cotdb check prints them ] }, again when there may be more; and at last { "is_checked": true }
 */
#include "config.h"
#include "check.h"

#include <string.h>
#include <time.h>
#include "daemon/cib/cib_corosync.h"
#include "daemon/cib/cib_fetch.h"
#include "lib/json_add.h"
#include "smbd.h"
#include "tools/common/json_print.h"

#define SETUP_COMMAND	 "cotdb setup"
#define SETUP_HOLD	 "cotdb-setup" /* a meta attribute of an smbd that setup has yet to start */
#define SETUP_UNFINISHED "cotdb-setup-unfinished" /* a cluster property: the command, or "true" */

/* Takes the value */
static void line_print(const char *name, json *value)
{
	json *line = json_object_new_object();

	json_object_object_add(line, name, value);
	(void)json_print(stdout, line, JSON_ON_A_LINE);
}

static void stopped_add(json *to, const struct cib_history *h)
{
	int64_t now_s = time(NULL);

	if (!h->is_started && h->changed_s > 0 && h->changed_s <= now_s)
		add_number(to, "stopped_ms", (uint64_t)(now_s - h->changed_s) * 1000);
}

static bool runs_winbindd(const struct cib_primitive *p)
{
	return cib_is_winbindd(p) ||
	       (cib_is_smbd(p) && cib_is_true(cib_param(p, "winbindd").text, false));
}

/* Active and passive: an smbd that is no clone runs on one node */
static bool smbd_is_elsewhere(const struct cib *cib, const struct cib_node *node,
			      const struct cib_primitive *p)
{
	if (!cib_is_smbd(p) || p->clone_id != NULL || cib_history(node, p).is_started)
		return false;
	for (size_t i = 0; i < cib->n_nodes; i++)
		if (cib_history(&cib->nodes[i], p).is_started)
			return true;
	return false;
}

static json *service_json(const struct cib *cib, const struct cib_node *node,
			  bool (*is_it)(const struct cib_primitive *p))
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		struct cib_history history;
		json *to;

		if (!is_it(p) || cib_keeps_off(cib, i, node->name) ||
		    smbd_is_elsewhere(cib, node, p))
			continue;
		history = cib_history(node, p);
		to = json_object_new_object();
		add_bool(to, "is_started", history.is_started);
		if (history.degraded != NULL)
			add_text(to, "degraded", history.degraded);
		stopped_add(to, &history);
		return to;
	}
	return NULL;
}

static json *node_json(const struct cib *cib, const struct cib_node *node)
{
	static const char *const states[] = { [CIB_NODE_ONLINE] = "online",
					      [CIB_NODE_LOST] = "lost",
					      [CIB_NODE_FENCED] = "fenced",
					      [CIB_NODE_OFFLINE] = "offline" };
	json *to = json_object_new_object();
	struct cib_standby standby;

	cib_standby(cib, cib_node_id(node), time(NULL), &standby);
	add_number(to, "pnn", cib_node_id(node) - 1);
	add_text(to, "name", node->name);
	add_text(to, "state", states[cib_node_presence(node)]);
	add_bool(to, "is_voter", cib_keeps_cotdb_off(cib, node->name));
	add_bool(to, "is_standby", standby.is != STANDBY_OFF);
	add_bool(to, "is_banned", standby.is == STANDBY_BANNED);
	add_bool(to, "is_in_maintenance", standby.hands_off != CIB_MANAGED);
	json_object_object_add(to, "cotdb", service_json(cib, node, cib_is_cotdb));
	json_object_object_add(to, "smbd", service_json(cib, node, cib_is_smbd));
	json_object_object_add(to, "winbindd", service_json(cib, node, runs_winbindd));
	return to;
}

static bool has_hold(const struct cib *cib, const struct cib_primitive *p)
{
	return cib_is_smbd(p) && cib_meta(cib, p, SETUP_HOLD).text != NULL;
}

/* Release 0.4 leaves only the hold. NULL: no setup is unfinished. */
static const char *setup_command(const struct cib *cib)
{
	const char *value = cib_property(cib, SETUP_UNFINISHED);

	if (value != NULL)
		return strncmp(value, SETUP_COMMAND " ", strlen(SETUP_COMMAND " ")) == 0
			   ? value
			   : SETUP_COMMAND;
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (has_hold(cib, &cib->primitives[i]))
			return SETUP_COMMAND;
	return NULL;
}

static json *resource_json(const struct cib *cib, const struct cib_primitive *p)
{
	json *to = json_object_new_object();
	struct cib_history last = { .is_started = false };

	for (size_t i = 0; i < cib->n_nodes && !last.is_started; i++) {
		struct cib_history there = cib_history(&cib->nodes[i], p);

		if (there.is_started || there.changed_s > last.changed_s)
			last = there;
	}
	add_text(to, "resource", p->clone_id != NULL ? p->clone_id : p->id);
	add_bool(to, "is_disabled", p->is_stopped);
	add_bool(to, "is_held", p->is_stopped && has_hold(cib, p));
	stopped_add(to, &last);
	return to;
}

static json *pacemaker_json(const struct cib *cib)
{
	json *to = json_object_new_object(), *nodes = json_object_new_array();
	json *addresses = json_object_new_array(), *cotdb = NULL, *smbd = NULL;

	for (size_t i = 0; i < cib->n_nodes; i++)
		if (cib_node_id(&cib->nodes[i]) != 0 && cib->nodes[i].name != NULL)
			json_object_array_add(nodes, node_json(cib, &cib->nodes[i]));
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (cib_is_address(p))
			json_object_array_add(addresses, resource_json(cib, p));
		if (cib_is_cotdb(p) && cotdb == NULL)
			cotdb = resource_json(cib, p);
		if (cib_is_smbd(p) && smbd == NULL)
			smbd = resource_json(cib, p);
	}
	json_object_object_add(to, "nodes", nodes);
	json_object_object_add(to, "cotdb", cotdb);
	json_object_object_add(to, "smbd", smbd);
	json_object_object_add(to, "addresses", addresses);
	add_text(to, "unfinished_setup", setup_command(cib));
	return to;
}

static json *corosync_json(const struct cib_corosync *c)
{
	const char *name = check_node_name(c, c->own_nodeid);
	json *to = json_object_new_object();

	if (c->own_nodeid != 0)
		add_number(to, "pnn", c->own_nodeid - 1);
	add_text(to, "name", name[0] != '\0' ? name : NULL);
	add_bool(to, "is_quorate", !c->is_without_quorum);
	return to;
}

/* What cotdb-watch and the engine would publish. The step that may wait for Samba comes last. */
static void own_findings_print(const struct cib *cib, struct cib_corosync *corosync, bool is_live,
			       struct cib_findings *f)
{
	if (corosync->is_known)
		cib_corosync_addresses(corosync);
	cib_check(cib, corosync, NULL, f);
	(void)cib_schema_check(cib, CHECK_SCHEMA, f);
	if (is_live) {
		check_space(cib, corosync->own_nodeid, f);
		check_systemd(cib, CHECK_SYSTEMD, corosync->own_nodeid, f);
		line_print("findings", check_findings_json(f, corosync));
		check_smbd(cib, corosync->own_nodeid, f);
		line_print("findings", check_findings_json(f, corosync));
	}
}

/* Nobody publishes those that compare the daemons with each other and with the CIB */
static void findings_print(const struct cib *cib, struct cib_corosync *corosync, bool is_live,
			   bool with_own)
{
	struct cib_findings f = { 0 };

	if (with_own)
		own_findings_print(cib, corosync, is_live, &f);
	if (is_live)
		json_object_put(check_daemons(cib, &f));
	line_print("findings", check_findings_json(&f, corosync));
	line_print("is_checked", json_object_new_boolean(1));
	cib_findings_free(&f);
}

static void survey_print(const char *cib_file, bool with_own)
{
	struct cib_corosync corosync = { .is_known = false };
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	int rc = cib_file != NULL ? cib_of_file(cib_file, &cib, error, sizeof(error))
				  : cib_fetch(&cib, error, sizeof(error));

	if (rc == 0)
		line_print("pacemaker", pacemaker_json(cib));
	else
		line_print("pacemaker_error", json_object_new_string(error));
	if (cib_file == NULL && cib_corosync_read(&corosync) == 0)
		line_print("corosync", corosync_json(&corosync));
	if (rc == 0)
		findings_print(cib, &corosync, cib_file == NULL, with_own);
	cib_free(cib);
	cib_corosync_free(&corosync);
}

void check_survey(const char *cib_file)
{
	survey_print(cib_file, true);
}

void check_state(const char *cib_file)
{
	survey_print(cib_file, false);
}
