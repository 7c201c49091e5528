/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_serving.c: which addresses this node gives up, because it cannot serve what another node can. They are barred
 * as for a lost link. No system calls.
 *
 * Each node has its own tests (daemon/common/serving.h) and those of the others. A host is another active node that runs
 * smbd, has a link for the address, and has not given up addresses itself.
 *
 *   give up     for SERVING_GRACE_MS a host has had no fault that this node lacks, and has kept passing a test that
 *               this node fails
 *   take back   for SERVING_HOLD_MS this node has had no fault; or at once, if every host has a fault that this node
 *               lacks, or if there is no host and the address is nowhere
 *
 * So the best node never gives up, and nothing moves when all have the same fault, or different ones. The grace is longer
 * than the nodes differ in noticing a stall, or its end. A host's word has to be recent, because storage also stalls when
 * that host has died. What is not known bars nothing.
 *
 * Pacemaker may have other reasons not to place the address on a host. If it stays nowhere, this node takes it back,
 * because some shares may still work. Those reasons may end, so it tries again, less often each time.
 */
#include "address_book.h"

#include <stdio.h>
#include "lib/utf8.h"

struct book_node *book_node_find(const struct address_book *b, uint32_t pnn)
{
	for (size_t i = 0; i < b->nodes; i++)
		if (b->node[i].pnn == pnn)
			return &b->node[i];
	return NULL;
}

/* A mount's fault comes before its effect on all shares */
static const struct serving_test *fault_of(const struct serving_tests *t)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->list[i].result == SERVING_FAILS)
			return &t->list[i];
	return NULL;
}

bool book_node_fault(const struct book_node *n, char text[BOOK_FAULT_SIZE])
{
	const struct serving_test *t = fault_of(&n->tests);
	bool is_mount = t != NULL && t->name[0] == '/';

	(void)snprintf(text, BOOK_FAULT_SIZE, "%s%s%s", is_mount ? t->name : "",
		       is_mount ? " " : "", t != NULL ? t->why : "its fault has only just ended");
	utf8_clean(text);
	return t != NULL;
}

bool book_has_fault_elsewhere(const struct address_book *b)
{
	for (size_t i = 0; i < b->nodes; i++)
		if (fault_of(&b->node[i].tests) != NULL)
			return true;
	return false;
}

/* The test of that name; for a folder at which the node has no mount, that of the nearest mount above it */
static enum serving_result result_of(const struct serving_tests *t, const char *name)
{
	const struct serving_test *found = serving_test_find(t, name);
	char folder[SERVING_NAME_SIZE], *slash;

	(void)snprintf(folder, sizeof(folder), "%s", name);
	while (found == NULL && (slash = strrchr(folder, '/')) != NULL) {
		*slash = '\0';
		found = serving_test_find(t, folder[0] != '\0' ? folder : "/");
	}
	return found != NULL ? found->result : SERVING_UNKNOWN;
}

/* Whether `b` has this result for some test that `a` fails */
static bool has_result_for_fault(const struct serving_tests *a, const struct serving_tests *b,
				 enum serving_result result)
{
	for (size_t i = 0; i < a->n; i++)
		if (a->list[i].result == SERVING_FAILS && result_of(b, a->list[i].name) == result)
			return true;
	return false;
}

static void host_compare(const struct address_book *b, struct book_node *host, uint64_t now_ms)
{
	host->is_no_worse = !has_result_for_fault(&host->tests, &b->own.tests, SERVING_WORKS) &&
			    !has_result_for_fault(&host->tests, &b->own.tests, SERVING_UNKNOWN);
	host->is_better = host->is_no_worse && now_ms - host->heard_ms < SERVING_RECENT_MS &&
			  has_result_for_fault(&b->own.tests, &host->tests, SERVING_WORKS);
}

struct hosts {
	bool has_any, has_no_worse, has_better;
};

static struct hosts hosts_of(const struct address_book *b, const struct book_address *a,
			     const uint32_t *others, size_t n_others)
{
	struct hosts h = { false, false, false };

	for (size_t i = 0; i < n_others; i++) {
		const struct book_node *n = book_node_find(b, others[i]);

		if (n == NULL || n->tests.n == 0 || n->has_given_up ||
		    book_claim_find(b, CLAIM_NO_LINK, n->pnn, &a->ip) != NULL)
			continue;
		h.has_any = true;
		h.has_no_worse |= n->is_no_worse;
		h.has_better |= n->is_better;
	}
	return h;
}

static void unwanted_settle(const struct address_book *b, struct book_address *a, bool has_fault,
			    uint64_t now_ms)
{
	struct address_serving *s = &a->serving;
	bool is_nowhere = a->pnn == CORE_UNKNOWN_PNN;

	if (!s->is_given_up || !is_nowhere || b->awaits_fencing)
		s->placed_ms = now_ms;
	if (!has_fault || (!is_nowhere && a->pnn != b->self)) {
		s->is_unwanted = false;
		s->back_off_ms = 0;
	} else if (s->is_unwanted) {
		s->is_unwanted = is_nowhere || now_ms < s->retry_ms;
	} else if (now_ms - s->placed_ms >= SERVING_NOWHERE_MS) {
		s->is_unwanted = true;
		s->back_off_ms = s->back_off_ms == 0 ? SERVING_RETRY_MS : 2 * s->back_off_ms;
		if (s->back_off_ms > SERVING_RETRY_MAX_MS)
			s->back_off_ms = SERVING_RETRY_MAX_MS;
		s->retry_ms = now_ms + s->back_off_ms;
	}
}

static void address_settle(struct address_book *b, struct book_address *a, bool has_fault,
			   struct hosts h, uint64_t now_ms)
{
	struct address_serving *s = &a->serving;
	bool should =
	    has_fault && !s->is_unwanted && (s->is_given_up ? h.has_no_worse : h.has_better);
	/* A node that knows nothing of itself cannot say that a host is worse */
	bool is_needed = s->is_unwanted || (h.has_any ? !h.has_no_worse && b->own.tests.n > 0
						      : a->pnn == CORE_UNKNOWN_PNN);

	if (should != s->should_give_up)
		s->since_ms = now_ms;
	s->should_give_up = should;
	if (should == s->is_given_up || now_ms - s->since_ms < (should	    ? SERVING_GRACE_MS
								: is_needed ? 0
									    : SERVING_HOLD_MS))
		return;
	s->is_given_up = should;
	b->bar_version++;
}

void book_serving_settle(struct address_book *b, const uint32_t *others, size_t n_others,
			 uint64_t now_ms)
{
	bool has_given_up = false, has_fault = fault_of(&b->own.tests) != NULL;

	for (size_t i = 0; i < b->nodes; i++)
		host_compare(b, &b->node[i], now_ms);
	for (size_t i = 0; i < b->n; i++) {
		struct book_address *a = &b->list[i];

		/* Pacemaker does not move one that only service_addresses names */
		if (a->resource[0] == '\0')
			continue;
		unwanted_settle(b, a, has_fault, now_ms);
		address_settle(b, a, has_fault, hosts_of(b, a, others, n_others), now_ms);
		has_given_up |= a->serving.is_given_up;
	}
	b->version += has_given_up != b->own.has_given_up;
	b->own.has_given_up = has_given_up;
}
