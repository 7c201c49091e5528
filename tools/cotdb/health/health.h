/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * health.h: whether users can work. The facts (tools/picture/facts.h) are gathered, judged, and printed; only
 * the first step has any I/O.
 *
 * The report is what `cotdb health --json` prints; cotdb(8) describes it.
 */
#ifndef COTDB_HEALTH_H
#define COTDB_HEALTH_H

#include <stdio.h>
#include "tools/picture/facts.h"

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

/* rounds.c: gathers and judges, until t's deadline at most. The report and *facts are the caller's to put. */
json *health_report(const struct tool *t, json **facts);
/* judge.c: the report, which is the caller's to put. Borrows the facts, which may be anything. */
json *health_judge(json *facts);
/* Appends to the "warnings" of an engine's status what the same rules find in that status alone */
void health_warnings_add(json *status);
struct node;
/* judge_accounts.c: the node whose Unix accounts are most likely right; NULL: none has published any */
const struct node *accounts_reference(const struct node *nodes, size_t n_nodes);
/* text.c */
void health_text(json *report, FILE *out);

#endif
