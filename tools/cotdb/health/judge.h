/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge.h: what the files judge*.c share */
#ifndef COTDB_HEALTH_JUDGE_H
#define COTDB_HEALTH_JUDGE_H

#include "health.h"
#include "tools/common/fix_text.h"
#include "tools/picture/picture.h"

/* Shorter waits happen in a healthy cluster under load */
#define LONG_WAIT_MS 5000U

struct judge {
	json *facts, *own, *inside; /* these and the nodes are the picture's */
	struct node *nodes;
	size_t nodes_n;
	bool awaits_fencing;		    /* that is reported, and not what follows from it */
	json *problems[PROBLEM_COUNT];	    /* a list for each */
	json *cases;			    /* the same problems, by what tells them apart */
	json *unknown, *not_tested, *notes; /* sentences */
	/* A node is retesting after a change, or an address or its follower is moving */
	bool is_pending;
};

/* Whether both texts are known, and differ */
static inline bool texts_differ(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcmp(a, b) != 0;
}

/* One case of a problem. All members are optional. */
struct instance {
	const char *node;
	uint64_t for_ms;    /* for how long it has been so, at least */
	const char *word;   /* for the command's placeholder */
	const char *advice; /* in place of the row's, whose command is then left out */
	const char *detail;
	const char *affected; /* in place of the row's */
	const char *command;  /* goes with advice */
	const char *users;    /* their names are not for `cotdb report`, so not for the detail */
};
/* Cases that differ only in their node and time become one. Copies the texts. */
void problem_add(struct judge *j, enum problem which, struct instance one);
/* The same with a detail from a format */
void problem_addf(struct judge *j, enum problem which, struct instance one, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The case of a RESOURCE of the survey whose target-role is Stopped */
static inline struct instance instance_disabled(json *resource)
{
	return (struct instance){ .for_ms = field_number(resource, "stopped_ms", 0),
				  .word = field_text(resource, "resource", NULL),
				  .advice = "start it",
				  .command = FIX_START "RESOURCE" };
}

/* Reports something that is not known, as "WHAT: WHY" */
void unknown_addf(struct judge *j, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Reports something that no node can ever test. It is named, and does not change the verdict. */
void not_tested_addf(struct judge *j, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Reports something that ends by itself, and does not change the verdict. `cotdb report` removes the text, so it may
 * name users. */
void note_addf(struct judge *j, const char *format, ...) __attribute__((format(printf, 2, 3)));

#define NAMES_SHOWN 4U
struct names {
	size_t n, len;
	char text[NAMES_SHOWN * 104 + 32]; /* "a, b, c, d and 96 more" */
};
void names_add(struct names *names, const char *name);

/* These add problems. judge_nodes.c comes first. */
void judge_nodes(struct judge *j);
void judge_daemons(struct judge *j);
void judge_samba(struct judge *j);
void judge_followers(struct judge *j);
void judge_clocks(struct judge *j);
void judge_databases(struct judge *j);
void judge_serving(struct judge *j);
void judge_agreement(struct judge *j); /* after judge_serving() */
void judge_file_ids(struct judge *j);  /* likewise */
void judge_accounts(struct judge *j);  /* likewise */
void judge_space(struct judge *j);     /* likewise */
void judge_caches(struct judge *j);    /* likewise */
void judge_streams(struct judge *j);   /* likewise */
/* Judges a list of findings of `cotdb check`. status: of the engine on the node that has found them, or NULL */
void judge_findings(struct judge *j, json *status, json *findings);

/* Whether the result of that TASK of a node still counts; if not, it is reported as unknown */
bool task_judge(struct judge *j, const struct node *n, json *task, const char *what);
/* The nodes do not read a change at the same moment, so a difference may be about to end. It is then unknown. */
bool difference_counts(struct judge *j, const struct node *a, const struct node *b);
/* judge_file_ids.c: adds files-differ, with the advice to make that change while smbd is stopped */
void ids_report(struct judge *j, struct instance one, const char *change);
/* Whether health reports that a share of n keeps vfs_fileid off that mount */
bool mount_is_excluded(const struct judge *j, const struct node *n, const char *mount);
/* judge_settings.c: these report how n differs from the first node */
void settings_compare(struct judge *j, const struct node *first, const struct node *n);
void globals_compare(struct judge *j, const struct node *first, const struct node *n);
void identities_compare(struct judge *j, const struct node *first, const struct node *n);
/* Whether the node has found that its Unix accounts are not the cluster's */
bool node_has_wrong_accounts(const struct node *n);
/* Reports a node that turns clients away, and returns whether it does. is_in_use: clients come to it. */
bool admission_judge(struct judge *j, const struct node *n, bool is_in_use);
/* Reports what the node has found out about the server's name in DNS */
void dns_name_judge(struct judge *j, const struct node *n);
/* Reports a domain member that can give no user an id */
void idmap_judge(struct judge *j, const struct node *n);
/* Adds settings-differ, with the command that prints the section; NULL: all */
void sections_differ(struct judge *j, const struct node *n, const char *section,
		     const char *detail);

/* The survey's RESOURCE for an element of a status's "addresses"; NULL: none */
json *address_resource(const struct judge *j, json *address);
bool node_has_address(const struct node *n, json *address);
/* Whether the node publishes a share that it is meant to serve, and cannot */
bool node_has_fault(const struct node *n);

/* Elements of the report's tables, the caller's to put */
void node_samba_add(json *to, const struct judge *j, const struct node *n);
json *database_json(const struct judge *j, json *database);

#endif
