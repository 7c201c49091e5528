/* SPDX-License-Identifier: GPL-3.0-or-later */
/* options.h: the daemon's options; the table is options.def */
#ifndef COTDB_OPTIONS_H
#define COTDB_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#define OPTIONS_LINES_SIZE 60000 /* all options at their longest; fits into a packet of ipc.h */

enum option_type {
	OPTION_PATH,
	OPTION_TEXT,
	OPTION_PORT,
	OPTION_BOOL,
	OPTION_MS,
	OPTION_COUNT,
	OPTION_LOCK,
	OPTION_TUNABLES
};

enum option_change { OPTION_RESTART, OPTION_RELOAD };

enum option_id {
#define OPTION(name, type, change, dflt, metavar, text) OPTION_##name,
#include "options.def"
#undef OPTION
	OPTION_COUNT_OF
};

struct option_row {
	const char *name;
	enum option_type type;
	enum option_change change;
	const char *dflt, *metavar, *text;
};
extern const struct option_row option_table[OPTION_COUNT_OF];

/* Values as text, checked against their type, and numbers where the type has one */
struct options {
	const char *text[OPTION_COUNT_OF]; /* borrowed from argv, the table or lines */
	uint64_t number[OPTION_COUNT_OF];  /* PORT, BOOL (0, 1), MS (milliseconds), COUNT */
	bool is_set[OPTION_COUNT_OF];	   /* given, be it as its default */
	char *lines;			   /* of the last reload (options_reload.h); NULL: none */
};

/* Whether encrypt=true was given: another transport is then no reason to send records in the clear.
 * The default encrypts wherever it can, and reports where it cannot. */
static inline bool options_require_encryption(const struct options *o)
{
	return o->is_set[OPTION_encrypt] && o->number[OPTION_encrypt] != 0;
}

/* The defaults */
void options_init(struct options *o);
/* The number of an option's default */
uint64_t option_default(enum option_id id);
/* One --name=VALUE ('-' and '_' alike). 0; -ENOENT: no such option; -EINVAL: no valid value; error
 * gets a sentence that names the option, what is wrong and what would be right. */
int options_parse(struct options *o, const char *arg, char *error, size_t error_size);
/* Whether the daemon can start with them. If not, error gets a sentence about the first fault. */
[[nodiscard]] bool options_are_usable(const struct options *o, char *error, size_t size);
/* Those that are set, each as --name=VALUE and a newline, which no value has. 0 or -EMSGSIZE */
int options_lines(const struct options *o, char lines[OPTIONS_LINES_SIZE]);
/* The same as a command line: [0] is free for the program, and two NULLs end it, so there is room for one argument
 * more. One block that the caller frees; NULL: no memory */
char **options_argv(const struct options *o);
/* Text for --help */
void options_help(char *text, size_t size);

#endif
