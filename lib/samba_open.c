/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * samba_open.c: see samba_open.h. Each format is recognized from the record itself, because the Samba that wrote it may
 * no longer be installed.
 */
#include "samba_open.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "payload.h"

#define SERVER_ID_BYTES 24U

/* ---- locking.tdb ---- */

#define OP_TYPE_AT	32U
#define OP_EXCLUSIVE	0x003U /* with or without batch */
#define OP_LEASE	0x100U
#define FLAG_PERSISTENT 0x010U
#define ACCESS_DELETE	0x10000U

/* share_mode_entry in source3/librpc/idl/open_files.idl; its size is that of share_mode_entry_buf in
 * source3/locking/share_mode_lock.c. The time is followed by share_file_id, uid and flags. */
static const struct {
	size_t bytes, access_at, time_at;
} formats[] = {
	{ 132, 72, 88 }, /* 4.17 to 4.22 */
	{ 124, 72, 80 }, /* 4.23 and 4.24 */
	{ 128, 88, 96 }, /* 4.25 */
};

/* A disconnected handle has all bits set (server_id_set_disconnected(), lib/util/server_id.c). */
static bool process_set(struct samba_process *p, uint64_t pid, uint32_t pnn, uint64_t unique_id)
{
	*p = (struct samba_process){ 0 };
	if (pid == 0 || pid > INT32_MAX || pnn >= CTDB_MAX_NODES)
		return pid == UINT64_MAX && pnn == UINT32_MAX;
	*p = (struct samba_process){ .pid = (int32_t)pid, .pnn = pnn, .unique_id = unique_id };
	return true;
}

static bool process_read(struct cursor *in, struct samba_process *p)
{
	uint64_t pid, unique_id;
	uint32_t pnn;

	return !cursor_le64(in, &pid) && !cursor_skip(in, 4) && !cursor_le32(in, &pnn) &&
	       !cursor_le64(in, &unique_id) && process_set(p, pid, pnn, unique_id);
}

bool samba_open_next(struct samba_entries *opens, struct samba_open *open)
{
	const size_t access_at = formats[opens->format].access_at;
	struct cursor in = opens->rest;
	uint16_t op_type, flags;
	uint32_t access, microseconds;
	uint64_t seconds;

	if (!process_read(&in, &open->process) || cursor_skip(&in, OP_TYPE_AT - SERVER_ID_BYTES) ||
	    cursor_le16(&in, &op_type) ||
	    cursor_skip(&in, access_at - OP_TYPE_AT - sizeof(op_type)) ||
	    cursor_le32(&in, &access) ||
	    cursor_skip(&in, formats[opens->format].time_at - access_at - sizeof(access)) ||
	    cursor_le64(&in, &seconds) || cursor_le32(&in, &microseconds) || cursor_skip(&in, 8) ||
	    cursor_le32(&in, &open->uid) || cursor_le16(&in, &flags))
		return false;
	open->opened_us = seconds * 1000000 + microseconds;
	open->is_persistent = (flags & FLAG_PERSISTENT) != 0;
	open->may_delete = (access & ACCESS_DELETE) != 0;
	open->may_cache = (op_type & (OP_EXCLUSIVE | OP_LEASE)) != 0;
	return seconds <= UINT32_MAX && microseconds < 1000000 &&
	       !cursor_skip(&opens->rest, formats[opens->format].bytes);
}

/* From 31 entries on, the length may fit two formats. The wrong one then yields impossible processes and times. */
int samba_opens_parse(struct slice data, struct samba_entries *opens)
{
	uint32_t len;

	*opens = (struct samba_entries){ .rest = cursor_of(data.p, data.len) };
	if (data.len > 0 && (cursor_le32(&opens->rest, &len) || cursor_skip(&opens->rest, len)))
		return -EBADMSG;
	for (; opens->format < sizeof(formats) / sizeof(formats[0]); opens->format++) {
		struct samba_entries trial = *opens;
		struct samba_open open;
		size_t n = 0;

		while (samba_open_next(&trial, &open))
			n++;
		if (n * formats[opens->format].bytes == opens->rest.left)
			return 0;
	}
	return -EBADMSG;
}

/* Samba drops a file's data with its last open, before it releases the lock (share_mode_data_store(),
 * source3/locking/share_mode_lock.c). So if only the data is found, the opens are in a place that we do not know. */
int samba_share_modes_parse(uint32_t flags, struct slice record, struct samba_lock *lock,
			    struct samba_entries *opens)
{
	if (samba_lock_parse(flags, record, lock) != 0 || samba_opens_parse(lock->data, opens) != 0)
		return -EBADMSG;
	if (lock->data.len > 0 && opens->rest.left == 0 && lock->exclusive.pid == 0)
		return -EBADMSG;
	return 0;
}

/* ---- brlock.tdb ---- */

/* A record is an array of lock_struct (source3/include/locking.h), as it is in memory. Samba 4.25 adds the last member,
 * and puts a version in front of the array (byte_range_lock_flush(), source3/locking/brlock.c). */
struct stored_range {
	uint64_t context;
	uint32_t tree;
	uint64_t pid;
	uint32_t task, pnn;
	uint64_t unique_id, start, size, handle;
	uint32_t type, flavour;
	uint8_t is_persistent;
};

enum { RANGES_PLAIN, RANGES_VERSIONED };

static size_t range_bytes(const struct samba_entries *ranges)
{
	return ranges->format == RANGES_VERSIONED ? sizeof(struct stored_range)
						  : offsetof(struct stored_range, is_persistent);
}

bool samba_range_next(struct samba_entries *ranges, struct samba_range *range)
{
	struct stored_range stored = { 0 };
	struct slice bytes;

	if (cursor_bytes(&ranges->rest, range_bytes(ranges), &bytes))
		return false;
	memcpy(&stored, bytes.p, bytes.len);
	range->is_persistent = stored.is_persistent == 1;
	return process_set(&range->process, stored.pid, stored.pnn, stored.unique_id);
}

static bool ranges_are_valid(const struct samba_entries *ranges)
{
	struct samba_entries trial = *ranges;
	struct samba_range range;
	size_t n = 0;

	while (samba_range_next(&trial, &range))
		n++;
	return n * range_bytes(ranges) == ranges->rest.left;
}

int samba_ranges_parse(uint32_t flags, struct slice record, struct samba_entries *ranges)
{
	uint32_t version;

	*ranges = (struct samba_entries){ cursor_of(record.p, record.len), RANGES_PLAIN };
	if ((flags & CTDB_RECORD_PERSISTENT_PROGRESS) != 0 &&
	    cursor_skip(&ranges->rest, SERVER_ID_BYTES))
		return -EBADMSG;
	if (ranges_are_valid(ranges))
		return 0;
	ranges->format = RANGES_VERSIONED;
	if (cursor_u32(&ranges->rest, &version) || ntohl(version) != 1)
		return -EBADMSG;
	return ranges_are_valid(ranges) ? 0 : -EBADMSG;
}

/* ---- smbXsrv_session_global.tdb ---- */

/* Reads a string such as "ipv4:192.0.2.1:445" (Samba's tsocket_address_bsd_string()). */
static bool address_read(struct cursor *in, char address[INET6_ADDRSTRLEN], struct ctdb_address *a)
{
	const char *text = samba_string_read(in);
	char version, host[64], *port;
	struct in6_addr binary;
	int family;

	if (text == NULL || sscanf(text, "ipv%c:%63s", &version, host) != 2 ||
	    (port = strrchr(host, ':')) == NULL)
		return false;
	*port = '\0';
	family = version == '4' ? AF_INET : AF_INET6;
	return inet_pton(family, host, &binary) == 1 &&
	       inet_ntop(family, &binary, address, INET6_ADDRSTRLEN) != NULL &&
	       ctdb_address_parse(a, host, (uint16_t)strtoul(port + 1, NULL, 10)) == 0;
}

/* What precedes the channels differs between versions, so they are searched for. Each begins with a server_id, two u64,
 * and both addresses (smbXsrv_channel_global in source3/librpc/idl/smbXsrv.idl). */
bool samba_channel_next(struct cursor *record, struct samba_channel *channel)
{
	while (!cursor_skip(record, 4)) {
		struct ctdb_address server, client;
		struct cursor in = *record;

		if (process_read(&in, &channel->process) && !cursor_skip(&in, 16) &&
		    address_read(&in, channel->server, &server) &&
		    address_read(&in, channel->client, &client)) {
			channel->is_probe = ctdb_address_is_probe(&client, &server);
			return true;
		}
	}
	return false;
}

/* Like a lock, the record begins with its waiters, and may have nothing else. Samba 4.17 stores a session without a
 * channel until it has ended (smbXsrv_session_remove_channel()), so callers have to try again. */
int samba_session_check(struct slice record)
{
	struct cursor in = cursor_of(record.p, record.len);
	struct samba_channel channel;
	uint32_t n_waiters;

	if (!cursor_le32(&in, &n_waiters) && in.left == (uint64_t)n_waiters * SAMBA_WAITER_BYTES)
		return 0;
	in = cursor_of(record.p, record.len);
	return samba_channel_next(&in, &channel) ? 0 : -EBADMSG;
}
