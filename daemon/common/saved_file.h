/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * saved_file.h: saved files of persistent databases, about which the admin has to decide. They lie beside the
 * database, as NAME.PNN.replaced-20261218T174000Z (another version has replaced it) or NAME.PNN.damaged-TIME, with a
 * suffix such as "-2" if the name is taken. To keep one and end the reports about it, the admin acknowledges it with
 * chmod u-w.
 */
#ifndef COTDB_SAVED_FILE_H
#define COTDB_SAVED_FILE_H

#include <stddef.h>
#include <stdint.h>

#define SAVED_FILE_NAME_SIZE 256

struct saved_file {
	char file[SAVED_FILE_NAME_SIZE];     /* without the directory */
	char database[SAVED_FILE_NAME_SIZE]; /* passdb.tdb */
	char when[24];			     /* 2026-12-18T17:40:00Z */
	bool is_damaged, is_acknowledged;
	uint64_t bytes;
};

/* Fills in the fields that follow from the file's name; false: it is not a saved file */
bool saved_file_parse_name(const char *file, struct saved_file *k);
/* The same, plus the file's size and whether it is acknowledged */
bool saved_file_read(const char *dir, const char *file, struct saved_file *k);
/* Lists the saved files in a directory, oldest first. The caller frees the list. 0 or -errno */
int saved_files_list(const char *dir, struct saved_file **list, size_t *n);

#endif
