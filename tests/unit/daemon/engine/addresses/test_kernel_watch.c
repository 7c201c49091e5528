/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_kernel_watch.c: whatever the kernel could not report, the book ends up with what the node has. The kernel is
 * the real one, in a network namespace of the test's own; recvmsg() is wrapped to change things between two reads.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <linux/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include "daemon/engine/addresses/kernel_watch.h"
#include "lib/monotonic.h"

enum { WAIT_MS = 20000, FLOOD = 200, MANY = 1000, SMALL_QUEUE_BYTES = 32768 };

static struct world {
	struct loop *loop;
	struct address_book book;
	struct kernel_watch *watch;
	loop_timer timer;
	uint64_t deadline_ms;
	unsigned int reads, overflows, interruptions;
	unsigned int disturbed_read; /* disturb() comes before it; 0: none */
	void (*disturb)(void);
	bool is_drained, is_whole;
} w;

ssize_t __real_recvmsg(int fd, struct msghdr *h, int flags);
ssize_t __wrap_recvmsg(int fd, struct msghdr *h, int flags);

ssize_t __wrap_recvmsg(int fd, struct msghdr *h, int flags)
{
	static const int bytes = SMALL_QUEUE_BYTES;
	const struct nlmsghdr *first = h->msg_iov[0].iov_base;
	ssize_t len;

	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
	if (++w.reads == w.disturbed_read)
		w.disturb();
	len = __real_recvmsg(fd, h, flags);
	w.overflows += len < 0 && errno == ENOBUFS;
	w.interruptions += len > 0 && (first->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
	w.is_drained = len < 0 && errno == EAGAIN;
	return len;
}

static FILE *ip_begin(void)
{
	FILE *ip = popen("PATH=$PATH:/usr/sbin:/sbin ip -batch -", "w"); /* NOLINT(cert-env33-c) */

	assert_non_null(ip);
	return ip;
}

static void ip_run(const char *commands)
{
	FILE *ip = ip_begin();

	fputs(commands, ip);
	assert_int_equal(pclose(ip), 0);
}

static bool has(const char *text)
{
	struct ctdb_address ip;

	assert_int_equal(ctdb_address_parse(&ip, text, 0), 0);
	return book_is_local(&w.book, &ip);
}

static void changed(void *data)
{
	(void)data;
	w.is_whole = w.is_drained;
}

static void poll_book(void *data)
{
	kernel_watch_second(w.watch);
	if (w.is_whole || monotonic_ms() >= w.deadline_ms)
		loop_stop(w.loop);
	else
		assert_int_equal(loop_timer_add(w.loop, 1, data, poll_book, &w.timer), 0);
}

/* Until all is read, and the book is said to be whole */
static void settle(void)
{
	w.is_whole = false;
	w.deadline_ms = monotonic_ms() + WAIT_MS;
	poll_book(NULL);
	loop_run(w.loop);
	assert_true(w.is_whole);
}

static void world_open(void)
{
	w = (struct world){ .loop = loop_new() };
	assert_int_equal(unshare(CLONE_NEWNET), 0);
	ip_run("link add pub type veth peer name cable\n");
	book_init(&w.book, 0);
}

static void watch_open(void)
{
	assert_int_equal(kernel_watch_open(w.loop, &w.book, changed, NULL, &w.watch), 0);
}

static void world_close(void)
{
	kernel_watch_close(w.watch);
	book_free(&w.book);
	loop_free(w.loop);
}

/* The kernel reports that some come, and has no room left to report that they go, and that others come */
static void overflow(void)
{
	FILE *ip = ip_begin();

	fputs("link add brief type veth peer name brief-cable\n"
	      "address add 192.0.2.1/32 dev pub\n"
	      "address add 2001:db8::1/128 dev pub nodad\n",
	      ip);
	for (int i = 0; i < FLOOD; i++)
		fputs("address add 198.51.100.1/32 dev cable\n"
		      "address del 198.51.100.1/32 dev cable\n",
		      ip);
	fputs("link del brief\n"
	      "address del 192.0.2.1/32 dev pub\n"
	      "address del 2001:db8::1/128 dev pub\n"
	      "link add late type veth peer name late-cable\n"
	      "address add 192.0.2.2/32 dev pub\n"
	      "address add 2001:db8::2/128 dev pub nodad\n",
	      ip);
	assert_int_equal(pclose(ip), 0);
}

static void assert_overflow_is_repaired(void)
{
	assert_int_not_equal(w.overflows, 0);
	assert_null(book_link_named(&w.book, "brief"));
	assert_false(has("192.0.2.1") || has("2001:db8::1") || has("198.51.100.1"));
	assert_non_null(book_link_named(&w.book, "late"));
	assert_true(has("192.0.2.2") && has("2001:db8::2"));
}

static void test_overflow(void **state)
{
	(void)state;
	world_open();
	watch_open();
	settle();
	overflow();
	settle();
	assert_overflow_is_repaired();
	ip_run("address del 192.0.2.2/32 dev pub\n");
	settle();
	assert_false(has("192.0.2.2"));
	world_close();
}

/* Before each read of the two lists */
static void test_overflow_in_list(void **state)
{
	unsigned int reads;

	(void)state;
	world_open();
	watch_open();
	settle();
	reads = w.reads;
	world_close();
	for (unsigned int read = 1; read <= reads; read++) {
		world_open();
		w.disturb = overflow;
		w.disturbed_read = read;
		watch_open();
		settle();
		assert_overflow_is_repaired();
		world_close();
	}
}

/* The kernel goes on with a list by position, so it now skips an address */
static void remove_first(void)
{
	ip_run("address del 10.0.0.0/32 dev pub\n");
}

static void test_interrupted_list(void **state)
{
	FILE *ip;

	(void)state;
	world_open();
	ip = ip_begin();
	for (int i = 0; i < MANY; i++)
		fprintf(ip, "address add 10.0.%d.%d/32 dev pub\n", i / 256, i % 256);
	assert_int_equal(pclose(ip), 0);
	watch_open();
	settle();
	kernel_watch_close(w.watch);
	book_free(&w.book);

	book_init(&w.book, 0);
	w.disturb = remove_first;
	w.disturbed_read = 2 * w.reads - 4; /* two parts, the end and EAGAIN are still to come */
	watch_open();
	settle();
	assert_int_not_equal(w.interruptions, 0);
	assert_false(has("10.0.0.0"));
	assert_int_equal(w.book.locals, MANY - 1);
	world_close();
}

/* The kernel reports the state of a link some time after its change */
static void expect_down(const char *commands, bool is_down)
{
	uint64_t deadline_ms = monotonic_ms() + WAIT_MS;

	ip_run(commands);
	do {
		ip_run(
		    "address replace 127.0.0.9/32 dev lo\n"); /* something for settle() to read */
		settle();
		book_settle(&w.book);
		book_links_settle(&w.book, NULL, 0, 0);
	} while (w.book.list[0].link.is_down != is_down && monotonic_ms() < deadline_ms);
	assert_int_equal(w.book.list[0].link.is_down, is_down);
}

/* An address without nic, whose network is on an interface with another one below it */
static void test_link(void **state)
{
	struct cib_address address = { .how = NIC_BY_NETWORK };

	(void)state;
	world_open();
	assert_int_equal(ctdb_address_parse(&address.ip, "2001:db8::11", 0), 0);
	assert_int_equal(book_set_list(&w.book, &address, 1), 0);
	watch_open();
	expect_down("link add link pub name top type macvlan\nlink set pub up\nlink set top up\n"
		    "address add 2001:db8::1/64 dev top nodad\n",
		    true);
	expect_down("link set cable up\n", false);
	expect_down("link set cable down\n", true);
	expect_down("link set cable up\n", false);
	expect_down("link set top down\n", true);
	expect_down("link set top up\n", false);
	expect_down("link del pub\n", true);
	world_close();
}

static void setting_clear(const char *path)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs("0", f);
	assert_int_equal(fclose(f), 0);
}

static void test_promote(void **state)
{
	static const char first_goes[] = "address add 192.0.2.11/24 dev a.$;\377\n"
					 "address replace 192.0.2.12/24 dev a.$;\377\n"
					 "address del 192.0.2.11/24 dev a.$;\377\n";

	(void)state;
	world_open();
	ip_run("link set pub name a.$;\377\n");
	setting_clear("/proc/sys/net/ipv4/conf/all/promote_secondaries");
	setting_clear("/proc/sys/net/ipv4/conf/a.$;\377/promote_secondaries");
	watch_open();
	ip_run(first_goes);
	settle();
	assert_false(has("192.0.2.12"));
	assert_int_equal(kernel_promote_secondaries("a.$;\377"), 1);
	assert_int_equal(kernel_promote_secondaries("a.$;\377"), 0);
	assert_int_equal(kernel_promote_secondaries("pub"), -ENOENT);
	ip_run(first_goes);
	settle();
	assert_true(has("192.0.2.12"));
	world_close();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_overflow),	 cmocka_unit_test(test_overflow_in_list),
		cmocka_unit_test(test_interrupted_list), cmocka_unit_test(test_link),
		cmocka_unit_test(test_promote),
	};

	if (unshare(CLONE_NEWNET) != 0 ||
	    /* NOLINTNEXTLINE(cert-env33-c) */
	    system("PATH=$PATH:/usr/sbin:/sbin ip link add pub type veth peer name cable") != 0) {
		puts("not run: all of it: it needs root, ip(8) and veth interfaces");
		return 77;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
