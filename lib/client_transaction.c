/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_transaction.c: transactions of libcotdb on persistent and replicated databases.
 *
 * Samba's processes (and the ctdb command, in another format) note who has a transaction open in a
 * record of g_lock.tdb, which they read and write under its chain lock. What they write there depends on their version,
 * but all read an empty record as unlocked. So nothing is written here: this brings the record to this node, and keeps
 * its chain lock, empty as it is, until the end; until then nobody else can read that it is free.
 *
 * The commit is the same as Samba's (source3/lib/dbwrap/dbwrap_ctdb.c): each record with a higher rsn,
 * and the next sequence number among them. When the daemon says that it failed, the number in this
 * node's file shows whether it has happened: as nobody else commits, it is the old one or ours.
 *
 * After a wipe, the commit takes the steps of `ctdb restoredb`, but only on this node, whose daemon makes one commit
 * of them for all nodes (daemon/core/replicas/restore.c).
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include "client.h"
#include "jenkins.h"
#include "payload.h"

#define LOCK_DB	   "g_lock.tdb"
#define SEQUENCE   "__db_sequence_number__" /* with its NUL */
#define AGAIN_MS   20
#define HEAD_SIZE  64U	      /* more than that of a rec_buffer */
#define PUSH_BYTES (4U << 20) /* the daemon disconnects a client for a message above 64 MiB */

struct cotdb_transaction {
	struct cotdb_db *db;
	struct cotdb_record lock;
	char lock_key[32];
	uint64_t seq, seq_rsn; /* of the version that it changes */
	uint8_t *records;      /* as in a rec_buffer, after space for its head */
	size_t len, size;
	uint32_t count;
	bool is_wiped;
};

/* Reuses an attached g_lock.tdb, because a process can open the file only once */
static int lock_db(struct cotdb *h, struct cotdb_db **db)
{
	uint32_t id = jenkins_db_id(LOCK_DB);

	for (*db = h->dbs; *db != NULL; *db = (*db)->next)
		if ((*db)->db_id == id)
			return 0;
	return cotdb_attach(h, LOCK_DB, COTDB_DB_VOLATILE, db);
}

static int lock_take(struct cotdb_transaction *t)
{
	struct cotdb *h = t->db->h;
	int64_t deadline_ms = client_deadline(h->timeout_ms);
	struct cotdb_key key = { t->lock_key, 0 };
	struct cotdb_db *db;
	int rc = lock_db(h, &db);

	if (rc != 0)
		return rc;
	key.len_bytes = (size_t)snprintf(t->lock_key, sizeof(t->lock_key), "transaction_db_0x%08x",
					 t->db->db_id) +
			1;
	for (;;) {
		rc = cotdb_fetch_lock(db, key, &t->lock);
		if (rc != 0 || t->lock.len_bytes == 0)
			return rc;
		cotdb_unlock(&t->lock);
		t->lock.db = NULL;
		if (deadline_ms >= 0 && client_deadline(0) >= deadline_ms)
			return -EBUSY;
		(void)poll(NULL, 0, AGAIN_MS);
	}
}

/* The database's sequence number, 0 when it has none yet */
static int sequence_read(struct cotdb_db *db, uint64_t *seq, uint64_t *rsn)
{
	struct cotdb_record r;
	int rc = client_db_find(db, (struct cotdb_key){ SEQUENCE, sizeof(SEQUENCE) }, &r);

	*seq = *rsn = 0;
	if (rc != 0)
		return rc == -ENOENT ? 0 : rc;
	*rsn = r.rsn;
	if (r.len_bytes == sizeof(*seq))
		memcpy(seq, r.data, sizeof(*seq));
	free(r.buffer);
	return 0;
}

int cotdb_transaction_begin(struct cotdb_db *db, struct cotdb_transaction **t)
{
	struct cotdb_transaction *n;
	int rc;

	*t = NULL;
	if (db->type == COTDB_DB_VOLATILE)
		return -EINVAL;
	n = calloc(1, sizeof(*n));
	if (n == NULL)
		return -ENOMEM;
	n->db = db;
	rc = lock_take(n);
	if (rc == 0)
		rc = sequence_read(db, &n->seq, &n->seq_rsn);
	if (rc != 0) {
		cotdb_transaction_end(n);
		return rc;
	}
	*t = n;
	return 0;
}

static int records_reserve(struct cotdb_transaction *t, size_t len)
{
	size_t size = 2 * (HEAD_SIZE + t->len + len);
	uint8_t *p;

	if (len > CTDB_MAX_PACKET || t->len > CTDB_MAX_PACKET - len)
		return -EMSGSIZE;
	if (t->size >= HEAD_SIZE + t->len + len)
		return 0;
	p = realloc(t->records, size);
	if (p == NULL)
		return -ENOMEM;
	t->records = p;
	t->size = size;
	return 0;
}

static int records_add(struct cotdb_transaction *t, struct cotdb_key key, uint64_t rsn,
		       const void *data, size_t len)
{
	struct ctdb_record_header header = { .rsn = rsn, .dmaster = t->db->h->pnn };
	struct ctdb_rec_data r = { .key = slice_of(key.p, key.len_bytes) };
	uint8_t *value;
	struct writer w;
	int rc;

	if (len > CTDB_MAX_PACKET)
		return -EMSGSIZE;
	value = malloc(CTDB_RECORD_HEADER_SIZE + len);
	if (value == NULL)
		return -ENOMEM;
	w = writer_of(value, CTDB_RECORD_HEADER_SIZE + len);
	ctdb_record_header_encode(&w, &header);
	writer_bytes(&w, data, len);
	r.data = slice_of(value, w.len);
	rc = records_reserve(t, ctdb_rec_data_size(&r));
	if (rc == 0) {
		w = writer_of(t->records + HEAD_SIZE + t->len, t->size - HEAD_SIZE - t->len);
		ctdb_rec_data_encode(&w, &r);
		t->len += w.len;
		t->count++;
	}
	free(value);
	return rc;
}

int cotdb_transaction_store(struct cotdb_transaction *t, struct cotdb_key key, const void *data,
			    size_t len_bytes)
{
	struct cotdb_record r = { .rsn = 0 };
	bool is_same;
	int rc;

	if (key.len_bytes == 0 || key.len_bytes > CTDB_MAX_KEY ||
	    slice_equal(slice_of(key.p, key.len_bytes), slice_of(SEQUENCE, sizeof(SEQUENCE))))
		return -EINVAL;
	rc = client_db_find(t->db, key, &r);
	if (rc != 0 && rc != -ENOENT)
		return rc;
	is_same = t->is_wiped
		      ? len_bytes == 0
		      : slice_equal(slice_of(r.data, r.len_bytes), slice_of(data, len_bytes));
	free(r.buffer);
	return is_same ? 0 : records_add(t, key, r.rsn + 1, data, len_bytes);
}

/* Makes a rec_buffer of noted records. Its head overwrites what is in front of them. */
static struct slice records_wrap(struct cotdb_transaction *t, size_t offset, size_t len,
				 uint32_t count)
{
	uint8_t head[HEAD_SIZE], *first = t->records + HEAD_SIZE + offset;
	struct writer w = writer_of(head, sizeof(head));

	ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ t->db->db_id, count });
	memcpy(first - w.len, head, w.len);
	return slice_of(first - w.len, w.len + len);
}

void cotdb_transaction_wipe(struct cotdb_transaction *t)
{
	t->is_wiped = true;
	t->len = 0;
	t->count = 0;
}

/* Controls to this node, up to the first that fails */
struct steps {
	struct cotdb *h;
	struct cotdb_reply *reply;
	int rc;
};

/* Returns the u32 that the answer begins with, or 0 */
static uint32_t step_take(struct steps *s, uint32_t opcode, const void *data, size_t len)
{
	const struct cotdb_control c = {
		.pnn = CTDB_CURRENT_NODE, .opcode = opcode, .data = data, .len_bytes = len
	};
	struct cursor answer;
	uint32_t n;

	if (s->rc == 0)
		s->rc = cotdb_control(s->h, &c, s->reply);
	if (s->rc == 0 && s->reply->status != 0)
		s->rc = -EREMOTEIO;
	if (s->rc != 0)
		return 0;
	answer = cursor_of(s->reply->data, s->reply->len_bytes);
	return cursor_u32(&answer, &n) == 0 ? n : 0;
}

static int records_push(struct cotdb_transaction *t, uint64_t srvid)
{
	struct cotdb *h = t->db->h;
	struct cursor c = cursor_of(t->records + HEAD_SIZE, t->len);
	int rc = 0;

	while (rc == 0 && c.left > 0) {
		const size_t left = c.left;
		struct ctdb_rec_data r;
		struct slice part;
		uint32_t count = 0;

		for (; c.left > 0 && left - c.left < PUSH_BYTES; count++)
			if (ctdb_rec_data_decode(&c, &r) != 0)
				return -EMSGSIZE;
		part = records_wrap(t, t->len - left, left - c.left, count);
		rc = cotdb_message_send(h, h->pnn, srvid, part.p, part.len);
	}
	return rc;
}

static void whole_send(struct cotdb_transaction *t, struct steps *s)
{
	const uint32_t db_id = t->db->db_id, count = t->count;
	const uint32_t in_generation[2] = { db_id, step_take(s, CTDB_CONTROL_GETVNNMAP, NULL, 0) };
	const struct ctdb_pulldb_ext push = { .db_id = db_id, .srvid = CTDB_SRVID_CLIENT | db_id };
	uint8_t data[sizeof(push)];
	struct writer w = writer_of(data, sizeof(data));

	ctdb_pulldb_ext_encode(&w, &push);
	(void)step_take(s, CTDB_CONTROL_DB_TRANSACTION_START, in_generation, sizeof(in_generation));
	(void)step_take(s, CTDB_CONTROL_WIPE_DATABASE, in_generation, sizeof(in_generation));
	(void)step_take(s, CTDB_CONTROL_DB_PUSH_START, data, w.len);
	if (s->rc == 0)
		s->rc = records_push(t, push.srvid);
	if (step_take(s, CTDB_CONTROL_DB_PUSH_CONFIRM, &db_id, sizeof(db_id)) != count &&
	    s->rc == 0)
		s->rc = -EMSGSIZE;
	(void)step_take(s, CTDB_CONTROL_DB_TRANSACTION_COMMIT, in_generation,
			sizeof(in_generation));
}

static int whole_commit(struct cotdb_transaction *t, struct cotdb_reply *reply)
{
	const struct cotdb_control thaw = { .pnn = CTDB_CURRENT_NODE,
					    .opcode = CTDB_CONTROL_DB_THAW,
					    .data = &t->db->db_id,
					    .len_bytes = sizeof(t->db->db_id) };
	struct steps s = { t->db->h, reply, records_reserve(t, 0) };
	uint64_t before = t->seq;
	int rc;

	/* ctdbd, which lacks this control, would change only this node's file */
	(void)step_take(&s, COTDB_CONTROL_STATUS, NULL, 0);
	if (s.rc == -EREMOTEIO)
		return -EOPNOTSUPP;
	(void)step_take(&s, CTDB_CONTROL_DB_FREEZE, thaw.data, thaw.len_bytes);
	if (s.rc != 0)
		return s.rc;
	s.rc = sequence_read(t->db, &t->seq, &t->seq_rsn);
	if (s.rc == 0 && t->seq != before) /* `ctdb restoredb` takes no lock */
		s.rc = -ESTALE;
	whole_send(t, &s);
	t->is_wiped = false;
	t->len = 0;
	t->count = 0;
	(void)cotdb_control_send(s.h, &thaw); /* an answer would overwrite the reply */
	rc = sequence_read(t->db, &t->seq, &t->seq_rsn);
	if (s.rc == -EREMOTEIO && (rc != 0 || t->seq != before))
		return -ESTALE;
	return s.rc != 0 ? s.rc : rc;
}

int client_transaction_send(struct cotdb_transaction *t, struct cotdb_reply *reply)
{
	struct cotdb *h = t->db->h;
	int64_t deadline_ms = client_deadline(h->timeout_ms);
	struct cotdb_control c = { .pnn = CTDB_CURRENT_NODE,
				   .opcode = CTDB_CONTROL_TRANS3_COMMIT,
				   .srvid = t->db->db_id };
	uint64_t seq = t->seq + 1, now, rsn;
	struct slice records;
	int rc;

	rc = records_add(t, (struct cotdb_key){ SEQUENCE, sizeof(SEQUENCE) }, t->seq_rsn + 1, &seq,
			 sizeof(seq));
	if (rc != 0)
		return rc;
	records = records_wrap(t, 0, t->len, t->count);
	t->count = 0;
	c.data = records.p;
	c.len_bytes = records.len;
	for (;;) {
		rc = cotdb_control(h, &c, reply);
		if (rc != 0)
			return rc;
		if (reply->status == 0)
			break;
		if (reply->status == CTDB_COMMIT_TOO_LARGE)
			return -EREMOTEIO;
		rc = sequence_read(t->db, &now, &rsn);
		if (rc != 0)
			return rc;
		if (now == seq)
			break;
		if (now != t->seq || (deadline_ms >= 0 && client_deadline(0) >= deadline_ms))
			return -EREMOTEIO;
		(void)poll(NULL, 0, AGAIN_MS);
	}
	t->len = 0;
	t->seq = seq;
	t->seq_rsn++;
	return 0;
}

int cotdb_transaction_commit(struct cotdb_transaction *t, struct cotdb_reply *reply)
{
	struct cotdb_reply mine;

	if (reply == NULL)
		reply = &mine;
	*reply = (struct cotdb_reply){ .status = 0 };
	if (t->is_wiped)
		return whole_commit(t, reply);
	return t->count > 0 ? client_transaction_send(t, reply) : 0;
}

void cotdb_transaction_end(struct cotdb_transaction *t)
{
	if (t == NULL)
		return;
	if (t->lock.db != NULL) {
		(void)cotdb_delete(&t->lock); /* it was empty, and is of no use to anybody */
		cotdb_unlock(&t->lock);
	}
	free(t->records);
	free(t);
}
