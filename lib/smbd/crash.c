/* SPDX-License-Identifier: GPL-3.0-or-later */
/* crash.c: see crash.h. It is also part of cotdb-preload.so, and so runs inside smbd. */
#include "crash.h"

#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/codec.h"
#include "lib/protocol.h"

/* A panic ends with abort(), or with exit(1) if it may not leave a core file (dump_core(), source3/lib/dumpcore.c).
 * smbd itself takes any code but 0 for an unclean end (smbd_sig_chld_handler()). SIGKILL and SIGTERM are sent on
 * purpose, by an admin, the keeper or the kernel, and so show no bug in smbd. */
bool smbd_has_crashed(int status)
{
	if (WIFSIGNALED(status))
		return WTERMSIG(status) != SIGKILL && WTERMSIG(status) != SIGTERM;
	return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

void smbd_crash_report(const char *socket_path, pid_t pid, int status, pid_t main_pid)
{
	uint8_t data[3 * sizeof(uint32_t)], packet[128];
	struct writer body = writer_of(data, sizeof(data)), w = writer_of(packet, sizeof(packet));
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	int fd;

	if ((size_t)snprintf(to.sun_path, sizeof(to.sun_path), "%s", socket_path) >=
	    sizeof(to.sun_path))
		return;
	writer_u32(&body, (uint32_t)pid);
	writer_u32(&body, (uint32_t)status);
	writer_u32(&body, (uint32_t)main_pid);
	req_message_encode(&w, &(struct packet_header){ .destnode = CTDB_CURRENT_NODE },
			   &(struct req_message){ SMBD_CRASH_SRVID, slice_of(data, body.len) });
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return;
	if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0)
		(void)send(fd, packet, w.len, MSG_NOSIGNAL);
	(void)close(fd);
}
