/* SPDX-License-Identifier: GPL-3.0-or-later */
/* store_private.h: what the files store*.c share */
#ifndef COTDB_STORE_PRIVATE_H
#define COTDB_STORE_PRIVATE_H

#include "daemon/common/list.h"
#include "daemon/engine/children/channel.h"
#include "daemon/files/history_file.h"
#include "daemon/files/records.h"
#include "store.h"

struct store_db;

/* A process that waits for locks. Its job, if any, is in the union of its kind. */
struct store_worker {
	struct store *store;
	struct channel channel;
	bool is_retry_armed, is_restarted;
	loop_timer retry_timer;
	unsigned int failures;	     /* starts in a row that have failed, or have not lasted */
	uint64_t started_ms, cookie; /* of its job; an answer with another cookie is late */
	/* It has ended by itself and has been started again: its job is to be given out anew */
	void (*restarted)(struct store_worker *w);
	struct store_wait *wait;   /* kind lock */
	struct store_sweep *sweep; /* kind sweep */
	struct store_read *read;   /* kind read */
	struct store_db *frozen;   /* kind freeze */
	struct store_job *job;	   /* kind commit */
};

/* A key whose chain lock another process has */
struct store_wait {
	LIST_ENTRY(store_wait) hash_link;
	TAILQ_ENTRY(store_wait) queue_link; /* while no worker waits for it */
	struct store_db *db;
	struct store_worker *worker;
	bool is_queued, is_polled_only;
	uint64_t since_us, since_ms; /* only the second leaves out pauses (lib/monotonic.h) */
	uint32_t hash;
	size_t len;
	uint8_t key[];
};

struct store_sweep {
	TAILQ_ENTRY(store_sweep) link;
	struct store_db *db;
	uint64_t cookie;
	unsigned int failures;
	struct store_worker *worker;
	uint32_t chain; /* those before it are reported */
};

/* A whole database that another node sends */
struct store_coming {
	uint64_t cookie;
	bool is_built;		/* a new file is made of all of it */
	uint64_t spooled_bytes; /* were given to workers */
	uint8_t *data;		/* what has come since */
	size_t len, size;
};

/* What has to be on disk before the next transaction */
struct store_before {
	bool has_past, keeps; /* keeps: a copy, when it is replaced */
	struct history_of past;
};

/* daemon/files/checksum.h. */
struct store_checksum {
	bool is_known;
	bool
	    is_unchecked; /* the file had none when it was opened, and has not been written since */
	uint64_t sum;
};

/* For a worker, on a persistent or replicated database */
struct store_job {
	TAILQ_ENTRY(store_job) link;
	struct store_db *db;
	struct store_worker *worker;
	enum ipc_type type;
	uint64_t ticket; /* or cookie */
	uint64_t
	    position; /* IPC_WORK_DUMP: the first chain; of what has come: the bytes before these */
	uint32_t to_pnn;		/* IPC_WORK_DUMP, as the next two */
	uint64_t passed_bytes;		/* to the core */
	uint64_t read_bytes;		/* from its present worker */
	uint64_t sent_ms;		/* to that worker */
	uint32_t flags;			/* enum ipc_write */
	struct core_change change;	/* IPC_WORK_APPLY: name and is_whole */
	bool is_new;			/* done in a new file: the database's is damaged */
	bool has_kept;			/* its worker has saved the old file */
	bool has_room;			/* from its worker's answer */
	struct store_before before;	/* of those that write; of a check: keeps */
	struct store_checksum checksum; /* from its worker's answer */
	uint8_t *data;
	size_t len;
};

/* store_freelist.c */
struct store_freelist {
	uint8_t *file; /* mapped; NULL: not yet */
	size_t file_bytes;
	uint32_t pieces, changes; /* at the last sort, and since */
};

struct store_db {
	uint32_t id, flags;
	int tdb_flags; /* what a client has to open it with */
	char name[CORE_NAME_SIZE];
	char path[4096];
	struct tdb_context *tdb;	   /* NULL: its file is damaged, and not touched */
	uint64_t records_n, records_bytes; /* persistent: in the file when it was opened */
	uint64_t log_at;		   /* persistent: as the last worker has left it (wal.h) */
	uint64_t room_until_ms;		   /* so long a small commit is known to fit */
	bool is_attached;	      /* by a client of this engine, which may have the file open */
	bool is_damaged, is_mend_due; /* mend: traces of a rolled back commit are in it */
	char why[256];		      /* is_damaged */
	struct store_before before;
	bool has_fingerprint; /* of the records that it was opened with */
	uint32_t fingerprint; /* 0: there are none */
	struct store_checksum checksum;
	struct store_coming coming;
	LIST_HEAD(, store_sending) sendings;
	unsigned int deaths; /* store_replica.c: of workers that had its last job */
	struct store_worker *freezer;
	bool is_frozen, is_wiping; /* wiping: it is frozen for that, whatever the others are */
	uint32_t seqnum;	   /* store_seqnum.c: what was sent to the other nodes */
	struct store_locks locks;  /* store_wait.c */
	struct store_freelist freelist;
};

enum { STORE_WAIT_BUCKETS = 256, STORE_SWEEPERS = 2, STORE_READERS = 8, STORE_COMMITTERS = 4 };

/* store_stall.c: since when a view change waits for a write (0: it does not), and who was in the way at the last look */
enum { STORE_STALLERS = 64 };
struct store_stall {
	bool is_blocked; /* a worker waited for a lock at the last look */
	uint64_t since_ms;
	struct store_staller {
		pid_t pid;
		uint64_t since_ms;
	} holder[STORE_STALLERS];
	size_t n;
};

struct store {
	struct engine *engine;
	bool has_mutexes;
	bool has_started; /* store_find_persistent() is over */
	uint32_t hash_size;
	struct store_db *db[CORE_MAX_DBS];
	size_t db_n;
	struct store_db *last; /* found last */
	uint8_t *scratch;      /* of the last get */
	size_t scratch_size;
	uint64_t next_cookie;

	/* store_wait.c */
	struct store_worker *locker;
	size_t locker_n;
	LIST_HEAD(, store_wait) wait[STORE_WAIT_BUCKETS];
	TAILQ_HEAD(, store_wait) queue;
	bool is_poll_armed;
	loop_timer poll_timer;
	struct store_stats stats;

	/* store_sweep.c */
	struct store_worker sweeper[STORE_SWEEPERS];
	TAILQ_HEAD(, store_sweep) sweeps; /* oldest first */
	loop_timer sweep_timer;		  /* until they begin; 0: they have */
	bool is_sweep_paused;
	struct core_sweep_entry *entries;

	/* store_read.c */
	struct store_worker reader[STORE_READERS];
	TAILQ_HEAD(, store_read) reads; /* oldest first */
	bool is_read_armed;
	loop_timer read_timer;

	/* store_replica.c */
	struct store_worker committer[STORE_COMMITTERS];
	TAILQ_HEAD(, store_job) jobs; /* oldest first */
	struct store_stall stall;

	/* store_freeze.c */
	bool is_freezing, is_frozen_told, is_report_armed;
	loop_timer report_timer;
};

/* NULL when it is not open */
struct store_db *store_db_by_id(struct store *s, uint32_t db_id);

/* store_worker.c. events->packet gets the channel, whose owner is the worker. A start that fails is
 * repeated by a timer. */
enum { STORE_WORKER_FAILURES = 10 }; /* and the engine exits, if it cannot do without that worker */
[[nodiscard]] int store_worker_start(struct store_worker *w, struct store *s,
				     const struct channel_events *events,
				     void (*restarted)(struct store_worker *w));
/* One of a pool that has no job, started if it does not run yet; NULL: none can be had now */
struct store_worker *store_worker_free(struct store *s, struct store_worker *pool, size_t n,
				       const struct channel_events *events,
				       void (*restarted)(struct store_worker *w));
/* From the channel's ended(): starts it again, at once when it had lived for a while */
void store_worker_ended(struct channel *ch);
void store_worker_stop(struct store_worker *w);
/* Begins a job of that type on a database; the writer takes what else the type has */
struct writer store_worker_job(struct store_worker *w, enum ipc_type type,
			       const struct store_db *db, void *buf);
void store_worker_unlock(struct store_worker *w);

/* store_wait.c */
[[nodiscard]] int store_wait_open(struct store *s);
void store_wait_close(struct store *s);
/* The core wants this key's lock: core_key_unlocked() when it can be had */
[[nodiscard]] int store_wait_add(struct store *s, struct store_db *db, struct slice key);
void store_wait_db_closed(struct store *s, struct store_db *db);

/* store_seqnum.c */
void store_seqnum_enable(struct store_db *db);

/* store_sweep.c */
void store_sweep_close(struct store *s);
void store_sweep_db_closed(struct store *s, struct store_db *db);

/* store_read.c */
void store_read_close(struct store *s);
void store_read_db_closed(struct store *s, struct store_db *db);

/* store_file.c. Whether the folder has that much free space, in bytes; if not, it is logged */
bool store_has_space(const char *dir, uint64_t needed);
/* Makes or opens the file */
[[nodiscard]] int store_db_create(struct store *s, struct store_db *db);
/* Only opens it, without a look at what is in it. 0 or -errno */
[[nodiscard]] int store_db_open_file(struct store *s, struct store_db *db, int open_flags);
/* The same, of another file that has taken its place */
[[nodiscard]] int store_db_reopen(struct store *s, struct store_db *db);
/* Leaves a whole file on disk, without a log. No worker may be at it, unless it was killed. */
void store_db_settle(struct store_db *db);
/* For an engine that is stopping because the records no longer match db->checksum: has the next start find that too */
void store_db_condemn(struct store_db *db);
/* Whether libtdb can work with a file that is there already; such a one is never made anew. 0;
 * -EBADMSG: it is damaged, for *why; another error: it is not known. */
[[nodiscard]] int store_db_judge(struct store_db *db, const char **why);

/* store_shape.c. Of a file that was judged good: if it is unfit for its records, one with the same records takes its
 * place. 0, also when no such file can be made; -errno: it must not be used */
[[nodiscard]] int store_shape(struct store *s, struct store_db *db);

/* store_transfer.c. What became of a job, which is gone afterwards */
void store_transfer_read(struct store *s, const struct store_job *x, int rc, uint32_t next_chain);
void store_transfer_spooled(struct store *s, const struct store_job *x, int rc);
/* Whatever is under way, or was left by an earlier engine; no worker may be at it */
void store_transfer_forget(struct store_db *db);

/* store_replica.c. A job copies its data, and begins with store_jobs_assign() at the earliest. */
struct store_job *store_job_new(struct store *s, struct store_db *db, enum ipc_type type,
				uint64_t ticket, struct slice data);
void store_jobs_assign(struct store *s);
/* Whether a commit or a transfer has yet to be stored */
bool store_is_writing(const struct store *s);
void store_replica_close(struct store *s);
void store_replica_db_opened(struct store *s, struct store_db *db);
void store_replica_db_closed(struct store *s, struct store_db *db);

/* store_history.c. Of a file that is there already and that libtdb can use: 0; -EBADMSG: its
 * records do not match their checksum, or are none of a cluster's databases, for *why */
[[nodiscard]] int store_history_db_opened(struct store *s, struct store_db *db, const char **why);
/* As the core's ops have it (core_ops.h), of a file that may be none of this node's own */
void store_history_name(struct store *s, struct store_db *db, struct core_content *content,
			struct core_history *past);

/* store_adopt.c: of databases that this node has no file of, it gets one that is there for another
 * node. 0; -errno: there is one, and it cannot be copied: an empty one must not take its place */
[[nodiscard]] int store_adopt(struct engine *e);

/* store_record.c. Not 0: the value is too short */
[[nodiscard]] int store_header_read(struct cursor *c, struct record_header *h);
/* Stops the engine if rc, the result of using a file in volatile_dir, is -EUCLEAN */
bool store_stop_if_damaged(struct engine *e, const struct store_db *db, int rc);

/* store_freeze.c */
void store_freeze_close(struct store *s);
void store_freeze_db_opened(struct store *s, struct store_db *db);
void store_freeze_db_closed(struct store *s, struct store_db *db);

/* store_freelist.c. changed: a record was added or deleted, and its chain lock is still held */
void store_freelist_changed(struct store_db *db);
/* False: the file cannot be mapped, or has an unknown format */
bool store_freelist_map(struct store_freelist *f, int fd);
void store_freelist_unmap(struct store_freelist *f);

#endif
