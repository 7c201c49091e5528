/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * load.c: the files of a ctdbd's configuration: /etc/ctdb as it is, or as somebody has saved it. What ctdbd
 * reads last comes last, so the last setting counts. Files that it does not read itself are named.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "migrate.h"
#include "tools/common/saved_text.h"
#include "tools/common/text_list.h"

#define MOST_BYTES (1U << 20)
#define BASE	   "/etc/ctdb/"
#define SCRIPTS	   "events/legacy"

/* Files of the ctdb package, which are seldom changed and hold no settings */
static const char *const ordinary[] = {
	"ctdb.conf",
	"script.options",
	"ctdb.tunables",
	"tunables.d",
	"nodes",
	"public_addresses",
	"functions",
	"statd-callout",
	"events",
	"events.d",
	"nfs-checks.d",
	"nfs-linux-kernel-callout",
	"debug_locks.sh",
	"debug-hung-script.sh",
	"ctdb-crash-cleanup.sh",
	"gcore_trace.sh",
	"ctdbd.conf",
	"ctdb.sysconfig",
	"default",
	"sysconfig",
	"ctdb",
	"README",
	"ctdb-backup-persistent-tdbs.sh",
};

static void path_join(char path[4096], const char *directory, const char *file)
{
	if (snprintf(path, 4096, "%s/%s", directory, file) >= 4096)
		path[0] = '\0'; /* no file has such a path */
}

/* Returns the whole file, which the caller frees. NULL: it is missing, or it is unusable, which is noted. */
static char *file_read(struct migrate_config *c, const char *directory, const char *file)
{
	char path[4096], to[256] = "", *text;
	const char *wrong = NULL;
	struct stat st;
	FILE *in;
	size_t len;
	int fd;

	path_join(path, directory, file);
	if (stat(path, &st) != 0) {
		if (errno == ENOENT && readlink(path, to, sizeof(to) - 1) > 0)
			migrate_problem(c, file, 0,
					"is a link to %s, which does not exist here: replace the "
					"link with that file",
					to);
		else if (errno != ENOENT && errno != ENOTDIR)
			migrate_problem(c, file, 0, "%s", strerror(errno));
		return NULL;
	}
	if (!S_ISREG(st.st_mode))
		return NULL;
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* a setting may name a file in /proc */
	in = fd >= 0 ? fdopen(fd, "r") : NULL;
	text = allocated(malloc(MOST_BYTES + 1));
	len = in != NULL ? fread(text, 1, MOST_BYTES, in) : 0;
	if (in == NULL || ferror(in))
		wrong = strerror(errno);
	else if (len == MOST_BYTES)
		wrong = "is too large for a configuration file";
	text[len] = '\0';
	if (in != NULL)
		(void)fclose(in);
	if (wrong == NULL)
		wrong = saved_text_convert(text, len);
	if (wrong == NULL)
		return text;
	migrate_problem(c, file, 0, "%s", wrong);
	free(text);
	return NULL;
}

typedef void parse(struct migrate_config *c, const char *file, char *text);

/* Returns whether the file exists */
static bool file_parse(struct migrate_config *c, const char *directory, const char *file, parse *p)
{
	size_t problems = c->problems;
	char *text = file_read(c, directory, file);

	if (text != NULL)
		p(c, file, text);
	free(text);
	return text != NULL || c->problems > problems;
}

/* The path of a file's copy in the directory. A file below /etc/ctdb keeps its relative path, and any other is at the
 * top. */
static const char *copy_name(const char *path)
{
	const char *last = strrchr(path, '/');

	if (strncmp(path, BASE, strlen(BASE)) == 0)
		return path + strlen(BASE);
	return last != NULL ? last + 1 : path;
}

/*
 * Parses nodes or public_addresses, or the file that a setting names in its place. In that case ctdbd did not read the
 * file with the usual name. "nodes list" is mostly on the cluster filesystem, and is read there if this machine has it.
 * A list that a program prints, or whose name a shell makes, can only be there by the usual name.
 */
static void list_parse(struct migrate_config *c, const char *directory, const char *file,
		       enum migrate_use use, parse *p)
{
	const struct migrate_item *found = migrate_find(c, use);
	struct migrate_item i;
	const char *name;

	if (found == NULL) {
		(void)file_parse(c, directory, file, p);
		return;
	}
	i = *found; /* copied, because adding items moves it */
	if (i.row->kind == MIGRATE_CONF && *i.value == '/' &&
	    strncmp(i.value, BASE, strlen(BASE)) != 0 && file_parse(c, "", i.value, p))
		return;
	name = copy_name(i.value);
	if (*name == '\0' || *i.value == '!' || i.is_open)
		name = file;
	if (!file_parse(c, directory, name, p))
		migrate_problem(
		    c, i.file, i.line, "%s is %s: %s %s/%s, and try again", i.name, i.value,
		    *i.value == '!' ? "write its output to" : "copy that file to", directory, name);
}

/* file: its path in the directory; name: the last part of that */
typedef void visit(struct migrate_config *c, const char *directory, const char *file,
		   const char *name);

/* ctdbd sets no locale */
static int entry_order(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* Calls each() for the entries of a directory that fit the pattern, by name. False: there is no such directory */
static bool directory_each(struct migrate_config *c, const char *directory, const char *sub,
			   const char *pattern, visit *each)
{
	char path[4096];
	struct dirent **entry;
	int n;

	path_join(path, directory, sub);
	n = scandir(path, &entry, NULL, entry_order);
	if (n < 0 && (*sub == '\0' || (errno != ENOENT && errno != ENOTDIR)))
		migrate_problem(c, *sub != '\0' ? sub : directory, 0, "%s", strerror(errno));
	if (n < 0)
		return false;
	for (int i = 0; i < n; i++) {
		path_join(path, sub, entry[i]->d_name);
		if (fnmatch(pattern, entry[i]->d_name, 0) == 0)
			each(c, directory, path, entry[i]->d_name);
		free(entry[i]);
	}
	free(entry);
	return true;
}

/* ctdbd runs each script that its owner may execute. A link that leads nowhere counts, too: ctdb may not be installed
 * here. */
static bool is_enabled(const char *directory, const char *file)
{
	char path[4096];
	struct stat st;

	path_join(path, directory, file);
	return stat(path, &st) != 0 || (st.st_mode & S_IXUSR) != 0;
}

static bool is_left_over(const char *name)
{
	return fnmatch("*~", name, 0) == 0 || fnmatch("*.dpkg-dist", name, 0) == 0 ||
	       fnmatch("*.rpmnew", name, 0) == 0;
}

/* From 4.23 on, ctdbd reads these files after ctdb.tunables (ctdb_tunables_load() in ctdb/server/ctdb_tunables.c) */
static void tunables_file(struct migrate_config *c, const char *directory, const char *file,
			  const char *name)
{
	(void)name;
	(void)file_parse(c, directory, file, migrate_parse_tunables);
}

static void legacy_options(struct migrate_config *c, const char *directory, const char *file,
			   const char *name)
{
	(void)name;
	(void)file_parse(c, directory, file, migrate_parse_shell_apart);
}

/* An event script of ctdbd 4.9 and later (event_script_get_list() in ctdb/common/event_script.c) */
static void legacy_script(struct migrate_config *c, const char *directory, const char *file,
			  const char *name)
{
	char script[256];

	(void)snprintf(script, sizeof(script), "%.*s", (int)(strlen(name) - strlen(".script")),
		       name);
	if (is_enabled(directory, file))
		migrate_add(c, MIGRATE_SCRIPT, file, 0, script, "", false);
}

/* Before 4.9, all of the package's scripts were present and variables controlled them, so only other scripts count */
static void old_script(struct migrate_config *c, const char *directory, const char *file,
		       const char *name)
{
	const struct migrate_row *row = migrate_row(MIGRATE_SCRIPT, name);

	(void)directory;
	if (row != NULL && strcmp(row->name, "*") == 0 && strcmp(name, "README") != 0 &&
	    !is_left_over(name))
		migrate_void(
		    migrate_add(c, MIGRATE_SCRIPT, file, 0, name, "", false),
		    "ocf:cotdb:events runs only " SCRIPTS "/NN.NAME.script, as ctdbd has "
		    "since 4.9: move it there on every node, and run cotdb migrate again.");
}

/* A script that notify.sh runs */
static void notification(struct migrate_config *c, const char *directory, const char *file,
			 const char *name)
{
	(void)name;
	if (is_enabled(directory, file))
		migrate_add(c, MIGRATE_FILE, file, 0, file, "", false);
}

/* CTDB's own notify.sh only passes the event on to the scripts of a directory, and so names none */
static bool notify_is_own(struct migrate_config *c, const char *directory)
{
	char *text =
	    is_enabled(directory, "notify.sh") ? file_read(c, directory, "notify.sh") : NULL;
	bool has_loop = false, names_event = false;
	unsigned int number = 0;

	for (char *rest = text, *line;
	     text != NULL && (line = migrate_line(&rest, &number)) != NULL;) {
		has_loop |= strstr(line, "for i in \"${nd}/\"") == line;
		names_event |= *line != '#' &&
			       (strstr(line, "healthy") != NULL || strstr(line, "startup") != NULL);
	}
	free(text);
	return number > 0 && (names_event || !has_loop);
}

static void other_file(struct migrate_config *c, const char *directory, const char *file,
		       const char *name)
{
	(void)file;
	if (strcmp(name, "notify.sh") == 0 && !notify_is_own(c, directory))
		return;
	for (size_t i = 0; i < sizeof(ordinary) / sizeof(ordinary[0]); i++)
		if (strcmp(name, ordinary[i]) == 0)
			return;
	if (!is_left_over(name))
		migrate_add(c, MIGRATE_FILE, name, 0, name, "", false);
}

/*
 * An event script reads script.options, and then the options of its own name (load_script_options() in
 * ctdb/config/functions). ctdbd itself reads neither, so a variable counts only for the script that uses it.
 * are_scripts_known: a script that was not found is disabled.
 */
static void options_judge(struct migrate_config *c, size_t first, size_t end,
			  bool are_scripts_known)
{
	bool has_samba = false, has_nmbd = false;

	for (size_t k = 0; k < c->items; k++) {
		const struct migrate_row *row = c->item[k].row;

		has_samba |=
		    row != NULL && row->kind == MIGRATE_SCRIPT && row->use == MIGRATE_SAMBA;
		has_nmbd |= row != NULL && row->kind == MIGRATE_SCRIPT && row->use == MIGRATE_NMBD;
	}
	for (size_t k = first; k < end; k++) {
		struct migrate_item *i = &c->item[k];
		enum migrate_use use = i->row != NULL ? i->row->use : MIGRATE_NONE;
		bool is_port = use == MIGRATE_PORT;
		const char *own =
		    is_port ? SCRIPTS "/50.samba.options" : SCRIPTS "/48.netbios.options";

		if (use == MIGRATE_NONE)
			continue;
		if (!is_port && use != MIGRATE_NMBD_SERVICE)
			migrate_void(i,
				     "No event script reads it, and ctdbd does not read this file, "
				     "so it is not used here either.");
		else if (strcmp(i->file, "script.options") != 0 && strcmp(i->file, own) != 0)
			migrate_void(
			    i, "The script that uses it does not read this file, so it is not "
			       "used here either.");
		else if (are_scripts_known && !(is_port ? has_samba : has_nmbd))
			migrate_void(i, is_port
					    ? "It is for 50.samba, which is not enabled."
					    : "It is for 48.netbios, which is not enabled. Before "
					      "Samba 4.13 it had 50.samba start nmbd.");
	}
}

/* Of several values for one setting the last one counts */
static void repeated_judge(struct migrate_config *c)
{
	void *seen = NULL;

	for (size_t k = c->items; k-- > 0;) {
		struct migrate_item *i = &c->item[k];

		if (i->row != NULL && i->row->use != MIGRATE_NONE && !i->is_void &&
		    i->row->kind != MIGRATE_SCRIPT && i->row->kind != MIGRATE_FILE &&
		    (*migrate_number(&seen, i->row->name))++ > 0)
			migrate_void(i, "A value that ctdbd reads later overrides it.");
	}
	tdestroy(seen, free);
}

void migrate_load(struct migrate_config *c, const char *directory)
{
	static const char *const old[] = {
		"../default/ctdb", "../sysconfig/ctdb", "default/ctdb", "sysconfig/ctdb", "ctdb",
		"ctdb.sysconfig",  "ctdbd.conf"
	};
	char inner[4096];
	bool is_there = false, has_conf, has_scripts;
	size_t olds, options;

	path_join(inner, directory, "etc/ctdb"); /* all of a machine's /etc was saved */
	if (access(inner, F_OK) == 0)
		directory = inner;
	for (size_t i = 0; i < sizeof(old) / sizeof(old[0]); i++)
		is_there |= file_parse(c, directory, old[i], migrate_parse_shell);
	olds = c->items;
	tdestroy(c->by_variable, free); /* event scripts do not see these */
	c->by_variable = NULL;
	is_there |= file_parse(c, directory, "script.options", migrate_parse_shell);
	has_scripts = directory_each(c, directory, SCRIPTS, "[!.]*.options", legacy_options);
	options = c->items;
	has_conf = file_parse(c, directory, "ctdb.conf", migrate_parse_conf);
	for (size_t i = 0; (has_conf || has_scripts) && i < olds; i++) /* both came with 4.9 */
		if (c->item[i].row != NULL && c->item[i].row->use != MIGRATE_NONE)
			migrate_void(
			    &c->item[i],
			    "ctdbd has not read it since 4.9, so it is not used here either.");
	(void)file_parse(c, directory, "ctdb.tunables", migrate_parse_tunables);
	(void)directory_each(c, directory, "tunables.d", "*.tunables", tunables_file);
	if (has_scripts)
		(void)directory_each(c, directory, SCRIPTS, "[0-9][0-9].*.script", legacy_script);
	(void)directory_each(c, directory, "events.d", "[!.]*", old_script);
	(void)directory_each(c, directory, "events/notification", "[!.]*.script", notification);
	options_judge(c, olds, options, has_conf && has_scripts);
	repeated_judge(c);
	list_parse(c, directory, "nodes", MIGRATE_NODES_FILE, migrate_parse_nodes);
	list_parse(c, directory, "public_addresses", MIGRATE_ADDRESSES_FILE,
		   migrate_parse_addresses);
	(void)directory_each(c, directory, "", "[!.]*", other_file);
	if (!is_there && !has_conf && c->nodes == 0 && c->addresses == 0 && c->problems == 0)
		migrate_problem(
		    c, directory, 0,
		    "has no ctdbd configuration, such as ctdb.conf, nodes or public_addresses");
}
