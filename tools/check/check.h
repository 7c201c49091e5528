/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check.h: `cotdb check`: the configuration of corosync and Pacemaker, as far as cotdb depends on
 * it. The rules are rules.def and daemon/cib/cib_rules.def, the schema is cotdb.rng.
 */
#ifndef COTDB_CHECK_H
#define COTDB_CHECK_H

#include <stdbool.h>
#include <stdio.h>
#include "findings.h"

struct json_object;

struct check_options {
	const char *cib_file; /* "-": standard input; NULL: the running cluster's */
	const char *schema;   /* NULL: the installed one */
	bool is_json;
	bool has_no_corosync; /* do not compare with corosync */
	bool is_quiet;	      /* exit code only */
};

/* Exit codes of cotdb check; they do not clash with the others of cotdb (exit.def) */
enum check_result { CHECK_OK = 0, CHECK_ERRORS = 1, CHECK_USAGE = 2, CHECK_UNREADABLE = 8 };

/* space.c: the folders and sockets that the CIB gives the daemon, lent from it; whatever the shell's
 * $CTDB_SOCKET says */
void check_paths(const struct cib *cib, struct options *o);
/* Findings about this node's folders */
void check_space(const struct cib *cib, uint32_t nodeid, struct cib_findings *f);
/* daemons.c: findings about the daemons that answer, asked through this node's */
void check_daemons(const struct cib *cib, struct cib_findings *f);
/* options.c: a finding for each option that is not as in the CIB; statuses: a list, one for each node */
void check_in_force(const struct cib *cib, struct json_object *statuses, struct cib_findings *f);
/* systemd.c: a finding when systemd starts ctdbd or Samba beside the cluster's resources;
 * folder: that of its configuration, /etc/systemd/system */
void check_systemd(const struct cib *cib, const char *folder, uint32_t nodeid,
		   struct cib_findings *f);
/* Reads, checks, prints; an enum check_result. Warnings leave it CHECK_OK. */
int check_run(const struct check_options *o, FILE *out, FILE *err);
/* Says why it cannot check, a sentence without full stop: to err, or to out as JSON. Returns code.
 */
int check_fail(const struct check_options *o, enum check_result code, const char *text, FILE *out,
	       FILE *err);
#endif
