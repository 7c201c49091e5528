/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * nft_conf.c: see the header. The words and the search for included files are those of nft(8) and its scanner.l; what
 * is wrong in a file is for nft to report. libnftables cannot do this job: it needs root's rights over the network,
 * resolves host names, and does not say which files it has read.
 *
 * Each file is read once, so includes may form a cycle. The limits are far above what nft loads in reasonable time.
 */
#include "config.h"
#include "nft_conf.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/fd.h"
#include "tools/common/text_list.h"

#define FILES_MAX    4096
#define BYTES_MAX    ((size_t)2 * FD_TEXT_MAX_BYTES) /* of all files */
#define LOOKUPS_MAX  100000U			     /* includes, and entries of directories */
#define TABLE_PREFIX "cotdb_"			     /* and a pid: rules_open() in daemon/forward */

struct search {
	struct nft_conf *result;
	const char *top, *include_dir;
	struct {
		char *path;
		dev_t device;
		ino_t inode;
	} queue[FILES_MAX];
	size_t n, bytes;
};

/* glob() passes no context to its callbacks */
static unsigned int lookups;

static void problem_set(struct search *s, const char *path, const char *what)
{
	if (s->result->problem == NULL)
		s->result->problem = text_format("%s: %s", path, what);
}

/* ---- which files ---- */

static bool is_absent(int error)
{
	return error == ENOENT || error == ENOTDIR;
}

static void file_queue(struct search *s, const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0) {
		if (!is_absent(errno))
			problem_set(s, path, strerror(errno));
		return;
	}
	for (size_t i = 0; i < s->n; i++)
		if (s->queue[i].device == st.st_dev && s->queue[i].inode == st.st_ino)
			return;
	if (S_ISDIR(st.st_mode))
		return;
	if (!S_ISREG(st.st_mode)) {
		problem_set(s, path, "not a regular file");
	} else if (s->n == FILES_MAX) {
		problem_set(s, s->top, "it includes too many files");
	} else {
		s->queue[s->n].path = text_copy(path);
		s->queue[s->n].device = st.st_dev;
		s->queue[s->n++].inode = st.st_ino;
	}
}

static void *directory_open(const char *path)
{
	return opendir(path);
}

static struct dirent *directory_next(void *directory)
{
	return ++lookups <= LOOKUPS_MAX ? readdir(directory) : NULL;
}

static void directory_close(void *directory)
{
	(void)closedir(directory);
}

static int directory_has_failed(const char *path, int error)
{
	(void)path;
	return !is_absent(error);
}

static void pattern_queue(struct search *s, const char *directory, size_t directory_len,
			  const char *name)
{
	char *pattern =
	    text_format("%.*s%s%s", (int)directory_len, directory, name[0] == '/' ? "" : "/", name);
	glob_t found = { .gl_opendir = directory_open,
			 .gl_readdir = directory_next,
			 .gl_closedir = directory_close,
			 .gl_stat = stat,
			 .gl_lstat = lstat };
	int rc;

	if (strpbrk(pattern, "*?[") == NULL) {
		file_queue(s, pattern);
	} else {
		rc = glob(pattern, GLOB_NOESCAPE | GLOB_ALTDIRFUNC, directory_has_failed, &found);
		if (rc != 0 && rc != GLOB_NOMATCH)
			problem_set(s, pattern, "cannot list the directory");
		for (size_t i = 0; rc == 0 && i < found.gl_pathc; i++)
			file_queue(s, found.gl_pathv[i]);
		globfree(&found);
	}
	free(pattern);
}

/* "./" and "../" start from the working directory, which is / for a service. Newer releases of nft search for other
 * relative names beside the first file, too. */
static void include_queue(struct search *s, const char *text, size_t len)
{
	char *name;

	if (len == 0 || len >= PATH_MAX || ++lookups > LOOKUPS_MAX)
		return;
	name = text_format("%.*s", (int)len, text);
	if (name[0] == '/' || strncmp(name, "./", 2) == 0 || strncmp(name, "../", 3) == 0) {
		pattern_queue(s, "", 0, name);
	} else {
		pattern_queue(s, s->include_dir, strlen(s->include_dir), name);
		pattern_queue(s, s->top, (size_t)(strrchr(s->top, '/') - s->top), name);
	}
	free(name);
}

/* ---- one file ---- */

enum token_kind { TOKEN_END, TOKEN_WORD, TOKEN_QUOTED, TOKEN_OPEN, TOKEN_CLOSE };

struct token {
	enum token_kind kind;
	const char *p;
	size_t len;
};

/* A backslash continues a line, and escapes nothing in a quoted string */
#define BLANKS " \t\r\n;\\"

static struct token token_next(const char **text)
{
	const char *at = *text + strspn(*text, BLANKS);
	struct token t;

	while (*at == '#') {
		at += strcspn(at, "\n");
		at += strspn(at, BLANKS);
	}
	if (*at == '\0')
		t = (struct token){ TOKEN_END, at, 0 };
	else if (*at == '"')
		t = (struct token){ TOKEN_QUOTED, at + 1, strcspn(at + 1, "\"") };
	else if (*at == '{' || *at == '}')
		t = (struct token){ *at == '{' ? TOKEN_OPEN : TOKEN_CLOSE, at, 1 };
	else
		t = (struct token){ TOKEN_WORD, at, strcspn(at, BLANKS "{}#\"") };
	*text = t.p + t.len;
	if (t.kind == TOKEN_QUOTED && **text == '"')
		++*text;
	return t;
}

static bool token_is(struct token t, const char *word)
{
	return t.kind == TOKEN_WORD && t.len == strlen(word) && memcmp(t.p, word, t.len) == 0;
}

/* If what follows the word "table" begins one of our tables, returns the place after its brace; otherwise NULL */
static const char *table_body(const char *text)
{
	const size_t prefix = strlen(TABLE_PREFIX);
	const struct token family = token_next(&text);
	struct token name;

	if (!token_is(family, "inet") && !token_is(family, "netdev"))
		return NULL;
	name = token_next(&text);
	if (name.len <= prefix || memcmp(name.p, TABLE_PREFIX, prefix) != 0 ||
	    strspn(name.p + prefix, "0123456789") != name.len - prefix)
		return NULL;
	return token_next(&text).kind == TOKEN_OPEN ? text : NULL;
}

/* Returns the place after the closing brace; NULL: there is none */
static const char *table_end(const char *body)
{
	for (size_t depth = 1; depth > 0;) {
		const enum token_kind kind = token_next(&body).kind;

		if (kind == TOKEN_END)
			return NULL;
		depth += kind == TOKEN_OPEN;
		depth -= kind == TOKEN_CLOSE;
	}
	return body;
}

/* Whether the first line and the last one are those at which KEEPING_SED begins and ends */
static bool table_is_as_listed(const char *file, const char *table, const char *body,
			       const char *end)
{
	const char *name = table + strcspn(table, "_");
	const char *after = end + strspn(end, " \t\r");

	return (table == file || table[-1] == '\n') &&
	       (strncmp(table, "table inet " TABLE_PREFIX, (size_t)(name - table)) == 0 ||
		strncmp(table, "table netdev " TABLE_PREFIX, (size_t)(name - table)) == 0) &&
	       name + strspn(name, "_0123456789") == body - 2 && body[-2] == ' ' &&
	       memmem(body, (size_t)(end - body), "\n}", 2) == end - 2 &&
	       (*after == '\n' || *after == '\0');
}

static void file_report(struct nft_conf *c, const char *path, bool is_as_listed)
{
	c->files = allocated(reallocarray(c->files, c->n + 1, sizeof(*c->files)));
	c->files[c->n++] = (struct nft_conf_file){ text_copy(path), is_as_listed };
}

static void text_scan(struct search *s, const char *path, const char *text)
{
	bool has_tables = false, is_as_listed = true;
	struct token before = { TOKEN_END, text, 0 }, t;

	for (const char *at = text; (t = token_next(&at)).kind != TOKEN_END; before = t) {
		const char *body = token_is(t, "table") ? table_body(at) : NULL;

		if (t.kind == TOKEN_QUOTED && token_is(before, "include"))
			include_queue(s, t.p, t.len);
		if (body == NULL)
			continue;
		has_tables = true;
		at = table_end(body);
		is_as_listed =
		    is_as_listed && at != NULL && table_is_as_listed(text, t.p, body, at);
		if (at == NULL)
			break;
	}
	if (has_tables)
		file_report(s->result, path, is_as_listed);
}

static void file_scan(struct search *s, const char *path)
{
	/* It may have become a FIFO meanwhile */
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	size_t len = 0;
	char *text = fd >= 0 ? fd_text(fd, &len) : NULL;

	if (text == NULL)
		problem_set(s, path, strerror(errno));
	else if (strlen(text) != len)
		problem_set(s, path, "not a text file");
	if (text != NULL)
		text_scan(s, path, text);
	s->bytes += len;
	free(text);
	if (fd >= 0)
		(void)close(fd);
}

void nft_conf_read(const char *path, const char *include_dir, struct nft_conf *to)
{
	struct search *s = allocated(calloc(1, sizeof(*s)));
	size_t done = 0;

	*to = (struct nft_conf){ .n = 0 };
	s->result = to;
	s->top = path;
	s->include_dir = include_dir;
	lookups = 0;
	file_queue(s, path);
	while (done < s->n && s->bytes < BYTES_MAX)
		file_scan(s, s->queue[done++].path);
	if (done < s->n)
		problem_set(s, path, "the files that it includes are too large");
	if (lookups > LOOKUPS_MAX)
		problem_set(s, path, "it includes too many files");
	for (size_t i = 0; i < s->n; i++)
		free(s->queue[i].path);
	free(s);
}

void nft_conf_free(struct nft_conf *c)
{
	for (size_t i = 0; i < c->n; i++)
		free(c->files[i].path);
	free(c->files);
	free(c->problem);
	*c = (struct nft_conf){ .n = 0 };
}
