/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * command_line.c: the command line of cotdb, by the table in commands.def.
 *
 * It is read in two passes, because the common options may stand anywhere before "--": in front of the command, between
 * its two words, or among the patterns of --only. The first pass takes those out. What is left is the command's name
 * and its arguments, and the second pass reads its own options there, also after "--".
 */
#include "config.h"
#include "tool.h"

#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "command_table.h"
#include "daemon/common/options.h"
#include "help.h"
#include "lib/duration.h"
#include "lib/monotonic.h"
#include "text_list.h"

#define DEFAULT_TIMEOUT_MS 5000U

/* ---- one option ---- */

#define NO_OPTION (-1)

/* option_read() for "-U VALUE" and "-UVALUE" */
static int letter_read(uint64_t set, int argc, char **argv, int *i, char **value)
{
	static const char *const letters[TOOL_OPTIONS] = {
#define LETTER(id, letter) [TOOL_OPTION_##id] = letter,
#include "commands.def"
	};

	for (int k = 0; k < TOOL_OPTIONS; k++) {
		if (!option_is_in(set, k) || letters[k] == NULL ||
		    strncmp(argv[*i], letters[k], 2) != 0)
			continue;
		*value = argv[*i][2] != '\0' ? argv[*i] + 2 : *i + 1 < argc ? argv[++*i] : NULL;
		return k;
	}
	return NO_OPTION;
}

/* Identifies argv[*i] among the options of the set. Then *i is its last word, and *value is NULL if it needs one and
 * has none. Abbreviations are refused: --output of one command would be taken for --output-as. argv[*i - 1] has to
 * exist. */
static int option_read(uint64_t set, int argc, char **argv, int *i, char **value)
{
	static char none[] = "";
	struct option known[TOOL_OPTIONS + 2] = { { NULL, 0, NULL, 0 } };
	size_t n = 0, len = strcspn(argv[*i], "=");
	int found;

	if (option_is_in(set, TOOL_OPTION_help) && strcmp(argv[*i], "-h") == 0) {
		*value = none;
		return TOOL_OPTION_help;
	}
	if (strncmp(argv[*i], "--", 2) != 0)
		return letter_read(set, argc, argv, i, value);
	for (int k = 0; k < TOOL_OPTIONS; k++)
		if (option_is_in(set, k))
			known[n++] =
			    (struct option){ option_rows[k].name,
					     *option_rows[k].metavar != '\0' ? required_argument
									     : no_argument,
					     NULL, k + 1 };
	if (option_is_in(set, TOOL_OPTION_run_dir)) /* as the daemon spells it */
		known[n++] =
		    (struct option){ "run_dir", required_argument, NULL, TOOL_OPTION_run_dir + 1 };
	optind = 0;
	found = getopt_long(argc - *i + 1, argv + *i - 1, "+:", known, NULL);
	*value = found == ':' ? NULL : optarg != NULL ? optarg : none;
	found = (found == ':' ? optopt : found) - 1;
	if (found < 0 || found >= TOOL_OPTIONS || len != strlen(option_rows[found].name) + 2)
		return NO_OPTION;
	*i += optind - 2;
	return found;
}

static void word_add(struct tool_words *w, char *word)
{
	w->word[w->n++] = word;
}

/* ---- the first pass ---- */

/* Returns NULL, or what is wrong with the value */
static const char *common_take(struct tool *t, int option, const char *value)
{
	t->option[option] = value;
	switch (option) {
	case TOOL_OPTION_output_as:
		if (value == NULL || (strcmp(value, "json") != 0 && strcmp(value, "text") != 0))
			return "--output-as must be text or json";
		t->is_json = strcmp(value, "json") == 0;
		return NULL;
	case TOOL_OPTION_json:
		t->is_json = true;
		return NULL;
	case TOOL_OPTION_timeout:
		t->has_timeout = true;
		if (value == NULL || duration_parse(value, &t->timeout_ms) != 0)
			return "--timeout needs a time such as 500ms, 5s or 2min, up to a day";
		return NULL;
	case TOOL_OPTION_socket:
		t->has_socket = true;
		t->client_socket = value;
		return value != NULL ? NULL : "--socket needs a value";
	case TOOL_OPTION_run_dir:
		t->run_dir = value;
		return value != NULL ? NULL : "--run-dir needs a value";
	default:
		return NULL;
	}
}

/* Reads the common options. All other words go to t->arguments. It reads on after an error, which --output-as may yet
 * want as JSON. */
static const char *common_read(struct tool *t, int argc, char **argv)
{
	const char *error = NULL;
	int i = 1;

	for (; i < argc && strcmp(argv[i], "--") != 0; i++) {
		char *value = NULL;
		int option = option_read(common_options, argc, argv, &i, &value);
		const char *wrong = option != NO_OPTION ? common_take(t, option, value) : NULL;

		if (option == NO_OPTION)
			word_add(&t->arguments, argv[i]);
		if (error == NULL)
			error = wrong;
	}
	for (i++; i < argc; i++)
		word_add(&t->arguments, argv[i]);
	return error;
}

/* Sets t->command, and takes its name off t->arguments. Returns whether there is such a command. */
static bool command_find(struct tool *t, const char *given)
{
	for (size_t i = 0; i < TOOL_COMMANDS; i++) {
		int words = given == NULL ? command_match(&command_rows[i], &t->arguments) : 0;

		if (given != NULL ? strcmp(given, command_rows[i].name) != 0 : words == 0)
			continue;
		t->command = (enum tool_command)i;
		t->arguments.word += words;
		t->arguments.n -= words;
		return true;
	}
	return false;
}

/* ---- the second pass ---- */

static int word_refuse(struct tool *t, const char *word)
{
	const char *name = command_rows[t->command].name;

	if (strcmp(word, "-") == 0 && (command_rows[t->command].options & TOOL_SET(database)) != 0)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "%s: to read from a pipe, use /dev/stdin instead of '-'", name);
	if (word[0] == '-')
		return help_unknown_option(t, word);
	return tool_fail(t, TOOL_EXIT_USAGE, "%s: unexpected argument '%s'; see cotdb help %s",
			 name, word, name);
}

static int own_read(struct tool *t)
{
	const struct command_row *c = &command_rows[t->command];
	char **word = t->arguments.word, *value = NULL;

	for (int i = 0; i < t->arguments.n; i++) {
		int option = option_read(c->options, t->arguments.n, word, &i, &value);
		bool is_list =
		    option != NO_OPTION && strstr(option_rows[option].metavar, "...") != NULL;

		if (option == NO_OPTION) {
			if ((word[i][0] == '-' && c->options != AS_TYPED) ||
			    t->operands.n == c->most)
				return word_refuse(t, word[i]);
			word_add(&t->operands, word[i]);
			continue;
		}
		if (value == NULL || (is_list && strncmp(value, "--", 2) == 0))
			return tool_fail(t, TOOL_EXIT_USAGE, "--%s needs a value: %s",
					 option_rows[option].name, option_rows[option].metavar);
		t->option[option] = value;
		if (is_list)
			word_add(&t->list, value);
		while (is_list && i + 1 < t->arguments.n && strncmp(word[i + 1], "--", 2) != 0)
			word_add(&t->list, word[++i]);
	}
	if (t->operands.n < c->least)
		return tool_fail(t, TOOL_EXIT_USAGE, "%s: missing argument %s; see cotdb help %s",
				 c->name, c->operands, c->name);
	return TOOL_CONTINUE;
}

/* ---- both ---- */

/* Commands run smbd and Pacemaker's tools, but under cron or after a plain su, PATH has no sbin */
static void path_extend(void)
{
	const char *path = getenv("PATH");
	char *longer = text_format("%s:/usr/sbin:/sbin", path != NULL ? path : "/usr/bin:/bin");

	(void)setenv("PATH", longer, 1);
	free(longer);
}

/* A job replaces the standard descriptors, so no file that it is to inherit may get one of their numbers. Reads and
 * writes fail on the placeholder as they do on a closed descriptor. */
static void standard_fds_reserve(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)open("/dev/null", O_PATH);
}

int tool_start(struct tool *t, const char *command, int argc, char **argv)
{
	size_t each = (size_t)argc + 1;
	char **words = calloc(3 * each, sizeof(*words)), **left;
	const char *error;
	bool is_known;

	*t = (struct tool){
		.command = TOOL_COMMANDS,
		.timeout_ms = DEFAULT_TIMEOUT_MS,
		.client_socket = option_table[OPTION_socket].dflt,
		.run_dir = option_table[OPTION_run_dir].dflt,
		.persistent_dir = option_table[OPTION_persistent_dir].dflt,
	};
	if (words == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED, "out of memory");
	standard_fds_reserve();
	path_extend();
	t->operands.word = words;
	t->list.word = words + each;
	left = words + 2 * each;
	*left++ = argv[0]; /* getopt_long() wants a word in front */
	t->arguments.word = left;
	error = common_read(t, argc, argv);
	is_known = command_find(t, command);
	if (error != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE, "%s", error);
	t->deadline_ms = monotonic_ms() + t->timeout_ms;
	if (!is_known && command == NULL && t->arguments.n == 0) {
		t->command = TOOL_COMMAND_version;
		if (t->option[TOOL_OPTION_version] != NULL)
			return TOOL_CONTINUE;
		if (t->option[TOOL_OPTION_help] == NULL)
			return tool_fail(t, TOOL_EXIT_USAGE, "missing command; see cotdb --help");
		return help_print(t, &t->arguments);
	}
	if (!is_known)
		return t->option[TOOL_OPTION_help] != NULL ? help_print(t, &t->arguments)
							   : help_unknown_command(t, &t->arguments);
	if (t->option[TOOL_OPTION_help] == NULL)
		return own_read(t);
	help_command_print(&command_rows[t->command]);
	return TOOL_EXIT_OK;
}

void tool_end(struct tool *t)
{
	free(t->operands.word);
}

int tool_allow_only(struct tool *t, uint64_t allowed, const char *with)
{
	for (int i = 0; i < TOOL_OPTIONS; i++)
		if (t->option[i] != NULL && !option_is_in(common_options | allowed, i))
			return tool_fail(t, TOOL_EXIT_USAGE, "--%s cannot be used %s",
					 option_rows[i].name, with);
	return 0;
}
