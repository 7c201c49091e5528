/* SPDX-License-Identifier: GPL-3.0-or-later */
/* socket_path.h: the names of the socket for Samba in the file system */
#ifndef COTDB_SOCKET_PATH_H
#define COTDB_SOCKET_PATH_H

#include <stdbool.h>

/* Whether a process accepts connections there, or could: a full backlog is a living daemon, too */
bool socket_path_is_busy(const char *path);
/* Makes the path ready for bind() or symlink(): makes its folders, and removes a socket, or a link to one, on which
 * nobody listens. 0; -EADDRINUSE; -EEXIST: it is another kind of file; -errno */
int socket_path_prepare(const char *path);
/* Lets path lead to the socket at target, which need not be there just now. 0, or as socket_path_prepare() */
int socket_path_link(const char *path, const char *target);

#endif
