/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kernel_message.h: what the kernel says about this node's interfaces and addresses (rtnetlink(7)) */
#ifndef COTDB_KERNEL_MESSAGE_H
#define COTDB_KERNEL_MESSAGE_H

#include "lib/payload.h"

#define KERNEL_NAME_SIZE 18 /* of an interface, as in struct ctdb_iface; the kernel's are shorter */

/* The first alternative names of an interface. They may be long, and are cut where the nic of a resource is. */
#define KERNEL_ALTERNATIVES 8
struct kernel_alternatives {
	char name[KERNEL_ALTERNATIVES][KERNEL_NAME_SIZE - 1];
};

enum kernel_kind {
	KERNEL_OTHER, /* something that is not asked about here */
	KERNEL_LINK,  /* an interface is there, or has changed */
	KERNEL_LINK_GONE,
	KERNEL_ADDRESS, /* an address is there, or has changed */
	KERNEL_ADDRESS_GONE,
	KERNEL_DONE,  /* the last one of a list that was asked for */
	KERNEL_FAILED /* instead of it */
};

struct kernel_message {
	enum kernel_kind kind;
	uint32_t seq;	     /* of the question, for DONE and FAILED */
	int error;	     /* FAILED: -errno */
	bool is_interrupted; /* the list has changed while it was read: read it again */
	uint32_t interface;  /* its index */
	char name[KERNEL_NAME_SIZE];
	struct kernel_alternatives alternatives;
	bool is_up;	/* has a link */
	bool is_set_up; /* by `ip link set up`, with a link or without */
	bool is_loopback;
	struct ctdb_address ip; /* without port */
	uint8_t prefix_bits;
	bool is_tentative; /* IPv6 still looks whether another machine has it */
	bool is_duplicate; /* ... and one has */
};

/* The next message of what one recv() has brought. 1: there is one; 0: there are no more; -EBADMSG */
int kernel_message_next(struct cursor *c, struct kernel_message *m);

/* A question for a list, of interfaces or of addresses: its bytes, and their number */
#define KERNEL_QUESTION_SIZE 32
size_t kernel_question(uint8_t question[KERNEL_QUESTION_SIZE], bool is_about_links, uint32_t seq);

#endif
