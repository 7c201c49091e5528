/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * helpers_reclock.c: the recovery lock, which another process holds, because the cluster file
 * system may hang for minutes.
 *
 * The helper answers each request once, in order, but perhaps long after the core has given up
 * waiting and has asked something else. The core keeps count of what it has asked, so it gets every
 * answer, late ones too, and knows by the order to which question each belongs. Where that count
 * cannot be kept, because a request was not taken or the helper has ended, the helper is started
 * anew, and that is reported to the core, which forgets what it had asked. The lock lives and dies
 * with the process: when it ends while it held the lock, that is reported to the core before
 * anything else.
 */
#include "helpers_private.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/log.h"

static struct reclock *reclock_of(struct engine *e)
{
	return &e->helpers->reclock;
}

/* What the helper held, or was asked, has ended with it */
static void reclock_forget(struct reclock *r)
{
	r->is_holding = false;
	r->requests_n = 0;
	if (r->test.is_pending)
		r->test = (struct reclock_test){ .has_result = true,
						 .result = CORE_RECLOCK_ERROR,
						 .text = "cotdb-reclock has exited" };
}

static void reclock_kill(struct reclock *r, const char *why)
{
	log_warning("killing cotdb-reclock, which releases the recovery lock; it is restarted; "
		    "check the cluster filesystem | waiting=%zu error=%s",
		    r->requests_n, why);
	channel_close(&r->helper.channel);
	reclock_forget(r);
	helper_ended(&r->helper);
}

static uint64_t reclock_waiting_ms(const struct reclock *r)
{
	return r->requests_n > 0 ? monotonic_ms() - r->request[0].sent_ms : 0;
}

/* Whether it is on its way */
static bool reclock_send(struct engine *e, enum ipc_type type, const struct writer *w)
{
	struct reclock *r = reclock_of(e);
	int rc;

	if (!r->helper.is_configured)
		return false;
	if (!channel_is_open(&r->helper.channel))
		return false; /* being started again: reclock_started() puts it right */
	rc = r->requests_n == RECLOCK_REQUESTS ? -EAGAIN : channel_send(&r->helper.channel, w);
	if (rc != 0) {
		reclock_kill(r, strerror(-rc));
		return false;
	}
	r->request[r->requests_n++] = (struct reclock_request){
		.type = type,
		.sent_ms = monotonic_ms(),
	};
	return true;
}

static bool reclock_ask(struct engine *e, enum ipc_type type)
{
	uint8_t buf[IPC_MAX];
	const struct writer w = ipc_begin(buf, type);

	return reclock_send(e, type, &w);
}

/* Removes the oldest request. False: there is none */
static bool request_end(struct reclock *r)
{
	if (r->requests_n == 0) {
		log_error("ignoring an unexpected answer from cotdb-reclock; report a bug "
			  "if this recurs");
		return false;
	}
	memmove(&r->request[0], &r->request[1], --r->requests_n * sizeof(r->request[0]));
	r->answered_ms = monotonic_ms();
	return true;
}

/* False: it is malformed */
static bool witness_answered(struct reclock *r, struct cursor *c)
{
	char error[256];
	struct core_witness_answer a = { .error = error };
	uint32_t result;

	if (cursor_u32(c, &result) || result > CORE_WITNESS_FAILED || cursor_u64(c, &a.number) ||
	    cursor_block(c, IPC_WITNESS_MAX, &a.table) || cursor_text(c, error, sizeof(error)))
		return false;
	a.result = (enum core_witness_result)result;
	if (request_end(r))
		core_witness_answered(r->helper.engine->core, &a);
	return true;
}

static void reclock_answered(struct reclock *r, enum core_reclock_result result,
			     struct core_reclock_id id, const char *text)
{
	struct engine *e = r->helper.engine;
	enum ipc_type type = r->request[0].type;
	bool is_test = r->request[0].is_test;

	if (!request_end(r))
		return;
	if (type == IPC_LOCK_TRY || type == IPC_LOCK_CHECK)
		r->is_holding = result == CORE_RECLOCK_HELD;
	else if (type == IPC_LOCK_RELEASE)
		r->is_holding = false;
	if (is_test) {
		r->test = (struct reclock_test){ .has_result = true,
						 .result = result,
						 .latency_us = r->last_latency_us };
		snprintf(r->test.text, sizeof(r->test.text), "%s", text);
	} else if (type != IPC_LOCK_RELEASE) {
		core_reclock_result(e->core, result, id, text);
	}
}

static void reclock_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	struct helper *h = ch->owner;
	struct reclock *r = reclock_of(h->engine);
	struct core_reclock_id id;
	uint32_t result;

	if (type == IPC_WITNESS_RESULT && witness_answered(r, c))
		return;
	if (type != IPC_LOCK_RESULT || cursor_u32(c, &result) || cursor_u64(c, &id.dev) ||
	    cursor_u64(c, &id.ino) || cursor_u64(c, &id.size) ||
	    cursor_u64(c, &r->last_latency_us) || cursor_text(c, h->text, sizeof(h->text)) ||
	    result > CORE_RECLOCK_DOWN) {
		log_error("ignoring an unknown or malformed message from cotdb-reclock; restart "
			  "cotdb on this node, and report a bug if this recurs | message_type=%d",
			  (int)type);
		return;
	}
	reclock_answered(r, (enum core_reclock_result)result, id, h->text);
}

static void reclock_ended(struct channel *ch)
{
	struct helper *h = ch->owner;
	struct reclock *r = reclock_of(h->engine);
	bool was_holding = r->is_holding;

	reclock_forget(r);
	if (was_holding)
		core_reclock_lost(h->engine->core,
				  "the process that held the recovery lock has exited");
	helper_ended(h);
}

/* A new one knows nothing of what its predecessor was asked, or of what was asked between the two
 */
static void reclock_started(struct helper *h)
{
	if (h->restarts > 0)
		core_reclock_lost(h->engine->core, "its helper was restarted");
}

static const struct channel_events reclock_events = {
	.packet = reclock_packet,
	.ended = reclock_ended,
};

void reclock_open(struct engine *e)
{
	struct helper *h = &reclock_of(e)->helper;

	*h = (struct helper){
		.engine = e,
		.program = "cotdb-reclock",
		.events = &reclock_events,
		.started = reclock_started,
		.queue_max = RECLOCK_REQUESTS,
		.is_configured = true,
	};
	helper_start(h);
}

void helpers_reclock_try(struct engine *e)
{
	reclock_ask(e, IPC_LOCK_TRY);
}

void helpers_reclock_probe(struct engine *e)
{
	reclock_ask(e, IPC_LOCK_PROBE);
}

void helpers_reclock_check(struct engine *e)
{
	reclock_ask(e, IPC_LOCK_CHECK);
}

void helpers_witness_read(struct engine *e, bool is_poll)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WITNESS_READ);

	writer_u8(&w, is_poll);
	reclock_send(e, IPC_WITNESS_READ, &w);
}

void helpers_witness_write(struct engine *e, uint64_t number, struct slice table)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WITNESS_WRITE);

	writer_u64(&w, number);
	writer_block(&w, table.p, table.len <= IPC_WITNESS_MAX ? table.len : IPC_WITNESS_MAX + 1);
	reclock_send(e, IPC_WITNESS_WRITE, &w);
}

static bool reclock_is_releasing(const struct reclock *r)
{
	for (size_t i = 0; i < r->requests_n; i++)
		if (r->request[i].type == IPC_LOCK_RELEASE)
			return r->is_holding;
	return false;
}

/* Its end frees the lock, if the kernel lets it end. One that works off old requests does not hang. */
void reclock_watch(struct engine *e)
{
	struct reclock *r = reclock_of(e);
	uint64_t limit_ms = e->options->number[OPTION_lock_timeout] / 2;

	if (reclock_is_releasing(r) && reclock_waiting_ms(r) >= limit_ms &&
	    monotonic_ms() - r->answered_ms >= limit_ms)
		reclock_kill(r, "it hangs, and another node needs the lock");
}

void helpers_reclock_release(struct engine *e)
{
	reclock_ask(e, IPC_LOCK_RELEASE);
	reclock_watch(e);
}

int helpers_reclock_test(struct engine *e)
{
	struct reclock *r = reclock_of(e);

	if (r->test.is_pending)
		return 0;
	if (!reclock_ask(e, IPC_LOCK_PROBE))
		return -ENOTCONN;
	r->request[r->requests_n - 1].is_test = true;
	r->test = (struct reclock_test){ .is_pending = true };
	return 0;
}

void helpers_reclock_status(const struct engine *e, struct helper_status *s)
{
	const struct reclock *r = &e->helpers->reclock;

	helper_status(&r->helper, s);
	s->is_connected = s->is_alive;
	s->last_latency_us = r->last_latency_us;
	s->waiting_ms = reclock_waiting_ms(r);
	s->test = r->test;
}
