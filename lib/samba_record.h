/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_record.h: what Samba 4.17 to 4.25 keep in g_lock.tdb, locking.tdb and registry.tdb. The record lends all results. */
#ifndef COTDB_SAMBA_RECORD_H
#define COTDB_SAMBA_RECORD_H

#include "lib/cursor.h"

#define SAMBA_FILE_ID_BYTES 24U
#define SAMBA_WAITER_BYTES  32U

struct samba_process {
	int32_t pid; /* 0: none */
	uint32_t pnn;
	uint64_t unique_id; /* a srvid that the process registers */
	uint64_t instance;  /* of a waiter: the same for as long as it waits */
};

/* A record of either database */
struct samba_lock {
	struct samba_process exclusive;
	struct cursor shared, waiters; /* for samba_holder_next() and samba_waiter_next() */
	uint64_t epoch;		       /* changes when the lock does */
	struct slice data;
};

struct samba_file {
	const char *directory; /* of the share */
	const char *path;      /* below it */
	bool is_stream;	       /* a named one of that file */
};

/* flags: from the record's header. 0, or -EBADMSG: it is empty, or has another format. The record may be cut off inside
 * its data. */
[[nodiscard]] int samba_lock_parse(uint32_t flags, struct slice record, struct samba_lock *lock);
/* False: there are no more */
bool samba_holder_next(struct cursor *shared, struct samba_process *p);
bool samba_waiter_next(struct cursor *waiters, struct samba_process *p);
/* A string in NDR: u32 size, u32 0, u32 size again, the text with its NUL, and padding to 4 bytes. NULL: there is none */
const char *samba_string_read(struct cursor *in);
/* Reads the file's name from the data of a lock in locking.tdb. 0, or -EBADMSG: nobody has the file open, or another
 * format */
[[nodiscard]] int samba_file_parse(struct slice data, struct samba_file *file);
/* The same from a record that may have shrunk, and the bytes behind it. Only a name that begins in the first `within`
 * bytes is taken. 0 or -EBADMSG */
[[nodiscard]] int samba_file_search(struct slice bytes, size_t within, struct samba_file *file);
/* The id of the persistent database whose transactions this key of g_lock.tdb locks; false: it is another key */
bool samba_transaction_key(struct slice key, uint32_t *db_id);
/* The inode number in a key of locking.tdb */
uint64_t samba_file_inode(struct slice key);
/* Whether the record is one that Samba 4.25 adds to a database with persistent records, and that holds no lock */
bool samba_key_is_marker(struct slice key);
/* Whether a record of registry.tdb is a list of subkeys: a u32 that counts them, then each name with its NUL */
bool samba_subkeys_are_valid(struct slice record);

#endif
