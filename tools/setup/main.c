/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-setup, the program behind `cotdb setup`; setup.h has its steps. It is a program of its own for the same
 * reason as cotdb-check (check/main.c).
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <sys/stat.h>
#include "takeover.h"

#define TIMEOUT_MS 300000U

static void setup_look(struct setup *s)
{
	if (s->is_takeover && s->stage != SETUP_DONE)
		takeover_look(s);
	storage_look(s);
	cluster_look(s);
	network_look(s);
	local_look(s);
	domain_look(s);
	/* What follows builds on the above */
	if (s->is_local || s->lacks.n > 0)
		return;
	if (s->stage == SETUP_NEW)
		peers_look(s);
	pacemaker_look(s);
	registry_look(s);
}

/* The steps that need cotdb, and that smbd must not start without */
static int samba_configure(struct setup *s)
{
	int code;

	if ((code = wait_for_cotdb(s)) != 0)
		return code;
	report_step(s, "cotdb is active");
	takeover_users_look(s);
	registry_live_look(s);
	if (s->lacks.n > 0)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "%s. Samba's databases are unchanged, and smbd stays stopped",
				 s->lacks.text[0]);
	if ((code = registry_write_global(s)) != 0 || (code = registry_write_shares(s)) != 0 ||
	    (code = takeover_prove_live(s)) != 0 || (code = takeover_users(s)) != 0 ||
	    (code = domain_join(s)) != 0)
		return code;
	return pacemaker_release(s);
}

static int setup_apply(struct setup *s)
{
	int code = local_prepare(s);

	if (code != 0 || s->is_local)
		return code != 0 ? code : peers_notify(s);
	if ((code = peers_change(s)) != 0 || (code = storage_make_directories(s)) != 0)
		return code;
	if (s->stage == SETUP_NEW && (code = pacemaker_configure(s)) != 0)
		return code;
	code = s->stage == SETUP_DONE ? registry_write_shares(s) : samba_configure(s);
	return code != 0 ? code : wait_for_service(s);
}

/* This node is the last, because its smb.conf tells the next run that there is something to undo */
static int undo_apply(struct setup *s)
{
	int code = s->is_local ? 0 : undo_resources(s);

	if (code != 0 || (code = peers_change(s)) != 0 || (code = peers_notify(s)) != 0)
		return code;
	return local_restore(s);
}

static int setup_run(struct setup *s)
{
	int code;

	if ((code = request_read(s)) != 0 || (code = cluster_read(s)) != 0)
		return code;
	(s->is_undo ? undo_look : setup_look)(s);
	if (s->lacks.n > 0 || (s->by_hand.n > 0 && !s->is_dry && !s->is_undo))
		return report_lacks(s);
	if (s->is_dry)
		return report_dry_run(s);
	if ((code = report_confirm(s)) != 0 ||
	    (code = (s->is_undo ? undo_apply : setup_apply)(s)) != 0)
		return code;
	return report_end(s);
}

static void setup_free(struct setup *s)
{
	struct texts *lists[] = { &s->voters,  &s->servers, &s->services, &s->peers,
				  &s->by_hand, &s->lacks,   &s->plan,	  &s->notes };

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		texts_free(lists[i]);
	for (size_t i = 0; i < s->n_shares; i++) {
		free(s->share[i].name);
		free(s->share[i].path);
	}
	smb_conf_free(&s->old);
	mounts_free(&s->mounts);
	cib_free(s->cib);
	free(s->node);
	free(s->workgroup);
}

int main(int argc, char **argv)
{
	struct tool t;
	struct setup s = { .t = &t };
	int code = tool_start(&t, "setup", argc, argv);

	if (code == TOOL_CONTINUE) {
		(void)umask(
		    022); /* all users have to read smb.conf, and reach a share's directory */
		tool_default_timeout(&t, TIMEOUT_MS);
		code = setup_run(&s);
	}
	setup_free(&s);
	tool_end(&t);
	return code;
}
