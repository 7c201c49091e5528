/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command.c: the programs of Samba, Pacemaker and systemd that setup runs, and lists of texts */
#include "config.h"
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "tools/common/name.h"
#include "tools/common/run.h"

#define QUERY_MS 30000U
#define LEAST_MS 5000U /* a shorter --timeout ends only the waits */

static unsigned int query_ms = QUERY_MS, change_ms = QUERY_MS;

void command_timeouts_set(const struct tool *t)
{
	change_ms = t->timeout_ms > LEAST_MS ? t->timeout_ms : LEAST_MS;
	query_ms = t->has_timeout ? change_ms : QUERY_MS;
}

unsigned int command_query_ms(void)
{
	return query_ms;
}

unsigned int command_change_ms(void)
{
	return change_ms;
}

static char *newlines_strip(char *text)
{
	for (size_t len = strlen(text); len > 0 && text[len - 1] == '\n';)
		text[--len] = '\0';
	return text;
}

char *command_output(const char *const *argv)
{
	struct run r = run_function(run_exec, argv, query_ms);

	if (r.failure[0] != '\0') {
		free(r.output);
		return NULL;
	}
	return newlines_strip(r.output);
}

json *command_json(int (*work)(const void *arg), const void *arg)
{
	struct run r = run_function(work, arg, query_ms);
	json *answer = r.failure[0] == '\0' ? json_tokener_parse(r.output) : NULL;

	free(r.output);
	return answer;
}

/* As command_try(); *is_late: it was killed at its time limit */
static char *program_try(const char *const *argv, const char *input, char **output, bool *is_late)
{
	const uint64_t end_ms = monotonic_ms() + change_ms;
	struct run r =
	    run_program(argv, slice_of(input, input != NULL ? strlen(input) : 0), change_ms);
	char *said = newlines_strip(text_format("%s%s", r.errors, r.has_exited ? r.output : ""));
	char *failure = NULL;

	free(r.output);
	for (char *c = said; (c = strchr(c, '\n')) != NULL;)
		*c = ' ';
	*is_late = !r.has_exited && monotonic_ms() >= end_ms;
	if (*is_late)
		failure =
		    text_format("it has not finished in %u s (see --timeout)", change_ms / 1000);
	else if (r.failure[0] != '\0')
		failure = text_format("%.600s", said[0] != '\0' ? said : r.failure);
	if (output != NULL)
		*output = said;
	else
		free(said);
	return failure;
}

char *command_try(const char *const *argv, const char *input, char **output)
{
	bool is_late;

	return program_try(argv, input, output, &is_late);
}

int command_change(struct setup *s, const char *const *argv, const char *input)
{
	bool is_late;
	char *failure = program_try(argv, input, NULL, &is_late);
	int code = 0;

	if (failure != NULL)
		code = tool_fail(s->t, is_late ? TOOL_EXIT_TIMEOUT : TOOL_EXIT_FAILED,
				 "%s %s has failed: %s; correct that, and run this command again",
				 argv[0], argv[1], failure);
	free(failure);
	return code;
}

struct command_file command_file_open(const char *text)
{
	struct command_file file = { .fd = fd_memory_of(text, strlen(text)) };

	if (file.fd < 0)
		abort();
	(void)snprintf(file.path, sizeof(file.path), "/proc/%ld/fd/%d", (long)getpid(), file.fd);
	return file;
}

char *file_text(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *text = fd >= 0 ? fd_text(fd, NULL) : NULL;
	const int error = errno;

	if (fd >= 0)
		(void)close(fd);
	errno = error;
	return text;
}

bool texts_have_name(const struct texts *list, const char *name)
{
	for (size_t i = 0; i < list->n; i++)
		if (name_equal(list->text[i], name))
			return true;
	return false;
}

bool texts_have(const struct texts *list, const char *text)
{
	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->text[i], text) == 0)
			return true;
	return false;
}

void texts_add_once(struct texts *list, const char *text)
{
	if (!texts_have(list, text))
		texts_add(list, "%s", text);
}

void kept_add_once(struct setup *s, const char *text)
{
	if (s->kept_seen == NULL)
		s->kept_seen = json_object_new_object();
	if (!json_object_object_get_ex(s->kept_seen, text, NULL))
		texts_add(&s->kept, "%s", text);
	json_object_object_add(s->kept_seen, text, NULL);
}

char *texts_join(const struct texts *list, const char *between)
{
	return text_list_join(list->text, list->n, between);
}

void texts_free(struct texts *list)
{
	text_list_free(list->text, list->n);
	*list = (struct texts){ .n = 0 };
}

void plan_add_list(struct setup *s, const char *step, const struct texts *list)
{
	char *all = texts_join(list, ", ");

	if (list->n > 0)
		texts_add(&s->plan, "%s %s", step, all);
	free(all);
}
