/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * survey.c: what `cotdb health` needs to know of Pacemaker, corosync and the configuration. It kills this program when
 * its time is up, so each result is printed at once, as a JSON object on a line of its own:
 *
 *  { "pacemaker": { "nodes": [ { "pnn": 0, "name": "node1", "state": "online" | "lost" | "fenced" | "offline",
 *                                "is_voter": false, "is_standby": false, "is_banned": false, "is_in_maintenance": false,
 *                                "stays_empty": false (by cotdb addresses empty --until-reboot),
 *                                "cotdb", "smbd", "winbindd": { "is_started": false, "stopped_ms": 5000 (for how long),
 *                                                               "degraded": "why" (by its monitor) }
 *                                   (null: it is not configured, or not meant to run there),
 *                                "mounts": [ { "directory": "/clusterfs", "is_meant": true (for this node) }, ... ],
 *                                "missing": { "resource": "p_smbd", "has_failed": false } (null: none) }, ... ],
 *                   "is_joining": false (true: this node has not received the cluster's CIB yet),
 *                   "cotdb", "smbd": RESOURCE (null: none), "addresses": [ RESOURCE, ... ],
 *                   "followers": [ { "resource": "p_ip1_nfs", "agent": "nfs" | "events", "node": "node1" (where it should run),
 *                                    "state": "runs" | "restarted" | "degraded" | "failed" | "stopped",
 *                                    "why": "its exit reason", "for_ms": 5000 }, ... ],
 *                   "unfinished_setup": "cotdb setup ..." (the command that finishes it; null: there is none) } },
 *     or { "pacemaker_error": "why" }
 *     (RESOURCE: { "resource": "c_smbd", "is_disabled": false, "is_held": false (disabled by cotdb setup),
 *                  "stopped_ms": 5000 (on all online nodes) })
 *  { "corosync": { "pnn": 0, "name": "node1" (of this node), "is_quorate": true } }
 *  { "findings": [ as cotdb check prints them ] }, again when there may be more; and at last { "is_checked": true }
 */
#include "config.h"
#include "check.h"

#include "lib/cib/cib_corosync.h"
#include "lib/cib/cib_fetch.h"
#include "smbd.h"
#include "tools/common/json_print.h"
#include "tools/picture/pacemaker.h"

/* Takes the value */
static void line_print(const char *name, json *value)
{
	json *line = json_object_new_object();

	json_object_object_add(line, name, value);
	(void)json_print(stdout, line, JSON_ON_A_LINE);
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

/* Prints the findings that cotdb-watch and the engine would publish. The step that may wait for Samba comes last. */
static void own_findings_print(const struct cib *cib, struct cib_corosync *corosync, bool is_live,
			       struct cib_findings *f)
{
	(void)check_configuration(cib, corosync, CHECK_SCHEMA, is_live, f);
	if (is_live) {
		check_address_failures(cib, true, f);
		check_space(cib, corosync->own_nodeid, f);
		line_print("findings", check_findings_json(f, corosync));
		check_smbd(cib, false, CHECK_SAMBA_MS, corosync->own_nodeid, f);
		line_print("findings", check_findings_json(f, corosync));
	}
}

/* Nobody publishes the findings that compare the daemons with each other and with the CIB */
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
		line_print("pacemaker", facts_of_pacemaker(cib));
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
