/* SPDX-License-Identifier: GPL-3.0-or-later */
/* shell_word.h: a name in a command that is offered to an admin, who may paste it into a root shell */
#ifndef COTDB_SHELL_WORD_H
#define COTDB_SHELL_WORD_H

/* In place of a word that the admin has to fill in. A shell does not take it for an argument. */
#define SHELL_WORD_MISSING "<NAME>"

struct shell_word {
	char text[2048];
};

/* The name as one word, in printable characters: as it is, in '...', or, if it has control characters or is not in
 * UTF-8, in the $'...' of bash, zsh and POSIX.1-2024. One that does not fit becomes SHELL_WORD_MISSING.
 * No quotes keep a command from taking a leading '-' for an option. */
struct shell_word shell_word(const char *name);
/* The same for a file, with ./ in front of a leading '-' */
struct shell_word shell_path(const char *path);

#endif
