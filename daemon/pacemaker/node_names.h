/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * node_names.h: Pacemaker's name for each nodeid, including nodes that it no longer knows. Its
 * fencer knows names only, while corosync's nodelist need not have any. They are kept in state_dir,
 * so that a node that was taken out of the cluster, and may still be active, is called by its name.
 */
#ifndef COTDB_NODE_NAMES_H
#define COTDB_NODE_NAMES_H

#include <stdint.h>
#include "lib/cib/cib.h"

struct node_names {
	char *name[CIB_MAX_NODES]; /* by nodeid - 1; NULL: none is known */
};

/* Returns whether the name is new. One that does not fit a line of the file is ignored. */
bool node_names_learn(struct node_names *t, uint32_t nodeid, const char *name);
/* The CIB's name for a nodeid, lent from it; NULL if it has none, or cib is NULL */
const char *node_names_in_cib(const struct cib *cib, uint32_t nodeid);
/* The CIB's name, or else the remembered one, unless another node has it now: what is done
 * to that node proves nothing about this one. "": not known. cib may be NULL. Lent until either
 * changes. */
const char *node_names_find(const struct node_names *t, uint32_t nodeid, const struct cib *cib,
			    const struct cib_corosync *corosync);
/* Reads the file into an empty table. 0, also when there is no file; -EBADMSG: it is damaged; -errno */
int node_names_read(struct node_names *t, const char *dir);
/* 0 or -errno: then the old file is as it was */
int node_names_write(const struct node_names *t, const char *dir);
void node_names_free(struct node_names *t);

#endif
