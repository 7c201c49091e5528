/* SPDX-License-Identifier: GPL-3.0-or-later */
/* admission: what cotdb-watch makes of probes that hang or fail. The server is a socket that never answers. */
#include "config.h"
#include <stdarg.h>
#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <unistd.h>
#include "watch_world.h"

static const struct admission_result works = { .state = ADMISSION_OK },
				     fails = { .state = ADMISSION_FAILED };
static struct watch *w;
static int server;

static int begin(void **state)
{
	union listen_address at = { .v4 = { .sin_family = AF_INET,
					    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof(at.v4);

	(void)state;
	w = watch_world_open();
	w->options.text[OPTION_socket] = "none";
	watch_world_configure(
	    w, "[global]\n\tsecurity = ADS\n\tvfs objects = fileid\n[a]\n\tpath = @\n");
	watch_world_pass(w, 0);
	w->is_active = true;
	server = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(server, &at.any, len) != 0 || listen(server, 64) != 0 ||
	    getsockname(server, &at.any, &len) != 0)
		return -1;
	w->connect.last.to = w->connect.last.from = at;
	w->connect.admission.result = w->domain.admission.result = works;
	return 0;
}

static int end(void **state)
{
	(void)state;
	w->smbd = SMBD_STOPPED;
	connect_settle(w);
	watch_world_close(w);
	return close(server);
}

static enum serving_result connect_after(uint64_t ms)
{
	w->now_ms += ms;
	connect_settle(w);
	return admission_test(w, &w->connect.admission);
}

static size_t probes(void)
{
	size_t n = 0;

	for (size_t i = 0; i < CONNECT_PROBES_MAX; i++)
		n += w->connect.probes[i].pid != 0;
	return n;
}

static void test_hang(void **state)
{
	(void)state;
	assert_int_equal(connect_after(0), SERVING_WORKS);
	assert_int_equal(connect_after(2000), SERVING_UNKNOWN);
	assert_int_equal(connect_after(3000), SERVING_FAILS);
	assert_int_equal(connect_fault(w), FAULT_CONNECT);
	for (int second = 0; second < 3600; second++)
		assert_int_equal(connect_after(1000), SERVING_FAILS);
	assert_int_equal(probes(), 9);
	for (int second = 0; second < 600; second++) {
		w->plan++;
		(void)connect_after(1000);
	}
	assert_int_equal(probes(), CONNECT_PROBES_MAX / 2);
}

static void test_waiting_for_the_cluster_is_no_fault(void **state)
{
	(void)state;
	(void)connect_after(0);
	for (int i = 0; i < 100; i++) {
		w->stalled_ms = w->now_ms;
		assert_int_equal(connect_after(2000), SERVING_UNKNOWN);
	}
	assert_int_equal(probes(), 1);
	assert_int_equal(connect_after(3000), SERVING_FAILS);
}

static void test_refusal(void **state)
{
	(void)state;
	admission_take(w, &w->connect.admission, &fails);
	assert_int_equal(connect_after(0), SERVING_UNKNOWN);
	admission_take(w, &w->connect.admission, &fails);
	assert_int_equal(connect_after(0), SERVING_FAILS);
	w->connect.last.reached = SMB_STEP_TREE;
	assert_int_equal(connect_fault(w), FAULT_CONNECT);
	watch_world_configure(
	    w, "[global]\n\tvfs objects = absent\n[a]\n\tpath = @\n\tvfs objects = fileid\n");
	assert_int_equal(connect_fault(w), FAULT_SOME_SHARES);
}

/* The node is inactive meanwhile, so that no probe asks a real winbindd */
static enum serving_result domain_after(uint64_t ms, const struct admission_result *here,
					enum serving_result there)
{
	struct serving_test test = { .name = SERVING_DOMAIN, .result = there };

	w->now_ms += ms;
	w->elsewhere = (struct serving_mounts){ .n = 0 };
	serving_mounts_add(&w->elsewhere, &(struct serving_tests){ &test, 1 });
	admission_take(w, &w->domain.admission, here);
	admission_take(w, &w->domain.admission, here);
	w->is_active = false;
	domain_settle(w);
	w->is_active = true;
	return domain_result(w);
}

static void test_domain_fault_of_all_nodes(void **state)
{
	(void)state;
	assert_int_equal(domain_after(0, &works, SERVING_FAILS), SERVING_WORKS);
	assert_int_equal(domain_after(1000, &fails, SERVING_FAILS), SERVING_FAILS);
	assert_int_equal(domain_after(1000, &fails, SERVING_WORKS), SERVING_FAILS);
	assert_int_equal(domain_fault(w), FAULT_DOMAIN_EVERYWHERE);
	assert_int_equal(domain_after(1000, &works, SERVING_FAILS), SERVING_UNKNOWN);
	assert_int_equal(domain_after(89000, &works, SERVING_FAILS), SERVING_UNKNOWN);
	assert_int_equal(domain_after(1000, &works, SERVING_FAILS), SERVING_WORKS);
	assert_int_equal(domain_after(1000, &fails, SERVING_UNKNOWN), SERVING_FAILS);
	assert_int_equal(domain_fault(w), FAULT_DOMAIN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_hang, begin, end),
		cmocka_unit_test_setup_teardown(test_waiting_for_the_cluster_is_no_fault, begin,
						end),
		cmocka_unit_test_setup_teardown(test_refusal, begin, end),
		cmocka_unit_test_setup_teardown(test_domain_fault_of_all_nodes, begin, end),
	};

	(void)setvbuf(stdout, NULL, _IONBF, 0); /* or the jobs would print what is in the buffer */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
