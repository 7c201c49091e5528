/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_shares.c: which of the old server's shares the cluster gets (takeover.h).
 *
 * A share with a fixed directory has to be on the cluster filesystem. One with a directory for each client, such as
 * [homes], is left out unless these are there too, because distributions enable [homes] whether or not anybody uses it.
 * An "msdfs proxy" only sends its clients to another server, so it needs no directory.
 */
#include "config.h"
#include "takeover.h"

#include <stdlib.h>
#include <sys/stat.h>
#include "lib/samba/account_table.h"
#include "lib/samba/share.h"
#include "lib/shell_word.h"
#include "takeover_acls.h"
#include "tools/common/name.h"
#include "tools/smb_conf/obstacles.h"

#define FIRST_UID 1000U /* of people (login.defs(5)) */

/* ---- homes ---- */

struct homes {
	const struct setup *s;
	size_t section;
	json *table;
	/* "mounts": a set of the cluster filesystems with homes; "people", "others": the users whose homes are local;
	 * "example": one of those homes */
	json *found;
};

static void home_add(const struct home *home, void *arg)
{
	const struct homes *h = arg;
	const char *mount = storage_mount_point(h->s, home->path);
	char *key = account_key(text_copy(home->user));
	json *user = json_object_object_get(field(h->table, "users"), key);
	struct stat st;

	if (mount != NULL) {
		json_object_object_add(field(h->found, "mounts"), mount, NULL);
	} else if (home->exists) {
		/* usermod would also move a directory that is not the user's own, such as /tmp */
		const uint64_t uid = field_number(user, "uid", 0);
		const bool is_own = uid >= FIRST_UID &&
				    stat(field_text(user, "home", ""), &st) == 0 &&
				    st.st_uid == uid;

		json_object_array_add(field(h->found, is_own ? "people" : "others"),
				      json_object_new_string(home->user));
		add_text(h->found, "example", home->path);
	}
	free(key);
}

/* A share that admits none of today's users belongs where their homes are */
static void all_homes_add(const struct homes *h)
{
	FOR_EACH_MEMBER (user, field(h->table, "users")) {
		const char *home = field_text(lh_entry_v(user), "home", "");
		const char *mount = home[0] == '/' ? storage_mount_point(h->s, home) : NULL;

		if (mount != NULL)
			json_object_object_add(field(h->found, "mounts"), mount, NULL);
	}
}

/* In a child, since it looks into filesystems */
static int homes_print(const void *arg)
{
	struct homes h = *(const struct homes *)arg;
	json *scope = account_scope_new();

	if (!old_server_scope_add(&h.s->old.all.conf, scope))
		return 1;
	account_scope_add_config(scope, &h.s->old.conf);
	h.table = account_table_read(
	    &(struct account_source){ account_source_here, NULL, SIZE_MAX }, scope);
	h.found = json_object_new_object();
	json_object_object_add(h.found, "mounts", json_object_new_object());
	(void)add_list(h.found, "people");
	(void)add_list(h.found, "others");
	homes_find(&h.s->old.conf, h.section, scope, h.table, &h.s->mounts, home_add, &h);
	if (first_member(field(h.found, "mounts")) == NULL)
		all_homes_add(&h);
	return h.table == NULL || fputs(json_object_to_json_string(h.found), stdout) < 0;
}

/* The caller frees the result */
static char *words_join(json *list)
{
	struct texts words = { .n = 0 };
	char *all;

	FOR_EACH_IN (one, list)
		texts_add(&words, "%s", shell_word(json_object_get_string(one)).text);
	all = texts_join(&words, " ");
	texts_free(&words);
	return all;
}

/* The filesystem of the other shares, or else one that Pacemaker mounts; NULL: none is known */
static const char *cluster_filesystem(const struct setup *s)
{
	const char *mount = NULL;

	for (size_t i = 0; mount == NULL && i < s->n_shares; i++)
		mount = storage_mount_point(s, s->share[i].path);
	for (size_t i = 0; mount == NULL && i < s->cib->n_primitives; i++)
		if (is_same(s->cib->primitives[i].type, "Filesystem"))
			mount = storage_mount_point(
			    s, cib_param(&s->cib->primitives[i], "directory").text);
	return mount;
}

/* The caller frees the result */
static char *local_homes_explain(const struct setup *s, json *found)
{
	const char *mount = cluster_filesystem(s);
	char *people = words_join(field(found, "people")),
	     *others = words_join(field(found, "others"));
	char *target = text_format("%s/home", mount != NULL ? mount : "");
	struct texts parts = { .n = 0 };
	char *text;

	texts_add(&parts, "homes such as %s are on a local filesystem",
		  field_text(found, "example", "?"));
	if (others[0] != '\0')
		texts_add(&parts, "add %s to its \"invalid users\"", others);
	if (people[0] != '\0' && mount == NULL)
		texts_add(&parts,
			  "move those of %s to a cluster filesystem with usermod --move-home",
			  people);
	else if (people[0] != '\0')
		texts_add(
		    &parts,
		    "to move them: mkdir -p %s && for user in %s; do usermod --move-home --home "
		    "%s/\"$user\" \"$user\"; done",
		    shell_word(target).text, people, shell_word(target).text);
	text = texts_join(&parts, "; ");
	texts_free(&parts);
	free(target);
	free(others);
	free(people);
	return text;
}

/* Sets top to the directory below which winbindd puts the homes of a member's domain users, who are not in its passdb
 * (source3/winbindd/wb_queryuser.c). Returns the mount point of its filesystem; NULL: that is local. */
static const char *domain_homes_place(const struct setup *s, char top[PATH_MAX])
{
	const char *template = smb_conf_text(&s->old.all.conf, 0, "template homedir", "");
	char *slash;

	if (!smb_text_expand(template, NULL, top) && (slash = strrchr(top, '/')) != NULL)
		slash[slash == top] = '\0';
	return top[0] == '/' ? storage_mount_point(s, top) : NULL;
}

/* Sets path to the mount point of the homes' filesystem. Returns NULL, or why there is none, for the caller to free(). */
static char *homes_place(struct setup *s, size_t section, char path[PATH_MAX])
{
	json *found = command_json(homes_print, &(struct homes){ .s = s, .section = section });
	struct lh_entry *first = first_member(field(found, "mounts"));
	const char *mount = first != NULL ? member_name(first) : storage_mount_point(s, "/home");
	bool is_spread = first != NULL && first->next != NULL;
	char *why = NULL, top[PATH_MAX];

	if (s->takeover.is_member) {
		mount = domain_homes_place(s, top);
		is_spread |= first != NULL && !is_same(mount, member_name(first));
	}
	if (found == NULL)
		why = text_copy(
		    "the users' homes cannot be examined; see whether pdbedit -L and getent work");
	else if (s->takeover.is_member && mount == NULL)
		why = text_format(
		    "the homes of the domain's users are in %s, which is local; copy them "
		    "to the cluster filesystem, and correct \"template homedir\"",
		    top);
	else if (field(found, "example") != NULL)
		why = local_homes_explain(s, found);
	else if (mount == NULL)
		why = text_copy("no user has a home on the cluster filesystem, and /home is local");
	else if (is_spread)
		why = text_copy("the homes are on several filesystems; add it later with net conf");
	else
		(void)snprintf(path, PATH_MAX, "%s", mount);
	json_object_put(found);
	return why;
}

/* ---- shares ---- */

static bool is_per_user(const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX];

	/* smbd finds a share of the registry only by its literal name (find_service()) */
	return strchr(conf->sections[section].name, '%') == NULL &&
	       (share_path(conf, section, path) == SHARE_PARENT ||
		share_below_home(conf, section) != NULL);
}

static bool is_proxy(const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX];

	return strchr(conf->sections[section].name, '%') == NULL &&
	       share_path(conf, section, path) == SHARE_PROXY;
}

/* Sets path to a directory that contains the clients' own. Returns as homes_place() does. */
static char *per_user_place(struct setup *s, size_t section, char path[PATH_MAX])
{
	if (share_path(&s->old.conf, section, path) != SHARE_PARENT)
		return homes_place(s, section, path);
	return storage_mount_point(s, path) != NULL
		   ? NULL
		   : text_format(
			 "%s is on a local filesystem; move it to the cluster filesystem, and "
			 "correct the share's path",
			 path);
}

void takeover_shares_record(const struct setup *s, struct layout_pairs *pairs)
{
	struct texts names = { .n = 0 };
	char *list;

	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++)
		if (share->old != 0 && is_per_user(&s->old.conf, share->old))
			texts_add(&names, "\"%s\"", share->name);
	list = texts_join(&names, " ");
	if (names.n > 0)
		layout_set(pairs, PER_USER_SETTING, list);
	free(list);
	texts_free(&names);
}

/* Why a share of homes was left out may be gone by now, or may have come later. So only the record can tell. */
bool takeover_has_left_out(const struct setup *s, const struct smb_conf *cluster, size_t section)
{
	return samba_section_obstacle(&s->old.conf, section) != NULL ||
	       (is_per_user(&s->old.conf, section) &&
		!smb_list_has_exactly(smb_conf_text(cluster, 0, PER_USER_SETTING, ""),
				      s->old.conf.sections[section].name));
}

static void share_leave(struct setup *s, size_t section, const char *why, struct texts *left)
{
	const char *name = s->old.conf.sections[section].name;

	texts_add(left, "[%s] is not taken over: %s", name, why);
	if (smb_conf_text(&s->old.conf, 0, "default service", "")[0] != '\0')
		setup_refuse(s,
			     "[%s] is not taken over, so its clients would get the \"default "
			     "service\"; delete one of the two",
			     name);
}

static void share_add(struct setup *s, size_t section, const char *path)
{
	const char *name = s->old.conf.sections[section].name;

	for (size_t i = 0; i < s->n_shares && s->share[i].old == 0; i++)
		if (name_equal(name, s->share[i].name))
			setup_refuse(
			    s, "the old server has a share [%s] already; give --share another name",
			    name);
	s->share[s->n_shares++] =
	    (struct setup_share){ text_copy(name), text_copy(path), section,
				  share_below_home(&s->old.conf, section) != NULL };
}

static void fixed_take(struct setup *s, size_t section)
{
	const char *name = s->old.conf.sections[section].name;
	char path[PATH_MAX];

	if (strchr(name, '%') == NULL && share_path(&s->old.conf, section, path) == SHARE_WHOLE)
		share_add(s, section, path);
	else
		setup_refuse(
		    s, "[%s] has %s; take it out of smb.conf, and add it later with net conf", name,
		    strchr(name, '%') != NULL
			? "a variable in its name"
			: "no directory that setup can find on the cluster filesystem");
}

static void per_user_take(struct setup *s, size_t section, struct texts *left)
{
	char path[PATH_MAX];
	char *why = per_user_place(s, section, path);

	if (why == NULL && s->n_shares > 0 && storage_mount_point(s, s->share->path) != NULL &&
	    !is_same(storage_mount_point(s, path), storage_mount_point(s, s->share->path)))
		why =
		    text_format("%s is on another filesystem than [%s]; add it later with net conf",
				path, s->share->name);
	if (why == NULL)
		share_add(s, section, path);
	else
		share_leave(s, section, why, left);
	free(why);
}

void takeover_shares_read(struct setup *s)
{
	const size_t n_refusals = s->refusals.n;
	struct texts left = { .n = 0 };

	for (size_t i = 1; i < s->old.conf.n_sections; i++) {
		const char *obstacle = samba_section_obstacle(&s->old.conf, i);

		if (obstacle != NULL)
			share_leave(s, i, obstacle, &s->plan);
		else if (!is_per_user(&s->old.conf, i) && !is_proxy(&s->old.conf, i))
			fixed_take(s, i);
	}
	for (size_t i = 1; i < s->old.conf.n_sections; i++)
		if (samba_section_obstacle(&s->old.conf, i) == NULL && is_per_user(&s->old.conf, i))
			per_user_take(s, i, &left);
	if (s->n_shares == 0 && s->refusals.n == n_refusals)
		setup_refuse(
		    s, "%s has no share with files that the cluster can get; add one with --share",
		    local_old_conf());
	/* These come last, and only beside others, so that the first share always has a directory */
	for (size_t i = 1; s->n_shares > 0 && i < s->old.conf.n_sections; i++)
		if (samba_section_obstacle(&s->old.conf, i) == NULL && is_proxy(&s->old.conf, i))
			share_add(s, i, "");
	/* A refusal comes without the plan */
	for (size_t i = 0; i < left.n; i++)
		texts_add(s->n_shares > 0 ? &s->plan : &s->refusals, "%s", left.text[i]);
	texts_free(&left);
	takeover_acls_check(s);
}
