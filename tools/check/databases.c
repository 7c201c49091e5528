/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * databases.c: the databases that Samba keeps out of the cluster (smbd.h).
 *
 * With 'ctdb:NAME.tdb = no' in [global], Samba opens an ordinary file on its node instead of attaching the database
 * (db_open() in source3/lib/dbwrap/dbwrap_open.c). That is a supported choice for smbXsrv_open_global.tdb ("local
 * opens", doc/handles.md), and Samba itself provides for a local registry.tdb. Each of the others breaks something.
 *
 * Only this node's smb.conf can be read. But smbd's main process opens most of its databases when it starts, and its
 * children inherit them. So what that process has attached, which each daemon reports, is the setting in force there.
 */
#include "config.h"
#include "smbd.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include "lib/status/field.h"
#include "tools/smb_conf/load.h"

/* A younger smbd may not have attached everything yet, even if the CIB shows no start */
#define STARTED_MS 5000U
/* Nor may an smbd on a node where a request has waited this long */
#define HELD_UP_MS 1000U

static const struct database {
	const char *name;
	enum cib_rule rule;
	enum { AT_START, ON_DEMAND } opened;
	const char *effect; /* NULL: the rule's sentence has it */
} databases[] = {
	{ "locking.tdb", CIB_RULE_NOT_CLUSTERED, AT_START, NULL },
	{ "brlock.tdb", CIB_RULE_NOT_CLUSTERED, AT_START, NULL },
	{ "leases.tdb", CIB_RULE_NOT_CLUSTERED, AT_START, NULL },
	{ "g_lock.tdb", CIB_RULE_NOT_CLUSTERED, ON_DEMAND, NULL },
	{ "smbXsrv_open_global.tdb", CIB_RULE_LOCAL_OPENS, AT_START, NULL },
#define LOCAL(name, opened, effect) { name ".tdb", CIB_RULE_LOCAL_DATABASE, opened, effect }
	LOCAL("smbXsrv_session_global", AT_START,
	      "a client that reconnects to another node cannot end its old session"),
	LOCAL("smbXsrv_client_global", AT_START,
	      "smbd does not find a client's connections to other nodes"),
	LOCAL("smbXsrv_tcon_global", AT_START,
	      "smbstatus and 'max connections' count only one node's clients"),
	LOCAL("smbXsrv_version_global", AT_START,
	      "smbd does not notice nodes with another record format"),
	LOCAL("rpcd_witness_registration", ON_DEMAND, "net witness sees only one node's clients"),
	LOCAL("netlogon_creds_cli", ON_DEMAND,
	      "nodes invalidate each other's channel to the domain controller"),
	LOCAL("secrets", ON_DEMAND, "the machine's SID and password may differ between nodes"),
	LOCAL("passdb", ON_DEMAND, "users and passwords may differ between nodes"),
	LOCAL("account_policy", ON_DEMAND, "policies and privileges may differ between nodes"),
	LOCAL("group_mapping", ON_DEMAND, "groups may differ between nodes"),
	LOCAL("share_info", ON_DEMAND, "share permissions may differ between nodes"),
	LOCAL("winbindd_idmap", ON_DEMAND, "nodes may give the same uid to different users"),
	LOCAL("idmap2", ON_DEMAND, "nodes may give the same uid to different users"),
	LOCAL("autorid", ON_DEMAND, "nodes may give the same uid to different users"),
	LOCAL("file_ntacls", ON_DEMAND, "a file's ACL may differ between nodes"),
	LOCAL("xattr", ON_DEMAND, "a file's extended attributes may differ between nodes"),
#undef LOCAL
	{ .name = NULL },
};

static bool is_clustered(const struct smb_conf *conf, const struct database *db)
{
	char setting[64];

	(void)snprintf(setting, sizeof(setting), "ctdb:%s", db->name);
	return smb_conf_bool(conf, 0, setting, true);
}

static bool smbd_has_attached(struct json_object *status, const struct database *db)
{
	FOR_EACH_IN (name, field(status, "samba.databases")) {
		if (strcmp(json_object_get_string(name), db->name) == 0)
			return true;
	}
	return false;
}

/* Between two of its databases smbd looks up accounts, which can take any time (main() in source3/smbd/server.c).
 * Pacemaker records the actions that are under way, unless record-pending is off. */
static bool smbd_is_pending(const struct cib *cib, struct json_object *status)
{
	const struct cib_node *node =
	    cib_node_of(cib, (uint32_t)field_number(status, "node.nodeid", 0));

	for (size_t i = 0; node != NULL && i < cib->n_primitives; i++)
		if (cib_is_smbd(&cib->primitives[i]) &&
		    cib_history(node, &cib->primitives[i]).is_pending)
			return true;
	return false;
}

/* Whether the node's smbd has attached all that it will. */
static bool smbd_is_settled(const struct cib *cib, struct json_object *status)
{
	if (field_count(status, "samba.databases") == 0 ||
	    !field_bool(status, "is_active", false) ||
	    field_number(status, "clients.attaching", 0) > 0 ||
	    field_number(status, "waiting.waited_ms", 0) >= HELD_UP_MS ||
	    smbd_is_pending(cib, status))
		return false;
	FOR_EACH_IN (process, field(status, "processes")) {
		if (strcmp(field_text(process, "program", ""), "smbd") == 0)
			return field_number(process, "age_ms", 0) >= STARTED_MS;
	}
	return false;
}

void check_databases(const struct smb_conf *conf, uint32_t nodeid, struct cib_findings *f)
{
	if (!smb_conf_bool(conf, 0, "clustering", false))
		cib_findings_add(f, CIB_RULE_NOT_CLUSTERED, nodeid, "clustering = no");
	for (const struct database *db = databases; db->name != NULL; db++) {
		if (is_clustered(conf, db))
			continue;
		if (db->effect == NULL)
			cib_findings_add(f, db->rule, nodeid, "ctdb:%s = no", db->name);
		else
			cib_findings_add(f, db->rule, nodeid, "ctdb:%s = no, so %s", db->name,
					 db->effect);
	}
}

/* Samba opens the registry at the line that includes it, with the settings that it has read until then. For 'config
 * backend' it first forgets them all (lp_load_ex() in source3/param/loadparm.c). */
void check_registry_order(const struct smb_conf *conf, const char *log, uint32_t nodeid,
			  struct cib_findings *f)
{
	struct samba_line line = { .rest = log };
	bool is_clustered_yet = false;

	if (!smb_conf_bool(conf, 0, "clustering", false) ||
	    !smb_conf_bool(conf, 0, "ctdb:registry.tdb", true))
		return;
	while (samba_line_next(&line, NULL)) {
		is_clustered_yet |= smb_name_equal(line.name, "clustering");
		if (strcasecmp(line.value, "registry") != 0 ||
		    !(smb_name_equal(line.name, "config backend") ||
		      (smb_name_equal(line.name, "include") && !is_clustered_yet)))
			continue;
		cib_findings_add(f, CIB_RULE_LOCAL_DATABASE, nodeid,
				 "'%.40s = registry' takes effect before 'clustering = yes', so "
				 "shares and settings may differ between nodes",
				 line.name);
		cib_findings_cure(
		    f, "save what net conf list prints; replace that line of smb.conf "
		       "by 'clustering = yes' and then 'include = registry'; add what the "
		       "cluster's registry lacks, and restart smbd");
		return;
	}
}

void check_databases_in_force(const struct cib *cib, const struct smb_conf *conf,
			      struct json_object *status, uint32_t nodeid, struct cib_findings *f)
{
	if (!smbd_is_settled(cib, status))
		return;
	for (const struct database *db = databases; db->name != NULL; db++) {
		bool is_attached = smbd_has_attached(status, db);

		if (db->opened == AT_START && is_attached != is_clustered(conf, db))
			cib_findings_add(f, CIB_RULE_SMBD_NOT_RESTARTED, nodeid, "%s is still %s",
					 db->name, is_attached ? "clustered" : "local");
	}
}

void check_databases_agree(const struct cib *cib, struct json_object *statuses,
			   struct cib_findings *f)
{
	for (const struct database *db = databases; db->name != NULL; db++) {
		char local[128] = "", clustered[sizeof(local)] = "";

		if (db->opened != AT_START)
			continue;
		FOR_EACH_IN (status, statuses) {
			char *names = smbd_has_attached(status, db) ? clustered : local;
			size_t len = strlen(names);

			if (smbd_is_settled(cib, status))
				(void)snprintf(names + len, sizeof(local) - len, "%s%s",
					       len > 0 ? ", " : "",
					       field_text(status, "node.name", "?"));
		}
		if (local[0] != '\0' && clustered[0] != '\0')
			cib_findings_add(f, CIB_RULE_DATABASES_DIFFER, 0,
					 "%s is local on %s, but clustered on %s", db->name, local,
					 clustered);
	}
}
