/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * forward_main.c: libexec/cotdb/cotdb-forward: its channel to the engine, and the list of connections (forward.h).
 *
 * After any failure it removes its tables and forgets everything, so that the node behaves as without keep_connections.
 * It reports the error until a later try succeeds; then the engine sends everything again.
 */
#include "config.h"
#include "forward.h"

#include <errno.h>
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "daemon/common/helper_begin.h"
#include "daemon/common/ipc.h"
#include "daemon/common/log.h"
#include "lib/jenkins.h"
#include "lib/monotonic.h"

#define RETRY_MS	  30000U
#define LINGER_S	  10U
#define ORDERS_PER_COMMIT 2000U /* bounds the time and the memory of one transaction */

static GHashTable *flows; /* NULL: there is an error */
static char error[FORWARD_ERROR_SIZE];
static uint64_t retry_ms;
static uint32_t seed; /* a client chooses its port, and must not be able to choose its hash */
static unsigned int uncommitted;
static uint8_t verdict_bytes[IPC_MAX];
static struct writer verdicts;

/* ---- to the engine. A channel that has ended is noticed when it is read. ---- */

static void verdicts_flush(void)
{
	if (verdicts.len > 0)
		(void)ipc_send(IPC_FD, &verdicts);
	verdicts.len = 0;
}

void verdict_send(const struct flow *f, enum forward_verdict verdict)
{
	if (verdicts.len + 1 + ctdb_connection_SIZE > IPC_MAX)
		verdicts_flush();
	if (verdicts.len == 0)
		verdicts = ipc_begin(verdict_bytes, IPC_FORWARD_VERDICTS);
	writer_u8(&verdicts, (uint8_t)verdict);
	ctdb_connection_encode(&verdicts, &f->c);
}

static void state_send(uint32_t number)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_FORWARD_STATE);

	writer_u32(&w, number);
	writer_text(&w, error);
	(void)ipc_send(IPC_FD, &w);
}

/* ---- the list ---- */

static guint flow_hash(gconstpointer key)
{
	const struct ctdb_connection *c = key;
	uint8_t bytes[sizeof(seed) + ctdb_connection_SIZE];
	struct writer w = writer_of(bytes, sizeof(bytes));

	writer_u32(&w, seed);
	ctdb_connection_encode(&w, c);
	return jenkins_hash(slice_of(bytes, w.len));
}

static gboolean flow_equal(gconstpointer a, gconstpointer b)
{
	const struct ctdb_connection *x = a, *y = b;

	return ctdb_address_equal(&x->src, &y->src) && ctdb_address_equal(&x->dst, &y->dst);
}

static void flow_unroute(struct flow *f)
{
	proof_end(f);
	flow_release(f);
	rules_route(f, false);
}

static void flow_free(gpointer f)
{
	flow_unroute(f);
	g_free(f);
}

static void all_end(void)
{
	g_clear_pointer(&flows, g_hash_table_unref);
	rules_close();
	retry_ms = monotonic_ms() + RETRY_MS;
}

static void all_begin(void)
{
	if (!rules_open(error)) {
		all_end();
		return;
	}
	error[0] = '\0';
	flows = g_hash_table_new_full(flow_hash, flow_equal, NULL, flow_free);
}

static void commit(void)
{
	uncommitted = 0;
	if (flows != NULL && !rules_commit(error))
		all_end();
}

static void flow_route(struct flow *f, const struct flow *wanted)
{
	int rc = 0;

	if (f == NULL) {
		f = g_new(struct flow, 1);
		*f = (struct flow){ .c = wanted->c };
		g_hash_table_insert(flows, &f->c, f);
	}
	if (f->route != wanted->route || !ctdb_address_same_ip(&f->next_hop, &wanted->next_hop)) {
		flow_unroute(f);
		f->route = wanted->route;
		f->next_hop = wanted->next_hop;
		rules_route(f, true);
	}
	if (f->pid == wanted->pid)
		return;
	f->pid = wanted->pid;
	f->fd = -1;
	if (f->route == FORWARD_OWN)
		rc = socket_unbind(f);
	if (rc == 0 || rc == -ENOENT)
		return;
	(void)snprintf(error, sizeof(error), "cannot access smbd's sockets: %s", strerror(-rc));
	all_end();
}

/* ---- from the engine. False: the packet is malformed. ---- */

static bool order_take(struct cursor *c)
{
	struct flow wanted = { 0 }, *f;
	uint32_t pid;
	uint8_t order;

	if (cursor_u8(c, &order) || ctdb_connection_decode(c, &wanted.c) || cursor_u32(c, &pid) ||
	    ctdb_address_decode(c, &wanted.next_hop))
		return false;
	wanted.route = (enum forward_order)order;
	wanted.pid = (pid_t)pid;
	f = g_hash_table_lookup(flows, &wanted.c);
	if (order == FORWARD_OWN || order == FORWARD_OTHER)
		flow_route(f, &wanted);
	else if (order == FORWARD_FORGET)
		g_hash_table_remove(flows, &wanted.c);
	else if (f == NULL || f->route != FORWARD_OWN)
		verdict_send(&wanted, order == FORWARD_PROVE ? FORWARD_BROKEN : FORWARD_RESUMED);
	else if (order == FORWARD_PROVE)
		proof_begin(f);
	else if (order == FORWARD_HOLD || order == FORWARD_HOLD_IDLE)
		flow_hold(f, order == FORWARD_HOLD_IDLE);
	else if (order == FORWARD_CONFIRM)
		hold_confirm(f);
	else if (order == FORWARD_RESUME)
		flow_release(f);
	if (++uncommitted == ORDERS_PER_COMMIT)
		commit();
	return true;
}

static bool places_take(struct cursor *c)
{
	g_autoptr(GArray) list = g_array_new(FALSE, FALSE, sizeof(struct place));

	while (c->left > 0) {
		struct place p;
		uint8_t is_settled;

		if (ctdb_address_decode(c, &p.ip) || ctdb_address_decode(c, &p.own) ||
		    cursor_text(c, p.interface, sizeof(p.interface)) || cursor_u32(c, &p.index) ||
		    cursor_u8(c, &is_settled))
			return false;
		p.is_settled = is_settled != 0;
		g_array_append_val(list, p);
	}
	rules_set_places((const struct place *)(void *)list->data, list->len);
	return true;
}

static bool packet_take(void)
{
	static uint8_t buf[IPC_MAX];
	struct cursor c;
	int type = ipc_receive(IPC_FD, buf, &c);
	uint32_t number;

	if (type == IPC_FORWARD_PLACES && flows != NULL)
		return places_take(&c);
	while (type == IPC_FORWARD_ORDERS && flows != NULL && c.left > 0)
		if (!order_take(&c))
			return false;
	if (type != IPC_FORWARD_SYNC)
		return type > 0;
	if (cursor_u32(&c, &number))
		return false;
	if (flows == NULL && monotonic_ms() >= retry_ms)
		all_begin();
	commit();
	state_send(number);
	return true;
}

/* An engine that stops kills this process. One that has died has a successor, and until that has learned the other
 * nodes' connections, the kernel would reset those that come here. */
static void linger(void)
{
	GHashTableIter at;
	gpointer f;

	if (flows == NULL)
		return;
	for (g_hash_table_iter_init(&at, flows); g_hash_table_iter_next(&at, NULL, &f);) {
		if (((struct flow *)f)->route != FORWARD_OTHER)
			continue;
		rules_only_forward();
		(void)sleep(LINGER_S);
		return;
	}
}

/* Holds are sampled only while their rules are in the kernel */
static int timers_run(void)
{
	int proof_ms, hold_ms;

	if (uncommitted > 0)
		return -1;
	proof_ms = proof_tick();
	hold_ms = hold_tick();
	commit();
	verdicts_flush();
	return hold_ms < 0 || (proof_ms >= 0 && proof_ms < hold_ms) ? proof_ms : hold_ms;
}

int main(int argc, char **argv)
{
	static struct options options;
	struct pollfd channel = { .fd = IPC_FD, .events = POLLIN };
	int rc = helper_begin(argc, argv, "cotdb-forward", &options);

	if (rc != 0)
		return rc;
	/* For linger(): neither the engine's end nor the supervisor is to kill this process */
	if (prctl(PR_SET_PDEATHSIG, 0) != 0 || setpgid(0, 0) != 0 || chdir("/") != 0)
		return 1;
	seed = g_random_int();
	while (poll(&channel, 1, timers_run()) <= 0 || packet_take())
		;
	linger();
	log_close();
	return 0;
}
