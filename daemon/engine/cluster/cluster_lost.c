/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cluster_lost.c: handles the errors of corosync's calls */
#include "cluster_private.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>

int cluster_errno(cs_error_t err)
{
	switch (err) {
	case CS_OK:
		return 0;
	case CS_ERR_TRY_AGAIN:
		return -EAGAIN;
	case CS_ERR_NO_MEMORY:
		return -ENOMEM;
	case CS_ERR_ACCESS:
	case CS_ERR_SECURITY:
		return -EACCES;
	case CS_ERR_NOT_EXIST:
		return -ENOENT;
	default:
		return -EIO;
	}
}

void cluster_lost(struct cluster *c, const char *what, cs_error_t err)
{
	char text[128];

	snprintf(text, sizeof(text), "corosync does not answer (%s: %s)", what, cs_strerror(err));
	engine_stop(c->engine, REASON_NO_COROSYNC, text);
}

bool cluster_dispatch(struct cluster *c, const char *what, int32_t revents,
		      cs_error_t (*step)(struct cluster *c))
{
	cs_error_t err;

	if (c->engine->is_stopping)
		return false;
	err = (revents & (POLLHUP | POLLERR)) ? CS_ERR_LIBRARY : step(c);
	if (err != CS_OK && err != CS_ERR_TRY_AGAIN) {
		cluster_lost(c, what, err);
		return false;
	}
	return true;
}
