/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_cluster.c: the rules about nodes, quorum and fencing; and cib_check(), which applies all that a CIB decides.
 */
#include "config.h"
#include "cib_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "crypto.h"

#include "tools/common/fix_text.h"

#define MAX_NODEID 1024U

/* ---- nodes ---- */

static void check_member(const struct check *c, const struct cib_member *m)
{
	bool is_found = false;
	char id[16];

	(void)snprintf(id, sizeof(id), "%u", m->nodeid);
	if (m->nodeid > MAX_NODEID)
		cib_findings_add(c->f, CIB_RULE_NODEID_TOO_HIGH, m->nodeid, "%s has nodeid=%s",
				 m->name, id);
	if (m->name[0] == '\0')
		cib_findings_add(c->f, CIB_RULE_NODE_NO_NAME, m->nodeid, "nodeid=%s", id);
	for (size_t i = 0; i < c->cib->n_nodes; i++) {
		const struct cib_node *n = &c->cib->nodes[i];

		is_found |= !n->is_remote && n->id != NULL && strcmp(n->id, id) == 0;
	}
	if (!is_found)
		cib_findings_add(c->f, CIB_RULE_NODE_MISSING, m->nodeid, "%s, nodeid=%s",
				 m->name[0] != '\0' ? m->name : "node", id);
}

bool check_has_dlm(const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (p->type != NULL && p->provider != NULL && strcmp(p->type, "controld") == 0 &&
		    strcmp(p->provider, "pacemaker") == 0)
			return true;
	}
	return false;
}

/* What Pacemaker does in a partition without quorum; stop is its default. cotdb can be stopped there, and waits if it is
 * not, so both stop and freeze do for it. A filesystem of the DLM cannot be unmounted there (Clusters from Scratch,
 * "Reconfigure the Cluster for GFS2"); who has such a partition fenced does not try. suicide is the old name of fence. */
static void check_quorum_policy(const struct check *c)
{
	const char *policy = cib_property(c->cib, "no-quorum-policy");
	bool is_unmounting = policy == NULL || (strcasecmp(policy, "freeze") != 0 &&
						strcasecmp(policy, "fence") != 0 &&
						strcasecmp(policy, "suicide") != 0);

	if (check_has_dlm(c->cib) && is_unmounting)
		cib_findings_add(c->f, CIB_RULE_NO_QUORUM_DLM, 0, "it is %s",
				 policy != NULL ? policy : "stop");
	else if (policy != NULL && strcasecmp(policy, "ignore") == 0)
		cib_findings_add(c->f, CIB_RULE_NO_QUORUM_IGNORE, 0, "%s", "");
}

const char *check_crypto_fix(const struct cib_corosync *corosync)
{
	if (corosync->can_encrypt)
		return cib_rule_row(CIB_RULE_CRYPTO_OFF)->cure;
	return "corosync's transport cannot encrypt, and corosync exits if crypto_cipher is set "
	       "with "
	       "it: stop the cluster, set transport: knet on all nodes, and then set crypto_cipher "
	       "and crypto_hash";
}

static void crypto_off_report(const struct check *c)
{
	const bool has_records = strcmp(c->options->text[OPTION_transport], "cpg") == 0 &&
				 !options_require_encryption(c->options);

	cib_findings_add(c->f, CIB_RULE_CRYPTO_OFF, 0, "%s",
			 has_records ? "with transport=cpg, password hashes can be read there too"
				     : "");
	cib_findings_cure(c->f, "%s", check_crypto_fix(c->corosync));
}

static void check_nodes(const struct check *c)
{
	char text[CIB_TEXT_SIZE];
	enum cib_refusal waits;

	check_quorum_policy(c);
	if (!c->corosync->is_known)
		return;
	for (size_t i = 0; i < c->corosync->n_members; i++)
		check_member(c, &c->corosync->members[i]);
	if (c->corosync->is_crypto_off)
		crypto_off_report(c);
	if (c->corosync->made_ids[0] != '\0')
		cib_findings_add(c->f, CIB_RULE_NODEID_MADE, 0, "%s", c->corosync->made_ids);
	if (c->corosync->loopback[0] != '\0')
		cib_findings_add(c->f, CIB_RULE_LOOPBACK, 0, "%s", c->corosync->loopback);
	waits = cib_corosync_waits(c->corosync, text, sizeof(text));
	if (waits != CIB_REFUSAL_NONE)
		cib_findings_add(c->f, (enum cib_rule)waits, 0, "%s", text);
}

/* ---- fencing ---- */

/* One time for all nodes, or one for each: "node1:0s;node2:10s" (get_action_delay_base()) */
static uint64_t delay_base_ms(const char *value)
{
	uint64_t most_ms = 0;

	if (value == NULL || strchr(value, ':') == NULL)
		return cib_time_ms(value, 0);
	while (*value != '\0') {
		size_t len = strcspn(value, "; \t");
		const char *colon = memchr(value, ':', len);
		char text[32];
		uint64_t ms;

		if (colon != NULL) {
			(void)snprintf(text, sizeof(text), "%.*s", (int)(value + len - colon - 1),
				       colon + 1);
			ms = cib_time_ms(text, 0);
			most_ms = ms > most_ms ? ms : most_ms;
		}
		value += len + (value[len] != '\0');
	}
	return most_ms;
}

uint64_t check_device_delay_ms(const struct cib_primitive *p)
{
	const uint64_t base_ms = delay_base_ms(cib_param(p, "pcmk_delay_base").text);
	const uint64_t max_ms = cib_time_ms(cib_param(p, "pcmk_delay_max").text, 0);

	return base_ms > max_ms ? base_ms : max_ms;
}

/* The longest that Pacemaker waits on purpose before it fences: with fence_grace below, both act */
static uint64_t fencing_delay_ms(const struct cib *cib)
{
	uint64_t delay_ms = cib_time_ms(cib_property(cib, "priority-fencing-delay"), 0),
		 device_ms = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (p->cls != NULL && strcmp(p->cls, "stonith") == 0 &&
		    check_device_delay_ms(p) > device_ms)
			device_ms = check_device_delay_ms(p);
	}
	return delay_ms + device_ms;
}

/* A node that is not in the CIB yet has no name that devices could be compared with */
static void check_devices(const struct check *c)
{
	for (size_t i = 0; i < c->cib->n_nodes; i++) {
		const struct cib_node *n = &c->cib->nodes[i];

		if (n->is_remote || n->id == NULL || n->name == NULL ||
		    !cib_is_member(c->corosync, n) || cib_may_fence(c->cib, n->name))
			continue;
		cib_findings_add(c->f, CIB_RULE_NODE_UNFENCEABLE,
				 (uint32_t)strtoul(n->id, NULL, 10), "%s", n->name);
	}
}

/* Whether the two names' values mean different things */
static bool is_fencing_option_split(const char *name, const char *new_text, const char *old_text)
{
	if (new_text == NULL || old_text == NULL)
		return false;
	if (strcmp(name, "enabled") == 0)
		return cib_is_true(new_text, true) != cib_is_true(old_text, true);
	if (strcmp(name, "action") == 0)
		return strcasecmp(new_text, old_text) != 0;
	return cib_time_ms(new_text, 0) != cib_time_ms(old_text, 0);
}

static void check_fencing_names(const struct check *c)
{
	static const char *const names[] = { "enabled", "action", "timeout", "watchdog-timeout" };
	const struct cib_about about = { .is_resource = false };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct cib_fencing_option o = cib_fencing_option(c->cib, names[i]);
		struct cib_value open = { .text = NULL };
		const char *const both[] = { o.new_name, o.old_name };

		if (is_fencing_option_split(names[i], o.new_text, o.old_text))
			cib_findings_add(c->f, CIB_RULE_FENCING_NAMES, 0, "%s=%.64s and %s=%.64s",
					 o.new_name, o.new_text, o.old_name, o.old_text);
		for (size_t k = 0; k < 2 && open.open_set == NULL; k++) {
			(void)cib_value_find(c->cib->properties, c->cib->n_properties, both[k],
					     &about, &open);
			if (open.open_set != NULL)
				cib_findings_add(c->f, CIB_RULE_OPEN_SETTING, 0,
						 "%s, in the attribute set %s", both[k],
						 open.open_set);
		}
	}
}

/* Names the option that has to be changed: setting the old one does not help where the new one is
 * there */
static void cure_fencing_disabled(const struct check *c)
{
	struct cib_fencing_option o = cib_fencing_option(c->cib, "enabled");

	cib_findings_cure(c->f, "configure a fencing device, then: " FIX_SET_PROPERTY("%s", "true"),
			  o.name);
}

static void cure_device_stopped(const struct check *c)
{
	const struct cib_primitive *p = cib_fencing_device(c->cib, true);

	if (p != NULL)
		cib_findings_cure(c->f, FIX_START "%s", cib_word(p->id).text);
}

/* Unless it is set it follows corosync's token, as in times_follow() */
static uint64_t fence_grace_ms(const struct check *c)
{
	uint64_t ms = c->options->number[OPTION_fence_grace];
	uint64_t detection_ms = (uint64_t)c->corosync->token_ms + c->corosync->consensus_ms;

	return !c->options->is_set[OPTION_fence_grace] && detection_ms >= ms ? ms + detection_ms
									     : ms;
}

static void check_fencing(const struct check *c)
{
	bool is_unfenced = c->options->number[OPTION_allow_unfenced] != 0;
	uint64_t grace_ms = fence_grace_ms(c), delay_ms = fencing_delay_ms(c->cib);

	check_fencing_names(c);
	if (cib_is_fencing_enabled(c->cib) && cib_has_fencing_device(c->cib))
		check_devices(c);
	if (is_unfenced)
		cib_findings_add(c->f, CIB_RULE_UNFENCED, 0, "%s", "");
	if (grace_ms <= delay_ms)
		cib_findings_add(c->f, CIB_RULE_FENCE_GRACE, 0,
				 "fence_grace is %" PRIu64 " ms, the delays are up to %" PRIu64
				 " ms",
				 grace_ms, delay_ms);
}

/* What the daemon objects to. What allow_unfenced=true accepts is a warning. */
static void objection_add(void *arg, const struct cib_objection *o)
{
	const struct check *c = arg;

	cib_findings_add(c->f, (enum cib_rule)o->rule, o->nodeid, "%s", o->details);
	if (o->is_accepted && !c->f->is_out_of_memory)
		c->f->list[c->f->n - 1].severity = CIB_WARNING;
	if (o->rule == CIB_REFUSAL_FENCING_DISABLED)
		cure_fencing_disabled(c);
	if (o->rule == CIB_REFUSAL_NO_FENCING_DEVICE)
		cure_device_stopped(c);
	if (o->rule == CIB_REFUSAL_CLONE_MAX)
		check_cure_clone_max(c, cib_cotdb(c->cib));
}

void cib_check(const struct cib *cib, const struct cib_corosync *corosync,
	       const struct options *options, struct cib_findings *f)
{
	struct check c = { cib, corosync, options, f };
	const struct cib_primitive *first = NULL;
	struct options own;
	size_t n = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (!cib_is_cotdb(&cib->primitives[i]))
			continue;
		if (n++ == 0)
			first = &cib->primitives[i];
	}
	if (first == NULL)
		cib_findings_add(f, CIB_RULE_NO_RESOURCE, 0, "%s", "");
	if (n > 1)
		cib_findings_add(f, CIB_RULE_SEVERAL_RESOURCES, 0, "%zu resources", n);
	options_init(&own);
	if (first != NULL)
		check_options(&c, first, &own);
	if (options == NULL)
		c.options = &own;
	cib_objections(cib, corosync, c.options->number[OPTION_allow_unfenced] != 0, objection_add,
		       &c);
	check_nodes(&c);
	check_fencing(&c);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (cib_is_cotdb(&cib->primitives[i]))
			check_resource(&c, &cib->primitives[i]);
		else if (cib_is_smbd(&cib->primitives[i]))
			check_smbd_resource(&c, &cib->primitives[i]);
		else
			check_filesystem_resource(&c, &cib->primitives[i]);
	}
	if (first != NULL)
		check_places(&c, first);
	check_old(&c);
	check_service(&c);
	check_followers(&c);
}
