/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tar.h: writes archives in the ustar format of POSIX (see pax in that standard), and reads their headers */
#ifndef COTDB_TAR_H
#define COTDB_TAR_H

#include <stdint.h>
#include <stdio.h>
#include <time.h>

#define TAR_BLOCK_BYTES 512U

/* Numbers are octal digits */
struct tar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
	char link[100], magic[6], version[2], user[32], group[32], major[8], minor[8];
	char prefix[155], unused[12];
};
static_assert(sizeof(struct tar_header) == TAR_BLOCK_BYTES, "a header is one block");

/* The header of the file DIRECTORY/NAME, which only root may read. The two names are cut to 154 and 99 bytes; directory
 * may be "". Release 0.3 compares these bytes in a backup, so they must not change. */
struct tar_header tar_header(const char *directory, const char *name, uint64_t len_bytes,
			     uint64_t modified_s);
/* Whether these bytes are a header, of any tar program; if so, how many bytes of data follow it */
bool tar_header_read(const struct tar_header *h, uint64_t *len_bytes);
/* Adds a file with this text */
void tar_add(FILE *out, const char *directory, const char *name, const char *text, time_t modified);
void tar_end(FILE *out);

#endif
