/* SPDX-License-Identifier: GPL-3.0-or-later */
/* connect_probe.c: a job that connects to this node's smbd, as far as smb.conf lets an anonymous client */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/smbd/process.h"
#include "lib/smbd/smb1.h"
#include "lib/smbd/smb2.h"

#define WAYS_MAX 8U
#define SMB_PORT 445U
#define NO_DEADLINE                                                                                \
	UINT64_MAX /* connect.c does not wait for the job, and ends it when smbd stops */

size_t connect_section(const struct watch *w)
{
	for (size_t i = 1; i < w->conf.n_sections; i++)
		if (strcasecmp(w->conf.sections[i].name, "IPC$") == 0)
			return i;
	return 0;
}

/* Whether full_audit logs one of the operations of a tree connect to IPC$ and of its end. The list is read from left
 * to right (init_bitmap(), source3/modules/vfs_full_audit.c). */
static bool audit_has_connects(const char *list)
{
	static const char *const operations[] = {
		"connect", "disconnect",     "chdir",		"realpath", "stat",
		"getwd",   "file_id_create", "open_share_root", NULL
	};
	bool is_logged = false;
	char word[64];

	for (const char *const *name = operations; *name != NULL && !is_logged; name++)
		for (const char *rest = list;
		     smb_list_next(&rest, word, sizeof(word)) && strcasecmp(word, "none") != 0;)
			if (strcasecmp(word, "all") == 0 ||
			    strcasecmp(word + (word[0] == '!'), *name) == 0)
				is_logged = word[0] != '!';
	return is_logged;
}

/* Whether shadow_copy2 warns of its settings (shadow_copy2_connect(), source3/modules/vfs_shadow_copy2.c). The
 * directory of IPC$ is /tmp, so a mount point or base directory that fits the shares does not fit there. */
static bool shadow_copy_warns(const struct smb_conf *conf, size_t ipc)
{
	const char *share_path = smb_conf_text(conf, ipc, "shadow:snapsharepath", "");

	if (smb_conf_text(conf, ipc, "shadow:mountpoint", "")[0] != '\0' ||
	    smb_conf_text(conf, ipc, "shadow:basedir", "")[0] != '\0' || share_path[0] == '/')
		return true;
	if (smb_conf_bool(conf, ipc, "shadow:snapdirseverywhere", false))
		return share_path[0] != '\0' ||
		       smb_conf_text(conf, ipc, "shadow:snapdir", "")[0] == '/';
	return smb_conf_bool(conf, ipc, "shadow:crossmountpoints", false);
}

/* A setting by which each tree connect would run a script, write to a log or mount a volume; NULL: none.
 * IPC$ inherits these from [global] (lp_add_ipc(), source3/param/loadparm.c). */
static const char *side_effect(const struct smb_conf *conf, size_t ipc)
{
	static const char *const scripts[] = { "preexec", "root preexec", "postexec",
					       "root postexec", NULL };
	static const char *const modules[] = { "audit",	   "extd_audit", "ceph",
					       "ceph_new", "glusterfs",	 NULL };
	const char *loaded = smb_conf_text(conf, ipc, "vfs objects", "");

	for (const char *const *name = scripts; *name != NULL; name++)
		if (smb_conf_text(conf, ipc, *name, "")[0] != '\0')
			return *name;
	for (const char *const *name = modules; *name != NULL; name++)
		if (smb_list_has(loaded, *name))
			return *name;
	if (smb_list_has(loaded, "full_audit") &&
	    audit_has_connects(smb_conf_text(conf, ipc, "full_audit:success", "")))
		return "full_audit";
	if (smb_list_has(loaded, "shadow_copy2") && shadow_copy_warns(conf, ipc))
		return "a warning of shadow_copy2";
	/* widelinks_warning(), in the same file */
	if (smb_conf_bool(conf, ipc, "wide links", false) &&
	    !smb_conf_bool(conf, 0, "allow insecure wide links", false) &&
	    smb_conf_bool(conf, 0, "smb1 unix extensions", true) &&
	    smb_conf_bool(conf, 0, "unix extensions", true))
		return "a warning about wide links";
	return NULL;
}

/* The last step to take. Notes in the result what is left out. */
static enum smb_step last_step(const struct watch *w, struct connect_report *r)
{
	static const char *const denials[] = {
		[SMB_STEP_NEGOTIATE] = "connections to smbd (hosts allow, hosts deny or root "
				       "directory keeps the node itself out)",
		[SMB_STEP_SESSION] =
		    "logins and tree connects (server smb encrypt, username map or the like "
		    "forbids anonymous sessions)",
		[SMB_STEP_TREE] =
		    "tree connects (restrict anonymous, valid users, force group or the like "
		    "closes IPC$ to anonymous clients)",
	};
	const char *effect = side_effect(&w->conf, connect_section(w));
	char *text = r->result.not_tested;

	if (r->denied != SMB_STEP_NONE) {
		(void)snprintf(text, sizeof(r->result.not_tested), "%s", denials[r->denied]);
		return r->denied - 1;
	}
	if (effect == NULL)
		return SMB_STEP_TREE;
	(void)snprintf(text, sizeof(r->result.not_tested),
		       "tree connects (each one to IPC$ would trigger %s)", effect);
	return SMB_STEP_SESSION;
}

/* Whether a share that has to work has the same value as IPC$, and so meets the same fate. A variable such as %G has
 * another value for a user. */
static bool setting_hits_users(const struct watch *w, const char *name)
{
	const char *value = smb_conf_text(&w->conf, connect_section(w), name, "");

	if (value[0] == '\0' || strchr(value, '%') != NULL)
		return false;
	for (const struct share *s = w->shares; s < w->shares + w->n_shares; s++)
		if (!share_is_optional(s) &&
		    strcmp(smb_conf_text(&w->conf, s->section, name, ""), value) == 0)
			return true;
	return false;
}

/* smbd closes the connection if it cannot enter its root directory (smbd_process(), source3/smbd/smb2_process.c). With a
 * variable such as %I, the probe has another one than the clients. */
static bool root_is_per_client(const struct watch *w)
{
	return strchr(smb_conf_text(&w->conf, 0, "root directory", ""), '%') != NULL;
}

/* Whether the outcome is a refusal that says nothing about users and their shares */
static bool refusal_is_for_probe(const struct watch *w, enum smb_step step,
				 const struct smb_probe *p)
{
	const char *forced = tree_connect_missing_account(step, p);

	if (forced != NULL)
		return !setting_hits_users(w, forced);
	if (step == SMB_STEP_NEGOTIATE && p->result == SMB_PROBE_CLOSES)
		return root_is_per_client(w);
	/* smbd refuses a proxy (smbd_smb2_tree_connect()), and a new root directory need not have /tmp */
	if (step == SMB_STEP_TREE && p->result == SMB_PROBE_REFUSES &&
	    (smb_conf_text(&w->conf, connect_section(w), "msdfs proxy", "")[0] != '\0' ||
	     smb_conf_text(&w->conf, 0, "root directory", "")[0] != '\0'))
		return true;
	return tree_connect_is_denied(step, p);
}

static void failure_note(struct connect_report *r, const struct smb_probe *p)
{
	static const char *const steps[] = { "connection", "negotiation", "login", "tree connect" };
	struct admission_result *to = &r->result;

	to->state = ADMISSION_FAILED;
	if (p->result == SMB_PROBE_REFUSES)
		(void)snprintf(to->why, sizeof(to->why), "smbd refuses a %s (status 0x%08x)",
			       steps[r->reached], p->status);
	else
		(void)snprintf(to->why, sizeof(to->why), "smbd breaks off a %s", steps[r->reached]);
}

/* Whether smbd listens at r->to, and allows r->from */
static bool way_try(const struct watch *w, struct connect_report *r)
{
	struct smb_probe p;
	int fd;

	if (r->to.any.sa_family == AF_UNSPEC || !listen_is_local(&r->to))
		return false;
	fd = smb2_open(&r->to.any, &r->from.any, listen_address_size(&r->to), NO_DEADLINE, &p);
	if (fd < 0)
		return false;
	if (r->denied == SMB_STEP_NEGOTIATE) /* the denial was for another address */
		r->denied = SMB_STEP_NONE;
	r->result = (struct admission_result){ .state = ADMISSION_OK };
	r->reached = tree_connect_try(fd, last_step(w, r), NO_DEADLINE, &p);
	(void)close(fd);
	if (r->reached == SMB_STEP_NEGOTIATE)
		smb1_fall_back(&r->to.any, &r->from.any, listen_address_size(&r->to),
			       SMB_PROBE_FULL, NO_DEADLINE, &p);
	if (p.dialect == SMB_DIALECT_1) {
		(void)snprintf(r->result.not_tested, sizeof(r->result.not_tested),
			       "logins and tree connects (server max protocol allows only SMB1)");
		return true;
	}
	if (refusal_is_for_probe(w, r->reached, &p))
		r->denied = r->reached;
	else if (p.result != SMB_PROBE_ANSWERS)
		failure_note(r, &p);
	else if (r->reached > r->passed)
		r->passed = r->reached;
	if (last_step(w, r) == SMB_STEP_NONE)
		r->result.state = ADMISSION_UNCHECKED;
	return r->result.state != ADMISSION_UNCHECKED;
}

/* An smbd that does not listen stays untested: that is for Pacemaker's monitor. */
static void way_find(const struct watch *w, struct connect_report *r)
{
	union listen_address ways[WAYS_MAX];
	struct listen_list l = { 0 };
	size_t n = listen_read(admission_daemon(w, "smbd"), &l) == 0
		       ? listen_ways(&l, SMB_PORT, ways, WAYS_MAX)
		       : 0;

	listen_free(&l);
	if (n > 0 && !listen_is_local(&ways[0]))
		r->result = (struct admission_result){ .state = ADMISSION_UNCHECKED,
						       .not_tested =
							   "connections to smbd (it listens only "
							   "at addresses that other nodes have)" };
	for (size_t i = 0; i < n; i++) {
		r->to = ways[i];
		if (i == 0 && listen_loopback_for(&r->to, &r->from) && way_try(w, r))
			return;
		r->from = r->to;
		if (way_try(w, r))
			return;
	}
	r->to.any.sa_family = AF_UNSPEC;
}

/* Whether the settings explain the denial. Hosts are checked by the main smbd's settings, which may be
 * older. */
static bool denial_is_configured(const struct watch *w, const struct connect_report *r)
{
	if (r->denied == SMB_STEP_NEGOTIATE)
		return smb_conf_text(&w->conf, 0, "hosts deny", "")[0] != '\0' ||
		       smb_conf_text(&w->conf, 0, "hosts allow", "")[0] != '\0' ||
		       root_is_per_client(w);
	return r->denied > r->passed;
}

/* The main smbd never reloads its settings by itself (source3/smbd/server.c). So a limit that was raised or removed
 * counts until smbd has admitted the probe beyond it. */
static void fullness_note(const struct watch *w, struct connect_report *r)
{
	const unsigned long limit =
	    strtoul(smb_conf_text(&w->conf, 0, "max smbd processes", "0"), NULL, 10);
	const pid_t smbd = admission_daemon(w, "smbd");

	if (r->limit == 0 || (limit != 0 && limit <= r->limit) ||
	    (r->result.state == ADMISSION_OK && process_is_full(smbd, r->limit + 1)))
		r->limit = limit;
	if (r->result.state != ADMISSION_FAILED || r->reached > SMB_STEP_NEGOTIATE ||
	    !process_is_full(smbd, r->limit))
		return;
	r->result.state = ADMISSION_FULL;
	(void)snprintf(r->result.why, sizeof(r->result.why),
		       "smbd is full (max smbd processes = %lu)", r->limit);
}

int connect_probe_run(void *arg)
{
	const struct watch *w = arg;
	struct connect_report r = w->connect.last;

	if (!denial_is_configured(w, &r))
		r.denied = SMB_STEP_NONE;
	if (r.denied != SMB_STEP_NEGOTIATE) {
		r.result = (struct admission_result){ .state = ADMISSION_UNTESTED };
		if (!way_try(w, &r))
			way_find(w, &r);
	}
	fullness_note(w, &r);
	return fd_write(STDOUT_FILENO, &r, sizeof(r));
}
