/* SPDX-License-Identifier: GPL-3.0-or-later */
/* serving_judge.h: whether a node serves what it is meant to, and whether another does better (doc/design/serving.md).
 * The engine and the commands all decide by this. No system calls. */
#ifndef COTDB_SERVING_JUDGE_H
#define COTDB_SERVING_JUDGE_H

#include "serving.h"

/* Only a server is meant to have clients now */
enum serving_role { ROLE_SERVER, ROLE_JOINING, ROLE_PASSIVE, ROLE_VOTER, ROLE_OUT_OF_SERVICE };

/* Nodes report each second. Older results prove nothing: storage also stalls when the reporting node has died. */
#define SERVING_RECENT_MS 4000U

struct serving_node {
	enum serving_role role;
	struct serving_tests tests; /* borrowed */
	uint64_t age_ms;	    /* of the tests */
};

struct serving_picture {
	const struct serving_node *node;
	size_t n;
};

enum serving_extent {
	SERVES_NOT_MEANT, /* by its role */
	SERVES_UNKNOWN,	  /* it has no recent tests */
	SERVES_NOBODY,
	SERVES_SOME,
	SERVES_ALL,
};

/* How soon an address moves for a fault, the soonest first. address_serving.c has the times. */
enum serving_cure {
	CURE_AT_ONCE, /* its clients have nothing to lose */
	CURE_SOON,    /* nobody gets in, but the connected users work, or will again */
	CURE_LATE,    /* only some users are stopped */
	CURE_IF_IDLE, /* a move would not help the connected users */
	CURE_NEVER,
};
enum serving_cure serving_cure(struct serving_effect effect);

/* The tests are lent by the picture; NULL: there is none. Those with IMPACT_NONE are no faults. */
struct serving_verdict {
	enum serving_extent extent;
	const struct serving_test *fault; /* the worst */
	/* The worst fault that a better server does not have */
	const struct serving_test *avoidable;
	enum serving_cure cure; /* the soonest of all such faults */
	bool has_substitute;	/* another server is no worse */
};

/* n: one of the picture's nodes */
struct serving_verdict serving_judge(const struct serving_picture *p, const struct serving_node *n);
/* The verdict's `fault`, which depends on no other node */
const struct serving_test *serving_fault(const struct serving_tests *t);
/* Whether a fault keeps all new clients out; NULL does not */
bool serving_admits_nobody(const struct serving_test *fault);

#endif
