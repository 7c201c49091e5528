/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * addresses.c: connects the book of addresses to the engine: the option and the CIB name the service addresses, the
 * kernel what this node has, and other nodes what they have. Clients are sent what has changed:
 *
 *   an address has left this node  RELEASE_IP: smbd ends its connections to it
 *   one has come                   TAKE_IP
 *   either, on any node            IPREALLOCATED: interested clients ask again
 *
 * smbd compares the text of RELEASE_IP with its own text of the connection's address, as getnameinfo() writes it, where
 * "::ffff:" is left out (release_ip() in source3/smbd/smb2_process.c of Samba 4.17 and 4.22): inet_ntop() writes the
 * same.
 *
 * Each node sends the others all that it has (COTDB_CONTROL_ADDRESSES, which has no answer; address_book.c has its
 * data) when that changes, and after each change of the members: then some may have forgotten it.
 */
#include "addresses.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include "address_book.h"
#include "connections.h"
#include "daemon/common/journal.h"
#include "daemon/common/log.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/clients/client.h"
#include "daemon/engine/controls/control_forward.h"
#include "kernel_watch.h"

/* During a move, two nodes may seem to have an address for a moment */
#define DUPLICATE_SECONDS 3

/* What another node was sent last, and whose report is in the book */
struct address_peer {
	uint64_t sent_boot_id, reported_boot_id; /* 0: nothing, none */
	uint32_t sent_version;
	uint64_t sent_views;
};

struct addresses {
	struct address_book book;
	struct kernel_watch *watch;
	struct cib_address *option, *cib; /* the service addresses, by source */
	size_t options, cibs;
	struct address_peer peer[CORE_MAX_NODES];
	loop_timer link_timer;
	uint32_t sent_exclusion_version;
	uint64_t tested_ms; /* when cotdb-watch last reported */
};

/* ---- clients ---- */

static void clients_send_address(struct engine *e, uint64_t srvid, const struct ctdb_address *ip)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(ip, text);
	core_message(e->core, CORE_CURRENT_NODE, srvid, slice_of(text, strlen(text) + 1));
}

static const char *resource_of(const struct book_address *a)
{
	return a->resource[0] != '\0' ? a->resource : "none";
}

/* The interface of this node, as a text that may go into the log */
static const char *interface_of(const struct address_book *b, enum claim_kind kind,
				const struct book_address *a)
{
	const struct book_claim *c = book_claim_find(b, kind, b->self, &a->ip);

	return c != NULL ? c->interface : "?";
}

static void address_left(struct engine *e, const struct book_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&a->ip, text);
	log_notice("service address removed from this node | address=%s resource=%s", text,
		   resource_of(a));
	connections_address_left(e, &a->ip);
	clients_send_address(e, CTDB_SRVID_RELEASE_IP, &a->ip);
}

static void address_arrived(struct engine *e, const struct book_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&a->ip, text);
	log_notice("service address added to this node | address=%s interface=%s resource=%s", text,
		   interface_of(&e->addresses->book, CLAIM_HAS, a), resource_of(a));
	connections_address_arrived(e, &a->ip, a->here);
	clients_send_address(e, CTDB_SRVID_TAKE_IP, &a->ip);
}

static void address_journal(const struct engine *e, struct book_address *a, const char *text)
{
	struct event event = { .kind = EVENT_ADDRESS_MOVED,
			       .node = core_node_name(e->core, pnn_of(a->pnn)),
			       .peer = core_node_name(e->core, pnn_of(a->last_pnn)),
			       .subject = text };

	if (a->last_pnn != CORE_UNKNOWN_PNN && a->last_pnn != a->pnn)
		journal_add(&event, "%s moved from %s to %s", text, event.peer, event.node);
	a->last_pnn = a->pnn;
}

static void address_moved(const struct engine *e, struct book_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&a->ip, text);
	if (a->pnn != CORE_UNKNOWN_PNN)
		address_journal(e, a, text);
	if (a->pnn == CORE_UNKNOWN_PNN)
		log_info("service address is on no node | address=%s", text);
	else if (a->pnn != e->pnn)
		log_info("service address is now on another node | address=%s node=%s", text,
			 engine_node(e, a->pnn).text);
}

/* ---- other nodes ---- */

static void peer_send_report(struct engine *e, const struct core_node_status *n, uint64_t views)
{
	struct addresses *s = e->addresses;
	struct address_peer *p = &s->peer[n->pnn.v];
	struct req_control m = { .opcode = COTDB_CONTROL_ADDRESSES, .flags = CTDB_CONTROL_NOREPLY };
	size_t size = book_report_size(&s->book);
	uint8_t *data;

	if (p->sent_boot_id == n->boot_id && p->sent_version == s->book.version &&
	    p->sent_views == views)
		return;
	data = malloc(size);
	if (data == NULL)
		return; /* tried again in a second */
	struct writer w = writer_of(data, size);
	book_report(&s->book, &w);
	m.data = slice_of(w.p, w.len);
	if (!w.failed && control_tell(e->clients, n->pnn.v, &m) >= 0) {
		p->sent_boot_id = n->boot_id;
		p->sent_version = s->book.version;
		p->sent_views = views;
	}
	free(data);
}

static void peers_send_report(struct engine *e)
{
	struct core_node_status n;
	struct core_status status;

	if (!e->addresses->book.is_known)
		return;
	core_status(e->core, &status);
	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.pnn.v != e->pnn && pnn_is_valid(n.pnn) && n.state != CORE_NODE_ABSENT)
			peer_send_report(e, &n, status.views);
}

/* A node that has departed or restarted has no addresses */
static void peers_forget_departed(struct engine *e)
{
	struct addresses *s = e->addresses;
	struct core_node_status n;

	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++) {
		struct address_peer *p = &s->peer[n.pnn.v % CORE_MAX_NODES];
		uint64_t boot_id = n.state == CORE_NODE_ABSENT ? 0 : n.boot_id;

		if (p->reported_boot_id == 0 || p->reported_boot_id == boot_id)
			continue;
		p->reported_boot_id = 0;
		(void)book_take_report(&s->book, n.pnn.v, slice_of(NULL, 0));
	}
}

/* ---- this node's interfaces ---- */

static void settle_again(void *data);

static void exclusion_log(const struct address_book *b, struct book_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	if (a->link.was_excluded == a->link.is_excluded)
		return;
	a->link.was_excluded = a->link.is_excluded;
	ctdb_address_text(&a->ip, text);
	if (a->link.is_excluded)
		log_warning("link down: this node cannot host a service address | address=%s "
			    "interface=%s resource=%s",
			    text, interface_of(b, CLAIM_NO_LINK, a), resource_of(a));
	else
		log_notice(
		    "link up: this node can host a service address again | address=%s resource=%s",
		    text, resource_of(a));
}

static void serving_settle(struct engine *e, const uint32_t *others, size_t count, uint64_t now_ms)
{
	struct address_book *b = &e->addresses->book;
	struct event event = { .kind = EVENT_NODE_SERVING, .node = e->node_name };
	bool had_given_up = b->own.has_given_up;
	char why[BOOK_FAULT_SIZE];

	if (b->own.tests.n > 0 && now_ms - e->addresses->tested_ms >= SERVING_RECENT_MS) {
		b->own.tests.n = 0;
		b->version++;
	}
	for (struct book_address *a = b->list; a < b->list + b->n; a++)
		a->serving.is_idle =
		    a->is_here && !a->serving.has_tcp_client && connections_count(e, &a->ip) == 0;
	book_serving_settle(b, others, count, e->options->number[OPTION_share_fault_delay], now_ms);
	if (b->own.has_given_up == had_given_up)
		return;
	(void)book_node_fault(&b->own, why);
	if (had_given_up) {
		log_notice("this node takes service addresses again");
		journal_add(&event, "%s takes service addresses again", e->node_name);
		return;
	}
	event.kind = EVENT_NODE_NOT_SERVING;
	log_warning("giving up the service addresses, because only other nodes can serve: %s", why);
	journal_add(&event, "%s gives up its service addresses: %s", e->node_name, why);
}

static void links_settle(struct engine *e)
{
	struct addresses *s = e->addresses;
	uint64_t now_ms = monotonic_ms(), due_ms;
	uint32_t others[CORE_MAX_NODES];
	struct core_node_status n;
	size_t count = 0;

	if (!s->book.is_known)
		return;
	s->book.awaits_fencing = false;
	for (size_t i = 0; count < CORE_MAX_NODES && core_node_status(e->core, i, &n) == 0; i++) {
		s->book.awaits_fencing |= n.is_pending;
		if (n.pnn.v != e->pnn && n.state == CORE_NODE_ACTIVE &&
		    successor_is_started(e, e->pnn, n.pnn.v))
			others[count++] = n.pnn.v;
	}
	serving_settle(e, others, count, now_ms);
	due_ms = book_links_settle(&s->book, others, count, now_ms);
	loop_timer_del(e->loop, s->link_timer);
	s->link_timer = 0;
	if (due_ms != UINT64_MAX) /* without memory, addresses_second() does it */
		(void)loop_timer_add(e->loop, due_ms - now_ms, e, settle_again, &s->link_timer);
	if (s->sent_exclusion_version == s->book.exclusion_version)
		return;
	s->sent_exclusion_version = s->book.exclusion_version;
	for (size_t i = 0; i < s->book.n; i++)
		exclusion_log(&s->book, &s->book.list[i]);
	helpers_links_changed(e);
}

/* With the first address of a subnet the kernel removes all others of it, unless promote_secondaries is on. IPaddr2 leaves
 * that to the admin; ctdbd turned it on for the interface before each removal (ip_addr_del() in ctdb/config/functions).
 * Here a removal is not known beforehand, so the setting is checked when an address comes, and each second. */
static void secondaries_keep(struct address_book *b)
{
	const struct book_address *last = NULL;

	for (size_t i = 0; i < b->n; i++) {
		struct book_address *a = &b->list[i];
		int rc;

		if (!a->is_here || a->ip.family != AF_INET) {
			a->promote_error = 0;
			continue;
		}
		if (last != NULL && strcmp(last->here, a->here) == 0) {
			a->promote_error = last->promote_error;
			continue;
		}
		last = a;
		rc = kernel_promote_secondaries(a->here);
		if (rc > 0)
			log_notice("enabled promote_secondaries, so that removing one address does "
				   "not remove others | interface=%s",
				   interface_of(b, CLAIM_HAS, a));
		if (rc < 0 && a->promote_error == 0)
			log_warning("cannot enable promote_secondaries: removing one address may "
				    "remove others; set it with sysctl | interface=%s error=%s",
				    interface_of(b, CLAIM_HAS, a), strerror(-rc));
		a->promote_error = rc < 0 ? -rc : 0;
	}
}

/* ---- what has changed ---- */

/* Handles departures first, so that a client that moves its connections finds a consistent state */
static void addresses_settle(struct engine *e)
{
	struct address_book *b = &e->addresses->book;

	if (book_settle(b)) {
		for (size_t i = 0; i < b->n; i++)
			if ((b->list[i].change & ADDRESS_LEFT) != 0)
				address_left(e, &b->list[i]);
		for (size_t i = 0; i < b->n; i++) {
			if ((b->list[i].change & ADDRESS_ARRIVED) != 0)
				address_arrived(e, &b->list[i]);
			if ((b->list[i].change & ADDRESS_MOVED) != 0)
				address_moved(e, &b->list[i]);
		}
		clients_addresses_changed(e);
		secondaries_keep(b);
	}
	links_settle(e);
	connections_addresses_settled(e);
	peers_send_report(e);
}

static void settle_again(void *data)
{
	struct engine *e = data;

	if (e->is_stopping)
		return;
	addresses_settle(e);
	engine_after_event(e);
}

int addresses_take_report(struct engine *e, uint32_t pnn, struct slice data)
{
	struct addresses *s = e->addresses;
	uint64_t boot_id = member_boot_id(e, pnn);
	int rc;

	if (s == NULL || boot_id == 0 || pnn >= CORE_MAX_NODES || pnn == e->pnn)
		return 0;
	rc = book_take_report(&s->book, pnn, data);
	if (rc == 0)
		s->peer[pnn].reported_boot_id = boot_id;
	if (rc == 0 && book_node_find(&s->book, pnn) != NULL)
		book_node_find(&s->book, pnn)->last_report_ms = monotonic_ms();
	addresses_settle(e);
	return rc;
}

static void tcp_clients_take(struct address_book *b, struct cursor *c)
{
	struct ctdb_address ip;

	for (struct book_address *a = b->list; a < b->list + b->n; a++)
		a->serving.has_tcp_client = false;
	while (c->left > 0 && ctdb_address_decode(c, &ip) == 0) {
		ctdb_address_normal(&ip);
		for (struct book_address *a = b->list; a < b->list + b->n; a++)
			a->serving.has_tcp_client |= ctdb_address_same_ip(&a->ip, &ip);
	}
}

/* A node with a fault needs repeated reports that this one works */
int addresses_tested(struct engine *e, struct cursor *c)
{
	struct addresses *s = e->addresses;
	int rc = serving_tests_read(&s->book.own.tests, c);

	if (rc < 0)
		return rc;
	tcp_clients_take(&s->book, c);
	s->tested_ms = monotonic_ms();
	s->book.version += rc > 0 || book_has_fault_elsewhere(&s->book);
	addresses_settle(e);
	return 0;
}

void addresses_status_changed(struct engine *e)
{
	if (e->addresses == NULL)
		return;
	peers_forget_departed(e);
	addresses_settle(e);
	connections_node_changed(e);
}

static void duplicate_tick(const struct engine *e, struct book_address *a)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	if (a->rival == CORE_UNKNOWN_PNN)
		a->duplicate_seconds = 0;
	else if (++a->duplicate_seconds == DUPLICATE_SECONDS) {
		ctdb_address_text(&a->ip, text);
		log_warning("duplicate service address: two nodes have it; assuming the node that "
			    "got it last; remove it where Pacemaker has not started it | "
			    "address=%s node=%s other=%s",
			    text, engine_node(e, a->pnn).text, engine_node(e, a->rival).text);
	}
}

void addresses_second(struct engine *e)
{
	struct addresses *s = e->addresses;

	if (s == NULL)
		return;
	kernel_watch_second(s->watch);
	addresses_status_changed(e);
	secondaries_keep(&s->book);
	for (size_t i = 0; i < s->book.n; i++)
		duplicate_tick(e, &s->book.list[i]);
}

/* ---- the list ---- */

/* An address that is in both the CIB and the option gets the resource's name */
static int list_renew(struct addresses *s)
{
	struct cib_address *all = calloc(s->cibs + s->options + 1, sizeof(*all));
	int rc;

	if (all == NULL)
		return -ENOMEM;
	if (s->cibs > 0)
		memcpy(all, s->cib, s->cibs * sizeof(*all));
	if (s->options > 0)
		memcpy(all + s->cibs, s->option, s->options * sizeof(*all));
	rc = book_set_list(&s->book, all, s->cibs + s->options);
	free(all);
	return rc;
}

void addresses_from_cib(struct engine *e, const struct cib_address *list, size_t n)
{
	struct addresses *s = e->addresses;
	struct cib_address *copy = s != NULL ? calloc(n + 1, sizeof(*copy)) : NULL;

	if (copy == NULL)
		return;
	if (n > 0)
		memcpy(copy, list, n * sizeof(*copy));
	free(s->cib);
	s->cib = copy;
	s->cibs = n;
	if (list_renew(s) != 0)
		log_error(
		    "out of memory for the list of service addresses; clients of new ones may "
		    "reconnect late after a move");
	addresses_settle(e);
}

/* The supervisor has checked the option (supervisor_start.c) */
static int option_read(struct addresses *s, const char *text)
{
	struct ctdb_address ip;
	char word[CTDB_ADDRESS_TEXT_SIZE];

	while (ctdb_address_next(&text, &ip, word) > 0) {
		struct cib_address *more = reallocarray(s->option, s->options + 1, sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		s->option = more;
		s->option[s->options++] = (struct cib_address){ .ip = ip };
	}
	return list_renew(s);
}

void addresses_option_changed(struct engine *e)
{
	e->addresses->options = 0;
	if (option_read(e->addresses, e->options->text[OPTION_service_addresses]) != 0)
		log_error(
		    "out of memory for the list of service addresses; clients of new ones may "
		    "reconnect late after a move");
	addresses_settle(e);
}

int addresses_open(struct engine *e)
{
	struct addresses *s = calloc(1, sizeof(*s));
	int rc;

	if (s == NULL)
		return -ENOMEM;
	e->addresses = s;
	book_init(&s->book, e->pnn);
	rc = option_read(s, e->options->text[OPTION_service_addresses]);
	if (rc != 0)
		return rc;
	rc = kernel_watch_open(e->loop, &s->book, settle_again, e, &s->watch);
	if (rc != 0)
		log_error(
		    "cannot watch this node's addresses: clients are not made to reconnect when a "
		    "service address moves, until cotdb is restarted on this node | error=%s",
		    strerror(-rc));
	return 0;
}

void addresses_close(struct engine *e)
{
	struct addresses *s = e->addresses;

	if (s == NULL)
		return;
	loop_timer_del(e->loop, s->link_timer);
	kernel_watch_close(s->watch);
	book_free(&s->book);
	free(s->option);
	free(s->cib);
	free(s);
	e->addresses = NULL;
}

/* smbd registers for RELEASE_IP before it reports a connection (ctdbd_register_ips() of Samba). Only the reporting
 * process gets the message, because thousands may report connections while the address leaves. */
void addresses_connected(struct engine *e, uint64_t client, const struct ctdb_address *ip)
{
	if (addresses_is_movable(e, ip))
		addresses_release(e, client, ip);
}

/* clients_message() asks addresses_may_release() */
void addresses_release(struct engine *e, uint64_t client, const struct ctdb_address *ip)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	if (!core_is_registered(e->core, client, CTDB_SRVID_RELEASE_IP))
		return;
	ctdb_address_text(ip, text);
	clients_message(e, client, CTDB_SRVID_RELEASE_IP, slice_of(text, strlen(text) + 1));
}

/* ---- questions ---- */

const struct address_book *addresses_book(const struct engine *e)
{
	return e->addresses != NULL ? &e->addresses->book : NULL;
}

static void excluded_write(const struct address_book *b, bool is_here, struct writer *w)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	for (size_t i = 0; i < b->n; i++) {
		const struct book_address *a = &b->list[i];

		if (!(a->link.is_excluded || a->serving.is_given_up) || a->is_here != is_here ||
		    a->resource[0] == '\0')
			continue;
		ctdb_address_text(&a->ip, text);
		writer_text(w, text);
	}
}

void addresses_write_barred(const struct engine *e, struct writer *w)
{
	excluded_write(&e->addresses->book, true, w);
	excluded_write(&e->addresses->book, false, w);
}

void addresses_write_mounts(const struct engine *e, struct writer *w)
{
	const struct address_book *b = &e->addresses->book;
	struct serving_mounts all = { .n = 0 };

	for (size_t i = 0; i < b->nodes; i++)
		serving_mounts_add(&all, &b->node[i].tests);
	serving_mounts_write(&all, w);
}

bool addresses_is_movable(const struct engine *e, const struct ctdb_address *ip)
{
	return e->addresses != NULL && book_find(&e->addresses->book, ip) != NULL;
}

bool addresses_may_release(const struct engine *e, uint64_t client, struct slice text)
{
	const struct kept *kept = connections_kept(e);
	const struct addresses *s = e->addresses;
	const char *ip_text = ctdb_text_decode(text);
	struct ctdb_address ip;

	return s != NULL && s->book.is_known && ip_text != NULL &&
	       ctdb_address_parse(&ip, ip_text, 0) == 0 && !book_is_local(&s->book, &ip) &&
	       (kept == NULL || !kept_has(kept, client, &ip));
}

bool addresses_has_report(const struct engine *e, uint32_t pnn)
{
	const struct addresses *s = e->addresses;

	if (s == NULL || pnn >= CORE_MAX_NODES)
		return false;
	return pnn == e->pnn ? s->book.is_known : s->peer[pnn].reported_boot_id != 0;
}
