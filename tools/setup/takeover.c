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
#include "daemon/samba/share.h"
#include "tools/common/name.h"
#include "tools/layout/layout.h"
#include "tools/smb_conf/obstacles.h"

#define IDMAP_BACKEND "idmap config * : backend"
#define TDBSAM	      "tdbsam"
#define USERSHARES    "usershare max shares"

bool takeover_leaves_out(const char *name)
{
	static const char *const names[] = {
		"netbios name",	 "interfaces",	    "config backend", "registry shares",
		"private dir",	 "state directory", "lock directory", "cache directory",
		"pid directory", "passdb backend",  "clustering",     "ctdbd socket",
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

const char *takeover_passdb(const struct setup *s)
{
	const char *backend = smb_conf_text(&s->old, 0, "passdb backend", TDBSAM);

	return strncmp(backend, TDBSAM ":/", strlen(TDBSAM ":/")) == 0 ? strchr(backend, '/')
								       : NULL;
}

static bool is_copied(const char *name)
{
	return !takeover_leaves_out(name) && strcmp(name, "include") != 0 &&
	       strcmp(name, "copy") != 0;
}

void takeover_settings(const struct setup *s, size_t section, struct layout_pairs *pairs)
{
	const struct smb_section *old = &s->old.sections[section];

	if (section > 0) {
		layout_set(pairs, "path", smb_conf_text(&s->old, section, "path", ""));
		layout_set(pairs, "read only",
			   smb_conf_bool(&s->old, section, "read only", true) ? "yes" : "no");
	}
	/* "printing" resets the print commands, so it has to come before them (handle_printing()) */
	for (size_t i = 0; i < old->n; i++)
		if (strcmp(old->settings[i].name, "printing") == 0)
			layout_set(pairs, "printing", old->settings[i].value);
	for (const struct smb_setting *at = old->settings; at < old->settings + old->n; at++) {
		char *value = strcmp(at->name, "vfs objects") == 0 ? takeover_with_fileid(at->value)
								   : text_copy(at->value);

		if (is_copied(at->name))
			layout_set(pairs, at->name, value);
		free(value);
	}
	/* A range suits only its backend, so that is written even if it is the default */
	if (smb_section_text(old, "idmap config * : range") != NULL &&
	    smb_section_text(old, IDMAP_BACKEND) == NULL)
		layout_set(pairs, IDMAP_BACKEND, "tdb");
	if (section == 0 && s->has_old_usershares)
		layout_set(pairs, USERSHARES, "0");
}

static void share_take(struct setup *s, size_t section, size_t n_given)
{
	const char *name = s->old.sections[section].name;
	const char *obstacle = samba_section_obstacle(&s->old, section);
	char path[PATH_MAX];

	if (obstacle != NULL) {
		texts_add(&s->plan, "[%s] is not taken over: %s", name, obstacle);
		if (smb_conf_text(&s->old, 0, "default service", "")[0] != '\0')
			setup_refuse(
			    s,
			    "[%s] is not taken over, so its clients would get the \"default "
			    "service\"; delete one of the two",
			    name);
		return;
	}
	for (size_t i = 0; i < n_given; i++)
		if (name_equal(name, s->share[i].name))
			setup_refuse(s, "the old server has a share [%s] already", name);
	if (strchr(name, '%') != NULL || share_path(&s->old, section, path) != SHARE_WHOLE)
		setup_refuse(s,
			     "[%s] has no fixed name and path; take it out of smb.conf, and add it "
			     "later with net conf",
			     name);
	else
		s->share[s->n_shares++] =
		    (struct setup_share){ text_copy(name), text_copy(path), section };
}

static bool is_single_server(const struct setup *s, const char *log)
{
	return !smb_conf_bool(&s->old, 0, "clustering", false) &&
	       (strcmp(smb_conf_text(&s->old, 0, "passdb backend", TDBSAM), TDBSAM) == 0 ||
		takeover_passdb(s) != NULL) &&
	       smb_conf_text(&s->old, 0, "realm", "")[0] == '\0' &&
	       strstr(log, "\nServer role: ROLE_STANDALONE\n") != NULL;
}

static void obstacle_refuse(const struct samba_obstacle *o, void *arg)
{
	struct setup *s = arg;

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

/* Each usershare is a file on this node, so clients would find it only while their address is here */
static void usershares_find(struct setup *s, const struct smb_conf *all)
{
	const struct dirent *entry;
	DIR *directory = NULL;

	if (strcmp(smb_conf_text(all, 0, USERSHARES, "0"), "0") != 0)
		directory = opendir(smb_conf_text(all, 0, "usershare path", ""));
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		/* `net usershare add` begins the names of its temporary files with a colon */
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
		    entry->d_name[0] == ':')
			continue;
		s->has_old_usershares = true;
		texts_add(
		    &s->plan,
		    "the usershare [%s] is not taken over: it is on one machine; add it later "
		    "with net conf",
		    entry->d_name);
	}
	if (directory != NULL)
		(void)closedir(directory);
}

static void server_take(struct setup *s, const char *path, const struct samba_config *all)
{
	const size_t n_given = s->n_shares;

	if (!is_single_server(s, all->log)) {
		setup_refuse(s,
			     "--take-over needs a standalone server with passdb backend = tdbsam; "
			     "see \"An existing server\" in install.md");
		return;
	}
	if (n_given + s->old.n_sections - 1 > SETUP_MOST) {
		setup_refuse(
		    s,
		    "%s has %zu shares, and setup takes at most %d; take some out, and add "
		    "them later with net conf",
		    path, s->old.n_sections - 1, SETUP_MOST);
		return;
	}
	obstacles_refuse(s, all);
	for (size_t i = 1; i < s->old.n_sections; i++)
		share_take(s, i, n_given);
	usershares_find(s, &all->conf);
	if (s->n_shares == 0 && s->refusals.n == 0)
		setup_refuse(s, "%s has no share; add --share", path);
	texts_add(&s->plan, "copy the users, groups, share permissions and SID of %s", s->node);
	texts_add(
	    &s->notes,
	    "All nodes need the same Unix users and groups, and the files that settings name.");
}

void takeover_read(struct setup *s)
{
	const char *path = local_old_conf();
	struct samba_config old, all = { .log = NULL };

	if (samba_load(&old, path, SAMBA_CHANGED, command_query_ms()) &&
	    samba_load(&all, path, SAMBA_ALL, command_query_ms())) {
		s->old = old.conf;
		s->old_index = samba_index_make(&s->old);
		s->old_log = text_copy(all.log);
		old.conf = (struct smb_conf){ .text = NULL };
		server_take(s, path, &all);
	} else {
		setup_refuse(s,
			     "testparm cannot read %s on %s, so there is nothing to take over: %s",
			     path, s->node, old.failure != NULL ? old.failure : all.failure);
	}
	samba_config_free(&all);
	samba_config_free(&old);
}
