/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * facts.h: what the commands know about the cluster, for the picture and for `cotdb health`.
 *
 * The facts are one JSON object. A member is missing if its source has not answered in time.
 *
 *   "time"          seconds since 1970
 *   "status"        of this node's engine (daemon/engine/status/status.c), or else
 *   "engine_error"  an errno
 *   "peers"         the statuses of the other nodes that have answered
 *   "serving"       what each node that has answered publishes (doc/design/serving.md).
 *                   Each gets "clock_ms", the node's time at a moment that is the same for all.
 *   "supervisor"    its status
 *   "files"         by db_id, of this node: { "size_bytes", "records" }
 *   "pacemaker", "pacemaker_error", "corosync", "findings", "is_checked": see tools/check/survey.c
 */
#ifndef COTDB_PICTURE_FACTS_H
#define COTDB_PICTURE_FACTS_H

#include "lib/json_add.h"
#include "tools/common/tool.h"

#define HANDOVER_MS 80U /* for a source to pass on what it has, when it stops waiting */

/* gather.c: the facts that can be had until t's deadline; the caller's to put */
json *facts_gather(const struct tool *t);
/* count.c: an element of "files" for this element of the status's "databases", or NULL. Opens the file, so the caller
 * must have no lock in it; and may not return, if the file changes under it. */
json *facts_of_file(json *database, uint32_t pnn);
/* picture.c: the first element of the list whose member is this text or number; NULL: there is none */
json *field_find(json *object, const char *path, const char *member, const char *value);

#endif
