/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failing_call.h: makes the n-th call for a file fail, also one of libtdb, or the n-th allocation of the product. The
 * program has to be linked with --wrap for malloc, calloc, realloc and reallocarray. Its syncs do not wait for the disk.
 */
#ifndef COTDB_FAILING_CALL_H
#define COTDB_FAILING_CALL_H

/* n counts from 1. is_lasting: all later calls fail, too */
void failing_call_begin(unsigned int n, bool is_lasting);
/* The name of the first call that has failed; NULL: there were fewer than n */
const char *failing_call_end(void);

/* The filesystem has no hard links, RENAME_NOREPLACE or copy_file_range() */
extern bool is_plain_filesystem;

#endif
