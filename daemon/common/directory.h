/* SPDX-License-Identifier: GPL-3.0-or-later */
/* directory.h: creates the directories that the options name */
#ifndef COTDB_DIRECTORY_H
#define COTDB_DIRECTORY_H

#include <sys/types.h>

/* Creates a directory with that mode and its parents with 0755, unless they exist. 0 or -errno, such as -ENOTDIR */
int folder_make(const char *path, mode_t mode);
/* Creates only the parents */
int directory_make_parents(const char *path);

#endif
