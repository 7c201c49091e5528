/* SPDX-License-Identifier: GPL-3.0-or-later */
/* filesystem.h: whether a filesystem still takes writes, without trying one */
#ifndef COTDB_FILESYSTEM_H
#define COTDB_FILESYSTEM_H

#include <sys/vfs.h>

/* fs: what statfs() says of the path. EROFS: it is read-only; EIO: it has shut down, and refuses reads too; or 0, also
 * if it is full or frozen. Changes nothing, and does not wait for the journal. */
int filesystem_write_error(const char *path, const struct statfs *fs);

#endif
