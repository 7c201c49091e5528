/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engines.c: see engines.h. An engine's main() returns only at its end, so each one's loop
 * starts the next engine, and the last one's does the work. corosync is a list of messages here
 * that all engines are given in one order, and the supervisor always reports that all is well.
 */
#include "engines.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/common/log.h"

enum { PIDS = 100, START_MS = 60000 };

int engine_main(int argc, char **argv);

struct message {
	struct message *next;
	uint32_t from;
	size_t len;
	uint8_t data[];
};
static struct world {
	const char *directory;
	void (*work)(void);
	struct engine *engine[ENGINES];
	size_t started;
	struct message *first, **last;
	uint32_t persisted[ENGINES]; /* to be answered; 0: nothing */
	bool has_failed;
} world = { .last = &world.first };

static const struct core_ring ring = { .node = { 1 }, .seq = 4 };
static const struct pnn pnns[ENGINES] = { { 0 }, { 1 }, { 2 } };

struct engine *engines_get(size_t i)
{
	return world.engine[i];
}

const char *engines_socket(size_t i)
{
	static char path[108];

	snprintf(path, sizeof(path), "%s/%zu/socket", world.directory, i);
	return path;
}

/* ---- corosync -------------------------------------------------------------------------------- */

int cluster_open(struct engine *e)
{
	e->pnn = (uint32_t)world.started;
	world.engine[world.started++] = e;
	snprintf(e->node_name, sizeof(e->node_name), "node%u", e->pnn + 1);
	return 0;
}

int cluster_join(struct engine *e)
{
	(void)e;
	return 0;
}

void cluster_close(struct engine *e)
{
	(void)e;
}

size_t cluster_nodes(const struct engine *e, const struct cluster_node **nodes)
{
	static const struct cluster_node node[ENGINES] = {
		{ .pnn = 0, .nodeid = 1, .name = "node1", .address = "127.0.0.1" },
		{ .pnn = 1, .nodeid = 2, .name = "node2", .address = "127.0.0.1" },
		{ .pnn = 2, .nodeid = 3, .name = "node3", .address = "127.0.0.1" },
	};

	(void)e;
	*nodes = node;
	return ENGINES;
}

const struct cluster_node *cluster_node_by_pnn(const struct engine *e, uint32_t pnn)
{
	const struct cluster_node *nodes;

	return pnn < cluster_nodes(e, &nodes) ? &nodes[pnn] : NULL;
}

void cluster_tell_names(struct engine *e)
{
	(void)e;
}

const struct cluster_settings *cluster_settings(const struct engine *e)
{
	static const struct cluster_settings settings = { .token_ms = 1000, .consensus_ms = 1200 };

	(void)e;
	return &settings;
}

int cluster_local_address(const struct engine *e, char *address, size_t size)
{
	(void)e;
	snprintf(address, size, "127.0.0.1");
	return 0;
}

pid_t cluster_corosync_pid(const struct engine *e)
{
	(void)e;
	return 0;
}

bool cluster_is_quorate(const struct engine *e)
{
	(void)e;
	return true;
}

const char *cluster_own_address(const struct engine *e)
{
	(void)e;
	return "";
}

const char *cluster_route_address(const struct engine *e, const struct core_peer *peer,
				  uint32_t route)
{
	(void)e;
	return route == CLUSTER_NO_LINK ? peer->address : "";
}

bool cluster_address_is_up(const struct engine *e, const struct core_peer *peer,
			   const char *address)
{
	(void)e, (void)peer, (void)address;
	return true;
}

uint32_t cluster_route_to_try(const struct engine *e, const struct core_peer *peer, uint32_t tries)
{
	(void)e, (void)peer, (void)tries;
	return CLUSTER_NO_LINK;
}

bool cluster_has_address(const struct engine *e, const char *address)
{
	(void)e;
	return strcmp(address, "127.0.0.1") == 0;
}

void cluster_multicast(struct engine *e, const void *msg, size_t len)
{
	struct message *m = malloc(sizeof(*m) + len);

	if (m == NULL)
		abort();
	m->next = NULL;
	m->from = e->pnn;
	m->len = len;
	memcpy(m->data, msg, len);
	*world.last = m;
	world.last = &m->next;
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
	(void)e, (void)pnn;
	return 0;
}

void engines_agree(void)
{
	struct message *m;

	while ((m = world.first) != NULL) {
		world.first = m->next;
		if (world.first == NULL)
			world.last = &world.first;
		for (size_t i = 0; i < ENGINES; i++) {
			core_multicast(world.engine[i]->core, pnn_of(m->from), PIDS + m->from,
				       slice_of(m->data, m->len));
			engine_after_event(world.engine[i]);
		}
		free(m);
	}
}

/* ---- the supervisor, and the other helpers --------------------------------------------------- */

int helpers_open(struct engine *e, struct helpers_persisted *persisted)
{
	(void)e, (void)persisted;
	return 0;
}

int helpers_start(struct engine *e)
{
	core_topology(e->core, REASON_NONE, "");
	return 0;
}

void helpers_last(struct engine *e, enum reason why, const char *text)
{
	if (why == REASON_ENGINE_RESTARTING && text[0] == '\0')
		return;
	(void)fprintf(stderr, "engine %u has ended: %s\n", e->pnn, text);
	world.has_failed = true;
}

void helpers_persist(struct engine *e, const struct core_past *past)
{
	world.persisted[e->pnn] = past->generation;
}

int helpers_reclock_test(struct engine *e)
{
	(void)e;
	return -ENOTCONN;
}

void helpers_reclock_status(const struct engine *e, struct helper_status *s)
{
	(void)e;
	*s = (struct helper_status){ 0 };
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
	helpers_reclock_status(e, s);
}

/* What nobody here wants to know */
#define NOTHING(name)                                                                              \
	void name(struct engine *e)                                                                \
	{                                                                                          \
		(void)e;                                                                           \
	}
NOTHING(helpers_close)
NOTHING(helpers_status_changed)
NOTHING(helpers_links_changed)
NOTHING(helpers_reclock_try)
NOTHING(helpers_reclock_probe)
NOTHING(helpers_reclock_check)
NOTHING(helpers_reclock_release)
NOTHING(helpers_floors_load)

void helpers_floors_save(struct engine *e, struct slice table, struct slice members)
{
	(void)e, (void)table, (void)members;
}

void helpers_witness_read(struct engine *e, bool is_poll)
{
	(void)e, (void)is_poll;
}

void helpers_witness_write(struct engine *e, uint64_t number, struct slice table)
{
	(void)e, (void)number, (void)table;
}

int helpers_standby(struct engine *e, uint32_t pnn, enum standby wanted, uint32_t seconds,
		    const uint32_t *others, size_t n_others, uint64_t ticket,
		    helpers_standby_done done)
{
	(void)e, (void)pnn, (void)wanted, (void)seconds, (void)others, (void)n_others, (void)ticket,
	    (void)done;
	return -ENOTCONN;
}

void helpers_busy(struct engine *e, bool is_busy)
{
	(void)e, (void)is_busy;
}

void helpers_client(struct engine *e, uint32_t pid, bool is_connected)
{
	(void)e, (void)pid, (void)is_connected;
}

void helpers_fence_watch(struct engine *e, struct incarnation inc)
{
	(void)e, (void)inc;
}

void helpers_fence_request(struct engine *e, struct incarnation inc)
{
	(void)e, (void)inc;
}

/* ---- the log: warnings, on standard error ---------------------------------------------------- */

static void log_line(int level, const char *file, unsigned int line, const char *text)
{
	if (level <= LOG_WARNING)
		(void)fprintf(stderr, "%s:%u: %s\n", file, line, text);
}

int log_open(const char *ident, const struct options *o)
{
	static const struct log_sink sink = { .write = log_line };

	return log_sink_set(&sink, ident, o);
}

/* ---- begin and end --------------------------------------------------------------------------- */

static uint16_t free_port(void)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(a);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof(a)) != 0 ||
	    getsockname(fd, (struct sockaddr *)&a, &len) != 0)
		abort();
	close(fd);
	return ntohs(a.sin_port);
}

static void engine_run_next(void)
{
	char option[][256] = { "engine", "--workers=0", "", "", "", "", "", "", "" };
	char *argv[10] = { NULL };
	size_t i = world.started;

	snprintf(option[2], sizeof(option[2]), "--boot_id=%zx", 0x1000 + i);
	snprintf(option[3], sizeof(option[3]), "--socket=%s", engines_socket(i));
	snprintf(option[4], sizeof(option[4]), "--volatile_dir=%s/%zu/volatile", world.directory,
		 i);
	snprintf(option[5], sizeof(option[5]), "--persistent_dir=%s/%zu/persistent",
		 world.directory, i);
	snprintf(option[6], sizeof(option[6]), "--state_dir=%s/%zu", world.directory, i);
	snprintf(option[7], sizeof(option[7]), "--run_dir=%s/%zu", world.directory, i);
	snprintf(option[8], sizeof(option[8]), "--port=%u", free_port());
	for (size_t k = 0; k < 9; k++)
		argv[k] = option[k];
	engine_main(9, argv);
}

static void engines_meet(void)
{
	struct core_member members[ENGINES];

	for (uint32_t i = 0; i < ENGINES; i++)
		members[i] = (struct core_member){ .pnn = { i }, .pid = PIDS + i };
	for (uint32_t i = 0; i < ENGINES; i++) {
		struct core *c = world.engine[i]->core;

		engine_join(world.engine[i]);
		for (uint32_t k = 1; k <= ENGINES; k++) /* its own supervisor is the last */
			core_supervisor(c, pnn_of((i + k) % ENGINES), true, true);
		core_quorum(c, true, ring, pnns, ENGINES);
		core_membership(c, members, ENGINES, ring);
		engine_after_event(world.engine[i]);
	}
}

static bool engine_is_whole(struct engine *e)
{
	struct core_status s;

	core_status(e->core, &s);
	return s.is_active && !s.is_recovering;
}

static bool engines_start(void)
{
	uint64_t end_ms = monotonic_ms() + START_MS;
	size_t whole = 0;

	engines_meet();
	while (whole < ENGINES && monotonic_ms() < end_ms) {
		engines_agree();
		whole = 0;
		for (size_t i = 0; i < ENGINES; i++) {
			struct engine *e = world.engine[i];

			if (world.persisted[i] != 0)
				core_persisted(e->core, world.persisted[i]);
			world.persisted[i] = 0;
			core_floors_saved(e->core, 0);
			engine_after_event(e);
			loop_timers(e->loop);
			loop_turn(e->loop, 1);
			whole += engine_is_whole(e);
		}
	}
	return whole == ENGINES;
}

void loop_run(struct loop *l)
{
	(void)l;
	if (world.started < ENGINES) {
		engine_run_next();
		return;
	}
	if (!engines_start()) {
		(void)fprintf(stderr, "the engines have not become active\n");
		world.has_failed = true;
		return;
	}
	world.work();
}

bool engines_turn(size_t i)
{
	return loop_turn(world.engine[i]->loop, 0) > 0;
}

int engines_run(const char *directory, void (*work)(void))
{
	world.directory = directory;
	world.work = work;
	engine_run_next();
	return world.has_failed || world.started < ENGINES;
}
