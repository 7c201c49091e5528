/* SPDX-License-Identifier: GPL-3.0-or-later */
/* quote.h: values in the commands that `cotdb migrate` prints */
#ifndef COTDB_QUOTE_H
#define COTDB_QUOTE_H

#include <stdbool.h>

/* The word or NAME=VALUE for a shell, and for crmsh, which splits lines as a shell does; the caller's to free() */
char *migrate_quote(const char *text);
/* crmsh 4.4 stores another text than was given (letters beyond ASCII), or refuses it (a backslash) */
bool migrate_crm_takes(const char *text);
/* Whether it is a name in Pacemaker that needs no quotes anywhere */
bool migrate_is_name(const char *text);

#endif
