/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fencing.c: the fencing gate (invariant I5): what was active in the newest generation and is gone
 * must be certain to write no more. It has left or was revoked (its supervisor retired its files),
 * it was fenced after it was admitted, or its node is back with a new boot id, which a daemon takes
 * only after it has retired what its predecessor left.
 *
 * Pacemaker fences lost nodes by itself. With quorum one member asks for it, too, unless the admin has ruled
 * that out (asker.c): at once where the lost ones cannot have quorum and do the same, or a node lives without
 * its daemon; else late, when a supervisor is there that should have revoked its engine by now, or when nothing
 * has happened. But a cold start has running nodes fenced only if more than half of the servers take part.
 */
#include <stdlib.h>
#include "membership.h"

#define FENCE_RETRY_MS	   10000
#define FENCE_RETRY_MAX_MS 60000
#define AT_ONCE_MS	   100	/* a supervisor that leaves in order sends LEFT first */
#define UNSUPERVISED_MS	   1000 /* where both halves of a cluster might ask */
#define IN_TURN_MS	   100
#define ANSWER_MAX_MS	   30000

/* Is it certain that inc can write no more? */
static bool departed_is_over(struct core *c, struct incarnation inc)
{
	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];

		/* here still (evicted ones retire by themselves: not over), or back as another */
		if (pnn_equal(m->pnn, inc.pnn))
			return m->boot_id != 0 && m->boot_id != inc.boot_id;
	}
	return fact_known(c, inc);
}

/* A member is waited for only when it was evicted: it retires by itself */
static bool member_is_here(const struct core *c, struct incarnation inc)
{
	const struct member *m = view_member(c, inc.pnn);

	return m != NULL && m->boot_id == inc.boot_id && m->kept_out != REASON_EVICTED;
}

/* Without an active member perhaps no node here knows what was started elsewhere */
static bool view_is_cold(const struct core *c)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (c->view->member[i].active_generation != 0)
			return false;
	return true;
}

static size_t view_takes_part(const struct core *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->view->n; i++)
		n += c->view->member[i].has_state && c->view->member[i].is_compatible;
	return n;
}

/* A few nodes that start must not fence others that are running, and on which an admin may have stopped cotdb. One of
 * two is not few. */
static bool view_is_few(const struct core *c)
{
	bool is_any_on = false;

	for (size_t i = 0; i < c->membership->departed_n; i++)
		is_any_on |= core_node_is_in_ring(c, c->membership->departed[i].inc.pnn);
	return is_any_on && view_is_cold(c) && awaited_servers(c) > 2 &&
	       view_takes_part(c) <= awaited_servers(c) / 2;
}

const struct departed *departed_find(const struct core *c, struct incarnation inc)
{
	for (size_t i = 0; i < c->membership->departed_n; i++)
		if (incarnation_equal(c->membership->departed[i].inc, inc))
			return &c->membership->departed[i];
	return NULL;
}

/* The list of those still waited for, made anew, with what was known of each kept */
static void departed_update(struct core *c)
{
	struct departed *list =
	    core_alloc((c->membership->known_n + c->membership->started_n + 1) * sizeof(*list));
	size_t n = 0;

	size_t started_n = view_is_cold(c) ? c->membership->started_n : 0;

	for (size_t i = 0; i < c->membership->known_n + started_n; i++) {
		struct incarnation inc = i < c->membership->known_n
					     ? c->membership->known[i]
					     : c->membership->started[i - c->membership->known_n];
		const struct departed *old = departed_find(c, inc);

		if (i >= c->membership->known_n &&
		    incarnation_is_in(c->membership->known, c->membership->known_n, inc))
			continue;
		if (member_is_here(c, inc) || departed_is_over(c, inc) ||
		    incarnation_equal(inc, c->config.self) || awaited_is_voter(c, inc))
			continue;
		if (old != NULL) {
			list[n] = *old;
		} else {
			list[n].inc = inc;
			list[n].since_ms = core_now(c);
		}
		list[n].has_left_ring |= !node_get(c, inc.pnn)->is_in_ring;
		list[n].was_vetoed |= asker_veto(c, inc.pnn) != NULL;
		n++;
	}
	free(c->membership->departed);
	c->membership->departed = list;
	c->membership->departed_n = n;
}

/* What is so about a departed incarnation and its node */
enum {
	LOSS_COLD = 1 << 0,	  /* no member of the view is active */
	LOSS_ASKED = 1 << 1,	  /* its node's fencing was requested, with quorum ever since */
	LOSS_VETOED = 1 << 2,	  /* the admin had ruled that out for a while */
	LOSS_IN_RING = 1 << 3,	  /* its node is in corosync's ring */
	LOSS_RETURNED = 1 << 4,	  /* ... but has left it in between */
	LOSS_SUPERVISED = 1 << 5, /* its supervisor is there */
	LOSS_AT_ONCE = 1 << 6,	  /* fence_at_once has effect */
	LOSS_FROZEN = 1 << 7,	  /* this node has lost quorum in its generation */
};
enum wait { WAIT_AT_ONCE, WAIT_UNSUPERVISED, WAIT_REVOKE, WAIT_GRACE, WAIT_LONGEST };

/* How long a fencing is left to others. The first row that fits counts. */
static const struct fencing_wait {
	unsigned int with, without;
	enum wait wait;
} fencing_waits[] = {
	/* It was fenced and left the ring, but may have run another engine: it had its time */
	{ LOSS_COLD | LOSS_ASKED, LOSS_IN_RING, WAIT_AT_ONCE },
	/* Its node may be slower to start */
	{ LOSS_COLD, 0, WAIT_LONGEST },
	/* Pacemaker has its turn first: it may start the daemon there, or fence the node itself */
	{ LOSS_VETOED, 0, WAIT_LONGEST },
	/* Its supervisor should send REVOKED */
	{ LOSS_IN_RING | LOSS_SUPERVISED, 0, WAIT_REVOKE },
	/* Its node may be starting again */
	{ LOSS_IN_RING | LOSS_RETURNED, 0, WAIT_GRACE },
	/* Nothing can retire its databases, and Pacemaker notices that only with its next monitor */
	{ LOSS_IN_RING | LOSS_AT_ONCE, 0, WAIT_AT_ONCE },
	{ LOSS_IN_RING, 0, WAIT_UNSUPERVISED },
	/* Pacemaker fences it anyway, but takes seconds to begin. After a loss of quorum it may come back. */
	{ LOSS_AT_ONCE, LOSS_FROZEN, WAIT_AT_ONCE },
	{ 0, 0, WAIT_GRACE },
};

static unsigned int departed_loss(const struct core *c, const struct departed *d,
				  const struct node *n)
{
	return (view_is_cold(c) ? LOSS_COLD : 0) | (n->is_fence_asked ? LOSS_ASKED : 0) |
	       (d->was_vetoed ? LOSS_VETOED : 0) | (n->is_in_ring ? LOSS_IN_RING : 0) |
	       (d->has_left_ring ? LOSS_RETURNED : 0) | (n->has_supervisor ? LOSS_SUPERVISED : 0) |
	       (c->config.fences_at_once ? LOSS_AT_ONCE : 0) | (c->is_frozen ? LOSS_FROZEN : 0);
}

static uint32_t departed_wait_ms(const struct core *c, const struct departed *d,
				 const struct node *n)
{
	const uint32_t grace_ms = c->config.fence_grace_ms, revoke_ms = c->config.revoke_timeout_ms;
	const uint32_t wait_ms[] = {
		[WAIT_AT_ONCE] = AT_ONCE_MS,
		[WAIT_UNSUPERVISED] = UNSUPERVISED_MS,
		[WAIT_REVOKE] = revoke_ms,
		[WAIT_GRACE] = grace_ms,
		[WAIT_LONGEST] = grace_ms > revoke_ms ? grace_ms : revoke_ms,
	};
	const struct fencing_wait *row = fencing_waits;
	unsigned int loss = departed_loss(c, d, n);

	while ((loss & row->with) != row->with || (loss & row->without) != 0)
		row++;
	return wait_ms[row->wait];
}

static void departed_wait_anew(struct core *c)
{
	for (size_t i = 0; i < c->membership->departed_n; i++) {
		c->membership->departed[i].wait_ms = 0;
		c->membership->departed[i].request_ms = 0;
	}
}

void fencing_reset_waits(struct core *c)
{
	departed_wait_anew(c);
	for (size_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL)
			c->node[i]->is_fence_asked = false;
}

/* Pacemaker may choose any node of the ring to fence another one. If that is to be fenced itself, or is
 * being fenced, the other one's fencing ends by its time-out only. */
static bool fencing_is_in_turn(struct core *c, const struct departed *d, const struct node *n)
{
	for (size_t i = 0; i < c->membership->departed_n; i++) {
		const struct departed *other = &c->membership->departed[i];

		if (other != d && other->asked_ms != 0 &&
		    core_now(c) < other->asked_ms + ANSWER_MAX_MS &&
		    (n->is_in_ring || node_get(c, other->inc.pnn)->is_in_ring ||
		     pnn_equal(other->inc.pnn, n->pnn)))
			return false;
	}
	return true;
}

/* Ask for fencing where it does not seem to come by itself */
static void departed_request(struct core *c, struct departed *d)
{
	uint64_t now = core_now(c), back_off;
	struct node *n = node_get(c, d->inc.pnn);
	uint32_t wait_ms = departed_wait_ms(c, d, n);

	if (!asker_may_ask(c, d->inc.pnn)) {
		d->wait_ms = d->tries = 0;
		d->request_ms = 0;
		d->result[0] = '\0';
		return;
	}
	/* also when a request has failed: its node may have come back meanwhile, and be starting */
	if (wait_ms != d->wait_ms) {
		d->wait_ms = wait_ms;
		if (d->tries == 0 || d->request_ms < now + wait_ms)
			d->request_ms = now + wait_ms;
	}
	if (now < d->request_ms)
		return;
	if (!fencing_is_in_turn(c, d, n)) {
		d->request_ms = now + IN_TURN_MS;
		return;
	}
	n->is_fence_asked = true;
	d->asked_ms = now;
	back_off = (uint64_t)FENCE_RETRY_MS << (d->tries < 3 ? d->tries : 3);
	d->tries++;
	d->request_ms = now + (back_off < FENCE_RETRY_MAX_MS ? back_off : FENCE_RETRY_MAX_MS);
	core_log(c, CORE_LOG_WARNING,
		 "asking Pacemaker to fence a lost node | node=%s try=%u waited_ms=%llu",
		 node_label(c, d->inc.pnn).text, d->tries, (unsigned long long)(now - d->since_ms));
	asker_request(c, d->inc);
}

/* Two halves that both have quorum and fence each other at once would both be gone. auto_tie_breaker leaves exactly one
 * quorate (votequorum(5)); two_node does not, and of two nodes that are cut off from each other one has to be fenced.
 * An engine does not start with allow_unfenced then; one that is active waits for fencing from now on. */
void core_fencing_rules(struct core *c, bool fences_at_once, bool allow_unfenced, bool has_two_node,
			uint32_t nodes)
{
	c->config.nodes = nodes;
	c->config.has_two_node = has_two_node;
	c->config.fences_at_once = fences_at_once && !has_two_node && nodes > 2;
	c->config.allow_unfenced = allow_unfenced && !has_two_node;
	if (allow_unfenced && has_two_node)
		core_log(
		    c, CORE_LOG_ERROR,
		    "allow_unfenced no longer has any effect: %s; a lost node has to be fenced",
		    reason_row(REASON_UNFENCED_TWO_NODE)->text);
}

/* Without an active member, no node here knows what runs on a node whose supervisor has not
 * reported it */
static const struct node *untold_find(struct core *c)
{
	if (!view_is_cold(c))
		return NULL;
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL && c->node[i]->is_untold &&
		    (node_is_self(c, c->node[i]->pnn) || view_member(c, c->node[i]->pnn) == NULL))
			return c->node[i];
	return NULL;
}

/* Closes the gate if the admin has to act before some departed node can be fenced */
static bool departed_is_vetoed(struct core *c)
{
	char text[GATE_TEXT_SIZE];

	for (size_t i = 0; i < c->membership->departed_n; i++) {
		if (!asker_text(c, c->membership->departed[i].inc.pnn, text, sizeof(text)))
			continue;
		gate_set(c, CORE_GATE_FENCING, false,
			 view_is_cold(c) ? REASON_COLD_START : REASON_FENCING_PENDING, "%s", text);
		return true;
	}
	return false;
}

bool fencing_check(struct core *c)
{
	const struct node *untold = untold_find(c);
	const struct departed *d;
	bool is_few;
	char missing[AWAITED_SIZE];

	departed_update(c);
	is_few = view_is_few(c);
	if (c->membership->departed_n == 0 && untold != NULL && !c->config.allow_unfenced) {
		gate_set(c, CORE_GATE_FENCING, false, REASON_FENCING_PENDING,
			 "%s has not reported whether it runs an engine",
			 node_name(c, untold->pnn));
		return false;
	}
	if (c->membership->departed_n == 0 || c->config.allow_unfenced) {
		gate_set(c, CORE_GATE_FENCING, true, REASON_NONE, "%s", "");
		return true;
	}
	if (!is_few && departed_is_vetoed(c))
		return false;
	d = &c->membership->departed[0];
	awaited_departed(c, missing, sizeof(missing));
	gate_set(c, CORE_GATE_FENCING, false,
		 d->result[0] && !is_few ? REASON_FENCING_FAILED
		 : view_is_cold(c)	 ? REASON_COLD_START
					 : REASON_FENCING_PENDING,
		 "missing: %s; %zu of %u nodes take part; requests=%u%s%s", missing,
		 view_takes_part(c), awaited_servers(c), d->tries,
		 d->result[0] ? " last_error=" : "", d->result);
	return false;
}

/*
 * A node that was stopped first has not heard the others' LEFT, but Pacemaker has seen their stops succeed, which they do
 * only with the databases retired. The CIB may lag, so this counts only for an incarnation that is older than any CIB
 * that this engine has read: it is from this node's disk, and no supervisor has reported it since.
 */
static bool departed_was_stopped(struct core *c, struct incarnation inc)
{
	const struct membership *all = c->membership;
	const struct node *n = node_get(c, inc.pnn);
	const uint16_t vetoes = all->vetoes[inc.pnn.v], harmless = VETO_BIT(VETO_DAEMON_STOPPED) |
								   VETO_BIT(VETO_STOPPED) |
								   VETO_BIT(VETO_ON_FAIL);

	/* With any other veto, or if the node is lost, Pacemaker may not know what runs there */
	if ((vetoes & ~harmless) != VETO_STOP_IS_PROVEN ||
	    (!n->is_in_ring && (vetoes & VETO_BIT(VETO_STOPPED)) == 0))
		return false;
	return view_is_cold(c) && !all->lacks_fencer && !c->node[c->self.v]->is_untold &&
	       !n->has_supervisor && n->started_boot_id == 0 &&
	       incarnation_is_in(all->past, all->past_n, inc);
}

bool gate_fencing(struct core *c)
{
	if (fencing_check(c))
		return true;
	for (size_t i = 0; i < c->membership->departed_n; i++) {
		struct departed *d = &c->membership->departed[i];

		if (d->is_stop_sent || !departed_was_stopped(c, d->inc))
			continue;
		d->is_stop_sent = true;
		mcast_send_fact(c, d->inc, FACT_LEFT);
	}
	if (view_is_few(c) || !asker_is_self(c)) {
		departed_wait_anew(c);
		return false;
	}
	for (size_t i = 0; i < c->membership->departed_n; i++)
		departed_request(c, &c->membership->departed[i]);
	return false;
}

/* When the next request is due */
uint64_t fencing_deadline(const struct core *c)
{
	uint64_t t = UINT64_MAX;

	for (size_t i = 0; i < c->membership->departed_n; i++)
		if (c->membership->departed[i].request_ms != 0 &&
		    c->membership->departed[i].request_ms < t)
			t = c->membership->departed[i].request_ms;
	return t;
}
