/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_ops.h: the operations that the core needs from its world, which is the engine or the simulator */
#ifndef COTDB_CORE_OPS_H
#define COTDB_CORE_OPS_H

#include "core_types.h"

struct core_call;

struct core_ops {
	uint64_t (*now_ms)(void *world);
	void (*log)(void *world, enum core_log level, const char *text);
	/* Whether a line of that level is worth making. NULL: all are. */
	bool (*is_logged)(void *world, enum core_log level);

	/* Over CPG: to every member of the group, this node included, in one order */
	void (*multicast)(void *world, const void *msg, size_t len);

	/* Data plane. peer_set: this peer exists now (a link to it is wanted) or has a new address;
	 * with NULL, it exists no longer. peer_wake: core_peer_output() has something. peer_resume: offer
	 * a packet that core_peer_input() answered with CORE_HOLD again. */
	void (*peer_set)(void *world, struct pnn pnn, const struct core_peer *peer);
	void (*peer_wake)(void *world, struct pnn pnn);
	void (*peer_resume)(void *world, struct pnn pnn);
	/* A datagram that core_forward() sent on node from */
	void (*forwarded)(void *world, struct pnn from_pnn, struct slice data);

	/* Clients. data and `again` are lent until return. `again` is the call if a retry may succeed, and otherwise
	 * NULL. */
	void (*call_reply)(void *world, uint64_t client, uint32_t reqid, struct slice data);
	void (*call_error)(void *world, uint64_t client, uint32_t reqid,
			   const struct core_call *again, const char *text);
	void (*message)(void *world, uint64_t client, uint64_t srvid, struct slice data);
	/* Traverses. client_is_full: so much waits to be read by this client that its traverse has
	 * to pause; if so, core_client_drained() or core_client_gone() follows. traverse_failed: one
	 * has ended without all records; its client is not sent the usual end. */
	bool (*client_is_full)(void *world, uint64_t client);
	void (*traverse_failed)(void *world, uint64_t client, uint32_t db_id, const char *why);
	/* An attach that core_attach() answered with -EINPROGRESS has ended on this node: for every
	 * client that waits for this id. status 0 or -errno */
	void (*attached)(void *world, uint32_t db_id, int status);
	/* The record, or its read-only copy, is about to be taken from this node. True: a client is still reading it,
	 * and core_key_unlocked() follows as for a busy chain lock. */
	bool (*hold_record)(void *world, uint32_t db_id, struct slice key);

	/* Store: plain synchronous functions on local TDB files. chain_lock: the chain lock of key; 0,
	 * or -EAGAIN: another process has it, core_key_unlocked() is called when it can be had (with
	 * the lock taken for the core during that call: chain_lock() succeeds then), or another -errno.
	 * chain_trylock: the same, but after -EAGAIN nothing follows: the lock is not waited for.
	 * get: 0 with body lent until the next store op, -ENOENT; an unreadable record (shorter than
	 * a header) is -EUCLEAN. put, del: 0 or -errno; only with the lock held. */
	int (*db_open)(void *world, uint32_t db_id, const char *name, uint32_t db_flags);
	void (*db_close)(void *world, uint32_t db_id);
	/* Detaching. db_is_free: no process of this node uses this database; else why it must stay.
	 * detached: what core_detach() was asked for has ended: 0; -EBUSY: a node has refused, and
	 * why; -EAGAIN: the view changes; -ENOENT, -EALREADY: another one was asked for first. */
	bool (*db_is_free)(void *world, uint32_t db_id, char *why, size_t size);
	void (*detached)(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why);
	/* Wiping a volatile database. db_freeze: stop its clients (all-record lock); core_db_frozen()
	 * follows. db_wipe: nothing is in it any more; only while it is frozen; 0, or -errno. db_thaw: they
	 * go on. wiped: what core_wipe() was asked for has ended; as detached. */
	void (*db_freeze)(void *world, uint32_t db_id);
	int (*db_wipe)(void *world, uint32_t db_id);
	void (*db_thaw)(void *world, uint32_t db_id);
	void (*wiped)(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why);
	int (*chain_lock)(void *world, uint32_t db_id, struct slice key);
	int (*chain_trylock)(void *world, uint32_t db_id, struct slice key);
	void (*chain_unlock)(void *world, uint32_t db_id, struct slice key);
	int (*get)(void *world, uint32_t db_id, struct slice key, struct record_header *h,
		   struct slice *body);
	int (*put)(void *world, uint32_t db_id, struct slice key, const struct record_header *h,
		   struct slice body);
	int (*del)(void *world, uint32_t db_id, struct slice key);
	/* Read every record of a database, each hash chain under its lock, beginning after this
	 * call; reports by core_sweep_batch() and core_sweep_end() with this cookie. A new
	 * sweep_start() of the same database ends the older one (its late reports may still come,
	 * with the older cookie). */
	void (*sweep_start)(void *world, uint32_t db_id, uint64_t cookie);
	/* Read whole hash chains, each under its lock, until there are some 64 KiB of records or no
	 * more chains, beginning after this call; reports by core_traverse_records() and, once,
	 * core_traverse_read_end(). traverse_cancel: those of this cookie are not wanted any
	 * more. */
	void (*traverse_read)(void *world, const struct core_traverse_read *r);
	void (*traverse_cancel)(void *world, uint64_t cookie);

	/* Persistent and replicated databases, which every node has in full. Slow, so nothing is done
	 * inside these calls but fits, passes and db_content, which is for a database that is open now. check: may
	 * these records (a rec_buffer, lent until return) be stored? is_lost: the file will be saved first, which needs
	 * space too. apply: make the change in one transaction, durably. Each is answered once, by
	 * core_commit_checked() or core_commit_applied() with its ticket; of a database there is one apply or write at
	 * a time, in this order.
	 * send: read all of it to core_transfer_part(); it does not change while that is wanted. The receiver
	 * calls core_transfer_taken(), which comes back here as taken. receive: one more
	 * part of what another node has sent, of a newer cookie: forget the older; with is_last:
	 * replace the file's content by them as one transaction, then core_transfer_written(). */
	void (*db_content)(void *world, uint32_t db_id, struct core_content *content);
	/* Whether it is known without a check that there is space for these records; may be NULL */
	bool (*commit_fits)(void *world, uint32_t db_id, size_t records_bytes);
	/* The same, and they are in no conflict with the file; may be NULL */
	bool (*commit_passes)(void *world, uint32_t db_id, struct slice records);
	void (*commit_check)(void *world, uint32_t db_id, uint64_t ticket, struct slice records,
			     bool is_lost);
	void (*commit_apply)(void *world, uint32_t db_id, uint64_t ticket,
			     const struct core_change *change);
	void (*transfer_send)(void *world, uint32_t db_id, struct pnn to_pnn, uint64_t cookie);
	void (*transfer_taken)(void *world, uint32_t db_id, struct pnn to_pnn, uint64_t cookie,
			       uint64_t bytes);
	/* Is offered the last part first. True: it has taken the part, and now does the slow work without changing
	 * the file, while no view waits for it. core_transfer_prepared() follows, and then receive() with an empty
	 * last part. */
	bool (*transfer_prepare)(void *world, uint32_t db_id, uint64_t cookie, struct slice part);
	void (*transfer_receive)(void *world, uint32_t db_id, uint64_t cookie, struct slice part,
				 bool is_last);
	/* The history of the file's version, under the same conditions as db_content(): the last one noted for that
	 * generation and tag. n is 0 if there is none. */
	void (*db_history)(void *world, uint32_t db_id, struct core_history *h);
	/* Notes h as the history of every version with that generation and tag. It is durable before the next apply
	 * or write, and the history of the file's current version is kept. Lent until return. */
	void (*history_note)(void *world, uint32_t db_id, uint32_t generation, uint32_t tag,
			     const struct core_history *h);
	/* The file that receive() replaces next may have the only copy of an acknowledged commit. So it is first
	 * saved durably, unless its records equal the incoming ones. If that fails, nothing is replaced, and
	 * core_transfer_written() gets the error. */
	void (*transfer_keeps)(void *world, uint32_t db_id);
	/* The checksum of a persistent database's file, while nothing is being written */
	struct core_checksum (*db_checksum)(void *world, uint32_t db_id);
	/* Floors; a table is lent until return. floors_save: durably replace this node's list of members, unless that
	 * is empty, and then its table; then core_floors_saved(). The witness gets one question at a time, which
	 * core_witness_answered() answers. A poll is cheap, and may get a stale answer. witness_write: keep the table
	 * durably under that number, if it is the next one. */
	void (*floors_save)(void *world, struct slice table, struct slice members);
	void (*witness_read)(void *world, bool is_poll);
	void (*witness_write)(void *world, uint64_t number, struct slice table);
	/* The result of core_commit(): 0, or CTDB's status and the reason */
	void (*committed)(void *world, uint64_t client, uint32_t reqid, int status,
			  const char *text);
	/* The pushes that core_push_await() waited for have reached all nodes */
	void (*pushed)(void *world, uint64_t client, uint32_t reqid);

	/* Volatile databases: stop the clients (all-record lock), let them go on. core_frozen()
	 * reports the end of a freeze. */
	void (*freeze)(void *world);
	void (*unfreeze)(void *world);
	/* This incarnation was evicted or has failed: stop serving, have the supervisor retire the
	 * files, start again as another incarnation. Nothing is called after this. */
	void (*retire)(void *world, enum reason why, const char *text);

	/* Recovery lock, answered by core_reclock_result() / core_reclock_lost() */
	void (*reclock_try)(void *world);   /* as leader: take it and keep it */
	void (*reclock_probe)(void *world); /* as joiner: try once; if it is got, let go at once */
	void (*reclock_check)(void *world); /* as leader: still held? */
	void (*reclock_release)(void *world);

	/* Fencing. watch: this incarnation is active from now on; a successful fencing of its node
	 * that begins after this call is to be reported by core_fenced() with this incarnation. */
	void (*fence_watch)(void *world, struct incarnation inc);
	void (*fence_request)(void *world, struct incarnation inc);

	/* Stores durably, at each ACTIVATE, which incarnations may be active in the newest
	 * generation. core_persisted() follows; after several calls in a row, at least for the last. */
	void (*persist)(void *world, const struct core_past *past);
	/* core_leave() has finished: nothing is called after this. Whatever the result is, this
	 * engine ends now, and its databases are retired. */
	void (*drained)(void *world, enum core_drain_end how);
	/* Something that core_status() reports has changed */
	void (*status_changed)(void *world);
};

#endif
