/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_book.h: the service addresses, which node has which, and what has changed; see address_book.c */
#ifndef COTDB_ADDRESS_BOOK_H
#define COTDB_ADDRESS_BOOK_H

#include "addresses.h"
#include "daemon/common/serving_judge.h"
#include "daemon/core/core_types.h"
#include "kernel_message.h"

#define BOOK_REPORT_MAX 1024U /* addresses that one node may report */

enum address_change {
	ADDRESS_ARRIVED = 1, /* to this node, or to another interface of it */
	ADDRESS_LEFT = 2,    /* from this node */
	ADDRESS_MOVED = 4,   /* another node has it now, or none */
};

/* This node's link for an address (address_link.c) */
struct address_link {
	enum address_nic how;
	char nic[KERNEL_NAME_SIZE];
	char interface[KERNEL_NAME_SIZE]; /* that has the address, or would get it; "": not known */
	bool was_set_up;
	bool is_down;	     /* now */
	bool should_exclude; /* now, and since since_ms */
	bool is_excluded;    /* Pacemaker is to keep the address off this node */
	bool was_excluded;   /* for addresses.c */
	uint64_t since_ms;
};

/* Whether this node leaves an address to others, because it cannot serve (address_serving.c) */
struct address_serving {
	bool is_given_up;    /* Pacemaker is to keep the address off this node */
	bool is_unwanted;    /* no other node has taken it */
	bool is_idle;	     /* the caller has found it here, without a connection */
	bool has_tcp_client; /* of any server, as cotdb-watch reports during a fault */
	/* Since when; 0: it is not so */
	uint64_t avoidable_ms
	    [CURE_NEVER];     /* a host is free of a fault with that cure, or a sooner one */
	uint64_t needless_ms; /* there is no reason to leave it to a host */

	bool is_leaving;   /* the last node that had it has given up addresses */
	uint32_t holder;   /* that node */
	uint64_t moved_ms; /* when it last left such a node; 0: never */
	uint64_t placed_ms;
	uint64_t retry_ms, back_off_ms; /* of one that is unwanted */
};

/* A service address */
struct book_address {
	struct ctdb_address ip;
	char resource[ADDRESS_RESOURCE_SIZE]; /* "": it comes from the option service_addresses */
	uint32_t pnn;			      /* who has it; CORE_UNKNOWN_PNN: no node reports it */
	uint32_t rival; /* another node that claims it; normally CORE_UNKNOWN_PNN */
	char interface[KERNEL_NAME_SIZE]; /* of the node that has it */
	bool is_here;			  /* even if another node's claim wins */
	char here[KERNEL_NAME_SIZE];	  /* the interface of this node */
	unsigned int change;		/* bits of enum address_change, by the last book_settle() */
	uint32_t before_pnn;		/* who had it before that */
	uint32_t last_pnn;		/* for addresses.c: the last node that had it */
	unsigned int duplicate_seconds; /* for addresses.c */
	int promote_error; /* the same: why promote_secondaries is off at `here`; 0: it is not */
	struct address_link link;
	struct address_serving serving;
};

/* A node says that it has an address, or that it has no link for one */
enum claim_kind { CLAIM_HAS, CLAIM_NO_LINK };
struct book_claim {
	enum claim_kind kind;
	uint32_t pnn;
	struct ctdb_address ip;
	char interface[KERNEL_NAME_SIZE]; /* to be shown: '?' for all but printable ASCII */
	uint64_t since;			  /* the highest is the newest */
};

struct book_link {
	uint32_t index, mark;
	char name[KERNEL_NAME_SIZE];
	struct kernel_alternatives alternatives;
	bool is_up, is_set_up, is_loopback;
};

struct book_local {
	uint32_t interface, mark;
	struct ctdb_address ip;
	uint8_t prefix_bits;
	bool is_usable;
};

/* What a node has found by testing what it serves */
struct book_node {
	uint32_t pnn;
	struct serving_tests tests;
	bool has_given_up; /* some address */
	uint64_t last_report_ms;
	/* How this node compares with that one; private to address_serving.c */
	bool is_substitute;
	enum serving_cure cure;
};

struct address_book {
	uint32_t self;
	struct book_node own, *node; /* node: the others that have ever sent tests */
	size_t nodes;
	struct book_address *list;
	struct book_claim *claim;
	struct book_link *link;	  /* this node's interfaces */
	struct book_local *local; /* ... and all its addresses */
	size_t n, claims, links, locals;
	uint64_t clock;
	uint32_t mark;	     /* the list from the kernel that is being read, or was last */
	bool is_known;	     /* the kernel has listed everything at least once */
	bool awaits_fencing; /* of a lost node; until then Pacemaker starts no address */
	bool has_other_list; /* since the last book_settle() */
	uint32_t version;    /* grows when this node has something else to report */
	uint32_t
	    exclusion_version; /* ... and with each list, and each change of is_excluded or is_given_up */
};

void book_init(struct address_book *b, uint32_t self);
void book_free(struct address_book *b);

/* Replaces the list of service addresses, merging duplicates. 0 or -ENOMEM. */
int book_set_list(struct address_book *b, const struct cib_address *list, size_t n);

/* Input from the kernel. Between begin and end it lists everything, so what it omits is gone. 0 or -ENOMEM */
void book_kernel_begin(struct address_book *b);
int book_kernel(struct address_book *b, const struct kernel_message *m);
void book_kernel_end(struct address_book *b);

/* Writes this node's report for the others, or takes another node's: 0, -EBADMSG or -ENOMEM. For a departed node,
 * pass an empty slice. */
void book_report(const struct address_book *b, struct writer *w);
size_t book_report_size(const struct address_book *b);
int book_take_report(struct address_book *b, uint32_t pnn, struct slice report);

/* Decides which node has each address, and sets its `change`. Returns whether anything has changed, including the
 * list. */
bool book_settle(struct address_book *b);

/* address_link.c: decides again, after book_settle(), which addresses are excluded from this node. others: the pnns of
 * the other nodes that could take them. Returns when to call it again if nothing happens; UINT64_MAX: never. */
#define LINK_GRACE_MS 300U
#define LINK_HOLD_MS  5000U
uint64_t book_links_settle(struct address_book *b, const uint32_t *others, size_t n_others,
			   uint64_t now_ms);
/* Another address of this node in the service address's subnet and on its interface, which stays when that one leaves.
 * NULL: there is none, so this node can neither keep nor forward its connections. */
const struct book_local *book_fixed_address(const struct address_book *b,
					    const struct book_address *a);
/* address_serving.c: the same for the addresses that this node gives up; to be called at least each second.
 * delay_ms: the option share_fault_delay */
#define SERVING_GRACE_MS     12000U
#define SERVING_HOLD_MS	     15000U
#define SERVING_AGAIN_TIMES  3U	 /* share_fault_delay */
#define SERVING_CALM_TIMES   10U /* share_fault_delay */
#define SERVING_NOWHERE_MS   30000U
#define SERVING_RETRY_MS     60000U /* doubled each time, up to: */
#define SERVING_RETRY_MAX_MS 3600000U
void book_serving_settle(struct address_book *b, const uint32_t *others, size_t n_others,
			 uint64_t delay_ms, uint64_t now_ms);
/* Another node's tests; NULL: it has sent none */
struct book_node *book_node_find(const struct address_book *b, uint32_t pnn);
/* Whether a test of that node fails; in any case text says why it would have given up addresses */
#define BOOK_FAULT_SIZE (SERVING_NAME_SIZE + SERVING_WHY_SIZE)
bool book_node_fault(const struct book_node *n, char text[BOOK_FAULT_SIZE]);
bool book_has_fault_elsewhere(const struct address_book *b);

/* Sets this node's CLAIM_NO_LINK for that interface; NULL withdraws it */
void book_claim_no_link(struct address_book *b, const struct ctdb_address *ip,
			const char *interface);
/* NULL: that node makes no such claim */
struct book_claim *book_claim_find(const struct address_book *b, enum claim_kind kind, uint32_t pnn,
				   const struct ctdb_address *ip);

/* NULL: it is not a service address */
const struct book_address *book_find(const struct address_book *b, const struct ctdb_address *ip);
/* Whether this node has that address, of any kind and on any interface: then its connections go on */
bool book_is_local(const struct address_book *b, const struct ctdb_address *ip);
/* The same, on that interface */
bool book_is_on(const struct address_book *b, const struct ctdb_address *ip, const char *interface);
/* NULL: no interface has this name or index */
const struct book_link *book_link_named(const struct address_book *b, const char *name);
struct book_link *book_link_find(const struct address_book *b, uint32_t index);
/* How many of the service addresses are at an interface of this node */
uint32_t book_link_references(const struct address_book *b, const char *name);

#endif
