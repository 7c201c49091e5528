/* SPDX-License-Identifier: GPL-3.0-or-later */
/* compare.h: what a run changes in Pacemaker's configuration, and what would follow from that */
#ifndef COTDB_SETUP_COMPARE_H
#define COTDB_SETUP_COMPARE_H

#include "setup.h"
#include "tools/change/edit.h"

/* What constraints.c reads of one */
struct constraint {
	xmlNode *xml; /* NULL: it has been deleted */
	const char *id;
	char *topic;	       /* its kind, and whether it attracts or repels */
	char *options;	       /* all else that it says, without ids */
	const char *attribute; /* of its rule; it may have the id of a resource in it */
	const char *action;    /* of an order */
	long score;
	struct texts resources;
	/* What the others start after, stop before, or are placed with; NULL: none */
	const char *base;
	bool is_matched;
};

struct constraints {
	struct constraint *of;
	size_t n;
};

/* pacemaker.c: pacemaker_change(), with an exit code */
int pacemaker_apply(struct setup *s, xmlDoc *before, xmlDoc *after);

/* wanted.c: the objects that the cluster should have. The caller ends them with layout_free(). */
struct layout_plan wanted_objects(struct setup *s);

/* These compare the cluster with the wanted objects, change s->after, and add to s->plan and s->kept */
/* resources.c */
void resources_compare(struct setup *s, struct layout_plan *wanted);
/* constraints.c; it needs the resources in s->after */
void constraints_compare(struct setup *s, struct layout_plan *wanted);
/* Adds the ids that the constraint names, or that its pattern matches */
void constraint_resources(xmlDoc *doc, const xmlNode *constraint, struct texts *ids);
/* The resource that the others start after, or are placed with; NULL: there is none */
const char *constraint_base(const xmlNode *constraint);

/* failures.c: takes the failures that this run will clear out of that copy of the CIB */
void failures_forget(struct setup *s, xmlDoc *doc);

/* forecast.c: what Pacemaker's scheduler makes of a changed CIB */
/* Adds the running resources that the change would stop or move to s->plan, unless they are among those that are
 * expected to */
void forecast_disturbances(struct setup *s, xmlDoc *after, const struct texts *expected);
/* Refuses a change after which the loss of a node or of a resource would leave users unserved */
void forecast_failover(struct setup *s, xmlDoc *after);

#endif
