/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * probe.c: an SMB2 NEGOTIATE as any client begins with it ([MS-SMB2] 2.2.3 and 2.2.4), offering
 * the dialects 2.0.2 to 3.1.1, and a look at the answer. It offers every cipher and signing algorithm, because smbd
 * refuses a client that has none of those in smb.conf (smb311_capabilities_check() of Samba).
 *
 * To answer it, smbd has to accept the connection, start the process that serves it, and that one
 * has to reach its databases: a smbd that hangs in any of these takes the connection (the kernel
 * does), and then is silent.
 */
#include "probe.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>
#include "lib/cursor.h"
#include "lib/monotonic.h"
#include "smb1.h"
#include "smb2.h"

#define NEGOTIATE_SIZE	      36U
#define NEGOTIATE_ANSWER_SIZE 65U
#define SIGNING_ENABLED	      0x1U
#define CAPABILITIES	      0x3FU /* from DFS to directory leases */
#define CAPABILITY_ENCRYPTION 0x40U
#define CONTEXT_PREAUTH	      1U
#define CONTEXT_ENCRYPTION    2U
#define CONTEXT_SIGNING	      8U
#define HASH_SHA512	      1U
#define SALT_SIZE	      32U
#define GUID_SIZE	      16U
#define CONTEXTS_OFFSET	      112U /* from the header; a multiple of 8 behind the dialects */

#define DIALECT_COUNT_AT (4 + SMB2_HEADER_SIZE + 2) /* in the request */

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static const uint16_t dialects[] = { 0x0202, 0x0210, 0x0300, 0x0302, 0x0311 };
static const uint16_t ciphers[] = { 2, 1, 4, 3 }; /* AES-128 and AES-256, each as GCM and CCM */
static const uint16_t signings[] = { 2, 1, 0 };	  /* AES-GMAC, AES-CMAC, HMAC-SHA256 */

const struct smb_probe_row smb_probe_table[SMB_PROBE_RESULTS] = {
#define PROBE(id, code, text) [SMB_PROBE_##id] = { code, text },
#include "probe.def"
#undef PROBE
};

/* Each context begins at a multiple of 8 from the header, and so from `body` */
static void context_begin(struct writer *w, size_t body, uint16_t type, size_t data_bytes)
{
	writer_zero(w, (8 - (w->len - body) % 8) % 8);
	writer_le16(w, type);
	writer_le16(w, (uint16_t)data_bytes);
	writer_le32(w, 0);
}

static void algorithms_write(struct writer *w, size_t body, uint16_t type, const uint16_t *ids,
			     uint16_t count)
{
	context_begin(w, body, type, 2 + 2 * (size_t)count);
	writer_le16(w, count);
	for (size_t i = 0; i < count; i++)
		writer_le16(w, ids[i]);
}

static void write_negotiate(struct writer *w, bool offers_encryption)
{
	uint8_t random[GUID_SIZE + SALT_SIZE] = { 0 };
	size_t begin = w->len;

	(void)!getrandom(random, sizeof(random), GRND_NONBLOCK); /* zeroes do as well */
	writer_le16(w, NEGOTIATE_SIZE);
	writer_le16(w, COUNT(dialects));
	writer_le16(w, SIGNING_ENABLED);
	writer_le16(w, 0);
	writer_le32(w, CAPABILITIES | (offers_encryption ? CAPABILITY_ENCRYPTION : 0));
	writer_bytes(w, random, GUID_SIZE);
	writer_le32(w, CONTEXTS_OFFSET);
	writer_le16(w, 3); /* contexts */
	writer_le16(w, 0);
	for (size_t i = 0; i < COUNT(dialects); i++)
		writer_le16(w, dialects[i]);

	context_begin(w, begin, CONTEXT_PREAUTH, 6 + SALT_SIZE);
	writer_le16(w, 1); /* hashes */
	writer_le16(w, SALT_SIZE);
	writer_le16(w, HASH_SHA512);
	writer_bytes(w, random + GUID_SIZE, SALT_SIZE);
	algorithms_write(w, begin, CONTEXT_ENCRYPTION, ciphers, COUNT(ciphers));
	algorithms_write(w, begin, CONTEXT_SIGNING, signings, COUNT(signings));
}

size_t smb_probe_request(uint8_t *p, size_t size, bool offers_encryption)
{
	struct writer w = writer_of(p, size);

	/* the length in front is big endian, and fits the last byte */
	writer_zero(&w, 3);
	writer_u8(&w, SMB_PROBE_REQUEST_SIZE - 4);
	smb2_header_write(&w, SMB2_NEGOTIATE, 0, 0);
	write_negotiate(&w, offers_encryption);
	return w.failed ? 0 : w.len;
}

static bool dialect_was_offered(uint16_t dialect)
{
	for (size_t i = 0; i < COUNT(dialects); i++) {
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

void smb_probe_ask_from(const struct sockaddr *to, const struct sockaddr *from,
			socklen_t address_len, enum smb_probe_depth depth, unsigned int timeout_ms,
			struct smb_probe *p)
{
	static uint8_t answer[SMB_PROBE_ANSWER_SIZE];
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	uint8_t request[SMB_PROBE_REQUEST_SIZE];
	size_t size = smb_probe_request(request, sizeof(request), true), len = 0;
	int fd = smb2_open(to, from, address_len, deadline_ms, p);

	if (fd < 0)
		return;
	if (depth == SMB_PROBE_SHALLOW)
		request[DIALECT_COUNT_AT] = 0;
	p->result = smb2_exchange(fd, slice_of(request, size), answer, &len, deadline_ms);
	if (p->result == SMB_PROBE_ANSWERS)
		smb_probe_answer(slice_of(answer, len), p);
	(void)close(fd);
	smb1_fall_back(to, from, address_len, depth, deadline_ms, p);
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
	smb_probe_ask_from(to->ai_addr, NULL, to->ai_addrlen, SMB_PROBE_FULL, timeout_ms, p);
	freeaddrinfo(to);
	return 0;
}

void smb_probe_say(const struct smb_probe *p, char *text, size_t size)
{
	const char *row = smb_probe_table[p->result].text;

	if (p->result == SMB_PROBE_ANSWERS && p->dialect == SMB_DIALECT_1)
		(void)snprintf(text, size, "%s, SMB 1", row);
	else if (p->result == SMB_PROBE_ANSWERS)
		(void)snprintf(text, size, "%s, SMB %x.%x.%x", row, p->dialect >> 8,
			       p->dialect >> 4 & 0xfU, p->dialect & 0xfU);
	else if (p->result == SMB_PROBE_REFUSES)
		(void)snprintf(text, size, "%s, with the status 0x%08x", row, p->status);
	else if (p->result == SMB_PROBE_UNREACHABLE)
		(void)snprintf(text, size, "%s: %s", row, strerror(p->error));
	else
		(void)snprintf(text, size, "%s", row);
}
