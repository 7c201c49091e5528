/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine.c: engine SOCKET STATUS COMMAND...: plays a daemon's engine for a command, and ends as that. It answers
 * COTDB_CONTROL_STATUS with what is in the file STATUS, any other control with success and no data; with '-' for the
 * file nothing at all. The node with pnn 99 never answers.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/codec.h"

static uint8_t status[1U << 16], in[1U << 16], out[1U << 17];
static size_t status_len;

static void control_answer(int fd, struct slice packet)
{
	struct reply_control answer = { .status = 0 };
	struct writer w = writer_of(out, sizeof(out));
	struct packet_header h;
	struct req_control m;
	struct cursor c;

	if (packet_header_decode(packet, &h, &c) != 0 || h.operation != CTDB_REQ_CONTROL ||
	    req_control_decode(&c, &m) != 0 || h.destnode == 99)
		return;
	if (m.opcode == COTDB_CONTROL_STATUS)
		answer.data = slice_of(status, status_len);
	reply_control_encode(&w, &h, &answer);
	if (write(fd, out, w.len) != (ssize_t)w.len)
		perror("engine");
}

/* One client after the other, until the process is ended */
static void serve(int listener)
{
	(void)signal(SIGPIPE, SIG_IGN); /* a client may give up, and ask again */
	for (;;) {
		int fd = accept(listener, NULL, NULL);
		size_t len = 0;
		ssize_t n;

		while ((n = read(fd, in + len, sizeof(in) - len)) > 0) {
			struct slice packet;

			len += (size_t)n;
			while (packet_frame(slice_of(in, len), sizeof(in), &packet) == 1) {
				control_answer(fd, packet);
				len -= packet.len;
				memmove(in, in + packet.len, len);
			}
		}
		(void)close(fd);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), code;
	bool is_silent = argc > 3 && strcmp(argv[2], "-") == 0;
	FILE *file = argc > 3 && !is_silent ? fopen(argv[2], "re") : NULL;
	pid_t server, client;

	if (argc < 4 || strlen(argv[1]) >= sizeof(addr.sun_path) || (!is_silent && file == NULL))
		return 99;
	if (file != NULL)
		status_len = fread(status, 1, sizeof(status), file);
	strcpy(addr.sun_path, argv[1]);
	if (bind(fd, (const struct sockaddr *)&addr, sizeof(addr)) != 0 || listen(fd, 8) != 0) {
		perror(argv[1]);
		return 99;
	}
	server = is_silent ? 0 : fork();
	if (server == 0 && !is_silent)
		serve(fd);
	client = fork();
	if (client == 0) {
		(void)execvp(argv[3], argv + 3);
		_exit(99);
	}
	code = client > 0 && waitpid(client, &code, 0) == client && WIFEXITED(code)
		   ? WEXITSTATUS(code)
		   : 99;
	if (server > 0)
		(void)kill(server, SIGKILL);
	(void)unlink(argv[1]);
	return code;
}
