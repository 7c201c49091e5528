/* SPDX-License-Identifier: GPL-3.0-or-later */
/* json_print.h: JSON that any parser takes, whatever the texts in it are */
#ifndef COTDB_JSON_PRINT_H
#define COTDB_JSON_PRINT_H

#include <json-c/json.h>
#include <stdio.h>

#define JSON_ON_A_LINE (JSON_C_TO_STRING_SPACED | JSON_C_TO_STRING_NOSLASHESCAPE)
#define JSON_ON_LINES  (JSON_ON_A_LINE | JSON_C_TO_STRING_PRETTY)

/* Takes the object, and prints it with a line's end. json-c copies texts as they are; files and names
 * may be in Latin-1, and a long text may have been cut: '?' stands for a byte that is not of UTF-8.
 * False: it could not be written */
bool json_print(FILE *out, struct json_object *object, int style);

/* {"code": CODE, "text": "TEXT"}: the outcome of a command */
struct json_object *json_outcome(int code, const char *text);

#endif
