/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * invariant.h: the core checks itself, in production too. A failed assertion ends the process with its flight recorder,
 * before the action that relies on it. The supervisor then retires the databases, as after any crash.
 *
 * A wrong assertion is an outage, so each must hold whatever comes from outside. It speaks only of what this process
 * has decided, counted or checked itself. It never trusts a peer (which may be hostile, or of an older release), a
 * client, or the content of a file, in which clients can write anything: those get an error, or are dropped.
 */
#ifndef COTDB_CORE_INVARIANT_H
#define COTDB_CORE_INVARIANT_H

#include "daemon/common/fatal.h"

/* rule: I1 to I9 or R1 to R12 of doc/design/ownership.md, or the name of a state machine */
#define ASSERT(rule, condition)                                                                    \
	((condition)                                                                               \
	     ? (void)0                                                                             \
	     : bug("assertion failed: %s | rule=%s function=%s", #condition, #rule, __func__))

#endif
