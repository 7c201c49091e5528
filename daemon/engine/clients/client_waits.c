/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_waits.c: calls that wait. While the cluster changes, a call for a record that is not here
 * gets no error: it waits, and is answered when the node serves in full again. What it waits for
 * (a member's answer, quorum, a fencing, the recovery lock) has time-outs of its own, and cotdb
 * status names it; here it is logged, after 1, 2, 4 ... seconds.
 *
 * Nothing here ends the wait. Samba takes an error for "there is no such record" (smbd then writes
 * through another client's lock), and a disconnect would end processes, with their clients' open
 * files, that can go on when the cluster does.
 */
#include "client_private.h"

#include <inttypes.h>
#include "daemon/engine/controls/control.h"
#include "daemon/common/log.h"
#include "lib/reason.h"

#define WAITS_LOG_MS 1000U

size_t client_waits_held(const struct clients *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->slots; i++) {
		const struct client *cl = s->slot[i];
		n += cl != NULL && cl->held.len > 0;
	}
	return n;
}

static void waits_log(struct clients *s, const struct core_status *status,
		      const struct core_waiting *w, uint64_t now_ms)
{
	uint64_t waited = now_ms - w->oldest_ms;

	if (waited < WAITS_LOG_MS || (s->waits_logged_ms != 0 && waited < 2 * s->waits_logged_ms))
		return;
	s->waits_logged_ms = waited;
	log_warning("client requests are blocked: %s%s%s | calls=%" PRIu64 " waited_ms=%" PRIu64,
		    reason_row(status->reason)->text, status->text[0] ? ": " : "", status->text,
		    w->n, waited);
}

void client_waits_second(struct clients *s, uint64_t now_ms)
{
	struct core *core = s->engine->core;
	struct core_status status;
	struct core_waiting w;

	core_waiting(core, &w);
	if (w.n == 0) {
		s->waits_logged_ms = 0;
		return;
	}
	core_status(core, &status);
	if (!status.is_active) /* else another process has the record locked: waits.c */
		waits_log(s, &status, &w, now_ms);
}
