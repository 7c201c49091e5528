/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smbd.c: this node's smbd, resource by resource: asks Samba's programs for its settings and its version
 * (smbd.h) */
#include "config.h"
#include "smbd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/smbd/version.h"
#include "check.h"
#include "daemon/common/socket_path.h"
#include "lib/samba/mounts.h"
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/smbd/build.h"
#include "lib/smbd/claim.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/run.h"

#define SMBD	  "/usr/sbin/smbd"
#define STATUS_MS 1000

struct smbd_check {
	const struct testparm_run *run; /* NULL except in the background check */
	json *build;
	bool reads_storage;
	unsigned int timeout_ms; /* for each program of Samba */
};

static const char *param(const struct cib_primitive *p, const char *name, const char *dflt)
{
	const char *value = cib_pair_value(p->params, p->n_params, name);

	return value != NULL && value[0] != '\0' ? value : dflt;
}

/* What the program prints with that option; the caller's to free, or NULL */
static char *program_ask(const char *program, const char *option, unsigned int timeout_ms)
{
	const char *const argv[] = { program, option, NULL };
	struct run r = run_function(run_exec, argv, timeout_ms);

	if (r.failure[0] == '\0')
		return r.output;
	free(r.output);
	return NULL;
}

/* Adds the rest of the line behind a word of the text, or "" */
static void value_add(json *build, const char *name, const char *text, const char *word)
{
	const char *at = text != NULL ? strstr(text, word) : NULL;

	at = at != NULL ? at + strlen(word) : "";
	at += strspn(at, " \t");
	json_object_object_add(build, name, json_object_new_string_len(at, (int)strcspn(at, "\n")));
}

static bool winbindd_is_broken(const struct cib_primitive *smbd, unsigned int timeout_ms)
{
	char path[4096], *text;
	bool is_broken;

	if (!smbd_winbindd_path(param(smbd, "smbd", SMBD), path, sizeof(path)) ||
	    !cib_is_true(param(smbd, "winbindd", NULL), false))
		return false;
	text = program_ask(path, "-V", timeout_ms);
	is_broken = text == NULL;
	free(text);
	return is_broken;
}

/* Brings *build up to date with the installed files. Its stamp is taken before the version is asked for. */
static void build_renew(const struct cib_primitive *smbd, json *build, unsigned int timeout_ms)
{
	const char *program = param(smbd, "smbd", SMBD);
	struct smbd_stamp stamp = smbd_stamp_of(program, field_text(build, "modules", ""));
	char *text;

	add_text(build, "program", program);
	if (strcmp(stamp.text, field_text(build, "stamp", "")) == 0 &&
	    field(build, "error") == NULL)
		return;
	text = program_ask(program, "-b", timeout_ms);
	value_add(build, "socket", text, "CTDB_SOCKET:");
	if (text != NULL)
		value_add(build, "modules", text, "MODULESDIR:");
	free(text);
	stamp = smbd_stamp_of(program, field_text(build, "modules", ""));
	add_text(build, "stamp", stamp.text);
	text = program_ask(program, "-V", timeout_ms);
	value_add(build, "version", text, "Version");
	free(text);
	add_text(build, "error",
		 field_text(build, "version", "")[0] == '\0' ? "its smbd cannot be run"
		 : winbindd_is_broken(smbd, timeout_ms)	     ? "its winbindd cannot be run"
							     : NULL);
}

/* Checks the socket at which smbd expects the daemon: the one in smb.conf, or else the built-in default */
static void check_socket(const char *wanted, json *build, const struct smb_conf *conf,
			 uint32_t nodeid, struct cib_findings *f)
{
	char path[512], is[4096], should[4096];

	(void)snprintf(path, sizeof(path), "%s", smb_conf_text(conf, 0, "ctdbd socket", ""));
	if (path[0] != '/') {
		(void)snprintf(path, sizeof(path), "%s", field_text(build, "socket", ""));
		/* The agents make that path a link (act_link() of supervisor_act.c) */
		if (strcmp(wanted, option_table[OPTION_socket].dflt) == 0 &&
		    !socket_path_is_busy(path))
			return;
	}
	if (path[0] != '/' || strcmp(path, wanted) == 0)
		return;
	/* /var/run and /run are one directory */
	if (realpath(path, is) != NULL && realpath(wanted, should) != NULL &&
	    strcmp(is, should) == 0)
		return;
	cib_findings_add(f, CIB_RULE_SMBD_SOCKET, nodeid, "%s instead of %s", path, wanted);
}

static void check_version(const char *socket, const char *own, uint32_t nodeid,
			  struct cib_findings *f)
{
	char text[SMBD_VERSION_TEXT];

	if (smbd_version_differs(socket, own, text, sizeof(text)) > 0)
		cib_findings_add(f, CIB_RULE_SMBD_VERSION, nodeid, "%s", text);
}

/* Returns whether that node runs another version, and adds a finding if so */
static bool version_compare(struct cotdb *h, json *node, const char *own, uint32_t nodeid,
			    struct cib_findings *f)
{
	const char *other;
	json *status;
	bool differs;

	if (field_bool(node, "is_self", true) ||
	    strcmp(field_text(node, "state", ""), "active") != 0 ||
	    status_ask(h, (uint32_t)field_number(node, "pnn", 0), &status) != 0)
		return false;
	other = field_text(status, "samba.version", own);
	differs = strcmp(other, own) != 0 && field_count(status, "samba.databases") > 0;
	if (differs)
		cib_findings_add(f, CIB_RULE_SMBD_VERSION, nodeid, "%s on %s, %s here",
				 smbd_claim_brief(other), field_text(node, "name", "?"),
				 smbd_claim_brief(own));
	json_object_put(status);
	return differs;
}

/* Compares the versions that the agents have noted, because reading Samba's record would move it. If this node
 * runs its own version, so do all. */
static void check_version_noted(const char *socket, const char *own, uint32_t nodeid,
				struct cib_findings *f)
{
	struct cotdb *h = NULL;
	json *status = NULL;

	if (own[0] != '\0' && cotdb_connect(&h, socket, STATUS_MS) == 0 &&
	    status_ask(h, cotdb_pnn(h), &status) == 0 &&
	    strcmp(field_text(status, "samba.version", ""), own) != 0)
		for (size_t i = 0; i < field_count(status, "nodes"); i++)
			if (version_compare(h, field_at(status, "nodes", i), own, nodeid, f))
				break;
	json_object_put(status);
	cotdb_close(h);
}

static void check_restarted(const struct cib *cib, const char *socket, const struct smb_conf *conf,
			    uint32_t nodeid, struct cib_findings *f)
{
	struct json_object *status;
	struct cotdb *h = NULL;

	if (cotdb_connect(&h, socket, STATUS_MS) != 0)
		return;
	if (status_ask(h, cotdb_pnn(h), &status) == 0) {
		check_databases_in_force(cib, conf, status, nodeid, f);
		json_object_put(status);
	}
	cotdb_close(h);
}

/* Returns whether the configuration was read, and adds a finding if not. The caller frees *log in any case. */
static bool conf_read(const struct smbd_check *c, const char *path, struct smb_conf *conf,
		      char **log, uint32_t nodeid, struct cib_findings *f)
{
	const char *const argv[] = SMB_TESTPARM(path);
	struct run r = { .output = NULL };

	if (c->run != NULL)
		r.output = strdup(c->run->dump);
	else
		r = run_function(run_exec, argv, c->timeout_ms);
	if (r.failure[0] != '\0') {
		cib_findings_add(f, CIB_RULE_SMB_CONF_UNREAD, nodeid, "%s: testparm: %s", path,
				 r.failure);
		free(r.output);
		return false;
	}
	*log = strdup(c->run != NULL ? c->run->log : r.errors);
	if (r.output != NULL && smb_conf_parse(r.output, conf) == 0 && *log != NULL)
		return true;
	cib_findings_add(f, CIB_RULE_SMB_CONF_UNREAD, nodeid, "%s", path);
	return false;
}

static void check_one(const struct cib *cib, const struct cib_primitive *smbd,
		      const struct smbd_check *c, uint32_t nodeid, struct cib_findings *f)
{
	const char *path = param(smbd, "config", SMB_CONF_PATH);
	bool is_ours = strcmp(smbd->cls, "ocf") == 0, is_background = c->run != NULL;
	struct smb_conf conf = { .text = NULL };
	char *log = NULL;
	struct options o;

	check_paths(cib, &o);
	if (is_ours) {
		check_smbd_addresses(cib, smbd, nodeid, f);
		build_renew(smbd, c->build, c->timeout_ms);
	}
	if (is_background && strcmp(path, c->run->path) != 0)
		return;
	if (!conf_read(c, path, &conf, &log, nodeid, f))
		goto out;
	check_shares(&conf, MOUNTS_PATH, is_ours ? field_text(c->build, "version", "") : "", nodeid,
		     f);
	check_share_mounts(cib, smbd, &conf, MOUNTS_PATH, f);
	if (c->reads_storage) {
		check_lock_exposure(cib, &conf, c->timeout_ms / 2, nodeid, f);
		check_own_caches(cib, &conf, c->timeout_ms / 2, nodeid, f);
		check_nfs(cib, &conf, MOUNT_DETAILS_PATH, c->timeout_ms / 2, nodeid, f);
		check_left_behind(&conf, path, o.text[OPTION_socket], c->timeout_ms, nodeid, f);
	}
	check_registry_order(&conf, log, nodeid, f);
	check_multichannel(cib, &conf, log, nodeid, f);
	check_write_through(cib, &conf, log, c->reads_storage ? c->timeout_ms / 2 : 0, nodeid, f);
	check_share_kinds(&conf, log, nodeid, f);
	check_handles_ignored(log, nodeid, f);
	check_takeover(&conf, log, is_background, c->timeout_ms, nodeid, f);
	check_restarted(cib, o.text[OPTION_socket], &conf, nodeid, f);
	if (!is_ours)
		goto out;
	check_socket(o.text[OPTION_socket], c->build, &conf, nodeid, f);
	if (!smb_conf_bool(&conf, 0, "allow unsafe cluster upgrade", false))
		(is_background ? check_version_noted : check_version)(
		    o.text[OPTION_socket], field_text(c->build, "version", ""), nodeid, f);
out:
	smb_conf_free(&conf);
	free(log);
}

/* An arbitrator may have any smb.conf, or no Samba */
static void check_each(const struct cib *cib, const struct smbd_check *c, uint32_t nodeid,
		       struct cib_findings *f)
{
	const struct cib_node *own = cib_node_of(cib, nodeid);

	json_object_object_del(c->build, "program"); /* smbd may no longer belong on this node */
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (cib_is_smbd(&cib->primitives[i]) &&
		    (own == NULL || own->name == NULL || !cib_keeps_off(cib, i, own->name)))
			check_one(cib, &cib->primitives[i], c, nodeid, f);
	}
}

/* An old server's records have to be restored before smbd first starts, which is as soon as it has a resource */
static void check_before_smbd(const struct cib *cib, const struct smbd_check *c, uint32_t nodeid,
			      struct cib_findings *f)
{
	const struct cib_node *own = cib_node_of(cib, nodeid);
	struct smb_conf conf = { .text = NULL };
	char *log = NULL;
	struct options o;

	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_smbd(&cib->primitives[i]))
			return;
	if (cib_cotdb(cib) == NULL || access(SMBD, F_OK) != 0 || access(SMB_CONF_PATH, F_OK) != 0 ||
	    (own != NULL && own->name != NULL && cib_keeps_cotdb_off(cib, own->name)))
		return;
	check_paths(cib, &o);
	if (conf_read(c, SMB_CONF_PATH, &conf, &log, nodeid, f))
		check_left_behind(&conf, SMB_CONF_PATH, o.text[OPTION_socket], c->timeout_ms,
				  nodeid, f);
	smb_conf_free(&conf);
	free(log);
}

void check_smbd_after(const struct cib *cib, const struct testparm_run *run, json *build,
		      uint32_t nodeid, struct cib_findings *f)
{
	const struct smbd_check c = { .run = run, .build = build, .timeout_ms = CHECK_SAMBA_MS };

	check_each(cib, &c, nodeid, f);
}

void check_smbd(const struct cib *cib, bool reads_storage, unsigned int timeout_ms, uint32_t nodeid,
		struct cib_findings *f)
{
	const struct smbd_check c = {
		.build = json_object_new_object(),
		.reads_storage = reads_storage,
		.timeout_ms = timeout_ms,
	};

	check_each(cib, &c, nodeid, f);
	if (reads_storage)
		check_before_smbd(cib, &c, nodeid, f);
	json_object_put(c.build);
}
