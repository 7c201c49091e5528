/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * update_obstacles.c: faults that a running cluster tolerates, but that may keep it from starting again.
 *
 * Node by node, such a fault costs one node, and the command stops. A restart of all nodes would leave none, so
 * --allow-outage does not accept them.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include "lib/cib/cib_corosync.h"
#include "lib/reclock_spec.h"
#include "tools/check/findings.h"
#include "tools/common/run.h"
#include "tools/cotdb/health/health.h"

static bool is_healthy(const struct picture *p, bool with_cotdb, struct verdict *v)
{
	static const struct {
		enum problem problem;
		bool is_for_smbd; /* otherwise it only keeps cotdb from starting */
	} obstacles[] = {
		{ PROBLEM_DATABASE_LOST, true },   { PROBLEM_FLOORS_UNWRITTEN, true },
		{ PROBLEM_DISK_UNWRITABLE, true }, { PROBLEM_RECOVERY_LOCK, false },
		{ PROBLEM_LOW_SPACE, false },
	};
	json *report = health_judge(p->facts);
	bool is_so = true;

	for (size_t i = 0; i < sizeof(obstacles) / sizeof(obstacles[0]) && is_so; i++) {
		const struct problem_row *row = &problem_table[obstacles[i].problem];

		if ((with_cotdb || obstacles[i].is_for_smbd) &&
		    field_find(report, "problems", "name", row->name) != NULL)
			is_so = never(v, "%s (%s); see cotdb health", row->summary, row->name);
	}
	json_object_put(report);
	return is_so;
}

/* An old smbd that cannot load a new module fails the test "connect", and the restart is the fix for that */
static bool passes_tests(const struct node *n, struct verdict *v)
{
	FOR_EACH_IN (test, n->is_tested ? field(n->serving, "tests") : NULL) {
		if (!field_is(test, "result", "fails") || field_is(test, "impact", "none") ||
		    field_is(test, "name", SERVING_CONNECT))
			continue;
		return never(v, "%s fails a test (%s: %s); see cotdb health", n->name,
			     field_text(test, "name", "?"), field_text(test, "why", "?"));
	}
	return true;
}

/* A running daemon keeps its old value of an invalid parameter, and applies the rules of admission only when it joins.
 * Prints the first such error. libcmap has no time-out, so this runs in a child. */
static int config_error_print(const void *cib)
{
	struct cib_corosync corosync = { .is_known = false };
	struct cib_findings f = { 0 };

	if (cib_corosync_read(&corosync) != 0)
		return 1;
	cib_check(cib, &corosync, NULL, &f);
	for (size_t i = 0; i < f.n; i++) {
		const struct cib_finding *x = &f.list[i];

		if (x->severity == CIB_ERROR && (x->rule == CIB_RULE_BAD_PARAMETER ||
						 cib_rule_row(x->rule)->reason != REASON_NONE))
			return fputs(x->text, stdout) < 0;
	}
	return f.is_out_of_memory;
}

static bool is_configured(const struct operation *o, struct verdict *v)
{
	struct run r = run_function(config_error_print, o->state.cib, answer_ms(o));
	const char *error = r.failure[0] != '\0' || r.output == NULL
				? "the configuration cannot be checked"
				: r.output;
	bool is_so = error[0] == '\0' || never(v, "%s; see cotdb check", error);

	free(r.output);
	return is_so;
}

/* If the recovery lock could have a data witness but has none, a cold start may wait for all servers
 * (doc/design/floors.md) */
static bool can_prove_data(const struct picture *p, struct verdict *v)
{
	const struct node *absent = NULL;

	FOR_EACH_NODE (n, p) {
		if (field_bool(n->status, "floors.has_witness", false))
			return true;
		if (n->role == ROLE_OUT_OF_SERVICE)
			absent = n;
	}
	return absent == NULL ||
	       !reclock_spec_is_file(field_text(p->own, "recovery_lock.path", "")) ||
	       never(v, "there is no data witness, so they may wait for %s; bring it back first",
		     absent->name);
}

bool all_can_start(struct operation *o, bool with_cotdb, struct verdict *v)
{
	const struct picture *p = cluster_state_picture(o);
	struct verdict obstacle;
	bool is_so = is_healthy(p, with_cotdb, &obstacle) &&
		     (!with_cotdb || (is_configured(o, &obstacle) && can_prove_data(p, &obstacle)));

	FOR_EACH_NODE (n, p)
		is_so = is_so && passes_tests(n, &obstacle);
	return is_so || never(v, "they might not start again: %s", obstacle.why);
}
