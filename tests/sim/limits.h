/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * limits.h: how large a simulated cluster can be. Sizes of tables in a struct sim are here.
 */
#ifndef COTDB_SIM_LIMITS_H
#define COTDB_SIM_LIMITS_H

#include <stddef.h>
#include <stdint.h>

enum {
	SIM_NODES = 5,
	SIM_DBS = 2,
	SIM_FILES = SIM_DBS + 1, /* and the one that comes and goes (detach.c) */
	SIM_KEYS = 6,
	SIM_CLIENTS = 4,   /* for each engine */
	SIM_WRITERS = 128, /* incarnations in one run whose writes are told apart */
	SIM_FACTS = 64,
	SIM_COMMITS = 1024, /* in one run */
	SIM_VERSIONS = 2 * SIM_COMMITS,
	SIM_SLOW_WRITE_US = 900000, /* at most, on a node that is slow */
};

struct sim;
struct vnode;
struct vengine;
struct vclient;

#endif
