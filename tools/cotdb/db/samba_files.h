/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_files.h: smb.conf and the files that it includes, read for a backup */
#ifndef COTDB_SAMBA_FILES_H
#define COTDB_SAMBA_FILES_H

#include <stddef.h>

#define SAMBA_FILES_MAX_BYTES (2U << 20) /* together; the manifest has to hold them */

/* The texts are lent by struct samba_files */
struct samba_file {
	const char *path;
	const char *why; /* why it was not read; NULL: it was */
	const char *data;
	size_t len_bytes;
};

struct samba_files {
	struct samba_file *file; /* smb.conf is the first; at most ARCHIVE_MAX_CONFIGS were read */
	size_t n;
	char *text;
};

/* Takes no longer than timeout_ms, even if a filesystem hangs. The caller ends *s with samba_files_free(). */
void samba_files_read(struct samba_files *s, const char *smb_conf, unsigned int timeout_ms);
/* Whether smb.conf was not read although it exists, or may exist */
bool samba_files_is_conf_unread(const struct samba_files *s);
void samba_files_free(struct samba_files *s);

#endif
