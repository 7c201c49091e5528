/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * probe.c: sends EXCHANGE_ID (RFC 8881, 18.35), with which every client of NFS 4.1 begins (nfs.h). It uses no export. No
 * session follows, so the server makes no record of this client.
 */
#include "config.h"
#include "nfs.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include <arpa/inet.h>
#include <sys/socket.h>
#include "lib/fd.h"
#include "lib/monotonic.h"

enum { NFS_PROGRAM = 100003, COMPOUND = 1, AUTH_SYS = 1, EXCHANGE_ID = 42, XID = 1, MINOR_AT = 16 };
#define LAST_FRAGMENT 0x80000000U

/* clang-format off */
static const uint32_t call[] = {
	XID, 0, 2, NFS_PROGRAM, 4, COMPOUND,	/* a call of RPC 2 */
	AUTH_SYS, 20, 0, 0, 0, 0, 0, 0, 0,	/* as root, without a verifier */
	0, 1, 1,				/* no tag, the minor version, one operation */
	EXCHANGE_ID, 0, 0,
	8, 0x636f7464, 0x622d6d6f,		/* the client's name: "cotdb-mo" */
	0, 0, 0,				/* no flags, state protection or implementation id */
};
static const uint32_t success[] = {
	XID, 1, 0, 0, 0, 0,			/* an accepted reply, without a verifier */
	0, 0, 1, EXCHANGE_ID, 0,		/* NFS4_OK, no tag, one result */
};
/* clang-format on */

/* The record mark, those words, client id, sequence, flags, state protection and minor id; then comes the major id */
enum {
	CALL_WORDS = sizeof(call) / sizeof(call[0]),
	SUCCESS_WORDS = sizeof(success) / sizeof(success[0]),
	OWNER_AT = 1 + SUCCESS_WORDS + 7,
};

/* The descriptor, or -errno */
static int server_connect(const char *address, uint64_t deadline_ms)
{
	const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM };
	struct addrinfo *a;
	int fd, rc = 0;

	if (getaddrinfo(address, "2049", &hints, &a) != 0)
		return -EINVAL;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, a->ai_addr, a->ai_addrlen) != 0)
		rc = errno == EINPROGRESS ? fd_wait(fd, POLLOUT, deadline_ms) : -errno;
	freeaddrinfo(a);
	if (rc != 0 && fd >= 0)
		(void)close(fd);
	return rc != 0 ? rc : fd;
}

/* Returns the length of the reply, as far as it fits, or -errno */
static ssize_t reply_await(int fd, uint32_t minor, uint32_t *reply, size_t size,
			   uint64_t deadline_ms)
{
	uint32_t request[1 + CALL_WORDS] = { htonl(LAST_FRAGMENT | sizeof(call)) };
	size_t len = 0;

	for (size_t i = 0; i < CALL_WORDS; i++)
		request[1 + i] = htonl(call[i]);
	request[1 + MINOR_AT] = htonl(minor);
	if (send(fd, request, sizeof(request), MSG_NOSIGNAL) < 0)
		return -errno;
	while (len < 4 || (len < size && len - 4 < (ntohl(reply[0]) & ~LAST_FRAGMENT))) {
		const int rc = fd_wait(fd, POLLIN, deadline_ms);
		const ssize_t n = rc == 0 ? read(fd, (char *)reply + len, size - len) : 0;

		if (n <= 0)
			return rc != 0 ? rc : n < 0 ? -errno : -ECONNRESET;
		len += (size_t)n;
	}
	return (ssize_t)len;
}

static enum probe_result error_result(int error, const char **why)
{
	*why = strerror(error);
	return error == ETIMEDOUT ? PROBE_SILENT : PROBE_UNREACHED;
}

static enum probe_result minor_probe(const char *address, uint32_t minor, uint64_t deadline_ms,
				     const char **why)
{
	const int fd = server_connect(address, deadline_ms);
	const size_t name_len = strlen(address);
	uint32_t reply[128] = { 0 };
	ssize_t len;

	if (fd < 0)
		return error_result(-fd, why);
	len = reply_await(fd, minor, reply, sizeof(reply), deadline_ms);
	(void)close(fd);
	if (len < 0)
		return error_result((int)-len, why);
	*why = "Ganesha refuses clients of NFS 4.1 and 4.2";
	for (size_t i = 0; i < SUCCESS_WORDS; i++)
		if (ntohl(reply[1 + i]) != success[i])
			return PROBE_WRONG;
	*why = "another NFS server has port 2049";
	/* cotdb-nfs-conf makes the address the server's Server_Owner */
	if ((size_t)len < sizeof(reply[0]) * (OWNER_AT + 1) + name_len ||
	    ntohl(reply[OWNER_AT]) != name_len ||
	    memcmp(&reply[OWNER_AT + 1], address, name_len) != 0)
		return PROBE_WRONG;
	return PROBE_OK;
}

/* The admin's file may allow only NFS 4.2 */
enum probe_result probe_server(const char *address, unsigned int timeout_ms, const char **why)
{
	const uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	const enum probe_result result = minor_probe(address, 1, deadline_ms, why);
	const char *why_not;

	if (result != PROBE_WRONG)
		return result;
	return minor_probe(address, 2, deadline_ms, &why_not) == PROBE_OK ? PROBE_OK : result;
}
