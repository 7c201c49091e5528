/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reader.h: see reader.c */
#ifndef COTDB_READER_H
#define COTDB_READER_H

#include "daemon/common/list.h"
#include "daemon/engine/engine.h"

struct client;
struct clients;

enum { READER_KEY_BYTES = 24 /* Samba's struct file_id */, READER_BUCKETS = 256 };

/* A client's last read of brlock.tdb. Samba's are synchronous, so there is one at a time. */
struct reader {
	enum { READER_NONE, READER_ASKED, READER_ANSWERED } state;
	LIST_ENTRY(client) bucket_link, polled_link;
	struct reader_bucket *bucket;
	uint8_t key[READER_KEY_BYTES];
	uint32_t hash, reqid;
	size_t empty_bytes; /* the length of an answer without locks */
	bool is_shared;	    /* the record has been on this node before */
	bool is_polled;
	bool is_awaited; /* by the core */
	uint64_t answered_ms, poll_ms;
	uint64_t cpu_ns; /* the process's CPU time at the first check; 0: unknown */
};

struct reader_bucket {
	LIST_HEAD(, client) answered;
	/* The key that is being counted, when it was last fetched, and how many times in a row it had no locks */
	uint32_t hash, empty_n;
	uint64_t fetched_ms;
};

struct reader_table {
	uint32_t db_id; /* of brlock.tdb */
	struct reader_bucket bucket[READER_BUCKETS];
	LIST_HEAD(, client) polled;
	uint64_t left_ms;  /* when a record last left this node */
	uint64_t raise_ms; /* when the sequence number is raised for that again; 0: not */
	loop_timer timer;  /* 0: none */
	uint64_t timer_ms;
};

/* Notes a call for brlock.tdb before the core gets it. Returns whether a read-only copy should be fetched. */
bool reader_ask(struct client *cl, uint32_t reqid, const struct core_call *call);
/* Notes that the answer to a call is queued, in the state READER_ASKED */
void reader_answer(struct client *cl, uint32_t reqid, size_t len_bytes);
/* Ends the state READER_ANSWERED. It may call the core. */
void reader_end(struct client *cl);
void readers_second(struct clients *s);

#endif
