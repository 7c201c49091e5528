/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-setup, the program behind `cotdb setup`; setup.h has its steps. It is a program of its own for the same
 * reason as cotdb-check (check/main.c).
 */
#include "config.h"
#include "setup.h"

#include <libxml/tree.h>
#include <stdlib.h>
#include <sys/stat.h>
#include "takeover.h"

#define TIMEOUT_MS 300000U

/* cotdb has to be active for this */
static bool takeover_is_of_this_node(struct setup *s)
{
	char *old = sid_of(local_old_conf()), *now = sid_of(local_cluster_conf());
	const bool is_equal = is_same(old, now);

	if (!is_equal)
		setup_refuse(s, "the cluster is set up already, and has not taken over %s",
			     s->node);
	free(old);
	free(now);
	return is_equal;
}

/* On a finished cluster, --take-over only brings back what is missing, and only from the server that the cluster was */
static void takeover_again(struct setup *s)
{
	const size_t n_refusals = s->refusals.n, n_plan = s->plan.n;

	if (!s->is_cotdb_active || takeover_is_of_this_node(s))
		takeover_read(s);
	if (s->refusals.n > n_refusals)
		setup_refuse(s, "to check and repair the cluster as it is, leave out --take-over");
	while (s->plan.n > n_plan)
		free(s->plan.text[--s->plan.n]);
}

/* Takes a step of the plan as if nothing had been refused before it, so that one run names all obstacles. Returns whether
 * the step has refused nothing. */
static bool step_take(struct setup *s, void (*step)(struct setup *s))
{
	struct texts earlier = s->refusals;
	bool has_passed;

	s->refusals = (struct texts){ .n = 0 };
	step(s);
	has_passed = s->refusals.n == 0;
	for (size_t i = 0; i < s->refusals.n; i++)
		texts_add(&earlier, "%s", s->refusals.text[i]);
	texts_free(&s->refusals);
	s->refusals = earlier;
	return has_passed;
}

/* All that a plan for Pacemaker builds on */
static void ground_check(struct setup *s)
{
	storage_check(s);
	cluster_check(s);
	network_check(s);
}

static void setup_plan(struct setup *s)
{
	bool has_ground;

	s->holds_smbd = s->owned.smbd == NULL || pacemaker_holds_smbd(s->cib);
	s->may_change_ids = !pacemaker_runs_smbd(s->cib);
	storage_read(s);
	if (s->is_cotdb_active && s->stage == SETUP_DONE)
		registry_read(s);
	has_ground = s->refusals.n == 0;
	if (s->is_takeover)
		(s->stage == SETUP_DONE ? takeover_again : takeover_read)(s);
	has_ground &= step_take(s, ground_check) && (s->n_shares > 0 || s->stage != SETUP_NEW);
	crypto_check(s);
	caches_check(s);
	takeover_machine_plan(s);
	local_plan(s);
	if (s->may_be_old_server && s->stage != SETUP_DONE)
		old_server_running_check(s);
	if (!s->is_local)
		unfinished_find(s);
	domain_plan(s);
	if (!s->is_local) {
		peers_check(s);
		if (has_ground)
			(void)step_take(s, pacemaker_plan);
		continuous_read(s);
		/* A restart spares the closing of shares. restart_plan() adds winbindd's reasons. */
		s->restarts_smbd = restart_is_needed(s);
		if (s->stage == SETUP_DONE
			? s->refusals.n == 0
			: s->n_shares > 0 && (has_ground || s->stage == SETUP_NEW))
			(void)step_take(s, registry_plan);
	}
	if (!s->is_local && s->refusals.n == 0) {
		winbindd_compare(s);
		restart_plan(s);
		dns_compare(s);
	}
	if (s->refusals.n == 0)
		failures_find(s);
	accounts_check(s);
}

/* The registry may have changed since the plan, or could not be read then */
static int samba_check(struct setup *s)
{
	struct cib *cib;
	int code = pacemaker_fetch(s, &cib);
	char *all;

	if (code != 0)
		return code;
	s->may_change_ids = !pacemaker_runs_smbd(cib);
	cib_free(cib);
	registry_read(s);
	s->takeover.has_served =
	    s->stage == SETUP_DONE ||
	    (!undo_server_is_newer(s) && registry_setting(s, SMB_SID_SETTING, NULL) != NULL);
	if (s->refusals.n == 0 && s->is_takeover && s->takeover.has_served)
		(void)takeover_is_of_this_node(s);
	else if (s->refusals.n == 0 && s->is_takeover)
		takeover_databases_check(s);
	if (s->refusals.n == 0 && !s->restarts_smbd && restart_is_needed(s))
		setup_refuse(s,
			     "smbd needs a restart, which the plan lacks; run this command again");
	if (s->refusals.n == 0)
		domain_live_check(s);
	if (s->refusals.n == 0)
		registry_live_check(s);
	if (s->refusals.n == 0)
		return 0;
	all = texts_join(&s->refusals, ". Also, ");
	code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s. Samba's databases are unchanged%s", all,
			 s->holds_smbd ? ", and smbd stays stopped" : "");
	free(all);
	return code;
}

/* The steps that need cotdb. An old server's share permissions come before its shares, which must never be served
 * without them. */
static int samba_configure(struct setup *s)
{
	const bool is_new = s->stage != SETUP_DONE;
	int code = wait_for_cotdb(s);

	if (code == 0 && !s->is_cotdb_active)
		report_step(s, "cotdb is active");
	if (code != 0 || (code = samba_check(s)) != 0 ||
	    (code = registry_write_global(s, GLOBAL_SERVER)) != 0 ||
	    (s->is_takeover && !s->takeover.has_served &&
	     (code = takeover_databases_copy(s)) != 0) ||
	    (!s->is_takeover && is_new && (code = takeover_databases_forget(s)) != 0) ||
	    (code = domain_join(s)) != 0 ||
	    ((s->restarts_smbd || pacemaker_holds_smbd(s->cib)) &&
	     (code = pacemaker_hold(s)) != 0) ||
	    (code = registry_write_global(s, GLOBAL_AT_START)) != 0 ||
	    (code = registry_write_shares(s)) != 0 ||
	    (is_new &&
	     ((code = takeover_prove_live(s)) != 0 || (code = accounts_check_live(s)) != 0)) ||
	    (code = sid_record(s)) != 0 || (code = winbindd_set(s)) != 0 ||
	    (code = smbd_reload(s)) != 0)
		return code;
	return (code = pacemaker_release(s)) != 0 ? code : undo_server_forget(s);
}

static void setup_free(struct setup *s)
{
	struct texts *lists[] = { &s->voters,	&s->servers,	    &s->services,   &s->peers,
				  &s->by_hand,	&s->undo.to_delete, &s->refusals,   &s->plan,
				  &s->kept,	&s->notes,	    &s->continuous, &s->reached,
				  &s->smb_only, &s->mixed };

	for (size_t i = 0; i < COUNT(lists); i++)
		texts_free(lists[i]);
	for (size_t i = 0; i < s->n_shares; i++) {
		free(s->share[i].name);
		free(s->share[i].path);
	}
	old_server_free(&s->old);
	takeover_free(&s->takeover);
	json_object_put(s->kept_seen);
	registry_free(&s->registry);
	mounts_free(&s->mounts);
	layout_free(&s->wanted);
	domain_dns_end(&s->dns);
	owned_free(&s->owned);
	xmlFreeDoc(s->after);
	cluster_state_end(&s->operation.state);
	cib_free(s->cib);
	free(s->node);
	free(s->workgroup);
	free(s->password);
	free(s->authentication_copy);
	free(s->dns_realm);
	free(s->dns_hostname);
}

/* Compares the cluster with what was wanted once more, as the next run would */
static int result_check(struct setup *s)
{
	struct setup *again = allocated(calloc(1, sizeof(*again)));
	int code;

	again->t = s->t;
	if ((code = request_read(again)) == 0 && (code = cluster_read(again)) == 0) {
		again->workgroup = s->workgroup != NULL ? text_copy(s->workgroup) : NULL;
		registry_read(again);
		storage_read(again);
		ground_check(again);
		local_plan(again);
		if (again->refusals.n == 0) {
			pacemaker_compare(again);
			continuous_read(again);
			registry_plan(again);
			winbindd_compare(again);
			restart_plan(again);
		}
	}
	if (code == 0 && again->refusals.n + again->plan.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED,
				 "the result is not what was wanted (%s); run this command again",
				 again->refusals.n > 0 ? again->refusals.text[0]
						       : again->plan.text[0]);
	setup_free(again);
	free(again);
	return code;
}

static int cluster_apply(struct setup *s)
{
	int code;

	if (s->plan.n == 0)
		return wait_for_service(s);
	if ((code = pacemaker_check_unchanged(s)) != 0 || (code = unfinished_begin(s)) != 0 ||
	    (code = local_prepare(s)) != 0 || (code = peers_change(s)) != 0 ||
	    (code = storage_make_directories(s)) != 0 || (code = takeover_map_copy(s)) != 0 ||
	    (code = pacemaker_configure(s)) != 0 || (code = network_prove(s)) != 0 ||
	    (s->stage != SETUP_NEW && !s->is_cotdb_active && (code = failures_clear(s)) != 0) ||
	    (code = samba_configure(s)) != 0 || (code = failures_clear(s)) != 0 ||
	    (code = wait_for_service(s)) != 0 || (code = result_check(s)) != 0)
		return code;
	dns_update(s);
	return unfinished_end(s);
}

static int local_apply(struct setup *s)
{
	int code = local_prepare(s);

	if (code != 0 || (code = peers_notify(s)) != 0)
		return code;
	return failures_clear(s);
}

/* This node is the last, because its smb.conf tells the next run that there is something to undo */
static int undo_apply(struct setup *s)
{
	int code;

	if ((!s->is_local &&
	     ((code = undo_server_begin(s)) != 0 || (code = undo_resources(s)) != 0 ||
	      (code = unfinished_end(s)) != 0)) ||
	    (code = peers_change(s)) != 0 || (code = peers_notify(s)) != 0)
		return code;
	return undo_server_end(s);
}

/* In a cluster that serves, a node that is not prepared need not hold up the others, unless all of them have to restart */
static bool needs_all_nodes(const struct setup *s)
{
	return !s->is_dry && !s->is_undo &&
	       (s->stage == SETUP_NEW || domain_is_joined_later(s) || continuous_needs_restart(s) ||
		kinds_need_restart(s));
}

/* The other command has asked the scheduler about the cluster as it is, and may have a node stopped */
static void hold_respect(struct setup *s)
{
	struct verdict v;

	if (!s->is_local && s->plan.n > 0 && !hold_is_free(s->cib, NULL, &v))
		texts_add(s->is_dry ? &s->notes : &s->refusals, "%s", v.why);
}

static int setup_run(struct setup *s)
{
	int code;

	if ((code = request_read(s)) != 0 || (code = cluster_read(s)) != 0 ||
	    (code = request_check(s)) != 0)
		return code;
	(s->is_undo ? undo_plan : setup_plan)(s);
	if (s->realm != NULL && s->old.conf.n_sections > 0 && !s->takeover.is_member)
		return tool_fail(
		    s->t, TOOL_EXIT_USAGE,
		    "--join cannot be used with --take-over of a server that is no domain "
		    "member; take it over first, and then run cotdb setup --join");
	hold_respect(s);
	if (s->refusals.n > 0 || (s->by_hand.n > 0 && needs_all_nodes(s)))
		return report_refusals(s, "nothing was changed");
	if (s->is_dry) {
		continuous_notes_add(s);
		return report_dry_run(s);
	}
	if ((code = report_confirm(s)) != 0 || (code = (s->is_undo    ? undo_apply
							: s->is_local ? local_apply
								      : cluster_apply)(s)) != 0)
		return code;
	continuous_notes_add(s);
	return report_end(s);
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
		command_timeouts_set(&t);
		code = setup_run(&s);
	}
	setup_free(&s);
	tool_end(&t);
	return code;
}
