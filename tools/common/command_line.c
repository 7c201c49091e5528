/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * command_line.c: the command line of cotdb and its --help, by the table in commands.def.
 *
 * It is read in two passes, because the common options may stand anywhere before "--": in front of the command, between
 * its two words, or among the patterns of --only. The first pass takes those out. What is left is the command's name
 * and its arguments, and the second pass reads its own options there, also after "--".
 */
#include "config.h"
#include "tool.h"

#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/options.h"
#include "lib/duration.h"
#include "lib/monotonic.h"

#define DEFAULT_TIMEOUT_MS 5000U

/* The words of commands.def */
#define TAKES(id) TOOL_SET(id)
#define AS_TYPED  (1U << TOOL_OPTIONS)
#define ANY	  INT_MAX
_Static_assert(TOOL_OPTIONS < 32, "a set of options is 32 bits");

static const struct {
	const char *name, *metavar, *help;
} options[TOOL_OPTIONS] = {
#define COMMON(id, name, metavar, help) { name, metavar, help },
#define OWN(id, name, metavar, help)	{ name, metavar, help },
#include "commands.def"
};

static const uint32_t common = 0
#define COMMON(id, name, metavar, help) | TOOL_SET(id)
#include "commands.def"
    ;

static const struct command {
	const char *name, *operands, *help;
	int least, most;
	uint32_t options;
} commands[TOOL_COMMANDS] = {
#define COMMAND(function, name, operands, least, most, options, help)                              \
	{ name, operands, help, least, most, options },
#include "commands.def"
};

static bool is_in(uint32_t set, int option)
{
	return (set & 1U << option) != 0;
}

/* ---- help ---- */

static void options_print(uint32_t set)
{
	for (int i = 0; i < TOOL_OPTIONS; i++) {
		const char *between = *options[i].metavar == '\0' ? ""
				      : is_in(common, i)	  ? "="
								  : " ";
		char both[64];

		(void)snprintf(both, sizeof(both), "--%s%s%s", options[i].name, between,
			       options[i].metavar);
		if (is_in(set, i))
			printf("  %-19s %s\n", both, options[i].help);
	}
}

static void common_print(void)
{
	puts("\nOptions, before or after the command:");
	options_print(common);
}

static void help_print(void)
{
	puts("Usage: cotdb [OPTION...] COMMAND [ARGUMENT...]\n"
	     "Inspects and controls the cotdb daemon of this node and its cluster.\n\nCommands:");
	for (size_t i = 0; i < TOOL_COMMANDS; i++)
		printf("  %-14s %s\n", commands[i].name, commands[i].help);
	common_print();
	puts("\nExit codes:");
#define EXIT(id, code, text) printf("  %d  %s\n", code, text);
#include "exit.def"
#undef EXIT
}

static void command_help_print(const struct command *c)
{
	printf("Usage: cotdb [OPTION...] %s%s%s", c->name, *c->operands != '\0' ? " " : "",
	       c->operands);
	for (int i = 0; i < TOOL_OPTIONS; i++)
		if (is_in(c->options, i))
			printf(" [--%s%s%s]", options[i].name,
			       *options[i].metavar != '\0' ? " " : "", options[i].metavar);
	printf("\n%s\n", c->help);
	if ((c->options & ~AS_TYPED) != 0)
		putchar('\n');
	options_print(c->options);
	common_print();
}

/* ---- one option ---- */

#define NO_OPTION (-1)

/* Which option of the set argv[*i] is. Then *i is its last word, and *value is NULL if it needs one and has none.
 * Abbreviations are refused: --output of one command would be taken for --output-as. argv[*i - 1] has to exist. */
static int option_read(uint32_t set, int argc, char **argv, int *i, char **value)
{
	static char none[] = "";
	struct option known[TOOL_OPTIONS + 2] = { { NULL, 0, NULL, 0 } };
	size_t n = 0, len = strcspn(argv[*i], "=");
	int found;

	if (is_in(set, TOOL_OPTION_help) && strcmp(argv[*i], "-h") == 0) {
		*value = none;
		return TOOL_OPTION_help;
	}
	if (strncmp(argv[*i], "--", 2) != 0)
		return NO_OPTION;
	for (int k = 0; k < TOOL_OPTIONS; k++)
		if (is_in(set, k))
			known[n++] =
			    (struct option){ options[k].name,
					     *options[k].metavar != '\0' ? required_argument
									 : no_argument,
					     NULL, k + 1 };
	if (is_in(set, TOOL_OPTION_run_dir)) /* as the daemon spells it */
		known[n++] =
		    (struct option){ "run_dir", required_argument, NULL, TOOL_OPTION_run_dir + 1 };
	optind = 0;
	found = getopt_long(argc - *i + 1, argv + *i - 1, "+:", known, NULL);
	*value = found == ':' ? NULL : optarg != NULL ? optarg : none;
	found = (found == ':' ? optopt : found) - 1;
	if (found < 0 || found >= TOOL_OPTIONS || len != strlen(options[found].name) + 2)
		return NO_OPTION;
	*i += optind - 2;
	return found;
}

static void word_add(struct tool_words *w, char *word)
{
	w->word[w->n++] = word;
}

/* ---- the first pass ---- */

/* NULL, or what is wrong with the value */
static const char *common_take(struct tool *t, int option, const char *value)
{
	t->option[option] = value;
	switch (option) {
	case TOOL_OPTION_output_as:
		if (value == NULL || (strcmp(value, "json") != 0 && strcmp(value, "text") != 0))
			return "--output-as must be text or json";
		t->is_json = strcmp(value, "json") == 0;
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

/* All other words go to t->arguments. It reads on after an error, which --output-as may yet want as JSON. */
static const char *common_read(struct tool *t, int argc, char **argv)
{
	const char *error = NULL;
	int i = 1;

	for (; i < argc && strcmp(argv[i], "--") != 0; i++) {
		char *value = NULL;
		int option = option_read(common, argc, argv, &i, &value);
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

/* How many words at the beginning of w are this name; 0: they are not */
static int name_match(const char *name, const struct tool_words *w)
{
	for (int i = 0; i < w->n; i++) {
		size_t len = strcspn(name, " ");

		if (strlen(w->word[i]) != len || memcmp(w->word[i], name, len) != 0)
			return 0;
		if (name[len] == '\0')
			return i + 1;
		name += len + 1;
	}
	return 0;
}

/* Sets t->command, and takes its name off t->arguments; whether there is such a command */
static bool command_find(struct tool *t, const char *given)
{
	for (size_t i = 0; i < TOOL_COMMANDS; i++) {
		int words = given == NULL ? name_match(commands[i].name, &t->arguments) : 0;

		if (given != NULL ? strcmp(given, commands[i].name) != 0 : words == 0)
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
	const char *name = commands[t->command].name;

	return tool_fail(t, TOOL_EXIT_USAGE, "%s: %s '%s'; see cotdb %s --help", name,
			 word[0] == '-' ? "unknown option" : "unexpected argument", word, name);
}

static int own_read(struct tool *t)
{
	const struct command *c = &commands[t->command];
	char **word = t->arguments.word, *value = NULL;

	for (int i = 0; i < t->arguments.n; i++) {
		int option = option_read(c->options, t->arguments.n, word, &i, &value);
		bool is_list =
		    option != NO_OPTION && strstr(options[option].metavar, "...") != NULL;

		if (option == NO_OPTION) {
			if ((word[i][0] == '-' && c->options != AS_TYPED) ||
			    t->operands.n == c->most)
				return word_refuse(t, word[i]);
			word_add(&t->operands, word[i]);
			continue;
		}
		if (value == NULL || (is_list && strncmp(value, "--", 2) == 0))
			return tool_fail(t, TOOL_EXIT_USAGE, "--%s needs a value: %s",
					 options[option].name, options[option].metavar);
		t->option[option] = value;
		if (is_list)
			word_add(&t->list, value);
		while (is_list && i + 1 < t->arguments.n && strncmp(word[i + 1], "--", 2) != 0)
			word_add(&t->list, word[++i]);
	}
	if (t->operands.n < c->least)
		return tool_fail(t, TOOL_EXIT_USAGE, "%s: missing argument %s; see cotdb %s --help",
				 c->name, c->operands, c->name);
	return TOOL_CONTINUE;
}

/* ---- both ---- */

int tool_start(struct tool *t, const char *command, int argc, char **argv)
{
	size_t each = (size_t)argc + 1;
	char **words = calloc(3 * each, sizeof(*words)), **left;
	const char *error;

	*t = (struct tool){
		.timeout_ms = DEFAULT_TIMEOUT_MS,
		.client_socket = option_table[OPTION_socket].dflt,
		.run_dir = option_table[OPTION_run_dir].dflt,
		.persistent_dir = option_table[OPTION_persistent_dir].dflt,
	};
	if (words == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED, "out of memory");
	t->operands.word = words;
	t->list.word = words + each;
	left = words + 2 * each;
	*left++ = argv[0]; /* getopt_long() wants a word in front */
	t->arguments.word = left;
	error = common_read(t, argc, argv);
	if (error != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE, "%s", error);
	t->deadline_ms = monotonic_ms() + t->timeout_ms;
	if (command == NULL && t->arguments.n == 0) {
		t->command = TOOL_COMMAND_version;
		if (t->option[TOOL_OPTION_version] != NULL)
			return TOOL_CONTINUE;
		if (t->option[TOOL_OPTION_help] == NULL)
			return tool_fail(t, TOOL_EXIT_USAGE, "missing command; see cotdb --help");
		help_print();
		return TOOL_EXIT_OK;
	}
	if (!command_find(t, command))
		return tool_fail(t, TOOL_EXIT_USAGE, "unknown command '%s%s%s'; see cotdb --help",
				 left[0], t->arguments.n > 1 ? " " : "",
				 t->arguments.n > 1 ? left[1] : "");
	if (t->option[TOOL_OPTION_help] == NULL)
		return own_read(t);
	command_help_print(&commands[t->command]);
	return TOOL_EXIT_OK;
}

void tool_end(struct tool *t)
{
	free(t->operands.word);
}

int tool_allow_only(struct tool *t, uint32_t allowed, const char *with)
{
	for (int i = 0; i < TOOL_OPTIONS; i++)
		if (t->option[i] != NULL && !is_in(common | allowed, i))
			return tool_fail(t, TOOL_EXIT_USAGE, "--%s cannot be used %s",
					 options[i].name, with);
	return 0;
}
