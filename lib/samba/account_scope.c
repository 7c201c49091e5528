/* SPDX-License-Identifier: GPL-3.0-or-later */
/* account_scope.c: see account_scope.h. The functions that are named are Samba's, in its source3. */
#include "config.h"
#include "account_scope.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/cursor.h"
#include "lib/status/field.h"
#include "share.h"

#define NAME_SIZE  256
#define GROUPS_MAX 1000 /* names, and as many gids */
/* How much is searched below all shares together */
#define DIRECTORIES_MAX 1000U
#define ENTRIES_MAX	50000U
#define ENTRIES_EACH	2000U /* in one directory */

static const char *const flags[] = { "has_homes", "has_domain", "maps_to_guest", "is_partial" };

json *account_scope_new(void)
{
	json *scope = json_object_new_object();

	json_object_object_add(scope, "users", json_object_new_object());
	json_object_object_add(scope, "forced", json_object_new_object());
	json_object_object_add(scope, "groups", json_object_new_object());
	json_object_object_add(scope, "gids", json_object_new_object());
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		add_bool(scope, flags[i], false);
	return scope;
}

char *account_key(char *name)
{
	for (char *c = name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	return name;
}

bool account_scope_has(json *scope, const char *name, const char *key)
{
	return json_object_object_get_ex(field(scope, name), key, NULL);
}

static void key_add(json *scope, const char *kind, const char *key)
{
	json *set = field(scope, kind);

	if (key[0] == '\0' || strlen(key) >= NAME_SIZE || json_object_object_get_ex(set, key, NULL))
		return;
	if (strcmp(kind, "users") == 0 || json_object_object_length(set) < GROUPS_MAX)
		add_bool(set, key, true);
	else
		add_bool(scope, "is_partial", true);
}

static void gid_add(json *scope, uint32_t gid)
{
	char text[16];

	(void)snprintf(text, sizeof(text), "%" PRIu32, gid);
	key_add(scope, "gids", text);
}

void account_scope_merge(json *scope, json *other)
{
	FOR_EACH_MEMBER (m, field(other, "forced"))
		key_add(scope, "forced", member_name(m));
	FOR_EACH_MEMBER (m, field(other, "groups"))
		key_add(scope, "groups", member_name(m));
	FOR_EACH_MEMBER (m, field(other, "gids"))
		key_add(scope, "gids", member_name(m));
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (field_bool(other, flags[i], false))
			add_bool(scope, flags[i], true);
}

/* ---- settings ---- */

/* Adds a name as Samba has it in a setting, unless it depends on the client or belongs to a domain. "@", "+" and "&" only
 * say where Samba looks for it (token_contains_name()). share may be NULL. */
static void name_add(json *scope, const char *kind, const char *text, const char *share)
{
	static const char *const unix_domains[] = { "Unix Group\\", "Unix User\\" };
	char expanded[PATH_MAX], *name;

	if (!smb_text_expand(text, share, expanded))
		return;
	name = expanded + strspn(expanded, "@+&");
	for (size_t i = 0; i < sizeof(unix_domains) / sizeof(unix_domains[0]); i++)
		if (strncasecmp(name, unix_domains[i], strlen(unix_domains[i])) == 0)
			name += strlen(unix_domains[i]);
	if (strchr(name, '\\') != NULL)
		return;
	key_add(scope, kind, strcmp(kind, "forced") == 0 ? account_key(name) : name);
}

static void share_add(json *scope, const struct smb_conf *conf, size_t section)
{
	static const char *const lists[] = { "valid users", "invalid users", "read list",
					     "write list", "admin users" };
	const char *name = conf->sections[section].name;
	const char *share = strcasecmp(name, "homes") != 0 ? name : NULL;
	char word[NAME_SIZE];

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		for (const char *list = smb_conf_text(conf, section, lists[i], "");
		     smb_list_next(&list, word, sizeof(word));)
			/* Any name may be a group's, but a user's own would only fill the set */
			if (!account_scope_has(scope, "users", word))
				name_add(scope, "groups", word, share);
	name_add(scope, "groups", smb_conf_text(conf, section, "force group", ""), share);
	name_add(scope, "forced", smb_conf_text(conf, section, "force user", ""), share);
	if (share_below_home(conf, section) != NULL)
		add_bool(scope, "has_homes", true);
	if (!smb_conf_bool(conf, section, "guest ok", false))
		return;
	name_add(scope, "forced", smb_conf_text(conf, 0, "guest account", "nobody"), NULL);
	/* Without a Unix account, a login fails as for an unknown user (make_server_info_sam()) */
	if (strcasecmp(smb_conf_text(conf, 0, "map to guest", "Never"), "Never") != 0)
		add_bool(scope, "maps_to_guest", true);
}

void account_scope_add_config(json *scope, const struct smb_conf *conf)
{
	for (size_t i = 1; i < conf->n_sections; i++)
		if (share_has_files(conf, i))
			share_add(scope, conf, i);
	if (conf->n_sections > 0 && smb_conf_text(conf, 0, "realm", "")[0] != '\0')
		add_bool(scope, "has_domain", true);
}

/* Joins lines in place, as Samba does (fgets_slash() in its lib/util). It drops carriage returns, and the spaces at both ends
 * of a line. A backslash that then ends the line continues it, even in a comment or in the middle of a name. */
static void lines_join(char *text)
{
	char *to = text;
	bool is_at_start = true;

	for (const char *from = text; *from != '\0'; from++) {
		if (*from == '\r' || (*from == ' ' && is_at_start))
			continue;
		is_at_start = *from == '\n';
		while (is_at_start && to > text && to[-1] == ' ')
			to--;
		if (is_at_start && to > text && to[-1] == '\\')
			to--;
		else
			*to++ = *from;
	}
	*to = '\0';
}

/* A line is "UNIX-USER = NAME...", where a name may be a group's (map_username(), user_in_list()) */
void account_scope_add_map(json *scope, char *map)
{
	char word[NAME_SIZE], *rest = NULL;

	lines_join(map);
	for (char *line = strtok_r(map, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		const char *list = strchr(line, '=');

		if (list == NULL || strchr("#;", line[strspn(line, " \t")]) != NULL)
			continue;
		for (list++; smb_list_next(&list, word, sizeof(word));)
			if (strspn(word, "@+&") > 0)
				name_add(scope, "groups", word, NULL);
	}
}

/* ---- databases ---- */

struct reading {
	json *scope;
	size_t header_bytes;
};

static bool key_begins(TDB_DATA key, const char *prefix)
{
	return key.dsize > strlen(prefix) && memcmp(key.dptr, prefix, strlen(prefix)) == 0;
}

/* A security descriptor names a Unix group by the SID S-1-22-2-GID */
static void descriptor_add(json *scope, struct cursor c)
{
	static const uint8_t prefix[] = { 1, 2, 0, 0, 0, 0, 0, 22, 2, 0, 0, 0 };
	const uint8_t *at;
	uint32_t gid;

	while ((at = memmem(c.p, c.left, prefix, sizeof(prefix))) != NULL &&
	       !cursor_skip(&c, (size_t)(at - c.p) + sizeof(prefix)) && !cursor_le32(&c, &gid))
		gid_add(scope, gid);
}

static int record_add(struct tdb_context *tdb, TDB_DATA key, TDB_DATA record, void *arg)
{
	const struct reading *r = arg;
	struct cursor c = cursor_of(record.dptr, record.dsize);
	char name[NAME_SIZE];
	uint32_t gid;

	(void)tdb;
	/* A deleted record keeps its header */
	if (cursor_skip(&c, r->header_bytes) || c.left == 0)
		return 0;
	if (key_begins(key, "USER_") && key.dsize < sizeof(name)) {
		(void)snprintf(name, sizeof(name), "%.*s", (int)key.dsize, key.dptr);
		key_add(r->scope, "users", name + strlen("USER_"));
	} else if (key_begins(key, "SECDESC/")) {
		descriptor_add(r->scope, c);
	} else if (key_begins(key, "UNIXGROUP/") && !cursor_le32(&c, &gid)) {
		gid_add(r->scope, gid); /* add_mapping_entry() */
	}
	return 0;
}

bool account_scope_add_database(json *scope, struct tdb_context *tdb, size_t header_bytes)
{
	return tdb_traverse_read(tdb, record_add, &(struct reading){ scope, header_bytes }) >= 0;
}

/* ---- directories ---- */

/* Linux's form of an ACL: u32 version, then entries of u16 tag, u16 permissions, u32 id (posix_acl_to_xattr()) */
static void acl_add(json *scope, const char *path)
{
	enum { TAG_GROUP = 8 };
	uint8_t bytes[8192];
	const ssize_t len = getxattr(path, "system.posix_acl_access", bytes, sizeof(bytes));
	struct cursor c = cursor_of(bytes, len > 0 ? (size_t)len : 0);
	uint16_t tag;
	uint32_t id;

	(void)cursor_skip(&c, sizeof(uint32_t));
	while (!cursor_le16(&c, &tag) && !cursor_skip(&c, sizeof(uint16_t)) &&
	       !cursor_le32(&c, &id))
		if (tag == TAG_GROUP)
			gid_add(scope, id);
}

struct search {
	json *scope;
	json *found, *queue; /* the paths of the directories, as a set and in order */
	size_t most, entries;
};

static void directory_add(struct search *s, const char *path)
{
	struct stat st;

	if (json_object_object_get_ex(s->found, path, NULL) ||
	    fstatat(AT_FDCWD, path, &st, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT) != 0 ||
	    !S_ISDIR(st.st_mode))
		return;
	gid_add(s->scope, st.st_gid);
	acl_add(s->scope, path);
	json_object_object_add(s->found, path, NULL);
	json_object_array_add(s->queue, json_object_new_string(path));
}

static bool may_go_on(const struct search *s)
{
	return s->entries < ENTRIES_MAX && json_object_array_length(s->queue) < s->most;
}

/* A new access time would be a write to the share. Without root's rights, as on NFS, O_NOATIME fails (open(2)). */
static DIR *directory_open(const char *path)
{
	const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOATIME);
	DIR *directory = fd >= 0 ? fdopendir(fd) : opendir(path);

	if (fd >= 0 && directory == NULL)
		(void)close(fd);
	return directory;
}

static void children_add(struct search *s, const char *parent)
{
	const size_t end = s->entries + ENTRIES_EACH;
	DIR *directory = directory_open(parent);
	const struct dirent *entry;
	char path[PATH_MAX];

	while (directory != NULL && may_go_on(s) && s->entries < end &&
	       (entry = readdir(directory)) != NULL) {
		s->entries++;
		if ((entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
		    entry->d_name[0] != '.' &&
		    snprintf(path, sizeof(path), "%s/%s", parent[1] != '\0' ? parent : "",
			     entry->d_name) < PATH_MAX)
			directory_add(s, path);
	}
	if (directory != NULL)
		(void)closedir(directory);
}

/* A mount below a share may hang, or be mounted by a look at it, so the search stays off those */
void account_scope_add_directories(json *scope, const char *const *paths, size_t n)
{
	struct search s = { scope, json_object_new_object(), json_object_new_array(), 0, 0 };
	char resolved[PATH_MAX];
	struct mounts mounts;

	for (size_t i = 0; i < n; i++)
		if (realpath(paths[i], resolved) != NULL)
			directory_add(&s, resolved);
	if (mounts_read(MOUNTS_PATH, &mounts) == 0)
		s.most = json_object_array_length(s.queue) + DIRECTORIES_MAX;
	for (size_t i = 0; i < mounts.n; i++)
		json_object_object_add(s.found, mounts.list[i].directory, NULL);
	for (size_t i = 0; i < json_object_array_length(s.queue) && may_go_on(&s); i++)
		children_add(&s, json_object_get_string(list_at(s.queue, i)));
	mounts_free(&mounts);
	json_object_put(s.queue);
	json_object_put(s.found);
}
