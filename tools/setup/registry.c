/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry.c: Samba's settings and shares. A share that is there already is left as the admin has it. */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/samba/share_root.h"
#include "tools/common/name.h"
#include "tools/layout/layout.h"

#define UNREADABLE "testparm cannot read the registry; see cotdb status"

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

static char *share_text(const struct setup *s, const struct setup_share *share, bool is_root_local,
			const char *between)
{
	struct layout_pairs pairs = { .n = 0 };

	layout_samba_share(&pairs, share->path, is_root_local);
	if (share->old != 0) {
		layout_set(&pairs, "read only",
			   share_is_writable(&s->old, share->old) ? "no" : "yes");
		takeover_settings(s, share->old, &pairs);
	}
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

/* What smbd would have now, or else an empty configuration. *conf is the caller's until smb_conf_free(). */
static bool conf_read(bool is_live, struct smb_conf *conf, char **text)
{
	*conf = (struct smb_conf){ .text = NULL };
	*text = is_live ? command_output((const char *const[])SMB_TESTPARM(SMB_CONF_PATH))
			: text_copy("[global]");
	return *text != NULL && smb_conf_parse(text_copy(*text), conf) == 0;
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

		if (section == 0) {
			missing[n++] = share;
			text = share_text(s, share, false, "\n\t");
			texts_add(&all, "%s\n", text);
			free(text);
		} else if (share->old == 0 && strcmp(path, share->path) != 0) {
			setup_lack(
			    s, "the share [%s] has the path %s already; change it with net conf",
			    share->name, path);
		}
	}
	if (smb_conf_parse(texts_join(&all, ""), &then) != 0 ||
	    (roots = share_roots_new(&then, &s->mounts)) == NULL)
		abort();
	for (size_t i = 0; i < n; i++) {
		bool is_harmless =
		    share_root_judge(roots, now->n_sections + i).risk == SHARE_ROOT_HARMLESS;

		text = share_text(s, missing[i], is_harmless, between);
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

void registry_look(struct setup *s)
{
	struct texts sections = { .n = 0 };
	struct layout_pairs pairs = { .n = 0 };
	struct smb_conf conf;
	char *text, *global;

	if (s->stage != SETUP_DONE) {
		global_make(s, &pairs);
		global = section_text("global", &pairs, " ");
		texts_add(&sections, "%s", global);
		free(global);
	}
	if (conf_read(s->stage == SETUP_DONE, &conf, &text)) {
		if (s->stage == SETUP_DONE)
			identity_look(s, &conf);
		shares_missing(s, &conf, text, " ", &sections);
	} else {
		setup_lack(s, UNREADABLE);
	}
	for (size_t i = 0; i < sections.n; i++)
		texts_add(&s->plan, "registry: %s", sections.text[i]);
	texts_free(&sections);
	smb_conf_free(&conf);
	free(text);
}

/* One by one, so that other settings stay; after an undo there may be some */
int registry_write_global(struct setup *s)
{
	struct layout_pairs pairs = { .n = 0 };
	int code = 0;

	global_make(s, &pairs);
	for (size_t i = 0; code == 0 && i < pairs.n; i++)
		code = command_change(s,
				      WORDS("net", "conf", "setparm", "global", pairs.pair[i].name,
					    pairs.pair[i].value),
				      NULL);
	layout_pairs_free(&pairs);
	return code;
}

/* `net conf import` writes a section in one transaction, so a share is there as a whole or not at all */
int registry_write_shares(struct setup *s)
{
	struct texts sections = { .n = 0 };
	struct smb_conf conf;
	char *text;
	int code = 0;

	if (conf_read(true, &conf, &text))
		shares_missing(s, &conf, text, "\n\t", &sections);
	else
		setup_lack(s, UNREADABLE);
	if (s->lacks.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->lacks.text[0]);
	for (size_t i = 0; code == 0 && i < sections.n; i++) {
		const char *section = sections.text[i];
		char *name = text_format("%.*s", (int)strcspn(section + 1, "]"), section + 1);
		char *file = text_format("%s\n", section);

		code = command_change(s, WORDS("net", "conf", "import", "/dev/stdin", name), file);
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
