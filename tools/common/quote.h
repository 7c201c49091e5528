/* SPDX-License-Identifier: GPL-3.0-or-later */
/* quote.h: values in the commands that `cotdb migrate` prints */
#ifndef COTDB_QUOTE_H
#define COTDB_QUOTE_H

/* Quotes the word or NAME=VALUE for a shell, and for crmsh, which splits lines as a shell does; the caller's to
 * free() */
char *migrate_quote(const char *text);
/* Whether crmsh can store the text. crmsh 4.4 alters letters beyond ASCII, and refuses a backslash. */
bool migrate_crm_takes(const char *text);
/* Whether the text is a Pacemaker name that never needs quotes */
bool migrate_is_name(const char *text);

#endif
