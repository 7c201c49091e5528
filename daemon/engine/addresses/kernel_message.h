/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kernel_message.h: what the kernel says about this node's interfaces and addresses (rtnetlink(7)) */
#ifndef COTDB_KERNEL_MESSAGE_H
#define COTDB_KERNEL_MESSAGE_H

#include "lib/payload.h"

#define KERNEL_NAME_SIZE 18 /* of an interface, as in struct ctdb_iface; the kernel's are shorter */

/* The first alternative names of an interface. They may be long, and are cut to the same length as a resource's nic. */
#define KERNEL_ALTERNATIVES 8
struct kernel_alternatives {
	char name[KERNEL_ALTERNATIVES][KERNEL_NAME_SIZE - 1];
};

enum kernel_kind {
	KERNEL_OTHER, /* a message of no interest */
	KERNEL_LINK,  /* an interface is there, or has changed */
	KERNEL_LINK_GONE,
	KERNEL_ADDRESS, /* an address is there, or has changed */
	KERNEL_ADDRESS_GONE,
	KERNEL_DONE,  /* the end of a requested list */
	KERNEL_FAILED /* an error instead of that end */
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
	bool is_tentative; /* IPv6 is still checking for duplicates */
	bool is_duplicate; /* ... and has found one */
};

/* Parses the next message from one recv(). 1: there is one; 0: there are no more; -EBADMSG */
int kernel_message_next(struct cursor *c, struct kernel_message *m);

/* Writes a request for the list of interfaces or of addresses; returns its length */
#define KERNEL_QUESTION_SIZE 32
size_t kernel_question(uint8_t question[KERNEL_QUESTION_SIZE], bool is_about_links, uint32_t seq);

#endif
