/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_resource.c: the rules about the resource that runs the daemon: its clone, its operations
 * and their times, its parameters. What cannot be decided without the time or a node is not guessed:
 * a finding says which set of values it depends on.
 */
#include "config.h"
#include "cib_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "fix_layout.h"
#include "lib/cib/cib_passive.h"
#include "lib/reclock_spec.h"
#include "tools/common/fix_text.h"
#include "tools/layout/layout.h"

#define START_MARGIN_MS 10000U /* processes, corosync, TDB files; the agent's own 3 s */
#define STOP_MARGIN_MS	5000U
#define LEFT_WAIT_MS	35000U /* a stopping supervisor's wait for corosync: GROUP_SYNC_MS */

bool check_is_known(const struct check *c, const char *id, const char *name, struct cib_value v)
{
	if (v.open_set != NULL)
		cib_findings_add(c->f, CIB_RULE_OPEN_SETTING, 0,
				 "%s of %s, in the attribute set %s", name, shown(id), v.open_set);
	return v.open_set == NULL;
}

/* ---- the clone ---- */

static const char *clone_value(const struct check *c, const struct cib_primitive *p,
			       const char *name)
{
	struct cib_value v = cib_clone_meta(c->cib, p, name);

	return check_is_known(c, p->clone_id, name, v) ? v.text : NULL;
}

void check_interleave(const struct check *c, const struct cib_primitive *p)
{
	struct cib_value v = cib_clone_meta(c->cib, p, "interleave");

	if (!check_is_known(c, p->clone_id, "interleave", v) || cib_is_true(v.text, false))
		return;
	cib_findings_add(c->f, CIB_RULE_NOT_INTERLEAVED, 0, "%s", p->clone_id);
	cib_findings_cure(c->f, FIX_SET_META("interleave", "true") "%s",
			  cib_word(p->clone_id).text);
}

static void check_instances(const struct check *c, const struct cib_primitive *p)
{
	const char *node_max = clone_value(c, p, "clone-node-max");

	if (cib_is_true(clone_value(c, p, "globally-unique"), false))
		cib_findings_add(c->f, CIB_RULE_GLOBALLY_UNIQUE, 0, "%s", p->clone_id);
	if (node_max != NULL && cib_score(node_max) != 1)
		cib_findings_add(c->f, CIB_RULE_CLONE_NODE_MAX, 0, "%s has clone-node-max=%s",
				 p->clone_id, node_max);
}

static void check_clone(const struct check *c, const struct cib_primitive *p)
{
	if (p->is_in_bundle) {
		cib_findings_add(c->f, CIB_RULE_IN_BUNDLE, 0, "%s", shown(p->id));
		return;
	}
	if (p->clone_id == NULL) {
		const char *whole = p->group_id != NULL ? p->group_id : p->id;

		cib_findings_add(c->f, CIB_RULE_NOT_CLONED, 0, "%s", shown(whole));
		fix_add_clone(c->f, whole);
		return;
	}
	check_instances(c, p);
	if (p->is_in_master || cib_is_true(clone_value(c, p, "promotable"), false))
		cib_findings_add(c->f, CIB_RULE_PROMOTABLE, 0, "%s", p->clone_id);
	if (cib_is_true(clone_value(c, p, "notify"), false))
		cib_findings_add(c->f, CIB_RULE_NOTIFY, 0, "%s", p->clone_id);
}

/* ---- operations ---- */

/* The operation that Pacemaker uses for this action. Start and stop have the interval 0. */
static const struct cib_op *op_of(const struct cib_primitive *p, const char *name)
{
	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *op = &p->ops[i];

		if (op->is_enabled && op->name != NULL && strcmp(op->name, name) == 0 &&
		    cib_time_ms(op->interval, 0) == 0)
			return op;
	}
	return NULL;
}

bool check_is_monitor(const struct cib_op *op)
{
	return op->name != NULL && strcmp(op->name, "monitor") == 0 && op->is_enabled &&
	       cib_time_ms(op->interval, 0) != 0 &&
	       (op->role == NULL || strcasecmp(op->role, "Stopped") != 0);
}

static void check_monitor(const struct check *c, const struct cib_primitive *p,
			  const struct cib_op *op)
{
	struct cib_value v = cib_op_value(c->cib, p, op, "monitor", "on-fail");

	if (!check_is_known(c, p->id, "on-fail", v) ||
	    (v.text != NULL && strcasecmp(v.text, "fence") == 0))
		return;
	cib_findings_add(c->f, CIB_RULE_MONITOR_ON_FAIL, 0, "%s, monitor every %s: on-fail is %s",
			 shown(p->id), op->interval, v.text != NULL ? v.text : "restart");
	check_fix_op(c, p, op, "monitor", "on-fail", "fence");
}

/* A node may stand still for as long as corosync's token, and Pacemaker counts that time */
static void check_monitor_timeout(const struct check *c, const struct cib_primitive *p,
				  const struct cib_op *op)
{
	struct cib_value v = cib_op_value(c->cib, p, op, "monitor", "timeout");
	uint64_t has_ms = cib_timeout_ms(v.text, 0);
	char needed[32];

	if (has_ms == 0)
		has_ms = DEFAULT_TIMEOUT_MS;
	if (v.open_set != NULL || has_ms > c->corosync->token_ms)
		return;
	cib_findings_add(c->f, CIB_RULE_MONITOR_TIMEOUT, 0,
			 "%s has %" PRIu64 " s, the token is %" PRIu32 " ms", shown(p->id),
			 has_ms / 1000, c->corosync->token_ms);
	(void)snprintf(needed, sizeof(needed), "%" PRIu32 "s",
		       c->corosync->token_ms / 1000 + DEFAULT_TIMEOUT_MS / 1000);
	check_fix_op(c, p, op, "monitor", "timeout", needed);
}

static void check_monitors(const struct check *c, const struct cib_primitive *p)
{
	bool has_monitor = false, is_fenced = cib_is_cotdb(p);
	size_t before = c->f->n;

	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *op = &p->ops[i];

		if (!check_is_monitor(op))
			continue;
		has_monitor = true;
		check_monitor_timeout(c, p, op);
		if (is_fenced)
			check_monitor(c, p, op);
	}
	if (has_monitor)
		return;
	cib_findings_add(c->f, CIB_RULE_NO_MONITOR, 0, "%s", shown(p->id));
	fix_add_monitor(c->f, p->id, LAYOUT_MONITOR_S,
			is_fenced ? LAYOUT_MONITOR_TIMEOUT_S : LAYOUT_SMBD_TIMEOUT_S, is_fenced);
	/* The agent's keeper notices when smbd exits */
	if (!is_fenced && c->f->n > before)
		c->f->list[before].severity = CIB_WARNING;
}

static void check_timeout(const struct check *c, const struct cib_primitive *p, const char *name,
			  enum cib_rule rule, uint64_t needed_ms)
{
	const struct cib_op *op = op_of(p, name);
	struct cib_value v = cib_op_value(c->cib, p, op, name, "timeout");
	uint64_t has_ms = cib_timeout_ms(v.text, 0), needed_s = (needed_ms + 999) / 1000;
	bool is_none = v.text != NULL && has_ms == 0;
	char needed[32];

	if (has_ms == 0)
		has_ms = DEFAULT_TIMEOUT_MS;
	if (!check_is_known(c, p->id, "timeout", v) || has_ms >= needed_ms)
		return;
	cib_findings_add(c->f, rule, 0, "%s has %" PRIu64 " s%s%s%s, %" PRIu64 " s are advised",
			 shown(p->id), has_ms / 1000,
			 is_none ? " (Pacemaker does not accept '" : "", is_none ? v.text : "",
			 is_none ? "' as a timeout)" : "", needed_s);
	(void)snprintf(needed, sizeof(needed), "%" PRIu64 "s", needed_s);
	check_fix_op(c, p, op, name, "timeout", needed);
}

void check_start_retry(const struct check *c, const struct cib_primitive *p)
{
	struct cib_value v = cib_meta(c->cib, p, "failure-timeout");

	if (!check_is_known(c, p->id, "failure-timeout", v) || cib_time_ms(v.text, 0) > 0 ||
	    !cib_is_true(cib_property(c->cib, "start-failure-is-fatal"), true))
		return;
	cib_findings_add(c->f, CIB_RULE_START_RETRY, 0, "%s", shown(p->id));
	cib_findings_cure(c->f, FIX_SET_META("failure-timeout", LAYOUT_FAILURE_TIMEOUT) "%s",
			  cib_word(p->id).text);
}

/* While another node is silent corosync delivers nothing, and the supervisor cannot say that it has left */
static uint64_t stop_margin_ms(const struct cib_corosync *corosync)
{
	uint64_t ms = (uint64_t)corosync->token_ms + corosync->consensus_ms;

	return ms < STOP_MARGIN_MS ? STOP_MARGIN_MS : ms < LEFT_WAIT_MS ? ms : LEFT_WAIT_MS;
}

static void check_operations(const struct check *c, const struct cib_primitive *p)
{
	const uint64_t *ms = c->options->number;
	const struct cib_op *stop = op_of(p, "stop");
	struct cib_value v = cib_op_value(c->cib, p, stop, "stop", "on-fail");
	uint64_t tidy_ms = 2 * ms[OPTION_retire_timeout];

	check_monitors(c, p);
	check_start_retry(c, p);
	if (check_is_known(c, p->id, "on-fail", v) && v.text != NULL &&
	    strcasecmp(v.text, "fence") != 0) {
		cib_findings_add(c->f, CIB_RULE_STOP_ON_FAIL, 0, "%s has on-fail=%s on stop",
				 shown(p->id), v.text);
		check_fix_op(c, p, stop, "stop", "on-fail", "fence");
	}
	/* A start retires leftover files (which takes twice the timeout if holders are killed), and tries and confirms
	 * the lock. It waits only a few seconds for other nodes, regardless of state_timeout and the token. */
	check_timeout(c, p, "start", CIB_RULE_START_TIMEOUT,
		      2 * ms[OPTION_retire_timeout] + 2 * ms[OPTION_lock_timeout] +
			  START_MARGIN_MS);
	/* A DLM's lockspace is left while the files are retired */
	if (reclock_spec_needs_leave(c->options->text[OPTION_recovery_lock]) &&
	    ms[OPTION_lock_timeout] > tidy_ms)
		tidy_ms = ms[OPTION_lock_timeout];
	check_timeout(c, p, "stop", CIB_RULE_STOP_TIMEOUT,
		      ms[OPTION_drain_timeout] + ms[OPTION_stop_timeout] + tidy_ms +
			  stop_margin_ms(c->corosync));
}

void check_smbd_resource(const struct check *c, const struct cib_primitive *p)
{
	const struct cib_primitive *cotdb = cib_cotdb(c->cib);
	size_t before = c->f->n;

	if (p->clone_id != NULL && (cotdb == NULL || cotdb->xml != p->xml))
		check_instances(c, p);
	/* A second smbd on a node fails to start, and harms no data */
	for (size_t i = before; i < c->f->n; i++) {
		if (c->f->list[i].severity == CIB_ERROR)
			c->f->list[i].severity = CIB_WARNING;
	}
	check_monitors(c, p);
	check_start_retry(c, p);
}

/* ---- parameters ---- */

/* Returns whether the parameter is valid. The text that this stores in options does not stay valid. */
static bool check_option(const struct check *c, const struct cib_primitive *p, const char *name,
			 const char *value, struct options *options)
{
	char arg[8192], error[CIB_TEXT_SIZE] = "";
	int n = snprintf(arg, sizeof(arg), "--%s=%s", name, value != NULL ? value : "");

	if (n < 0 || (size_t)n >= sizeof(arg))
		(void)snprintf(error, sizeof(error), "%.100s is too long", name);
	else if (options_parse(options, arg, error, sizeof(error)) == 0)
		return true;
	cib_findings_add(c->f, CIB_RULE_BAD_PARAMETER, 0, "%s: %s", shown(p->id), error);
	return false;
}

/* The agent's own parameter, and those that ocf-shellfuncs takes, as in "pcs resource update p trace_ra=1" */
static bool is_of_agent(const char *name)
{
	return strcmp(name, "trace_ra") == 0 || strcmp(name, "trace_file") == 0 ||
	       strcmp(name, "trace_dir") == 0 || strcmp(name, "restart_stamp") == 0;
}

void check_options(const struct check *c, const struct cib_primitive *p, struct options *options)
{
	struct options unused = *options;
	char error[CIB_TEXT_SIZE];

	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		struct cib_value v = cib_param(p, option_table[i].name);

		if (check_is_known(c, p->id, option_table[i].name, v) && v.text != NULL &&
		    check_option(c, p, option_table[i].name, v.text, options))
			options->text[i] = v.text;
	}
	if (!options_are_usable(options, error, sizeof(error)))
		cib_findings_add(c->f, CIB_RULE_BAD_PARAMETER, 0, "%s: %s", shown(p->id), error);
	/* Parameters inherited from a group or clone may be meant for other resources */
	for (size_t i = 0; i < p->n_own_params; i++) {
		size_t k = 0;

		while (k < OPTION_COUNT_OF && strcmp(option_table[k].name, p->params[i].name) != 0)
			k++;
		if (k == OPTION_COUNT_OF && !is_of_agent(p->params[i].name))
			(void)check_option(c, p, p->params[i].name, p->params[i].value, &unused);
	}
}

void check_resource(const struct check *c, const struct cib_primitive *p)
{
	struct cib_value lock = cib_param(p, "recovery_lock");

	check_clone(c, p);
	check_operations(c, p);
	if (check_is_known(c, p->id, "recovery_lock", lock) &&
	    (lock.text == NULL || lock.text[0] == '\0') && !cib_is_active_passive(c->cib))
		cib_findings_add(c->f, CIB_RULE_NO_RECOVERY_LOCK, 0, "%s", shown(p->id));
}
