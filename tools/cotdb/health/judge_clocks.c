/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_clocks.c: whether the nodes have the same time, and in a domain that of its controller */
#include "config.h"
#include "judge.h"

#include <inttypes.h>

/* Far more than synchronized clocks differ by, and far less than the five minutes that Kerberos allows */
#define TOLERATED_S 30U

static uint64_t clock_s(const struct node *n)
{
	return field_number(n->serving, "clock_ms", 0) / 1000;
}

static uint64_t distance_s(const struct node *a, const struct node *b)
{
	return clock_s(a) > clock_s(b) ? clock_s(a) - clock_s(b) : clock_s(b) - clock_s(a);
}

/* 0 if that is not known */
static int64_t ahead_of_controller_s(const struct node *n)
{
	return n->is_recent ? json_object_get_int64(field(n->serving, "domain.clock_ahead_s")) : 0;
}

static uint64_t controller_distance_s(const struct node *n)
{
	const int64_t ahead_s = ahead_of_controller_s(n);

	return ahead_s < 0 ? 0 - (uint64_t)ahead_s : (uint64_t)ahead_s;
}

/* The node with which the most others agree, among those that are not known to be wrong; NULL: there is none */
static const struct node *reference_find(const struct judge *j)
{
	const struct node *best = NULL;
	size_t most = 0;

	FOR_EACH_NODE (n, j) {
		size_t alike = 0;

		if (clock_s(n) == 0 || controller_distance_s(n) > TOLERATED_S)
			continue;
		FOR_EACH_NODE (other, j)
			alike += distance_s(n, other) <= TOLERATED_S;
		if (alike > most) {
			most = alike;
			best = n;
		}
	}
	return best;
}

/* The figure is rounded, so that nodes with the same fault become one case */
static void difference_report(struct judge *j, const struct node *n, uint64_t seconds,
			      bool is_ahead, const char *of)
{
	problem_addf(j, PROBLEM_CLOCKS_DIFFER, (struct instance){ .node = n->name },
		     "its clock is %" PRIu64 " %s %s that of %s",
		     seconds < 115 ? (seconds + 5) / 10 * 10 : (seconds + 30) / 60,
		     seconds < 115 ? "s" : "min", is_ahead ? "ahead of" : "behind", of);
}

void judge_clocks(struct judge *j)
{
	const struct node *reference = reference_find(j);

	FOR_EACH_NODE (n, j) {
		if (n->is_tested && field_is(n->serving, "domain.state", "clock"))
			continue; /* admission_judge() reports that */
		if (controller_distance_s(n) > TOLERATED_S)
			difference_report(j, n, controller_distance_s(n),
					  ahead_of_controller_s(n) > 0, "the domain controller");
		else if (reference != NULL && clock_s(n) != 0 &&
			 distance_s(n, reference) > TOLERATED_S)
			difference_report(j, n, distance_s(n, reference),
					  clock_s(n) > clock_s(reference), reference->name);
	}
}
