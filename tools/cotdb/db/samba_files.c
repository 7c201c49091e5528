/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * samba_files.c: see samba_files.h.
 *
 * testparm cannot name the files: it skips those whose name has a variable of the client, stops at an error, and creates
 * the registry's database. So the lines "include" and "config file" are followed here, and each variable is a wildcard.
 *
 * A file may be on a cluster filesystem that hangs, so a child reads them. For each it prints the path, why it was not
 * read, and its length, each with a NUL; and then the data.
 */
#include "config.h"
#include "samba_files.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "archive.h"
#include "array.h"
#include "lib/fd.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"

/* The variables of talloc_sub_basic(), source3/lib/substitute.c */
#define VARIABLES "DGIJLMNRTUVadhijmtvw"

/* ---- the child ---- */

struct walk {
	char **path; /* all known paths, each once; up to one more than a backup holds */
	size_t n, bytes;
};

static void path_add(struct walk *w, const char *path)
{
	for (size_t i = 0; i < w->n; i++)
		if (strcmp(w->path[i], path) == 0)
			return;
	if (w->n <= ARCHIVE_MAX_CONFIGS)
		text_list_add(&w->path, &w->n, "%s", path);
}

static void include_add(struct walk *w, const char *name)
{
	char pattern[2 * PATH_MAX];
	bool has_variable = false;
	glob_t found;
	size_t n = 0;

	for (const char *c = name; *c != '\0' && n + 2 < sizeof(pattern); c++) {
		bool is_environment = strncmp(c, "%$(", 3) == 0 && strchr(c, ')') != NULL;

		if (is_environment ||
		    (c[0] == '%' && c[1] != '\0' && strchr(VARIABLES, c[1]) != NULL)) {
			c = is_environment ? strchr(c, ')') : c + 1;
			pattern[n++] = '*';
			has_variable = true;
			continue;
		}
		if (strchr("*?[\\", *c) != NULL)
			pattern[n++] = '\\';
		pattern[n++] = *c;
	}
	pattern[n] = '\0';
	if (!has_variable || name[0] != '/') {
		path_add(w, name);
		return;
	}
	if (glob(pattern, 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc && w->n <= ARCHIVE_MAX_CONFIGS; i++)
			path_add(w, found.gl_pathv[i]);
	globfree(&found);
}

/* Samba ignores case and spaces in a parameter's name */
static bool name_is(const char *at, const char *name)
{
	for (; *at != '='; at++)
		if (!isspace((unsigned char)*at) && tolower((unsigned char)*at) != *name++)
			return false;
	return *name == '\0';
}

static void line_parse(struct walk *w, char *line)
{
	char *value = strchr(line, '=');
	size_t len;

	if (value == NULL || !(name_is(line, "include") || name_is(line, "configfile")))
		return;
	value += 1 + strspn(value + 1, " \t");
	len = strlen(value);
	while (len > 0 && isspace((unsigned char)value[len - 1]))
		value[--len] = '\0';
	if (len > 0 && len < PATH_MAX && strcasecmp(value, "registry") != 0)
		include_add(w, value);
}

/* Changes the text. A backslash continues a line, but not a comment (lib/util/tini.c). */
static void includes_find(struct walk *w, char *text)
{
	while (*(text += strspn(text, " \t\r\n")) != '\0') {
		char *line = text, *to = text;
		bool is_comment = *text == '#' || *text == ';';

		for (; *text != '\0'; text++) {
			if (*text != '\n') {
				*to++ = *text;
				continue;
			}
			while (to > line && isspace((unsigned char)to[-1]))
				to--;
			if (is_comment || to == line || to[-1] != '\\')
				break;
			to--;
		}
		text += *text != '\0';
		*to = '\0';
		line_parse(w, line);
	}
}

/* Returns NULL and sets *data, which the caller frees; or returns why the file was not read */
static const char *file_load(const struct walk *w, size_t i, char **data, size_t *len)
{
	const char *path = w->path[i];
	struct stat st;
	int fd, error;

	if (i == ARCHIVE_MAX_CONFIGS)
		return "there are too many files; further ones are not listed";
	if (path[0] != '/')
		return "its path is not absolute";
	if (strlen(path) >= CONTENT_NAME_SIZE)
		return "its path is too long";
	if (stat(path, &st) != 0)
		return strerror(errno);
	if (!S_ISREG(st.st_mode))
		return "it is not a regular file";
	if ((uint64_t)st.st_size + w->bytes > SAMBA_FILES_MAX_BYTES)
		return "the files are too large";
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return strerror(errno);
	*data = fd_text(fd, len);
	error = errno;
	(void)close(fd);
	return *data != NULL ? NULL : strerror(error);
}

static int files_print(const void *smb_conf)
{
	struct walk w = { .n = 0 };

	path_add(&w, smb_conf);
	for (size_t i = 0; i < w.n; i++) {
		char *data = NULL;
		const char *why;
		size_t len = 0;

		printf("%s%c", w.path[i], '\0');
		(void)fflush(stdout);
		why = file_load(&w, i, &data, &len);
		printf("%s%c%zu%c", why != NULL ? why : "", '\0', len, '\0');
		if (data != NULL)
			(void)fwrite(data, 1, len, stdout);
		(void)fflush(stdout);
		w.bytes += len;
		if (data != NULL)
			includes_find(&w, data);
		free(data);
	}
	text_list_free(w.path, w.n);
	return ferror(stdout) ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* ---- the parent ---- */

/* NULL: the output ends before its NUL */
static const char *text_next(const char **at, const char *end)
{
	const char *text = *at, *nul = memchr(text, '\0', (size_t)(end - text));

	*at = nul != NULL ? nul + 1 : end;
	return nul != NULL ? text : NULL;
}

void samba_files_read(struct samba_files *s, const char *smb_conf, unsigned int timeout_ms)
{
	struct run r = run_start(files_print, smb_conf);
	const char *at, *end;

	(void)run_wait(&r, r.begin_ms + timeout_ms);
	run_end(&r);
	*s = (struct samba_files){ array_zeroed(ARCHIVE_MAX_CONFIGS + 2, sizeof(*s->file)), 0,
				   r.output };
	at = r.output;
	end = at + r.len_bytes;
	while (s->n <= ARCHIVE_MAX_CONFIGS) {
		const char *path = text_next(&at, end), *why = text_next(&at, end);
		const char *number = text_next(&at, end);
		size_t len = number != NULL ? strtoul(number, NULL, 10) : SIZE_MAX;

		if (len > (size_t)(end - at)) {
			if (r.failure[0] != '\0')
				s->file[s->n++] = (struct samba_file){
					.path = path != NULL ? path
							     : "the rest of Samba's configuration",
					.why = "reading did not finish in time; further files were "
					       "not tried",
				};
			return;
		}
		s->file[s->n++] = (struct samba_file){ path, why[0] != '\0' ? why : NULL, at, len };
		at += len;
	}
}

bool samba_files_is_conf_unread(const struct samba_files *s)
{
	return s->n > 0 && s->file[0].why != NULL && strcmp(s->file[0].why, strerror(ENOENT)) != 0;
}

void samba_files_free(struct samba_files *s)
{
	free(s->file);
	free(s->text);
	*s = (struct samba_files){ .n = 0 };
}
