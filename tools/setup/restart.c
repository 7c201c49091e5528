/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restart.c: how new settings reach an smbd that is running: by a restart on all nodes, or by a reload */
#include "config.h"
#include "setup.h"

bool restart_is_needed(const struct setup *s)
{
	return !s->holds_smbd && !s->owned.smbd->is_stopped &&
	       (winbindd_needs_restart(s) || continuous_needs_restart(s));
}

void restart_plan(struct setup *s)
{
	s->restarts_smbd = restart_is_needed(s);
	if (!s->restarts_smbd)
		return;
	texts_add(&s->plan, "Pacemaker: restart smbd on all nodes, which disconnects all clients");
	if (cib_hands_off(s->cib, s->owned.smbd, NULL) != CIB_MANAGED)
		setup_lack(s, "Pacemaker would not restart smbd; end the maintenance first");
}

/* By itself, a client's smbd looks for changes only every three minutes (check_reload()). The message reaches all nodes
 * (messaging_send_all()). */
int smbd_reload(struct setup *s)
{
	if (s->holds_smbd || s->restarts_smbd || s->continuous.n == 0)
		return 0;
	return command_change(s, WORDS("smbcontrol", "all", "reload-config"), NULL);
}
