/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tool.c: what cotdb shares with the programs that carry out a command for it (tool.h) */
#include "config.h"
#include "tool.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "clean.h"
#include "command_table.h"
#include "json_print.h"
#include "text_list.h"
#include "lib/monotonic.h"
#include "progress.h"

#define PLUGIN_UNKNOWN 3 /* what a monitoring plugin exits with on wrong usage; 2 is CRITICAL */

int tool_print_json(struct tool *t, struct json_object *object, enum tool_exit code)
{
	(void)t;
	return json_print(stdout, object, JSON_ON_LINES) ? code : TOOL_EXIT_FAILED;
}

int tool_fail(struct tool *t, enum tool_exit code, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	progress_clear();
	if (code == TOOL_EXIT_USAGE && t->command == TOOL_COMMAND_health)
		code = PLUGIN_UNKNOWN;
	if (t->failure != NULL) {
		t->failure->code = code;
		memcpy(t->failure->text, text, sizeof(text));
		return (int)code;
	}
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "error", json_outcome((int)code, text));
		return tool_print_json(t, answer, code);
	}
	(void)fflush(stdout);
	print_line(stderr, "cotdb: %s", text);
	return (int)code;
}

unsigned int tool_left_ms(const struct tool *t)
{
	uint64_t now = monotonic_ms();

	return now < t->deadline_ms ? (unsigned int)(t->deadline_ms - now) : 0U;
}

void tool_default_timeout(struct tool *t, unsigned int ms)
{
	if (t->has_timeout)
		return;
	t->deadline_ms = t->deadline_ms - t->timeout_ms + ms;
	t->timeout_ms = ms;
}

int tool_confirm(struct tool *t)
{
	char line[16];

	if (t->option[TOOL_OPTION_yes] != NULL)
		return TOOL_EXIT_OK;
	if (t->is_json || !isatty(STDIN_FILENO))
		return tool_fail(t, TOOL_EXIT_FAILED, "nothing was changed; to confirm, add --yes");
	fputs("Type yes to continue: ", stderr);
	if (fgets(line, sizeof(line), stdin) == NULL || strcmp(line, "yes\n") != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "nothing was changed");
	return TOOL_EXIT_OK;
}

int tool_fail_errno(struct tool *t, int error, const char *what)
{
	switch (-error) {
	case ENOENT:
	case ECONNREFUSED:
		return tool_fail(t, TOOL_EXIT_NOT_RUNNING, "%s: no daemon runs on this node", what);
	case EACCES:
	case EPERM:
		return tool_fail(t, TOOL_EXIT_NOT_PERMITTED,
				 "%s: not permitted; the daemon's sockets belong to root", what);
	case ETIMEDOUT:
		return tool_fail(t, TOOL_EXIT_TIMEOUT, "%s: no answer within %u ms", what,
				 t->timeout_ms);
	default:
		return tool_fail(t, TOOL_EXIT_FAILED, "%s: %s", what, strerror(-error));
	}
}

/* In a build directory the programs lie side by side */
static void program_find(const char *name, char path[PATH_MAX])
{
	char own[PATH_MAX] = "";
	const char *slash =
	    readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 ? strrchr(own, '/') : NULL;

	if (slash == NULL ||
	    snprintf(path, PATH_MAX, "%.*s/%s", (int)(slash - own), own, name) >= PATH_MAX ||
	    access(path, X_OK) != 0)
		(void)snprintf(path, PATH_MAX, "%s/%s", PKGLIBEXECDIR, name);
}

int tool_options_pass(const struct tool *t, char *args[TOOL_PASSED])
{
	static const enum tool_option passed[] = { TOOL_OPTION_timeout, TOOL_OPTION_socket,
						   TOOL_OPTION_run_dir };
	int n = 0;

	for (size_t i = 0; i < TOOL_PASSED; i++)
		if (t->option[passed[i]] != NULL)
			args[n++] = text_format("--%s=%s", option_rows[passed[i]].name,
						t->option[passed[i]]);
	return n;
}

int tool_become(struct tool *t, const char *name)
{
	char path[PATH_MAX], json[] = "--output-as=json", end[] = "--";
	char **args = calloc((size_t)t->arguments.n + 4 + TOOL_PASSED, sizeof(*args));
	int n = 0;

	if (args == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED, "out of memory");
	program_find(name, path);
	args[n++] = path;
	if (t->is_json)
		args[n++] = json;
	n += tool_options_pass(t, args + n);
	args[n++] = end;
	for (int i = 0; i < t->arguments.n; i++)
		args[n++] = t->arguments.word[i];
	(void)execv(path, args);
	free(args);
	return tool_fail(t, TOOL_EXIT_FAILED, "cannot run %s: %s", path, strerror(errno));
}
