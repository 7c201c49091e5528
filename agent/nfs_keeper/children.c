/* SPDX-License-Identifier: GPL-3.0-or-later */
/* children.c: the programs that the keeper runs, and its log (nfs.h) */
#include "config.h"
#include "nfs.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include <sys/stat.h>
#include "lib/monotonic.h"

enum { LOG_WAIT_MS = 100 };

static const char *own_address, *steps_path;

void children_init(const char *address, const char *steps)
{
	own_address = address;
	steps_path = steps;
}

struct line {
	int level;
	char text[512];
};

static int line_log(void *arg)
{
	const struct line *line = arg;

	syslog(LOG_DAEMON | line->level, "%s | address=%s", line->text, own_address);
	return 0;
}

/* syslog() blocks while its daemon does not read, and the grace period must not wait for that */
void keeper_log(int level, const char *format, ...)
{
	struct line line = { .level = level };
	struct job writer;
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line.text, sizeof(line.text), format, args);
	va_end(args);
	if (level <= LOG_ERR)
		fprintf(stderr, "%s\n", line.text);
	if (job_spawn(&writer, JOB_PROMPT, line_log, &line, monotonic_ms()) == 0) {
		(void)job_wait(&writer, monotonic_ms() + LOG_WAIT_MS);
		job_drop(&writer);
	}
}

void keeper_log_failure(const struct job *j, int level, const char *otherwise)
{
	char *said = j->pid != 0 ? job_text(j->err, NULL) : NULL;
	const char *text = said != NULL && said[0] != '\0' ? said : otherwise;

	keeper_log(level, "%.*s", (int)strcspn(text, "\n"), text);
	free(said);
}

void keeper_state_write(const char *state)
{
	FILE *f = fopen("state.new", "we");

	if (f == NULL)
		return;
	fprintf(f, "%s\n", state);
	if (fclose(f) == 0)
		(void)rename("state.new", "state");
}

void keeper_flag_write(const char *name, bool is_set)
{
	if (is_set)
		(void)mknod(name, S_IFREG | 0600, 0);
	else
		(void)unlink(name);
}

int program_exec(void *argv)
{
	(void)execvp(*(char **)argv, argv);
	return JOB_EXIT_ERRNO + errno;
}

int step_exec(void *argv)
{
	*(const char **)argv = steps_path;
	return program_exec(argv);
}

void keeper_spawn(struct job *j, enum job_kind kind, int (*work)(void *arg), const void *arg)
{
	if (job_spawn(j, kind, work, (void *)arg, monotonic_ms()) != 0)
		*j = (struct job){ .has_ended = true, .status = -1 };
}

void keeper_forget(struct job *j)
{
	job_drop(j);
	*j = (struct job){ .pid = 0 };
}
