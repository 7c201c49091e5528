/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_failures.c: service addresses that a failure would ban from a node for good, and those that fail whenever
 * their switch restarts (check.h).
 *
 * Pacemaker bans a resource from a node after a failed start, and after a hard error of any action, such as "not
 * installed". start-failure-is-fatal=false lifts only the first ban; a failure-timeout ends both.
 */
#include "config.h"
#include "check.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/address_agent.h"
#include "tools/common/fix_text.h"
#include "tools/layout/layout.h"

/* Whether only the agent's default says if the address fails without a link */
static bool leaves_it_to_agent(const struct cib_primitive *p)
{
	const struct cib_value v = cib_param(p, ADDRESS_LINK_CHECK);

	return strcmp(p->type, "IPaddr2") == 0 && v.open_set == NULL &&
	       (v.text == NULL || v.text[0] == '\0');
}

static bool may_fail_without_link(const struct cib_primitive *p, bool is_live)
{
	if (leaves_it_to_agent(p))
		return is_live && address_agent_link_check() >= LINK_CHECK_ON;
	return cib_is_true(cib_param(p, ADDRESS_LINK_CHECK).text, false);
}

static void retry_check(const struct cib *cib, const struct cib_primitive *p, bool is_live,
			struct cib_findings *f)
{
	const struct cib_value v = cib_meta(cib, p, "failure-timeout");
	const size_t before = f->n;

	if (v.open_set != NULL || cib_time_ms(v.text, 0) > 0)
		return;
	cib_findings_add(f, CIB_RULE_ADDRESS_RETRY, 0, "%s", p->id);
	cib_findings_cure(f, FIX_SET_META("failure-timeout", "%s") "%s",
			  layout_address_failure_timeout(cib, p), cib_word(p->id).text);
	/* Other failures of an address are rare, and an upgrade of cotdb alone should not turn health to a warning */
	if (f->n > before && !may_fail_without_link(p, is_live))
		f->list[before].severity = CIB_INFO;
}

/* The fix restarts its address. So only the first has one, and pasting all fixes does not reset all clients at once. */
static void link_check_report(const struct cib_primitive *first, size_t n, struct cib_findings *f)
{
	if (n == 1)
		cib_findings_add(f, CIB_RULE_ADDRESS_LINK_CHECK, 0, "%s", first->id);
	else
		cib_findings_add(f, CIB_RULE_ADDRESS_LINK_CHECK, 0,
				 "%s and %zu more; fix this one, then check again", first->id,
				 n - 1);
	cib_findings_cure(f,
			  "at a quiet time, because this restarts the address and resets its "
			  "clients: " FIX_SET_PARAMETER(ADDRESS_LINK_CHECK, "false") "%s",
			  cib_word(first->id).text);
}

void check_address_failures(const struct cib *cib, bool is_live, struct cib_findings *f)
{
	bool *is_service = calloc(cib->n_primitives + 1, sizeof(bool));
	const struct cib_primitive *first = NULL;
	size_t n_failing = 0;

	if (is_service == NULL || cib_movable(cib, is_service) != 0) {
		f->is_out_of_memory = true;
		free(is_service);
		return;
	}
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (!is_service[i] || p->id == NULL)
			continue;
		retry_check(cib, p, is_live, f);
		if (is_live && leaves_it_to_agent(p) &&
		    address_agent_link_check() == LINK_CHECK_ON && n_failing++ == 0)
			first = p;
	}
	if (first != NULL)
		link_check_report(first, n_failing, f);
	free(is_service);
}
