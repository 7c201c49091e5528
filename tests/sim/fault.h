/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fault.h: the injected faults, and their repair */
#ifndef COTDB_SIM_FAULT_H
#define COTDB_SIM_FAULT_H

#include "daemon/core/core.h"
#include "lib/veto.h"
#include "limits.h"

/* ---- fault.c --------------------------------------------------------------------------------- */

void fault_begin(struct sim *s);
void fault_end(struct sim *s); /* everything heals */
/* No data goes between two nodes, or between one and all, from now on; and it does again */
void fault_cut_links(struct sim *s);
void fault_heal_links(struct sim *s);
/* The network gets parts, if this run allows it */
void fault_cut_soon(struct sim *s, uint64_t delay_us);
/* A node is to run the daemon again after a while */
void fault_stop_for_a_while(struct sim *s, struct vnode *n);

/* ---- admin.c: fencing that is forbidden, or ends no process ---------------------------------- */

void vadmin_begin(struct sim *s);
void vadmin_end(struct sim *s);
/* The engines are to learn how Pacemaker is configured, and whether it runs; one does so */
void vadmin_tell_all(struct sim *s);
void vadmin_deliver(struct sim *s, struct vengine *e);
bool vadmin_forbids(uint16_t vetoes, bool is_in_ring);
/* If a generation is beginning on e: fenced engines that are not in it count no longer */
void vadmin_take_over(struct sim *s, const struct vengine *e);
/* An engine will hear of this fencing after that time */
void vadmin_news(struct sim *s, struct incarnation inc, uint64_t delay_us);
/* The engine is in the plan of a new generation */
void vadmin_planned(struct sim *s, struct vengine *e);
/* Whether this fencing leaves the node on; it is done then */
bool vadmin_fences_storage(struct sim *s, struct vnode *n);

/* ---- drain.c: daemons that are stopped in good order ----------------------------------------- */

/* In some runs daemons are stopped and started again one after the other and hardly anything else happens;
 * in some an admin drains nodes */
void vdrain_begin(struct sim *s);
void vdrain_set_up(struct sim *s);
void vdrain_end(struct sim *s);
void vdrain_ended(void *world, enum core_drain_end how);

/* ---- recover.c: new generations that are asked for ------------------------------------------- */

void vrecover_begin(struct sim *s);

/* ---- space.c: nodes that are short of free space --------------------------------------------- */

void vroom_begin(struct sim *s);

#endif
