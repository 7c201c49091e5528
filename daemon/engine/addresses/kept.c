/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kept.c: see the header */
#include "kept.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "address_book.h"
#include "daemon/common/journal.h"
#include "daemon/common/log.h"
#include "daemon/engine/controls/control.h"
#include "lib/monotonic.h"

/* A client whose ARP cache has this node would otherwise go on using an address that Pacemaker has stopped. This is in
 * addition to hang_timeout, for which the holder's engine may be silent. */
#define NOWHERE_S 5U
/* Less than SERVING_GRACE_MS, so it is over when such a fault moves the address */
#define FAULT_S 10U
/* How much later than its processes' ends the CIB may show that smbd has stopped */
#define STOP_S	  15U
#define NO_ANSWER "no answer from the client came through the new node in time"

static bool refuse(char why[KEPT_WHY_SIZE], const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static bool refuse(char why[KEPT_WHY_SIZE], const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(why, KEPT_WHY_SIZE, format, arguments);
	va_end(arguments);
	return false;
}

static const char *name_of(const struct kept *k, uint32_t pnn)
{
	return core_node_name(k->engine->core, pnn_of(pnn));
}

static void reset_report(const struct kept *k, const struct conn_place *p, uint32_t pnn,
			 uint64_t key, size_t n, const char *why)
{
	char ip[CTDB_ADDRESS_TEXT_SIZE];
	struct event event = {
		.kind = EVENT_CONNECTIONS_RESET, .node = name_of(k, pnn), .subject = ip, .key = key
	};

	if (n == 0)
		return;
	ctdb_address_text(&p->ip, ip);
	log_warning("resetting connections that cannot be kept: %s | "
		    "address=%s node=%s connections=%zu",
		    why, ip, event.node, n);
	journal_add(&event, "%zu connection%s to %s on %s reset: %s", n, n == 1 ? "" : "s", ip,
		    event.node, why);
}

static void failure_note(struct kept *k, size_t n, const char *why)
{
	if (n == 0)
		return;
	k->failed_ms = monotonic_ms();
	(void)snprintf(k->failed_why, sizeof(k->failed_why), "%s", why);
}

/* ---- what has to be true ---- */

bool kept_forwards(const struct kept *k, const struct conn_place *p, uint32_t pnn,
		   char why[KEPT_WHY_SIZE])
{
	const struct forwarding *f = k->forwarding;

	if (p != NULL && conn_next_hop(p, pnn) != NULL)
		return true;
	if (pnn != k->conns->self)
		return refuse(why, "%s does not forward for this address", name_of(k, pnn));
	if (k->engine->options->number[OPTION_keep_connections] == 0)
		return refuse(why, "keep_connections is off");
	if (f->is_ready)
		return refuse(why, "%s has no fixed address in that subnet, or uses lvs_support",
			      name_of(k, pnn));
	return refuse(why, "%s cannot forward: %s", name_of(k, pnn),
		      f->error[0] != '\0' ? f->error : "cotdb-forward is not running");
}

/* The first fault that the connected users would escape by reconnecting to another node */
static const struct serving_test *fault_of(const struct serving_tests *tests)
{
	for (const struct serving_test *t = tests->list; t < tests->list + tests->n; t++)
		if (t->result == SERVING_FAILS && t->effect.course != COURSE_FOLLOWS &&
		    (t->effect.stops == STOPS_CONNECTED || t->effect.stops == STOPS_SOME))
			return t;
	return NULL;
}

/* A stall of all nodes, as during a fencing, makes none give up an address */
static bool serves(const struct kept *k, const struct book_address *a, char why[KEPT_WHY_SIZE])
{
	const struct serving_test *t = fault_of(&addresses_book(k->engine)->own.tests);

	if (t == NULL || k->fault_s < FAULT_S ||
	    !(a->serving.is_given_up || a->resource[0] == '\0'))
		return true;
	return refuse(why, "%.80s%s%s", t->name[0] == '/' ? t->name : "",
		      t->name[0] == '/' ? " " : "", t->why);
}

/* Pacemaker chooses the next node, and a late RELEASE_IP would cost its clients their durable handles. So all nodes
 * that may get the address have to forward. */
bool kept_is_possible(const struct kept *k, const struct book_address *a, uint32_t from,
		      char why[KEPT_WHY_SIZE])
{
	const struct engine *e = k->engine;
	const struct conn_place *p = conn_place_find(&k->conns->table, &a->ip, false);
	struct core_node_status n;
	bool has_successor = false;

	if (k->engine->options->number[OPTION_keep_connections] == 0)
		return refuse(why, "keep_connections is off");
	if (e->is_active_passive)
		return refuse(why, "smbd runs on one node at a time");
	if (!kept_forwards(k, p, from, why) || (from == e->pnn && !serves(k, a, why)))
		return false;
	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++) {
		if (n.pnn.v == from || n.state != CORE_NODE_ACTIVE ||
		    !successor_is_started(e, from, n.pnn.v) ||
		    book_claim_find(addresses_book(e), CLAIM_NO_LINK, n.pnn.v, &a->ip) != NULL)
			continue;
		if (!kept_forwards(k, p, n.pnn.v, why))
			return false;
		has_successor = true;
	}
	if (from == e->pnn && a->link.is_down)
		return refuse(why, "%s has lost its link", name_of(k, from));
	return has_successor || refuse(why, "no other node can take the address");
}

static bool may_stay(const struct kept *k, const struct conn_place *p, char why[KEPT_WHY_SIZE])
{
	const struct book_address *a = book_find(addresses_book(k->engine), &p->ip);

	if (a == NULL)
		return refuse(why, "it is no longer a service address");
	if (a->link.is_down && a->link.is_excluded)
		return refuse(why, "%s has lost its link", name_of(k, k->conns->self));
	if (!kept_forwards(k, p, k->conns->self, why) || !serves(k, a, why))
		return false;
	if (p->holder != CONN_NO_NODE) /* the proof shows whether it forwards */
		return true;
	return p->kept.nowhere_s <
		   k->engine->options->number[OPTION_hang_timeout] / 1000 + NOWHERE_S ||
	       refuse(why, "no node has taken the address");
}

/* ---- giving up ---- */

static struct conn *known_find(const struct kept *k, const struct ctdb_connection *c)
{
	struct conn_place *p = conn_place_find(&k->conns->table, &c->dst, false);

	return p != NULL ? conn_find(&k->conns->table, p, c) : NULL;
}

/* The next kept connection of that client to the address; NULL: there is none */
static struct conn *kept_of(const struct kept *k, uint64_t client, const struct ctdb_address *ip)
{
	const struct client *cl = client_find(k->engine->clients, client);
	const struct ctdb_connection *c;

	for (size_t i = 0; cl != NULL && (c = client_tcp_at(cl, i)) != NULL; i++) {
		struct conn *x = ctdb_address_same_ip(&c->dst, ip) ? known_find(k, c) : NULL;

		if (x != NULL && x->keeping != CONN_NOT_KEPT && x->owner == client)
			return x;
	}
	return NULL;
}

bool kept_has(const struct kept *k, uint64_t client, const struct ctdb_address *ip)
{
	return kept_of(k, client, ip) != NULL;
}

/* RELEASE_IP ends all connections of a process to the address. Returns how many these are. */
static uint32_t give_up(struct kept *k, struct conn *x)
{
	const struct ctdb_address *ip = &x->place->ip;
	uint64_t client = x->owner;
	uint32_t n = 0;

	do {
		conns_give_up(k->conns, x);
		n++;
	} while ((x = kept_of(k, client, ip)) != NULL);
	addresses_release(k->engine, client, ip);
	return n;
}

/* ---- events ---- */

void kept_address_left(struct kept *k, const struct ctdb_address *ip)
{
	const struct book_address *a = book_find(addresses_book(k->engine), ip);
	struct conn_place *p = conn_place_find(&k->conns->table, ip, false);
	char why[KEPT_WHY_SIZE], text[CTDB_ADDRESS_TEXT_SIZE];
	size_t n = 0;

	if (a == NULL || p == NULL || k->engine->options->number[OPTION_keep_connections] == 0)
		return;
	if (!kept_is_possible(k, a, k->conns->self, why)) {
		LIST_EACH (x, &p->conns, link)
			n += x->state == CONN_OPEN && x->from == k->conns->self;
		reset_report(k, p, k->conns->self, 0, n, why);
		failure_note(k, n, why);
		return;
	}
	if ((n = conns_keep(k->conns, p)) == 0)
		return;
	p->kept.has_any = true;
	p->kept.nowhere_s = 0;
	p->kept.proved_arrivals =
	    p->arrivals - 1; /* the arrival may have overtaken the departure */
	ctdb_address_text(ip, text);
	log_notice("keeping the connections to a service address that has left "
		   "| address=%s connections=%zu",
		   text, n);
}

void kept_node_gone(struct kept *k, uint32_t pnn, uint64_t boot_id)
{
	LIST_EACH (p, &k->conns->table.places, link) {
		size_t n = 0;

		LIST_EACH (x, &p->conns, link)
			n += x->from == pnn && conn_is_kept(k->conns, x);
		reset_report(k, p, pnn, boot_id, n, "that node has stopped, or is lost");
	}
}

void kept_superseded(struct kept *k, uint64_t client, const struct conn_place *p)
{
	addresses_release(k->engine, client, &p->ip);
	reset_report(k, p, k->conns->self, 0, 1,
		     "its client has connected from the same port again");
}

/* Its packets would not pass an interface of both nodes, or would come from one's own address */
static bool is_from_node(const struct kept *k, const struct conn *x)
{
	const struct ctdb_address *hops[] = { &x->place->ip,
					      conn_next_hop(x->place, x->place->holder),
					      conn_next_hop(x->place, k->conns->self) };
	struct ctdb_connection c;

	conn_describe(x, &c);
	for (size_t i = 0; i < sizeof(hops) / sizeof(hops[0]); i++)
		if (hops[i] != NULL && ctdb_address_same_ip(&c.src, hops[i]))
			return true;
	return false;
}

static void place_settle(struct kept *k, struct conn_place *p)
{
	char why[KEPT_WHY_SIZE];
	bool is_kept = may_stay(k, p, why);
	size_t n = 0;

	if (is_kept && (p->holder == CONN_NO_NODE || p->kept.proved_arrivals == p->arrivals))
		return;
	p->kept.proved_arrivals = p->arrivals;
	LIST_EACH (x, &p->conns, link) {
		if (x->keeping == CONN_NOT_KEPT)
			continue;
		if (is_kept && !is_from_node(k, x))
			forwarding_order(k->forwarding, FORWARD_PROVE, x);
		else
			n += give_up(k, x);
	}
	p->kept.has_any = is_kept;
	if (is_kept)
		(void)refuse(why, "the client runs on the old or the new node");
	reset_report(k, p, k->conns->self, 0, n, why);
	failure_note(k, n, why);
}

void kept_settle(struct kept *k)
{
	LIST_EACH (p, &k->conns->table.places, link) {
		p->kept.has_any &= p->has_left;
		if (p->kept.has_any)
			place_settle(k, p);
	}
}

/* Whether the client or the server has closed a connection shows only later. The holder reports that, because a node that
 * stops takes its events along. */
static void ended_report(const struct kept *k, struct conn_place *p)
{
	const uint32_t pnn = p->kept.ended_pnn;

	if (pnn < CORE_MAX_NODES && !k->engine->runs_smbd[pnn] && p->holder == k->conns->self) {
		reset_report(k, p, pnn, 0, p->kept.ended, "smbd has stopped there");
		p->kept.ended = 0;
	}
	if (++p->kept.ended_s > STOP_S)
		p->kept.ended = 0;
}

void kept_second(struct kept *k)
{
	const struct engine *e = k->engine;
	const struct address_book *b = addresses_book(e);

	if (b == NULL)
		return;
	k->fault_s = fault_of(&b->own.tests) != NULL ? k->fault_s + 1 : 0;
	LIST_EACH (p, &k->conns->table.places, link) {
		bool is_nowhere = p->holder == CONN_NO_NODE && !b->awaits_fencing;

		p->kept.nowhere_s = is_nowhere ? p->kept.nowhere_s + 1 : 0;
		reset_report(k, p, e->pnn, 0, p->kept.broken, NO_ANSWER);
		p->kept.broken = 0;
		ended_report(k, p);
	}
}

int kept_take_verdicts(struct kept *k, struct cursor *c)
{
	while (c->left > 0) {
		struct ctdb_connection t;
		uint8_t verdict;
		struct conn *x;

		if (cursor_u8(c, &verdict) || ctdb_connection_decode(c, &t))
			return -EBADMSG;
		if ((x = known_find(k, &t)) == NULL)
			continue;
		/* The address has come back meanwhile */
		if (verdict == FORWARD_STILL_QUIET &&
		    (x->keeping == CONN_NOT_KEPT || x->keeping == CONN_KEPT))
			forwarding_order(k->forwarding, FORWARD_RESUME, x);
		if (x->keeping == CONN_NOT_KEPT)
			continue;
		failure_note(k, verdict == FORWARD_BROKEN, NO_ANSWER);
		if (verdict == FORWARD_BROKEN)
			x->place->kept.broken += give_up(k, x);
		else if (verdict == FORWARD_STILL_QUIET && x->keeping == CONN_QUIET)
			(void)give_up(k, x);
		else if (verdict == FORWARD_QUIET && x->keeping == CONN_HELD)
			x->keeping = CONN_QUIET;
		else if (verdict == FORWARD_RESUMED)
			x->keeping = CONN_KEPT;
	}
	return 0;
}

/* ---- an admin who empties the node ---- */

/* A process with further channels would get requests through those, so it is never held */
static size_t change_apply(struct kept *k, enum kept_change change, const struct client *cl,
			   struct conn *x)
{
	if (change == KEPT_END)
		return give_up(k, x);
	if ((change == KEPT_HOLD || change == KEPT_HOLD_BUSY) && client_tcp_at(cl, 1) == NULL) {
		x->keeping = CONN_HELD;
		forwarding_order(k->forwarding,
				 change == KEPT_HOLD ? FORWARD_HOLD_IDLE : FORWARD_HOLD, x);
	} else if (change == KEPT_END_IF_QUIET && x->keeping == CONN_QUIET) {
		forwarding_order(k->forwarding, FORWARD_CONFIRM, x);
	} else if (x->keeping != CONN_KEPT) {
		x->keeping = CONN_KEPT;
		forwarding_order(k->forwarding, FORWARD_RESUME, x);
	}
	return 0;
}

static int pid_compare(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

void kept_change(struct kept *k, enum kept_change change, uint32_t *pids, size_t n)
{
	qsort(pids, n, sizeof(*pids), pid_compare);
	LIST_EACH (p, &k->conns->table.places, link) {
		size_t ended = 0;

		LIST_EACH (x, &p->conns, link) {
			const struct client *cl = x->keeping != CONN_NOT_KEPT
						      ? client_find(k->engine->clients, x->owner)
						      : NULL;
			uint32_t pid = cl != NULL ? (uint32_t)cl->pid : 0;

			if (cl != NULL &&
			    bsearch(&pid, pids, n, sizeof(*pids), pid_compare) != NULL)
				ended += change_apply(k, change, cl, x);
		}
		reset_report(k, p, k->conns->self, 0, ended, "an admin is emptying that node");
	}
}
