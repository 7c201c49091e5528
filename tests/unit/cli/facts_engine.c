/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * facts_engine.c: the engine's real status code over the mock core of client_world.c, in two states that between them
 * produce every field. They need not be plausible. A field that appears only in a new state needs that state here.
 */
#include "config.h"
#include "facts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <tdb.h>
#include <unistd.h>
#include "daemon/engine/addresses/address_book.h"
#include "daemon/engine/addresses/conn_share.h"
#include "daemon/engine/addresses/connections.h"
#include "daemon/engine/controls/control_handlers.h"
#include "daemon/engine/controls/refusals.h"
#include "daemon/engine/transport/transport.h"
#include "daemon/engine/waits/waits.h"
#include "tests/unit/daemon/engine/clients/client_world_private.h"
#include "tests/unit/daemon/watch/watch_world.h"

enum { LOCKING_ID = 1, PASSDB_ID };

static void file_write(const char *name, const char *text)
{
	FILE *f = fopen(name, "we");

	if (f == NULL || fputs(text, f) < 0 || fclose(f) != 0)
		abort();
}

/* Of this process, which never sends anything */
static struct client *client_add(struct engine *e)
{
	int fd[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd) != 0)
		abort();
	return client_accept(e->clients, fd[0], getpid());
}

/* Its main process, and one that serves a connection */
static void smbd_add(struct engine *e)
{
	struct control_request r = { .clients = e->clients, .engine = e, .client = client_add(e) };
	struct client *parent = client_add(e);
	struct control_answer a = { 0 };
	struct ctdb_connection tcp;
	uint8_t data[128];
	struct writer w = writer_of(data, sizeof(data));

	(void)prctl(PR_SET_NAME, "smbd");
	file_write("samba-version", "4.22.4\n");
	parent->is_samba = true;
	parent->pause = PAUSE_HELD;
	client_attached(parent, LOCKING_ID);
	(void)ctdb_address_parse(&tcp.src, "192.0.2.77", 40000);
	(void)ctdb_address_parse(&tcp.dst, WORLD_ADDRESS, 445);
	ctdb_connection_encode(&w, &tcp);
	r.data = slice_of(w.p, w.len);
	(void)control_tcp_client(&r, &a);
}

static void databases_add(struct core *c)
{
	c->folder = ".";
	c->db[c->dbs++] = (struct core_db_info){ .db_id = LOCKING_ID, .name = "locking.tdb" };
	c->db[c->dbs++] = (struct core_db_info){ PASSDB_ID, DB_PERSISTENT, "passdb.tdb",
						 .content = { .generation = 5, .seq = 2 } };
#define DATABASE_HISTOGRAM(member, ...) core_db_times(c, LOCKING_ID)->member.bucket[0] = 1;
#define STORE_HISTOGRAM(member, ...)	c->store.member.bucket[0] = 1;
#include "lib/number.def"
	(void)tdb_close(tdb_open("locking.tdb.0", 0, 0, O_RDWR | O_CREAT, 0600));
}

static void cluster_trouble(struct core *c)
{
	c->is_active = false;
	c->doubt = (struct core_doubt){ true, true, .lost = { 2 }, .records = 1204 };
	c->veto = "maintenance-mode";
	c->owes = CORE_OWES_REPORT;
	c->links_down = 2;
	c->is_draining = true;
	c->helper = (struct helper_status){ .waiting_ms = 3600000, .test.is_pending = true };
}

static void storage_trouble(struct core *c)
{
	struct core_held held = { .version = { .generation = 7, .seq = 4 } };

	node_set_put(&held.holders, pnn_of(2), true);
	c->db[1].is_lost = true;
	c->floor = (struct core_floor){ "passdb.tdb", PASSDB_ID, held, held };
	c->floors = (struct core_floors_status){ .witness = CORE_WITNESS_NONE,
						 .awaited = held.holders,
						 .skipped = held.holders,
						 .error = "the disk is full" };
	node_set_put(&c->floors.skipped, pnn_of(3), true); /* not in the nodelist */
	c->space.level = SPACE_SHORT;
	c->space.write_error = EIO;
	file_write("passdb.tdb.0.replaced-20261218T174000Z", "");
}

/* Node 1, the mirror, claims the address too */
static void address_trouble(struct engine *e)
{
	struct address_book *book = (struct address_book *)addresses_book(e);

	book_claim_no_link(book, &book->list[0].ip, "eth0");
	book->claim[book->claims - 1].pnn = 2; /* this node would withdraw its own */
	book->own.has_given_up = book->list[0].serving.is_given_up = true;
}

/* Node 2 keeps a connection to the address */
static void connection_keep(struct engine *e)
{
	static const uint8_t open[] = {
		CONN_CHANGE_OPEN, 4, 192, 0, 2, 210, 192, 0, 2, 78, 1, 1, 1, 189
	};
	uint8_t hop[2 * ctdb_address_SIZE];
	struct writer w = writer_of(hop, sizeof(hop));
	struct ctdb_address ip;

	(void)ctdb_address_parse(&ip, WORLD_ADDRESS, 0);
	ctdb_address_encode(&w, &ip);
	(void)ctdb_address_parse(&ip, "192.0.2.3", 0);
	ctdb_address_encode(&w, &ip);
	if (connections_take_hops(e, 2, slice_of(hop, w.len)) != 0 ||
	    connections_received(e, 2, slice_of(open, sizeof(open))) != 0)
		abort();
}

static void clients_trouble(struct engine *e)
{
	struct wait *lock = waits_get(e->clients->waits, WAIT_LOCK, LOCKING_ID, 0, 77, 1);

	lock->holder = (struct store_holder){ .pid = 77, .state = 'T', .program = "smbd" };
	lock->processes = 1;
	lock->work = 1U << STORE_WORK_SWEEP;
	wait_add_node(lock, 1);
	strcpy(lock->file, "/clusterfs/share/a.txt");
	waits_get(e->clients->waits, WAIT_RETRY, LOCKING_ID, 0, 0, 1)->calls = 1;
	refusal_note(e->clients, getpid(), 0, 0, CTDB_CONTROL_STOP_NODE, "no");
	refusal_note_disconnect(client_add(e), ANSWER_OTHER, "no");
}

void facts_engine_serve(bool is_troubled, int ready_fd)
{
	static const struct transport_ops tcp = { .name = "tcp" };
	int error;
	struct engine *e = world_open("socket", true, &error);

	if (e == NULL)
		abort();
	loop_timer_del(e->loop, e->clients->second_timer); /* it would end the waits */
	world_options.text[OPTION_run_dir] = world_options.text[OPTION_persistent_dir] = ".";
	e->transport_ops = &tcp;
	e->core->is_connected = true;
	e->core->has_node_2 = false;
	e->core->phase = is_troubled ? CORE_PHASE_GATES : CORE_PHASE_OVER;
	e->core->recovery = (struct core_recovery){ .told_ms = 1, .active_ms = 2, .swept_ms = 3 };
	databases_add(e->core);
	world_promote_error = is_troubled ? EPERM : 0;
	world_address(e, true);
	smbd_add(e);
	if (is_troubled) {
		cluster_trouble(e->core);
		storage_trouble(e->core);
		address_trouble(e);
		connection_keep(e);
		clients_trouble(e);
	}
	watch_world_facts(&e->facts, is_troubled);
	engine_after_event(e);
	(void)close(ready_fd);
	loop_run(e->loop);
	_exit(0);
}
