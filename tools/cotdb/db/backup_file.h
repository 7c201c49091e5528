/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backup_file.h: reads a file of `ctdb backupdb`, one record after the other.
 *
 * The format is what ctdb restoredb reads (ctdb/tools/ctdb.c and ctdb/protocol/protocol_types.c): a header, then
 * buffers of records. backupdb does not empty a file that is there already, so the end of an older and longer backup
 * may follow them.
 */
#ifndef COTDB_BACKUP_FILE_H
#define COTDB_BACKUP_FILE_H

#include <stdint.h>
#include <stdio.h>
#include "lib/payload.h"

#define BACKUP_VERSION	 3U
#define BACKUP_NAME_SIZE 64U

struct backup_file_header {
	uint64_t version, time, flags, buffers, records;
	char database[BACKUP_NAME_SIZE];
};

struct backup_buffer_header {
	uint32_t db_id, records;
	uint64_t bytes;
};

struct backup_record_header {
	uint32_t bytes, reqid, key_len, data_len;
};

struct backup {
	char database[BACKUP_NAME_SIZE];
	uint32_t flags;		    /* CTDB_DB_* */
	uint32_t key_len, data_len; /* of the current record; its data begin with their header */

	/* Private to the reader */
	FILE *file;
	uint64_t file_left, buffer_left, unread; /* bytes */
	uint64_t buffers_left, records_left;
	uint32_t buffer_records_left;
	uint8_t *bytes;
};

/* All return -EBADMSG if the file is damaged or cut off, or another -errno. */

/* -ENOMSG: the file is something else. Call backup_close() whatever is returned. */
int backup_open(struct backup *b, const char *path);
/* The same for a backup inside another file. Borrows fd, and moves its position. */
int backup_open_part(struct backup *b, int fd, uint64_t offset, uint64_t len_bytes);
/* Goes to the next record, and reads only its lengths. 1: there is one; 0: the backup has ended */
int backup_next(struct backup *b);
/* Reads the current record, once. It is lent until the next call. */
int backup_record(struct backup *b, struct ctdb_rec_data *r);
/* Checks the lengths of the remaining records without reading them, and stays where it is. -EFBIG: they would not fit
 * into a TDB file, or one of them into a packet. */
int backup_check(struct backup *b);
void backup_close(struct backup *b);

#endif
