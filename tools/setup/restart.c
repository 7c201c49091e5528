/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restart.c: how new settings reach an smbd that is running: by a restart on all nodes, or by a reload */
#include "config.h"
#include "setup.h"

#include "tools/picture/picture.h"

/* The restart would put a waiting update of Samba into effect, without the precautions of rolling-restart */
static void updates_refuse(struct setup *s)
{
	struct picture picture;

	picture_take(&picture, s->t, NULL);
	FOR_EACH_NODE (n, &picture)
		if (field_bool(n->serving, "samba.is_replaced", false))
			setup_refuse(s,
				     "%s has an update of Samba that is not in effect; run cotdb "
				     "rolling-restart first",
				     n->name);
	picture_end(&picture);
}

bool restart_is_needed(const struct setup *s)
{
	return !s->holds_smbd && !s->owned.smbd->is_stopped &&
	       (winbindd_needs_restart(s) || continuous_needs_restart(s) || kinds_need_restart(s));
}

void restart_plan(struct setup *s)
{
	s->restarts_smbd = restart_is_needed(s);
	if (!s->restarts_smbd)
		return;
	texts_add(&s->plan, "Pacemaker: restart smbd on all nodes, which disconnects all clients");
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (cib_is_nfs(p) && node_running(s->cib, p) != NULL)
			texts_add_once(&s->plan, NFS_PAUSE);
	if (cib_hands_off(s->cib, s->owned.smbd, NULL) != CIB_MANAGED)
		setup_refuse(s, "Pacemaker would not restart smbd; end the maintenance first");
	updates_refuse(s);
}

/* By itself, a client's smbd looks for changes only every three minutes (check_reload()), and takes multichannel
 * from the main process, which never does (smbXsrv_client_create()). The message reaches all nodes
 * (messaging_send_all()). */
int smbd_reload(struct setup *s)
{
	if (s->holds_smbd || s->restarts_smbd ||
	    (s->continuous.n == 0 && !s->turns_off_multichannel && !s->changes_shares &&
	     !unfinished_is_continued(s)))
		return 0;
	return command_change(s, WORDS("smbcontrol", "all", "reload-config"), NULL);
}
