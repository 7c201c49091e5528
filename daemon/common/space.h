/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * space.h: how much room the daemon's folders have, and how much it needs there. For engine,
 * supervisor, workers and `cotdb check`: one judgement, one sentence.
 */
#ifndef COTDB_SPACE_H
#define COTDB_SPACE_H

#include "options.h"

enum space_folder { SPACE_VOLATILE, SPACE_PERSISTENT, SPACE_STATE, SPACE_LOG, SPACE_DIRECTORIES };

enum space_level {
	SPACE_ENOUGH,
	SPACE_LOW,   /* below four times of what is needed: an admin should hear of it */
	SPACE_SHORT, /* below what is needed: the next change may fail. Never said of the log's
			folder. */
};

/* The databases in a folder */
struct space_files {
	uint64_t bytes, largest_bytes;
};

struct space {
	const char *name; /* "volatile_dir": the option that names the folder */
	char path[4096];
	uint64_t size_bytes, free_bytes, need_bytes;
	uint64_t free_inodes, need_inodes; /* UINT64_MAX free: the filesystem has no limit */
	enum space_level level;
	int write_error; /* not 0: the errno with which it refuses writes, which counts as SPACE_SHORT */
};

/* What this node's files in that folder take; all 0 where it cannot be read */
struct space_files space_files(const char *dir);
/* 0; -ENOENT: there is no such folder (the log goes to syslog); -errno. A filesystem's numbers are
 * in the kernel's memory, so this does not wait for a disk. */
int space_look(const struct options *o, enum space_folder directory,
	       const struct space_files *files, struct space *s);
/* "12 MiB are free in /run/cotdb/volatile (volatile_dir), 16 MiB are needed": without a full stop
 */
void space_text(const struct space *s, char *text, size_t size);
/* "low on disk space: ...; free some space there, ...": that text between what is wrong and what helps */
void space_advice(const struct space *s, char *text, size_t size);
/* Whether an engine that had to leave for want of room may be started again: with the files that it
 * had then, all folders have twice of what they need, and can be written. If not, text says what is missing. */
bool space_is_back(const struct options *o, const struct space_files *had, char *text, size_t size);

/* Whether a transaction with so many bytes of records fits on the disk of this database, keeps:
 * behind a copy of the file: 0, -ENOSPC, or -errno. On the safe side: libtdb makes a file longer in
 * large steps. */
int space_for_commit(int fd, uint64_t records_bytes, bool keeps);
/* The same for a copy of the file, and a transaction that puts so many bytes in the place of all
 * records */
int space_for_replace(int fd, uint64_t records_bytes);
/* Whether there is room to spare for a log of so many bytes and its checkpoint (daemon/files/wal.h), which exist
 * already or not */
bool space_for_log(int fd, uint64_t log_bytes, bool has_log);

/* A TDB file ends at 4 GiB. Commits may make it this long; behind that, libtdb saves the pages that a transaction changes. */
#define SPACE_FILE_LIMIT (3584ULL << 20)
#define SPACE_FILE_WARN	 (SPACE_FILE_LIMIT / 10 * 8)
/* Whether a transaction with so many bytes of records might pass it */
bool space_is_near_limit(int fd, uint64_t records_bytes);
/* Whether what libtdb saves still fits if so many of those records change or delete one that is there: 0, -EFBIG, or
 * -ENOSPC */
int space_for_undo(int fd, uint64_t records_bytes, uint64_t changed_n);

#endif
