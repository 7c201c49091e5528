/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover.c: --take-over: the settings and shares of the single server that this node has been */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include "daemon/samba/share.h"
#include "tools/common/name.h"
#include "tools/layout/layout.h"

/* They are about one machine, or about how the configuration is read */
static const char *const left_out[] = {
	"netbios name",		"interfaces",
	"bind interfaces only", "include",
	"config backend",	"config file",
	"registry shares",	"private dir",
	"state directory",	"lock directory",
	"cache directory",	"pid directory",
	"passdb backend",	"idmap config * : backend",
};

static bool is_left_out(const char *name)
{
	for (size_t i = 0; i < sizeof(left_out) / sizeof(left_out[0]); i++)
		if (strcmp(name, left_out[i]) == 0)
			return true;
	return false;
}

char *takeover_with_fileid(const char *modules)
{
	if (smb_list_has(modules, "fileid"))
		return text_copy(modules);
	return text_format("%s%sfileid", modules, modules[0] != '\0' ? " " : "");
}

void takeover_settings(const struct setup *s, size_t section, struct layout_pairs *pairs)
{
	const struct smb_section *old = &s->old.sections[section];

	for (size_t i = 0; i < old->n; i++) {
		const char *raw = old->settings[i].name, *value = old->settings[i].value;
		size_t len = strlen(raw);
		char *name = text_format("%.*s", (int)len - (len > 0 && raw[len - 1] == ' '), raw);
		char *text = strcmp(name, "vfs objects") == 0 ? takeover_with_fileid(value)
							      : text_copy(value);

		if (!is_left_out(name))
			layout_set(pairs, name, text);
		free(text);
		free(name);
	}
}

static void share_take(struct setup *s, size_t section)
{
	const char *name = s->old.sections[section].name;
	char path[PATH_MAX];

	if (!share_has_files(&s->old, section) || name_equal(name, "homes") ||
	    name_equal(name, "print$")) {
		texts_add(&s->notes, "[%s] is not taken over.", name);
		return;
	}
	for (size_t i = 0; i < s->n_shares; i++)
		if (name_equal(name, s->share[i].name))
			setup_lack(s, "the old server has a share [%s] already", name);
	if (share_path(&s->old, section, path) != SHARE_WHOLE || s->n_shares == SETUP_MOST)
		setup_lack(
		    s,
		    "[%s] has no fixed directory, or there are more than 256 shares; take it "
		    "out of smb.conf, and add it later with net conf",
		    name);
	else
		s->share[s->n_shares++] =
		    (struct setup_share){ text_copy(name), text_copy(path), section };
}

static bool is_single_server(const struct smb_conf *conf)
{
	const char *role = smb_conf_text(conf, 0, "server role", "standalone");
	const char *security = smb_conf_text(conf, 0, "security", "user");

	return !smb_conf_bool(conf, 0, "clustering", false) &&
	       strcmp(smb_conf_text(conf, 0, "passdb backend", "tdbsam"), "tdbsam") == 0 &&
	       smb_conf_text(conf, 0, "realm", "")[0] == '\0' && name_equal(security, "user") &&
	       strstr(role, "standalone") != NULL;
}

void takeover_look(struct setup *s)
{
	const char *path = local_old_conf();
	char *text;

	if (!s->is_takeover || s->stage == SETUP_DONE)
		return;
	text = command_output((const char *const[])SMB_TESTPARM(path));
	if (text == NULL || smb_conf_parse(text, &s->old) != 0) {
		setup_lack(s, "testparm cannot read %s on %s, so there is nothing to take over",
			   path, s->node);
		return;
	}
	if (!is_single_server(&s->old)) {
		setup_lack(s, "--take-over needs a standalone server with passdb backend = tdbsam; "
			      "see \"An existing server\" in install.md");
		return;
	}
	for (size_t i = 0; i < s->old.n_sections; i++) {
		if (strchr(smb_conf_text(&s->old, i, "include", ""), '%') != NULL)
			setup_lack(s,
				   "the registry cannot take an include that has a variable: [%s]",
				   s->old.sections[i].name);
		if (i > 0)
			share_take(s, i);
	}
	if (s->n_shares == 0 && s->lacks.n == 0)
		setup_lack(s, "%s has no share; add --share", path);
	texts_add(&s->plan, "copy the users, groups, share permissions and SID of %s", s->node);
	texts_add(&s->notes,
		  "All nodes need the same Unix users, and the files that settings name.");
}
