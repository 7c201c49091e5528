/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge.h: what the files judge*.c share */
#ifndef COTDB_HEALTH_JUDGE_H
#define COTDB_HEALTH_JUDGE_H

#include <string.h>
#include "health.h"
#include "lib/status/field.h"

/* What is shorter happens in a healthy cluster under load */
#define STALLED_MS   3000U
#define LONG_WAIT_MS 5000U

/* In the first four a node serves; in the next two it has clients, which wait */
enum node_state {
	NODE_ONLINE,
	NODE_MAINTENANCE,
	NODE_DRAINING,
	NODE_STOPPING,
	NODE_BLOCKED,
	NODE_UNRESPONSIVE,
	NODE_JOINING,
	NODE_STOPPED,
	NODE_STANDBY,
	NODE_BANNED,
	NODE_LOST,
	NODE_FENCED,
	NODE_OFFLINE,
	NODE_VOTER,
	NODE_STATES
};
extern const char *const node_state_names[NODE_STATES];

/* The objects are lent by the facts; NULL: that source has nothing about the node */
struct node {
	uint32_t pnn;
	const char *name;
	bool is_self;
	json *status;  /* its own engine's */
	json *seen;    /* in the "nodes" of this node's engine */
	json *cib;     /* in Pacemaker's */
	json *serving; /* what it publishes */
	enum node_state state;
	bool is_tested, has_accounts, has_file_ids; /* these parts of `serving` count */
};

struct judge {
	json *facts, *own; /* own: the status of this node's engine, or NULL */
	json *inside;	   /* the same; or, if this node does not serve, that of one that does */
	struct node *nodes;
	size_t nodes_n;
	bool awaits_fencing;	       /* that is reported, and not what follows from it */
	json *problems[PROBLEM_COUNT]; /* a list for each */
	json *cases;		       /* the same problems, by what tells them apart */
	json *unknown, *not_tested;    /* sentences */
	bool is_pending; /* a node is looking again after a change, or an address is moving */
};

#define FOR_EACH_NODE(n, j) for (struct node *n = (j)->nodes; n < (j)->nodes + (j)->nodes_n; n++)

static inline bool field_is(json *object, const char *path, const char *text)
{
	return strcmp(field_text(object, path, ""), text) == 0;
}

/* Both are known */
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

/* Of a RESOURCE of the survey whose target-role is Stopped */
static inline struct instance instance_disabled(json *resource)
{
	return (struct instance){ .for_ms = field_number(resource, "stopped_ms", 0),
				  .word = field_text(resource, "resource", NULL),
				  .advice = "start it (with pcs: pcs resource enable)",
				  .command = "crm resource start RESOURCE" };
}

/* "WHAT: WHY" of something that is not known */
void unknown_addf(struct judge *j, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* What no node can ever test. It is named, and does not change the verdict. */
void not_tested_addf(struct judge *j, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#define NAMES_SHOWN 4U
struct names {
	size_t n, len;
	char text[NAMES_SHOWN * 104 + 32]; /* "a, b, c, d and 96 more" */
};
void names_add(struct names *names, const char *name);

/* These add problems. judge_nodes.c comes first and fills j->nodes, which the caller frees. */
void judge_nodes(struct judge *j);
void judge_daemons(struct judge *j);
void judge_samba(struct judge *j);
void judge_databases(struct judge *j);
void judge_serving(struct judge *j);
void judge_agreement(struct judge *j); /* after judge_serving() */
void judge_file_ids(struct judge *j);  /* likewise */
void judge_space(struct judge *j);     /* likewise */
void judge_streams(struct judge *j);   /* likewise */
/* A list of `cotdb check`; status: of the engine on the node that has found them, or NULL */
void judge_findings(struct judge *j, json *status, json *findings);

/* The nodes do not read a change at the same moment, so a difference may be about to end. It is then unknown. */
bool difference_counts(struct judge *j, const struct node *a, const struct node *b);
/* judge_settings.c: these report how n differs from the first node */
void settings_compare(struct judge *j, const struct node *first, const struct node *n);
void globals_compare(struct judge *j, const struct node *first, const struct node *n);
void accounts_compare(struct judge *j, const struct node *first, const struct node *n);
/* Reports a domain member that can give no user an id */
void idmap_judge(struct judge *j, const struct node *n);
/* Adds settings-differ, with the command that prints the section; NULL: all */
void sections_differ(struct judge *j, const struct node *n, const char *section,
		     const char *detail);

/* The survey's RESOURCE for an element of a status's "addresses"; NULL: none */
json *address_resource(const struct judge *j, json *address);
bool node_has_address(const struct node *n, json *address);
/* Whether it publishes a share that cannot be used */
bool node_has_fault(const struct node *n);

/* Elements of the report's tables, the caller's to put */
json *node_json(const struct node *n);
void node_samba_add(json *to, const struct judge *j, const struct node *n);
json *database_json(const struct judge *j, json *database);

/* In full, or all that a node in doubt cannot have */
static inline bool status_serves(json *status)
{
	return field_bool(status, "is_active", false) || field(status, "doubt") != NULL;
}

static inline bool node_serves(const struct node *n)
{
	return n->state <= NODE_STOPPING;
}

static inline bool node_has_clients(const struct node *n)
{
	return n->state <= NODE_UNRESPONSIVE;
}

#endif
