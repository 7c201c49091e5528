/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_address_book.c: the kernel's messages, and who has which address (daemon/engine/addresses/) */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/socket.h>
#include "daemon/engine/addresses/address_book.h"
#include "tests/unit/host_order.h"

#define SELF  0U
#define OTHER 1U
#define THIRD 2U
#define V4    "192.0.2.10"
#define V6    "2001:db8::10"

static struct ctdb_address ip_of(const char *text)
{
	struct ctdb_address ip;

	assert_int_equal(ctdb_address_parse(&ip, text, 445), 0);
	return ip;
}

/* ---- messages as the kernel writes them ---- */

static struct writer begin(uint8_t *p, size_t size, uint16_t type)
{
	struct writer w = writer_of(p, size);

	writer_u32(&w, 0);
	writer_u16(&w, type);
	writer_u16(&w, 0);
	writer_u32(&w, 7);
	writer_u32(&w, 0);
	return w;
}

static void attribute(struct writer *w, uint16_t type, const void *data, size_t len)
{
	writer_u16(w, (uint16_t)(len + 4));
	writer_u16(w, type);
	writer_bytes(w, data, len);
	writer_zero(w, -len & 3U);
}

static struct slice end(struct writer *w)
{
	uint32_t len = (uint32_t)w->len;

	assert_false(w->failed);
	memcpy(w->p, &len, sizeof(len));
	return slice_of(w->p, w->len);
}

static struct slice link_message(uint8_t *p, size_t size, uint16_t type, uint8_t family,
				 uint32_t index, const char *name, uint32_t flags)
{
	struct writer w = begin(p, size, type);

	writer_u8(&w, family);
	writer_zero(&w, 3);
	writer_u32(&w, index);
	writer_u32(&w, flags);
	writer_u32(&w, 0);
	attribute(&w, IFLA_MTU, &(uint32_t){ 1500 }, 4);
	attribute(&w, IFLA_IFNAME, name, strlen(name) + 1);
	return end(&w);
}

static struct slice address_message(uint8_t *p, size_t size, uint16_t type, uint32_t index,
				    const char *text, const char *peer, uint32_t flags)
{
	struct writer w = begin(p, size, type);
	struct ctdb_address ip = ip_of(text), other = ip_of(peer != NULL ? peer : text);
	size_t len = ip.family == AF_INET ? 4 : 16;

	writer_u8(&w, (uint8_t)ip.family);
	writer_u8(&w, 24);
	writer_u8(&w, (uint8_t)flags);
	writer_u8(&w, 0);
	writer_u32(&w, index);
	attribute(&w, IFA_ADDRESS, other.ip, len);
	if (ip.family == AF_INET || peer != NULL)
		attribute(&w, IFA_LOCAL, ip.ip, len);
	attribute(&w, IFA_FLAGS, &flags, 4);
	return end(&w);
}

static void take(struct address_book *b, struct slice bytes)
{
	struct cursor c = cursor_of(bytes.p, bytes.len);
	struct kernel_message m;
	int rc;

	while ((rc = kernel_message_next(&c, &m)) > 0)
		assert_int_equal(book_kernel(b, &m), 0);
	assert_int_equal(rc, 0);
}

static void take_link(struct address_book *b, uint16_t type, uint32_t index, const char *name,
		      uint32_t flags)
{
	uint8_t p[256];

	take(b, link_message(p, sizeof(p), type, AF_UNSPEC, index, name, flags));
}

static void take_address(struct address_book *b, uint16_t type, uint32_t index, const char *ip,
			 uint32_t flags)
{
	uint8_t p[256];

	take(b, address_message(p, sizeof(p), type, index, ip, NULL, flags));
}

#define UP (IFF_UP | IFF_RUNNING)

/* eth0 is 2, and two addresses move */
static void book_begin(struct address_book *b)
{
	struct cib_address list[] = { { .ip = ip_of(V4), .resource = "p_ip" },
				      { .ip = ip_of(V6), .resource = "" },
				      { .ip = ip_of(V4), .resource = "" } };

	book_init(b, SELF);
	assert_int_equal(book_set_list(b, list, 3), 0);
	assert_int_equal(b->n, 2);
	assert_string_equal(b->list[0].resource, "p_ip");
	book_kernel_begin(b);
	take_link(b, RTM_NEWLINK, 1, "lo", UP | IFF_LOOPBACK);
	take_link(b, RTM_NEWLINK, 2, "eth0", UP);
	take_link(b, RTM_NEWLINK, 3, "eth1", IFF_UP);
	book_kernel_end(b);
	assert_true(book_settle(b));
	assert_false(book_settle(b));
}

static void receive_report(struct address_book *b, uint32_t pnn, const char *text)
{
	struct address_book from;
	struct cib_address list[] = { { .ip = ip_of(text != NULL ? text : V4), .resource = "" } };
	uint8_t p[512];
	struct writer w = writer_of(p, sizeof(p));

	book_init(&from, pnn);
	assert_int_equal(book_set_list(&from, list, text != NULL), 0);
	book_kernel_begin(&from);
	take_link(&from, RTM_NEWLINK, 9, "bond0", UP);
	if (text != NULL)
		take_address(&from, RTM_NEWADDR, 9, text, 0);
	book_kernel_end(&from);
	book_settle(&from);
	assert_true(book_report_size(&from) <= sizeof(p));
	book_report(&from, &w);
	assert_int_equal(book_take_report(b, pnn, slice_of(w.p, w.len)), 0);
	for (size_t len = 1; len < w.len; len++)
		assert_int_equal(book_take_report(b, THIRD, slice_of(w.p, len)), -EBADMSG);
	book_free(&from);
}

static void expect_change(struct address_book *b, size_t i, unsigned int change, uint32_t pnn)
{
	assert_int_equal(book_settle(b), change != 0);
	assert_int_equal(b->list[i].change, change);
	assert_int_equal(b->list[i].pnn, pnn);
}

/* ---- tests ---- */

static void test_messages(void **state)
{
	uint8_t p[512];
	struct kernel_message m;
	struct slice s;
	struct cursor c;

	(void)state;
	s = address_message(p, sizeof(p), RTM_NEWADDR, 5, V4, "192.0.2.99", IFA_F_PERMANENT);
	c = cursor_of(s.p, s.len);
	assert_int_equal(kernel_message_next(&c, &m), 1);
	assert_int_equal(m.kind, KERNEL_ADDRESS);
	assert_int_equal(m.interface, 5);
	assert_true(ctdb_address_same_ip(
	    &m.ip, &(struct ctdb_address){ AF_INET, 0, { 192, 0, 2, 10 }, 0, 0 }));
	assert_false(m.is_tentative);
	assert_int_equal(kernel_message_next(&c, &m), 0);
	/* a port leaves its bridge: it is no interface less */
	s = link_message(p, sizeof(p), RTM_DELLINK, AF_BRIDGE, 2, "eth0", UP);
	c = cursor_of(s.p, s.len);
	assert_int_equal(kernel_message_next(&c, &m), 1);
	assert_int_equal(m.kind, KERNEL_OTHER);
	/* cut anywhere, in the message or in an attribute */
	for (size_t len = 1; len < s.len; len++) {
		c = cursor_of(s.p, len);
		assert_int_equal(kernel_message_next(&c, &m), -EBADMSG);
	}
	p[LOW_U32] = 15;
	c = cursor_of(s.p, s.len);
	assert_int_equal(kernel_message_next(&c, &m), -EBADMSG);
	/* a list that is not whole: what it does not name is not gone */
	for (int error = -EMSGSIZE; error <= 0; error += EMSGSIZE) {
		struct writer w = begin(p, sizeof(p), NLMSG_DONE);

		writer_u32(&w, (uint32_t)error);
		s = end(&w);
		c = cursor_of(s.p, s.len);
		assert_int_equal(kernel_message_next(&c, &m), 1);
		assert_int_equal(m.kind, error != 0 ? KERNEL_FAILED : KERNEL_DONE);
		assert_int_equal(m.error, error);
	}
	/* a name that fills its place has no end */
	s = link_message(p, sizeof(p), RTM_NEWLINK, AF_UNSPEC, 2, "eighteen-letters-x", UP);
	c = cursor_of(s.p, s.len);
	assert_int_equal(kernel_message_next(&c, &m), -EBADMSG);
	assert_int_equal(kernel_question(p, true, 1), 32);
	assert_int_equal(kernel_question(p, false, 2), 24);
}

static void test_here(void **state)
{
	struct address_book b;
	struct ctdb_address v4 = ip_of(V4), fixed = ip_of("192.0.2.1");

	(void)state;
	book_begin(&b);
	uint32_t version = b.version;
	take_address(&b, RTM_NEWADDR, 2, V4, 0);
	take_address(&b, RTM_NEWADDR, 2, "192.0.2.1", 0);
	expect_change(&b, 0, ADDRESS_ARRIVED | ADDRESS_MOVED, SELF);
	assert_true(b.version != version);
	assert_string_equal(b.list[0].here, "eth0");
	assert_int_equal(book_link_references(&b, "eth0"), 1);
	assert_true(book_link_named(&b, "eth0")->is_up);
	assert_false(book_link_named(&b, "eth1")->is_up);
	assert_true(book_is_local(&b, &v4) && book_is_local(&b, &fixed));
	/* gone and back before anybody looks: nothing has happened to its connections */
	take_address(&b, RTM_DELADDR, 2, V4, 0);
	take_address(&b, RTM_NEWADDR, 2, V4, 0);
	expect_change(&b, 0, 0, SELF);
	/* on two interfaces, then on the other one */
	take_address(&b, RTM_NEWADDR, 3, V4, 0);
	expect_change(&b, 0, 0, SELF);
	take_address(&b, RTM_DELADDR, 2, V4, 0);
	expect_change(&b, 0, ADDRESS_ARRIVED, SELF);
	assert_string_equal(b.list[0].here, "eth1");
	take_address(&b, RTM_DELADDR, 3, V4, 0);
	expect_change(&b, 0, ADDRESS_LEFT | ADDRESS_MOVED, CORE_UNKNOWN_PNN);
	assert_false(book_is_local(&b, &v4));
	/* where IPaddr2 leaves it on the nodes that do not have it */
	take_address(&b, RTM_NEWADDR, 1, V4, 0);
	expect_change(&b, 0, 0, CORE_UNKNOWN_PNN);
	assert_true(book_is_local(&b, &v4));
	book_free(&b);
}

static void test_tentative(void **state)
{
	struct address_book b;

	(void)state;
	book_begin(&b);
	take_address(&b, RTM_NEWADDR, 2, V6, IFA_F_TENTATIVE);
	expect_change(&b, 1, 0, CORE_UNKNOWN_PNN);
	take_address(&b, RTM_NEWADDR, 2, V6, IFA_F_PERMANENT);
	expect_change(&b, 1, ADDRESS_ARRIVED | ADDRESS_MOVED, SELF);
	/* looked at again while it is in use */
	take_address(&b, RTM_NEWADDR, 2, V6, IFA_F_TENTATIVE);
	expect_change(&b, 1, 0, SELF);
	take_address(&b, RTM_NEWADDR, 2, V6, IFA_F_TENTATIVE | IFA_F_DADFAILED);
	expect_change(&b, 1, ADDRESS_LEFT | ADDRESS_MOVED, CORE_UNKNOWN_PNN);
	book_free(&b);
}

/* After a list is read again, what it has not named is gone */
static void test_listed_again(void **state)
{
	struct address_book b;

	(void)state;
	book_begin(&b);
	take_address(&b, RTM_NEWADDR, 2, V4, 0);
	take_address(&b, RTM_NEWADDR, 2, V6, 0);
	book_settle(&b);
	book_kernel_begin(&b);
	take_link(&b, RTM_NEWLINK, 2, "eth0", UP);
	take_address(&b, RTM_NEWADDR, 2, V6, 0);
	book_kernel_end(&b);
	expect_change(&b, 0, ADDRESS_LEFT | ADDRESS_MOVED, CORE_UNKNOWN_PNN);
	assert_int_equal(b.list[1].change, 0);
	assert_int_equal(b.links, 1);
	book_free(&b);
}

static void test_others(void **state)
{
	struct address_book b;

	(void)state;
	book_begin(&b);
	uint32_t version = b.version;
	receive_report(&b, OTHER, V4);
	expect_change(&b, 0, ADDRESS_MOVED, OTHER);
	assert_string_equal(b.list[0].interface, "bond0");
	assert_int_equal(b.version, version); /* nothing to report: it is not here */
	/* it moves to a third node, whose news comes first */
	receive_report(&b, THIRD, V4);
	expect_change(&b, 0, ADDRESS_MOVED, THIRD);
	assert_int_equal(b.list[0].rival, OTHER);
	receive_report(&b, OTHER, V4); /* the same again is no news */
	expect_change(&b, 0, 0, THIRD);
	receive_report(&b, OTHER, NULL);
	expect_change(&b, 0, 0, THIRD);
	assert_int_equal(b.list[0].rival, CORE_UNKNOWN_PNN);
	/* here as well: its connections here go on when the other one is the newer */
	take_address(&b, RTM_NEWADDR, 2, V4, 0);
	expect_change(&b, 0, ADDRESS_ARRIVED | ADDRESS_MOVED, SELF);
	receive_report(&b, OTHER, V4);
	expect_change(&b, 0, ADDRESS_MOVED, OTHER);
	assert_true(b.list[0].is_here);
	/* departed nodes have nothing */
	assert_int_equal(book_take_report(&b, OTHER, slice_of(NULL, 0)), 0);
	assert_int_equal(book_take_report(&b, THIRD, slice_of(NULL, 0)), 0);
	expect_change(&b, 0, ADDRESS_MOVED, SELF);
	/* an address that this node does not know to move yet */
	receive_report(&b, OTHER, "192.0.2.55");
	assert_false(book_settle(&b));
	struct cib_address list[] = { { .ip = ip_of("192.0.2.55"), .resource = "p_new" } };
	assert_int_equal(book_set_list(&b, list, 1), 0);
	expect_change(&b, 0, ADDRESS_MOVED, OTHER);
	book_free(&b);
}

/* Another list: nothing of what stays is forgotten, and what moves no more has not left */
static void test_list(void **state)
{
	struct address_book b;
	struct cib_address list[] = { { .ip = ip_of(V6), .resource = "" },
				      { .ip = ip_of(V4), .resource = "p_ip" } };

	(void)state;
	book_begin(&b);
	take_address(&b, RTM_NEWADDR, 2, V4, 0);
	book_settle(&b);
	assert_int_equal(book_set_list(&b, list, 2), 0);
	assert_false(book_settle(&b));
	uint32_t version = b.version;
	assert_int_equal(book_set_list(&b, list, 1), 0);
	assert_true(book_settle(&b));
	assert_int_equal(b.list[0].change, 0);
	assert_true(b.version != version);
	assert_int_equal(book_set_list(&b, list, 2), 0);
	expect_change(&b, 1, ADDRESS_ARRIVED | ADDRESS_MOVED, SELF);
	book_free(&b);
}

static void test_next(void **state)
{
	const char *list = " 192.0.2.1, 2001:db8::1,,::ffff:192.0.2.2  fs1,";
	char word[CTDB_ADDRESS_TEXT_SIZE], text[CTDB_ADDRESS_TEXT_SIZE];
	static const char *const should[] = { "192.0.2.1", "2001:db8::1", "192.0.2.2" };
	struct ctdb_address ip;

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(ctdb_address_next(&list, &ip, word), 1);
		ctdb_address_text(&ip, text);
		assert_string_equal(text, should[i]);
	}
	assert_int_equal(ctdb_address_next(&list, &ip, word), -EINVAL);
	assert_string_equal(word, "fs1");
	assert_int_equal(ctdb_address_next(&list, &ip, word), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_messages),  cmocka_unit_test(test_here),
		cmocka_unit_test(test_tentative), cmocka_unit_test(test_listed_again),
		cmocka_unit_test(test_others),	  cmocka_unit_test(test_list),
		cmocka_unit_test(test_next),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
