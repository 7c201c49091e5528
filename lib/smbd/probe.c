/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * probe.c: an SMB2 NEGOTIATE as any client begins with it ([MS-SMB2] 2.2.3 and 2.2.4), offering
 * the dialects 2.0.2 to 3.1.1, and a look at the answer.
 *
 * To answer it, smbd has to accept the connection, start the process that serves it, and that one
 * has to reach its databases: a smbd that hangs in any of these takes the connection (the kernel
 * does), and then is silent.
 */
#include "probe.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>
#include "lib/cursor.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define SMB2_PROTOCOL_ID       0x424D53FEU /* FE 'S' 'M' 'B' */
#define SMB2_HEADER_SIZE       64U
#define SMB2_COMMAND_NEGOTIATE 0U
#define SMB2_FLAG_ANSWER       0x1U
#define NEGOTIATE_SIZE	       36U
#define NEGOTIATE_ANSWER_SIZE  65U
#define SIGNING_ENABLED	       0x1U
#define CONTEXT_PREAUTH	       1U
#define CONTEXT_ENCRYPTION     2U
#define HASH_SHA512	       1U
#define CIPHER_AES128_CCM      1U
#define CIPHER_AES128_GCM      2U
#define SALT_SIZE	       32U
#define GUID_SIZE	       16U
#define CONTEXTS_OFFSET	       112U /* from the header; a multiple of 8 behind the dialects */

#define DIALECT_COUNT_AT (4 + SMB2_HEADER_SIZE + 2) /* in the request */

static const uint16_t dialects[] = { 0x0202, 0x0210, 0x0300, 0x0302, 0x0311 };
#define DIALECTS (sizeof(dialects) / sizeof(dialects[0]))

const struct smb_probe_row smb_probe_table[SMB_PROBE_RESULTS] = {
#define PROBE(id, code, text) [SMB_PROBE_##id] = { code, text },
#include "probe.def"
#undef PROBE
};

static void write_header(struct writer *w)
{
	writer_le32(w, SMB2_PROTOCOL_ID);
	writer_le16(w, SMB2_HEADER_SIZE);
	writer_le16(w, 0); /* credit charge */
	writer_le32(w, 0); /* status */
	writer_le16(w, SMB2_COMMAND_NEGOTIATE);
	writer_le16(w, 1); /* credits asked for */
	writer_zero(w, SMB2_HEADER_SIZE - 16);
}

static void write_negotiate(struct writer *w)
{
	uint8_t random[GUID_SIZE + SALT_SIZE] = { 0 };
	size_t begin = w->len;

	(void)!getrandom(random, sizeof(random), GRND_NONBLOCK); /* zeroes do as well */
	writer_le16(w, NEGOTIATE_SIZE);
	writer_le16(w, DIALECTS);
	writer_le16(w, SIGNING_ENABLED);
	writer_le16(w, 0);
	writer_le32(w, 0); /* capabilities */
	writer_bytes(w, random, GUID_SIZE);
	writer_le32(w, CONTEXTS_OFFSET);
	writer_le16(w, 2); /* contexts */
	writer_le16(w, 0);
	for (size_t i = 0; i < DIALECTS; i++)
		writer_le16(w, dialects[i]);
	writer_zero(w, CONTEXTS_OFFSET - SMB2_HEADER_SIZE - (w->len - begin));

	writer_le16(w, CONTEXT_PREAUTH);
	writer_le16(w, 6 + SALT_SIZE);
	writer_le32(w, 0);
	writer_le16(w, 1); /* hashes */
	writer_le16(w, SALT_SIZE);
	writer_le16(w, HASH_SHA512);
	writer_bytes(w, random + GUID_SIZE, SALT_SIZE);
	writer_zero(w, 2); /* to a multiple of 8 */

	writer_le16(w, CONTEXT_ENCRYPTION);
	writer_le16(w, 6);
	writer_le32(w, 0);
	writer_le16(w, 2); /* ciphers */
	writer_le16(w, CIPHER_AES128_GCM);
	writer_le16(w, CIPHER_AES128_CCM);
}

size_t smb_probe_request(uint8_t *p, size_t size)
{
	struct writer w = writer_of(p, size);

	/* the length in front is big endian, and fits the last byte */
	writer_zero(&w, 3);
	writer_u8(&w, SMB_PROBE_REQUEST_SIZE - 4);
	write_header(&w);
	write_negotiate(&w);
	return w.failed ? 0 : w.len;
}

static bool dialect_was_offered(uint16_t dialect)
{
	for (size_t i = 0; i < DIALECTS; i++) {
		if (dialects[i] == dialect)
			return true;
	}
	return false;
}

/* The body of an answer whose status is good: 0, or 1 when it is none */
static int read_negotiate(struct cursor *c, size_t len, uint16_t *dialect)
{
	uint16_t size, mode, contexts, offset, token_len;

	return cursor_le16(c, &size) || size != NEGOTIATE_ANSWER_SIZE || cursor_le16(c, &mode) ||
	       cursor_le16(c, dialect) || cursor_le16(c, &contexts) ||
	       cursor_skip(c, GUID_SIZE + 16 + 16) || /* capabilities and sizes; times */
	       cursor_le16(c, &offset) || cursor_le16(c, &token_len) || cursor_skip(c, 4) ||
	       (token_len > 0 && (size_t)offset + token_len > len) ||
	       !dialect_was_offered(*dialect);
}

void smb_probe_answer(struct slice answer, struct smb_probe *p)
{
	struct cursor c = cursor_of(answer.p, answer.len);
	uint32_t id, flags;
	uint16_t size, command;

	*p = (struct smb_probe){ .result = SMB_PROBE_NOT_SMB2 };
	if (cursor_le32(&c, &id) || id != SMB2_PROTOCOL_ID || cursor_le16(&c, &size) ||
	    size != SMB2_HEADER_SIZE || cursor_skip(&c, 2) || cursor_le32(&c, &p->status) ||
	    cursor_le16(&c, &command) || command != SMB2_COMMAND_NEGOTIATE || cursor_skip(&c, 2) ||
	    cursor_le32(&c, &flags) || (flags & SMB2_FLAG_ANSWER) == 0 ||
	    cursor_skip(&c, SMB2_HEADER_SIZE - 20))
		return;
	if (p->status != 0)
		p->result = SMB_PROBE_REFUSES;
	else if (read_negotiate(&c, answer.len, &p->dialect) == 0)
		p->result = SMB_PROBE_ANSWERS;
}

static enum smb_probe_result probe_connect(int fd, const struct sockaddr *to, socklen_t to_len,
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

/* Exactly len bytes */
static enum smb_probe_result probe_receive(int fd, uint8_t *p, size_t len, uint64_t deadline_ms)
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

/* ANSWERS: with the whole answer */
static enum smb_probe_result probe_exchange(int fd, enum smb_probe_depth depth, uint8_t *answer,
					    size_t *len, uint64_t deadline_ms)
{
	uint8_t request[SMB_PROBE_REQUEST_SIZE], head[4];
	size_t size = smb_probe_request(request, sizeof(request));
	enum smb_probe_result result;

	if (depth == SMB_PROBE_SHALLOW)
		request[DIALECT_COUNT_AT] = 0;
	/* the socket's buffer is empty: a request that small goes out whole */
	if (send(fd, request, size, MSG_NOSIGNAL) != (ssize_t)size)
		return SMB_PROBE_CLOSES;
	result = probe_receive(fd, head, sizeof(head), deadline_ms);
	if (result != SMB_PROBE_ANSWERS)
		return result;
	*len = (size_t)head[1] << 16 | (size_t)head[2] << 8 | head[3];
	if (head[0] != 0 || *len > SMB_PROBE_ANSWER_SIZE)
		return SMB_PROBE_NOT_SMB2;
	return probe_receive(fd, answer, *len, deadline_ms);
}

/* from: NULL, or where the connection is to come from */
static void ask(const struct sockaddr *to, const struct sockaddr *from, socklen_t address_len,
		enum smb_probe_depth depth, unsigned int timeout_ms, struct smb_probe *p)
{
	static uint8_t answer[SMB_PROBE_ANSWER_SIZE];
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	size_t len = 0;
	int fd;

	*p = (struct smb_probe){ .result = SMB_PROBE_UNREACHABLE };
	fd = socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		p->error = errno;
		return;
	}
	if (from != NULL)
		(void)bind(fd, from, address_len); /* it goes from another address, too */
	p->result = probe_connect(fd, to, address_len, deadline_ms, &p->error);
	if (p->result == SMB_PROBE_ANSWERS)
		p->result = probe_exchange(fd, depth, answer, &len, deadline_ms);
	if (p->result == SMB_PROBE_ANSWERS)
		smb_probe_answer(slice_of(answer, len), p);
	(void)close(fd);
}

int smb_probe_ask(const char *address, unsigned int port, unsigned int timeout_ms,
		  struct smb_probe *p)
{
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
				  .ai_socktype = SOCK_STREAM },
			*to = NULL;
	char service[16];

	*p = (struct smb_probe){ .result = SMB_PROBE_UNREACHABLE };
	(void)snprintf(service, sizeof(service), "%u", port);
	if (port == 0 || port > UINT16_MAX || getaddrinfo(address, service, &hints, &to) != 0)
		return -EINVAL;
	ask(to->ai_addr, NULL, to->ai_addrlen, SMB_PROBE_FULL, timeout_ms, p);
	freeaddrinfo(to);
	return 0;
}

void smb_probe_ask_local(const struct sockaddr *to, socklen_t len, enum smb_probe_depth depth,
			 unsigned int timeout_ms, struct smb_probe *p)
{
	const struct sockaddr_in v4 = { .sin_family = AF_INET,
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
					 .sin6_addr = IN6ADDR_LOOPBACK_INIT };

	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} own = { .any.sa_family = AF_UNSPEC };
	uint64_t deadline_ms = monotonic_ms() + timeout_ms, now;

	*p = (struct smb_probe){ .result = SMB_PROBE_UNREACHABLE };
	if (len > sizeof(own))
		return;
	memcpy(&own, to, len);
	/* an answer to ::1 does not leave the interface of a link-local address */
	if (to->sa_family != AF_INET6 || !IN6_IS_ADDR_LINKLOCAL(&own.v6.sin6_addr)) {
		ask(to,
		    to->sa_family == AF_INET6 ? (const struct sockaddr *)&v6
					      : (const struct sockaddr *)&v4,
		    len, depth, timeout_ms, p);
		if (p->result == SMB_PROBE_ANSWERS || p->result == SMB_PROBE_SILENT ||
		    p->result == SMB_PROBE_UNREACHABLE)
			return;
	}
	if (to->sa_family == AF_INET6)
		own.v6.sin6_port = 0;
	else
		own.v4.sin_port = 0;
	now = monotonic_ms();
	ask(to, &own.any, len, depth, now < deadline_ms ? (unsigned int)(deadline_ms - now) : 0, p);
}

void smb_probe_say(const struct smb_probe *p, char *text, size_t size)
{
	const char *row = smb_probe_table[p->result].text;

	if (p->result == SMB_PROBE_ANSWERS)
		(void)snprintf(text, size, "%s, SMB %x.%x.%x", row, p->dialect >> 8,
			       p->dialect >> 4 & 0xfU, p->dialect & 0xfU);
	else if (p->result == SMB_PROBE_REFUSES)
		(void)snprintf(text, size, "%s, with the status 0x%08x", row, p->status);
	else if (p->result == SMB_PROBE_UNREACHABLE)
		(void)snprintf(text, size, "%s: %s", row, strerror(p->error));
	else
		(void)snprintf(text, size, "%s", row);
}
