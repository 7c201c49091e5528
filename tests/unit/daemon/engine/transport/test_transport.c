/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_transport.c: "tcp" over loopback: handshake, framing, holding, replacing, strangers */
#include "transport_world.h"
#include "tests/unit/host_order.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sodium/core.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "daemon/engine/cluster/cluster_private.h"
#include "daemon/engine/transport/transport_link.h"

enum { STRANGERS = 160 };

static int setup(void **state)
{
	return world_open(state, &transport_tcp, (const bool[]){ false, false });
}

static int setup_first_encrypts(void **state)
{
	return world_open(state, &transport_tcp, (const bool[]){ true, false });
}

static int setup_second_encrypts(void **state)
{
	return world_open(state, &transport_tcp, (const bool[]){ false, true });
}

static int setup_encrypted(void **state)
{
	return world_open(state, &transport_tcp, (const bool[]){ true, true });
}

/* From 127.0.0.host; the nodes have host 1 */
static int stranger_from(struct world *w, int to, uint32_t host)
{
	struct sockaddr_in from = { .sin_family = AF_INET,
				    .sin_addr.s_addr = htonl((127U << 24) + host) };
	struct sockaddr_in a = { .sin_family = AF_INET,
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
				 .sin_port = htons(w->node[to].self.port) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&from, sizeof(from)), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof(a)), 0);
	return fd;
}

static int stranger(struct world *w, int to)
{
	return stranger_from(w, to, 1);
}

static bool all_accepted(struct world *w)
{
	struct pollfd p = { .fd = w->node[1].engine.transport->listener[0].fd, .events = POLLIN };

	return poll(&p, 1, 0) == 0;
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void test_handshake(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	assert_int_equal(w->node[0].core.peer_received, 1001);
	assert_int_equal(w->node[1].core.peer_received, 1000);
	assert_int_equal(w->node[0].engine.transport->half_open_n, 0);
	assert_int_equal(w->node[1].engine.transport->half_open_n, 0);
}

static void test_framing(void **state)
{
	struct world *w = *state;
	struct link *l;

	introduce(w);
	core_fill(&w->node[0].core, PACKETS);
	core_fill(&w->node[1].core, PACKETS);
	assert_true(run_for(w, all_received, WAIT_MS));
	assert_int_equal(w->node[0].core.bytes, w->node[1].core.out_len);
	assert_int_equal(w->node[1].core.bytes, w->node[0].core.out_len);
	l = w->node[0].engine.transport->peer[1]->link;
	assert_int_equal(l->start, l->end);
}

/* The connector is first: the acceptor must wait for its core to hear of it */
static void test_late_introduction(void **state)
{
	struct world *w = *state;

	tell(w, 0, &w->node[1].self);
	assert_false(run_for(w, both_up, 100));
	assert_int_equal(w->node[1].engine.transport->half_open_n, 1);
	tell(w, 1, &w->node[0].self);
	assert_true(run_for(w, both_up, WAIT_MS));
}

static void test_wrong_key(void **state)
{
	struct world *w = *state;
	struct core_peer wrong = w->node[0].self;

	wrong.key[31] ^= 1;
	tell(w, 0, &w->node[1].self);
	tell(w, 1, &wrong);
	assert_false(run_for(w, both_up, 200));
	assert_int_equal(w->node[0].core.ups + w->node[1].core.ups, 0);
	/* It goes on trying: the right key lets it in */
	tell(w, 1, &w->node[0].self);
	assert_true(run_for(w, both_up, WAIT_MS));
}

static void test_wrong_incarnation(void **state)
{
	struct world *w = *state;
	struct core_peer old = w->node[1].self;

	old.inc.boot_id = 7;
	tell(w, 0, &old);
	tell(w, 1, &w->node[0].self);
	assert_false(run_for(w, both_up, 200));
	assert_int_equal(w->node[0].core.ups, 0);
}

static bool second_holds(struct world *w)
{
	return w->node[1].core.holds > 0;
}

static bool second_received_all(struct world *w)
{
	return w->node[1].core.packets == PACKETS;
}

static void test_hold(void **state)
{
	struct world *w = *state;

	w->node[1].core.is_holding = true;
	introduce(w);
	core_fill(&w->node[0].core, PACKETS);
	assert_true(run_for(w, second_holds, WAIT_MS));
	assert_false(run_for(w, never, 50));
	assert_int_equal(w->node[1].core.holds, 1);
	assert_int_equal(w->node[1].core.packets, 0);
	w->node[1].core.is_holding = false;
	transport_tcp.peer_resume(&w->node[1].engine, 0);
	engine_after_event(&w->node[1].engine);
	assert_true(run_for(w, second_received_all, WAIT_MS));
}

static bool twice_up(struct world *w)
{
	return both_up(w) && w->node[0].core.ups == 2 && w->node[1].core.ups == 2;
}

/* A link that breaks on one side is made again; the newer connection wins on the other */
static void test_reconnect(void **state)
{
	struct world *w = *state;
	struct peer *p;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	p = w->node[0].engine.transport->peer[1];
	shutdown(p->link->fd, SHUT_RDWR);
	assert_true(run_for(w, twice_up, WAIT_MS));
	assert_int_equal(w->node[0].core.downs, 1);
	assert_int_equal(w->node[1].core.downs, 1);
}

static void test_replaced(void **state)
{
	struct world *w = *state;
	struct transport *t;
	struct link *old;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	/* The connector forgets its link without the acceptor hearing of it */
	t = w->node[0].engine.transport;
	old = t->peer[1]->link;
	loop_del(w->loop, old->fd);
	t->peer[1]->link = NULL;
	core_peer_down(&w->node[0].core, pnn_of(1));
	tell(w, 0, NULL);
	tell(w, 0, &w->node[1].self);
	assert_true(run_for(w, twice_up, WAIT_MS));
	assert_int_equal(w->node[1].core.downs, 1);
	close(old->fd);
	free(old->buf);
	free(old);
}

static bool has_gone_down(struct world *w)
{
	return w->node[1].core.downs > 0;
}

static void test_malformed_packet(void **state)
{
	struct world *w = *state;

	w->node[1].core.is_refusing = true;
	introduce(w);
	core_fill(&w->node[0].core, 1);
	assert_true(run_for(w, has_gone_down, WAIT_MS));
}

/* What a stranger sends closes its connection, and nobody else's */
static void test_stranger(void **state)
{
	static const uint8_t too_long[8] = { 0xff, 0xff, 0xff, 0xff };
	static const uint8_t too_short[8] = { [LOW_U32] = 3 };
	uint8_t hello[HANDSHAKE_HELLO_LEN] = { [LOW_U32] = HANDSHAKE_HELLO_LEN };
	const struct slice text[] = {
		{ too_long, sizeof(too_long) },
		{ too_short, sizeof(too_short) },
		{ hello, sizeof(hello) },
		{ (const uint8_t *)"GET / HTTP/1.1\r\n\r\n", 18 },
	};
	struct world *w = *state;
	char c;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	for (size_t i = 0; i < sizeof(text) / sizeof(text[0]); i++) {
		int fd = stranger(w, 1);

		assert_int_equal(send(fd, text[i].p, text[i].len, 0), text[i].len);
		assert_false(run_for(w, never, 30));
		assert_true(recv(fd, &c, 1, MSG_DONTWAIT) <= 0 && errno != EAGAIN);
		close(fd);
	}
	assert_true(both_up(w));
	assert_int_equal(w->node[1].core.downs, 0);
	assert_int_equal(w->node[1].engine.transport->half_open_n, 0);
}

/* The listen queue never gets full: connect() would wait for who accepts, which is this process */
static void strangers(struct world *w, uint32_t host, int fd[STRANGERS])
{
	for (size_t i = 0; i < STRANGERS; i++) {
		fd[i] = stranger_from(w, 1, host);
		if (i % 32 == 31)
			assert_true(run_for(w, all_accepted, WAIT_MS));
	}
}

static bool none_half_open(struct world *w)
{
	return w->node[1].engine.transport->half_open_n == 0;
}

/* Who says nothing is cut off, and cannot use up more than a bounded number of connections */
static void test_silent_strangers(void **state)
{
	struct world *w = *state;
	int fd[STRANGERS];

	strangers(w, 1, fd);
	assert_false(run_for(w, never, 50));
	assert_true(w->node[1].engine.transport->half_open_n <= 128);
	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	assert_false(run_for(w, never, 2200));
	assert_true(run_for(w, none_half_open, WAIT_MS));
	assert_true(both_up(w));
	for (size_t i = 0; i < STRANGERS; i++)
		close(fd[i]);
}

static bool is_open(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

/* A flood from elsewhere does not push out what comes from a peer's address, be the peer known
 * before or after; but so many from there are bounded, too */
static void test_flood(void **state)
{
	struct world *w = *state;
	int early, late, fd[STRANGERS];

	early = stranger(w, 1);
	assert_false(run_for(w, never, 20));
	tell(w, 1, &w->node[0].self);
	late = stranger(w, 1);
	for (uint32_t host = 2; host >= 1; host--) {
		strangers(w, host, fd);
		assert_false(run_for(w, never, 50));
		assert_true(w->node[1].engine.transport->half_open_n <= 128);
		assert_int_equal(is_open(early), host == 2);
		assert_int_equal(is_open(late), host == 2);
		assert_int_equal(is_open(fd[0]), false);
		assert_int_equal(is_open(fd[STRANGERS - 1]), true);
		for (size_t i = 0; i < STRANGERS; i++)
			close(fd[i]);
		assert_false(run_for(w, never, 50));
	}
	close(early);
	close(late);
	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
}

static const struct link *link_of(struct world *w, int who)
{
	return w->node[who].engine.transport->peer[1 - who]->link;
}

static void test_encryption(void **state)
{
	struct world *w = *state;
	bool is_wanted =
	    w->node[0].engine.transport->encrypts || w->node[1].engine.transport->encrypts;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	for (int i = 0; i < 2; i++) {
		assert_int_equal(link_of(w, i)->crypt != NULL, is_wanted);
		if (is_wanted)
			assert_int_equal(link_of(w, i)->crypt->is_aes, crypt_has_aes());
	}
}

/* A frame that nobody has sealed ends the connection; all that waits goes over the next one */
static void test_broken_frame(void **state)
{
	static const uint8_t frame[CRYPT_EXTRA + 1] = { CRYPT_EXTRA + 1 };
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	assert_int_equal(send(link_of(w, 0)->fd, frame, sizeof(frame), 0), sizeof(frame));
	assert_true(run_for(w, twice_up, WAIT_MS));
	core_fill(&w->node[0].core, PACKETS);
	core_fill(&w->node[1].core, PACKETS);
	assert_true(run_for(w, all_received, WAIT_MS));
}

static void test_mac(void **state)
{
	struct handshake_hello a = { .pnn = 0, .to_pnn = 1, .boot_id = 5 };
	struct handshake_hello b = { .pnn = 1, .to_pnn = 0, .boot_id = 6 };
	uint8_t ka[CORE_KEY_SIZE] = { 1 }, kb[CORE_KEY_SIZE] = { 2 };
	uint8_t one[HANDSHAKE_MAC], other[HANDSHAKE_MAC];

	(void)state;
	assert_int_equal(handshake_mac(ka, kb, HANDSHAKE_CONNECTOR, &a, &b, one), 0);
	assert_int_equal(handshake_mac(ka, kb, HANDSHAKE_CONNECTOR, &a, &b, other), 0);
	assert_true(handshake_mac_equal(one, slice_of(other, sizeof(other))));
	assert_int_equal(handshake_mac(ka, kb, HANDSHAKE_ACCEPTOR, &a, &b, other), 0);
	assert_false(handshake_mac_equal(one, slice_of(other, sizeof(other))));
	assert_int_equal(handshake_mac(kb, ka, HANDSHAKE_CONNECTOR, &a, &b, other), 0);
	assert_false(handshake_mac_equal(one, slice_of(other, sizeof(other))));
	b.nonce[31] = 1;
	assert_int_equal(handshake_mac(ka, kb, HANDSHAKE_CONNECTOR, &a, &b, other), 0);
	assert_false(handshake_mac_equal(one, slice_of(other, sizeof(other))));
	assert_false(handshake_mac_equal(one, slice_of(one, sizeof(one) - 1)));
}

/* What corosync has lost is tried only when it has lost all */
static void test_route_to_try(void **state)
{
	struct cluster_node node = { .pnn = 1, .link = { "10.0.0.1", "10.0.1.1", "10.0.2.1" } };
	struct cluster cluster = { .nodes = &node, .nodes_n = 1 };
	struct engine e = { .cluster = &cluster };
	struct core_peer peer = { .inc.pnn = { 1 }, .address = "10.0.0.1" };

	(void)state;
	for (uint32_t tries = 0; tries < 6; tries++) {
		cluster.links_down[1] = 0;
		assert_int_equal(cluster_route_to_try(&e, &peer, tries), tries % 3);
		cluster.links_down[1] = 1;
		assert_int_equal(cluster_route_to_try(&e, &peer, tries), 1 + tries % 2);
		cluster.links_down[1] = 7;
		assert_int_equal(cluster_route_to_try(&e, &peer, tries), tries % 3);
	}
	/* Link 0 is removed. Who keeps its address has it from the option. */
	cluster.links_down[1] = 0;
	node.link[0][0] = '\0';
	assert_int_equal(cluster_route_to_try(&e, &peer, 1), CLUSTER_NO_LINK);
	assert_true(cluster_address_is_up(&e, &peer, "10.0.0.1"));
	assert_false(cluster_address_is_up(&e, &peer, "10.0.1.1"));
}

static void links_set(struct world *w, const char *link0, const char *link1)
{
	for (int i = 0; i < 2; i++) {
		strcpy(w->listed[i].link[0], link0);
		strcpy(w->listed[i].link[1], link1);
	}
}

static void links_reload(struct world *w, int who)
{
	struct engine *e = &w->node[who].engine;

	e->transport_ops->links_changed(e);
	engine_after_event(e);
}

static bool is_on_second_link(struct world *w)
{
	return both_up(w) &&
	       strcmp(w->node[0].engine.transport->peer[1]->link->to, "127.0.0.2") == 0;
}

static bool has_failed_twice(struct world *w)
{
	return w->node[0].engine.transport->peer[1]->tries >= 2;
}

/* The old connection stays until there is a new one */
static void test_link_replaced(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	links_set(w, "", "127.0.0.2");
	links_reload(w, 0);
	strcpy(w->node[1].self.address, "127.0.0.2");
	tell(w, 0, &w->node[1].self);
	assert_true(run_for(w, has_failed_twice, WAIT_MS));
	links_reload(w, 1);
	assert_int_equal(w->node[0].core.downs + w->node[1].core.downs, 0);
	assert_true(run_for(w, is_on_second_link, WAIT_MS));
}

static void test_timeout_changes(void **state)
{
	struct world *w = *state;
	struct engine *e = &w->node[0].engine;
	unsigned int ms = 0;
	socklen_t len = sizeof(ms);

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	transport_set_timeout(e, 70000);
	assert_int_equal(
	    getsockopt(e->transport->peer[1]->link->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, &len),
	    0);
	assert_int_equal(ms, 70000);
}

#define WORLD(f)     cmocka_unit_test_setup_teardown(f, setup, world_close)
#define FIRST(f)     cmocka_unit_test_setup_teardown(f, setup_first_encrypts, world_close)
#define SECOND(f)    cmocka_unit_test_setup_teardown(f, setup_second_encrypts, world_close)
#define ENCRYPTED(f) cmocka_unit_test_setup_teardown(f, setup_encrypted, world_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mac),    cmocka_unit_test(test_route_to_try),
		WORLD(test_link_replaced),     WORLD(test_timeout_changes),
		WORLD(test_handshake),	       WORLD(test_framing),
		WORLD(test_late_introduction), WORLD(test_wrong_key),
		WORLD(test_wrong_incarnation), WORLD(test_hold),
		WORLD(test_reconnect),	       WORLD(test_replaced),
		WORLD(test_malformed_packet),  WORLD(test_stranger),
		WORLD(test_silent_strangers),  WORLD(test_flood),
		WORLD(test_encryption),	       FIRST(test_encryption),
		SECOND(test_encryption),       ENCRYPTED(test_encryption),
		ENCRYPTED(test_handshake),     FIRST(test_framing),
		SECOND(test_framing),	       ENCRYPTED(test_late_introduction),
		ENCRYPTED(test_wrong_key),     ENCRYPTED(test_hold),
		ENCRYPTED(test_reconnect),     ENCRYPTED(test_malformed_packet),
		ENCRYPTED(test_stranger),      ENCRYPTED(test_broken_frame),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
