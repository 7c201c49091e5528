/* SPDX-License-Identifier: GPL-3.0-or-later */
/* scenario.h: what the parts of a run share */
#ifndef COTDB_SIM_SCENARIO_H
#define COTDB_SIM_SCENARIO_H

#include "sim.h"

/* In time-outs of the daemon: until all is whole after a fault, and until all is answered then */
enum { SIM_HEAL_TIMEOUTS = 60, SIM_QUIET_TIMEOUTS = 20 };
/* What a fault has left behind may begin a generation when all is whole: a leader whose lock is gone */
enum { SIM_LATE_GENERATIONS = 2 };

/* Runs until is_done() or until a time; false: the time came first */
bool sim_run_until(struct sim *s, uint64_t until_us, bool (*is_done)(struct sim *s));

/* ---- scenario_end.c ---- */

bool sim_is_whole(struct sim *s);
/* No client waits for anything */
bool sim_is_quiet(struct sim *s);
/* A client of node i that does nothing */
struct vclient *sim_idle_client(struct sim *s, uint32_t i);
/* All faults end, and all has to become whole, and to work */
void sim_finish(struct sim *s);

/* ---- scenario_lasting.c ---- */

bool sim_is_never(struct sim *s);
/* All is whole, too */
bool sim_leader_has_lock(struct sim *s);
/* From now on the rare message that takes 30 times as long comes before state_timeout, too */
void sim_hurry(struct sim *s);
/* Of a set of nodes; returns when they have ended. They start again when they are wanted. */
void sim_stop_daemons(struct sim *s, uint32_t nodes);
/* All faults are over but one: some nodes exchange no data. Who cannot be here is out, and stays out. */
void sim_outlast_cut(struct sim *s);
/* All is whole: the other lasting faults of this run, one after the other */
void sim_outlast_rest(struct sim *s);
/* To a slow node, and with some focuses, a packet may take longer than peer_timeout. Those under way can still have
 * nodes evicted. */
void sim_outlast_slow_links(struct sim *s);

/* ---- scenario_doubt.c ---- */

void sim_outlast_doubt(struct sim *s); /* clients are quiet after it */

/* ---- scenario_server.c ---- */

void sim_outlast_server(struct sim *s);

/* ---- scenario_standby.c ---- */

void sim_take_turns(struct sim *s);
bool sim_wanted_serve(struct sim *s);
void sim_turn_of(struct sim *s, uint32_t nodes, bool must_serve); /* all stop, and these start */

/* ---- scenario_witness.c ---- */

void sim_trouble_witness(struct sim *s);

#endif
