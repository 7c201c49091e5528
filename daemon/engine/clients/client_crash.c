/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_crash.c: crashes of smbd's processes, as its main process or its keeper reports them (lib/smbd/crash.h).
 *
 * The journal is their only record. An event's key is the pid of the main process, so a new smbd begins without recent
 * crashes.
 */
#include "client_private.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include "daemon/common/journal.h"
#include "daemon/common/log.h"

#define RECENT_US (UINT64_C(3600) * 1000000)
#define LISTED                                                                                     \
	10U /* recent crashes; more are only counted, or they would push out all other events */

/* Returns how many recent crashes the journal lists. *all includes those that it has only counted. */
static size_t recent_find(uint32_t main_pid, uint64_t *all)
{
	const uint64_t now_us = journal_now_us();
	const struct journal_entry *entry;
	size_t listed = 0;

	*all = 0;
	for (size_t i = 0; (entry = journal_at(i)) != NULL; i++)
		if (entry->kind == EVENT_SMBD_CRASHED && entry->key == main_pid &&
		    entry->at_us + RECENT_US > now_us && listed++ == 0)
			*all = journal_count(EVENT_SMBD_CRASHED) - entry->count + 1;
	return listed;
}

uint64_t client_crashes_recent(pid_t main_pid)
{
	uint64_t all;

	(void)recent_find((uint32_t)main_pid, &all);
	return all;
}

void client_crash_take(struct client *cl, struct slice data)
{
	const struct engine *e = cl->owner->engine;
	struct cursor c = cursor_of(data.p, data.len);
	uint32_t pid, status, main_pid;
	uint64_t all;
	char how[96];

	if (cursor_u32(&c, &pid) || cursor_u32(&c, &status) || cursor_u32(&c, &main_pid))
		return;
	/* The children of an smbd that has lost its engine, or is losing it, exit with an error */
	if (e->is_leaving || (pid != main_pid && !client_is_samba(cl)))
		return;
	if (WIFSIGNALED(status))
		snprintf(how, sizeof(how), "signal %u, %s", WTERMSIG(status),
			 strsignal((int)WTERMSIG(status)));
	else
		snprintf(how, sizeof(how), "exit code %u", WEXITSTATUS(status));
	log_warning("a process of smbd has crashed; see Samba's log | pid=%u how=\"%s\"", pid, how);
	if (pid != main_pid && recent_find(main_pid, &all) >= LISTED)
		journal_add_unlisted(EVENT_SMBD_CRASHED);
	else
		journal_add(&(struct event){ .kind = EVENT_SMBD_CRASHED,
					     .node = e->node_name,
					     .key = main_pid },
			    "smbd's %sprocess %u crashed on %s (%s)",
			    pid == main_pid ? "main " : "", pid, e->node_name, how);
}
