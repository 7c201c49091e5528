/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover.c: the settings and shares of the old server, as the registry gets them.
 *
 * They are the effective ones, which testparm prints: includes, "copy", synonyms and repeated sections are resolved.
 * What it cannot resolve is refused here. takeover_proof.c compares the result.
 */
#include "config.h"
#include "takeover.h"

#include <dirent.h>
#include <stdlib.h>
#include "lib/shell_word.h"
#include "lib/utf8.h"
#include "old_files.h"
#include "tools/common/name.h"
#include "tools/layout/layout.h"
#include "tools/smb_conf/obstacles.h"

#define IDMAP_BACKEND "idmap config * : backend"
#define TDBSAM	      "tdbsam"

bool takeover_leaves_out(const char *name)
{
	static const char *const names[] = {
		"netbios name",		"interfaces",	   "config backend", "registry shares",
		"private dir",		"state directory", "lock directory", "cache directory",
		"pid directory",	"passdb backend",  "clustering",     "ctdbd socket",
		"bind interfaces only",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}

char *takeover_with_fileid(const char *modules)
{
	if (smb_list_has(modules, "fileid"))
		return text_copy(modules);
	return text_format("%s%sfileid", modules, modules[0] != '\0' ? " " : "");
}

static bool is_copied(const struct setup *s, const char *name)
{
	return !takeover_leaves_out(name) && strcmp(name, "include") != 0 &&
	       strcmp(name, "copy") != 0 &&
	       !(s->takeover.has_new_name && strcmp(name, KERBEROS_METHOD) == 0);
}

void takeover_settings(const struct setup *s, size_t section, struct layout_pairs *pairs)
{
	const struct smb_section *old = &s->old.conf.sections[section];

	if (section > 0) {
		layout_set(pairs, "path", smb_conf_text(&s->old.conf, section, "path", ""));
		layout_set(pairs, "read only",
			   smb_conf_bool(&s->old.conf, section, "read only", true) ? "yes" : "no");
	}
	/* "printing" resets the print commands, so it has to come before them (handle_printing()) */
	for (size_t i = 0; i < old->n; i++)
		if (strcmp(old->settings[i].name, "printing") == 0)
			layout_set(pairs, "printing", old->settings[i].value);
	for (const struct smb_setting *at = old->settings; at < old->settings + old->n; at++) {
		char *value = strcmp(at->name, "vfs objects") == 0 ? takeover_with_fileid(at->value)
								   : text_copy(at->value);

		if (is_copied(s, at->name))
			layout_set(pairs, at->name, value);
		free(value);
	}
	/* A range suits only its backend, so that is written even if it is the default */
	if (smb_section_text(old, "idmap config * : range") != NULL &&
	    smb_section_text(old, IDMAP_BACKEND) == NULL)
		layout_set(pairs, IDMAP_BACKEND, "tdb");
	if (section == 0 && s->takeover.has_usershares)
		layout_set(pairs, USERSHARES, "0");
	if (section == 0) {
		takeover_machine_settings(s, pairs);
		takeover_shares_record(s, pairs);
	}
}

/* "security = auto" is ADS for a member (lp_find_security()) */
static bool is_member(const struct setup *s)
{
	return strstr(s->old.all.log, "\nServer role: ROLE_DOMAIN_MEMBER\n") != NULL &&
	       smb_conf_text(&s->old.conf, 0, "realm", "")[0] != '\0' &&
	       !name_equal(smb_conf_text(&s->old.conf, 0, "security", ""), "domain");
}

static bool is_single_server(struct setup *s)
{
	const char *backend = smb_conf_text(&s->old.conf, 0, "passdb backend", TDBSAM);
	const size_t n_before = s->refusals.n;

	if (smb_conf_bool(&s->old.conf, 0, "clustering", false))
		setup_refuse(
		    s,
		    "the old smb.conf has \"clustering = yes\"; if ctdbd has run here, use cotdb "
		    "migrate (migration.md), and otherwise delete that line");
	if (!is_member(s) && (smb_conf_text(&s->old.conf, 0, "realm", "")[0] != '\0' ||
			      strstr(s->old.all.log, "\nServer role: ROLE_STANDALONE\n") == NULL))
		setup_refuse(
		    s, "--take-over needs a standalone server or a member of Active Directory, "
		       "and this one belongs to a domain in another way" TAKEOVER_BY_HAND);
	else if (strcmp(backend, "smbpasswd") == 0 || strncmp(backend, "smbpasswd:", 10) == 0)
		setup_refuse(
		    s,
		    "--take-over needs \"passdb backend = tdbsam\"; delete that setting from "
		    "smb.conf, and then run: pdbedit -i %s -e tdbsam",
		    shell_word(backend).text);
	else if (strcmp(backend, TDBSAM) != 0 &&
		 strncmp(backend, TDBSAM ":/", strlen(TDBSAM ":/")) != 0)
		setup_refuse(s,
			     "--take-over needs \"passdb backend = tdbsam\", and this server has "
			     "%.*s" TAKEOVER_BY_HAND,
			     (int)strcspn(backend, ":"), backend);
	return s->refusals.n == n_before;
}

static bool is_utf8(const char *text)
{
	uint32_t character;

	for (size_t len = strlen(text), i = 0, n; i < len; i += n)
		if ((n = utf8_character((const uint8_t *)text + i, len - i, &character)) == 0)
			return false;
	return true;
}

/* The registry converts each text, and Samba reports a failure as a lack of memory (smbconf_reg_set_value()) */
static bool encoding_check(struct setup *s, const char *path)
{
	const struct shell_word file = shell_path(path);
	const char *charset = smb_conf_text(&s->old.conf, 0, "unix charset", NULL);
	char *own = file_text(path);
	const bool is_own_utf8 = own == NULL || is_utf8(own);

	free(own);
	for (size_t i = 0; i < s->old.conf.n_sections; i++) {
		const struct smb_section *section = &s->old.conf.sections[i];
		const char *what = is_utf8(section->name) ? NULL : "name";

		for (size_t k = 0; what == NULL && k < section->n; k++)
			if (!is_utf8(section->settings[k].value))
				what = section->settings[k].name;
		if (what == NULL || (i > 0 && samba_section_obstacle(&s->old.conf, i) != NULL))
			continue;
		if (charset != NULL && !name_equal(charset, "UTF-8") &&
		    !name_equal(charset, "UTF8"))
			setup_refuse(s,
				     "the %s of [%s] is in %s, which the registry cannot hold; "
				     "write it in ASCII",
				     what, section->name, charset);
		else if (is_own_utf8)
			setup_refuse(s,
				     "the %s of [%s] is not in UTF-8; convert the included file "
				     "that has it, with iconv",
				     what, section->name);
		else
			setup_refuse(
			    s,
			    "the %s of [%s] is not in UTF-8; convert smb.conf. From Latin-1: cp %s "
			    "%s.latin1 && iconv -f latin1 -t utf-8 %s.latin1 >%s",
			    what, section->name, file.text, file.text, file.text, file.text);
		return false;
	}
	return true;
}

static bool has_homes(const struct setup *s)
{
	for (size_t i = 0; i < s->n_shares; i++)
		if (name_equal(s->share[i].name, "homes"))
			return true;
	return false;
}

static void obstacle_refuse(const struct samba_obstacle *o, void *arg)
{
	struct setup *s = arg;

	if (name_equal(o->section, "homes") && !has_homes(s))
		return;
	setup_refuse(s, "[%s] has \"%s = %.200s\", which %s; %s", o->section, o->name, o->value,
		     o->why, o->fix);
}

static void obstacles_refuse(struct setup *s, const struct samba_config *all)
{
	struct samba_line line = { .rest = all->log };

	samba_obstacles_find(all, s->name, obstacle_refuse, s);
	while (samba_line_next(&line, "copy"))
		if (line.is_from_registry)
			obstacle_refuse(
			    &(struct samba_obstacle){ line.section, "copy", line.value,
						      "has no reliable effect in the registry",
						      "replace it with the settings" },
			    s);
}

void takeover_usershares_list(const struct smb_conf *all, struct texts *names)
{
	const struct dirent *entry;
	DIR *directory = NULL;

	if (strcmp(smb_conf_text(all, 0, USERSHARES, "0"), "0") != 0)
		directory = opendir(smb_conf_text(all, 0, "usershare path", ""));
	/* `net usershare add` begins the names of its temporary files with a colon */
	while (directory != NULL && (entry = readdir(directory)) != NULL)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
		    entry->d_name[0] != ':')
			texts_add(names, "%s", entry->d_name);
	if (directory != NULL)
		(void)closedir(directory);
}

/* Each usershare is a file on this node, so clients would find it only while their address is here */
static void usershares_find(struct setup *s, const struct smb_conf *all)
{
	struct texts names = { .n = 0 };

	takeover_usershares_list(all, &names);
	s->takeover.has_usershares |= names.n > 0;
	for (size_t i = 0; i < names.n; i++)
		texts_add(&s->plan,
			  "the usershare [%s] is not taken over: it is on one machine; add it "
			  "later with net conf",
			  names.text[i]);
	texts_free(&names);
}

static void server_take(struct setup *s, const char *path)
{
	const char *named = s->t->option[TOOL_OPTION_old_server];
	bool is_usable;

	if (named != NULL && cib_node_named(s->cib, named) != cib_node_named(s->cib, s->node))
		setup_refuse(
		    s,
		    "--old-server %s: setup reads the old server's files, so run it on that node",
		    named);
	if (s->n_shares + s->old.conf.n_sections - 1 > SETUP_MOST) {
		setup_refuse(
		    s,
		    "%s has %zu shares, and setup takes at most %d; take some out, and add "
		    "them later with net conf",
		    path, s->old.conf.n_sections - 1, SETUP_MOST);
		return;
	}
	s->takeover.is_member = is_member(s);
	s->takeover.has_new_name =
	    is_member(s) &&
	    !name_equal(smb_conf_text(&s->old.all.conf, 0, "netbios name", ""), s->name);
	is_usable = is_single_server(s);
	is_usable &= encoding_check(s, path);
	takeover_shares_read(s);
	s->takeover.is_conf_usable = is_usable && s->n_shares > 0;
	obstacles_refuse(s, &s->old.all);
	usershares_find(s, &s->old.all.conf);
	if (s->stage != SETUP_DONE) {
		old_files_plan(s);
		(is_member(s) ? takeover_member_plan : winbindd_takeover_plan)(s);
		if (is_member(s) || s->takeover.needs_winbindd)
			takeover_idmap_check(s);
	}
	texts_add(&s->notes,
		  "If a setting names a file or program that is not in the plan, such as "
		  "a script, make sure that all nodes have it.");
}

void takeover_read(struct setup *s)
{
	const char *path = local_old_conf();
	struct samba_config old;

	if (samba_load(&old, path, SAMBA_CHANGED, command_query_ms()) &&
	    samba_load(&s->old.all, path, SAMBA_ALL, command_query_ms())) {
		s->old.conf = old.conf;
		s->old.index = samba_index_make(&s->old.conf);
		old.conf = (struct smb_conf){ .text = NULL };
		server_take(s, path);
	} else {
		setup_refuse(s,
			     "testparm cannot read %s on %s: %s; correct that line, or delete it",
			     path, s->node, old.failure != NULL ? old.failure : s->old.all.failure);
	}
	samba_config_free(&old);
}

void takeover_free(struct takeover *takeover)
{
	free(takeover->map_source);
	free(takeover->map_copy);
	free(takeover->interfaces);
}
