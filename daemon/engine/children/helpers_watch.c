/* SPDX-License-Identifier: GPL-3.0-or-later */
/* helpers_watch.c: the channel to cotdb-watch, which tests what this node serves. The engine never waits for it. */
#include "helpers_private.h"

#include <string.h>
#include "daemon/common/log.h"
#include "daemon/engine/addresses/addresses.h"

#define SILENT_TIMES 3 /* times hang_timeout, and cotdb-watch is killed */
#define STALL_MS     1000U

/* A number that changes with the content of that database */
static uint64_t database_version(const struct engine *e, const char *name)
{
	struct core_db_info db;

	for (size_t i = 0; core_db_info(e->core, i, &db) == 0; i++)
		if (strcmp(db.name, name) == 0)
			return db.content.seq + ((uint64_t)db.content.generation << 32) +
			       db.content.tag;
	return 0;
}

/* Whether the cluster may be why smbd does not answer */
static bool is_stalled(const struct engine *e, const struct core_status *status)
{
	struct core_waiting calls;

	core_waiting(e->core, &calls);
	return !status->is_active || status->is_frozen || status->is_recovering ||
	       ms_since(monotonic_ms(), calls.oldest_ms) >= STALL_MS;
}

/* Each message carries the full state, so dropping one is harmless */
static void state_send(struct helper *h)
{
	const struct engine *e = h->engine;
	const struct watcher *watch = &e->helpers->watch;
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WATCH_STATE);
	struct core_status status;

	core_status(e->core, &status);
	writer_u32(&w, e->pnn);
	writer_u8(&w, status.is_active);
	writer_u8(&w, watch->smbd);
	writer_text(&w, watch->config_path);
	writer_u64(&w, watch->cib_version);
	writer_u64(&w, database_version(e, "registry.tdb"));
	writer_u64(&w, database_version(e, "secrets.tdb") + database_version(e, "passdb.tdb") +
			   database_version(e, "group_mapping.tdb") +
			   database_version(e, "share_info.tdb"));
	addresses_write_mounts(e, &w);
	writer_u64(&w, database_version(e, "secrets.tdb"));
	writer_u8(&w, is_stalled(e, &status));
	(void)channel_send(&h->channel, &w);
}

int watch_smbd_packet(struct engine *e, struct cursor *c)
{
	struct watcher *watch = &e->helpers->watch;
	uint8_t is_active_passive;
	uint32_t nodeid;

	if (cursor_u8(c, &watch->smbd) ||
	    cursor_text(c, watch->config_path, sizeof(watch->config_path)) ||
	    cursor_u8(c, &is_active_passive))
		return 1;
	e->is_active_passive = is_active_passive != 0;
	memset(e->runs_smbd, 0, sizeof(e->runs_smbd));
	while (c->left > 0 && cursor_u32(c, &nodeid) == 0)
		if (nodeid > 0 && nodeid <= CORE_MAX_NODES)
			e->runs_smbd[nodeid - 1] = true;
	watch->cib_version++;
	state_send(&watch->helper);
	return 0;
}

static void watch_ended(struct channel *ch)
{
	serving_facts_free(&ch->engine->facts);
	helper_ended(ch->owner);
}

static void watch_restart(struct channel *ch)
{
	channel_close(ch);
	watch_ended(ch);
}

static void watch_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	int rc = type == IPC_WATCH_FACTS ? serving_facts_take(&ch->engine->facts, c, monotonic_ms())
		 : type == IPC_WATCH_TESTS ? addresses_tested(ch->engine, c)
					   : 0;

	if (rc == 0)
		return;
	log_error("cannot use a report of cotdb-watch; restarting it | error=%s", strerror(-rc));
	watch_restart(ch);
}

void watch_second(struct engine *e)
{
	struct helper *h = &e->helpers->watch.helper;
	uint64_t limit_ms = e->options->number[OPTION_hang_timeout];
	uint64_t silent_ms = ms_since(
	    monotonic_ms(), e->facts.reported_ms != 0 ? e->facts.reported_ms : h->started_ms);

	channel_watch(&h->channel, limit_ms);
	if (!channel_is_open(&h->channel))
		return;
	if (silent_ms < SILENT_TIMES * limit_ms) {
		state_send(h);
		return;
	}
	log_warning("cotdb-watch does not report; restarting it | silent_ms=%llu",
		    (unsigned long long)silent_ms);
	watch_restart(&h->channel);
}

void watch_open(struct engine *e)
{
	static const struct channel_events events = { .packet = watch_packet,
						      .ended = watch_ended,
						      .is_background = true };

	e->helpers->watch.helper = (struct helper){
		.engine = e,
		.program = "cotdb-watch",
		.events = &events,
		.started = state_send,
		.queue_max = 1,
		.is_configured = true,
	};
	helper_start(&e->helpers->watch.helper);
}

void helpers_watch_status(const struct engine *e, struct helper_status *s)
{
	helper_status(&e->helpers->watch.helper, s);
}
