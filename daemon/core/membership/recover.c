/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * recover.c: a new generation because somebody asks for one (`ctdb recover`). All members begin the view again by
 * RESTART, which every release knows, so it works like a join without a new node.
 *
 * Between the end of one recovery and the next that was asked for there is a pause, so that no flood of requests keeps
 * the cluster busy. Requests during the pause are merged, and any new view satisfies them.
 */
#include "membership.h"

void recover_gather(struct core *c)
{
	c->view->is_recover_asked = false;
}

void recover_swept(struct core *c)
{
	c->view->recover_ms = core_now(c) + c->config.recover_pause_ms;
}

uint64_t recover_deadline(const struct core *c)
{
	return c->view->is_recover_asked && !c->is_recovering && !c->is_frozen ? c->view->recover_ms
									       : UINT64_MAX;
}

void recover_tick(struct core *c)
{
	if (core_now(c) < recover_deadline(c))
		return;
	core_log(c, CORE_LOG_NOTICE, "starting a recovery on request | generation=%u",
		 c->membership->generation);
	recover_gather(c);
	recover_swept(c); /* until RESTART is delivered */
	mcast_send_restart(c);
}

bool core_recover(struct core *c)
{
	if (c->is_retired || c->view->fsm.state != CORE_VIEW_ACTIVE || c->view->is_recover_asked)
		return false;
	c->view->is_recover_asked = true;
	recover_tick(c);
	core_run(c);
	return true;
}
