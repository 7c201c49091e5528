/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * node_names.h: which name Pacemaker has for a nodeid, and had for one that it knows no longer. Its
 * fencer knows names only, while corosync's nodelist need not have any. They are kept in state_dir,
 * so that a node that was taken out of the cluster, and may still be active, is called by its name.
 */
#ifndef COTDB_NODE_NAMES_H
#define COTDB_NODE_NAMES_H

#include <stdbool.h>
#include <stdint.h>
#include "daemon/cib/cib.h"

struct node_names {
	char *name[CIB_MAX_NODES]; /* by nodeid - 1; NULL: none is known */
};

/* Whether it is news. A name that does not fit a line of the file is none. */
bool node_names_learn(struct node_names *t, uint32_t nodeid, const char *name);
/* The name that the CIB has for a nodeid, or NULL, also for no CIB; lent from it */
const char *node_names_in_cib(const struct cib *cib, uint32_t nodeid);
/* That one; else the one that was learnt, unless another node has it now: what is done
 * to that node proves nothing about this one. "": not known. cib may be NULL. Lent until either
 * changes. */
const char *node_names_find(const struct node_names *t, uint32_t nodeid, const struct cib *cib,
			    const struct cib_corosync *corosync);
/* Into an empty one. 0, also when there is no file; -EBADMSG: it is damaged; -errno */
int node_names_read(struct node_names *t, const char *dir);
/* 0 or -errno: then the old file is as it was */
int node_names_write(const struct node_names *t, const char *dir);
void node_names_free(struct node_names *t);

#endif
