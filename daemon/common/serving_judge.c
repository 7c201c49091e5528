/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * serving_judge.c: see serving_judge.h. Compared with a node, another server is
 *
 *   no worse   if it has no fault that the node lacks, or if it admits clients and the node does not
 *   better     if it is no worse, admits clients, and has just passed a test that the node fails
 *
 * So no node is better when all have the same fault, or when each lacks other shares.
 */
#include "serving_judge.h"

#include <stdio.h>
#include <string.h>

enum serving_cure serving_cure(struct serving_effect effect)
{
	if (effect.stops == STOPS_NOBODY)
		return CURE_NEVER;
	if (effect.course == COURSE_FOLLOWS)
		return CURE_IF_IDLE;
	if (effect.stops == STOPS_CONNECTED && effect.course == COURSE_LASTS)
		return CURE_AT_ONCE;
	return effect.impact == IMPACT_SOME ? CURE_LATE : CURE_SOON;
}

static bool is_fault(const struct serving_test *t)
{
	return t->result == SERVING_FAILS && t->effect.impact != IMPACT_NONE;
}

static bool is_worse(const struct serving_test *t, const struct serving_test *than)
{
	return is_fault(t) && (than == NULL || t->effect.impact < than->effect.impact);
}

/* The tests are sorted by name, so a mount's fault comes before its effects */
const struct serving_test *serving_fault(const struct serving_tests *t)
{
	const struct serving_test *worst = NULL;

	for (size_t i = 0; i < t->n; i++)
		if (is_worse(&t->list[i], worst))
			worst = &t->list[i];
	return worst;
}

bool serving_admits_nobody(const struct serving_test *fault)
{
	return fault != NULL && fault->effect.impact < IMPACT_SOME;
}

static bool admits_nobody(const struct serving_node *n)
{
	return serving_admits_nobody(serving_fault(&n->tests));
}

static enum serving_extent extent_of(const struct serving_node *n)
{
	if (n->role != ROLE_SERVER)
		return SERVES_NOT_MEANT;
	if (n->tests.n == 0 || n->age_ms >= SERVING_RECENT_MS)
		return SERVES_UNKNOWN;
	if (serving_fault(&n->tests) == NULL)
		return SERVES_ALL;
	return admits_nobody(n) ? SERVES_NOBODY : SERVES_SOME;
}

/* The result of the test with that name. Where the node has no mount, the nearest mount above counts. */
static enum serving_result result_of(const struct serving_node *n, const char *name)
{
	const struct serving_test *found = serving_test_find(&n->tests, name);
	char path[SERVING_NAME_SIZE], *slash;

	(void)snprintf(path, sizeof(path), "%s", name);
	while (found == NULL && (slash = strrchr(path, '/')) != NULL) {
		*slash = '\0';
		found = serving_test_find(&n->tests, path[0] != '\0' ? path : "/");
	}
	return found != NULL ? found->result : SERVING_UNKNOWN;
}

static bool has_fault_cured(const struct serving_node *n, enum serving_cure cure)
{
	for (size_t i = 0; i < n->tests.n; i++)
		if (is_fault(&n->tests.list[i]) && serving_cure(n->tests.list[i].effect) == cure)
			return true;
	return false;
}

static bool is_no_worse(const struct serving_node *other, const struct serving_node *n)
{
	if (other == n || other->role != ROLE_SERVER || other->tests.n == 0)
		return false;
	if (admits_nobody(n) && !admits_nobody(other))
		return true;
	for (size_t i = 0; i < other->tests.n; i++)
		if (is_fault(&other->tests.list[i]) &&
		    result_of(n, other->tests.list[i].name) != SERVING_FAILS)
			return false;
	return true;
}

struct serving_verdict serving_judge(const struct serving_picture *p, const struct serving_node *n)
{
	struct serving_verdict v = { .extent = extent_of(n),
				     .fault = serving_fault(&n->tests),
				     .cure = CURE_NEVER };

	for (const struct serving_node *other = p->node; other < p->node + p->n; other++) {
		if (!is_no_worse(other, n))
			continue;
		v.has_substitute = true;
		/* Users who still work here would find no room on a node that is full */
		if (extent_of(other) < SERVES_SOME ||
		    (has_fault_cured(other, CURE_IF_IDLE) && !has_fault_cured(n, CURE_AT_ONCE)))
			continue;
		for (const struct serving_test *t = n->tests.list; t < n->tests.list + n->tests.n;
		     t++) {
			if (!is_fault(t) || result_of(other, t->name) != SERVING_WORKS)
				continue;
			if (is_worse(t, v.avoidable))
				v.avoidable = t;
			if (serving_cure(t->effect) < v.cure)
				v.cure = serving_cure(t->effect);
		}
	}
	return v;
}
