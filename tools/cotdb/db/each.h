/* SPDX-License-Identifier: GPL-3.0-or-later */
/* each.h: runs `cotdb db show`, `diff` or `restore` for each database of a file: one, or those of `cotdb db backup` */
#ifndef COTDB_DB_EACH_H
#define COTDB_DB_EACH_H

#include "source.h"

/* The functions return 0, or the exit code of the reported error. */
struct db_action {
	bool needs_cluster;  /* it compares or changes live databases */
	bool matches_live;   /* a pattern may match a record that only the live database has */
	const char *failure; /* "compared": what a database was not, if run() fails */
	/* May be NULL. For all databases, before any is run; s->content has not been read. */
	int (*check)(struct tool *t, const struct db_args *a, const struct db_source *s);
	/* May be NULL. Why the database in s->content, one of many, is restored only if --database names it; or NULL */
	const char *(*why_skipped)(const struct db_args *a, const struct db_source *s);
	/* For the database in s->content: prints text, or with --json adds members to answer */
	int (*run)(struct tool *t, const struct db_args *a, const struct db_source *s,
		   struct json_object *answer);
};

/* The whole command; returns its exit code */
int db_each(struct tool *t, const struct db_action *action);

#endif
