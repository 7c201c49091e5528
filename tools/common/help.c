/* SPDX-License-Identifier: GPL-3.0-or-later */
/* help.c: see help.h */
#include "help.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "clean.h"
#include "colour.h"

/* Longer than any name of commands.def or of the reference: a longer word resembles none */
#define NAME_SIZE 32
#define NEAR_MAX  6 /* maximum number of suggestions */
#define UNLIKE	  SIZE_MAX

/* ---- descriptions ---- */

static void options_print(uint64_t set)
{
	for (int i = 0; i < TOOL_OPTIONS; i++) {
		const struct tool_option_row *o = &option_rows[i];
		const char *between = *o->metavar == '\0'		? ""
				      : option_is_in(common_options, i) ? "="
									: " ";
		char both[64];

		(void)snprintf(both, sizeof(both), "--%s%s%s", o->name, between, o->metavar);
		if (option_is_in(set, i))
			printf("  %-19s %s\n", both, o->help);
	}
}

static void common_print(void)
{
	puts("\nOptions, before or after the command:");
	options_print(common_options);
}

/* Whether the command's name is two words, and this is the first */
static bool begins_with(const struct command_row *c, const char *word)
{
	size_t len = strlen(word);

	return strncmp(c->name, word, len) == 0 && c->name[len] == ' ';
}

static bool is_first_word(const char *word)
{
	for (size_t i = 0; i < TOOL_COMMANDS; i++)
		if (begins_with(&command_rows[i], word))
			return true;
	return false;
}

/* Prints all commands if first_word is NULL */
static void commands_print(const char *first_word)
{
	const char *group = NULL;

	puts("Usage: cotdb [OPTION...] COMMAND [ARGUMENT...]\n"
	     "Inspects and controls the cotdb daemon of this node and its cluster.\n\n"
	     "Commands: those marked with ! can destroy data or interrupt the service.");
	for (const struct command_row *c = command_rows; c < command_rows + TOOL_COMMANDS; c++) {
		if (first_word != NULL && !begins_with(c, first_word))
			continue;
		if (c->group != group)
			printf("\n%s%s%s\n", colour(stdout, COLOUR_BOLD), c->group,
			       colour(stdout, COLOUR_NONE));
		group = c->group;
		printf("  %-16s %s%c%s %s\n", c->name, colour(stdout, COLOUR_BAD),
		       *c->danger != '\0' ? '!' : ' ', colour(stdout, COLOUR_NONE), c->help);
	}
	common_print();
	puts("\nExit codes:");
#define EXIT(id, code, text) printf("  %d  %s\n", code, text);
#include "exit.def"
#undef EXIT
	puts("\nSee cotdb help COMMAND for its options and an example, and cotdb(8) for details.\n"
	     "cotdb help NAME explains a reason, problem, finding or event, such as no-quorum.");
}

void help_command_print(const struct command_row *c)
{
	printf("Usage: cotdb [OPTION...] %s%s%s", c->name, *c->operands != '\0' ? " " : "",
	       c->operands);
	for (int i = 0; i < TOOL_OPTIONS; i++)
		if (option_is_in(c->options, i))
			printf(" [--%s%s%s]", option_rows[i].name,
			       *option_rows[i].metavar != '\0' ? " " : "", option_rows[i].metavar);
	printf("\n%c%s.\n", toupper((unsigned char)c->help[0]), c->help + 1);
	if (*c->danger != '\0')
		printf("%sCaution:%s %s.\n", colour(stdout, COLOUR_BAD),
		       colour(stdout, COLOUR_NONE), c->danger);
	if ((c->options & ~AS_TYPED) != 0)
		putchar('\n');
	options_print(c->options);
	common_print();
	printf("\nExample:\n  %s\n", c->example);
}

int help_print(struct tool *t, const struct tool_words *words)
{
	if (words->n == 0 || (words->n == 1 && is_first_word(words->word[0]))) {
		commands_print(words->n == 0 ? NULL : words->word[0]);
		return TOOL_EXIT_OK;
	}
	for (const struct command_row *c = command_rows; c < command_rows + TOOL_COMMANDS; c++) {
		if (command_match(c, words) == 0)
			continue;
		help_command_print(c);
		return TOOL_EXIT_OK;
	}
	return help_unknown_command(t, words);
}

bool help_has(const char *word)
{
	for (size_t i = 0; i < TOOL_COMMANDS; i++)
		if (strcmp(command_rows[i].name, word) == 0)
			return true;
	return is_first_word(word);
}

void help_hint_print(FILE *out, const char *name)
{
	print_line(out, "For an explanation, run: cotdb help %s", name);
}

/* ---- "did you mean" ---- */

static size_t least_of(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* How many letters have to be added, removed, replaced or swapped with their neighbour: the optimal string alignment
 * distance. Both are shorter than NAME_SIZE. */
static size_t edit_distance(const char *a, const char *b)
{
	size_t d[NAME_SIZE][NAME_SIZE] = { { 0 } }, len_a = strlen(a), len_b = strlen(b);

	for (size_t i = 0; i <= len_a; i++) {
		for (size_t k = 0; k <= len_b; k++) {
			if (i == 0 || k == 0) {
				d[i][k] = i + k;
				continue;
			}
			d[i][k] = least_of(least_of(d[i - 1][k], d[i][k - 1]) + 1,
					   d[i - 1][k - 1] + (a[i - 1] != b[k - 1]));
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1])
				d[i][k] = least_of(d[i][k], d[i - 2][k - 2] + 1);
		}
	}
	return d[len_a][len_b];
}

/* How far the typed text is from the name, or UNLIKE: a third of the letters may be wrong, or the end missing */
static size_t distance_to(const char *typed, const char *name)
{
	size_t len = strlen(typed), distance;
	char lower[NAME_SIZE];

	if (len >= NAME_SIZE || strlen(name) >= NAME_SIZE)
		return UNLIKE;
	for (size_t i = 0; i <= len; i++)
		lower[i] = (char)tolower((unsigned char)typed[i]);
	distance = edit_distance(lower, name);
	if (len >= 3 && strncmp(lower, name, len) == 0)
		distance = least_of(distance, 1);
	return distance <= (len + 1) / 3 ? distance : UNLIKE;
}

/* The best name so far */
struct guess {
	const char *name;
	size_t distance;
};

/* Takes name if the typed text is like this part of it */
static void guess_try(struct guess *g, const char *typed, const char *part, const char *name)
{
	size_t distance = distance_to(typed, part);

	if (distance != UNLIKE && (g->name == NULL || distance < g->distance))
		*g = (struct guess){ name, distance };
}

/* The names that are equally near, and nearer than all others so far */
struct nearest {
	const char *name[NEAR_MAX];
	size_t n, distance;
};

/* The typed text may also be any part of the name */
static void nearest_try(struct nearest *best, const char *typed, const char *name)
{
	size_t distance = distance_to(typed, name);

	if (strlen(typed) >= 3 && strcasestr(name, typed) != NULL)
		distance = least_of(distance, 1);
	if (distance < best->distance)
		*best = (struct nearest){ .distance = distance };
	if (distance == UNLIKE || distance > best->distance || best->n == NEAR_MAX)
		return;
	for (size_t i = 0; i < best->n; i++)
		if (strcmp(best->name[i], name) == 0)
			return;
	best->name[best->n++] = name;
}

int help_unknown_name(struct tool *t, const char *word, const char *(*name_at)(size_t i))
{
	struct nearest best = { .distance = UNLIKE };
	char list[NEAR_MAX * (NAME_SIZE + 8)] = "";

	for (size_t i = 0; i < TOOL_COMMANDS; i++)
		nearest_try(&best, word, command_rows[i].name);
	for (size_t i = 0; name_at(i) != NULL; i++)
		nearest_try(&best, word, name_at(i));
	for (size_t i = 0; i < best.n; i++) {
		const char *between = i + 1 < best.n ? ", " : " or ";
		size_t len = strlen(list);

		(void)snprintf(list + len, sizeof(list) - len, "%s'%s'", i > 0 ? between : "",
			       best.name[i]);
	}
	if (best.n > 0)
		return tool_fail(t, TOOL_EXIT_USAGE, "help: unknown name '%s'; did you mean %s?",
				 word, list);
	return tool_fail(t, TOOL_EXIT_USAGE,
			 "help: unknown name '%s'; see cotdb help for the commands, and "
			 "reference.md in the documentation for other names",
			 word);
}

int help_unknown_command(struct tool *t, const struct tool_words *words)
{
	const char *first = words->word[0], *second = words->n > 1 ? words->word[1] : NULL;
	bool is_group = is_first_word(first);
	struct guess g = { NULL, 0 };
	char both[2 * NAME_SIZE];

	if (is_group && second == NULL)
		return tool_fail(t, TOOL_EXIT_USAGE, "%s: missing subcommand; see cotdb help %s",
				 first, first);
	(void)snprintf(both, sizeof(both), "%s %s", first, second != NULL ? second : "");
	for (const struct command_row *c = command_rows; c < command_rows + TOOL_COMMANDS; c++) {
		const char *blank = strchr(c->name, ' ');

		if (!is_group)
			guess_try(&g, first, blank != NULL ? blank + 1 : c->name, c->name);
		if (is_group && begins_with(c, first))
			guess_try(&g, second, blank + 1, c->name);
		else if (!is_group && blank != NULL && second != NULL)
			guess_try(&g, both, c->name, c->name);
	}
	if (g.name != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE, "unknown command '%s'; did you mean '%s'?",
				 is_group ? both : first, g.name);
	return tool_fail(t, TOOL_EXIT_USAGE, "unknown command '%s'; see cotdb help",
			 is_group ? both : first);
}

int help_unknown_option(struct tool *t, const char *word)
{
	const struct command_row *c = &command_rows[t->command];
	const char *name = word + strspn(word, "-");
	struct guess g = { NULL, 0 };
	char typed[NAME_SIZE + 1];

	(void)snprintf(typed, sizeof(typed), "%.*s", (int)least_of(strcspn(name, "="), NAME_SIZE),
		       name);
	for (int i = 0; i < TOOL_OPTIONS; i++)
		if (option_is_in(c->options | common_options, i))
			guess_try(&g, typed, option_rows[i].name, option_rows[i].name);
	if (g.name != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "%s: unknown option '%s'; did you mean '--%s'?", c->name, word,
				 g.name);
	return tool_fail(t, TOOL_EXIT_USAGE, "%s: unknown option '%s'; see cotdb help %s", c->name,
			 word, c->name);
}
