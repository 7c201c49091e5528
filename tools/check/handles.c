/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * handles.c: shares that ask for continuous availability, or announce it, and cannot have it (smbd.h).
 *
 * smbd says nothing if it cannot: the admin finds out when the loss of a node costs handles or writes. The
 * conditions are those of Samba 4.25.4, and each names its function there.
 */
#include "config.h"
#include "smbd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASKS	  "continuous availability"
#define ANNOUNCES "smb3 share cap:CONTINUOUS AVAILABILITY"
#define RESTART	  "; then restart smbd on all nodes"

struct share {
	const struct smb_conf *conf;
	size_t section;
	uint32_t nodeid;
	bool asks; /* false: it only announces continuous availability */
	size_t n_causes;
	struct cib_findings *findings;
};

static const struct setting {
	const char *name;
	bool dflt, needed;
	enum { GLOBAL, SHARE, SHARE_UNLESS_TIME_MACHINE } scope;
} settings[] = {
	/* smbd_smb2_tree_connect() */
	{ "persistent handles", false, true, GLOBAL },
	{ "durable handles", true, true, SHARE_UNLESS_TIME_MACHINE },
	{ "posix locking", true, false, SHARE_UNLESS_TIME_MACHINE },
	{ "kernel share modes", false, false, SHARE_UNLESS_TIME_MACHINE },
	{ "kernel oplocks", false, false, SHARE_UNLESS_TIME_MACHINE },
	{ ANNOUNCES, true, true, SHARE },
	/* db_open_ex(): the other nodes have to know the handle, its share mode and its locks */
	{ "clustering", false, true, GLOBAL },
	{ CLUSTERED_OPENS, true, true, GLOBAL },
	{ "ctdb:locking.tdb", true, true, GLOBAL },
	{ "ctdb:brlock.tdb", true, true, GLOBAL },
	/* open_file_ntcreate(): without it the handle survives, but not what was written to the node's cache */
	{ "strict sync", true, true, SHARE },
};

static bool has_module_with(const struct smb_conf *conf, size_t section, const char *module,
			    const char *name, bool dflt)
{
	return smb_list_has(smb_conf_text(conf, section, "vfs objects", ""), module) &&
	       smb_conf_bool(conf, section, name, dflt);
}

bool share_is_time_machine(const struct smb_conf *conf, size_t section)
{
	return has_module_with(conf, section, "fruit", "fruit:time machine", false);
}

static bool is_as_needed(const struct smb_conf *conf, size_t section, const struct setting *row)
{
	if (row->scope == SHARE_UNLESS_TIME_MACHINE && share_is_time_machine(conf, section))
		return true;
	return smb_conf_bool(conf, row->scope == GLOBAL ? 0 : section, row->name, row->dflt) ==
	       row->needed;
}

void handles_obstacles_find(const struct smb_conf *conf, size_t section, handles_obstacle *found,
			    void *arg)
{
	const char *protocol = smb_conf_text(conf, 0, "server max protocol", "SMB3");

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		const struct setting *row = &settings[i];
		char fix[128];

		if (is_as_needed(conf, section, row))
			continue;
		(void)snprintf(fix, sizeof(fix), "set '%s = %s' in %s", row->name,
			       row->needed ? "yes" : "no",
			       row->scope == GLOBAL ? "[global]" : "the share");
		found(row->name, row->needed ? "no" : "yes", fix, arg);
	}
	/* smbd_smb2_request_process_negprot() */
	if (strncmp(protocol, "SMB3", 4) != 0)
		found("server max protocol", protocol, "remove 'server max protocol' from [global]",
		      arg);
	/* vfs_gpfs_connect() turns kernel oplocks on for them */
	if (has_module_with(conf, section, "gpfs", "gpfs:leases", true))
		found("gpfs:leases", "yes", "set 'gpfs:leases = no' in the share", arg);
}

/* A share that only announces is named once, without a fix of its own */
static void cause_add(const char *name, const char *value, const char *fix, void *arg)
{
	struct share *s = arg;

	if (!s->asks && s->n_causes++ > 0)
		return;
	cib_findings_add(s->findings,
			 s->asks ? CIB_RULE_NO_PERSISTENT_HANDLES : CIB_RULE_HANDLES_ANNOUNCED,
			 s->nodeid, "[%.80s]: %s%s%.20s", s->conf->sections[s->section].name, name,
			 value != NULL ? " = " : "", value != NULL ? value : "");
	if (s->asks)
		cib_findings_cure(s->findings, "%s" RESTART, fix);
}

/* A version that cannot be read counts as a new one */
static bool is_before_4_25(const char *version)
{
	char *end;

	return strncmp(version, "4.", 2) == 0 && strtoul(version + 2, &end, 10) < 25 && *end == '.';
}

/* From 4.25 on, smbd_smb2_tree_connect() allows only read leases on a share that announces continuous availability,
 * unless an undocumented setting allows more. A durable handle needs a handle lease (H); a persistent one does not. */
static bool announcement_costs_handles(const struct smb_conf *conf, size_t section,
				       const char *version)
{
	const bool scales_out = smb_conf_bool(conf, section, "smb3 share cap:SCALE OUT", true);
	const char *mask =
	    smb_conf_text(conf, section,
			  scales_out ? "smb3 ca so:max lease mask" : "smb3 ca:max lease mask", "R");

	return !is_before_4_25(version) && !smb_conf_bool(conf, 0, "persistent handles", false) &&
	       strchr(mask, 'H') == NULL;
}

void check_handles(const struct smb_conf *conf, size_t section, bool has_local_ids,
		   const char *version, uint32_t nodeid, struct cib_findings *f)
{
	struct share s = { .conf = conf,
			   .section = section,
			   .nodeid = nodeid,
			   .asks = smb_conf_bool(conf, section, ASKS, false),
			   .findings = f };

	if (!s.asks && !smb_conf_bool(conf, section, ANNOUNCES, false))
		return;
	if (!s.asks && announcement_costs_handles(conf, section, version)) {
		cib_findings_add(f, CIB_RULE_NO_DURABLE_HANDLES, nodeid, "[%.80s]%s",
				 conf->sections[section].name,
				 version[0] == '\0' ? ": Samba's version is unknown" : "");
		return;
	}
	/* smbd grants persistent handles even with local opens. They never go stale (share_entry_stale_pid()), and only
	 * a node that has the open can expire them (cleanup_ph()). */
	if (smb_conf_bool(conf, 0, "persistent handles", false) &&
	    !smb_conf_bool(conf, 0, CLUSTERED_OPENS, true)) {
		cib_findings_add(f, CIB_RULE_LOCAL_OPENS_PERSISTENT, nodeid, "[%.80s]",
				 conf->sections[section].name);
		return;
	}
	handles_obstacles_find(conf, section, cause_add, &s);
	/* vfs_default_durable_reconnect() refuses a file that has another id than at its open */
	if (has_local_ids)
		cause_add("a file may have a different id on another node", NULL,
			  "add fileid to the share's 'vfs objects', with fileid:algorithm = fsname "
			  "and no option that makes file ids local to a node",
			  &s);
}

void check_handles_ignored(const char *log, uint32_t nodeid, struct cib_findings *f)
{
	struct smb_log_reader reader = { .rest = log };

	while (smb_log_next_ignored(&reader, ASKS)) {
		cib_findings_add(f, CIB_RULE_NO_PERSISTENT_HANDLES, nodeid,
				 "[%s]: this version of Samba does not know the setting",
				 reader.section);
		cib_findings_cure(f, "install Samba 4.25 or later on all nodes");
	}
}
