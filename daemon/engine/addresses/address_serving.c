/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_serving.c: which addresses this node gives up, because it cannot serve what another node can. They are
 * excluded as for a lost link. No system calls.
 *
 * A host is another active node that runs smbd, has a link for the address, and has not given up addresses itself.
 * daemon/common/serving_judge.c compares this node with each.
 *
 *   give up     a host has been better for long enough: see fault_delay_ms()
 *   take back   for SERVING_HOLD_MS this node has had no fault; or at once, if every host is worse, or if there is no
 *               host and the address is nowhere
 *
 * So the best node never gives up, and what is not known excludes nothing.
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

bool book_node_fault(const struct book_node *n, char text[BOOK_FAULT_SIZE])
{
	const struct serving_test *t = serving_fault(&n->tests);
	bool is_mount = t != NULL && t->name[0] == '/';

	(void)snprintf(text, BOOK_FAULT_SIZE, "%s%s%s", is_mount ? t->name : "",
		       is_mount ? " " : "", t != NULL ? t->why : "its fault has only just ended");
	utf8_clean(text);
	return t != NULL;
}

bool book_has_fault_elsewhere(const struct address_book *b)
{
	for (size_t i = 0; i < b->nodes; i++)
		if (serving_fault(&b->node[i].tests) != NULL)
			return true;
	return false;
}

static bool has_wrong_accounts(const struct book_node *n)
{
	const struct serving_test *t = serving_test_find(&n->tests, SERVING_ACCOUNTS);

	return t != NULL && t->result == SERVING_FAILS;
}

static void host_compare(const struct address_book *b, struct book_node *host, uint64_t now_ms)
{
	const struct serving_node pair[] = {
		{ .role = ROLE_SERVER, .tests = b->own.tests },
		{ .role = ROLE_SERVER,
		  .tests = host->tests,
		  .age_ms = now_ms - host->last_report_ms },
	};
	struct serving_verdict v = serving_judge(&(struct serving_picture){ pair, 2 }, pair);

	host->is_substitute = v.has_substitute;
	host->cure = v.cure;
}

struct hosts {
	bool has_any, has_substitute;
	enum serving_cure cure;
};

static struct hosts hosts_of(const struct address_book *b, const struct book_address *a,
			     const uint32_t *others, size_t n_others)
{
	struct hosts h = { false, false, CURE_NEVER };

	for (size_t i = 0; i < n_others; i++) {
		const struct book_node *n = book_node_find(b, others[i]);

		if (n == NULL || n->tests.n == 0 || n->has_given_up ||
		    book_claim_find(b, CLAIM_NO_LINK, n->pnn, &a->ip) != NULL)
			continue;
		h.has_any = true;
		h.has_substitute |= n->is_substitute;
		if (n->cure < h.cure)
			h.cure = n->cure;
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

static void move_note(const struct address_book *b, struct book_address *a, uint64_t now_ms)
{
	const struct book_node *n = a->pnn == b->self ? &b->own : book_node_find(b, a->pnn);
	struct address_serving *s = &a->serving;

	if (a->pnn == CORE_UNKNOWN_PNN)
		return;
	if (a->pnn != s->holder && s->is_leaving)
		s->moved_ms = now_ms;
	s->holder = a->pnn;
	s->is_leaving = n != NULL && n->has_given_up;
}

/*
 * How long a fault is tolerated. The grace period exceeds the spread with which nodes notice a stall, or its end.
 *
 *                   with clients            after a recent move     idle     idle, after a recent move
 *   CURE_AT_ONCE    grace                   grace                   grace    grace
 *   CURE_SOON       share_fault_delay       three times that        grace    share_fault_delay
 *   CURE_LATE       share_fault_delay       never                   grace    share_fault_delay
 *   CURE_IF_IDLE    never                   never                   grace    share_fault_delay
 *
 * A node with the wrong accounts is not to get an address at all.
 */
static uint64_t fault_delay_ms(const struct address_book *b, const struct book_address *a,
			       enum serving_cure cure, uint64_t delay_ms, uint64_t now_ms)
{
	bool is_recent;

	if (!a->is_here && has_wrong_accounts(&b->own))
		return 0;
	if (cure == CURE_AT_ONCE)
		return SERVING_GRACE_MS;
	if (delay_ms < SERVING_GRACE_MS)
		delay_ms = SERVING_GRACE_MS;
	is_recent = a->pnn == b->self && a->serving.moved_ms != 0 &&
		    now_ms - a->serving.moved_ms < SERVING_CALM_TIMES * delay_ms;
	if (a->serving.is_idle)
		return is_recent ? delay_ms : SERVING_GRACE_MS;
	if (cure == CURE_IF_IDLE || (cure == CURE_LATE && is_recent))
		return UINT64_MAX;
	return is_recent ? SERVING_AGAIN_TIMES * delay_ms : delay_ms;
}

/* Whether a condition has held for for_ms. Keeps *since_ms up to date. */
static bool has_lasted(uint64_t *since_ms, bool is_so, uint64_t for_ms, uint64_t now_ms)
{
	if (!is_so || *since_ms == 0)
		*since_ms = is_so ? now_ms : 0;
	return is_so && now_ms - *since_ms >= for_ms;
}

static void address_settle(struct address_book *b, struct book_address *a, bool has_fault,
			   struct hosts h, uint64_t delay_ms, uint64_t now_ms)
{
	struct address_serving *s = &a->serving;
	bool has_reason = has_fault && h.has_substitute && !s->is_unwanted;
	/* A node that knows nothing of itself cannot say that a host is worse */
	bool is_needed = s->is_unwanted || (h.has_any ? !h.has_substitute && b->own.tests.n > 0
						      : a->pnn == CORE_UNKNOWN_PNN);
	bool takes_back =
	    has_lasted(&s->needless_ms, !has_reason, is_needed ? 0 : SERVING_HOLD_MS, now_ms);
	bool gives_up = false;

	for (enum serving_cure i = CURE_AT_ONCE; i < CURE_NEVER; i++)
		gives_up |= has_lasted(&s->avoidable_ms[i], has_reason && h.cure <= i,
				       fault_delay_ms(b, a, i, delay_ms, now_ms), now_ms);
	if (s->is_given_up ? takes_back : gives_up) {
		s->is_given_up = !s->is_given_up;
		b->exclusion_version++;
	}
}

void book_serving_settle(struct address_book *b, const uint32_t *others, size_t n_others,
			 uint64_t delay_ms, uint64_t now_ms)
{
	bool has_given_up = false, has_fault = serving_fault(&b->own.tests) != NULL;

	for (size_t i = 0; i < b->nodes; i++)
		host_compare(b, &b->node[i], now_ms);
	for (size_t i = 0; i < b->n; i++) {
		struct book_address *a = &b->list[i];

		/* Pacemaker does not move an address that only service_addresses names */
		if (a->resource[0] == '\0')
			continue;
		move_note(b, a, now_ms);
		unwanted_settle(b, a, has_fault, now_ms);
		address_settle(b, a, has_fault, hosts_of(b, a, others, n_others), delay_ms, now_ms);
		has_given_up |= a->serving.is_given_up;
	}
	b->version += has_given_up != b->own.has_given_up;
	b->own.has_given_up = has_given_up;
}
