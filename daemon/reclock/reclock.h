/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reclock.h: the recovery lock, of whatever kind. All of these may block for as long as its backend does. */
#ifndef COTDB_RECLOCK_H
#define COTDB_RECLOCK_H

#include "backend.h"

/* Borrows the options. False: they name no lock */
bool reclock_init(struct reclock *r, const struct options *o);
/* Takes the lock and keeps it; HELD too when it is held already and still is */
enum core_reclock_result reclock_try(struct reclock *r);
/* HELD when no other process holds it. It is let go at once, unless it was held before. */
enum core_reclock_result reclock_probe(struct reclock *r);
/* HELD when this process still holds it. Otherwise it is let go. */
enum core_reclock_result reclock_check(struct reclock *r);
void reclock_release(struct reclock *r);
/* Lets it go, and removes what this process or one before it has left in the kernel */
void reclock_leave(struct reclock *r);

#endif
