/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * serving.h: what cotdb-watch reports to the engine (doc/design/serving.md).
 *
 * The facts are for people and for `cotdb health`. They come as JSON objects, each when it has changed, and the engine
 * joins them without parsing them. The tests are the small part that decides about addresses; they also go to the
 * other nodes.
 */
#ifndef COTDB_SERVING_H
#define COTDB_SERVING_H

#include "lib/cursor.h"

/* What Pacemaker has noted of smbd on this node. NONE: it never runs here. */
enum smbd_state { SMBD_UNKNOWN, SMBD_NONE, SMBD_STOPPED, SMBD_STARTED };

/* ---- facts ---- */

/* PART_NOW ends each report */
enum serving_part {
	PART_NOW,
	PART_SETTINGS,
	PART_ACCOUNTS,
	PART_SHARES,
	PART_FINDINGS,
	SERVING_PARTS = 16 /* spare numbers for a newer cotdb-watch */
};
#define SERVING_FACTS_MAX (1000U << 10) /* all parts; they fit the answer to a control */

struct serving_text {
	char *p;
	size_t len;
};

/* All 0: there are none */
struct serving_facts {
	struct serving_text part[SERVING_PARTS], next[SERVING_PARTS];
	uint64_t reported_ms; /* 0: never */
};

/* Takes the data of IPC_WATCH_FACTS. All parts of a report take effect together. 0, -EBADMSG, -ENOMEM */
int serving_facts_take(struct serving_facts *f, struct cursor *c, uint64_t now_ms);
/* Writes one JSON object and a NUL. It has the members of `head`, which must not be empty, and those of all parts. */
void serving_facts_write(const struct serving_facts *f, const char *head, struct writer *w);
void serving_facts_free(struct serving_facts *f);

/* ---- tests ---- */

#define SERVING_TESTS_MAX 128U
#define SERVING_NAME_SIZE 256
#define SERVING_WHY_SIZE  64
/* The names of the tests that are not about a mount */
#define SERVING_SOCKET	 "socket"
#define SERVING_SHARES	 "shares"
#define SERVING_CONNECT	 "connect"
#define SERVING_DOMAIN	 "domain"
#define SERVING_ACCOUNTS "accounts"

enum serving_result { SERVING_UNKNOWN, SERVING_WORKS, SERVING_FAILS };

/* The columns of fault.def, which explains their values */
enum serving_stops { STOPS_CONNECTED, STOPS_LOGINS, STOPS_SOME, STOPS_NOBODY };

enum serving_course {
	COURSE_LASTS,
	COURSE_ENDS,
	COURSE_FOLLOWS,
};

/* The worst comes first */
enum serving_impact {
	IMPACT_ALL,
	IMPACT_TRANSIENT,
	IMPACT_SOME,
	IMPACT_NONE,
};

struct serving_effect {
	enum serving_stops stops;
	enum serving_course course;
	enum serving_impact impact;
};

enum serving_fault {
#define FAULT(name, ...) FAULT_##name,
#include "fault.def"
};
/* By enum serving_fault */
extern const struct serving_effect serving_effects[];

/* The names that the facts use */
extern const char *const serving_result_names[SERVING_FAILS + 1];
extern const char *const serving_stops_names[STOPS_NOBODY + 1];
extern const char *const serving_impact_names[IMPACT_NONE + 1];

struct serving_test {
	char name[SERVING_NAME_SIZE]; /* a mount point, or one of the above */
	char why[SERVING_WHY_SIZE];   /* why it fails: "does not answer" */
	enum serving_result result;
	struct serving_effect effect; /* if it fails */
	bool is_shared;		      /* a shared filesystem is mounted there */
};

/* Empty: smbd does not run on that node, or nothing is known */
struct serving_tests {
	struct serving_test *list;
	size_t n;
};

#define SERVING_TESTS_BYTES (4 + SERVING_TESTS_MAX * (SERVING_NAME_SIZE + SERVING_WHY_SIZE + 18))
/* u32 n, n x block (text name, text why, u8 result, u8 is_shared, u8 impact, u8 stops, u8 course) */
void serving_tests_write(const struct serving_tests *t, struct writer *w);
/* Replaces *t; the caller frees its list. 1: the tests have changed; 0: they have not; -EBADMSG or -ENOMEM: *t is
 * unchanged */
int serving_tests_read(struct serving_tests *t, struct cursor *c);
const struct serving_test *serving_test_find(const struct serving_tests *t, const char *name);

/* ---- the other nodes' mounts, for cotdb-watch ---- */

/* The test of the domain is counted here too, as a mount that no node has */
struct serving_mount {
	char directory[SERVING_NAME_SIZE];
	uint32_t having;  /* nodes with a shared filesystem there */
	uint32_t working; /* ... on which it passes its test */
	uint32_t failing; /* nodes that fail the test of that directory */
};

/* All 0: no other node has tests */
struct serving_mounts {
	struct serving_mount list[SERVING_TESTS_MAX];
	uint32_t n, nodes;
};

/* Counts the tests of one more node */
void serving_mounts_add(struct serving_mounts *m, const struct serving_tests *t);
/* u32 nodes, u32 n, n x (text directory, u32 having, u32 working, u32 failing) */
void serving_mounts_write(const struct serving_mounts *m, struct writer *w);
/* 0 or -EBADMSG */
int serving_mounts_read(struct serving_mounts *m, struct cursor *c);
/* Never NULL: a directory that is not in the list gets an entry with all counts 0 */
const struct serving_mount *serving_mount_find(const struct serving_mounts *m,
					       const char *directory);

#endif
