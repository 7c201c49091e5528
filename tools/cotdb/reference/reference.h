/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reference.h: what a reason, a problem, a finding or an event means, and what to do */
#ifndef COTDB_REFERENCE_H
#define COTDB_REFERENCE_H

#include <stdio.h>

#define REFERENCE_COLUMNS_MIN 40U

/* The names of all tables, and NULL after the last. A name that is in several tables is repeated. */
const char *reference_name(size_t i);
bool reference_has(const char *name);
/* Prints the name's entry in each table that has one. columns: at least REFERENCE_COLUMNS_MIN. */
void reference_print(const char *name, size_t columns, FILE *out);

#endif
