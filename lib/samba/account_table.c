/* SPDX-License-Identifier: GPL-3.0-or-later */
/* account_table.c: reads a table of accounts, and packs it for the facts (account_table.h) */
#include "config.h"
#include "account_table.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"

#define USERS_BYTES  (160U << 10)
#define GROUPS_BYTES (48U << 10)
#define HOMES	     "/home/" /* where a user's home is, unless the facts name another */

static FILE *text_open(char **text, size_t *len)
{
	FILE *out = open_memstream(text, len);

	if (out == NULL)
		abort();
	return out;
}

static void text_close(FILE *f)
{
	if (fclose(f) != 0)
		abort();
}

/* ---- this node ---- */

static void entry_print(FILE *out, const char *database, const char *key)
{
	const struct passwd *user;
	const struct group *group;

	if (strcmp(database, "passwd") == 0) {
		if ((user = getpwnam(key)) != NULL)
			(void)putpwent(user, out);
		return;
	}
	group = key[strspn(key, "0123456789")] == '\0' ? getgrgid((gid_t)strtoul(key, NULL, 10))
						       : getgrnam(key);
	if (group != NULL)
		(void)putgrent(group, out);
}

char *account_source_here(const void *arg, const char *database, json *keys)
{
	char *text = NULL, path[32];
	size_t len;
	FILE *out;
	int fd;

	(void)arg;
	if (keys == NULL) {
		(void)snprintf(path, sizeof(path), "/etc/%s", database);
		if ((fd = open(path, O_RDONLY | O_CLOEXEC)) < 0)
			return NULL;
		text = fd_text(fd, NULL);
		(void)close(fd);
		return text;
	}
	/* winbind_env_set() of Samba. A lookup could wait for a domain controller, or have an id assigned. */
	if (setenv("_NO_WINBINDD", "1", 1) != 0)
		abort();
	out = text_open(&text, &len);
	FOR_EACH_IN (key, keys)
		entry_print(out, database, json_object_get_string(key));
	text_close(out);
	return text;
}

/* ---- reading ---- */

struct reading {
	const struct account_source *source;
	json *scope;
	json *known; /* all users that were seen, by key */
	json *users, *groups;
	json *gids; /* a set of those that were seen */
	size_t omitted;
	bool is_lookup; /* the entries are from the name service, and not from the files */
};

/* Samba tries a name in lower case first (Get_Pwnam_internals()) */
static void users_parse(struct reading *r, FILE *in)
{
	for (const struct passwd *p; (p = fgetpwent(in)) != NULL;) {
		char *key = strdup(p->pw_name);
		json *first, *user;

		if (key == NULL)
			abort();
		first = json_object_object_get(r->known, account_key(key));
		if (first == NULL || (strcmp(key, p->pw_name) == 0 &&
				      strcmp(key, field_text(first, "name", "")) != 0)) {
			json_object_object_add(r->known, key, user = json_object_new_object());
			add_number(user, "uid", p->pw_uid);
			add_number(user, "gid", p->pw_gid);
			add_text(user, "home", p->pw_dir);
			add_text(user, "name", p->pw_name);
			add_bool(user, "is_looked_up", r->is_lookup);
		}
		free(key);
	}
}

static bool is_member_counted(const struct reading *r, const char *key)
{
	return json_object_object_get_ex(r->users, key, NULL) ||
	       (field_bool(r->scope, "has_domain", false) &&
		!json_object_object_get_ex(r->known, key, NULL));
}

static void groups_parse(struct reading *r, FILE *in)
{
	for (const struct group *g; (g = fgetgrent(in)) != NULL;) {
		json *group, *members;

		if (json_object_object_get(r->groups, g->gr_name) != NULL)
			continue;
		json_object_object_add(r->groups, g->gr_name, group = json_object_new_object());
		add_number(group, "gid", g->gr_gid);
		add_bool(group, "is_looked_up", r->is_lookup);
		json_object_object_add(r->gids, field_text(group, "gid", ""), NULL);
		json_object_object_add(group, "members", members = json_object_new_object());
		for (char **name = g->gr_mem; *name != NULL; name++)
			if (is_member_counted(r, account_key(*name)))
				json_object_object_add(members, *name, NULL);
	}
}

/* False: the source does not answer */
static bool entries_read(struct reading *r, const char *database, json *keys)
{
	char *text;
	FILE *in;

	if (keys != NULL && json_object_array_length(keys) == 0)
		return true;
	if ((text = r->source->ask(r->source->arg, database, keys)) == NULL)
		return false;
	r->is_lookup = keys != NULL;
	if (text[0] != '\0') {
		if ((in = fmemopen(text, strlen(text), "r")) == NULL)
			abort();
		(strcmp(database, "passwd") == 0 ? users_parse : groups_parse)(r, in);
		text_close(in);
	}
	free(text);
	return true;
}

static int text_order(const void *a, const void *b)
{
	return strcmp(json_object_get_string(*(json *const *)a),
		      json_object_get_string(*(json *const *)b));
}

/* Adds the members of a set that `found` lacks to a list */
static void lacking_add(json *keys, json *set, json *found)
{
	FOR_EACH_MEMBER (m, set)
		if (!json_object_object_get_ex(found, member_name(m), NULL))
			json_object_array_add(keys, json_object_new_string(member_name(m)));
}

/* Asks for as many of the keys as the source allows, and leaves these in the list. All nodes choose the same. */
static bool lacking_read(struct reading *r, const char *database, json *keys)
{
	const size_t n = json_object_array_length(keys), most = r->source->lookups_max;

	json_object_array_sort(keys, text_order);
	if (n > most) {
		(void)json_object_array_del_idx(keys, most, n - most);
		r->omitted += n - most;
	}
	return entries_read(r, database, keys);
}

static void users_take(struct reading *r, json *set)
{
	FOR_EACH_MEMBER (m, set) {
		json *user = json_object_object_get(r->known, member_name(m));

		if (user != NULL)
			json_object_object_add(r->users, member_name(m), json_object_get(user));
	}
}

/* Enters the names that were asked for in vain */
static void missing_add(json *to, json *keys, json *wanted)
{
	FOR_EACH_IN (key, keys)
		if (json_object_object_get_ex(wanted, json_object_get_string(key), NULL) &&
		    !json_object_object_get_ex(to, json_object_get_string(key), NULL))
			json_object_object_add(to, json_object_get_string(key), NULL);
}

static bool users_read(struct reading *r)
{
	json *keys = json_object_new_array();
	json *own = field(r->scope, "users"), *forced = field(r->scope, "forced");
	bool is_read = entries_read(r, "passwd", NULL);

	lacking_add(keys, own, r->known);
	lacking_add(keys, forced, r->known);
	is_read = is_read && lacking_read(r, "passwd", keys);
	users_take(r, own);
	users_take(r, forced);
	missing_add(r->users, keys, own);
	missing_add(r->users, keys, forced);
	json_object_put(keys);
	return is_read;
}

static bool groups_read(struct reading *r)
{
	json *keys = json_object_new_array();
	bool is_read = entries_read(r, "group", NULL);

	lacking_add(keys, field(r->scope, "groups"), r->groups);
	lacking_add(keys, field(r->scope, "gids"), r->gids);
	is_read = is_read && lacking_read(r, "group", keys);
	missing_add(r->groups, keys, field(r->scope, "groups"));
	json_object_put(keys);
	return is_read;
}

/* Takes users and groups */
static json *table_new(json *users, json *groups, bool has_all_groups, size_t omitted)
{
	json *table = json_object_new_object();

	json_object_object_add(table, "users", users);
	json_object_object_add(table, "groups", groups);
	add_bool(table, "has_all_groups", has_all_groups);
	add_number(table, "omitted", omitted);
	return table;
}

json *account_table_read(const struct account_source *source, json *scope)
{
	struct reading r = { .source = source,
			     .scope = scope,
			     .known = json_object_new_object(),
			     .users = json_object_new_object(),
			     .groups = json_object_new_object(),
			     .gids = json_object_new_object() };
	const bool is_read = users_read(&r) && groups_read(&r);
	json *table = table_new(r.users, r.groups, true, r.omitted);

	json_object_put(r.known);
	json_object_put(r.gids);
	if (is_read)
		return table;
	json_object_put(table);
	return NULL;
}

/* ---- the facts ---- */

/* "GID", or "GID:HOME:NAME" unless these follow from the key. It begins with a "+" unless the user is from /etc/passwd.
 * The caller's to free(). */
static char *user_pack(const char *key, json *user)
{
	const char *home = field_text(user, "home", ""), *name = field_text(user, "name", "");
	char *text = NULL;
	size_t len;
	FILE *out = text_open(&text, &len);

	fprintf(out, "%s%s", field_bool(user, "is_looked_up", false) ? "+" : "",
		field_text(user, "gid", ""));
	if (user != NULL && (strcmp(name, key) != 0 || strncmp(home, HOMES, strlen(HOMES)) != 0 ||
			     strcmp(home + strlen(HOMES), key) != 0))
		fprintf(out, ":%s:%s", home, strcmp(name, key) != 0 ? name : "");
	text_close(out);
	return text;
}

/* Returns how many do not fit */
static size_t users_pack(json *table, json *facts)
{
	json *uids = json_object_new_object(), *details = add_list(facts, "user_details");
	size_t bytes = 0, omitted = 0;

	json_object_object_add(facts, "users", uids);
	add_bool(facts, "has_user_origins", true); /* release 0.7 asks for it */
	FOR_EACH_MEMBER (m, field(table, "users")) {
		json *uid = field(lh_entry_v(m), "uid");
		char *text = user_pack(member_name(m), lh_entry_v(m));

		bytes += strlen(member_name(m)) + strlen(json_object_to_json_string(uid)) +
			 strlen(text) + strlen("\"\":,\"\",");
		if (bytes <= USERS_BYTES) {
			json_object_object_add(uids, member_name(m), json_object_get(uid));
			json_object_array_add(details, json_object_new_string(text));
		}
		omitted += bytes > USERS_BYTES;
		free(text);
	}
	return omitted;
}

/* "GID:MEMBER,MEMBER", after a "+" unless it is from /etc/group; the caller's to free() */
static char *group_pack(json *group)
{
	const char *between = "";
	char *text = NULL;
	size_t len;
	FILE *out = text_open(&text, &len);

	fprintf(out, "%s%s:", field_bool(group, "is_looked_up", false) ? "+" : "",
		field_text(group, "gid", ""));
	FOR_EACH_MEMBER (m, field(group, "members")) {
		fprintf(out, "%s%s", between, member_name(m));
		between = ",";
	}
	text_close(out);
	return text;
}

struct packing {
	json *groups;
	size_t bytes, omitted;
	bool has_all;
};

/* A group whose members do not fit is packed as "GID" */
static void group_add(struct packing *p, const char *name, json *group)
{
	const size_t least = strlen(name) + strlen("\"\":\"4294967295\",");
	char *text = group_pack(group);

	if (p->bytes + least + strlen(text) > GROUPS_BYTES)
		text[strcspn(text, ":")] = '\0';
	if (p->bytes + least <= GROUPS_BYTES) {
		p->bytes += strlen(name) + strlen(text) + strlen("\"\":null,");
		add_text(p->groups, name, group != NULL ? text : NULL);
	} else {
		p->has_all = false;
	}
	p->omitted += strchr(text, ':') == NULL && first_member(field(group, "members")) != NULL;
	free(text);
}

void account_table_pack(json *table, json *scope, json *facts)
{
	struct packing p = { json_object_new_object(), 0, field_number(table, "omitted", 0), true };

	p.omitted += users_pack(table, facts);
	for (int is_in_scope = 1; is_in_scope >= 0; is_in_scope--)
		FOR_EACH_MEMBER (m, field(table, "groups"))
			if (account_group_is_in(scope, member_name(m), lh_entry_v(m)) ==
			    is_in_scope)
				group_add(&p, member_name(m), lh_entry_v(m));
	json_object_object_add(facts, "groups", p.groups);
	add_bool(facts, "has_all_groups", p.has_all);
	add_number(facts, "users_omitted", p.omitted);
}

/* details may be NULL */
static json *user_unpack(const char *key, json *uid, const char *details)
{
	json *user = json_object_new_object();
	char *rest, *home, *name;

	add_number(user, "uid", json_object_get_uint64(uid));
	add_text(user, "name", key);
	if (details == NULL)
		return user;
	add_bool(user, "is_looked_up", details[0] == '+');
	add_number(user, "gid", strtoul(details, &rest, 10));
	if ((*rest == ':' ? asprintf(&home, "%s", rest + 1) : asprintf(&home, HOMES "%s", key)) < 0)
		abort();
	if ((name = strchr(home, ':')) != NULL) {
		*name++ = '\0';
		add_text(user, "name", *name != '\0' ? name : key);
	}
	add_text(user, "home", home);
	free(home);
	return user;
}

static json *group_unpack(const char *text)
{
	json *group = json_object_new_object(), *members;
	char *list, *rest;

	add_number(group, "gid", strtoul(text, &rest, 10));
	add_bool(group, "is_looked_up", text[0] == '+');
	if (*rest != ':')
		return group;
	json_object_object_add(group, "members", members = json_object_new_object());
	if ((list = strdup(rest + 1)) == NULL)
		abort();
	for (char *name = strtok_r(list, ",", &rest); name != NULL;
	     name = strtok_r(NULL, ",", &rest))
		json_object_object_add(members, name, NULL);
	free(list);
	return group;
}

json *account_table_unpack(json *facts)
{
	json *users, *groups;
	size_t i = 0;

	if (field(facts, "users") == NULL)
		return NULL;
	users = json_object_new_object();
	groups = json_object_new_object();
	FOR_EACH_MEMBER (m, field(facts, "users")) {
		const char *details = json_object_get_string(field_at(facts, "user_details", i++));

		json_object_object_add(users, member_name(m),
				       lh_entry_v(m) != NULL
					   ? user_unpack(member_name(m), lh_entry_v(m), details)
					   : NULL);
	}
	FOR_EACH_MEMBER (m, field(facts, "groups"))
		json_object_object_add(groups, member_name(m),
				       lh_entry_v(m) != NULL
					   ? group_unpack(json_object_get_string(lh_entry_v(m)))
					   : NULL);
	return table_new(users, groups, field_bool(facts, "has_all_groups", false),
			 field_number(facts, "users_omitted", 0));
}
