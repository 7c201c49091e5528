/* SPDX-License-Identifier: GPL-3.0-or-later */
/* helpers_forward.c: the channel to cotdb-forward, which runs only with keep_connections. The engine never waits for it. */
#include "helpers_private.h"

#include <string.h>
#include "daemon/common/log.h"
#include "daemon/engine/addresses/addresses.h"

#define QUEUE_PACKETS 2048U /* all connections that a node may know fill some 150 */

static void forward_started(struct helper *h)
{
	h->engine->helpers->forward.silent_s = 0;
	h->engine->helpers->forward.has_dropped = false;
	addresses_forward_changed(h->engine);
}

static void forward_ended(struct channel *ch)
{
	addresses_forward_changed(ch->engine);
	helper_ended(ch->owner);
}

static void forward_restart(struct channel *ch, const char *why)
{
	log_warning(
	    "restarting cotdb-forward, which may reset the connections that this node keeps "
	    "or forwards | reason=%s",
	    why);
	channel_close(ch);
	forward_ended(ch);
}

static void forward_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	ch->engine->helpers->forward.silent_s = 0;
	if (addresses_forward_packet(ch->engine, type, c) != 0)
		forward_restart(ch, "a malformed message");
}

/* A message that was dropped is noticed by forward_settle(), because the caller may be in the middle of a change */
void helpers_forward_send(struct engine *e, const struct writer *w)
{
	struct forwarder *f = &e->helpers->forward;

	if (f->helper.is_configured && channel_is_open(&f->helper.channel) &&
	    (f->has_dropped || channel_send(&f->helper.channel, w) != 0))
		f->has_dropped = true;
}

void forward_settle(struct engine *e)
{
	static const struct channel_events events = { .packet = forward_packet,
						      .ended = forward_ended };
	struct forwarder *f = &e->helpers->forward;
	bool is_wanted = e->options->number[OPTION_keep_connections] != 0;

	if (is_wanted && !f->helper.is_configured) {
		f->helper = (struct helper){ .engine = e,
					     .program = "cotdb-forward",
					     .events = &events,
					     .started = forward_started,
					     .queue_max = QUEUE_PACKETS,
					     .is_configured = true };
		helper_start(&f->helper);
	} else if (!is_wanted && f->helper.is_configured) {
		helper_close(&f->helper);
		f->helper.is_configured = false;
		addresses_forward_changed(e);
	} else if (is_wanted && channel_is_open(&f->helper.channel) &&
		   (f->has_dropped ||
		    ++f->silent_s * 1000ULL > e->options->number[OPTION_hang_timeout])) {
		forward_restart(&f->helper.channel, "it does not answer");
	}
}

void helpers_forward_status(const struct engine *e, struct helper_status *s)
{
	helper_status(&e->helpers->forward.helper, s);
}
