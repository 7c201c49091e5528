/* SPDX-License-Identifier: GPL-3.0-or-later */
/* old_files.h: the databases of a single server, by old_files.def. Each conf is loaded with SAMBA_ALL. */
#ifndef COTDB_SETUP_OLD_FILES_H
#define COTDB_SETUP_OLD_FILES_H

#include "setup.h"
#include "tools/cotdb/db/handover.h"

#define PASSDB	      "passdb.tdb"
#define GROUP_MAPPING "group_mapping.tdb"
#define SHARE_INFO    "share_info.tdb"

/* The databases that are copied */
enum {
	OLD_COPIED_N = 0
#define OLD_FILE(name, directory, fate, what) +OLD_IS_##fate
#define OLD_IS_COPIED			      1
#define OLD_IS_SETTINGS			      0
#define OLD_IS_TRANSIENT		      0
#define OLD_IS_UNUSABLE			      0
#include "old_files.def"
};
/* The name of one of those; i is below OLD_COPIED_N */
const char *old_copied_name(size_t i);

/* Where the server keeps a database of the table; the caller's to free() */
char *old_file_path(const struct smb_conf *conf, const char *name);
/* Reads such a database; the caller ends *c with content_free() in any case. A missing one is empty. Returns NULL, or why
 * it cannot be read, for the caller to free(). */
char *old_file_read(const struct smb_conf *conf, const char *name, struct content *c);
/* Adds to the plan which of the old server's files are copied, which a cluster cannot use, and which are unknown */
void old_files_plan(struct setup *s);

#endif
