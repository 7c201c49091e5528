/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * dns_name.c: has `cotdb-operate --dns` test the server's name in the domain's DNS. The first of the nodes that can use
 * the domain also has it renewed. The result is the same on all nodes, so it is no test by which addresses move.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "lib/status/field.h"

#define RENEWAL_EVERY_MS 3600000U
/* While something is wrong, the test is repeated after this time, or this multiple of its CPU time */
#define AGAIN_MS    10000U
#define AGAIN_TIMES 100U

static bool is_first_node(const struct watch *w)
{
	struct account_peers peers;
	bool is_first = true;

	account_peers_ask(w, &peers);
	FOR_EACH_IN (facts, peers.facts)
		if (field(facts, "dns_name") != NULL && field_number(facts, "pnn", 0) < w->pnn)
			is_first = false;
	json_object_put(peers.facts);
	return is_first;
}

/* The arguments are those of dns_name_serve() */
static int dns_name_run(void *arg)
{
	const struct watch *w = arg;
	const char *directory = getenv("COTDB_LIBEXECDIR");
	const char *duty = !is_first_node(w)	     ? "test"
			   : w->dns_name.is_renewing ? "renew"
						     : "restore";
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/cotdb-operate",
		       directory != NULL ? directory : PKGLIBEXECDIR);
	(void)execl(path, path, "--dns", duty, w->config_path, config_netbios_name(w),
		    smb_conf_text(&w->conf, 0, "realm", ""),
		    smb_conf_text(&w->conf, 0, "dns hostname", ""),
		    smb_conf_text(&w->conf, 0, "additional dns hostnames", ""), (char *)NULL);
	perror(path);
	return 1;
}

static void result_take(struct watch *w)
{
	struct dns_name_test *t = &w->dns_name;
	const uint64_t pause_ms = AGAIN_TIMES * t->task.job.cpu_ms;
	const char *state;

	task_take_json(w, &t->task, &t->result, PART_NOW);
	if (t->task.error[0] != '\0')
		return;
	state = field_text(t->result, "state", "");
	if (strcmp(state, "restored") == 0)
		log_warning(
		    "the cluster's name was missing from DNS, and is registered again | name=%s",
		    field_text(t->result, "name", "?"));
	if (field(t->result, "why") != NULL && strcmp(state, "unchecked") != 0) {
		t->task.due_ms = w->now_ms + (pause_ms > AGAIN_MS ? pause_ms : AGAIN_MS);
		return;
	}
	if (t->is_renewing)
		t->renewal_due_ms = w->now_ms + RENEWAL_EVERY_MS;
}

void dns_name_settle(struct watch *w)
{
	static const struct task_rules rules = { "the test of the name", 180000, 60000, 0 };
	const struct admission *domain = &w->domain.admission;
	struct dns_name_test *t = &w->dns_name;

	if (!kerberos_is_used(w) || admission_has_fault(domain) ||
	    domain->result.state == ADMISSION_UNTESTED) {
		job_drop(&t->task.job);
		json_object_put(t->result);
		*t = (struct dns_name_test){ .task.rules = NULL };
		return;
	}
	t->task.rules = &rules;
	if (task_has_ended(&t->task, w->now_ms))
		result_take(w);
	if (t->config_changed_ms != w->config.changed_ms && w->config.outdated_ms == 0) {
		task_request(&t->task, w->now_ms);
		t->config_changed_ms = w->config.changed_ms;
		t->renewal_due_ms = 0;
		t->is_renewing = false; /* a run that is under way does not count */
	}
	if (t->task.job.pid == 0)
		t->is_renewing = w->now_ms >= t->renewal_due_ms;
	if (w->is_active)
		task_start_if_due(&t->task, dns_name_run, w, w->now_ms);
}
