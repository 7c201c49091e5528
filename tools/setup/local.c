/* SPDX-License-Identifier: GPL-3.0-or-later */
/* local.c: what a node needs for itself: Samba's programs, a smb.conf that points to the registry, and no smbd of
 * systemd's */
#include "config.h"
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/fd.h"

#define BEFORE SMB_CONF_BEFORE
#define EDITED SMB_CONF_PATH ".with-cotdb"
#define NEW    SMB_CONF_PATH ".cotdb-new"
#define MARK   "# Written by cotdb setup."

static const char conf[] =
    MARK " Settings and shares are in Samba's registry: see `net conf list`.\n"
	 "[global]\n"
	 "\tclustering = yes\n"
	 "\tinclude = registry\n";

static bool conf_has(const char *part)
{
	char *text = file_text(SMB_CONF_PATH);
	bool is_there = text != NULL && strstr(text, part) != NULL;

	free(text);
	return is_there;
}

static bool conf_is_clustered(void)
{
	return conf_has("clustering = yes") && conf_has("include = registry");
}

/* The admin may have added a header, or deleted the comment */
bool local_is_prepared(void)
{
	return conf_has(MARK) || (access(BEFORE, F_OK) == 0 && conf_is_clustered());
}

/* Whether setup has been here, and its smb.conf has since been deleted, or replaced with the old one */
static bool has_lost_conf(void)
{
	char *now = file_text(SMB_CONF_PATH), *before = file_text(BEFORE);
	bool is_lost = before != NULL &&
		       (now != NULL ? strcmp(now, before) == 0 : access(SMB_CONF_PATH, F_OK) != 0);

	free(now);
	free(before);
	return is_lost;
}

const char *local_old_conf(void)
{
	return local_is_prepared() || has_lost_conf() ? BEFORE : SMB_CONF_PATH;
}

const char *local_cluster_conf(void)
{
	static struct command_file scratch;

	if (local_is_prepared())
		return SMB_CONF_PATH;
	if (scratch.path[0] == '\0')
		scratch = command_file_open(conf);
	return scratch.path;
}

static bool conf_is_edited(void)
{
	char *text = file_text(SMB_CONF_PATH);
	bool is_edited = text == NULL || strcmp(text, conf) != 0;

	free(text);
	return is_edited;
}

/* `smbd -b` ends with the modules that are built in. Before those it names vfs_fileid_init in any case. */
static bool has_fileid(void)
{
	static const char key[] = "MODULESDIR: ";
	char *build = command_output(WORDS("smbd", "-b")), *file;
	const char *directory = build != NULL ? strstr(build, key) : NULL;
	const char *builtin = build != NULL ? strstr(build, "Builtin modules:") : NULL;
	bool is_there = true;

	if (directory != NULL && (builtin == NULL || strstr(builtin, " vfs_fileid") == NULL)) {
		directory += strlen(key);
		file = text_format("%.*s/vfs/fileid.so", (int)strcspn(directory, "\n"), directory);
		is_there = access(file, F_OK) == 0;
		free(file);
	}
	free(build);
	return is_there;
}

static void packages_check(struct setup *s)
{
	static const char *const programs[] = { "smbd", "testparm", "net", "pdbedit" };

	for (size_t i = 0; i < sizeof(programs) / sizeof(programs[0]); i++) {
		if (command_exists(programs[i]))
			continue;
		setup_refuse(s, "%s has no %s; install Samba there", s->node, programs[i]);
		return;
	}
	if (!has_fileid())
		setup_refuse(s, "%s lacks Samba's module fileid; install samba-vfs-modules there",
			     s->node);
}

static bool service_is(const char *name, const char *question, const char *wanted)
{
	char *answer = command_output(WORDS("systemctl", question, name));
	bool is_so = answer != NULL && strcmp(answer, wanted) == 0;

	free(answer);
	return is_so;
}

/* Whether Pacemaker runs the service through systemd */
static bool service_is_resource(const struct cib *cib, const char *name)
{
	char *unit = text_format("%s.service", name);
	bool is_resource = false;

	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++)
		is_resource |=
		    !is_same(p->cls, "ocf") && (is_same(p->type, name) || is_same(p->type, unit));
	free(unit);
	return is_resource;
}

/* On a prepared node, a service that runs but is not enabled was started by the admin. A stop of systemd's winbind would
 * take the domain from an smbd that has none of its own. */
static void services_plan(struct setup *s, bool is_prepared)
{
	/* Debian's names, and those of Fedora and SUSE */
	static const char *const names[] = { "smbd", "nmbd", "smb", "nmb", "winbind", "ctdb" };
	const bool has_own_winbindd =
	    s->owned.smbd == NULL || s->realm != NULL || winbindd_is_set(s->owned.smbd);
	char *all;

	for (size_t i = 0; i < COUNT(names); i++) {
		const char *name = names[i];

		if (service_is_resource(s->cib, name) ||
		    !(service_is(name, "is-enabled", "enabled") ||
		      (!is_prepared && service_is(name, "is-active", "active") &&
		       !service_is(name, "is-enabled", "alias"))))
			continue;
		if (is_prepared && !has_own_winbindd && strcmp(name, "winbind") == 0)
			texts_add(&s->kept, "%s: systemd starts winbind", s->node);
		else
			texts_add(&s->services, "%s", name);
	}
	all = texts_join(&s->services, " ");
	if (s->services.n > 0)
		texts_add(&s->plan, "%s: systemctl disable --now %s", s->node, all);
	free(all);
}

static void conf_plan(struct setup *s)
{
	const bool has_conf = access(SMB_CONF_PATH, F_OK) == 0, is_lost = has_lost_conf();

	s->writes_conf = true;
	if (!is_lost)
		old_server_check(s);
	if (has_conf && !is_lost && access(BEFORE, F_OK) == 0)
		setup_refuse(s, "%s has a " BEFORE " already; move it away", s->node);
	texts_add(&s->plan, "%s: write a " SMB_CONF_PATH " that points to the registry%s", s->node,
		  has_conf ? ", and keep the old one as " BEFORE : "");
}

void local_plan(struct setup *s)
{
	const size_t refusals = s->refusals.n;
	const bool is_prepared = local_is_prepared() || (s->owned.has_marks && conf_is_clustered());

	packages_check(s);
	if (s->refusals.n > refusals ||
	    (s->stage != SETUP_NEW && !s->is_local && !s->owned.is_by_setup))
		return;
	services_plan(s, is_prepared || has_lost_conf());
	if (!is_prepared)
		conf_plan(s);
	else if (conf_is_edited())
		texts_add(&s->kept, "%s: your changes to " SMB_CONF_PATH, s->node);
}

/* Replaces smb.conf, after the present one has got a second name, unless that is NULL. Returns 0 or -errno. */
static int conf_write(const char *text, const char *kept)
{
	int fd = open(NEW, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	int error = fd >= 0 ? fd_write(fd, text, strlen(text)) : -errno;

	if (error == 0 && fsync(fd) != 0)
		error = -errno;
	if (fd >= 0)
		(void)close(fd);
	/* EEXIST: local_plan() has seen that it has the same text */
	if (error == 0 && kept != NULL && link(SMB_CONF_PATH, kept) != 0 && errno != ENOENT &&
	    errno != EEXIST)
		error = -errno;
	if (error == 0 && rename(NEW, SMB_CONF_PATH) != 0)
		error = -errno;
	if (error != 0)
		(void)unlink(NEW);
	return error;
}

/* A node caches id mappings for a week, whichever server they are from (idmap_cache_set_sid2unixid()). directory: the
 * lock directory; NULL: the default one. net gets no smb.conf, whose other directories may be on another node's disk. */
static int cache_flush(struct setup *s, const char *directory)
{
	char *option, *cache;
	int code = 0;

	if (directory == NULL)
		return command_change(s, WORDS("net", "cache", "flush", "--configfile=/dev/null"),
				      NULL);
	option = text_format("--option=lock directory=%s", directory);
	cache = text_format("%s/gencache.tdb", directory);
	if (access(cache, F_OK) == 0)
		code = command_change(
		    s, WORDS("net", "cache", "flush", "--configfile=/dev/null", option), NULL);
	free(cache);
	free(option);
	return code;
}

int local_prepare(struct setup *s)
{
	int code = 0, error;

	for (size_t i = 0; code == 0 && i < s->services.n; i++)
		code = command_change(
		    s, WORDS("systemctl", "disable", "--now", s->services.text[i]), NULL);
	texts_free(&s->services); /* a daemon that is still running is none of theirs */
	if (code != 0 || !s->writes_conf)
		return code;
	if ((code = undo_server_prepare(s)) != 0)
		return code;
	if ((code = cache_flush(s, NULL)) != 0)
		return code;
	error = conf_write(conf, BEFORE);
	if (error != 0)
		return tool_fail(s->t, TOOL_EXIT_FAILED, "cannot write " SMB_CONF_PATH ": %s",
				 strerror(-error));
	report_step(s, "%s is prepared", s->node);
	return 0;
}

int local_restore(struct setup *s, const char *text, const char *old_path)
{
	const bool is_edited = conf_is_edited();
	int code, error = 0;

	if (!local_is_prepared())
		return 0;
	if ((code = cache_flush(s, NULL)) != 0 ||
	    (s->undo.was_server &&
	     (code = cache_flush(s, smb_conf_text(&s->old.all.conf, 0, "lock directory", NULL))) !=
		 0))
		return code;
	if (is_edited && link(SMB_CONF_PATH, EDITED) != 0)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "cannot keep the edited smb.conf as " EDITED ": %s",
				 strerror(errno));
	if (is_edited)
		texts_add(&s->notes, "%s: the edited smb.conf is saved as " EDITED ".", s->node);
	if (text != NULL && (error = conf_write(text, NULL)) == 0 && rename(BEFORE, old_path) != 0)
		error = -errno;
	if (text == NULL && rename(BEFORE, SMB_CONF_PATH) != 0 &&
	    (errno != ENOENT || unlink(SMB_CONF_PATH) != 0))
		error = -errno;
	if (error != 0)
		return tool_fail(s->t, TOOL_EXIT_FAILED, "cannot restore " SMB_CONF_PATH ": %s",
				 strerror(-error));
	report_step(
	    s, text != NULL ? "%s has a smb.conf for a single server" : "%s has its old smb.conf",
	    s->node);
	return 0;
}
