/* SPDX-License-Identifier: GPL-3.0-or-later */
/* pass.h: a walk over the files of all volatile databases, some hash chains at a time. What is read
 * arrives in scan.c, which gives it to the reader of the pass that has asked for it. */
#ifndef COTDB_CORE_PASS_H
#define COTDB_CORE_PASS_H

#include "record.h"

/* The callbacks that receive the records of a pass */
struct pass_reader {
	/* e is lent until return. The records of a cancelled read may come again, so a count of them is
	 * final only in read_end. */
	void (*records)(struct core *c, uint32_t db_id, const struct core_traverse_entry *e,
			size_t n);
	/* One pass_read() is over, and the pass has moved on. status: 0 or -errno. May be NULL. */
	void (*read_end)(struct core *c, int status);
};

/* All 0: at the beginning */
struct pass {
	size_t db;	     /* in c->databases->db */
	uint32_t chain;	     /* the next one there */
	uint32_t chains;     /* how many are being read */
	uint32_t locked_end; /* a chain before this one is locked, so read fewer at a time */
	uint64_t due_ms;     /* when the pass continues, or its read times out */
	uint64_t cookie;
	bool is_reading;
	/* While it is reading */
	const struct pass_reader *reader;
	LIST_ENTRY(pass) link; /* in c->records->passes */
};

void pass_rewind(struct pass *p);
bool pass_is_at_begin(const struct pass *p); /* and is not reading */
bool pass_is_at_end(const struct core *c, struct pass *p);
uint32_t pass_db_id(const struct core *c, const struct pass *p);
void pass_skip_db(struct pass *p);
/* Reads the records that r selects. The reader gets them, and then the end, within timeout_ms or never. The core
 * points to p until that end or pass_cancel(). */
void pass_read(struct core *c, struct pass *p, const struct pass_reader *reader,
	       struct core_traverse_read r, uint32_t timeout_ms);
struct pass *pass_find(const struct core *c, uint64_t cookie); /* NULL: none waits for it */
void pass_read_end(struct core *c, struct pass *p, uint32_t next_chain, int status);
/* Cancels the read in progress. False: there is none */
bool pass_cancel(struct core *c, struct pass *p);
/* After a read has timed out, continues with fewer chains at a time. True: it was a single chain, which is skipped */
bool pass_avoid(struct pass *p);

#endif
