/* SPDX-License-Identifier: GPL-3.0-or-later */
/* directory.h: folders that the options name */
#ifndef COTDB_DIRECTORY_H
#define COTDB_DIRECTORY_H

#include <sys/types.h>

/* A folder with that mode, and those above it with 0755, as far as they are missing. 0 or -errno, -ENOTDIR among them */
int folder_make(const char *path, mode_t mode);
/* Only those above it */
int directory_make_parents(const char *path);

#endif
