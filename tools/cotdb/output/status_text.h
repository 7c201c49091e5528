/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_text.h: the engine's status JSON (its members: daemon/engine/status/status.c) as text for humans */
#ifndef COTDB_STATUS_TEXT_H
#define COTDB_STATUS_TEXT_H

#include <stdio.h>
#include <json-c/json.h>

/* All of `cotdb status`. Whatever the object is, it ends and prints something that is true. */
void status_text(struct json_object *status, FILE *out);
/* Tables of `cotdb nodes` and `cotdb db list`, also parts of the above */
void status_text_nodes(struct json_object *status, FILE *out, const char *indent);
void status_text_databases(struct json_object *status, FILE *out, const char *indent);
/* Who waits for what, and what ends that; nothing if nobody does. node: for the heading, or NULL */
void status_text_waits(struct json_object *status, const char *node, FILE *out);
/* The supervisor's answer, when the engine has none. why: what is wrong with the engine */
void status_text_supervisor(struct json_object *answer, const char *why, FILE *out);
/* What waits for a lost node, by the status's "doubt". The caller's to free; NULL: it has none. */
char *status_text_doubt(struct json_object *status);
/* "340 ms", "12 s", "5 min 3 s", "3 h 4 min", "2 d 4 h" */
void status_text_duration(uint64_t ms, char *text, size_t size);

#endif
