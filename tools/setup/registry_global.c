/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry_global.c: the settings of [global] (registry.h) */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "takeover.h"
#include "tools/check/smbd.h"
#include "tools/common/name.h"

#define IDMAP_BACKEND "idmap config * : backend"
#define IDMAP_RANGE   "idmap config * : range"
#define AUTORID_RANGE "1000000-19999999"

static void kept_add(struct setup *s, const char *name, const char *value)
{
	char *line = text_format("registry: [global] %s = %s", name, value);

	texts_add_once(&s->kept, line);
	free(line);
}

static void name_check(struct setup *s, const char *now)
{
	if (now == NULL && s->name[0] == '\0')
		setup_refuse(
		    s, "the registry has no netbios name; give the cluster's name with --name");
	else if (now != NULL && !name_equal(now, s->name) && s->stage == SETUP_DONE)
		setup_refuse(
		    s,
		    "the cluster is set up as %s already, and its users' SIDs depend on that "
		    "name; see \"Rename the cluster\" in domain.md",
		    now);
	else if (now != NULL && !name_equal(now, s->name))
		setup_refuse(
		    s,
		    "the registry is from an earlier setup as %s, and its users' SIDs depend on "
		    "that name; continue with that --name, or give it up with net conf delparm "
		    "global 'netbios name'",
		    now);
}

/* A connection keeps the ids with which it has begun, so old and new ones would not see each other's locks. Modules that
 * the admin has chosen for a finished cluster may bring their own ids. */
static void file_ids_compare(struct setup *s, const struct layout_pair *wanted, const char *now,
			     struct layout_pairs *pairs)
{
	const bool is_modules = strcmp(wanted->name, "vfs objects") == 0;
	char *value = now == NULL			     ? text_copy(wanted->value)
		      : is_modules && s->stage != SETUP_DONE ? takeover_with_fileid(now)
							     : text_copy(now);

	if (is_same(now, value) && strcmp(now, wanted->value) != 0)
		kept_add(s, wanted->name, now);
	if (!is_same(now, value) && s->may_change_ids) {
		layout_set(pairs, wanted->name, value);
	} else if (!is_same(now, value)) {
		char *line = text_format(
		    "registry: [global] lacks \"%s = %s\", but file ids must not change while smbd "
		    "runs; to add it, stop smbd's resource on all nodes, and run setup again",
		    wanted->name, value);

		texts_add_once(&s->kept, line);
		free(line);
	}
	free(value);
}

/* The keys of this cache are file ids (vfs_GetWd()), so with it even IPC$, and so the list of shares, waits for any mount
 * that hangs. Samba 4.25 has no such cache, and skips the setting in the registry (smbconf_reg_get_values()). */
static void getwd_cache_disable(const struct setup *s, struct layout_pairs *wanted)
{
	if (registry_setting(s, "getwd cache", NULL) != NULL || samba_has_setting("getwd cache"))
		layout_set(wanted, "getwd cache", "no");
}

/* check_multichannel() says why. testparm does not print an admin's "yes", which is Samba's default. That of a server
 * that is taken over does not count: its address did not move. */
static void multichannel_disable(struct setup *s, struct layout_pairs *wanted)
{
	if (s->registry.log != NULL && multichannel_is_chosen(s->registry.log)) {
		if (smb_conf_bool(&s->registry.effective, 0, MULTICHANNEL, true))
			kept_add(s, MULTICHANNEL, "yes");
	} else {
		layout_set(wanted, MULTICHANNEL, "no");
		s->turns_off_multichannel = true;
	}
}

static void server_compare(struct setup *s, struct layout_pairs *pairs)
{
	const bool is_first_takeover =
	    s->is_takeover && s->stage != SETUP_DONE && !s->takeover.has_served;
	struct layout_pairs wanted = { .n = 0 }, old = { .n = 0 };

	layout_samba_global(&wanted, s->name);
	getwd_cache_disable(s, &wanted);
	multichannel_disable(s, &wanted);
	if (s->old.conf.n_sections > 0) {
		takeover_settings(s, 0, &wanted);
		takeover_settings(s, 0, &old);
	}
	name_check(s, registry_setting(s, "netbios name", NULL));
	for (const struct layout_pair *w = wanted.pair; w < wanted.pair + wanted.n; w++) {
		const char *now = registry_setting(s, w->name, NULL);

		if (strcmp(w->name, "vfs objects") == 0 || strncmp(w->name, "fileid:", 7) == 0)
			file_ids_compare(s, w, now, pairs);
		else if (now == NULL)
			layout_set(pairs, w->name, w->value);
		else if (!name_equal(now, w->value))
			kept_add(s, w->name, now);
	}
	for (size_t i = 0; i < old.n && is_first_takeover; i++) {
		const char *now = registry_setting(s, old.pair[i].name, old.pair[i].value);

		if (!name_equal(now, old.pair[i].value))
			setup_refuse(
			    s,
			    "the registry has \"%s = %s\" from an earlier setup, and the old "
			    "server needs \"%s\"; remove it with net conf delparm global%s",
			    old.pair[i].name, now, old.pair[i].value, takeover_alternative(s));
	}
	layout_pairs_free(&wanted);
	layout_pairs_free(&old);
}

/* Files have their owners by these settings, and setup's range could overlap one of the admin's */
static bool has_own_idmap(struct setup *s)
{
	const struct smb_conf *conf = &s->registry.effective;
	bool is_own = false;

	for (size_t i = 0; conf->n_sections > 0 && i < conf->sections[0].n; i++) {
		const struct smb_setting *at = &conf->sections[0].settings[i];
		const bool is_backend = smb_name_equal(at->name, IDMAP_BACKEND);

		/* testparm prints the default backend although nobody has set it */
		if (strncmp(at->name, "idmap config", 12) != 0 ||
		    (is_backend && strcmp(at->value, "tdb") == 0 &&
		     registry_setting(s, IDMAP_BACKEND, NULL) == NULL) ||
		    (is_backend && strcmp(at->value, "autorid") == 0) ||
		    (smb_name_equal(at->name, IDMAP_RANGE) &&
		     strcmp(at->value, AUTORID_RANGE) == 0))
			continue;
		kept_add(s, at->name, at->value);
		is_own = true;
	}
	return is_own;
}

/* With replaces, another value does not stay */
static void setting_want(struct setup *s, const char *name, const char *value, bool replaces,
			 struct layout_pairs *pairs)
{
	const char *now = registry_setting(s, name, NULL);

	if (value != NULL && (now == NULL || (replaces && !name_equal(now, value))))
		layout_set(pairs, name, value);
}

/* "security" is the last, because it is what makes the cluster a member. "server role" would overrule it. */
static void member_compare(struct setup *s, struct layout_pairs *pairs)
{
	const size_t n_before = pairs->n;

	if (!s->takeover.is_member && !has_own_idmap(s)) {
		setting_want(s, IDMAP_BACKEND, "autorid", false, pairs);
		setting_want(s, IDMAP_RANGE, AUTORID_RANGE, false, pairs);
	}
	if (pairs->n > n_before && !s->holds_smbd && domain_of_registry(s) != NULL)
		texts_add_once(&s->notes,
			       "The new idmap config takes effect with cotdb rolling-restart.");
	setting_want(s, "realm", domain_realm(s), true, pairs);
	setting_want(s, "workgroup", s->workgroup, true, pairs);
	if (strstr(registry_setting(s, "server role", ""), "standalone") != NULL)
		layout_set(pairs, "server role", "member server");
	setting_want(s, "security", "ads", true, pairs);
}

void global_compare(struct setup *s, unsigned int parts, struct registry_changes *changes)
{
	struct layout_pairs pairs = { .n = 0 };

	if ((parts & GLOBAL_SERVER) != 0)
		server_compare(s, &pairs);
	if ((parts & GLOBAL_AT_START) != 0)
		continuous_global_compare(s, &pairs);
	if ((parts & GLOBAL_AT_START) != 0 && domain_realm(s) != NULL)
		member_compare(s, &pairs);
	if (pairs.n > 0)
		registry_change_of(changes, "global")->pairs = pairs;
}

/* One after the other, because their order counts */
static int settings_write(struct setup *s, const struct layout_pairs *pairs)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < pairs->n; i++)
		code = command_change(s,
				      WORDS("net", "conf", "setparm", "--", "global",
					    pairs->pair[i].name, pairs->pair[i].value),
				      NULL);
	return code;
}

int registry_write_global(struct setup *s, enum global_part part)
{
	struct registry_changes changes = { .n = 0 };
	int code = 0;

	global_compare(s, part, &changes);
	if (changes.n > 0 && (code = settings_write(s, &changes.of->pairs)) == 0)
		registry_read(s);
	registry_changes_free(&changes);
	return code == 0 && s->refusals.n > 0
		   ? tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->refusals.text[0])
		   : code;
}
