/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * load.c: see load.h.
 *
 * testparm's output lacks two things that its log has: the name of an included file before its variables are replaced
 * (lp_include()), and "log level", which testparm overrides with its own.
 */
#include "config.h"
#include "load.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/fd.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"

#define GLOBAL	   "[global]\n"
#define NO_CLUSTER "--option=clustering=no"
#define LOG_LEVEL  "\tlog level = "

static const char *const no_cluster[] = { NO_CLUSTER, NULL };

/* ---- the log ---- */

static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* The messages are those of lp_do_section(), do_parameter() and lp_load_ex(). name NULL: any setting */
bool samba_line_next(struct samba_line *line, const char *name)
{
	while (*line->rest != '\0') {
		const char *start = line->rest, *end = strchrnul(start, '\n'), *at, *equals;

		line->rest = end + (*end != '\0');
		if (after(start, "pm_process() returned") != NULL)
			line->is_from_registry = true;
		at = after(start, "doing parameter ");
		if (at == NULL) {
			at = memmem(start, (size_t)(end - start), "Processing section \"[", 21);
			if (at != NULL)
				(void)sscanf(at + 21, "%255[^]\n]", line->section);
			continue;
		}
		if ((equals = memmem(at, (size_t)(end - at), " = ", 3)) == NULL)
			continue;
		(void)snprintf(line->name, sizeof(line->name), "%.*s", (int)(equals - at), at);
		(void)snprintf(line->value, sizeof(line->value), "%.*s", (int)(end - equals - 3),
			       equals + 3);
		if (name == NULL || smb_name_equal(line->name, name))
			return true;
	}
	return false;
}

bool samba_line_next_variable_include(struct samba_line *line)
{
	while (samba_line_next(line, "include"))
		if (strchr(line->value, '%') != NULL)
			return true;
	return false;
}

static bool is_global(const struct samba_line *line)
{
	return smb_name_equal(line->section, "global") || smb_name_equal(line->section, "globals");
}

enum samba_origin *samba_origins_find(const struct smb_conf *conf, const char *log,
				      const char *name)
{
	enum samba_origin *origins = allocated(calloc(conf->n_sections + 1, sizeof(*origins)));
	struct samba_line line = { .rest = log != NULL ? log : "", .section = "global" };
	struct samba_index index = samba_index_make(conf);

	while (samba_line_next(&line, name)) {
		const size_t section = samba_index_find(&index, line.section);

		if (section != 0 || is_global(&line))
			origins[section] =
			    line.is_from_registry ? SAMBA_IN_REGISTRY : SAMBA_IN_FILE;
	}
	samba_index_free(&index);
	return origins;
}

/* testparm's output with the log level that is configured. Takes the output; the result is the caller's to free(). */
static char *with_log_level(char *output, const char *log)
{
	struct samba_line line = { .rest = log, .section = "global" };
	char *own = strstr(output, "\n" LOG_LEVEL), *body = strstr(output, GLOBAL);
	char *setting = text_copy(""), *text;

	if (own != NULL) {
		const char *next = strchrnul(own + 1, '\n');

		memmove(own, next, strlen(next) + 1);
	}
	while (samba_line_next(&line, NULL)) {
		if ((!smb_name_equal(line.name, "log level") &&
		     !smb_name_equal(line.name, "debuglevel")) ||
		    !is_global(&line))
			continue;
		free(setting);
		setting = text_format(LOG_LEVEL "%s\n", line.value);
	}
	text = body != NULL ? text_format(GLOBAL "%s%s", setting, body + strlen(GLOBAL))
			    : text_copy("");
	free(setting);
	free(output);
	return text;
}

/* ---- programs ---- */

/* The output, which is the caller's to free(); or NULL, and c->failure is set. If the program's standard error is a
 * debug log, a success puts it into c->log. */
static char *program_run(struct samba_config *c, const char *const *argv, bool has_log,
			 unsigned int timeout_ms)
{
	struct run r = run_function(run_exec, argv, timeout_ms);
	struct samba_line line = { .rest = r.errors };
	const char *said = run_complaint(&r);

	if (r.failure[0] == '\0' && has_log)
		c->log = text_copy(r.errors);
	if (r.failure[0] == '\0')
		return r.output;
	while (samba_line_next(&line, NULL))
		;
	if (line.name[0] != '\0')
		c->failure = text_format("%s stops after \"%s = %.200s\" in [%s]", argv[0],
					 line.name, line.value, line.section);
	else if (!has_log && *said != '\0')
		c->failure = text_format("%s: %.*s", argv[0], (int)strcspn(said, "\n"), said);
	else
		c->failure = text_format("%s: %s", argv[0], r.failure);
	free(r.output);
	return NULL;
}

/* options: at most two more for testparm, up to a NULL; or NULL */
static bool testparm_run(struct samba_config *c, const char *path, enum samba_detail detail,
			 const char *const *options, unsigned int timeout_ms)
{
	const char *argv[10] = SMB_TESTPARM(path);
	size_t n = 0;
	char *output;

	while (argv[n] != NULL)
		n++;
	if (detail != SAMBA_PRINTED)
		argv[n++] = "--verbose";
	while (options != NULL && *options != NULL)
		argv[n++] = *options++;
	if ((output = program_run(c, argv, true, timeout_ms)) == NULL)
		return false;
	if (smb_conf_parse(with_log_level(output, c->log), &c->conf) != 0)
		c->failure = text_copy("testparm prints no [global]");
	return c->failure == NULL;
}

static void defaults_drop(struct smb_conf *conf, const struct smb_conf *defaults)
{
	size_t n = 0;

	for (size_t i = 0; i < conf->sections[0].n; i++) {
		const char *value = smb_conf_text(defaults, 0, conf->settings[i].name, NULL);

		if (value == NULL || strcmp(value, conf->settings[i].value) != 0)
			conf->settings[n++] = conf->settings[i];
	}
	conf->sections[0].n = n;
}

bool samba_load(struct samba_config *c, const char *path, enum samba_detail detail,
		unsigned int timeout_ms)
{
	struct samba_config defaults = { .log = NULL };

	*c = (struct samba_config){ .log = NULL };
	if (testparm_run(c, path, detail, NULL, timeout_ms) && detail == SAMBA_CHANGED) {
		if (testparm_run(&defaults, "/dev/null", SAMBA_ALL, NULL, timeout_ms))
			defaults_drop(&c->conf, &defaults.conf);
		else
			c->failure = text_copy(defaults.failure);
	}
	samba_config_free(&defaults);
	return c->failure == NULL;
}

void samba_section_print(FILE *out, const struct smb_section *section)
{
	fprintf(out, "[%s]\n", section->name);
	for (size_t i = 0; i < section->n; i++)
		fprintf(out, "\t%s = %s\n", section->settings[i].name, section->settings[i].value);
}

void samba_config_free(struct samba_config *c)
{
	smb_conf_free(&c->conf);
	free(c->log);
	free(c->failure);
	*c = (struct samba_config){ .log = NULL };
}

/* ---- the scratch directory ---- */

/* Returns the directory's path, for scratch_remove(); or NULL, and c->failure is set */
static char *scratch_make(struct samba_config *c)
{
	const char *parent = secure_getenv("TMPDIR");
	char *path =
	    text_format("%s/cotdb-XXXXXX", parent != NULL && *parent == '/' ? parent : "/tmp");

	*c = (struct samba_config){ .log = NULL };
	if (mkdtemp(path) != NULL)
		return path;
	c->failure = text_format("cannot create %s: %s", path, strerror(errno));
	free(path);
	return NULL;
}

/* The file's path, which is the caller's to free(). If it cannot be written, c->failure is set. */
static char *scratch_write(struct samba_config *c, const char *directory, const char *name,
			   const char *text)
{
	char *path = text_format("%s/%s", directory, name);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = fd >= 0 ? fd_write(fd, text, strlen(text)) : -errno;

	if (fd >= 0)
		(void)close(fd);
	if (error != 0 && c->failure == NULL)
		c->failure = text_format("cannot write %s: %s", path, strerror(-error));
	return path;
}

static int entry_remove(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	(void)remove(path);
	return 0;
}

static void scratch_remove(char *directory)
{
	(void)nftw(directory, entry_remove, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
	free(directory);
}

bool samba_load_text(struct samba_config *c, const char *text, bool has_daemon,
		     unsigned int timeout_ms)
{
	char *directory = scratch_make(c), *path;

	if (directory == NULL)
		return false;
	path = scratch_write(c, directory, "smb.conf", text);
	if (c->failure == NULL)
		(void)testparm_run(c, path, SAMBA_ALL, has_daemon ? NULL : no_cluster, timeout_ms);
	free(path);
	scratch_remove(directory);
	return c->failure == NULL;
}

/* Imports the text into a registry in that directory. Returns the path of a smb.conf that reads it; the caller's to
 * free(). If that fails, c->failure is set. */
static char *scratch_import(struct samba_config *c, const char *directory, const char *text,
			    unsigned int timeout_ms)
{
	char *conf =
	    text_format(GLOBAL "state directory = %s\nlock directory = %s\nprivate dir = %s\n"
			       "cache directory = %s\ninclude = registry\n",
			directory, directory, directory, directory);
	char *path = scratch_write(c, directory, "smb.conf", conf);
	char *import = scratch_write(c, directory, "import.conf", text);

	if (c->failure == NULL)
		free(program_run(c,
				 (const char *const[]){ "net", "--configfile", path, "conf",
							"import", import, NULL },
				 false, timeout_ms));
	free(import);
	free(conf);
	return path;
}

bool samba_load_imported(struct samba_config *c, const char *text, unsigned int timeout_ms)
{
	char *directory = scratch_make(c), *path;

	if (directory == NULL)
		return false;
	path = scratch_import(c, directory, text, timeout_ms);
	if (c->failure == NULL)
		(void)testparm_run(c, path, SAMBA_ALL, no_cluster, timeout_ms);
	free(path);
	scratch_remove(directory);
	return c->failure == NULL;
}

bool samba_load_with_registry(struct samba_config *c, const char *conf,
			      int (*fill)(const char *path, void *arg), void *arg,
			      unsigned int timeout_ms)
{
	char *directory = scratch_make(c), *path, *option;
	int rc;

	if (directory == NULL)
		return false;
	path = text_format("%s/registry.tdb", directory);
	option = text_format("--option=state directory=%s", directory);
	if ((rc = fill(path, arg)) != 0)
		c->failure = text_format("cannot write %s: %s", path, strerror(-rc));
	else
		(void)testparm_run(c, conf, SAMBA_ALL,
				   (const char *const[]){ NO_CLUSTER, option, NULL }, timeout_ms);
	free(option);
	free(path);
	scratch_remove(directory);
	return c->failure == NULL;
}

struct tdb_context *samba_registry_make(const char *text, unsigned int timeout_ms, char **failure)
{
	struct tdb_context *registry = NULL;
	struct samba_config c;
	char *directory = scratch_make(&c);

	if (directory != NULL) {
		char *path = text_format("%s/registry.tdb", directory);

		free(scratch_import(&c, directory, text, timeout_ms));
		if (c.failure == NULL &&
		    (registry = tdb_open(path, 0, TDB_DEFAULT, O_RDONLY, 0)) == NULL)
			c.failure = text_format("cannot open %s: %s", path, strerror(errno));
		free(path);
		scratch_remove(directory);
	}
	*failure = c.failure;
	return registry;
}
