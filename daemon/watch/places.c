/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * places.c: see places.h. A share reaches its directory, and each mount below that.
 *
 * A path with variables reaches the directories that exist and fit it, and [homes] those of Samba's users. These may be
 * many, so they are listed only if some shares differ in how they make file ids, or the share excludes mounts.
 */
#include "config.h"
#include "places.h"

#include <ctype.h>
#include <glob.h>
#include <grp.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define PLACES_MAX 200000U

struct search {
	const struct watch *w;
	const struct mounts *mounts;
	struct places *to;
	size_t section;
	json *seen; /* by directory: the last section whose nested mounts were added */
};

/* Each mount of a Gluster volume has a device of its own. Gluster's and NFS's clients show a subdirectory that is mounted
 * in the source, and not as the mount's root. The caller's to free(). */
static char *key_of(const struct mount *m, const char *path)
{
	const char *source = strrchr(m->source, ':'), *rest = path + strlen(m->directory);
	bool is_gluster = source != NULL && strcmp(m->type, "fuse.glusterfs") == 0;
	bool is_nfs = source != NULL && strncmp(m->type, "nfs", 3) == 0;
	char *key;
	size_t len = 0;

	if (asprintf(&key, "%" PRIx64 "/%s/%s/%s/", is_gluster ? UINT64_MAX : m->dev,
		     is_gluster || is_nfs ? source + 1 : "", m->root, rest) < 0)
		abort();
	for (const char *c = key; *c != '\0'; c++)
		if (*c != '/' || key[len - 1] != '/')
			key[len++] = *c;
	key[len] = '\0';
	return key;
}

/* Adds a place, lent until the next call; NULL: there are too many, or the path is on no mount */
static struct place *place_add(struct search *s, const char *resolved)
{
	const struct mount *m = mounts_find(s->mounts, resolved);
	struct places *to = s->to;

	to->is_partial |= to->n == PLACES_MAX;
	if (to->is_partial || m->directory[0] == '\0')
		return NULL;
	if ((to->n & (to->n - 1)) == 0 &&
	    (to->list = reallocarray(to->list, 2 * to->n + 1, sizeof(*to->list))) == NULL)
		abort();
	to->list[to->n] = (struct place){ .key = key_of(m, resolved),
					  .path = must_copy(resolved),
					  .mount = m,
					  .section = s->section };
	return &to->list[to->n++];
}

/* Many shares may have one directory, with many mounts below it. One of them can stand for those that are like it. */
static bool is_repeated(struct search *s, const char *directory)
{
	json *last = json_object_object_get(s->seen, directory);

	if (last != NULL && share_ids_alike(&s->w->conf, json_object_get_uint64(last), s->section))
		return true;
	add_number(s->seen, directory, s->section);
	return false;
}

static void nested_add(struct search *s, const char *directory, const struct place *like)
{
	size_t n;
	const struct mount *m = mounts_below(s->mounts, directory, &n);

	if (n == 0 || (like->account == NULL && is_repeated(s, directory)))
		return;
	for (; n > 0; n--, m++) {
		struct place *p =
		    mounts_find(s->mounts, m->directory) == m && !mount_is_automatic(m)
			? place_add(s, m->directory)
			: NULL;

		if (p == NULL)
			continue;
		p->is_nested = true;
		p->is_of_group = like->is_of_group;
		p->account = like->account != NULL ? must_copy(like->account) : NULL;
	}
}

static void nolock_files_add(struct search *s, const char *directory)
{
	const char *list = share_nolock_paths(&s->w->conf, s->section);
	char path[PATH_MAX], resolved[PATH_MAX];
	struct place *p;
	struct stat st;

	while (share_nolock_next(&list, directory, path))
		if (stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
		    realpath(path, resolved) != NULL && path_is_below(resolved, directory) &&
		    (p = place_add(s, resolved)) != NULL)
			p->is_file = true;
}

/* like: has the account, which is copied */
static void directory_add(struct search *s, const char *path, struct place like)
{
	char resolved[PATH_MAX];
	struct stat st, top;
	struct place *p;

	if (path[0] != '/' || realpath(path, resolved) == NULL || stat(resolved, &st) != 0 ||
	    !S_ISDIR(st.st_mode) || (p = place_add(s, resolved)) == NULL)
		return;
	p->is_subvolume = stat(p->mount->directory, &top) == 0 && top.st_dev != st.st_dev;
	p->is_of_group = like.is_of_group;
	p->account = like.account != NULL ? must_copy(like.account) : NULL;
	nested_add(s, resolved, &like);
	nolock_files_add(s, resolved);
}

/* ---- paths with variables ---- */

struct pattern {
	char text[PATH_MAX]; /* for glob() */
	size_t len;
	int variable; /* the last one for a user or group that is a whole name in the path; 0: none */
	size_t slashes; /* behind that name */
};

static void literal_append(struct pattern *p, const char *text)
{
	for (; *text != '\0' && p->len < sizeof(p->text) - 3; text++) {
		if (strchr("*?[\\", *text) != NULL)
			p->text[p->len++] = '\\';
		p->text[p->len++] = *text;
	}
}

/* share: NULL for [homes], where %S is the user. False: a variable may stand for several names of the path. */
static bool pattern_append(struct pattern *p, const char *text, const char *share)
{
	char piece[3] = "", expanded[PATH_MAX];

	for (; *text != '\0' && p->len < sizeof(p->text) - 3; text += strlen(piece)) {
		(void)snprintf(piece, sizeof(piece), "%.*s", *text == '%' ? 2 : 1, text);
		if (*text == '/' && strchr("/\"", text[1]) != NULL)
			continue;
		p->slashes += *text == '/';
		if (smb_text_expand(piece, share, expanded)) {
			literal_append(p, expanded);
			continue;
		}
		if (strchr("$HP", piece[1]) != NULL)
			return false;
		if (strchr("UuSGg", piece[1]) != NULL && p->len > 0 && p->text[p->len - 1] == '/' &&
		    strchr("/\"", text[2]) != NULL) {
			p->variable = (unsigned char)piece[1];
			p->slashes = 0;
		}
		p->text[p->len++] = '*';
	}
	return *text == '\0';
}

/* The path's component that is followed by that many slashes; modifies the path */
static char *name_cut(char *path, size_t slashes)
{
	char *slash;

	for (; (slash = strrchr(path, '/')) != NULL && slashes > 0; slashes--)
		*slash = '\0';
	return slash != NULL ? slash + 1 : path;
}

static void matches_add(struct search *s, const struct pattern *p)
{
	char copy[PATH_MAX];
	glob_t found;

	if (p->text[0] != '/' || p->text[1] == '*' ||
	    glob(p->text, GLOB_NOSORT | GLOB_ONLYDIR, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc && !s->to->is_partial; i++) {
		(void)snprintf(copy, sizeof(copy), "%s", found.gl_pathv[i]);
		directory_add(
		    s, found.gl_pathv[i],
		    (struct place){ .account = p->variable != 0 ? name_cut(copy, p->slashes) : NULL,
				    .is_of_group = toupper(p->variable) == 'G' });
	}
	globfree(&found);
}

/* rest: what follows the home directory in the share's path */
static void homes_add(struct search *s, const char *rest, const char *share)
{
	const struct smb_conf *conf = &s->w->conf;
	json *users = json_object_object_get(s->w->accounts_json, "users");
	struct pattern p = { .len = 0 };

	if (smb_conf_text(conf, 0, "realm", "")[0] != '\0' &&
	    pattern_append(&p, smb_conf_text(conf, 0, "template homedir", "/home/%D/%U"), NULL) &&
	    pattern_append(&p, rest, share))
		matches_add(s, &p);
	setpwent();
	for (const struct passwd *user; (user = getpwent()) != NULL;) {
		if (!json_object_object_get_ex(users, account_key(user->pw_name), NULL))
			continue;
		p = (struct pattern){ .len = 0 };
		literal_append(&p, user->pw_dir);
		if (pattern_append(&p, rest, share))
			matches_add(s, &p);
	}
	endpwent();
}

static void variables_add(struct search *s)
{
	const char *name = s->w->conf.sections[s->section].name;
	const char *share = strcasecmp(name, "homes") != 0 ? name : NULL;
	const char *text = smb_conf_text(&s->w->conf, s->section, "path", "");
	const char *below_home = share_below_home(&s->w->conf, s->section);
	struct pattern p = { .len = 0 };

	text += strspn(text, "\"");
	if (below_home != NULL)
		homes_add(s, below_home, share);
	else if (pattern_append(&p, text, share))
		matches_add(s, &p);
}

static bool account_exists(const char *name, bool is_group)
{
	return is_group ? getgrnam(name) != NULL : getpwnam(name) != NULL;
}

bool place_has_client(const struct smb_conf *conf, struct place *p)
{
	char name[512];

	if (p->account == NULL || p->account[0] == '\0')
		return p->account == NULL;
	(void)snprintf(name, sizeof(name), "%s%.1s%s",
		       smb_conf_text(conf, 0, "workgroup", "WORKGROUP"),
		       smb_conf_text(conf, 0, "winbind separator", "\\"), p->account);
	if (account_exists(p->account, p->is_of_group) || account_exists(name, p->is_of_group)) {
		free(p->account);
		p->account = NULL;
	} else {
		p->account[0] = '\0';
	}
	return p->account == NULL;
}

/* ---- all shares ---- */

static int place_compare(const void *a, const void *b)
{
	const struct place *x = a, *y = b;
	int order = strcmp(x->key, y->key);

	return order != 0 ? order : (x->section > y->section) - (x->section < y->section);
}

static bool all_are_alike(const struct watch *w)
{
	for (size_t i = 1; i < w->n_shares; i++)
		if (!share_ids_alike(&w->conf, w->shares[0].section, w->shares[i].section))
			return false;
	return true;
}

void places_find(const struct watch *w, const struct mounts *mounts, struct places *to)
{
	struct search search = { w, mounts, to, 0, json_object_new_object() };
	bool are_alike = all_are_alike(w);

	*to = (struct places){ .list = NULL };
	for (const struct share *s = w->shares; s < w->shares + w->n_shares; s++) {
		bool is_there = share_has_ids(s);

		search.section = s->section;
		if (s->reach == SHARE_WHOLE && is_there)
			directory_add(&search, s->path, (struct place){ .account = NULL });
		else if ((!are_alike || share_fileid_has_lists(&w->conf, s->section)) &&
			 ((s->reach == SHARE_PARENT && is_there) || s->reach == SHARE_VARIABLES ||
			  s->reach == SHARE_HOMES))
			variables_add(&search);
	}
	json_object_put(search.seen);
	if (to->n > 0)
		qsort(to->list, to->n, sizeof(*to->list), place_compare);
}

void places_free(struct places *p)
{
	for (size_t i = 0; i < p->n; i++) {
		free(p->list[i].key);
		free(p->list[i].path);
		free(p->list[i].account);
	}
	free(p->list);
}
