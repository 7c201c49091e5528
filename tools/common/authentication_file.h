/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * authentication_file.h: the file of --authentication-file, in a form that Samba reads.
 *
 * Samba takes its bytes as they are, and skips a line that begins with a byte order mark (cli_credentials_parse_file()).
 * So it gets a converted copy. Unlike a pipe, that can also be read more than once.
 */
#ifndef COTDB_AUTHENTICATION_FILE_H
#define COTDB_AUTHENTICATION_FILE_H

/* The descriptor of a copy in memory, with FD_CLOEXEC; or -1, and *why is what is wrong with the file */
int authentication_file_open(const char *path, const char **why);

#endif
