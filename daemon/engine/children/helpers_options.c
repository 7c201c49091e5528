/* SPDX-License-Identifier: GPL-3.0-or-later */
/* helpers_options.c: new options from the supervisor, for the engine and the helpers that run. The TDB workers use none
 * that can change. */
#include "helpers_private.h"

#include <string.h>
#include "daemon/common/log.h"
#include "daemon/common/options_reload.h"

/* A helper that is not running gets them on its command line */
static void helper_send_options(struct helper *h, const struct writer *w)
{
	int rc =
	    h->is_configured && channel_is_open(&h->channel) ? channel_send(&h->channel, w) : 0;

	if (rc != 0)
		log_warning("cannot send the reloaded options to a child process; it keeps the old "
			    "ones until cotdb is restarted on this node | program=%s error=%s",
			    h->program, strerror(-rc));
}

void helpers_options_packet(struct engine *e, struct cursor *c)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_OPTIONS);
	struct options next;

	writer_bytes(&w, c->p, c->left);
	if (options_receive(e->options, c, &next) != 0)
		return;
	engine_reload(e, &next);
	forward_settle(e);
	helper_send_options(&e->helpers->reclock.helper, &w);
	helper_send_options(&e->helpers->pacemaker.helper, &w);
}
