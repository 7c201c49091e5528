/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * picture_verdict.c: each node's tests, the verdict on them, and whether the node is ready.
 *
 * A node's tests are those that it publishes, whatever their names. The commands add what the engines do not exchange:
 * whether the daemons run, and the state of single shares.
 *
 * A node that admits no clients is not ready, even if no other does. A fault of some shares counts only while another
 * server does better; otherwise one misspelt path would hold up all maintenance.
 */
#include "config.h"
#include "picture.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "lib/shell_word.h"
#include "lib/text.h"
#include "tools/common/fix_text.h"
#include "tools/common/text_list.h"

/* ---- shares ---- */

/* The node's entry if it has given up its service addresses, or NULL */
static json *given_up_find(const struct node *n)
{
	return field_find(n->status, "not_serving", "pnn", field_text(n->status, "node.pnn", ""));
}

/* Only the CIB can say that a node may lack a mount: a mount that has failed at boot looks the same. If cotdb-watch
 * fails the mount's test all the same, the addresses leave, and so it is a fault. */
static bool may_lack_mount(const struct node *n, json *group)
{
	const char *mount = field_text(group, "mount", "");
	bool is_kept_off = false;

	if (!field_is(group, "state", "not-mounted") ||
	    field_is(field_find(n->serving, "tests", "name", mount), "result", "fails"))
		return false;
	FOR_EACH_IN (resource, field(n->cib, "mounts")) {
		if (!field_is(resource, "directory", mount))
			continue;
		if (field_bool(resource, "is_meant", true))
			return false;
		is_kept_off = true;
	}
	return is_kept_off;
}

enum shares_state shares_state_of(const struct node *n, json *group)
{
	if (field_is(group, "state", "ok") || field_is(group, "state", "unchecked"))
		return SHARES_WORK;
	if (field_is(group, "state", "untested"))
		return SHARES_UNTESTED;
	return field_bool(group, "is_optional", false) || may_lack_mount(n, group) ? SHARES_EXCUSED
										   : SHARES_FAIL;
}

json *share_group_find(const struct node *n, const char *share)
{
	FOR_EACH_IN (group, n->is_tested ? field(n->serving, "shares") : NULL)
		if (json_object_object_get_ex(field(group, "names"), share, NULL))
			return group;
	return NULL;
}

static bool is_served_anywhere(const struct picture *p, const char *share)
{
	FOR_EACH_NODE (n, p)
		if (shares_state_of(n, share_group_find(n, share)) == SHARES_WORK)
			return true;
	return false;
}

/* ---- tests ---- */

static void test_add(struct serving_tests *t, const char *name, enum serving_result result,
		     enum serving_impact impact, const char *why)
{
	struct serving_test *one;

	t->list = allocated(reallocarray(t->list, t->n + 1, sizeof(*t->list)));
	one = &t->list[t->n++];
	*one = (struct serving_test){ .result = result, .effect.impact = impact };
	(void)snprintf(one->name, sizeof(one->name), "%s", name);
	(void)snprintf(one->why, sizeof(one->why), "%s", why);
	text_end(one->why);
}

/* A name from a later release counts as the first: an unknown result, or the worst impact */
static unsigned int name_index(const char *const *names, unsigned int last, const char *name)
{
	while (last > 0 && strcmp(names[last], name) != 0)
		last--;
	return last;
}

/* cotdb-watch rates a fault of the domain lower while no other node passes that test, so that no address moves for it.
 * But a client that is disconnected cannot log in again. */
static enum serving_impact impact_of(json *test)
{
	if (field_is(test, "name", SERVING_DOMAIN))
		return IMPACT_ALL;
	return (enum serving_impact)name_index(serving_impact_names, IMPACT_NONE,
					       field_text(test, "impact", ""));
}

/* One test of all shares, or only of those that work on some node */
static void shares_test_add(const struct picture *p, const struct node *n, bool is_all,
			    struct serving_tests *t)
{
	enum serving_impact impact = IMPACT_ALL;
	char *why = NULL;

	FOR_EACH_IN (group, field(n->serving, "shares")) {
		enum shares_state state = shares_state_of(n, group);

		if (state <= SHARES_UNTESTED && !field_bool(group, "is_optional", false))
			impact = IMPACT_SOME;
		FOR_EACH_MEMBER (share, state == SHARES_FAIL ? field(group, "names") : NULL)
			if (why == NULL && (is_all || is_served_anywhere(p, member_name(share))))
				why = text_format("share %s (%s)", member_name(share),
						  field_text(group, "state", "?"));
	}
	test_add(t, is_all ? "each share" : "shares of other nodes",
		 why != NULL ? SERVING_FAILS : SERVING_WORKS, impact, why != NULL ? why : "");
	free(why);
}

static bool lacks_smbd(const struct node *n)
{
	enum service smbd = service_of(n, "smbd");

	return smbd == SERVICE_DOWN || smbd == SERVICE_SUSPENDED;
}

static void tests_read(const struct picture *p, const struct node *n, struct serving_tests *t)
{
	if (!node_serves(n) || (field(n->cib, "smbd") != NULL && lacks_smbd(n)))
		test_add(t, "daemons", SERVING_FAILS, IMPACT_ALL, "cotdb or smbd does not work");
	if (!n->is_tested)
		return;
	FOR_EACH_IN (test, field(n->serving, "tests"))
		if (t->n <= SERVING_TESTS_MAX)
			test_add(t, field_text(test, "name", "?"),
				 (enum serving_result)name_index(serving_result_names,
								 SERVING_FAILS,
								 field_text(test, "result", "")),
				 impact_of(test), field_text(test, "why", ""));
	shares_test_add(p, n, true, t);
	shares_test_add(p, n, false, t);
}

/* A test that cannot be made is not published. Those of the storage may stay unknown, so the shares are asked instead. */
static bool is_testing(const struct node *n, const struct serving_tests *tests)
{
	for (size_t i = 0; i < tests->n; i++) {
		const struct serving_test *t = &tests->list[i];

		if (t->result == SERVING_UNKNOWN && t->name[0] != '/' &&
		    strcmp(t->name, SERVING_SHARES) != 0)
			return true;
	}
	FOR_EACH_IN (group, field(n->serving, "shares"))
		if (shares_state_of(n, group) == SHARES_UNTESTED &&
		    !field_bool(group, "is_optional", false))
			return true;
	return !n->is_tested || field(n->serving, "config.age_ms") == NULL;
}

/* ---- readiness ---- */

/* The first reason that is given for a node stays */
__attribute__((format(printf, 3, 4))) static void
reason_add(struct node *n, enum readiness readiness, const char *format, ...)
{
	va_list args;

	if (n->why != NULL)
		return;
	n->readiness = readiness;
	va_start(args, format);
	n->why = text_vformat(format, args);
	va_end(args);
}

static void pacemaker_judge(const struct picture *p, struct node *n)
{
	json *cotdb = field(p->facts, "pacemaker.cotdb"), *smbd = field(p->facts, "pacemaker.smbd");
	const char *missing = field_text(n->cib, "missing.resource", NULL);
	bool is_smbd_anywhere = false;

	if (field_bool(p->facts, "pacemaker.is_joining", false))
		reason_add(n, UNREADY_PENDING, "this node has not joined Pacemaker's cluster");
	if (n->role == ROLE_VOTER)
		reason_add(n, UNREADY_FINAL, "Pacemaker's configuration keeps cotdb off it");
	if (field_bool(n->cib, "is_banned", false))
		reason_add(n, UNREADY_FINAL, "it is banned; see cotdb health");
	if (field_bool(n->cib, "is_standby", false))
		reason_add(n, UNREADY_FINAL, "it is on standby; to end that: " FIX_END_STANDBY,
			   shell_word(n->name).text);
	if (!field_is(n->cib, "state", "online"))
		reason_add(n, UNREADY_PENDING, "%s has not joined Pacemaker's cluster", n->name);
	if (cotdb == NULL || field_bool(cotdb, "is_disabled", false))
		reason_add(n, UNREADY_FINAL,
			   "cotdb's resource is stopped or missing; see cotdb health");
	if (smbd == NULL)
		reason_add(n, UNREADY_FINAL, "smbd is not a resource of Pacemaker");
	if (field_bool(smbd, "is_disabled", false))
		reason_add(n, UNREADY_FINAL, "smbd's resource is stopped; see cotdb health");
	if (missing != NULL && field_bool(n->cib, "missing.has_failed", false))
		reason_add(n, UNREADY_FINAL,
			   "%s has failed there; fix the cause that crm_mon -1rf shows, "
			   "and then: crm_resource --cleanup --node %s",
			   missing, shell_word(n->name).text);
	if (n->status != NULL && !status_serves(n->status))
		return; /* the daemon knows better what Samba is waiting for */
	if (missing != NULL)
		reason_add(n, UNREADY_PENDING, "%s does not run on %s; see crm_mon -1rf", missing,
			   n->name);
	FOR_EACH_NODE (other, p)
		is_smbd_anywhere |= field_bool(other->cib, "smbd.is_started", false);
	if (!is_smbd_anywhere)
		reason_add(n, UNREADY_PENDING, "smbd does not run on any node; see crm_mon -1rf");
}

static void daemon_judge(const struct picture *p, struct node *n)
{
	if (p->own == NULL)
		reason_add(n, UNREADY_PENDING,
			   "this node's daemon does not answer, and is needed to ask %s", n->name);
	if (n->status == NULL)
		reason_add(n, UNREADY_PENDING, "the daemon on %s does not answer; see cotdb health",
			   n->name);
	if (!field_bool(n->status, "is_active", false))
		reason_add(n, UNREADY_PENDING, "%s is not active: %s", n->name,
			   field_text(n->status, "sentence", "no reason is known"));
	if (field_bool(n->status, "is_recovering", false))
		reason_add(n, UNREADY_PENDING, "%s is recovering; see cotdb recovery", n->name);
}

static void fault_add(struct node *n, enum readiness readiness, const struct serving_test *t)
{
	bool is_mount = t->name[0] == '/';

	reason_add(n, readiness, "%s %s: %s%s%s; see cotdb health", n->name,
		   serving_admits_nobody(t) ? "cannot serve clients" : "serves only in part",
		   is_mount ? t->name : "", is_mount ? " " : "", t->why);
}

static void server_judge(struct node *n, const struct serving_tests *tests)
{
	const struct serving_verdict *v = &n->verdict;
	json *given_up = given_up_find(n);

	if (lacks_smbd(n))
		reason_add(n, UNREADY_PENDING, "smbd on %s is gone or suspended; see cotdb health",
			   n->name);
	if (field(n->serving, "config.error") != NULL)
		reason_add(n, UNREADY_CONFIG,
			   "%s cannot read Samba's configuration (%s); run testparm there", n->name,
			   field_text(n->serving, "config.error", "?"));
	if (v->extent == SERVES_NOBODY)
		fault_add(n, UNREADY_FAULT, v->fault);
	if (is_testing(n, tests))
		reason_add(n, UNREADY_PENDING, "%s has not finished its tests", n->name);
	if (v->avoidable != NULL)
		fault_add(n, UNREADY_FAULT, v->avoidable);
	if (given_up != NULL)
		reason_add(n, v->fault != NULL ? UNREADY_FAULT : UNREADY_PENDING,
			   "%s takes no addresses: %s", n->name, field_text(given_up, "why", "?"));
	if (v->fault != NULL)
		fault_add(n, READY, v->fault);
	FOR_EACH_IN (group, field(n->serving, "shares"))
		if (shares_state_of(n, group) == SHARES_EXCUSED)
			reason_add(n, READY, "%s cannot serve some shares on %s; see cotdb health",
				   n->name, field_text(group, "mount", "?"));
}

void picture_judge(struct picture *p)
{
	p->judged = allocated(calloc(p->nodes_n + 1, sizeof(*p->judged)));
	for (size_t i = 0; i < p->nodes_n; i++) {
		p->judged[i].role = p->nodes[i].role;
		tests_read(p, &p->nodes[i], &p->judged[i].tests);
	}
	for (size_t i = 0; i < p->nodes_n; i++) {
		struct node *n = &p->nodes[i];

		n->verdict = serving_judge(&(struct serving_picture){ p->judged, p->nodes_n },
					   &p->judged[i]);
		if (field(p->facts, "pacemaker") != NULL)
			pacemaker_judge(p, n);
		daemon_judge(p, n);
		if (n->role != ROLE_PASSIVE)
			server_judge(n, &p->judged[i].tests);
	}
}
