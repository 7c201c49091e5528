/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches_ceph.c: what ceph-fuse says of itself at its admin socket (caches.h).
 *
 * A connection takes one command, in JSON and with a NUL at its end. The answer is JSON after its length, which has 32
 * bits and is big endian (AdminSocket::do_accept()). ceph-fuse reads the setting at each open (fuse_ll_open()).
 *
 * After `umount --lazy`, two processes may have one mount point. The old one still serves the files that are open, so it
 * counts too.
 */
#include "config.h"
#include "caches.h"

#include <endian.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/status/field.h"

#define ANSWER_MAX_BYTES 65536U

/* The caller puts the result. nullptr: there is no answer. */
static json *socket_ask(const char *path, const char *command)
{
	/* So that one client that hangs does not hide the others */
	static const struct timeval patience = { .tv_sec = 2 };
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const size_t command_bytes = strlen(command) + 1;
	char text[ANSWER_MAX_BYTES + 1] = "";
	uint32_t len_be;
	bool has_answer;
	int fd;

	if (strlen(path) >= sizeof(address.sun_path) ||
	    (fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) < 0)
		return nullptr;
	memcpy(address.sun_path, path, strlen(path));
	has_answer = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
		     setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0 &&
		     connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
		     send(fd, command, command_bytes, MSG_NOSIGNAL) == (ssize_t)command_bytes &&
		     fd_read(fd, &len_be, sizeof(len_be)) == sizeof(len_be) &&
		     be32toh(len_be) <= ANSWER_MAX_BYTES &&
		     fd_read(fd, text, be32toh(len_be)) == (ssize_t)be32toh(len_be);
	(void)close(fd);
	return has_answer ? json_tokener_parse(text) : nullptr;
}

static bool socket_serves(const char *path, const char *directory)
{
	json *status = socket_ask(path, "{\"prefix\": \"status\"}");
	const bool serves = strcmp(field_text(status, "metadata.mount_point", ""), directory) == 0;

	json_object_put(status);
	return serves;
}

static void setting_read(const char *path, json *mount)
{
	json *answer =
	    socket_ask(path, "{\"prefix\": \"config get\", \"var\": \"" CEPH_NO_PAGES "\"}");
	const char *value = field_text(answer, CEPH_NO_PAGES, "");

	if (strcmp(value, "false") == 0) {
		json_object_array_add(add_list(mount, "caches"),
				      json_object_new_string(CACHE_PAGES));
		add_text(mount, "socket", path);
	}
	if (strcmp(value, "false") == 0 || strcmp(value, "true") == 0)
		add_text(mount, "why", nullptr);
	json_object_put(answer);
}

void ceph_caches_read(json *mount, const char *sockets_pattern)
{
	glob_t sockets;

	add_text(mount, "why", "ceph-fuse does not answer at an admin socket in /run/ceph");
	if (glob(sockets_pattern, 0, nullptr, &sockets) != 0)
		return;
	for (size_t i = 0; i < sockets.gl_pathc; i++)
		if (socket_serves(sockets.gl_pathv[i], field_text(mount, "mount", "?")))
			setting_read(sockets.gl_pathv[i], mount);
	globfree(&sockets);
}
