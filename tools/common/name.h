/* SPDX-License-Identifier: GPL-3.0-or-later */
/* name.h: names that an admin types match whatever their case, in any script, and whatever the locale is */
#ifndef COTDB_NAME_H
#define COTDB_NAME_H

#include <stdbool.h>
#include "lib/slice.h"

bool name_equal(const char *a, const char *b);
/* The same for names without a NUL at their end */
bool name_equal_bytes(struct slice a, struct slice b);
/* pattern: as a shell's, but a backslash stands for itself, as it does in the registry's keys */
bool name_match(const char *pattern, const char *name);

#endif
