/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_world.h: a real TDB file, and what store_judge() finds in it */
#ifndef COTDB_JUDGE_WORLD_H
#define COTDB_JUDGE_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <cmocka.h>
#include <tdb.h>
#include "daemon/files/store_judge.h"

enum { HASH_SIZE = 101, RECORDS = 200 };

extern char db_path[96]; /* of the file, which may not be there */

/* Opens it, or makes it */
struct tdb_context *db_open(int flags, int hash_size);
/* Makes it again, with RECORDS records of many lengths, others, and free space between them */
struct tdb_context *db_new(void);
/* The key of record i, in text */
TDB_DATA db_key(unsigned int i, char text[16]);
/* Values whose first word tells the record, and whose lengths differ */
void db_store(struct tdb_context *tdb, unsigned int i, size_t len);
/* 0 or -EBADMSG */
int db_judge(struct tdb_context *tdb, struct store_verdict *v);

/* The first n records are there */
void expect_records(struct tdb_context *tdb, unsigned int n);
/* All that is lost has to be what a process that was killed in a commit leaves */
void expect_whole(struct tdb_context *tdb);

/* Around the tests of a program: the directory of the file */
int judge_setup(void **state);
int judge_teardown(void **state);

#endif
