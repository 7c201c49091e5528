/* SPDX-License-Identifier: GPL-3.0-or-later */
/* obstacles.c: see obstacles.h. No comparison finds these, because testparm shows them on both sides or on neither. */
#include "config.h"
#include "obstacles.h"

#include <string.h>
#include <strings.h>
#include "lib/samba/share.h"
#include "tools/common/name.h"
#include "tools/common/text_list.h"

struct search {
	const struct smb_conf *conf;
	const char *cluster_name;
	bool is_renamed, is_member;
	void (*found)(const struct samba_obstacle *obstacle, void *arg);
	void *arg;
};

/* Whether the list has a user or group of that domain, as in DOMAIN\user */
static bool has_domain(const char *list, const char *domain, char separator)
{
	for (const char *at = list; (at = strcasestr(at, domain)) != NULL && *at != '\0'; at++)
		if (at[strlen(domain)] == separator &&
		    (at == list || strchr(" ,\"@+&", at[-1]) != NULL))
			return true;
	return false;
}

/* The variables of talloc_sub_basic() that stand for the server: its names, its address, its environment */
static bool has_server_variable(const char *value)
{
	for (const char *at = value; (at = strchr(at, '%')) != NULL; at++)
		if (at[1] != '\0' && strchr("hLNij$", at[1]) != NULL)
			return true;
	return false;
}

/* Whether %D does more in that list than in "%S, %D%w%S". There it names a server's own user a second time. */
static bool list_needs_domain(const char *list)
{
	const bool has_plain_name = smb_list_has_exactly(list, "%S");
	char word[PATH_MAX];

	while (smb_list_next(&list, word, sizeof(word)))
		if (strstr(word, "%D") != NULL && !(has_plain_name && strcmp(word, "%D%w%S") == 0))
			return true;
	return false;
}

/* A name that Samba cannot find in one of these lists grants more, and in the others less */
static bool lists_excluded_users(const char *name)
{
	return strcmp(name, "invalid users") == 0 || strcmp(name, "read list") == 0;
}

static bool lists_users(const char *name)
{
	return lists_excluded_users(name) ||
	       smb_list_has_exactly("\"valid users\" \"write list\" \"admin users\"", name);
}

static bool decides_access(const char *name)
{
	return lists_users(name) ||
	       smb_list_has_exactly(
		   "\"force user\" \"force group\" path \"veto files\" \"hosts allow\" "
		   "\"hosts deny\" \"username map\" \"root directory\"",
		   name);
}

/* %D is the domain of the user who has logged in. For a server's own user, that is the name that the server had when
 * the user was added (samu_to_SamInfo3()). After a change of name, %D\bob therefore matches nobody, and new users get
 * other paths. A domain's users are not affected, but a member can have users of its own too. */
static bool domain_variable_matters(const struct search *s, const char *name, const char *value)
{
	if (s->is_member && !lists_excluded_users(name))
		return false;
	return lists_users(name) ? list_needs_domain(value) : strstr(value, "%D") != NULL;
}

static const char *server_name(const struct search *s)
{
	return smb_conf_text(s->conf, 0, "netbios name", s->cluster_name);
}

/* The domain of a server's own users is its name */
static bool names_server(const struct search *s, const char *name, const char *value)
{
	const char separator = smb_conf_text(s->conf, 0, "winbind separator", "\\")[0];

	if (has_server_variable(value))
		return true;
	if (!s->is_renamed)
		return false;
	return has_domain(value, server_name(s), separator) ||
	       has_domain(value, s->cluster_name, separator) ||
	       domain_variable_matters(s, name, value);
}

/* Whether a list such as \host\share,\host.example.com\share has that host (parse_msdfs_symlink()) */
static bool refers_to(const char *targets, const char *host)
{
	const size_t len = strlen(host);

	for (const char *at = targets; at != NULL; at = strchr(at, ',')) {
		at += strspn(at, ", \"\\/");
		if (strncasecmp(at, host, len) == 0 && at[len] != '\0' &&
		    strchr("\\/.", at[len]) != NULL)
			return true;
	}
	return false;
}

static void setting_check(const struct search *s, const char *section, const char *name,
			  const char *value)
{
	struct samba_obstacle o = { section, name, value, NULL, NULL };

	if (strcmp(name, "config file") == 0 && value[0] != '\0') {
		o.why = "can replace the whole configuration";
		o.fix = "put the settings that count into smb.conf, and delete that line";
	} else if (strcmp(name, "vfs objects") == 0 &&
		   (smb_list_has(value, "acl_tdb") || smb_list_has(value, "xattr_tdb") ||
		    smb_list_has(value, "streams_depot"))) {
		o.why = "stores ACLs, attributes or streams by file ids that change in a cluster";
		o.fix =
		    "move them to extended attributes, and then take that module out of the list";
	} else if (decides_access(name) && names_server(s, name, value)) {
		o.why = "depends on the server's name or address";
		o.fix = "write it without that name or variable";
	} else if (strcmp(name, "msdfs proxy") == 0 && s->is_renamed &&
		   refers_to(value, server_name(s))) {
		o.why = "sends clients to the old name, which the cluster does not keep";
		o.fix = "write the new name there";
	} else if (name_equal(section, "IPC$") && strcmp(name, "available") != 0 &&
		   strcmp(name, "path") != 0) {
		/* smbd makes this share itself (lp_add_ipc()), so find_service() does not load it */
		o.why = "has no reliable effect in the registry";
		o.fix = "move it to [global], or delete it";
	}
	if (o.why != NULL)
		s->found(&o, s->arg);
}

/* Returns n if the name is not found */
static size_t name_find(char *const *names, size_t n, const char *name)
{
	size_t i = 0;

	while (i < n && !name_equal(names[i], name))
		i++;
	return i;
}

/* smbd reads the file several times, into the same shares (reload_services()). So a copy also gets the lines that its
 * source has further down, while testparm shows it without them. */
static void copies_check(const struct search *s, const char *log)
{
	struct samba_line line = { .rest = log };
	char **sources = NULL,
	     **copies = NULL; /* the first copy of each source; "": it is reported */
	size_t n_sources = 0, n_copies = 0;

	while (samba_line_next(&line, NULL)) {
		const size_t i = name_find(sources, n_sources, line.section);

		if (i < n_copies && copies[i][0] != '\0') {
			s->found(
			    &(struct samba_obstacle){ copies[i], "copy", sources[i],
						      "gives smbd and testparm different settings, "
						      "because that section continues further down",
						      "join its parts" },
			    s->arg);
			copies[i][0] = '\0';
		}
		if (smb_name_equal(line.name, "copy") &&
		    name_find(sources, n_sources, line.value) == n_sources) {
			text_list_add(&sources, &n_sources, "%s", line.value);
			text_list_add(&copies, &n_copies, "%s", line.section);
		}
	}
	text_list_free(sources, n_sources);
	text_list_free(copies, n_copies);
}

/* A list of only quotes and separators matches nobody. testparm prints it as empty, which means that all may connect. */
static void nameless_lists_check(const struct search *s, const char *log)
{
	static const char *const names[] = { "valid users", "hosts allow", "allow hosts" };
	struct samba_line line = { .rest = log, .section = "global" };

	while (samba_line_next(&line, NULL)) {
		if (line.value[0] == '\0' || line.value[strspn(line.value, "\",; \t")] != '\0')
			continue;
		for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
			if (smb_name_equal(line.name, names[i]))
				s->found(
				    &(struct samba_obstacle){
					line.section, names[i], line.value,
					"admits nobody, but would admit all from the registry",
					"list some names, or use \"available = no\"" },
				    s->arg);
	}
}

void samba_obstacles_find(const struct samba_config *server, const char *cluster_name,
			  void (*found)(const struct samba_obstacle *obstacle, void *arg),
			  void *arg)
{
	const struct search s = {
		.conf = &server->conf,
		.cluster_name = cluster_name,
		.is_renamed = !name_equal(
		    smb_conf_text(&server->conf, 0, "netbios name", cluster_name), cluster_name),
		.is_member = server->log != NULL &&
			     strstr(server->log, "\nServer role: ROLE_DOMAIN_MEMBER\n") != NULL,
		.found = found,
		.arg = arg,
	};
	struct samba_line line = { .rest = server->log, .section = "global" };

	while (samba_line_next_variable_include(&line))
		found(
		    &(struct samba_obstacle){
			line.section, "include", line.value, "can differ for each client and node",
			"replace it with fixed settings, such as \"read list\"" },
		    arg);
	copies_check(&s, server->log);
	nameless_lists_check(&s, server->log);
	for (size_t i = 0; i < s.conf->n_sections; i++) {
		const struct smb_section *section = &s.conf->sections[i];

		if (i > 0 && samba_section_obstacle(s.conf, i) != NULL &&
		    !name_equal(section->name, "IPC$"))
			continue;
		for (size_t k = 0; k < section->n; k++)
			setting_check(&s, section->name, section->settings[k].name,
				      section->settings[k].value);
	}
}

const char *samba_section_obstacle(const struct smb_conf *conf, size_t section)
{
	const char *name = conf->sections[section].name;

	if (smb_conf_bool(conf, section, "printable", false) || name_equal(name, "print$"))
		return "it is for printing";
	if (name_equal(name, "IPC$"))
		return "smbd makes it itself";
	return share_has_files(conf, section) ? NULL : "it is not available";
}

const char *samba_own_share(const struct smb_conf *conf)
{
	for (size_t i = 1; i < conf->n_sections; i++)
		if (samba_section_obstacle(conf, i) == NULL &&
		    !name_equal(conf->sections[i].name, "homes"))
			return conf->sections[i].name;
	return NULL;
}

/* Without a list, smbd listens on every interface that can broadcast (load_interfaces()) */
bool samba_binds_interfaces(const struct smb_conf *conf)
{
	return smb_conf_bool(conf, 0, "bind interfaces only", false) &&
	       smb_conf_text(conf, 0, "interfaces", "")[0] != '\0';
}
