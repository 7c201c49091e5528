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
#include "json_print.h"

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

bool tool_option_is(const char *name, int argc, char **argv, int *i, const char **value)
{
	size_t len = strlen(name);

	if (strncmp(argv[*i], name, len) != 0 || (argv[*i][len] != '=' && argv[*i][len] != '\0'))
		return false;
	*value = argv[*i][len] == '=' ? argv[*i] + len + 1 : *i + 1 < argc ? argv[++*i] : NULL;
	if (*value != NULL && **value == '\0')
		*value = NULL;
	return true;
}

/* In a build folder the programs lie side by side */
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

int tool_become(struct tool *t, const char *name, int argc, char **argv)
{
	char path[PATH_MAX], json[] = TOOL_AS_JSON;
	char **args = calloc((size_t)argc + 2, sizeof(*args));
	int n = 0;

	if (args == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED, "out of memory");
	program_find(name, path);
	args[n++] = path;
	if (t->is_json)
		args[n++] = json;
	for (int i = 1; i < argc; i++)
		args[n++] = argv[i];
	(void)execv(path, args);
	free(args);
	return tool_fail(t, TOOL_EXIT_FAILED, "%s cannot be run: %s", path, strerror(errno));
}
