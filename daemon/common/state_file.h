/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * state_file.h: small files of text lines that have to survive any crash: replaced as a whole, and
 * read strictly. The last line is their checksum.
 */
#ifndef COTDB_STATE_FILE_H
#define COTDB_STATE_FILE_H

#include <stddef.h>
#include <stdint.h>

/* A text being built. Excess is cut off, which sets has_overflowed. */
struct state_text {
	char *p;
	size_t len, size;
	int has_overflowed;
};
void state_text_add(struct state_text *t, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Appends the last line: "sum " and FNV-1a (64 bits) over all that precedes it */
void state_text_end(struct state_text *t);

/* Replaces the file atomically, by way of PATH.tmp. 0: the new file and its directory are on disk; or -errno */
int state_file_replace(const char *path, const struct state_text *t);
/* Reads up to size - 1 bytes of a file, and appends a NUL. 0 or -errno */
int state_file_read(const char *path, char *text, size_t size, size_t *len);
/* Syncs the directory that contains path. 0 or -errno */
int state_folder_sync(const char *path);

/* Parsers: each consumes its item at *p, and advances *p; 0 or -EBADMSG */
/* Digits in base 10 or 16, as many as there are */
int state_take_number(const char **p, int base, uint64_t max, uint64_t *v);
int state_take_word(const char **p, const char *word);
/* Checks the checksum line, which must be the last. text: the start of the file */
int state_take_end(const char **p, const char *text);

#endif
