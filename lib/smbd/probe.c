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
#include <stdbool.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>
#include "lib/cursor.h"
#include "lib/monotonic.h"
#include "smb2.h"

#define NEGOTIATE_SIZE	      36U
#define NEGOTIATE_ANSWER_SIZE 65U
#define SIGNING_ENABLED	      0x1U
#define CONTEXT_PREAUTH	      1U
#define CONTEXT_ENCRYPTION    2U
#define HASH_SHA512	      1U
#define CIPHER_AES128_CCM     1U
#define CIPHER_AES128_GCM     2U
#define SALT_SIZE	      32U
#define GUID_SIZE	      16U
#define CONTEXTS_OFFSET	      112U /* from the header; a multiple of 8 behind the dialects */

#define DIALECT_COUNT_AT (4 + SMB2_HEADER_SIZE + 2) /* in the request */

static const uint16_t dialects[] = { 0x0202, 0x0210, 0x0300, 0x0302, 0x0311 };
#define DIALECTS (sizeof(dialects) / sizeof(dialects[0]))

const struct smb_probe_row smb_probe_table[SMB_PROBE_RESULTS] = {
#define PROBE(id, code, text) [SMB_PROBE_##id] = { code, text },
#include "probe.def"
#undef PROBE
};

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
	smb2_header_write(&w, SMB2_NEGOTIATE, 0, 0);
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
	struct smb2_header header;

	*p = (struct smb_probe){ .result = SMB_PROBE_NOT_SMB2 };
	if (smb2_header_read(&c, SMB2_NEGOTIATE, &header) != 0)
		return;
	p->status = header.status;
	if (p->status != 0)
		p->result = SMB_PROBE_REFUSES;
	else if (read_negotiate(&c, answer.len, &p->dialect) == 0)
		p->result = SMB_PROBE_ANSWERS;
}

/* from: NULL, or where the connection is to come from */
static void ask(const struct sockaddr *to, const struct sockaddr *from, socklen_t address_len,
		enum smb_probe_depth depth, unsigned int timeout_ms, struct smb_probe *p)
{
	static uint8_t answer[SMB_PROBE_ANSWER_SIZE];
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	uint8_t request[SMB_PROBE_REQUEST_SIZE];
	size_t size = smb_probe_request(request, sizeof(request)), len = 0;
	int fd = smb2_open(to, from, address_len, deadline_ms, p);

	if (fd < 0)
		return;
	if (depth == SMB_PROBE_SHALLOW)
		request[DIALECT_COUNT_AT] = 0;
	p->result = smb2_exchange(fd, slice_of(request, size), answer, &len, deadline_ms);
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
