/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tar.h: writes texts as the files of an archive, in the ustar format of POSIX (see pax in that standard) */
#ifndef COTDB_TAR_H
#define COTDB_TAR_H

#include <stdio.h>
#include <time.h>

/* As FOLDER/NAME, for the owner only. They are cut to 154 and 99 bytes. */
void tar_add(FILE *out, const char *folder, const char *name, const char *text, time_t modified);
void tar_end(FILE *out);

#endif
