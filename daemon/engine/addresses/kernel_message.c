/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * kernel_message.c: reads rtnetlink's messages.
 *
 *   header      u32 length (with itself), u16 type, u16 flags, u32 seq, u32 port
 *   address     u8 family, u8 prefix, u8 flags, u8 scope, u32 interface      (struct ifaddrmsg)
 *   interface   u8 family, u8 0, u16 type, i32 interface, u32 flags, u32 0   (struct ifinfomsg)
 *   attributes  u16 length (with these 4 bytes), u16 type, data
 *
 * in the host's byte order, which is the cursor's. Messages and attributes begin at multiples of 4.
 */
#include "kernel_message.h"

#include <errno.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>

#define HEADER_SIZE	 16U
#define ATTRIBUTE_HEADER 4U
#define INTERRUPTED	 0x10U /* NLM_F_DUMP_INTR */
#define PROPERTIES	 52    /* IFLA_PROP_LIST, since Linux 5.5 */
#define ALTERNATIVE_NAME 53    /* IFLA_ALT_IFNAME */

/* The next attribute; 0: there are no more, or -EBADMSG */
static int attribute_next(struct cursor *c, uint16_t *type, struct slice *data)
{
	uint16_t len;

	if (c->left < ATTRIBUTE_HEADER)
		return 0;
	if (cursor_u16(c, &len) || cursor_u16(c, type) || len < ATTRIBUTE_HEADER ||
	    cursor_bytes(c, len - ATTRIBUTE_HEADER, data))
		return -EBADMSG;
	size_t pad = -(size_t)len & 3U;
	return cursor_skip(c, pad < c->left ? pad : c->left) ? -EBADMSG : 1;
}

static int alternatives_read(struct slice list, struct kernel_alternatives *to)
{
	struct cursor c = cursor_of(list.p, list.len);
	const size_t most = sizeof(to->name[0]) - 1;
	struct slice data;
	uint16_t type;
	size_t n = 0;
	int rc;

	while ((rc = attribute_next(&c, &type, &data)) > 0)
		if (type == ALTERNATIVE_NAME && n < KERNEL_ALTERNATIVES)
			memcpy(to->name[n++], data.p, data.len < most ? data.len : most);
	return rc;
}

static int link_read(struct cursor *c, struct kernel_message *m)
{
	uint32_t flags, change;
	uint16_t type;
	uint8_t family, zero;
	struct slice data;
	int rc;

	if (cursor_u8(c, &family) || cursor_u8(c, &zero) || cursor_u16(c, &type) ||
	    cursor_u32(c, &m->interface) || cursor_u32(c, &flags) || cursor_u32(c, &change))
		return -EBADMSG;
	if (family != AF_UNSPEC) /* from a bridge, about one of its ports */
		m->kind = KERNEL_OTHER;
	/* IFF_RUNNING is the operational state, which a VLAN takes from the interface below it, and a bond or a bridge
	 * from its ports (Linux's Documentation/networking/operstates.rst) */
	m->is_set_up = (flags & IFF_UP) != 0;
	m->is_up = m->is_set_up && (flags & IFF_RUNNING) != 0;
	m->is_loopback = (flags & IFF_LOOPBACK) != 0;
	while ((rc = attribute_next(c, &type, &data)) > 0) {
		if ((type & ~NLA_F_NESTED) == PROPERTIES &&
		    alternatives_read(data, &m->alternatives) < 0)
			return -EBADMSG;
		if (type != IFLA_IFNAME)
			continue;
		if (data.len >= sizeof(m->name))
			return -EBADMSG;
		memcpy(m->name, data.p, data.len);
		memset(m->name + data.len, 0, sizeof(m->name) - data.len);
	}
	return rc;
}

/* IFA_ADDRESS is this node's address, unless there is an IFA_LOCAL: then it may be that of the other end */
static int address_read(struct cursor *c, struct kernel_message *m)
{
	uint8_t family, short_flags, scope;
	bool has_local = false;
	struct slice data;
	uint32_t flags;
	uint16_t type;
	int rc;

	if (cursor_u8(c, &family) || cursor_u8(c, &m->prefix_bits) || cursor_u8(c, &short_flags) ||
	    cursor_u8(c, &scope) || cursor_u32(c, &m->interface))
		return -EBADMSG;
	flags = short_flags;
	m->ip.family = family;
	size_t size = family == AF_INET ? 4 : family == AF_INET6 ? 16 : 0;
	if (size == 0)
		m->kind = KERNEL_OTHER;
	while ((rc = attribute_next(c, &type, &data)) > 0) {
		struct cursor number = cursor_of(data.p, data.len);

		if (type == IFA_FLAGS && cursor_u32(&number, &flags))
			return -EBADMSG;
		if ((type != IFA_LOCAL && (type != IFA_ADDRESS || has_local)) || size == 0)
			continue;
		if (data.len != size)
			return -EBADMSG;
		memcpy(m->ip.ip, data.p, size);
		has_local = type == IFA_LOCAL;
	}
	m->is_tentative = (flags & IFA_F_TENTATIVE) != 0;
	m->is_duplicate = (flags & IFA_F_DADFAILED) != 0;
	return rc;
}

static int body_read(struct cursor *c, uint16_t type, struct kernel_message *m)
{
	uint32_t error = 0;

	switch (type) {
	case RTM_NEWLINK:
	case RTM_DELLINK:
		m->kind = type == RTM_NEWLINK ? KERNEL_LINK : KERNEL_LINK_GONE;
		return link_read(c, m);
	case RTM_NEWADDR:
	case RTM_DELADDR:
		m->kind = type == RTM_NEWADDR ? KERNEL_ADDRESS : KERNEL_ADDRESS_GONE;
		return address_read(c, m);
	case NLMSG_DONE: /* with an error if the list is not whole (netlink_dump_done() of Linux) */
		if (cursor_u32(c, &error))
			return -EBADMSG;
		m->error = (int32_t)error;
		m->kind = m->error < 0 ? KERNEL_FAILED : KERNEL_DONE;
		return 0;
	case NLMSG_ERROR:
		m->kind = KERNEL_FAILED;
		if (cursor_u32(c, &error))
			return -EBADMSG;
		m->error = (int32_t)error;
		return 0;
	default:
		return 0;
	}
}

int kernel_message_next(struct cursor *c, struct kernel_message *m)
{
	uint32_t len, port;
	uint16_t type, flags;
	struct slice body;

	*m = (struct kernel_message){ .kind = KERNEL_OTHER };
	if (c->left == 0)
		return 0;
	if (cursor_u32(c, &len) || cursor_u16(c, &type) || cursor_u16(c, &flags) ||
	    cursor_u32(c, &m->seq) || cursor_u32(c, &port) || len < HEADER_SIZE ||
	    cursor_bytes(c, len - HEADER_SIZE, &body))
		return -EBADMSG;
	size_t pad = -(size_t)len & 3U;
	(void)cursor_skip(c, pad < c->left ? pad : c->left);
	m->is_interrupted = (flags & INTERRUPTED) != 0;
	struct cursor inner = cursor_of(body.p, body.len);
	return body_read(&inner, type, m) < 0 ? -EBADMSG : 1;
}

size_t kernel_question(uint8_t question[KERNEL_QUESTION_SIZE], bool is_about_links, uint32_t seq)
{
	size_t len =
	    HEADER_SIZE + (is_about_links ? sizeof(struct ifinfomsg) : sizeof(struct ifaddrmsg));
	struct writer w = writer_of(question, KERNEL_QUESTION_SIZE);

	writer_u32(&w, (uint32_t)len);
	writer_u16(&w, is_about_links ? RTM_GETLINK : RTM_GETADDR);
	writer_u16(&w, NLM_F_REQUEST | NLM_F_DUMP);
	writer_u32(&w, seq);
	writer_u32(&w, 0);
	writer_zero(&w, len - HEADER_SIZE); /* of every family, of all interfaces */
	return w.len;
}
