/* SPDX-License-Identifier: GPL-3.0-or-later */
/* env_file.h: a file of variables, as systemd reads it for EnvironmentFile= */
#ifndef COTDB_CHECK_ENV_FILE_H
#define COTDB_CHECK_ENV_FILE_H

#include <stddef.h>

/*
 * Sets values[i] to the last value of names[i], or to NULL if the text has none. The caller frees each. The text has a
 * NUL behind its len bytes. Returns NULL, or the reason why it is not known what a service gets; all values are NULL
 * then.
 */
const char *env_file_parse(const char *text, size_t len, const char *const *names, char **values,
			   size_t n);

/* Cuts the next word off a value, in place, as systemd splits $NAME in a command line. NULL at the end */
char *env_word_next(char **at);

#endif
