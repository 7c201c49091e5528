/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * smb_conf.c: cotdb migrate --smb-conf: preserves the settings that ocf:heartbeat:CTDB puts into smb.conf.
 *
 * With ctdb_manages_samba the agent's start deletes some settings from [global] and writes its own behind that line
 * (init_smb_conf()); its stop deletes those, too. Without them Samba would map ids in another database, and users
 * would get other uids.
 *
 * The agent knows the section only in small letters, Samba in any case, and Samba adds up sections of one name. So the
 * same settings go into a section [Global] in front of each [global]. There they outlast any start and stop of the
 * agent, and whatever overrides the agent's lines overrides them, too: Samba's configuration stays what it is. Every
 * effective setting is compared before the file is changed.
 *
 * "ctdbd socket" is left out: ctdbd listens where Samba was built to look, whatever the agent's parameters say.
 */
#include "config.h"
#include "old.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "tools/common/clean.h"
#include "daemon/common/state_file.h"
#include "lib/fd.h"
#include "lib/json_add.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"
#include "tools/common/tool.h"
#include "tools/smb_conf/compare.h"
#include "tools/smb_conf/load.h"

#define MOST_BYTES (16U << 20)
#define HEADING                                                                                    \
	"# Kept by cotdb migrate. ocf:heartbeat:CTDB deletes these settings from a section in "    \
	"small letters.\n"
#define BLANKS " \t\r"
#define BEGIN  "# CTDB-RA: Begin"
#define END    "# CTDB-RA: End"
#define IDMAP  "idmap config * : backend"

#define WOULD_CHANGE "%s: Samba's settings would change when ocf:heartbeat:CTDB stops: "
#define ADVICE	     ". Give the file a single [global] with the settings that you want, and try again"

extern char **environ;

size_t migrate_smb_conf_lines(const struct migrate_old *old, char ***lines)
{
	const char *directory = migrate_old_param(old, "smb_private_dir", NULL),
		   *algorithm = migrate_old_param(old, "smb_fileid_algorithm", NULL);
	size_t n = 0;

	*lines = NULL;
	if (!old->starts_smbd)
		return 0;
	text_list_add(lines, &n, "clustering = yes");
	text_list_add(lines, &n, "passdb backend = %s",
		      migrate_old_param(old, "smb_passdb_backend", "tdbsam"));
	text_list_add(lines, &n, IDMAP " = %s",
		      migrate_old_param(old, "smb_idmap_backend", "tdb2"));
	if (directory != NULL)
		text_list_add(lines, &n, "private dir = %s", directory);
	if (algorithm != NULL) {
		text_list_add(lines, &n, "fileid:algorithm = %s", algorithm);
		/* Where [global] has modules of its own, the agent has added this one there for good */
		text_list_add(lines, &n, "vfs objects = fileid");
	}
	return n;
}

struct file {
	struct tool *t;
	const char *path;
	char *text, **lines;
	size_t n_lines;
	struct stat st;
};

/* ---- reading ---- */

static int file_read(struct file *f)
{
	int fd = open(f->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t len = fd < 0 || fstat(fd, &f->st) != 0 ? -errno
		      : !S_ISREG(f->st.st_mode)	       ? -EINVAL
		      : f->st.st_size > MOST_BYTES     ? -EFBIG
						       : 0;

	if (len == 0) {
		f->text = allocated(calloc(1, (size_t)f->st.st_size + 1));
		len = fd_read(fd, f->text, (size_t)f->st.st_size);
	}
	if (fd >= 0)
		(void)close(fd);
	if (len < 0)
		return tool_fail(f->t, TOOL_EXIT_FAILED, "%s: %s", f->path, strerror((int)-len));
	if (strlen(f->text) != (size_t)f->st.st_size)
		return tool_fail(f->t, TOOL_EXIT_FAILED, "%s: not a text file", f->path);
	return 0;
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return *line != '\0' ? line + 1 : line;
}

static bool begins(const char *line, const char *word)
{
	return strncmp(line + strspn(line, BLANKS), word, strlen(word)) == 0;
}

/* Whether two lines are the same up to that character or their ends, but for blanks */
static bool is_same_until(const char *a, const char *b, char end)
{
	for (;; a++, b++) {
		a += strspn(a, BLANKS);
		b += strspn(b, BLANKS);
		if ((*a == '\0' || *a == '\n') && (*b == '\0' || *b == '\n'))
			return true;
		if (*a != *b)
			return false;
		if (*a == end)
			return true;
	}
}

/* The setting of the agent that this line of [global] would override; NULL: none. The agent's next start would delete
 * the line, so it is not known which of the two is meant. */
static const char *overridden(const struct file *f, const char *line)
{
	for (size_t i = 0; i < f->n_lines; i++) {
		const char *ours = f->lines[i], *equals = strpbrk(line, "=\n");

		if (!begins(ours, "vfs objects") && equals != NULL && *equals == '=' &&
		    (is_same_until(line, ours, '=') ||
		     (begins(ours, IDMAP) && begins(line, "idmap backend"))) &&
		    !is_same_until(equals, strchr(ours, '='), '\0'))
			return ours;
	}
	return NULL;
}

/* Returns 0, or the exit code */
static int globals_check(const struct file *f)
{
	unsigned int number = 1;
	bool is_global = false;

	for (const char *line = f->text; *line != '\0'; line = next_line(line), number++) {
		const char *ours;

		if (begins(line, "["))
			is_global = begins(line, "[global]");
		ours = is_global ? overridden(f, line) : NULL;
		if (ours != NULL)
			return tool_fail(f->t, TOOL_EXIT_FAILED,
					 "%s:%u: ocf:heartbeat:CTDB runs Samba with '%s' instead; "
					 "delete the line, or change the agent's parameter",
					 f->path, number, ours);
	}
	return 0;
}

/* ---- writing ---- */

/* Returns the section's text, which the caller frees; NULL if a value cannot stand in a line of smb.conf. Only the
 * first section names modules: a later one would override those of an earlier [global]. */
static char *section_make(const struct file *f, bool is_first)
{
	char *text = NULL;
	bool is_clean = true;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	fputs(HEADING "[Global]\n", out);
	for (size_t i = 0; i < f->n_lines; i++) {
		is_clean &= strpbrk(f->lines[i], "\\\n\r") == NULL;
		if (!is_first && begins(f->lines[i], "vfs objects"))
			continue;
		/* The agent's start adds a line behind each "clustering = yes", in any section */
		fprintf(out, "\t%s\n",
			begins(f->lines[i], "clustering") ? "Clustering = yes" : f->lines[i]);
	}
	fputc('\n', out);
	text_stream_close(out);
	if (is_clean)
		return text;
	free(text);
	return NULL;
}

/* The file with a section before each [global] that has none yet; the caller's to free(). NULL: it has other ones. */
static char *text_make(const struct file *f, const char *first, const char *later)
{
	const char *section = first;
	bool has_section = false, has_other = false;
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	for (const char *line = f->text; *line != '\0'; line = next_line(line)) {
		if (begins(line, HEADING)) {
			has_section = true;
			has_other |= !begins(line, section);
		} else if (begins(line, "[global]")) {
			fputs(has_section ? "" : section, out);
			section = later;
			has_section = false;
		}
		(void)fwrite(line, 1, (size_t)(next_line(line) - line), out);
	}
	text_stream_close(out);
	if (!has_other)
		return text;
	free(text);
	return NULL;
}

/* ---- comparing ---- */

/* The file as the agent's stop leaves it (cleanup_smb_conf()); the caller's to free() */
static char *without_agent(const char *text)
{
	char *rest = text_copy(text), *to = rest;
	bool is_agents = false;

	for (const char *line = text; *line != '\0'; line = next_line(line)) {
		is_agents |= begins(line, BEGIN);
		if (!is_agents)
			to = mempcpy(to, line, (size_t)(next_line(line) - line));
		is_agents &= !begins(line, END);
	}
	*to = '\0';
	return rest;
}

static bool globals_have_modules(const char *text)
{
	bool is_global = false;

	for (const char *line = text; *line != '\0'; line = next_line(line)) {
		if (begins(line, "["))
			is_global = begins(line, "[global]");
		if (is_global && begins(line, "vfs objects"))
			return true;
	}
	return false;
}

/* The file as the agent's start would make it (init_smb_conf()); the caller's to free() */
static char *with_agent(const struct file *f)
{
	const bool has_modules = globals_have_modules(f->text);
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	for (const char *line = f->text; *line != '\0'; line = next_line(line)) {
		fprintf(out, "%.*s\n", (int)strcspn(line, "\n"), line);
		for (size_t i = 0; i < f->n_lines && begins(line, "[global]"); i++)
			if (!has_modules || !begins(f->lines[i], "vfs objects"))
				fprintf(out, "%s\n", f->lines[i]);
	}
	text_stream_close(out);
	return text;
}

struct comparison {
	const struct file *f;
	int code;
};

/* "idmap backend" is compared under its new name */
static void difference_refuse(const struct samba_difference *d, void *arg)
{
	struct comparison *c = arg;
	char *before, *after;

	if (c->code != 0 || (d->name != NULL && (strcmp(d->name, "ctdbd socket") == 0 ||
						 strcmp(d->name, "idmap backend") == 0)))
		return;
	before = samba_value_text(d->before);
	after = samba_value_text(d->after);
	if (d->name == NULL)
		c->code =
		    tool_fail(c->f->t, TOOL_EXIT_FAILED,
			      WOULD_CHANGE "the share [%s] would %s" ADVICE, c->f->path, d->section,
			      d->section_after == SAMBA_NO_SECTION ? "be lost" : "appear");
	else
		c->code = tool_fail(c->f->t, TOOL_EXIT_FAILED,
				    WOULD_CHANGE "\"%s\" of [%s] is %s now, and %s then" ADVICE,
				    c->f->path, d->name, d->section, before, after);
	free(before);
	free(after);
}

/* testparm cannot show the effect of these includes, so the same ones have to be read in the same order */
static void includes_compare(struct comparison *c, const char *log_before, const char *log_after)
{
	struct samba_line before = { .rest = log_before, .section = "global" };
	struct samba_line after = { .rest = log_after };

	while (samba_line_next_variable_include(&before))
		if (!samba_line_next_variable_include(&after) ||
		    strcmp(before.value, after.value) != 0)
			difference_refuse(&(struct samba_difference){ .section = before.section,
								      .name = "include",
								      .before = before.value },
					  c);
}

/* Whether Samba will make the same of that text, after the agent's stop, as it makes of the file with the agent's
 * lines. Returns 0, or the exit code */
static int text_compare(const struct file *f, const char *text)
{
	const bool is_started = strstr(f->text, BEGIN) != NULL;
	char *started = is_started ? text_copy(f->text) : with_agent(f);
	char *stopped = without_agent(text);
	struct samba_config before, after = { .log = NULL };
	struct comparison c = { .f = f };

	if (samba_load_text(&before, started, is_started, f->t->timeout_ms) &&
	    samba_load_text(&after, stopped, is_started, f->t->timeout_ms)) {
		samba_compare(&before.conf, &after.conf, false, difference_refuse, &c);
		includes_compare(&c, before.log, after.log);
	} else {
		c.code =
		    tool_fail(f->t, TOOL_EXIT_FAILED,
			      "%s: cannot tell whether Samba's settings would stay the same, "
			      "because testparm failed (%s); run it to see why",
			      f->path, before.failure != NULL ? before.failure : after.failure);
	}
	samba_config_free(&before);
	samba_config_free(&after);
	free(stopped);
	free(started);
	return c.code;
}

/* ---- replacing ---- */

/* smbd may read the file at any time, so it is replaced as a whole. Returns 0 or -errno */
static int file_replace(const struct file *f, const char *text)
{
	char *path = realpath(f->path, NULL), *temporary;
	int fd, rc;

	if (path == NULL)
		return -errno;
	temporary = text_format("%s.XXXXXX", path);
	fd = mkostemp(temporary, O_CLOEXEC);
	rc = fd < 0 ? -errno : fd_write(fd, text, strlen(text));
	if (rc == 0 && (fchown(fd, f->st.st_uid, f->st.st_gid) != 0 ||
			fchmod(fd, f->st.st_mode & 07777) != 0 || fsync(fd) != 0 ||
			rename(temporary, path) != 0))
		rc = -errno;
	if (rc == 0)
		rc = state_folder_sync(path);
	else if (fd >= 0)
		(void)unlink(temporary);
	if (fd >= 0)
		(void)close(fd);
	free(temporary);
	free(path);
	return rc;
}

/* Returns 0, or the exit code */
static int text_keep(const struct file *f, const char *text, bool *is_changed)
{
	int rc, code = text_compare(f, text);

	if (code != 0 || strcmp(text, f->text) == 0)
		return code;
	rc = file_replace(f, text);
	if (rc != 0)
		return tool_fail(f->t, TOOL_EXIT_FAILED, "cannot replace %s: %s", f->path,
				 strerror(-rc));
	*is_changed = true;
	return 0;
}

/* Returns 0, or the exit code */
static int file_keep(struct file *f, bool *is_changed)
{
	char *first = section_make(f, true), *later = section_make(f, false), *text = NULL;
	int code =
	    first == NULL || later == NULL
		? tool_fail(
		      f->t, TOOL_EXIT_FAILED,
		      "an smb_* parameter of ocf:heartbeat:CTDB contains a backslash or a newline")
		: file_read(f);

	if (code == 0)
		code = globals_check(f);
	if (code == 0 && first != NULL && later != NULL)
		text = text_make(f, first, later);
	if (text != NULL)
		code = text_keep(f, text, is_changed);
	else if (code == 0)
		code = tool_fail(f->t, TOOL_EXIT_FAILED,
				 "%s: its section [Global] differs from the agent's current "
				 "settings; delete it and its comment, and try again",
				 f->path);
	free(text);
	free(first);
	free(later);
	return code;
}

/* The script asks each node for this attribute before it stops anything. Returns the exit code. */
static int attribute_set(const struct file *f)
{
	const char *const argv[] = { "attrd_updater", "--name", MIGRATE_KEPT,
				     "--update",      "kept",	NULL };
	struct run r = run_function(run_exec, argv, f->t->timeout_ms);
	const char *said = run_complaint(&r);
	int code = 0;

	if (r.failure[0] != '\0')
		code = tool_fail(
		    f->t, TOOL_EXIT_FAILED,
		    "%s is ready, but attrd_updater could not set the node attribute " MIGRATE_KEPT
		    " (%s%s%.*s); try again",
		    f->path, r.failure, said[0] != '\0' ? ": " : "", (int)strcspn(said, "\n"),
		    said);
	free(r.output);
	return code;
}

static int answer_print(const struct file *f, bool is_changed)
{
	struct json_object *answer, *list;

	if (f->t->is_json) {
		answer = json_object_new_object();
		list = json_object_new_array();
		for (size_t i = 0; i < f->n_lines; i++)
			json_object_array_add(list, json_object_new_string(f->lines[i]));
		add_text(answer, "file", f->path);
		json_object_object_add(answer, "is_changed", json_object_new_boolean(is_changed));
		json_object_object_add(answer, "settings", list);
		return tool_print_json(f->t, answer, TOOL_EXIT_OK);
	}
	print_line(stdout, is_changed ? "%s now preserves:" : "%s needs no change", f->path);
	for (size_t i = 0; i < f->n_lines && is_changed; i++)
		print_line(stdout, "    %s", f->lines[i]);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int migrate_smb_conf(struct tool *t, const struct migrate_old *old, bool is_live)
{
	struct file f = { .t = t,
			  .path = migrate_old_param(old, "smb_conf", "/etc/samba/smb.conf") };
	bool is_changed = false;
	int code = 0;

	f.n_lines = migrate_smb_conf_lines(old, &f.lines);
	if (f.n_lines > 0)
		code = file_keep(&f, &is_changed);
	if (code == 0 && f.n_lines > 0 && is_live)
		code = attribute_set(&f);
	if (code == 0)
		code = answer_print(&f, is_changed);
	text_list_free(f.lines, f.n_lines);
	free(f.text);
	return code;
}
