/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failover_private.h: what the files failover*.c share; failover.c explains the method */
#ifndef COTDB_CHECK_FAILOVER_PRIVATE_H
#define COTDB_CHECK_FAILOVER_PRIVATE_H

#include <libxml/hash.h>
#include "lib/cib/cib_xml.h"
#include "findings.h"
#include "tools/forecast/model.h"

/* The attribute of an element in the model that is part of an obstacle: that obstacle's index */
#define OBSTACLE_MARK "cotdb-obstacle"

enum obstacle_class {
	OBSTACLE_LEFTOVER = 1,	 /* a failure, or the ban that a move has left */
	OBSTACLE_ATTRIBUTE = 2,	 /* a transient node attribute that placement depends on */
	OBSTACLE_CONSTRAINT = 4, /* any other negative score, or a setting about failures */
	OBSTACLE_KNOWN =
	    8, /* a node that is out of service, or maintenance: health shows it anyway */
	OBSTACLE_MISSING = 16, /* a colocation is missing */
	OBSTACLE_BARRED = 32,  /* the attribute by which cotdb keeps an address off a node */
};

/* Something that may keep an address from a node */
struct obstacle {
	enum obstacle_class class;
	char *what;
	char *advice;	  /* a fix that is not a command; may be NULL */
	char *command;	  /* of Pacemaker, which removes it; NULL: there is none */
	char *crm, *pcs;  /* or else those of the shells */
	bool is_lifted;	  /* the next trial is without it */
	xmlNode *missing; /* the constraint that lifts an OBSTACLE_MISSING */
};

/* What a trial takes away, and the addresses that are not served then */
struct loss {
	const struct cib_node *node; /* NULL: none, or those of is_hit */
	/* Only for the loss of resources, which cannot start on some nodes */
	bool *is_hit;	 /* by node */
	bool *is_failed; /* by primitive */
	bool *is_gone;	 /* by primitive: it has failed, or runs only where such a one does */
	bool *is_down;	 /* by primitive */
	bool *is_served; /* buffer for a trial's result */
};

struct simulation {
	const struct cib *cib;
	xmlDoc *model; /* the CIB as the scheduler gets it */
	struct cib
	    *settled;	 /* the model after model_settle(), with the nodes and primitives of cib */
	bool is_planned; /* the CIB is not committed yet */
	bool *is_server; /* by node of cib */
	bool *is_wanted; /* by primitive of cib: an address that should be served */
	struct obstacle *obstacles;
	size_t n_obstacles;
	uint64_t deadline_ms;
	int64_t end_s;			  /* since 1970; time alone may change the answer then */
	bool has_smbd;			  /* smbd ran on some node in the last trial */
	char error[SCHEDULER_ERROR_SIZE]; /* of the last trial, if it failed */
};

/* The first primitive for which the row is true; their number if there is none */
static inline size_t row_first(const struct cib *cib, const bool *row)
{
	size_t i = 0;

	while (i < cib->n_primitives && !row[i])
		i++;
	return i;
}

static inline bool is_row_empty(const struct cib *cib, const bool *row)
{
	return row_first(cib, row) == cib->n_primitives;
}

static inline bool is_promotable(const struct cib *cib, const struct cib_primitive *p)
{
	return p->is_in_master || (p->clone_id != NULL &&
				   cib_is_true(cib_clone_meta(cib, p, "promotable").text, false));
}

/* ---- failover_model.c ---- */

/* Lets the model's resources start, stop and move until they stay where they are, and sets s->settled. Fills
 * l->is_served. False, also below: s->error says why there is no answer. */
bool model_settle(struct simulation *s, const struct loss *l);
/* Asks the scheduler about the model without the lifted obstacles, and after that loss. Fills l->is_served. */
bool model_try(struct simulation *s, const struct loss *l);

/* ---- failover.c ---- */

/* Fills l->is_down for the addresses that are wanted. Returns whether the scheduler has answered. */
bool loss_try(struct simulation *s, struct loss *l, struct cib_findings *f);
/* Looks for the cause, and adds a finding if any address is down */
void loss_report(struct simulation *s, const struct loss *l, struct cib_findings *f);
/* The addresses that are down after that loss are no longer wanted */
void addresses_drop(struct simulation *s, const struct loss *l);

/* ---- failover_resources.c ---- */

/* Tries and reports the loss of each resource that is needed. Returns whether the scheduler has answered. */
bool resources_try(struct simulation *s, struct cib_findings *f);

/* ---- failover_memory.c; fd may be -1 ---- */

#define MEMORY_DIGEST_SIZE 65
/* False: no memory */
bool memory_digest(xmlDoc *model, char digest[MEMORY_DIGEST_SIZE]);
/* Whether the file has an answer about that model that still holds; then its findings are added */
bool memory_recall(int fd, const char *digest, struct cib_findings *f);
/* Keeps the findings from the index first on, until end_s */
void memory_keep(int fd, const char *digest, int64_t end_s, const struct cib_findings *f,
		 size_t first);

/* ---- failover_obstacles.c ---- */

/* Lists the obstacles in s, and marks their elements in the model */
void obstacles_find(struct simulation *s);
/* Adds that the outermost resource of p is not colocated with that of the other one */
void obstacle_add_colocation(struct simulation *s, const struct cib_primitive *p,
			     const struct cib_primitive *with);
/* Frees the obstacles from index `first` on */
void obstacles_free(struct simulation *s, size_t first);
/* Whether it is a constraint that `crm resource ban` or `move` has made, or `ctdb ban` */
bool obstacle_is_temporary(const xmlNode *constraint);
/* Sets the last finding's fix: how to remove the lifted obstacles */
void obstacles_name_fix(const struct simulation *s, struct cib_findings *f);

#endif
