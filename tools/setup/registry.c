/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry.c: Samba's settings and shares. What is there already is left as the admin has it. */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/samba/share_root.h"
#include "takeover.h"
#include "tools/common/name.h"
#include "tools/layout/layout.h"

#define UNREADABLE "Samba cannot read its registry; see cotdb status"

static void global_make(const struct setup *s, struct layout_pairs *pairs)
{
	layout_samba_global(pairs, s->name);
	if (s->is_takeover)
		takeover_settings(s, 0, pairs);
	if (s->realm == NULL)
		return;
	layout_set(pairs, "security", "ads");
	layout_set(pairs, "realm", s->realm);
	layout_set(pairs, "workgroup", s->workgroup);
	layout_set(pairs, "idmap config * : backend", "autorid");
	layout_set(pairs, "idmap config * : range", "1000000-19999999");
}

/* As smb.conf has it; the caller's to free(). Takes the pairs. */
static char *section_text(const char *name, struct layout_pairs *pairs, const char *between)
{
	struct texts lines = { .n = 0 };
	char *text;

	texts_add(&lines, "[%s]", name);
	for (size_t i = 0; i < pairs->n; i++)
		texts_add(&lines, "%s = %s%s", pairs->pair[i].name, pairs->pair[i].value,
			  *between == ' ' && i + 1 < pairs->n ? ";" : "");
	text = texts_join(&lines, between);
	texts_free(&lines);
	layout_pairs_free(pairs);
	return text;
}

/* Whoever deletes the file lets a second node take the lock. A share's list replaces that of [global]. */
static void lock_hide(const struct setup *s, const struct setup_share *share,
		      const struct smb_conf *now, struct layout_pairs *pairs)
{
	const char *list = smb_conf_text(now, 0, "veto files", "");
	char *longer;

	if (share->old != 0)
		list = smb_conf_text(&s->old, share->old, "veto files", list);
	else if (s->old.n_sections > 0)
		list = smb_conf_text(&s->old, 0, "veto files", list);
	longer = text_format("%s%s" SETUP_LOCK_NAME "/", list,
			     list[0] != '\0' && list[strlen(list) - 1] == '/' ? "" : "/");
	layout_set(pairs, "veto files", longer);
	free(longer);
}

static char *share_text(const struct setup *s, const struct setup_share *share,
			const struct smb_conf *now, bool is_root_local, const char *between)
{
	struct layout_pairs pairs = { .n = 0 };

	layout_samba_share(&pairs, share->path, is_root_local);
	if (share->old != 0)
		takeover_settings(s, share->old, &pairs);
	if (storage_has_lock_in(s, share->path))
		lock_hide(s, share, now, &pairs);
	return section_text(share->name, &pairs, between);
}

/* 0: there is none */
static size_t section_find(const struct smb_conf *conf, const char *name)
{
	for (size_t i = 1; i < conf->n_sections; i++)
		if (name_equal(conf->sections[i].name, name))
			return i;
	return 0;
}

/* The caller's to free() */
static char *global_text(const struct setup *s, const char *between)
{
	struct layout_pairs pairs = { .n = 0 };

	global_make(s, &pairs);
	return section_text("global", &pairs, between);
}

/* What smbd would have now, or else the [global] of a new cluster. *conf is the caller's until smb_conf_free(). */
static bool conf_read(const struct setup *s, bool is_live, struct smb_conf *conf, char **text)
{
	*conf = (struct smb_conf){ .text = NULL };
	*text = is_live ? command_output((const char *const[])SMB_TESTPARM(SMB_CONF_PATH))
			: global_text(s, "\n\t");
	return *text != NULL && smb_conf_parse(text_copy(*text), conf) == 0;
}

/* The sections of now are the first of those that then is about */
static void local_roots_look(struct setup *s, const struct smb_conf *now,
			     const struct share_roots *then)
{
	struct share_roots *roots = share_roots_new(now, &s->mounts);

	if (roots == NULL)
		abort();
	for (size_t i = 1; i < now->n_sections; i++) {
		struct share_root_verdict verdict;

		if (!smb_list_has(smb_conf_text(now, i, SHARE_ROOT_SETTING, ""), "."))
			continue;
		verdict = share_root_judge(then, i);
		if (verdict.risk > share_root_judge(roots, i).risk)
			setup_lack(s,
				   "a new share makes " SHARE_ROOT_SETTING
				   " unsafe for the root of [%s]: %s; "
				   "remove that setting first, with net conf delparm",
				   now->sections[i].name, verdict.why);
	}
	share_roots_free(roots);
}

/* Adds the sections of the shares that are missing. Whether a root may be local depends on all other shares. */
static void shares_missing(struct setup *s, const struct smb_conf *now, const char *now_text,
			   const char *between, struct texts *sections)
{
	const struct setup_share *missing[SETUP_MOST];
	struct texts all = { .n = 0 };
	struct share_roots *roots;
	struct smb_conf then;
	size_t n = 0;
	char *text;

	texts_add(&all, "%s\n", now_text);
	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++) {
		size_t section = section_find(now, share->name);
		const char *path = smb_conf_text(now, section, "path", "");
		const char *wanted =
		    share->old != 0 ? smb_conf_text(&s->old, share->old, "path", "") : share->path;

		if (section == 0) {
			missing[n++] = share;
			text = share_text(s, share, now, false, "\n\t");
			texts_add(&all, "%s\n", text);
			free(text);
		} else if (strcmp(path, wanted) != 0) {
			setup_lack(
			    s, "the share [%s] has the path %s already; change it with net conf",
			    share->name, path);
		}
	}
	if (smb_conf_parse(texts_join(&all, ""), &then) != 0 ||
	    (roots = share_roots_new(&then, &s->mounts)) == NULL)
		abort();
	local_roots_look(s, now, roots);
	if (n > 0 && s->stage != SETUP_NEW)
		storage_dependency_look(s);
	for (size_t i = 0; i < n; i++) {
		bool is_harmless =
		    share_root_judge(roots, now->n_sections + i).risk == SHARE_ROOT_HARMLESS;

		text = share_text(s, missing[i], now, is_harmless, between);
		texts_add(sections, "%s", text);
		free(text);
	}
	share_roots_free(roots);
	smb_conf_free(&then);
	texts_free(&all);
}

static void identity_look(struct setup *s, const struct smb_conf *conf)
{
	const char *name = smb_conf_text(conf, 0, "netbios name", s->name);

	if (!name_equal(name, s->name))
		setup_lack(
		    s,
		    "the cluster is set up as %s already, and its users' SIDs depend on that "
		    "name",
		    name);
	if (s->realm != NULL && !name_equal(smb_conf_text(conf, 0, "realm", ""), s->realm))
		setup_lack(s,
			   "the cluster is set up already, and not for %s; ocf_cotdb_smbd(7) has "
			   "the steps to join",
			   s->realm);
}

/* global is that of a new cluster, and text its text */
static void new_registry_prove(struct setup *s, const struct smb_conf *global, const char *text)
{
	struct texts sections = { .n = 0 };
	char *registry;

	texts_add(&sections, "%s", text);
	shares_missing(s, global, text, "\n\t", &sections);
	texts_add(&sections, "%s", "");
	registry = texts_join(&sections, "\n");
	takeover_prove(s, registry);
	free(registry);
	texts_free(&sections);
}

void registry_look(struct setup *s)
{
	struct texts sections = { .n = 0 };
	struct smb_conf conf;
	char *text, *global;

	if (s->stage != SETUP_DONE) {
		global = global_text(s, " ");
		texts_add(&sections, "%s", global);
		free(global);
	}
	if (conf_read(s, s->stage == SETUP_DONE, &conf, &text)) {
		if (s->stage == SETUP_DONE)
			identity_look(s, &conf);
		shares_missing(s, &conf, text, " ", &sections);
		if (s->is_takeover && s->stage != SETUP_DONE && s->lacks.n == 0)
			new_registry_prove(s, &conf, text);
	} else {
		setup_lack(s, UNREADABLE);
	}
	for (size_t i = 0; i < sections.n; i++)
		texts_add(&s->plan, "registry: %s", sections.text[i]);
	texts_free(&sections);
	smb_conf_free(&conf);
	free(text);
}

/* The registry's own [global]; testparm would leave out what equals a default. *conf is the caller's until
 * smb_conf_free(). */
static bool global_read(struct smb_conf *conf)
{
	char *all = command_output(WORDS("net", "conf", "list"));
	char *lines = text_format("\n%s", all != NULL ? all : "");
	const char *global = strstr(lines, "\n[global]\n");
	bool is_read = smb_conf_parse(text_copy(global != NULL ? global : "[global]"), conf) == 0 &&
		       all != NULL;

	free(lines);
	free(all);
	return is_read;
}

static void earlier_global_look(struct setup *s, const struct smb_conf *global)
{
	const char *name = smb_conf_text(global, 0, "netbios name", s->name);
	const char *realm = smb_conf_text(global, 0, "realm", "");
	const bool is_member = name_equal(smb_conf_text(global, 0, "security", ""), "ads");
	struct layout_pairs old = { .n = 0 };

	if (!name_equal(name, s->name))
		setup_lack(s,
			   "the registry is from an earlier setup as %s, and its users' SIDs "
			   "depend on that name; "
			   "continue with that --name, or give it up with net conf delparm global "
			   "'netbios name'",
			   name);
	if (is_member && (s->realm == NULL || !name_equal(realm, s->realm)))
		setup_lack(s,
			   "the registry is from an earlier setup for the domain %s; run cotdb "
			   "setup --undo and "
			   "begin again with that --join, or remove security, realm and workgroup "
			   "with net conf delparm global",
			   realm);
	if (s->is_takeover && !s->has_old_users)
		takeover_settings(s, 0, &old);
	for (size_t i = 0; i < old.n; i++) {
		const struct layout_pair *p = &old.pair[i];
		const char *value = smb_conf_text(global, 0, p->name, p->value);

		if (!name_equal(value, p->value))
			setup_lack(s,
				   "the registry has \"%s = %s\" from an earlier setup, and the "
				   "old server needs \"%s\"; "
				   "remove it with net conf delparm global, or continue without "
				   "--take-over",
				   p->name, value, p->value);
	}
	layout_pairs_free(&old);
}

static void earlier_shares_note(struct setup *s, const struct smb_conf *conf)
{
	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *name = conf->sections[i].name;
		bool is_asked_for = false;

		for (size_t k = 0; k < s->n_shares; k++)
			is_asked_for |= name_equal(name, s->share[k].name);
		if (!is_asked_for)
			texts_add(&s->notes,
				  "The share [%s] from an earlier setup is served too; net conf "
				  "delshare removes it.",
				  name);
	}
}

void registry_live_look(struct setup *s)
{
	struct smb_conf global, conf = { .text = NULL };
	struct texts sections = { .n = 0 };
	char *text = NULL;

	if (global_read(&global) && conf_read(s, true, &conf, &text)) {
		earlier_global_look(s, &global);
		shares_missing(s, &conf, text, " ", &sections);
		earlier_shares_note(s, &conf);
	} else {
		setup_lack(s, UNREADABLE);
	}
	texts_free(&sections);
	smb_conf_free(&conf);
	smb_conf_free(&global);
	free(text);
}

/* What a setting has to become, whose value in the registry is now, or NULL; the caller's to free() */
static char *global_value(const struct setup *s, const struct layout_pair *wanted, const char *now)
{
	const bool is_of_domain = strcmp(wanted->name, "security") == 0 ||
				  strcmp(wanted->name, "realm") == 0 ||
				  strcmp(wanted->name, "workgroup") == 0;

	if (now == NULL || (s->realm != NULL && is_of_domain))
		return text_copy(wanted->value);
	return strcmp(wanted->name, "vfs objects") == 0 ? takeover_with_fileid(now)
							: text_copy(now);
}

int registry_write_global(struct setup *s)
{
	struct layout_pairs pairs = { .n = 0 };
	struct smb_conf global;
	int code = global_read(&global) ? 0 : tool_fail(s->t, TOOL_EXIT_FAILED, UNREADABLE);

	global_make(s, &pairs);
	for (size_t i = 0; code == 0 && i < pairs.n; i++) {
		const char *name = pairs.pair[i].name, *now = smb_conf_text(&global, 0, name, NULL);
		char *value = global_value(s, &pairs.pair[i], now);

		if (now == NULL || strcmp(now, value) != 0)
			code = command_change(
			    s, WORDS("net", "conf", "setparm", "--", "global", name, value), NULL);
		free(value);
	}
	layout_pairs_free(&pairs);
	smb_conf_free(&global);
	return code;
}

/* `net conf import` writes a section in one transaction, so a share is there as a whole or not at all */
int registry_write_shares(struct setup *s)
{
	struct texts sections = { .n = 0 };
	struct smb_conf conf;
	char *text;
	int code = 0;

	if (conf_read(s, true, &conf, &text))
		shares_missing(s, &conf, text, "\n\t", &sections);
	else
		setup_lack(s, UNREADABLE);
	if (s->lacks.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->lacks.text[0]);
	for (size_t i = 0; code == 0 && i < sections.n; i++) {
		const char *section = sections.text[i];
		char *name = text_format("%.*s", (int)strcspn(section + 1, "]"), section + 1);
		char *file = text_format("%s\n", section);

		code = command_change(s, WORDS("net", "conf", "import", "--", "/dev/stdin", name),
				      file);
		if (code == 0)
			report_step(s, "the share [%s] is in the registry", name);
		free(file);
		free(name);
	}
	texts_free(&sections);
	smb_conf_free(&conf);
	free(text);
	return code;
}
