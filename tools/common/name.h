/* SPDX-License-Identifier: GPL-3.0-or-later */
/* name.h: names that an admin types match whatever their case, in any script, and whatever the locale is */
#ifndef COTDB_NAME_H
#define COTDB_NAME_H

#include "lib/slice.h"

bool name_equal(const char *a, const char *b);
/* A text that is the same for all names that are equal; the caller's to free() */
char *name_folded(struct slice name);
/* pattern: as a shell's, but a backslash stands for itself, as it does in the registry's keys */
bool name_match(const char *pattern, const char *name);

#endif
