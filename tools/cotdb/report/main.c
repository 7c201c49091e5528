/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-report, the program behind `cotdb report`. It is a separate program for the same reason as cotdb-check
 * (check/main.c): it needs libxml2. Nothing reaches a disk before it is redacted.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "collect.h"
#include "lib/fd.h"
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "lib/version.h"
#include "tools/common/run.h"
#include "tools/common/tar.h"
#include "tools/common/clean.h"
#include "tools/common/text_list.h"

#define GZIP_MS 60000U

/* Adds a file to the archive and a line to its index, or an element to the list of those that are missing */
static void part_write(const struct report *r, const struct report_part *p, const char *directory,
		       FILE *tar, FILE *index, json *missing)
{
	char *shown = p->text != NULL ? p->filter(r->redactor, p->text) : NULL;
	const char *why = shown == NULL && p->text != NULL ? "cannot be parsed" : p->failure;

	fprintf(index, "%s\n\tfrom: %s\n", p->name, p->source);
	if (shown != NULL) {
		tar_add(tar, directory, p->name, shown, time(NULL));
		if (why[0] != '\0')
			fprintf(index, "\tresult: %s\n", why);
	} else {
		json *one = json_object_new_object();

		fprintf(index, "\tmissing: %s\n", why);
		add_text(one, "name", p->name);
		add_text(one, "why", why);
		json_object_array_add(missing, one);
	}
	free(shown);
}

static struct run archive_make(const struct report *r, const char *directory, json *missing)
{
	char *bytes = NULL, *lines = NULL, host[256] = "";
	size_t len, lines_len;
	FILE *tar = text_stream_open(&bytes, &len), *index = text_stream_open(&lines, &lines_len);
	struct run gzip;

	(void)gethostname(host, sizeof(host) - 1);
	fprintf(index,
		"Made by cotdb %s on %s. All but nodes/ is from that node.\n"
		"Values that may be secret are replaced by " REDACTED ".\n\n",
		version_text(), host);
	for (size_t i = 0; i < r->n; i++)
		part_write(r, &r->part[i], directory, tar, index, missing);
	text_stream_close(index);
	tar_add(tar, directory, "index.txt", lines, time(NULL));
	tar_end(tar);
	text_stream_close(tar);
	gzip = run_program((const char *const[]){ "gzip", NULL }, slice_of(bytes, len), GZIP_MS);
	free(lines);
	free(bytes);
	return gzip;
}

/* Makes a new file, or none. Returns 0, or the exit code of the reported error */
static int file_write(struct tool *t, const char *path, const char *bytes, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc = fd < 0 ? -errno : fd_write(fd, bytes, len);

	if (fd >= 0 && close(fd) != 0 && rc == 0)
		rc = -errno;
	if (rc == 0)
		return 0;
	if (fd >= 0)
		(void)unlink(path);
	return tool_fail(t, TOOL_EXIT_FAILED, "cannot write %s: %s; name another file", path,
			 strerror(-rc));
}

/* Takes the list */
static int result_print(struct tool *t, const char *path, json *missing)
{
	json *answer = json_object_new_object();

	add_text(answer, "file", path);
	json_object_object_add(answer, "missing", missing);
	if (t->is_json)
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	for (size_t i = 0; i < field_count(answer, "missing"); i++)
		print_line(stdout, "Missing: %s (%s)",
			   field_text(field_at(answer, "missing", i), "name", ""),
			   field_text(field_at(answer, "missing", i), "why", ""));
	print_line(stdout, "Wrote %s", path);
	print_line(stdout, "It has no passwords, keys or records, but names and addresses: read it "
			   "before you publish it.");
	if (PACKAGE_BUGREPORT[0] != '\0')
		print_line(stdout, "Report bugs to %s.", PACKAGE_BUGREPORT);
	json_object_put(answer);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

static int report_write(struct tool *t, const char *directory, const char *path)
{
	struct run gzip = { 0 };
	struct report r;
	json *missing = json_object_new_array();
	int code = report_collect(&r, t);

	if (code == 0)
		gzip = archive_make(&r, directory, missing);
	if (gzip.failure[0] != '\0')
		code = tool_fail(t, TOOL_EXIT_FAILED, "cannot compress the archive: gzip: %s",
				 gzip.failure);
	if (code == 0)
		code = file_write(t, path, gzip.output, gzip.len_bytes);
	if (code == 0)
		code = result_print(t, path, json_object_get(missing));
	json_object_put(missing);
	free(gzip.output);
	report_free(&r);
	return code;
}

static int report_run(struct tool *t)
{
	char directory[64], *path;
	time_t now = time(NULL);
	struct tm tm;
	int code;

	(void)strftime(directory, sizeof(directory), "cotdb-report-%Y%m%dT%H%M%SZ",
		       gmtime_r(&now, &tm));
	path = t->operands.n > 0 ? text_copy(t->operands.word[0])
				 : text_format("%s.tar.gz", directory);
	/* Checks early that the file can be created, and leaves nothing behind if the admin interrupts the rest */
	code = file_write(t, path, "", 0);
	if (code == 0) {
		(void)unlink(path);
		code = report_write(t, directory, path);
	}
	free(path);
	return code;
}

int main(int argc, char **argv)
{
	struct tool t;
	int code = tool_start(&t, "report", argc, argv);

	if (code == TOOL_CONTINUE)
		code = report_run(&t);
	tool_end(&t);
	return code;
}
