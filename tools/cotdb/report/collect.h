/* SPDX-License-Identifier: GPL-3.0-or-later */
/* collect.h: what goes into a report, as it was found: with its secrets, and with the filter that removes them */
#ifndef COTDB_COLLECT_H
#define COTDB_COLLECT_H

#include "redact.h"
#include "tools/common/tool.h"

struct report_part {
	char *name, *source; /* in the archive; where it is from, for the index */
	char *text;	     /* NULL: it is missing */
	char *failure;	     /* "": none. A command may fail and print something all the same. */
	redact_filter *filter;
};

struct report {
	struct tool *t;
	struct redactor *redactor; /* has learned from all parts */
	struct report_part *part;
	size_t n;
};

/* Each step has --timeout for itself, and one that fails leaves a part that says so. Returns 0, or the exit code if
 * this user may not ask the daemon. Either way the caller ends *r with report_free(). */
int report_collect(struct report *r, struct tool *t);
void report_free(struct report *r);

#endif
