/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * content.h: all records of one persistent database, from wherever they are: the live database, a saved TDB file, or a
 * file of `ctdb backupdb`.
 */
#ifndef COTDB_CONTENT_H
#define COTDB_CONTENT_H

#include <stddef.h>
#include <stdint.h>
#include "lib/slice.h"

struct backup;
struct cotdb_db;

#define CONTENT_NAME_SIZE 256

/* The key, with its NUL, of the sequence number */
#define CONTENT_SEQUENCE "__db_sequence_number__"
/* The key, with its NUL, of a record that a database has while a restore in several commits has not ended
 * (restore_commit.c). Its value names what was restored. */
#define CONTENT_PARTIAL "__cotdb_partial__"

struct content_record {
	struct slice key, value; /* value: without the header; never empty */
};

/* Whether the records of a TDB file have CTDB's headers. A Samba without clustering writes plain ones. */
enum content_form { CONTENT_WITH_HEADERS, CONTENT_PLAIN, CONTENT_EITHER };

struct content {
	char database[CONTENT_NAME_SIZE]; /* "": not known */
	uint64_t seqnum;		  /* 0: it has none */
	struct content_record
	    *record; /* by key; without that of the sequence number and CONTENT_PARTIAL */
	size_t n, size;
	size_t empty_n;		/* deleted records whose headers remain; they are not among the n */
	uint64_t newest_rsn;	/* of a file: the highest in its records' headers */
	bool is_partial;	/* it has the record CONTENT_PARTIAL */
	uint32_t partial_hash;	/* jenkins_hash() of its value */
	uint32_t flags;		/* of a file: the CTDB_DB_* flags that it shows */
	enum content_form form; /* of a file */
	/* Of a live database that is merged into: the next one that has ids of the same sort, or NULL. Borrowed. */
	const struct content *related;
};

/* Reads a file, which may contain any bytes. *c starts zeroed, and the caller ends it with content_free() whatever the
 * result. Returns 0, or -errno with a sentence in `why`, without full stop. A TDB file is not changed, and is read as
 * it is at one moment. */
int content_of_file(struct content *c, const char *path, char *why, size_t why_size);
/* The same for a file of that form. CONTENT_EITHER recognises plain id mappings and share permissions. */
int content_of_file_as(struct content *c, enum content_form form, const char *path, char *why,
		       size_t why_size);
/* What the headers in a TDB file say: its CTDB_DB_* flags, and the space that its records take. That is 0 if the file
 * is damaged, or not longer than harmless_bytes. 0, or -EBADMSG: it is no TDB file. */
int content_outline_tdb(int fd, uint64_t harmless_bytes, uint32_t *flags, uint64_t *bytes);
/* The text for an error of these functions */
const char *content_strerror(int rc);
/* Reads a backup that was just opened. Returns 0 or -errno. */
int content_of_backup(struct content *c, struct backup *b);
/* Reads this node's replica as it is at one moment */
int content_of_db(struct content *c, struct cotdb_db *db);
/* Reads enough keys to recognise the kind; the values are made up. Returns 0 or -errno. */
int content_sample_db(struct content *c, struct cotdb_db *db);
/* Samples a TDB file in the same way, without a lock, as far as it can be read */
void content_sample_file(struct content *c, const char *path);
void content_free(struct content *c);

/* Returns NULL if there is no such record */
const struct content_record *content_find(const struct content *c, struct slice key);

/* Returns an empty value if there is no such record */
struct slice content_value(const struct content *c, struct slice key);
/* Compares two keys; the result is like that of memcmp() */
int content_key_order(struct slice a, struct slice b);

/* What differs between two contents, in the order of keys */
struct content_change {
	const struct content_record *a, *b; /* NULL: only the other one has it */
};
/* Calls change() for each record that only one of them has, or that differs. */
void content_compare(const struct content *a, const struct content *b,
		     void (*change)(void *arg, const struct content_change *c), void *arg);

struct content_difference {
	size_t only_a, only_b, other;
};
struct content_difference content_difference(const struct content *a, const struct content *b);

#endif
