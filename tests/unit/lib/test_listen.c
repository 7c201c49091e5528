/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_listen.c: at which of the addresses where a server listens it can be asked */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <stdio.h>
#include <unistd.h>
#include "lib/smbd/listen.h"
#include "lib/smbd/smb2.h"
#include "tests/unit/qemu.h"

enum { OTHERS = 20, MAX = 8 };

static void test_away(void **state)
{
	struct listen_socket sockets[OTHERS + 1] = { 0 };
	struct listen_list l = { .s = sockets, .n = OTHERS };
	union listen_address ways[MAX];
	char text[LISTEN_TEXT];

	(void)state;
	/* addresses that other nodes have now: no machine has one of these */
	for (int i = 0; i < OTHERS; i++) {
		(void)snprintf(text, sizeof(text), "240.0.0.%d", i + 1);
		assert_true(listen_parse(text, 445, &sockets[i].at));
		sockets[i].is_own = true;
	}
	assert_int_equal(listen_ways(&l, 445, ways, MAX), MAX);
	/* ... do not hide the one that is here, on whatever port */
	assert_true(listen_parse("127.0.0.1", 1445, &sockets[OTHERS].at));
	sockets[OTHERS].is_own = true;
	l.n++;
	assert_int_equal(listen_ways(&l, 445, ways, MAX), 1);
	listen_address_text(&ways[0], text, sizeof(text));
	assert_string_equal(text, "127.0.0.1 port 1445");
	sockets[OTHERS].is_own = false;
	assert_int_equal(listen_ways(&l, 445, ways, 1), 1);
}

static size_t connections_at(const union listen_address *a, const struct listen_ports *except)
{
	static struct listen_use use;

	assert_int_equal(listen_in_use(except, &use), 0);
	for (size_t i = 0; i < use.n; i++)
		if (listen_is_same(&use.at[i], a))
			return use.connections[i];
	return 0;
}

/* A socket at a loopback address that no other process uses */
static int socket_at(unsigned int network, union listen_address *a)
{
	const int fd = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(a->v4);

	a->v4 = (struct sockaddr_in){ .sin_family = AF_INET };
	a->v4.sin_addr.s_addr = htonl(127U << 24 | network << 22 | (uint32_t)getpid());
	assert_int_equal(bind(fd, &a->any, len), 0);
	assert_int_equal(getsockname(fd, &a->any, &len), 0);
	return fd;
}

static void test_in_use(void **state)
{
	union listen_address at, from;
	const int server = socket_at(1, &at);
	struct listen_ports except = { { 0 } };
	int clients[2];

	(void)state;
	not_with_qemu("/proc/net/tcp has the addresses in the host's byte order");
	assert_int_equal(listen(server, 2), 0);
	assert_int_equal(connections_at(&at, NULL), 0);
	for (size_t i = 0; i < 2; i++) {
		clients[i] = socket_at(2, &from);
		assert_int_equal(connect(clients[i], &at.any, sizeof(at.v4)), 0);
		assert_true(accept(server, NULL, NULL) >= 0);
	}
	assert_int_equal(connections_at(&at, &except), 2);
	assert_int_equal(connections_at(&from, NULL), 0);
	listen_ports_add(&except, (uint16_t)listen_port(&at));
	assert_int_equal(connections_at(&at, &except), 0);
	close(clients[0]);
	close(clients[1]);
	assert_int_equal(connections_at(&at, NULL), 0);
}

static void test_a_probe_is_no_client(void **state)
{
	struct listen_socket listening = { .is_own = true };
	const struct listen_list l = { .s = &listening, .n = 1 };
	const struct sockaddr *at = &listening.at.any;
	const int server = socket_at(3, &listening.at);
	const socklen_t len = sizeof(listening.at.v4);
	struct smb_probe outcome;

	(void)state;
	not_with_qemu("/proc/net/tcp has the addresses in the host's byte order");
	assert_int_equal(listen(server, 2), 0);
	assert_true(smb2_open(at, at, len, UINT64_MAX, &outcome) >= 0);
	assert_true(accept(server, NULL, NULL) >= 0);
	assert_int_equal(connections_at(&listening.at, NULL), 0);
	assert_false(listen_has_clients(&l));

	assert_int_equal(connect(socket(AF_INET, SOCK_STREAM, 0), at, len), 0);
	assert_true(accept(server, NULL, NULL) >= 0);
	assert_int_equal(connections_at(&listening.at, NULL), 1);
	assert_true(listen_has_clients(&l));
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_away),
					    cmocka_unit_test(test_in_use),
					    cmocka_unit_test(test_a_probe_is_no_client) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
