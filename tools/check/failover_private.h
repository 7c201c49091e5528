/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failover_private.h: what the files failover*.c share; failover.c explains the method */
#ifndef COTDB_CHECK_FAILOVER_PRIVATE_H
#define COTDB_CHECK_FAILOVER_PRIVATE_H

#include "daemon/cib/cib_xml.h"
#include "findings.h"
#include "scheduler.h"

/* The attribute of an element in the model that is part of an obstacle: that obstacle's index */
#define OBSTACLE_MARK "cotdb-obstacle"

enum obstacle_class {
	OBSTACLE_LEFTOVER = 1,	 /* a failure, or the ban that a move has left */
	OBSTACLE_ATTRIBUTE = 2,	 /* a transient node attribute that placement depends on */
	OBSTACLE_CONSTRAINT = 4, /* any other constraint with a negative score */
	OBSTACLE_KNOWN =
	    8, /* a node that is out of service, or maintenance: health shows it anyway */
};

/* Something that may keep an address from a node */
struct obstacle {
	enum obstacle_class class;
	char *what;
	char *advice;	 /* what to do that is no command; NULL: nothing */
	char *crm, *pcs; /* the commands that remove it; NULL: there are none */
	bool is_lifted;	 /* the next trial is without it */
};

struct simulation {
	const struct cib *cib;
	xmlDoc *model;	 /* the CIB as the scheduler gets it */
	bool *is_server; /* by node of cib */
	bool *is_wanted; /* by primitive of cib: an address that should be served */
	struct obstacle *obstacles;
	size_t n_obstacles;
	uint64_t deadline_ms;
	int64_t end_s;			  /* since 1970; time alone may change the answer then */
	bool has_smbd;			  /* somewhere, in the last trial */
	char error[SCHEDULER_ERROR_SIZE]; /* of the last trial, if it failed */
};

static inline bool has_prefix(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline void attr_set(xmlNode *n, const char *name, const char *value)
{
	(void)xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value);
}

static inline void element_remove(xmlNode *n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

/* The element after n in document order, within top; NULL: there is none. may_enter: also n's own children */
static inline xmlNode *element_after(const xmlNode *n, const xmlNode *top, bool may_enter)
{
	xmlNode *next = may_enter ? child_of(n, NULL) : NULL;

	for (; next == NULL && n != top; n = n->parent)
		next = next_of(n->next, NULL);
	return next;
}

#define FOR_EACH_BELOW(n, top)                                                                     \
	for (xmlNode *n = child_of(top, NULL); n != NULL; n = element_after(n, top, true))

/* ---- failover_model.c ---- */

/* A copy of the CIB without what does not matter to the scheduler, in which each cluster node has a <node_state>. The
 * caller frees it; NULL: no memory */
xmlDoc *model_new(const struct cib *cib);
/* Whether the node of this <node_state> has joined, and is not leaving */
bool model_is_up(const xmlNode *state);
/* Whether a transient attribute that the model has kept is there for rules or for node health */
bool model_is_for_rules(const char *attribute);
/* Asks the scheduler about the model without the lifted obstacles, and without that node (NULL: with all).
 * is_served: by primitive. False: s->error says why there is no answer. */
bool model_try(struct simulation *s, const struct cib_node *lost, bool *is_served);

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

/* Lists them in s, and marks their elements in the model */
void obstacles_find(struct simulation *s);
void obstacles_free(struct simulation *s);
/* Whether it is a constraint that `crm resource ban` or `move` has made, or `ctdb ban` */
bool obstacle_is_temporary(const xmlNode *constraint);
/* Names the way to remove the lifted ones, for the finding that was added last */
void obstacles_cure(const struct simulation *s, struct cib_findings *f);

#endif
