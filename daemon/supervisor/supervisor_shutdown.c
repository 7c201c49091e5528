/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_shutdown.c: corosync announces its shutdown. In maintenance-mode Pacemaker ends without stopping the
 * daemon, and once corosync is gone too, no other node can learn that the databases here are retired.
 *
 * corosync asks all clients that track cfg, and waits for their answers for cfg.shutdown_timeout (exec/cfg.c, 3.1.7 to
 * 3.1.9). There are two kinds of question:
 *
 *   corosync-cfgtool -H --force   as corosync.service stops it. corosync ends whatever the answers are. The daemon
 *                                 stops within that time, and answers when it has left its group.
 *   corosync-cfgtool -H           corosync ends only if all agree, and tells no client the outcome. pacemakerd always
 *                                 refuses (its cfg_shutdown_callback()), so a stop might be for nothing.
 *                                 The daemon refuses, too.
 *
 * A corosync that ends by a signal asks nobody (sig_exit_handler() in exec/main.c).
 */
#include <stdio.h>
#include "supervisor.h"
#include "daemon/common/log.h"

#define SHUTDOWN_TIMEOUT_MS 5000U /* corosync's default */

/* libcfg gives its callback no context */
static bool is_asked, is_forced;

static void shutdown_asked(corosync_cfg_handle_t handle, corosync_cfg_shutdown_flags_t flags)
{
	(void)handle;
	is_asked = true;
	is_forced |= flags != COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST;
}

static uint32_t shutdown_timeout_ms(void)
{
	uint32_t ms = SHUTDOWN_TIMEOUT_MS;
	cmap_handle_t map;

	if (cmap_initialize(&map) != CS_OK)
		return ms;
	(void)cmap_get_uint32(map, "cfg.shutdown_timeout", &ms);
	cmap_finalize(map);
	return ms;
}

static void shutdown_begin(struct supervisor *s)
{
	uint32_t timeout_ms = shutdown_timeout_ms();
	uint32_t within_ms = timeout_ms - timeout_ms / 10; /* the rest is for leaving the group */

	log_notice("corosync is shutting down: stopping cotdb first | within_ms=%u", within_ms);
	s->shutdown.deadline_ms = monotonic_ms() + within_ms;
	supervise_stop_within(s->machine, within_ms);
}

static void shutdown_refuse(struct supervisor *s)
{
	log_warning("refused a shutdown of corosync while cotdb is running; stop cotdb first, or "
		    "use `corosync-cfgtool -H --force`");
	(void)corosync_cfg_replyto_shutdown(s->shutdown.handle, COROSYNC_CFG_SHUTDOWN_FLAG_NO);
}

static int32_t shutdown_dispatch(int32_t fd, int32_t revents, void *data)
{
	struct supervisor *s = data;

	(void)fd;
	is_asked = false;
	if ((revents & POLLIN) == 0 ||
	    corosync_cfg_dispatch(s->shutdown.handle, CS_DISPATCH_ALL) != CS_OK)
		return -1; /* corosync is gone, which the group notices, too */
	if (is_asked && !is_forced)
		shutdown_refuse(s);
	else if (is_asked && s->shutdown.deadline_ms == 0)
		shutdown_begin(s);
	supervisor_after_event(s);
	return 0;
}

int shutdown_track(struct supervisor *s, uint64_t begin_ms, struct start_error *e)
{
	const corosync_cfg_callbacks_t callbacks = { shutdown_asked };
	struct supervisor_shutdown *d = &s->shutdown;
	cs_error_t err;

	do
		err = corosync_cfg_initialize(&d->handle, &callbacks);
	while (group_pause_for_retry(begin_ms, err));
	if (err == CS_OK) {
		do
			err = corosync_cfg_trackstart(d->handle, 0);
		while (group_pause_for_retry(begin_ms, err));
	}
	if (err == CS_OK)
		err = corosync_cfg_fd_get(d->handle, &d->fd);
	if (err == CS_OK)
		return REASON_NONE;
	snprintf(e->text, sizeof(e->text), "cannot register for its shutdown notifications: %s",
		 cs_strerror(err));
	return e->why = REASON_NO_COROSYNC;
}

int shutdown_watch(struct supervisor *s)
{
	return loop_add(s->loop, s->shutdown.fd, POLLIN, s, shutdown_dispatch);
}

/* A client that disconnects has agreed (remove_ci_from_shutdown() in exec/cfg.c) */
void shutdown_allow(struct supervisor *s)
{
	(void)corosync_cfg_finalize(s->shutdown.handle);
}
