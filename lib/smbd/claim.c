/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * claim.c: the record as Samba 4.17 to 4.25 write it:
 *
 *   u32, watchers		dbwrap_watch_rec_parse(), source3/lib/dbwrap/dbwrap_watch.c
 *   server_id, 2 u64		who has the lock alone, epochs: g_lock_parse(), source3/lib/g_lock.c
 *   u32, server_ids		who share it
 *   text with its NUL		the version
 *
 * A server_id is the pid in u64, u32 task, u32 vnn, u64 unique_id (server_id_get(), lib/util/server_id.c).
 */
#include "claim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define SERVER_ID 24U
#define WATCHER	  (SERVER_ID + 8U)
#define EPOCHS	  16U

static bool is_version(struct slice text)
{
	for (size_t i = 0; i + 1 < text.len; i++) {
		if (text.p[i] <= ' ' || text.p[i] > '~')
			return false;
	}
	return text.p[text.len - 1] == '\0';
}

int smbd_claim_parse(struct slice record, struct smbd_claim *c)
{
	struct cursor in = cursor_of(record.p, record.len);
	struct slice version;
	uint32_t n;

	*c = (struct smbd_claim){ .version = "" };
	if (record.len == 0)
		return 0;
	if (cursor_le32(&in, &n) || cursor_skip(&in, (size_t)n * WATCHER) ||
	    cursor_bytes(&in, SERVER_ID, &c->exclusive) || cursor_skip(&in, EPOCHS) ||
	    cursor_le32(&in, &n) || cursor_bytes(&in, (size_t)n * SERVER_ID, &c->holders) ||
	    cursor_bytes(&in, in.left, &version) || (version.len > 0 && !is_version(version)))
		return -EBADMSG;
	if (version.len > 0)
		c->version = (const char *)version.p;
	return 0;
}

void smbd_claim_write(struct writer *w, const char *version)
{
	writer_le32(w, 0);
	writer_zero(w, SERVER_ID + EPOCHS);
	writer_le32(w, 0);
	writer_bytes(w, version, strlen(version) + 1);
}

bool smbd_claim_is_known(const char *version)
{
	unsigned long minor = strncmp(version, "4.", 2) == 0 ? strtoul(version + 2, NULL, 10) : 0;

	return minor >= 17 && minor <= 25;
}

bool smbd_claim_next(struct cursor *holders, struct smbd_holder *h)
{
	uint64_t pid;

	if (cursor_le64(holders, &pid) || cursor_skip(holders, 4) ||
	    cursor_le32(holders, &h->pnn) || cursor_le64(holders, &h->unique_id))
		return false;
	h->pid = (int32_t)pid;
	return true;
}

const char *smbd_claim_brief(const char *version)
{
	size_t len = strcspn(version, "-");

	for (const char *p = version + len; *p != '\0'; p++) {
		if (*p == '-' && strncmp(p + 1, version, len) == 0)
			return p + 1;
	}
	return version;
}
