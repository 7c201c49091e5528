/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * save.h: saves the files of damaged or replaced databases for the admin, beside their successors, as
 * PATH.damaged-TIME and PATH.replaced-TIME.
 */
#ifndef COTDB_SAVE_H
#define COTDB_SAVE_H

#define SAVE_DAMAGED   "damaged"
#define SAVE_REPLACED  "replaced"
#define SAVE_PATH_SIZE 4200
/* Suffixes of PATH. The first is an unfinished successor, which is useless once its writer is gone. */
#define ASIDE_UNFINISHED ".tmp"
#define INCOMING_SUFFIX	 ".incoming.tmp" /* records that arrive from another node */
#define BUILT_SUFFIX	 ".built.tmp"	 /* the file that is built from them */

/* Appends the suffix to PATH, or to its target if PATH is a link */
void path_with_suffix(const char *path, const char *ending, char beside[SAVE_PATH_SIZE]);

/* Durably renames `from` to a saved file of PATH, for the reason `why`. It never replaces an earlier saved file.
 * from: PATH, or a synced copy in the same directory. 0 or -errno */
[[nodiscard]] int save_by_rename(const char *from, const char *path, const char *why,
				 char saved_path[SAVE_PATH_SIZE]);
/* Saves PATH for that reason, and replaces it by `from`, a complete and synced file in the same directory. Whenever
 * the node stops, PATH is one of the two. 0 or -errno */
[[nodiscard]] int save_and_replace(const char *from, const char *path, const char *why,
				   char saved_path[SAVE_PATH_SIZE]);
/* The same with the owner and mode of PATH. why: NULL if PATH need not be saved. If PATH is a link, it is replaced
 * itself. */
[[nodiscard]] int file_take_place(const char *from, const char *path, const char *why,
				  char saved_path[SAVE_PATH_SIZE]);
/* Saves a copy of the open file, which nobody may write meanwhile. 0: the copy is complete and on disk; -errno:
 * there is none */
[[nodiscard]] int save_copy(int fd, const char *path, const char *why,
			    char saved_path[SAVE_PATH_SIZE]);
/* The same, but the copy is named `path`. saved_path: NULL if there is no such file; otherwise that file is saved as
 * replaced. */
[[nodiscard]] int file_copy_to(int fd, const char *path, char *saved_path);

#endif
