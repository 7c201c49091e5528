/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_files.c: the file of a volatile database has been removed or replaced, as by a clean-up of /run.
 *
 * New clients cannot open it, so the engine has to start again with new files. But the supervisor cannot empty a file
 * that has no name, and old clients could go on using its records after other nodes have taken them over (I5). So they
 * are killed first. Samba's processes would exit anyway when they lose the daemon.
 */
#include "client_private.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include "daemon/engine/store/store.h"
#include "lib/monotonic.h"
#include "lib/proc.h"
#include "lib/reason.h"

/* A connection outlives its process if that has forked, and a newer process may have got the number */
static bool client_has_its_process(const struct client *cl)
{
	struct timespec boot;
	struct process p;

	return cl->pid > 0 && proc_stat(cl->pid, &p) && clock_gettime(CLOCK_BOOTTIME, &boot) == 0 &&
	       p.start / (uint64_t)sysconf(_SC_CLK_TCK) +
		       ms_since(monotonic_ms(), cl->since_ms) / 1000 <=
		   (uint64_t)boot.tv_sec + 1;
}

void clients_check_files(struct clients *s)
{
	const char *path = store_find_removed(s->engine);
	char text[sizeof(s->engine->stop_text)];

	if (path == NULL)
		return;
	for (size_t i = 0; i < s->slots; i++) {
		const struct client *cl = client_at(s, i);

		/* A child of smbd inherits its databases, and attaches none */
		if (cl != NULL && (cl->is_samba || cl->attached_n > 0) &&
		    client_has_its_process(cl))
			(void)kill(cl->pid, SIGKILL);
	}
	snprintf(text, sizeof(text),
		 "%.100s was removed or replaced; killing this node's clients, and starting with "
		 "new volatile databases",
		 path);
	engine_stop(s->engine, REASON_ENGINE_RESTARTING, text);
}
