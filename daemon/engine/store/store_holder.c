/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_holder.c: which process has a lock in a database's file, and which waits for one. Clients
 * take these locks by themselves, inside libtdb, without a message to the engine; the kernel and
 * the file show it:
 *
 *   mutexes  The futex word of a robust mutex is the owner's thread id with two flags (the kernel's
 *            ABI, robust-futexes.rst). libtdb waits first for the chain's mutex, then for that of
 *            the all-record lock; one that wants the all-record lock has its mutex, and waits for
 *            chains.
 *   fcntl    F_GETLK returns the process that is in the way.
 *   waiting  /proc/PID/syscall has the system call that a process is in, with its arguments.
 *
 * The holder of a lock may itself wait for another one: then that one's holder is reported.
 *
 * No file is opened here, since closing it would drop the engine's own locks on it, and nothing is
 * asked of a filesystem: a client that is examined may hang in one.
 */
#include "store_private.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "lib/jenkins.h"
#include "lib/proc.h"

enum { HOLDER_HOPS = 4, ABANDONED_CHECKS = 16 };

/* ---- processes ---- */

void store_process(pid_t pid, struct store_holder *h)
{
	struct process p;

	*h = (struct store_holder){ .pid = pid, .state = '?' };
	if (!proc_stat(pid, &p))
		return;
	h->state = p.state;
	h->is_daemon = pid == getpid() || p.parent == getpid();
	snprintf(h->program, sizeof(h->program), "%s", p.program);
	for (char *c = h->program; *c != '\0'; c++)
		if ((unsigned char)*c < 0x20U || (unsigned char)*c > 0x7EU)
			*c = '?';
}

/* The count grows whenever the process blocks. So one that is found waiting twice with the same count has not run in
 * between. */
static uint64_t process_switches(pid_t pid)
{
	char value[32];

	proc_status(pid, "voluntary_ctxt_switches", value, sizeof(value));
	return strtoull(value, NULL, 10);
}

/* Whether the process is known to have no robust mutex. A thread lists these for the kernel, along with one that it is
 * taking or releasing (robust-futex-ABI.rst). */
static bool process_has_no_mutex(pid_t pid)
{
	struct robust_list_head head;
	struct iovec here = { &head, sizeof(head) }, there = { NULL, 0 };

	if (syscall(SYS_get_robust_list, pid, &there.iov_base, &there.iov_len) != 0)
		return false;
	return there.iov_base == NULL ||
	       (process_vm_readv(pid, &here, 1, &there, 1, 0) == (ssize_t)sizeof(head) &&
		head.list.next == there.iov_base && head.list_op_pending == NULL);
}

/* ---- locks ---- */

/* The thread id in the mutex at that place in the file; 0: none */
static pid_t mutex_tid(const struct store_db *db, uint64_t at)
{
	uint32_t word;

	static_assert(offsetof(pthread_mutex_t, __data.__lock) == 0, "the futex comes first");
	if (pread(tdb_fd(db->tdb), &word, sizeof(word), (off_t)at) != (ssize_t)sizeof(word))
		return 0;
	return (pid_t)(word & FUTEX_TID_MASK);
}

/* As mutex_tid(), but negated if the owner has ended and another process has its number now. A single check could
 * fall between two turns of a busy owner. */
static pid_t mutex_owner(const struct store_db *db, uint64_t at)
{
	pid_t pid = mutex_tid(db, at);

	for (int i = 0; i < ABANDONED_CHECKS; i++)
		if (pid == 0 || !process_has_no_mutex(pid) || mutex_tid(db, at) != pid)
			return pid;
	return -pid;
}

static pid_t range_owner(const struct store_db *db, struct flock lock)
{
	if (fcntl(tdb_fd(db->tdb), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
		return 0;
	return lock.l_pid > 0 ? lock.l_pid : 0; /* of another pid namespace */
}

static bool db_has_mutexes(const struct store_db *db)
{
	return (db->tdb_flags & TDB_MUTEX_LOCKING) != 0;
}

static void holder_of(struct store *s, pid_t pid, int hops, struct store_holder *h);

void store_key_holder(struct engine *e, uint32_t db_id, struct slice key, struct store_holder *h)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	pid_t pid = 0;

	*h = (struct store_holder){ 0 };
	if (db == NULL || db->tdb == NULL)
		return;
	uint32_t chain = jenkins_hash(key) % (uint32_t)tdb_hash_size(db->tdb);
	if (db_has_mutexes(db)) {
		pid = mutex_owner(db, TDB_CHAIN_MUTEXES + (chain + 1ULL) * sizeof(pthread_mutex_t));
		if (pid == 0)
			pid = mutex_owner(db, TDB_ALL_MUTEX);
	} else {
		/* Persistent databases use libtdb's old hash, so the holder found may be another chain's */
		bool is_known = (db->tdb_flags & TDB_INCOMPATIBLE_HASH) != 0;
		struct flock lock = {
			.l_type = F_WRLCK,
			.l_start = TDB_HEADER_BYTES + (is_known ? 4 * (off_t)chain : 0),
			.l_len = is_known ? 1 : 4 * (off_t)tdb_hash_size(db->tdb),
		};

		pid = range_owner(db, lock);
	}
	holder_of(e->store, pid, HOLDER_HOPS, h);
}

/* ---- what waits ---- */

/* Finds a database by its file's base name, because other processes may see another directory */
static struct store_db *db_by_file(struct store *s, const char *path)
{
	const char *name = strrchr(path, '/');

	for (size_t i = 0; name != NULL && i < s->db_n; i++) {
		const char *own = strrchr(s->db[i]->path, '/');

		if (s->db[i]->tdb != NULL && own != NULL && strcmp(own, name) == 0)
			return s->db[i];
	}
	return NULL;
}

/* The database that a process has mapped at that address, and the offset in its file */
static struct store_db *db_by_address(struct store *s, pid_t pid, uint64_t address, uint64_t *at)
{
	struct store_db *db = NULL;
	char path[64], line[4608];
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/maps", (int)pid);
	f = fopen(path, "re");
	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		unsigned long long begin, end, offset, inode;
		struct stat st;
		int name = 0;

		if (sscanf(line, "%llx-%llx %*s %llx %*s %llu %n", &begin, &end, &offset, &inode,
			   &name) < 4 ||
		    address < begin || address >= end)
			continue;
		line[strcspn(line, "\n")] = '\0';
		db = db_by_file(s, line + name);
		if (db != NULL && (fstat(tdb_fd(db->tdb), &st) != 0 || st.st_ino != inode))
			db = NULL; /* an older file with this name */
		*at = address - begin + offset;
		break;
	}
	if (f != NULL)
		fclose(f);
	return db;
}

static struct store_db *db_by_descriptor(struct store *s, pid_t pid, int fd)
{
	char path[64], file[4096];
	ssize_t n;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)pid, fd);
	n = readlink(path, file, sizeof(file) - 1);
	file[n > 0 ? n : 0] = '\0';
	return db_by_file(s, file);
}

/* The lock that a process waits for now: the file, the place, and its holder (0: none any more) */
static struct store_db *lock_awaited(struct store *s, pid_t pid, uint64_t *at, pid_t *owner)
{
	unsigned long long arg[3] = { 0 };
	struct store_db *db = NULL;
	char text[256];
	long call = -1;

	proc_read(pid, "syscall", text, sizeof(text)); /* "running", or the number and arguments */
	if (sscanf(text, "%ld %llx %llx %llx", &call, &arg[0], &arg[1], &arg[2]) != 4)
		return NULL;
	if (call == SYS_futex) {
		db = db_by_address(s, pid, arg[0], at);
		if (db != NULL)
			*owner = mutex_owner(db, *at);
	} else if (call == SYS_fcntl && arg[1] == F_SETLKW) {
		struct flock lock;
		struct iovec here = { &lock, sizeof(lock) };
		struct iovec there = { (void *)(uintptr_t)arg[2], sizeof(lock) };

		db = db_by_descriptor(s, pid, (int)arg[0]);
		if (db == NULL ||
		    process_vm_readv(pid, &here, 1, &there, 1, 0) != (ssize_t)sizeof(lock))
			return NULL;
		*at = (uint64_t)lock.l_start;
		*owner = range_owner(db, lock);
	}
	return db;
}

static void holder_of(struct store *s, pid_t pid, int hops, struct store_holder *h)
{
	uint64_t at;
	pid_t next = 0;

	while (pid > 0 && hops-- > 0 && lock_awaited(s, pid, &at, &next) != NULL && next != 0 &&
	       next != pid)
		pid = next;
	if (pid > 0)
		store_process(pid, h);
	else if (pid < 0)
		*h = (struct store_holder){ .pid = -pid, .state = '?' };
	else
		*h = (struct store_holder){ 0 };
}

bool store_is_blocked(struct engine *e, pid_t pid, struct store_blocked *b)
{
	pid_t owner = 0;
	uint64_t at = 0;
	struct store_db *db = lock_awaited(e->store, pid, &at, &owner);

	if (db == NULL)
		return false;
	*b = (struct store_blocked){ .db_id = db->id, .at = at, .switches = process_switches(pid) };
	holder_of(e->store, owner, HOLDER_HOPS, &b->holder);
	return true;
}

/* ---- the engine's own waits ---- */

void store_each_wait(struct engine *e, uint64_t least_ms,
		     void (*f)(void *arg, uint32_t db_id, struct slice key, uint64_t since_ms),
		     void *arg)
{
	const struct store *s = e->store;
	uint64_t now_ms = monotonic_ms();

	for (size_t i = 0; i < STORE_WAIT_BUCKETS && s->stats.lock_waits_now > 0; i++)
		LIST_EACH (x, &s->wait[i], hash_link)
			if (x->since_ms + least_ms <= now_ms)
				f(arg, x->db->id, slice_of(x->key, x->len), x->since_ms);
}

void store_each_worker(struct engine *e, void (*f)(void *arg, enum store_work work, pid_t pid),
		       void *arg)
{
	struct store *s = e->store;

	for (size_t i = 0; i < s->db_n; i++)
		if (s->db[i]->freezer != NULL && !s->db[i]->is_frozen)
			f(arg, s->db[i]->is_wiping ? STORE_WORK_WIPE : STORE_WORK_FREEZE,
			  s->db[i]->freezer->channel.pid);
	for (size_t i = 0; i < STORE_SWEEPERS; i++)
		if (s->sweeper[i].sweep != NULL)
			f(arg, STORE_WORK_SWEEP, s->sweeper[i].channel.pid);
	for (size_t i = 0; i < STORE_READERS; i++)
		if (s->reader[i].read != NULL)
			f(arg, STORE_WORK_READ, s->reader[i].channel.pid);
	for (size_t i = 0; i < STORE_COMMITTERS; i++)
		if (s->committer[i].job != NULL)
			f(arg, STORE_WORK_COMMIT, s->committer[i].channel.pid);
}
