/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * space.h: the free space in the daemon's directories, and how much it needs there. Engine, supervisor, workers and
 * `cotdb check` share this judgement and its wording.
 */
#ifndef COTDB_SPACE_H
#define COTDB_SPACE_H

#include "options.h"

enum space_folder { SPACE_VOLATILE, SPACE_PERSISTENT, SPACE_STATE, SPACE_LOG, SPACE_DIRECTORIES };

enum space_level {
	SPACE_ENOUGH,
	SPACE_LOW, /* less than four times the need: warn the admin */
	/* Less than the need: the next change may fail. Never used for the log's directory. */
	SPACE_SHORT,
};

/* The databases in a directory */
struct space_files {
	uint64_t bytes, largest_bytes;
};

struct space {
	const char *name; /* "volatile_dir": the option that names the directory */
	char path[4096];
	uint64_t size_bytes, free_bytes, need_bytes;
	uint64_t free_inodes, need_inodes; /* UINT64_MAX free: the filesystem has no limit */
	enum space_level level;
	int write_error; /* not 0: the errno with which it refuses writes, which counts as SPACE_SHORT */
};

/* The sizes of this node's databases in that directory; all 0 if it cannot be read */
struct space_files space_files(const char *dir);
/* Measures a directory's free space. 0; -ENOENT: there is no such directory (the log goes to syslog); -errno. A
 * local filesystem's numbers are in the kernel's memory, so this does not wait for a disk. */
int space_look(const struct options *o, enum space_folder directory,
	       const struct space_files *files, struct space *s);
/* "12 MiB are free in /run/cotdb/volatile (volatile_dir), 16 MiB are needed": without a full stop
 */
void space_text(const struct space *s, char *text, size_t size);
/* "low on disk space: ...; free some space there, ...": space_text() between the problem and its fix */
void space_advice(const struct space *s, char *text, size_t size);
/* Whether an engine that left for lack of space may start again: all directories are writable, and have twice the
 * space needed for the files that it had. If not, text says what is missing. */
bool space_is_back(const struct options *o, const struct space_files *had, char *text, size_t size);

/* Checks that a transaction with that many bytes of records fits on the database's disk; with `keeps`, after the
 * file has been saved. 0, -ENOSPC or -errno. The estimate is cautious, because libtdb extends a file in large steps. */
int space_for_commit(int fd, uint64_t records_bytes, bool keeps);
/* The same for saving the file, and then replacing all records by that many bytes */
int space_for_replace(int fd, uint64_t records_bytes);
/* Whether there is enough spare space for a log of that size and its checkpoint (daemon/files/wal.h). has_log: they
 * exist already. */
bool space_for_log(int fd, uint64_t file_bytes, uint64_t log_bytes, bool has_log);

/* A TDB file ends at 4 GiB. Commits may make it this long; beyond that, libtdb saves the pages that a transaction
 * changes. */
#define SPACE_FILE_LIMIT (3584ULL << 20)
#define SPACE_FILE_WARN	 (SPACE_FILE_LIMIT / 10 * 8)
/* Whether a transaction with that many bytes of records might exceed SPACE_FILE_LIMIT */
bool space_is_near_limit(int fd, uint64_t records_bytes);
/* Checks that libtdb's undo data fits, if changed_n of the records change or delete an existing one. 0, -EFBIG or
 * -ENOSPC */
int space_for_undo(int fd, uint64_t records_bytes, uint64_t changed_n);

#endif
