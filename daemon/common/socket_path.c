/* SPDX-License-Identifier: GPL-3.0-or-later */
/* socket_path.c: see socket_path.h */
#include "config.h"
#include "socket_path.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "directory.h"

/* 0: nobody listens; -EADDRINUSE; -errno */
static int path_try(const char *path)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd, error;

	if (strlen(path) >= sizeof(addr.sun_path))
		return -ENAMETOOLONG;
	memcpy(addr.sun_path, path, strlen(path));
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	error = connect(fd, (const struct sockaddr *)&addr, sizeof(addr)) == 0 ? 0 : errno;
	(void)close(fd);
	if (error == ECONNREFUSED || error == ENOENT)
		return 0;
	return error == 0 || error == EAGAIN || error == EPROTOTYPE ? -EADDRINUSE : -error;
}

bool socket_path_is_busy(const char *path)
{
	return path_try(path) == -EADDRINUSE;
}

int socket_path_prepare(const char *path)
{
	struct stat st;
	int rc = directory_make_parents(path);

	if (rc == 0 && stat(path, &st) == 0 && !S_ISSOCK(st.st_mode))
		rc = -EEXIST;
	if (rc == 0)
		rc = path_try(path);
	if (rc == 0 && unlink(path) != 0 && errno != ENOENT)
		rc = -errno;
	return rc;
}

int socket_path_listen(struct socket_listener *l, const char *path, int type, int backlog)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd,
	    rc = strlen(path) < sizeof(addr.sun_path) ? socket_path_prepare(path) : -ENAMETOOLONG;
	struct stat st;
	mode_t mask;

	if (rc != 0)
		return rc;
	memcpy(addr.sun_path, path, strlen(path));
	fd = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	mask = umask(0077);
	rc = bind(fd, (const struct sockaddr *)&addr, sizeof(addr)) == 0 ? 0 : -errno;
	umask(mask);
	if (rc == 0 && chmod(path, 0700) == 0 && stat(path, &st) == 0 && listen(fd, backlog) == 0) {
		*l = (struct socket_listener){ .fd = fd, .dev = st.st_dev, .ino = st.st_ino };
		return 0;
	}
	if (rc == 0) {
		rc = -errno;
		(void)unlink(path);
	}
	(void)close(fd);
	return rc;
}

bool socket_path_is_ours(const struct socket_listener *l, const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_dev == l->dev && st.st_ino == l->ino;
}

int socket_path_listen_again(struct socket_listener *l, const char *path, int type, int backlog)
{
	int rc = socket_path_listen(l, path, type, backlog);
	char displaced[PATH_MAX];

	if (rc != -EEXIST)
		return rc;
	(void)snprintf(displaced, sizeof(displaced), "%s" SOCKET_DISPLACED, path);
	return rename(path, displaced) == 0 ? socket_path_listen(l, path, type, backlog) : -errno;
}

static bool is_same_file(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Whether two absolute paths name one directory entry, which need not exist, as /var/run/ctdb/NAME and
 * /run/ctdb/NAME do */
static bool is_same_entry(const char *a, const char *b)
{
	const char *name_a = strrchr(a, '/'), *name_b = strrchr(b, '/');
	char directory_a[PATH_MAX], directory_b[PATH_MAX];

	(void)snprintf(directory_a, sizeof(directory_a), "%.*s/", (int)(name_a - a), a);
	(void)snprintf(directory_b, sizeof(directory_b), "%.*s/", (int)(name_b - b), b);
	return strcmp(name_a, name_b) == 0 && is_same_file(directory_a, directory_b);
}

int socket_path_link(const char *path, const char *target)
{
	int rc;

	if (path[0] != '/' || target[0] != '/')
		return -EINVAL;
	rc = directory_make_parents(target);
	if (rc != 0 || is_same_entry(path, target) || is_same_file(path, target))
		return rc;
	rc = socket_path_prepare(path);
	if (rc == 0 && symlink(target, path) != 0)
		rc = -errno;
	return rc;
}
