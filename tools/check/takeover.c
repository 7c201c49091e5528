/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover.c: the shares that grant more since `cotdb setup --take-over` of release 0.4.0 (smbd.h).
 *
 * That release made each share with a write list writable, stored "copy" in the registry, and left out what plain
 * testparm does not print or a cluster cannot reproduce. Only these are looked for: other differences from the old
 * server are the admin's work. Most need the old smb.conf, which only the node that was the server has.
 */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/samba/share.h"
#include "tools/common/name.h"
#include "tools/common/text_list.h"
#include "tools/smb_conf/obstacles.h"

#define OTHER_WAY "restrict access in another way, if that is still needed"

struct review {
	const struct smb_conf *now;
	struct samba_config
	    old; /* without sections: it is not that of the server, or is not loaded */
	unsigned int timeout_ms;
	uint32_t nodeid;
	struct cib_findings *f;
};

/* Returns whether the old smb.conf was read, and adds a finding if not. The finding omits c->failure, which may quote a
 * setting with a secret. */
static bool old_conf_read(const struct review *r, enum samba_detail detail, struct samba_config *c)
{
	if (samba_load(c, SMB_CONF_BEFORE, detail, r->timeout_ms))
		return true;
	cib_findings_add(r->f, CIB_RULE_SMB_CONF_UNREAD, r->nodeid, SMB_CONF_BEFORE);
	return false;
}

/* ---- "copy" ---- */

static bool has_file_share(const char *log, const char *name)
{
	struct samba_line line = { .rest = log };

	while (samba_line_next(&line, NULL) && !line.is_from_registry)
		if (name_equal(line.section, name))
			return true;
	return false;
}

/* smbd loads a share of the registry alone, so it finds only those of smb.conf to copy (find_service()) */
static void copies_check(const struct review *r, const char *log)
{
	struct samba_line line = { .rest = log };

	while (samba_line_next(&line, "copy")) {
		if (!line.is_from_registry || has_file_share(log, line.value))
			continue;
		cib_findings_add(r->f, CIB_RULE_REGISTRY_COPY, r->nodeid, "[%.80s] copies [%.80s]",
				 line.section, line.value);
		cib_findings_cure(r->f,
				  "give the share all its settings, unless a take-over has done "
				  "that; then net conf delparm -- %s copy",
				  cib_word(line.section).text);
	}
}

/* ---- write lists ---- */

static bool has_write_list(const struct smb_conf *conf, size_t section)
{
	return smb_conf_text(conf, section, "write list", "")[0] != '\0';
}

static bool is_suspect(const struct smb_conf *now, size_t section)
{
	return share_has_files(now, section) && has_write_list(now, section) &&
	       !smb_conf_bool(now, section, "read only", true) &&
	       !share_turns_on(now, section, REVIEWED);
}

static void write_list_check(const struct review *r, size_t section)
{
	const char *name = r->now->sections[section].name;
	const struct smb_conf *old = &r->old.conf;
	const size_t before = samba_section_find(old, name);

	if (old->n_sections == 0 && smb_conf_text(r->now, section, "read list", "")[0] == '\0') {
		cib_findings_add(r->f, CIB_RULE_WRITE_LIST_UNUSED, r->nodeid, "[%.80s]", name);
		cib_findings_cure(
		    r->f,
		    "if only the list may write, net conf setparm -- %s 'read only' yes; "
		    "otherwise net conf setparm -- %s " REVIEWED " yes",
		    cib_word(name).text, cib_word(name).text);
	}
	if (before == 0 || !smb_conf_bool(old, before, "read only", true))
		return;
	cib_findings_add(r->f, CIB_RULE_SHARE_WIDENED, r->nodeid, "[%.80s]", name);
	cib_findings_cure(r->f,
			  "net conf setparm -- %s 'read only' yes; or, if all may write, net conf "
			  "setparm -- %s " REVIEWED " yes",
			  cib_word(name).text, cib_word(name).text);
}

/* ---- what was left out ---- */

/* A section that the cluster does not have is reviewed in [global] */
static void loss_add(const struct review *r, const char *section, const char *name,
		     const char *value, const char *fix)
{
	const size_t now = samba_section_find(r->now, section);

	if (share_turns_on(r->now, now, REVIEWED))
		return;
	cib_findings_add(r->f, CIB_RULE_RESTRICTION_LOST, r->nodeid, "[%.80s] had '%s = %.120s'",
			 section, name, value);
	cib_findings_cure(r->f, "%s; to end this finding, net conf setparm -- %s " REVIEWED " yes",
			  fix, cib_word(r->now->sections[now].name).text);
}

static void obstacle_add(const struct samba_obstacle *o, void *arg)
{
	const struct review *r = arg;

	if (!name_equal(o->section, "homes") || samba_section_find(r->now, o->section) != 0)
		loss_add(r, o->section, o->name, o->value, OTHER_WAY);
}

static void interfaces_check(const struct review *r)
{
	if (samba_binds_interfaces(&r->old.conf) && !samba_binds_interfaces(r->now))
		loss_add(r, "global", "bind interfaces only", "Yes", OTHER_WAY);
}

static void unprinted_add(const struct review *r, const struct smb_setting *s)
{
	char *fix = text_format("net conf setparm -- global %s %s, if that is still needed",
				cib_word(s->name).text, cib_word(s->value).text);

	loss_add(r, "global", s->name, s->value, fix);
	free(fix);
}

/* Checks the settings that testparm omits, such as "smb encrypt"; see SAMBA_PRINTED */
static void unprinted_check(const struct review *r)
{
	struct samba_config changed = { .log = NULL }, printed;

	if (old_conf_read(r, SAMBA_PRINTED, &printed) &&
	    old_conf_read(r, SAMBA_CHANGED, &changed)) {
		for (size_t i = 0; i < changed.conf.sections[0].n; i++) {
			const struct smb_setting *s = &changed.conf.sections[0].settings[i];

			/* Without "read only = no" the shares grant less */
			if (smb_conf_text(&printed.conf, 0, s->name, NULL) == NULL &&
			    smb_conf_text(r->now, 0, s->name, NULL) == NULL &&
			    strcmp(s->name, "read only") != 0)
				unprinted_add(r, s);
		}
	}
	samba_config_free(&changed);
	samba_config_free(&printed);
}

/* Release 0.4 has appended the lock behind a closing quote, which makes the quotes part of the names */
static void veto_check(const struct review *r, size_t section)
{
	const char *list = smb_conf_text(r->now, section, "veto files", "");
	const char *end = strstr(list, "\"/.cotdb.lock/");
	char *was;

	if (list[0] != '"' || end == NULL)
		return;
	was = text_format("%.*s", (int)(end + 1 - list), list);
	loss_add(r, r->now->sections[section].name, "veto files", was,
		 "take the quotes out of the share's 'veto files'");
	free(was);
}

/* ---- the old server ---- */

/* setup refuses a node with shares, unless it takes them over */
static void old_load(struct review *r)
{
	(void)old_conf_read(r, SAMBA_ALL, &r->old);
	if (samba_own_share(&r->old.conf) == NULL)
		samba_config_free(&r->old);
}

void check_takeover(const struct smb_conf *conf, const char *log, bool is_background,
		    unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f)
{
	struct review r = { .now = conf, .timeout_ms = timeout_ms, .nodeid = nodeid, .f = f };
	bool has_suspect = false;

	copies_check(&r, log);
	if (access(SMB_CONF_BEFORE, F_OK) != 0)
		return;
	for (size_t i = 1; i < conf->n_sections; i++) {
		has_suspect |= is_suspect(conf, i);
		veto_check(&r, i);
	}
	if (has_suspect || !is_background)
		old_load(&r);
	for (size_t i = 1; i < conf->n_sections; i++)
		if (is_suspect(conf, i))
			write_list_check(&r, i);
	if (r.old.conf.n_sections > 0 && !is_background) {
		samba_obstacles_find(&r.old, smb_conf_text(conf, 0, "netbios name", ""),
				     obstacle_add, &r);
		interfaces_check(&r);
		unprinted_check(&r);
	}
	samba_config_free(&r.old);
}
