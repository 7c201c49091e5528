/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * saved_file.h: copies of persistent databases that are kept beside them, for the admin to decide about:
 * NAME.PNN.replaced-20261218T174000Z (another content has taken its place) or
 * NAME.PNN.damaged-TIME, with "-2" and so on behind it when there is one of that name. One that the
 * admin wants to keep, and to hear no more of, is acknowledged: its owner may not write it any more
 * (chmod u-w).
 */
#ifndef COTDB_SAVED_FILE_H
#define COTDB_SAVED_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SAVED_FILE_NAME_SIZE 256

struct saved_file {
	char file[SAVED_FILE_NAME_SIZE];     /* its name in the folder */
	char database[SAVED_FILE_NAME_SIZE]; /* passdb.tdb */
	char when[24];			     /* 2026-12-18T17:40:00Z */
	bool is_damaged, is_acknowledged;
	uint64_t bytes;
};

/* What a file's name tells; false: it is none of these */
bool saved_file_parse_name(const char *file, struct saved_file *k);
/* The same, and what the file itself tells */
bool saved_file_read(const char *dir, const char *file, struct saved_file *k);
/* All in that folder, the oldest first; the caller's to free(). 0 or -errno */
int saved_files_list(const char *dir, struct saved_file **list, size_t *n);

#endif
