/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store.h: the databases of this node as real TDB files, opened once each and for good (libtdb's
 * ACTIVE lock must be held for as long as clients may open them), and the pool of worker processes
 * that wait for locks which clients hold. Files, names, flags: CTDB's (doc/design/file-formats.md).
 */
#ifndef COTDB_STORE_H
#define COTDB_STORE_H

#include <sys/types.h>
#include <tdb.h>
#include "daemon/engine/engine.h"

#define STORE_BODY_ROOM                                                                            \
	256U /* that a new record gets, filled with zeros: enough for that of an open file */

/* Makes the folders, checks free space, starts the workers. 0 or -errno, with the reason logged */
[[nodiscard]] int store_open(struct engine *e);
void store_close(struct engine *e);

/* The number of hash chains of volatile databases that are opened from now on; for others see daemon/files/shape.c */
void store_tune(struct engine *e, uint32_t hash_size);

/* Reports the persistent databases that are on this node's disk to the core: before it joins. 0, or
 * -errno for one that cannot be opened now: without it this node would pass for one that has
 * nothing of it. */
[[nodiscard]] int store_find_persistent(struct engine *e);

/* Whether there is room for the file of a database, if it is not open here already */
bool store_has_room(struct engine *e, uint32_t db_id, uint32_t db_flags);

/* The path of a volatile database that no longer leads to its file, lent until it is closed; NULL: there is none */
const char *store_find_removed(struct engine *e);

/* For the clients' controls. path lent until the database is closed; -ENOENT */
[[nodiscard]] int store_db_path(struct engine *e, uint32_t db_id, const char **path);
/* A client has attached it, and may have its file open from now on */
void store_db_attached(struct engine *e, uint32_t db_id);
/* The length of its file; 0: it is not open */
uint64_t store_db_bytes(const struct engine *e, uint32_t db_id);
/* The flags a client has to open the file with (DB_OPEN_FLAGS); -ENOENT */
[[nodiscard]] int store_db_open_flags(struct engine *e, uint32_t db_id, int *tdb_flags);
/* The id of another process that has the file open as clients have; 0: none */
[[nodiscard]] int store_db_user(struct engine *e, uint32_t db_id);
[[nodiscard]] int store_db_enable_seqnum(struct engine *e, uint32_t db_id);
/* Why the file of a persistent database is not used, and what helps: a sentence, lent until the
 * next call into the store; NULL: it is good */
const char *store_db_damage(const struct engine *e, uint32_t db_id);

/* store_seqnum.c. changed: calls tell() for each volatile database whose sequence number has changed
 * since tell() of it has returned true. raise: another node's has changed; -ENOENT may be ignored, since
 * no client has cached anything of a database that is not open */
void store_seqnum_changed(struct engine *e, bool (*tell)(void *arg, uint32_t db_id), void *arg);
int store_seqnum_raise(struct engine *e, uint32_t db_id);

/* The core's ops for the store (core_ops.h has what they mean) */
[[nodiscard]] int store_db_open(struct engine *e, uint32_t db_id, const char *name,
				uint32_t db_flags);
void store_db_close(struct engine *e, uint32_t db_id);
[[nodiscard]] int store_lock(struct engine *e, uint32_t db_id, struct slice key);
[[nodiscard]] int store_trylock(struct engine *e, uint32_t db_id, struct slice key);
void store_unlock(struct engine *e, uint32_t db_id, struct slice key);
[[nodiscard]] int store_get(struct engine *e, uint32_t db_id, struct slice key,
			    struct record_header *h, struct slice *body);
[[nodiscard]] int store_put(struct engine *e, uint32_t db_id, struct slice key,
			    const struct record_header *h, struct slice body);
[[nodiscard]] int store_del(struct engine *e, uint32_t db_id, struct slice key);
/* After each event: perhaps the peers have taken it now */
void store_sweep_go_on(struct engine *e);
void store_sweep_start(struct engine *e, uint32_t db_id, uint64_t cookie);
void store_traverse_read(struct engine *e, const struct core_traverse_read *r);
void store_traverse_cancel(struct engine *e, uint64_t cookie);
void store_db_content(struct engine *e, uint32_t db_id, struct core_content *content);
bool store_commit_fits(struct engine *e, uint32_t db_id, size_t records_bytes);
bool store_commit_passes(struct engine *e, uint32_t db_id, struct slice records);
void store_commit_check(struct engine *e, uint32_t db_id, uint64_t ticket, struct slice records,
			bool is_lost);
void store_commit_apply(struct engine *e, uint32_t db_id, uint64_t ticket,
			const struct core_change *change);
void store_transfer_send(struct engine *e, uint32_t db_id, uint32_t to_pnn, uint64_t cookie);
void store_transfer_taken(struct engine *e, uint32_t db_id, uint32_t to_pnn, uint64_t cookie,
			  uint64_t bytes);
bool store_transfer_prepare(struct engine *e, uint32_t db_id, uint64_t cookie, struct slice part);
void store_transfer_receive(struct engine *e, uint32_t db_id, uint64_t cookie, struct slice part,
			    bool is_last);
/* store_history.c. checksum: of the keys and values, as of the open or the last finished write. It reads no file.
 * 0: it is not known, as for a damaged replica. */
struct core_checksum store_db_checksum(struct engine *e, uint32_t db_id);
void store_db_history(struct engine *e, uint32_t db_id, struct core_history *h);
void store_history_note(struct engine *e, uint32_t db_id, uint32_t generation, uint32_t tag,
			const struct core_history *h);
void store_transfer_keeps(struct engine *e, uint32_t db_id);
/* store_freeze.c */
void store_freeze(struct engine *e);
/* One volatile database, to be wiped: core_db_frozen() follows */
void store_db_freeze(struct engine *e, uint32_t db_id);
[[nodiscard]] int store_db_wipe(struct engine *e, uint32_t db_id);
void store_db_thaw(struct engine *e, uint32_t db_id);
void store_unfreeze(struct engine *e);

/* Ends those of its workers that were stopped (SIGSTOP) for as long; they are started again */
void store_watch(struct engine *e, uint64_t limit_ms);

/* store_stall.c. Each second: ends processes whose locks keep this node from answering a view change */
void store_stall_watch(struct engine *e, bool is_view_changing);

/* The workers of all pools; is_restarted: in place of one that has ended by itself */
void store_each_process(struct engine *e, void (*f)(void *arg, pid_t pid, bool is_restarted),
			void *arg);

/* Hash chains of all volatile databases, and those of them that no sweep has still to read */
struct store_progress {
	uint64_t chains, chains_done;
};
void store_sweep_progress(const struct engine *e, struct store_progress *p);
/* Databases that are being read for other nodes, which have to have all of them */
size_t store_transfers(const struct engine *e);

/* store_holder.c: which process keeps others waiting for a lock in a database's file */
struct store_holder {
	pid_t pid;	/* 0: none, or it is not known */
	bool is_daemon; /* this engine or one of its workers */
	char state;	/* as /proc has it: T is stopped, D hangs in the kernel */
	char program[64];
};
void store_process(pid_t pid, struct store_holder *h);
void store_key_holder(struct engine *e, uint32_t db_id, struct slice key, struct store_holder *h);
/* A process that waits inside libtdb. Found again with the same place and number, it has not gone
 * on. */
struct store_blocked {
	uint32_t db_id;
	uint64_t at, switches;
	struct store_holder holder;
};
bool store_is_blocked(struct engine *e, pid_t pid, struct store_blocked *b);
/* The keys whose lock the engine has waited for that long, or longer */
void store_each_wait(struct engine *e, uint64_t least_ms,
		     void (*f)(void *arg, uint32_t db_id, struct slice key, uint64_t since_ms),
		     void *arg);
/* The workers that have something to do, in which they may wait for a client's lock */
enum store_work {
	STORE_WORK_FREEZE,
	STORE_WORK_WIPE,
	STORE_WORK_SWEEP,
	STORE_WORK_READ,
	STORE_WORK_COMMIT,
	STORE_WORK_COUNT
};
void store_each_worker(struct engine *e, void (*f)(void *arg, enum store_work work, pid_t pid),
		       void *arg);

/* Counters for `ctdb statistics` and `cotdb status` */
struct store_stats {
#define STORE_NUMBER(member, ...)    uint64_t member;
#define STORE_HISTOGRAM(member, ...) struct histogram member;
#include "lib/number.def"
};
void store_stats(const struct engine *e, struct store_stats *s);
/* The waits for chain locks of one database (0: of all) since store_locks_reset(), for `ctdb dbstatistics` */
struct store_locks {
	uint64_t begun, now, queued, failed, min_us, max_us;
	struct histogram duration;
};
void store_locks(const struct engine *e, uint32_t db_id, struct store_locks *l);
void store_locks_reset(struct engine *e);

#endif
