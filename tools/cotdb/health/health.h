/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * health.h: whether users can work. Facts are gathered, judged, and printed; only the first step has any I/O.
 *
 * The facts are one JSON object. A member is missing if its source has not answered in time.
 *
 *   "time"          seconds since 1970
 *   "status"        of this node's engine (daemon/engine/status/status.c), or else
 *   "engine_error"  an errno
 *   "peers"         the statuses of the other nodes that have answered
 *   "serving"       what each node that has answered publishes (doc/design/serving.md), or { "pnn", "is_refused": true }
 *                   Each gets "clock_ms", the node's time at a moment that is the same for all.
 *   "supervisor"    its status
 *   "files"         by db_id, of this node: { "size_bytes", "records" }
 *   "pacemaker", "pacemaker_error", "corosync", "findings", "is_checked": see tools/check/survey.c
 *
 * The report is what `cotdb health --json` prints; cotdb(8) describes it.
 */
#ifndef COTDB_HEALTH_H
#define COTDB_HEALTH_H

#include <stdio.h>
#include "lib/json_add.h"
#include "tools/common/tool.h"

/* The exit codes of a monitoring plugin (Monitoring Plugins Development Guidelines, "Plugin Return Codes") */
enum health_status { HEALTH_OK, HEALTH_WARNING, HEALTH_CRITICAL, HEALTH_UNKNOWN };

enum problem {
#define PROBLEM(id, ...) PROBLEM_##id,
#include "problems.def"
#undef PROBLEM
	PROBLEM_COUNT
};

struct problem_row {
	const char *name;
	enum health_status severity;
	const char *summary, *affected, *advice, *command;
};
extern const struct problem_row problem_table[PROBLEM_COUNT];
/* "ok", "warning", "critical", "unknown" */
extern const char *const health_status_names[HEALTH_UNKNOWN + 1];

#define HANDOVER_MS 80U /* for a source to pass on what it has, when it stops waiting */

/* rounds.c: gathers and judges, until t's deadline at most. The report and *facts are the caller's to put. */
json *health_report(const struct tool *t, json **facts);
/* gather.c: the facts that can be had until t's deadline; the caller's to put */
json *health_gather(const struct tool *t);
/* count.c: an element of "files" for this element of the status's "databases", or NULL. Opens the file, so the caller
 * must have no lock in it; and may not return, if the file changes under it. */
json *health_count(json *database, uint32_t pnn);
/* judge.c: the report, which is the caller's to put. Borrows the facts, which may be anything. */
json *health_judge(json *facts);
/* The first element of the list whose member is this text or number; NULL: there is none */
json *field_find(json *object, const char *path, const char *member, const char *value);
/* Appends to the "warnings" of an engine's status what the same rules find in that status alone */
void health_warnings_add(json *status);
/* text.c */
void health_text(json *report, FILE *out);

#endif
