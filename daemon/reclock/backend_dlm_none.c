/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backend_dlm_none.c: takes the place of backend_dlm.c in a build --without-dlm, and refuses each lock */
#include "backend.h"

static enum core_reclock_result refuse(struct reclock *r, bool is_probe)
{
	(void)is_probe;
	return backend_fail(r, 0, "this cotdb was built --without-dlm; use another kind of lock");
}

static void release(struct reclock *r)
{
	(void)r;
}

/* Nothing is ever held, so nothing is checked */
const struct backend backend_dlm = { .take = refuse, .release = release };
