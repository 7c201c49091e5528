/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smb2.c: see smb2.h */
#include "smb2.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "listen.h"

#define PROTOCOL_ID    0x424D53FEU /* FE 'S' 'M' 'B' */
#define FLAG_ANSWER    0x1U
#define SIGNATURE_SIZE 16U
/* Types of NetBIOS packets (RFC 1002, 4.3.1), which smbd sends on any port: see smbd_process() and keepalive_fn() in
 * source3/smbd */
#define PACKET_MESSAGE	 0x00U
#define PACKET_DENIAL	 0x83U /* by "hosts allow" or "hosts deny" */
#define PACKET_KEEPALIVE 0x85U

void smb2_header_write(struct writer *w, enum smb2_command command, uint64_t message_id,
		       uint64_t session_id)
{
	writer_le32(w, PROTOCOL_ID);
	writer_le16(w, SMB2_HEADER_SIZE);
	writer_zero(w, 6); /* credit charge, status */
	writer_le16(w, (uint16_t)command);
	writer_le16(w, 1); /* credits asked for */
	writer_zero(w, 8); /* flags, next command */
	writer_le64(w, message_id);
	writer_zero(w, 8); /* reserved, tree */
	writer_le64(w, session_id);
	writer_zero(w, SIGNATURE_SIZE);
}

int smb2_header_read(struct cursor *c, enum smb2_command command, struct smb2_header *h)
{
	uint32_t id, flags;
	uint16_t size, answered;

	return cursor_le32(c, &id) || id != PROTOCOL_ID || cursor_le16(c, &size) ||
	       size != SMB2_HEADER_SIZE || cursor_skip(c, 2) || cursor_le32(c, &h->status) ||
	       cursor_le16(c, &answered) || answered != command || cursor_skip(c, 2) ||
	       cursor_le32(c, &flags) || (flags & FLAG_ANSWER) == 0 || cursor_skip(c, 20) ||
	       cursor_le64(c, &h->session_id) || cursor_skip(c, SIGNATURE_SIZE);
}

/* The last port tried is 0, for any. If that fails too, the kernel also chooses the address. */
static void source_bind(int fd, const struct sockaddr *from, socklen_t len)
{
	union listen_address a;

	if (len > sizeof(a))
		return;
	memcpy(&a, from, len);
	for (unsigned int port = SMB_PROBE_PORT_MIN; port <= UINT16_MAX + 1U; port++) {
		*(from->sa_family == AF_INET6 ? &a.v6.sin6_port : &a.v4.sin_port) =
		    htons((uint16_t)port);
		if (bind(fd, &a.any, len) == 0)
			return;
		if (errno != EADDRINUSE && port < UINT16_MAX)
			port = UINT16_MAX;
	}
}

static enum smb_probe_result socket_connect(int fd, const struct sockaddr *to, socklen_t to_len,
					    uint64_t deadline_ms, int *error)
{
	socklen_t len = sizeof(*error);

	*error = 0;
	if (connect(fd, to, to_len) == 0)
		return SMB_PROBE_ANSWERS;
	*error = errno;
	if (*error != EINPROGRESS)
		return SMB_PROBE_UNREACHABLE;
	if (fd_wait(fd, POLLOUT, deadline_ms) != 0)
		return SMB_PROBE_SILENT;
	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, error, &len) < 0)
		*error = errno;
	return *error == 0 ? SMB_PROBE_ANSWERS : SMB_PROBE_UNREACHABLE;
}

/* Reads exactly len bytes */
static enum smb_probe_result socket_receive(int fd, uint8_t *p, size_t len, uint64_t deadline_ms)
{
	while (len > 0) {
		ssize_t n;

		if (fd_wait(fd, POLLIN, deadline_ms) != 0)
			return SMB_PROBE_SILENT;
		n = recv(fd, p, len, 0);
		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			continue;
		if (n <= 0)
			return SMB_PROBE_CLOSES;
		p += n;
		len -= (size_t)n;
	}
	return SMB_PROBE_ANSWERS;
}

int smb2_open(const struct sockaddr *to, const struct sockaddr *from, socklen_t address_len,
	      uint64_t deadline_ms, struct smb_probe *p)
{
	int fd = socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	*p = (struct smb_probe){ .result = SMB_PROBE_UNREACHABLE, .error = errno };
	if (fd < 0)
		return -1;
	if (from != NULL)
		source_bind(fd, from, address_len);
	p->result = socket_connect(fd, to, address_len, deadline_ms, &p->error);
	if (p->result == SMB_PROBE_ANSWERS)
		return fd;
	(void)close(fd);
	return -1;
}

enum smb_probe_result smb2_exchange(int fd, struct slice request, uint8_t *answer, size_t *len,
				    uint64_t deadline_ms)
{
	enum smb_probe_result result;
	uint8_t head[4];

	/* The socket's buffer is empty, so a request that small goes out whole. If the server has closed the connection,
	 * its denial can still be read. */
	if (request.len > 0)
		(void)send(fd, request.p, request.len, MSG_NOSIGNAL);
	for (;;) {
		result = socket_receive(fd, head, sizeof(head), deadline_ms);
		if (result != SMB_PROBE_ANSWERS)
			return result;
		*len = (size_t)head[1] << 16 | (size_t)head[2] << 8 | head[3];
		if (head[0] != PACKET_KEEPALIVE || *len != 0)
			break;
		if (monotonic_ms() >= deadline_ms)
			return SMB_PROBE_SILENT;
	}
	if (head[0] == PACKET_DENIAL && *len == 1)
		return SMB_PROBE_DENIES;
	if (head[0] != PACKET_MESSAGE || *len > SMB_PROBE_ANSWER_SIZE)
		return SMB_PROBE_NOT_SMB2;
	return socket_receive(fd, answer, *len, deadline_ms);
}
