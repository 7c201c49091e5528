/* SPDX-License-Identifier: GPL-3.0-or-later */
/* floors_text.h: the nodes of a status's floors.awaited and floors.skipped, as text */
#ifndef COTDB_FLOORS_TEXT_H
#define COTDB_FLOORS_TEXT_H

#include <json-c/json.h>

/* What follows that node's name: "", or that it is not in the nodelist */
const char *floors_text_remark(struct json_object *status, struct json_object *node);
/* The names with their remarks, separated by commas; the caller's to free */
char *floors_text_nodes(struct json_object *status, struct json_object *nodes);

#endif
