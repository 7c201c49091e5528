/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "transport_world.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- the fake engine and core ---------------------------------------------------------------- */

void engine_after_event(struct engine *e)
{
	if (e->is_flushing)
		return;
	e->is_flushing = true;
	while (e->has_output) {
		e->has_output = false;
		e->transport_ops->flush(e);
	}
	e->is_flushing = false;
}

int core_peer_up(struct core *c, struct pnn pnn, uint64_t boot_id, uint64_t peer_received)
{
	assert_int_equal(pnn.v, c->peer);
	assert_false(c->is_up);
	if (boot_id != c->expected_boot_id)
		return -ESTALE;
	c->is_up = true;
	c->ups++;
	c->peer_received = peer_received;
	c->engine->transport_ops->peer_wake(c->engine, pnn.v);
	return 0;
}

void core_peer_down(struct core *c, struct pnn pnn)
{
	assert_int_equal(pnn.v, c->peer);
	if (!c->is_up)
		return;
	c->is_up = false;
	c->downs++;
	c->out_sent = 0;
}

uint64_t core_peer_received(const struct core *c, struct pnn pnn)
{
	assert_int_equal(pnn.v, c->peer);
	assert_false(c->is_up);
	return c->own_received;
}

/* Packet number i has a length that depends on i, its number behind the length, and i in each byte
 */
static size_t packet_length(uint32_t i)
{
	if (i % 1000 == 999)
		return 1500000;
	return CORE_PACKET_HEADER + (i * 37) % 900;
}

const char *core_node_name(const struct core *c, struct pnn pnn)
{
	(void)c, (void)pnn;
	return "";
}

int core_peer_input(struct core *c, struct pnn pnn, struct slice packet)
{
	uint32_t len, number;

	assert_int_equal(pnn.v, c->peer);
	assert_true(c->is_up);
	if (c->is_refusing)
		return -EBADMSG;
	if (c->is_holding) {
		c->holds++;
		return CORE_HOLD;
	}
	memcpy(&len, packet.p, sizeof(len));
	memcpy(&number, packet.p + 4, sizeof(number));
	assert_int_equal(len, packet.len);
	assert_int_equal(number, c->next_in);
	assert_int_equal(len, packet_length(number));
	assert_int_equal(packet.p[8], (uint8_t)number);
	assert_int_equal(packet.p[len - 1], (uint8_t)number);
	c->next_in++;
	c->packets++;
	c->bytes += len;
	return CORE_TAKEN;
}

size_t core_peer_output(struct core *c, struct pnn pnn, struct slice run[2])
{
	size_t left = c->out_len - c->out_sent, half = left / 2;

	assert_int_equal(pnn.v, c->peer);
	assert_true(c->is_up);
	if (left == 0)
		return 0;
	run[0] = slice_of(c->out + c->out_sent, left - half);
	run[1] = slice_of(c->out + c->out_sent + left - half, half);
	return half == 0 ? 1 : 2;
}

void core_peer_sent(struct core *c, struct pnn pnn, size_t len_bytes)
{
	assert_int_equal(pnn.v, c->peer);
	c->out_sent += len_bytes;
	assert_true(c->out_sent <= c->out_len);
}

void core_fill(struct core *c, uint32_t packets)
{
	size_t len = 0;

	for (uint32_t i = 0; i < packets; i++)
		len += packet_length(i);
	c->out = malloc(len);
	assert_non_null(c->out);
	for (uint32_t i = 0; i < packets; i++) {
		uint32_t l = (uint32_t)packet_length(i);

		memset(c->out + c->out_len, (uint8_t)i, l);
		memcpy(c->out + c->out_len, &l, sizeof(l));
		memcpy(c->out + c->out_len + 4, &i, sizeof(i));
		c->out_len += l;
	}
	c->engine->transport_ops->peer_wake(c->engine, c->peer);
	engine_after_event(c->engine);
}

/* ---- the world ------------------------------------------------------------------------------- */

static void poll_world(void *data)
{
	struct world *w = data;
	const size_t received = w->node[0].core.packets + w->node[1].core.packets;
	loop_timer t;

	if (received != w->received) {
		w->received = received;
		w->deadline_ms = monotonic_ms() + w->wait_ms;
	}
	w->has_timed_out = monotonic_ms() >= w->deadline_ms;
	if (w->has_timed_out || w->is_done(w))
		loop_stop(w->loop);
	else
		assert_int_equal(loop_timer_add(w->loop, 1, w, poll_world, &t), 0);
}

bool run_for(struct world *w, bool (*is_done)(struct world *w), uint64_t ms)
{
	loop_timer t;

	w->is_done = is_done;
	w->wait_ms = ms;
	w->deadline_ms = monotonic_ms() + ms;
	assert_int_equal(loop_timer_add(w->loop, 0, w, poll_world, &t), 0);
	loop_run(w->loop);
	return !w->has_timed_out;
}

static uint16_t free_port(void)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(a);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&a, sizeof(a)), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
	close(fd);
	return ntohs(a.sin_port);
}

int world_open(void **state, const struct transport_ops *ops, const bool encrypts[2])
{
	struct world *w = calloc(1, sizeof(*w));

	w->loop = loop_new();
	w->cluster.nodes = w->listed;
	w->cluster.nodes_n = 2;
	for (uint32_t i = 0; i < 2; i++)
		w->listed[i] = (struct cluster_node){ .pnn = i, .nodeid = i + 1 };
	for (uint32_t i = 0; i < 2; i++) {
		struct node *n = &w->node[i];
		struct core_config config = {
			.self = { .pnn = { i }, .boot_id = 100 + i },
			.address = "127.0.0.1",
			.port = free_port(),
			.peer_timeout_ms = 2000,
		};

		memset(config.key, 0x40 + (int)i, sizeof(config.key));
		n->core.engine = &n->engine;
		n->core.peer = 1 - i;
		n->core.expected_boot_id = 100 + (1 - i);
		n->core.own_received = 1000 + i;
		options_init(&n->options);
		n->options.number[OPTION_encrypt] = encrypts[i];
		n->options.is_set[OPTION_encrypt] = true;
		n->engine.options = &n->options;
		n->engine.cluster = &w->cluster;
		n->engine.loop = w->loop;
		n->engine.core = &n->core;
		n->engine.pnn = i;
		n->engine.boot_id = 100 + i;
		n->engine.transport_ops = ops;
		n->self.inc = config.self;
		n->self.port = config.port;
		strcpy(n->self.address, config.address);
		memcpy(n->self.key, config.key, sizeof(config.key));
		assert_int_equal(ops->open(&n->engine, &config), 0);
	}
	*state = w;
	return 0;
}

int world_close(void **state)
{
	struct world *w = *state;

	for (int i = 0; i < 2; i++) {
		w->node[i].engine.transport_ops->close(&w->node[i].engine);
		free(w->node[i].core.out);
	}
	loop_free(w->loop);
	free(w);
	return 0;
}

void tell(struct world *w, int who, const struct core_peer *about)
{
	struct engine *e = &w->node[who].engine;

	e->transport_ops->peer_set(e, (uint32_t)(1 - who), about);
	engine_after_event(e);
}

void introduce(struct world *w)
{
	tell(w, 0, &w->node[1].self);
	tell(w, 1, &w->node[0].self);
}

bool both_up(struct world *w)
{
	return w->node[0].core.is_up && w->node[1].core.is_up;
}

bool never(struct world *w)
{
	(void)w;
	return false;
}

bool all_received(struct world *w)
{
	return w->node[0].core.packets == PACKETS && w->node[1].core.packets == PACKETS;
}
