/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * tool.h: what the commands of the admin tool share.
 *
 * A command is a row of commands.def and a function command_NAME() in tools/cotdb/commands. It prints
 * its result to stdout, as text or as one JSON object, and returns an exit code of exit.def. It
 * says that it failed through tool_fail(), so that a caller that asked for JSON always gets JSON.
 * Whatever it waits for is bounded by tool_left_ms().
 */
#ifndef COTDB_TOOL_H
#define COTDB_TOOL_H

#include <stddef.h>
#include <stdint.h>
#include <json-c/json.h>

enum tool_exit {
#define EXIT(id, code, text) TOOL_EXIT_##id = code,
#include "exit.def"
#undef EXIT
};

enum tool_option {
#define COMMON(id, name, metavar, help) TOOL_OPTION_##id,
#define OWN(id, name, metavar, help)	TOOL_OPTION_##id,
#include "commands.def"
	TOOL_OPTIONS
};

enum tool_command {
#define COMMAND(function, ...) TOOL_COMMAND_##function,
#include "commands.def"
	TOOL_COMMANDS
};

/* Words of the command line, with NULL after the last */
struct tool_words {
	char **word;
	int n;
};

/* What tool_fail() was told, for a command that goes on and reports it later */
struct tool_failure {
	enum tool_exit code;
	char text[1024];
};

/* One run of the tool */
struct tool {
	enum tool_command command;
	const char
	    *option[TOOL_OPTIONS]; /* the last value of each; "" if it has none; NULL: not given */
	struct tool_words operands;
	struct tool_words list; /* the values of an option that takes several */
	struct tool_words
	    arguments; /* operands and the command's own options, as they were typed */
	bool is_json;
	uint64_t deadline_ms; /* monotonic: --timeout from the start */
	unsigned int timeout_ms;
	bool has_timeout;	      /* --timeout was given */
	const char *client_socket;    /* of the engine: CTDB's client protocol */
	bool has_socket;	      /* it was given, or the supervisor has named it */
	const char *run_dir;	      /* in which the supervisor's socket is */
	const char *persistent_dir;   /* the daemon's default; its status tells the real one */
	struct tool_failure *failure; /* where tool_fail() puts it; NULL: it is printed */
};

/* Reads the command line into *t, which borrows from it (command_line.c). command: the one that this program carries
 * out, or NULL if the command line names it. Returns TOOL_CONTINUE, or the exit code after help or an error is printed. */
#define TOOL_CONTINUE (-1)
int tool_start(struct tool *t, const char *command, int argc, char **argv);
void tool_end(struct tool *t);
/* Reports the first of the command's options that is given and not in allowed, a set of TOOL_SET(); 0 if there is none.
 * with: what it does not go with */
#define TOOL_SET(id) (UINT64_C(1) << TOOL_OPTION_##id)
int tool_allow_only(struct tool *t, uint64_t allowed, const char *with);

/* Reports a failure (a sentence without full stop): text on stderr, or a JSON object on stdout.
 * Returns code. */
int tool_fail(struct tool *t, enum tool_exit code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Has the admin type yes, unless --yes was given. Returns 0, or fails as tool_fail() does. */
int tool_confirm(struct tool *t);
/* The exit code and sentence for a connection that failed with -errno; returns the code */
int tool_fail_errno(struct tool *t, int error, const char *what);
/* Milliseconds until the deadline, 0 when it is over */
unsigned int tool_left_ms(const struct tool *t);
/* For a command that may take long: what --timeout is unless it was given */
void tool_default_timeout(struct tool *t, unsigned int ms);
/* Prints object as the whole answer and drops it; returns code, or TOOL_EXIT_FAILED when stdout
 * does not take it */
int tool_print_json(struct tool *t, struct json_object *object, enum tool_exit code);
/* Those of --timeout, --socket and --run-dir that were given, as words for another program, which the caller frees.
 * Returns their number. */
#define TOOL_PASSED 3
int tool_options_pass(const struct tool *t, char *args[TOOL_PASSED]);
/* Leaves the command to the program of that name in pkglibexecdir. Returns only if it cannot be run, with the exit
 * code. */
int tool_become(struct tool *t, const char *name);

#endif
