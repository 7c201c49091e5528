/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * votes.c: see votes.h. The figures are votequorum's own, so they include whatever has changed them: weights, a quorum
 * device, last_man_standing, corosync-quorumtool. The decision is that of calculate_quorum() and are_we_quorate() in
 * corosync 3.1. A quorum device that votes now is taken to vote for the remaining nodes too.
 *
 * Pacemaker's no-quorum-policy does not matter, because cotdb itself serves nobody without quorum.
 */
#include "config.h"
#include "votes.h"

#include <stdio.h>
#include <stdlib.h>
#include <corosync/cmap.h>
#include <corosync/votequorum.h>

#define RELOAD "in corosync.conf on all nodes, then: corosync-cfgtool -R"

struct votes {
	const struct cib_corosync *corosync;
	struct votequorum_info own;
	unsigned int *of_member; /* by member of the nodelist */
	unsigned int missing;	 /* the votes of nodes that are away */
	size_t n_present;
	uint32_t tie_breaker; /* the nodeid whose half keeps quorum; 0: none */
};

static bool has_flag(const struct votes *v, unsigned int flag)
{
	return (v->own.flags & flag) != 0;
}

static bool is_present(const struct cib_corosync *c, unsigned long nodeid)
{
	for (size_t i = 0; i < c->n_members; i++) {
		if (c->members[i].nodeid == nodeid)
			return !c->members[i].is_missing;
	}
	return false;
}

/* "lowest", which is the default, "highest", or a list whose first member decides (check_auto_tie_breaker()) */
static uint32_t tie_breaker_read(const struct cib_corosync *c)
{
	char *setting = NULL, *at;
	uint32_t nodeid = 0;
	cmap_handle_t cmap;
	unsigned long listed;

	if (cmap_initialize(&cmap) != CS_OK)
		return 0;
	if (cmap_get_string(cmap, "quorum.auto_tie_breaker_node", &setting) != CS_OK)
		setting = NULL;
	if (setting == NULL || setting[0] == 'l')
		(void)cmap_get_uint32(cmap, "runtime.votequorum.lowest_node_id", &nodeid);
	else if (setting[0] == 'h')
		(void)cmap_get_uint32(cmap, "runtime.votequorum.highest_node_id", &nodeid);
	for (at = setting; at != NULL && nodeid == 0 && (listed = strtoul(at, &at, 10)) != 0;)
		nodeid = is_present(c, listed) ? (uint32_t)listed : 0;
	free(setting);
	(void)cmap_finalize(cmap);
	return nodeid;
}

static bool votes_read(struct votes *v)
{
	const struct cib_corosync *c = v->corosync;
	votequorum_handle_t handle;
	bool is_read;

	if (votequorum_initialize(&handle, NULL) != CS_OK)
		return false;
	is_read = votequorum_getinfo(handle, 0, &v->own) == CS_OK;
	for (size_t i = 0; i < c->n_members && is_read; i++) {
		struct votequorum_info info;

		/* This call fails for a node that was never seen, and still copies the reply */
		if (votequorum_getinfo(handle, c->members[i].nodeid, &info) != CS_OK) {
			is_read = c->members[i].is_missing;
			info.node_votes = 1;
		}
		v->of_member[i] = info.node_votes;
		v->missing += c->members[i].is_missing ? info.node_votes : 0;
		v->n_present += !c->members[i].is_missing;
	}
	(void)votequorum_finalize(handle);
	if (is_read && has_flag(v, VOTEQUORUM_INFO_AUTO_TIE_BREAKER))
		v->tie_breaker = tie_breaker_read(c);
	return is_read;
}

/* more: additional votes to assume */
static bool can_spare(const struct votes *v, size_t member, unsigned int more)
{
	uint64_t all = (uint64_t)v->own.total_votes + more;
	uint64_t left = all > v->of_member[member] ? all - v->of_member[member] : 0;

	if (has_flag(v, VOTEQUORUM_INFO_TWONODE) && v->n_present - 1 <= 2)
		return left >= 1;
	if (v->tie_breaker != 0 && v->tie_breaker != v->corosync->members[member].nodeid &&
	    left == v->own.node_expected_votes / 2)
		return true;
	return left >= v->own.quorum && left > v->own.highest_expected / 2;
}

static void cause_report(const struct votes *v, const char *needed, struct cib_findings *f)
{
	const struct votequorum_info *own = &v->own;
	bool are_equal = true;
	const char *cause, *fix;

	for (size_t i = 1; i < v->corosync->n_members; i++)
		are_equal = are_equal && v->of_member[i] == v->of_member[0];
	if (own->qdevice_votes > 0 && !has_flag(v, VOTEQUORUM_INFO_QDEVICE_CAST_VOTE)) {
		cause = "the quorum device does not vote";
		fix = "start corosync-qdevice on all nodes, and see whether it reaches its server: "
		      "corosync-qdevice-tool -s";
	} else if (own->highest_expected > (uint64_t)own->total_votes + v->missing) {
		cause = "corosync expects more votes than there are";
		fix = "remove expected_votes " RELOAD;
	} else if (!are_equal) {
		cause = "the nodes have different votes";
		fix = "remove quorum_votes " RELOAD;
	} else if (v->corosync->n_members == 2 && v->tie_breaker != 0) {
		cause = "auto_tie_breaker favours that node";
		fix = "add a third node; or stop the cluster, and replace auto_tie_breaker in "
		      "corosync.conf by a quorum device or, with a fencing device, by two_node: 1";
	} else if (v->corosync->n_members == 2 && own->qdevice_votes == 0) {
		cause = "two_node is not set";
		fix = "add a quorum device; or, with a fencing device, set two_node: 1 "
		      "in the section "
		      "quorum " RELOAD;
	} else {
		cause = "too few votes would remain";
		fix = "";
	}
	cib_findings_add(f, CIB_RULE_FAILOVER_QUORUM, 0, "%s; cause: %s", needed, cause);
	cib_findings_cure(f, "%s", fix);
}

static void votes_judge(const struct votes *v, struct cib_findings *f)
{
	struct cib_names needed = { .n = 0 }, missing = { .n = 0 };
	bool is_lasting = false;

	for (size_t i = 0; i < v->corosync->n_members; i++) {
		const struct cib_member *m = &v->corosync->members[i];
		char id[32];

		(void)snprintf(id, sizeof(id), "nodeid=%u", m->nodeid);
		if (m->is_missing) {
			cib_names_add(&missing, m->name[0] != '\0' ? m->name : id);
		} else if (!can_spare(v, i, 0)) {
			cib_names_add(&needed, m->name[0] != '\0' ? m->name : id);
			is_lasting = is_lasting || !can_spare(v, i, v->missing);
		}
	}
	if (is_lasting)
		cause_report(v, needed.text, f);
	else if (needed.n > 0)
		cib_findings_add(f, CIB_RULE_FAILOVER_SUSPENDED, 0,
				 "quorum needs %s; cause: %s %s not online", needed.text,
				 missing.text, missing.n > 1 ? "are" : "is");
}

void check_votes(const struct cib_corosync *corosync, struct cib_findings *f)
{
	struct votes v = { .corosync = corosync };

	if (corosync->n_members < 2 || corosync->is_without_quorum)
		return;
	v.of_member = calloc(corosync->n_members, sizeof(*v.of_member));
	if (v.of_member == NULL)
		f->is_out_of_memory = true;
	else if (!votes_read(&v))
		cib_findings_add(f, CIB_RULE_FAILOVER_UNKNOWN, 0, "%s",
				 "corosync's votequorum does not answer");
	else if (v.n_present > 1)
		votes_judge(&v, f);
	free(v.of_member);
}
