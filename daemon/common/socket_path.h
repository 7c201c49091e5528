/* SPDX-License-Identifier: GPL-3.0-or-later */
/* socket_path.h: the names of the daemon's sockets in the filesystem */
#ifndef COTDB_SOCKET_PATH_H
#define COTDB_SOCKET_PATH_H

#include <sys/types.h>

#define SOCKET_DISPLACED ".displaced"

struct socket_listener {
	int fd; /* -1: none */
	dev_t dev;
	ino_t ino; /* of its file; no other file gets this number while fd is open */
};

/* Whether a process accepts connections there, or could: a full backlog is a living daemon, too */
bool socket_path_is_busy(const char *path);
/* Makes the path ready for bind() or symlink(): makes its directories, and removes a socket, or a link to one, on which
 * nobody listens. 0; -EADDRINUSE; -EEXIST: it is another kind of file; -errno */
int socket_path_prepare(const char *path);
/* Makes path a link to the socket at target, which need not exist yet. 0, or as socket_path_prepare() */
int socket_path_link(const char *path, const char *target);

/* Listens there, with mode 0700 and without blocking. 0, or as socket_path_prepare(): then *l is unchanged */
int socket_path_listen(struct socket_listener *l, const char *path, int type, int backlog);
/* Whether path still leads to that socket */
bool socket_path_is_ours(const struct socket_listener *l, const char *path);
/* As socket_path_listen(), at a path that was ours. A file that is no socket is kept, as PATH.displaced. */
int socket_path_listen_again(struct socket_listener *l, const char *path, int type, int backlog);

#endif
