/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_seqnum.c: TDB's own sequence number of volatile databases. Clients poll it in the file to
 * see that something has changed, on whatever node (Samba does so for its cache of byte range locks),
 * so a change here has to raise the others' numbers. Of a persistent or replicated database every
 * node writes each commit itself, which raises its number there.
 *
 * libtdb raises it with each write through a handle that has TDB_SEQNUM: the engine's, and those of
 * clients that opened the file with the flags that DB_OPEN_FLAGS returns. Reading it is one word of
 * the mapped header. A change that another node has reported counts as reported here: the
 * difference to what this node has to report stays what it was.
 */
#include "store_private.h"

#include <errno.h>
#include "daemon/common/tdb_header.h"

void store_seqnum_enable(struct store_db *db)
{
	if (db->tdb != NULL && (db->tdb_flags & TDB_SEQNUM) == 0)
		tdb_enable_seqnum(db->tdb);
	if (db->tdb != NULL && (db->tdb_flags & TDB_SEQNUM) == 0)
		db->seqnum = (uint32_t)tdb_get_seqnum(db->tdb);
	db->tdb_flags |= TDB_SEQNUM;
}

static bool seqnum_is_told(const struct store_db *db)
{
	return db->tdb != NULL && (db->tdb_flags & TDB_SEQNUM) != 0 &&
	       !db_flags_replicated(db->flags);
}

void store_seqnum_changed(struct engine *e, bool (*tell)(void *arg, uint32_t db_id), void *arg)
{
	struct store *s = e->store;

	for (size_t i = 0; i < s->db_n; i++) {
		struct store_db *db = s->db[i];
		uint32_t now = seqnum_is_told(db) ? (uint32_t)tdb_get_seqnum(db->tdb) : db->seqnum;

		if (now != db->seqnum && tell(arg, db->id))
			db->seqnum = now;
	}
}

/* As libtdb's writes do. Its tdb_increment_seqnum_nonblock() reads and then writes, so it can undo clients' increments,
 * and bring back a number with which an smbd has cached "no lock". */
static bool seqnum_add_atomically(struct store_db *db)
{
	struct store_freelist *f = &db->freelist;
	size_t at;

	if (f->file == NULL && !store_freelist_map(f, tdb_fd(db->tdb)))
		return false;
	at = (size_t)tdb_word(f->file, TDB_MUTEX_OFFSET) + TDB_SEQNUM_OFFSET;
	if (at % sizeof(uint32_t) != 0 || at + sizeof(uint32_t) > f->file_bytes)
		return false;
	__atomic_add_fetch((uint32_t *)(void *)(f->file + at), 1, __ATOMIC_SEQ_CST);
	return true;
}

int store_seqnum_raise(struct engine *e, uint32_t db_id)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL)
		return -ENOENT;
	if (!seqnum_is_told(db))
		return 0; /* no client looks at it */
	if (!seqnum_add_atomically(db))
		tdb_increment_seqnum_nonblock(db->tdb);
	db->seqnum++;
	return 0;
}
