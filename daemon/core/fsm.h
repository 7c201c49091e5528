/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fsm.h: a state machine as a table of which state may follow which. Every move goes through fsm_move(), which checks
 * the table, counts, logs one line with the cause, and runs the invariant.
 *
 *   static const struct fsm_state view_states[] = {
 *       [VIEW_GATHER] = { "gather", FSM_TO(VIEW_GATED) | FSM_TO(VIEW_GATHER) },
 *       ...
 *   static const struct fsm_type view_fsm = { "view", view_states, CORE_LOG_INFO, view_invariant };
 */
#ifndef COTDB_FSM_H
#define COTDB_FSM_H

#include <stddef.h>
#include "core_types.h"

#define FSM_TO(state) (UINT32_C(1) << (state))
/* The struct of that type whose member is f */
#define FSM_OBJECT(f, type, member) ((const type *)((const char *)(f)-offsetof(type, member)))

/* All 0: in the first state of its table */
struct fsm {
	uint32_t state;
	uint64_t moves;
};

struct fsm_state {
	const char *name;
	uint32_t to; /* FSM_TO() of the states that may follow */
};

struct fsm_type {
	const char *name;
	const struct fsm_state *states; /* at most 32 */
	enum core_log level;
	/* Asserts what holds on entering f's present state (invariant.h) */
	void (*invariant)(const void *owner, const struct fsm *f);
};

/* As log and is_logged of struct core_ops */
struct fsm_log {
	void (*write)(void *world, enum core_log level, const char *text);
	bool (*is_wanted)(void *world, enum core_log level);
	void *world;
};

/* A move that the table does not allow is a bug(). One to the present state is counted and checked, but not logged.
 * log may be NULL; owner is for the invariant. cause: a sentence, with " | key=value" if it has some. */
void fsm_move(const struct fsm_type *type, struct fsm *f, uint32_t to, const struct fsm_log *log,
	      const void *owner, const char *cause, ...) __attribute__((format(printf, 6, 7)));

#endif
