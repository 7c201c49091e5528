/* SPDX-License-Identifier: GPL-3.0-or-later */
/* homes.c: the directories that [homes], or a share whose path begins with %H, gives to each user (account_table.h) */
#include "config.h"
#include "account_table.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include "share.h"

/* Whether a list of users has that one. may_be: the answer for an entry that could stand for anybody. */
static bool list_has_user(const char *list, const char *user, bool may_be)
{
	char word[256];

	while (smb_list_next(&list, word, sizeof(word)))
		if (strcasecmp(word, user) == 0 || (may_be && strpbrk(word, "@+&%\\") != NULL))
			return true;
	return false;
}

static bool may_admit(const struct smb_conf *conf, size_t section, const char *user)
{
	const char *valid = smb_conf_text(conf, section, "valid users", "");

	return !list_has_user(smb_conf_text(conf, section, "invalid users", ""), user, false) &&
	       (valid[0] == '\0' || list_has_user(valid, user, true));
}

/* Only a local filesystem is looked into, since any other may hang */
static bool may_exist(const struct mount *mount, const char *directory)
{
	struct stat st;

	return mount_is_shared(mount) || mount_is_automatic(mount) ||
	       (stat(directory, &st) == 0 && S_ISDIR(st.st_mode));
}

static void home_find(json *user, const char *below, const struct mounts *mounts,
		      void (*found)(const struct home *home, void *arg), void *arg)
{
	const char *directory = field_text(user, "home", "");
	char path[PATH_MAX], resolved[PATH_MAX];
	struct home home = { .user = field_text(user, "name", ""), .path = resolved };

	if (directory[0] != '/')
		return;
	(void)snprintf(path, sizeof(path), "%s%.*s", directory, (int)strcspn(below, "%\""), below);
	if (strchr(below, '%') != NULL)
		*strrchr(path, '/') = '\0';
	mounts_resolve(mounts, path[0] != '\0' ? path : "/", resolved);
	home.mount = mounts_find(mounts, resolved);
	home.exists = may_exist(home.mount, resolved);
	found(&home, arg);
}

/* Whether the share gives all users the home of a forced one. %H is the home of the user as whom smbd acts
 * (make_connection_snum()), while [homes] has a fixed path for each user (lp_add_home()). */
static bool forced_user_find(const struct smb_conf *conf, size_t section, char forced[PATH_MAX])
{
	char path[PATH_MAX];

	return share_path(conf, section, path) != SHARE_HOMES &&
	       smb_text_expand(smb_conf_text(conf, section, "force user", ""), NULL, forced) &&
	       forced[0] != '\0';
}

void homes_find(const struct smb_conf *conf, size_t section, json *scope, json *table,
		const struct mounts *mounts, void (*found)(const struct home *home, void *arg),
		void *arg)
{
	const char *below = share_below_home(conf, section);
	char forced[PATH_MAX];

	if (below == NULL)
		return;
	if (forced_user_find(conf, section, forced)) {
		home_find(json_object_object_get(field(table, "users"), account_key(forced)), below,
			  mounts, found, arg);
		return;
	}
	FOR_EACH_MEMBER (m, field(scope, "users"))
		if (may_admit(conf, section, member_name(m)))
			home_find(json_object_object_get(field(table, "users"), member_name(m)),
				  below, mounts, found, arg);
}

/* A user of the domain is not among Samba's own, and a table lacks it, since winbindd is not asked */
static bool may_serve_domain(const struct smb_conf *conf, size_t section, json *scope, json *table)
{
	const char *valid = smb_conf_text(conf, section, "valid users", "");
	char name[PATH_MAX];
	json *user;

	if (forced_user_find(conf, section, name))
		return strchr(name, '\\') != NULL ||
		       (json_object_object_get_ex(field(table, "users"), account_key(name),
						  &user) &&
			user == NULL);
	if (valid[0] == '\0')
		return true;
	while (smb_list_next(&valid, name, sizeof(name)))
		if (!account_scope_has(scope, "users", account_key(name)))
			return true;
	return false;
}

/* winbindd puts the user's domain in place of %D (talloc_sub_specified()). The homes of all users are below the
 * directory that precedes the next variable. */
const struct mount *homes_template_mount(const struct smb_conf *conf, size_t section, json *scope,
					 json *table, const struct mounts *mounts)
{
	const char *template = smb_conf_text(conf, 0, "template homedir", "/home/%D/%U");
	const char *below = share_below_home(conf, section), *domain = strstr(template, "%D");
	char path[PATH_MAX], resolved[PATH_MAX], *variable;
	const struct mount *mount;

	if (below == NULL || template[0] != '/' || !may_serve_domain(conf, section, scope, table))
		return NULL;
	(void)snprintf(path, sizeof(path), "%.*s%s%s%.*s",
		       domain != NULL ? (int)(domain - template) : PATH_MAX, template,
		       domain != NULL ? smb_conf_text(conf, 0, "workgroup", "WORKGROUP") : "",
		       domain != NULL ? domain + strlen("%D") : "", (int)strcspn(below, "\""),
		       below);
	if ((variable = strchr(path, '%')) != NULL) {
		*variable = '\0';
		strrchr(path, '/')[1] = '\0';
	}
	mounts_resolve(mounts, path, resolved);
	mount = mounts_find(mounts, resolved);
	return may_exist(mount, resolved) ? mount : NULL;
}
