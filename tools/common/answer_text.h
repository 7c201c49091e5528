/* SPDX-License-Identifier: GPL-3.0-or-later */
/* answer_text.h: parts of a JSON answer as text for people. The caller frees each result. */
#ifndef COTDB_ANSWER_TEXT_H
#define COTDB_ANSWER_TEXT_H

#include <json-c/json.h>

/* The texts of a list, which may be missing, as one */
char *answer_text_list(struct json_object *list, const char *between);

/* "NODES: DETAIL" of a problem that `cotdb health` reports. Either may be missing; with neither it is empty. */
char *answer_text_where(struct json_object *problem);

#endif
