/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run_file.h: a file in run_dir that a process keeps open, and that a clean-up of /run may remove */
#ifndef COTDB_RUN_FILE_H
#define COTDB_RUN_FILE_H

#define RUN_FILE_LOOK_MS 1000U /* between two calls */

/* If path no longer leads to the file of *fd, makes a copy there, which replaces *fd. The directory has to exist.
 * is_locked: the copy gets a POSIX write lock first. 0: it was still there; 1: it was made again; -EBUSY: another process
 * has locked the file that is there now; -errno */
[[nodiscard]] int run_file_restore(int *fd, const char *path, bool is_locked);

#endif
