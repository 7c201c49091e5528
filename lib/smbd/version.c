/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.c: see version.h */
#include "config.h"
#include "version.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cotdb.h"
#include "lib/payload.h"
#include "lib/protocol.h"
#include "process.h"
#include "claim.h"
#include "lib/status/field.h"
#include "lib/status/ask.h"

#define ASK_MS	    4000U
#define SETTLE_MS   1000U
#define LOG_TAIL    16384U
#define LOG_START   "smbd version " /* "... started" */
#define LOG_REFUSAL "refusing to start version"

static const struct cotdb_key claim_key = { SMBD_CLAIM_KEY, sizeof(SMBD_CLAIM_KEY) };

struct asking {
	struct cotdb *h;
	struct cotdb_db *db;
	uint64_t deadline_ms;
};

struct fetched_claim {
	void *record; /* for free() */
	size_t len_bytes;
	struct smbd_claim claim;
};

/* Limits the next request to the remaining time */
static void limit(struct asking *a)
{
	uint64_t now = monotonic_ms();

	cotdb_set_timeout(a->h, now < a->deadline_ms ? (int)(a->deadline_ms - now) : 0);
}

/* Fetches the current claim through the daemon, which has a timeout. Reading this node's file could block on a
 * locked record. */
static int claim_read(struct asking *a, struct fetched_claim *l)
{
	struct cotdb_reply reply;
	int rc;

	limit(a);
	rc = cotdb_call(a->db, claim_key, COTDB_CALL_FETCH, COTDB_CALL_WANT_READONLY, &reply);
	if (rc != 0 || reply.status != 0)
		return rc != 0 ? rc : -EREMOTEIO;
	l->len_bytes = reply.len_bytes;
	l->record = malloc(reply.len_bytes + 1);
	if (l->record == NULL)
		return -ENOMEM;
	if (reply.len_bytes > 0)
		memcpy(l->record, reply.data, reply.len_bytes);
	return smbd_claim_parse(slice_of(l->record, reply.len_bytes), &l->claim);
}

/* 1, 0 or -errno; as Samba asks: ctdbd_process_exists(), source3/lib/ctdbd_conn.c */
static int holder_lives(struct asking *a, const struct smbd_holder *holder)
{
	struct ctdb_pid_srvid p = { .pid = holder->pid, .srvid = holder->unique_id };
	uint8_t data[12];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control c = { .opcode = CTDB_CONTROL_CHECK_PID_SRVID,
				   .pnn = holder->pnn,
				   .data = data,
				   .len_bytes = sizeof(data) };
	struct cotdb_reply reply;
	int rc;

	if (holder->pnn >= CTDB_MAX_NODES)
		return -EBADMSG;
	ctdb_pid_srvid_encode(&w, &p);
	limit(a);
	rc = cotdb_control(a->h, &c, &reply);
	return rc != 0 ? rc : reply.status == 0;
}

static bool has_holder(const struct smbd_claim *c, uint64_t unique_id)
{
	struct cursor in = cursor_of(c->holders.p, c->holders.len);
	struct smbd_holder h;

	while (smbd_claim_next(&in, &h)) {
		if (h.unique_id == unique_id)
			return true;
	}
	return false;
}

/* Counts the live smbds of another version that share the lock on other nodes, and are also in `before` unless that
 * is NULL. Sets *pnn to the node of one of them. Returns the count, or -errno */
static int others_count(struct asking *a, const char *own, const struct smbd_claim *before,
			struct fetched_claim *l, uint32_t *pnn)
{
	int count = 0, rc = claim_read(a, l);
	struct smbd_holder h;
	struct cursor in;

	if (rc != 0 || l->claim.version[0] == '\0' || strcmp(l->claim.version, own) == 0)
		return rc;
	in = cursor_of(l->claim.holders.p, l->claim.holders.len);
	while (smbd_claim_next(&in, &h)) {
		if (h.pnn == cotdb_pnn(a->h) ||
		    (before != NULL && !has_holder(before, h.unique_id)))
			continue;
		rc = holder_lives(a, &h);
		if (rc < 0)
			return rc;
		if (rc > 0 && count++ == 0)
			*pnn = h.pnn;
	}
	return count;
}

static void versions_describe(struct asking *a, const char *own, const char *other, int count,
			      uint32_t pnn, char *text, size_t size)
{
	struct json_object *status;
	char name[256], more[32] = "";

	(void)snprintf(name, sizeof(name), "pnn %u", pnn);
	limit(a);
	(void)status_ask(a->h, cotdb_pnn(a->h), &status);
	for (size_t i = 0; i < field_count(status, "nodes"); i++) {
		struct json_object *node = field_at(status, "nodes", i);

		if (field_number(node, "pnn", CTDB_MAX_NODES) == pnn)
			(void)snprintf(name, sizeof(name), "%s", field_text(node, "name", name));
	}
	json_object_put(status);
	if (count > 1)
		(void)snprintf(more, sizeof(more), " and %d more", count - 1);
	(void)snprintf(text, size, "%s on %s%s, %s here", smbd_claim_brief(other), name, more,
		       smbd_claim_brief(own));
}

/*
 * Dead holders stay in the record, with the version that they had, until somebody needs the lock. And when
 * all start after an upgrade, the first ones share it for a moment before one of them writes the new version. So
 * only those count that live, and still share it a second later.
 */
static int differs(struct asking *a, const char *own, char *text, size_t size)
{
	struct fetched_claim first = { 0 }, second = { 0 };
	uint32_t pnn = 0;
	int count = others_count(a, own, NULL, &first, &pnn);

	if (count > 0) {
		(void)process_wait(-1, monotonic_ms() + SETTLE_MS);
		count = others_count(a, own, &first.claim, &second, &pnn);
	}
	if (count > 0)
		versions_describe(a, own, second.claim.version, count, pnn, text, size);
	free(first.record);
	free(second.record);
	return count > 0 ? 1 : count;
}

/* a->h is the caller's to close, also after an error */
static int asking_begin(struct asking *a, const char *socket, const char *own)
{
	int rc;

	*a = (struct asking){ .deadline_ms = monotonic_ms() + ASK_MS };
	if (own == NULL || own[0] == '\0')
		return -EINVAL;
	rc = cotdb_connect(&a->h, socket, (int)ASK_MS);
	return rc != 0 ? rc : cotdb_attach(a->h, "g_lock.tdb", COTDB_DB_VOLATILE, &a->db);
}

int smbd_version_differs(const char *socket, const char *own, char *text, size_t size)
{
	struct asking a;
	int rc = asking_begin(&a, socket, own);

	if (rc == 0)
		rc = differs(&a, own, text, size);
	cotdb_close(a.h);
	return rc;
}

/* 0 if all holders have ended, -EBUSY if one lives, or another -errno. One on a silent node lives until that is
 * fenced. */
static int holders_check(struct asking *a, struct slice holders)
{
	struct cursor in = cursor_of(holders.p, holders.len);
	struct smbd_holder h;
	int rc = 0;

	while (rc == 0 && smbd_claim_next(&in, &h))
		rc = h.pid != 0 ? holder_lives(a, &h) : 0;
	return rc > 0 ? -EBUSY : rc;
}

/* -EAGAIN: the record has changed since it was read, so it may have a new holder */
static int claim_replace(struct asking *a, const struct fetched_claim *l, const char *own)
{
	uint8_t data[SMBD_VERSION_TEXT];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_record r;
	int rc;

	if (strlen(own) > sizeof(data) / 2)
		return -ENAMETOOLONG;
	smbd_claim_write(&w, own);
	limit(a);
	rc = cotdb_fetch_lock(a->db, claim_key, &r);
	if (rc != 0)
		return rc;
	if (r.len_bytes == l->len_bytes && memcmp(r.data, l->record, r.len_bytes) == 0)
		rc = cotdb_store(&r, data, w.len);
	else
		rc = -EAGAIN;
	cotdb_unlock(&r);
	return rc;
}

static int claim_prepare(struct asking *a, const char *own, struct fetched_claim *l)
{
	int rc = claim_read(a, l);

	if (rc != 0 || strcmp(l->claim.version, own) == 0)
		return rc;
	/* Only a record with a version proves its format */
	if (l->claim.version[0] == '\0' && !smbd_claim_is_known(own))
		return -ENOTSUP;
	rc = holders_check(a, l->claim.exclusive);
	if (rc == 0)
		rc = holders_check(a, l->claim.holders);
	return rc != 0 ? rc : claim_replace(a, l, own);
}

int smbd_version_prepare(const char *socket, const char *own)
{
	struct asking a;
	int rc = asking_begin(&a, socket, own);

	for (bool is_due = rc == 0; is_due;) {
		struct fetched_claim l = { 0 };

		rc = claim_prepare(&a, own, &l);
		free(l.record);
		is_due = rc == -EAGAIN && monotonic_ms() < a.deadline_ms;
	}
	cotdb_close(a.h);
	return rc;
}

bool smbd_version_refused(const char *log)
{
	char tail[LOG_TAIL];
	const char *start = tail, *next;
	int fd = open(log, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n;

	if (fd < 0)
		return false;
	if (lseek(fd, -(off_t)(sizeof(tail) - 1), SEEK_END) < 0)
		(void)lseek(fd, 0, SEEK_SET); /* the file is shorter */
	n = read(fd, tail, sizeof(tail) - 1);
	(void)close(fd);
	tail[n > 0 ? n : 0] = '\0';
	/* an earlier smbd may have been refused, too */
	while ((next = strstr(start, LOG_START)) != NULL)
		start = next + 1;
	return strstr(start, LOG_REFUSAL) != NULL;
}
