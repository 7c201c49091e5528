/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_world.c: a world for the client socket alone: core, store, corosync and helpers that are
 * just enough for daemon/engine/clients and controls to run in one process, on a real socket.
 * The core is in client_world_core.c.
 *
 *   node 0   this one
 *   node 1   a mirror: what is forwarded to it comes back and is handled here as from node 1
 *   node 2   a member that never answers; when it is gone it may live until it is fenced
 *   node 4   in corosync's nodelist, no member (3 is missing)
 *
 * Commands are messages to srvid WORLD_COMMAND with one u32 (client_world.h).
 */
#include "client_world_private.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "daemon/engine/addresses/kernel_watch.h"
#include "daemon/engine/addresses/tickle.h"
#include "daemon/engine/clients/client.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/space.h"
#include "daemon/engine/store/store_scan.h"

/* ---- store ---- */

bool store_has_room(struct engine *e, uint32_t db_id, uint32_t db_flags)
{
	(void)e, (void)db_id, (void)db_flags;
	return true;
}

const struct space *space_seen(const struct engine *e, enum space_folder folder)
{
	return folder == SPACE_VOLATILE ? &e->core->space : NULL;
}

bool space_is_short(const struct engine *e)
{
	(void)e;
	return false;
}

int store_db_path(struct engine *e, uint32_t db_id, const char **path)
{
	static char text[CORE_NAME_SIZE * 2];

	for (size_t i = 0; i < e->core->dbs; i++)
		if (e->core->db[i].db_id == db_id) {
			snprintf(text, sizeof(text), "%s/%s.0", e->core->folder,
				 e->core->db[i].name);
			*path = text;
			return 0;
		}
	return -ENOENT;
}

void store_db_attached(struct engine *e, uint32_t db_id)
{
	(void)e, (void)db_id;
}

uint64_t store_db_bytes(const struct engine *e, uint32_t db_id)
{
	(void)e, (void)db_id;
	return 0;
}

const char *store_db_damage(const struct engine *e, uint32_t db_id)
{
	(void)e, (void)db_id;
	return "it was made so";
}

void store_sweep_progress(const struct engine *e, struct store_progress *p)
{
	(void)e;
	*p = (struct store_progress){ 0 };
}

size_t store_transfers(const struct engine *e)
{
	(void)e;
	return 0;
}

int store_db_open_flags(struct engine *e, uint32_t db_id, int *tdb_flags)
{
	(void)e, (void)db_id;
	*tdb_flags = 0x1c41;
	return 0;
}

/* In one whose name begins with "open" */
int store_db_user(struct engine *e, uint32_t db_id)
{
	for (size_t i = 0; i < e->core->dbs; i++)
		if (e->core->db[i].db_id == db_id && strncmp(e->core->db[i].name, "open", 4) == 0)
			return 4711;
	return 0;
}

const char *store_find_removed(struct engine *e)
{
	(void)e;
	return NULL;
}

void engine_stop(struct engine *e, enum reason why, const char *text)
{
	(void)why, (void)text;
	e->is_stopping = true;
}

int store_db_enable_seqnum(struct engine *e, uint32_t db_id)
{
	(void)e, (void)db_id;
	return 0;
}

/* Each has changed when it is asked after; what a mirror tells of the first shows as a call */
void store_seqnum_changed(struct engine *e, bool (*tell)(void *arg, uint32_t db_id), void *arg)
{
	if (e->core->dbs > 0)
		tell(arg, e->core->db[0].db_id);
}

int store_seqnum_raise(struct engine *e, uint32_t db_id)
{
	(void)db_id;
	e->core->calls++;
	return 0;
}

int store_get(struct engine *e, uint32_t db_id, struct slice key, struct record_header *h,
	      struct slice *body)
{
	(void)e, (void)db_id, (void)key, (void)h, (void)body;
	return -ENOENT;
}

int store_put(struct engine *e, uint32_t db_id, struct slice key, const struct record_header *h,
	      struct slice body)
{
	(void)e, (void)db_id, (void)key, (void)h, (void)body;
	return -ENOENT;
}

void store_scan(struct engine *e, const char *name, struct store_scan *scan, uint64_t limit_us,
		store_scan_each *each, void *arg)
{
	(void)e, (void)name, (void)scan, (void)limit_us, (void)each, (void)arg;
}

void store_peek(struct engine *e, uint32_t db_id, struct slice key, struct store_scan *scan,
		store_scan_each *each, void *arg)
{
	(void)e, (void)db_id, (void)key, (void)scan, (void)each, (void)arg;
}

void store_scan_end(struct store_scan *scan)
{
	(void)scan;
}

size_t store_behind(struct engine *e, uint32_t db_id, struct slice key, uint8_t *bytes, size_t size)
{
	(void)e, (void)db_id, (void)key;
	memset(bytes, 0, size);
	return 0;
}

void store_stats(const struct engine *e, struct store_stats *s)
{
	*s = e->core->store;
}

int store_trylock(struct engine *e, uint32_t db_id, struct slice key)
{
	(void)e, (void)db_id, (void)key;
	return 0;
}

int store_lock(struct engine *e, uint32_t db_id, struct slice key)
{
	return store_trylock(e, db_id, key);
}

void store_unlock(struct engine *e, uint32_t db_id, struct slice key)
{
	(void)e, (void)db_id, (void)key;
}

void store_locks(const struct engine *e, uint32_t db_id, struct store_locks *l)
{
	(void)e, (void)db_id;
	*l = (struct store_locks){ 0 };
}

void store_locks_reset(struct engine *e)
{
	(void)e;
}

const char *world_program;

void store_process(pid_t pid, struct store_holder *h)
{
	*h = (struct store_holder){ .pid = pid, .state = 'S', .program = "program" };
	if (world_program != NULL)
		snprintf(h->program, sizeof(h->program), "%s", world_program);
}

void store_key_holder(struct engine *e, uint32_t db_id, struct slice key, struct store_holder *h)
{
	(void)e, (void)db_id, (void)key;
	*h = (struct store_holder){ 0 };
}

bool store_is_blocked(struct engine *e, pid_t pid, struct store_blocked *b)
{
	(void)e, (void)pid, (void)b;
	return false;
}

void store_each_wait(struct engine *e, uint64_t least_ms,
		     void (*f)(void *arg, uint32_t db_id, struct slice key, uint64_t since_ms),
		     void *arg)
{
	(void)e, (void)least_ms, (void)f, (void)arg;
}

void store_stall_watch(struct engine *e, bool is_view_changing)
{
	(void)e, (void)is_view_changing;
}

void store_each_worker(struct engine *e, void (*f)(void *arg, enum store_work work, pid_t pid),
		       void *arg)
{
	(void)e, (void)f, (void)arg;
}

/* ---- corosync and helpers ---- */

static const struct cluster_node nodes[] = {
	{ .pnn = 0, .nodeid = 1, .name = "node1", .address = "192.0.2.1" },
	{ .pnn = 1, .nodeid = 2, .name = "node2", .address = "192.0.2.2" },
	{ .pnn = 2, .nodeid = 3, .name = "node3", .address = "192.0.2.3" },
	{ .pnn = 4, .nodeid = 5, .name = "node5", .address = "2001:db8::5" },
};
#define NODES (sizeof(nodes) / sizeof(nodes[0]))

size_t cluster_nodes(const struct engine *e, const struct cluster_node **list)
{
	(void)e;
	*list = nodes;
	return NODES;
}

const struct cluster_node *cluster_node_by_pnn(const struct engine *e, uint32_t pnn)
{
	(void)e;
	for (size_t i = 0; i < NODES; i++)
		if (nodes[i].pnn == pnn)
			return &nodes[i];
	return NULL;
}

const struct cluster_settings *cluster_settings(const struct engine *e)
{
	static const struct cluster_settings settings = { .token_ms = 1000, .consensus_ms = 1200 };

	(void)e;
	return &settings;
}

bool cluster_is_quorate(const struct engine *e)
{
	(void)e;
	return true;
}

size_t cluster_queued(const struct engine *e)
{
	(void)e;
	return 0;
}

uint64_t cluster_undelivered_ms(const struct engine *e)
{
	(void)e;
	return 0;
}

uint8_t cluster_links_down(const struct engine *e, uint32_t pnn)
{
	return pnn == 1 ? e->core->links_down : 0;
}

void store_each_process(struct engine *e, void (*f)(void *arg, pid_t pid, bool is_restarted),
			void *arg)
{
	(void)e, (void)f, (void)arg;
}

void helpers_client(struct engine *e, uint32_t pid, bool is_connected)
{
	(void)e, (void)pid, (void)is_connected;
}

struct standby_asked {
	struct engine *engine;
	uint64_t ticket;
	int error;
	helpers_standby_done done;
	uint32_t pnn;
	enum standby is;
};

static void standby_answered(void *data)
{
	struct standby_asked asked = *(struct standby_asked *)data;

	free(data);
	if (asked.error == 0)
		asked.engine->standby[asked.pnn] = (uint8_t)asked.is;
	asked.done(asked.engine, asked.ticket, asked.error, asked.error ? "it has failed" : "");
	engine_after_event(asked.engine);
}

/* Pacemaker does one after the other, and at once; a ban of 13 seconds fails, one of 14 takes longer, and
 * one of 1 is over by then. It does not know node 4. */
int helpers_standby(struct engine *e, uint32_t pnn, enum standby wanted, uint32_t seconds,
		    const uint32_t *others, size_t n_others, uint64_t ticket,
		    helpers_standby_done done)
{
	static uint64_t done_ms;
	struct standby_asked *asked = malloc(sizeof(*asked));
	uint64_t now_ms = monotonic_ms();
	loop_timer timer;

	(void)others, (void)n_others;
	if (asked == NULL)
		return -ENOMEM;
	*asked = (struct standby_asked){ e,    ticket, seconds == 13 || pnn == 4 ? EIO : 0,
					 done, pnn,    seconds == 1 ? STANDBY_OFF : wanted };
	done_ms = (done_ms > now_ms ? done_ms : now_ms) + (seconds == 14 ? 100 : 1);
	return loop_timer_add(e->loop, done_ms - now_ms, asked, standby_answered, &timer);
}

/* Whom the supervisor asks to end */
void engine_leave(struct engine *e, enum reason why, const char *text)
{
	(void)why, (void)text;
	if (!clients_hold_leave(e, why, text))
		loop_stop(e->loop);
}

void helpers_links_changed(struct engine *e)
{
	(void)e;
}

int helpers_reclock_test(struct engine *e)
{
	(void)e;
	return -ENOTCONN;
}

void helpers_reclock_status(const struct engine *e, struct helper_status *s)
{
	*s = e->core->helper;
}

void helpers_floors_status(const struct engine *e, struct helper_status *s)
{
	helpers_reclock_status(e, s);
}

void helpers_watch_status(const struct engine *e, struct helper_status *s)
{
	helpers_reclock_status(e, s);
}

void helpers_forward_send(struct engine *e, const struct writer *w)
{
	(void)e, (void)w;
}

void helpers_forward_status(const struct engine *e, struct helper_status *s)
{
	(void)e;
	*s = (struct helper_status){ 0 };
}

void helpers_pacemaker_status(const struct engine *e, struct helper_status *s)
{
	(void)e;
	*s = (struct helper_status){ 0 };
}

/* ---- the kernel ---- */

static struct {
	struct address_book *book;
	loop_due changed;
	void *data;
} watch;

int kernel_watch_open(struct loop *l, struct address_book *b, loop_due changed, void *data,
		      struct kernel_watch **w)
{
	struct kernel_message eth0 = {
		.kind = KERNEL_LINK, .interface = 2, .name = "eth0", .is_up = true
	};

	(void)l;
	*w = NULL;
	watch.book = b;
	watch.changed = changed;
	watch.data = data;
	(void)book_kernel(b, &eth0);
	book_kernel_end(b);
	return 0;
}

void kernel_watch_second(struct kernel_watch *w)
{
	(void)w;
}

void kernel_watch_close(struct kernel_watch *w)
{
	(void)w;
}

int world_promote_error;

int kernel_promote_secondaries(const char *interface)
{
	(void)interface;
	return -world_promote_error;
}

void world_address(struct engine *e, bool is_here)
{
	struct cib_address address = { .resource = "p_ip" };
	struct kernel_message m = { .kind = is_here ? KERNEL_ADDRESS : KERNEL_ADDRESS_GONE,
				    .interface = 2 };

	(void)ctdb_address_parse(&address.ip, WORLD_ADDRESS, 0);
	m.ip = address.ip;
	addresses_from_cib(e, &address, 1);
	(void)book_kernel(watch.book, &m);
	watch.changed(watch.data);
}

/* ---- the network: nothing is sent there ---- */

static struct tickle {
	int unused;
} no_tickle;

struct tickle *tickle_new(struct engine *e, void (*done)(void *data, const struct ctdb_address *ip),
			  void *data)
{
	(void)e, (void)done, (void)data;
	return &no_tickle;
}

void tickle_free(struct tickle *t)
{
	(void)t;
}

void tickle_begin(struct tickle *t, const struct ctdb_address *ip, const char *interface,
		  struct ctdb_connection *connections, size_t n)
{
	(void)t, (void)ip, (void)interface, (void)n;
	free(connections);
}

void tickle_end(struct tickle *t, const struct ctdb_address *ip)
{
	(void)t, (void)ip;
}

bool tickle_is_running(const struct tickle *t, const struct ctdb_address *ip)
{
	(void)t, (void)ip;
	return false;
}

/* ---- engine ---- */

void engine_after_event(struct engine *e)
{
	static bool is_flushing;
	struct core *c = e->core;

	if (is_flushing)
		return;
	is_flushing = true;
	do {
		if (c->property != 0) { /* another node's plain attach is delivered first */
			clients_attached(e, c->db[c->property_of].db_id, 0);
			c->db[c->property_of].flags |= c->property;
			c->property = 0;
		}
		while (c->attachings > 0)
			clients_attached(e, c->attaching[--c->attachings], 0);
		if (c->detaching != 0)
			world_detach(c);
		if (c->wiping != 0)
			world_wipe(c);
		if (c->has_status_changed) {
			c->has_status_changed = false;
			clients_status_changed(e);
		}
		clients_flush(e);
	} while (c->has_status_changed || c->attachings > 0);
	is_flushing = false;
}

static int32_t world_stop(int32_t signal, void *data)
{
	struct engine *e = data;

	(void)signal;
	loop_stop(e->loop);
	return 0;
}

struct options world_options;

struct engine *world_open(const char *path, bool is_active, int *error)
{
	struct core *c = calloc(1, sizeof(*c));
	struct engine *e = calloc(1, sizeof(*e));

	if (c == NULL || e == NULL) {
		free(c);
		free(e);
		*error = -ENOMEM;
		return NULL;
	}
	options_init(&world_options);
	world_options.text[OPTION_recovery_lock] = "/clusterfs/.cotdb.lock";
	signal(SIGPIPE, SIG_IGN);
	*e = (struct engine){ .core = c, .options = &world_options, .boot_id = 100 };
	snprintf(e->node_name, sizeof(e->node_name), "node1");
	c->engine = e;
	c->is_active = is_active;
	c->has_node_2 = true;
	c->folder = WORLD_FOLDER;
	c->space = (struct space){ .name = "volatile_dir", .path = "/run/volatile" };
	e->start_time_us = (int64_t)time(NULL) * 1000000;
	e->loop = loop_new();
	*error = clients_open(e, path);
	if (*error == 0)
		*error = addresses_open(e);
	if (*error != 0) {
		world_close(e);
		return NULL;
	}
	clients_status_changed(e);
	return e;
}

void world_close(struct engine *e)
{
	if (e->clients != NULL)
		clients_close(e);
	addresses_close(e);
	loop_free(e->loop);
	free(e->core);
	free(e);
}

int world_serve(const char *path, bool is_active, int ready_fd)
{
	int error;
	struct engine *e = world_open(path, is_active, &error);

	if (e == NULL)
		return -error;
	loop_signal_add(e->loop, SIGTERM, e, world_stop);
	if (ready_fd >= 0)
		close(ready_fd);
	loop_run(e->loop);
	world_close(e);
	return 0;
}
