/* SPDX-License-Identifier: GPL-3.0-or-later */
/* events.h: the events that follow from the states of the nodes and of the core. Others go to the journal directly. */
#ifndef COTDB_EVENTS_H
#define COTDB_EVENTS_H

#include "daemon/engine/engine.h"

/* Call before any event can occur. 0 or -ENOMEM */
int events_open(struct engine *e);
void events_started(struct engine *e);
/* Records why the engine ends */
void events_close(struct engine *e);
/* Journals new events. Call it after each change of the core's status, and each second for changes that it does not
 * announce */
void events_look(struct engine *e);

/* A supervisor has retired that incarnation */
void events_resolved(struct engine *e, struct incarnation inc, bool is_left);
/* is_lost: it has not left in order. A supervisor before release 0.3 never says so. */
void events_supervisor_gone(struct engine *e, struct pnn pnn, bool is_lost);
/* by: the node that carried it out; requester: Pacemaker's client and its node. "": not known */
void events_fenced(struct engine *e, struct incarnation inc, const char *by, const char *requester);
void events_fencing_failed(struct engine *e, struct incarnation inc, const char *why);

#endif
