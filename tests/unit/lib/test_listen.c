/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_listen.c: at which of the addresses where a server listens it can be asked */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <stdio.h>
#include "lib/smbd/listen.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_away) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
