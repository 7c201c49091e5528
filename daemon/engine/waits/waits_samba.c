/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waits_samba.c: processes of this node that wait for one of Samba's own locks (g_lock). Holder and waiters are written in
 * a record (lib/samba_record.c), and if both are on one node, the daemon hears nothing of them. So it scans its files for
 * a moment each second, and follows the few records that have both.
 *
 * Only two kinds of lock count, which are meant to be held briefly: that of a file in locking.tdb, and that of a transaction
 * in g_lock.tdb. Others are held for as long as a process runs, as by smbd_cleanupd and `net g_lock do`. A waiter in
 * locking.tdb without a holder waits for a lease or a byte-range lock, which is the clients' business.
 *
 * Each new holder changes the record's epoch, so a busy record never has the same one twice. A waiter fetches the record
 * at least every 10 s, and has to fetch it to leave the list (g_lock_lock_retry(), source3/lib/g_lock.c; 4.17 to 4.25).
 * So this node's copy always knows this node's waiters. About the holder it may be out of date, and the wait that is
 * reported is only the time for which the record was seen here with that epoch.
 */
#include "waits.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include "daemon/engine/controls/control_forward.h"
#include "lib/monotonic.h"
#include "lib/text.h"

#define SCAN_US	    2000U  /* each second, for each database */
#define UNPROVEN_MS 15000U /* a waiter would have fetched the record by then */
#define OWN_WAIT_MS 1000U  /* a holder that has waited so long is not the cause */

static const char *const database[SAMBA_DATABASES] = { "locking.tdb", "g_lock.tdb" };

/* ---- processes ---- */

static bool client_waits_itself(const struct client *cl)
{
	return cl->blocked != NULL ||
	       ms_since(monotonic_us() / 1000, cl->timed_us / 1000) >= OWN_WAIT_MS ||
	       ms_since(monotonic_ms(), cl->commit_ms) >= OWN_WAIT_MS ||
	       ms_since(monotonic_ms(), cl->push_ms) >= OWN_WAIT_MS;
}

void waits_samba_holder(struct clients *s, pid_t pid, struct store_holder *h)
{
	bool is_connected = false;

	*h = (struct store_holder){ 0 };
	for (size_t i = 0; i < s->slots && pid > 0; i++) {
		const struct client *cl = client_at(s, i);

		if (cl == NULL || cl->pid != pid)
			continue;
		if (client_waits_itself(cl))
			return;
		is_connected = true;
	}
	if (is_connected)
		store_process(pid, h);
}

/* Samba leaves a dead waiter in the list until it is its turn */
static bool waiter_next_here(const struct engine *e, struct cursor *waiters,
			     struct samba_process *p)
{
	while (samba_waiter_next(waiters, p))
		if (p->pnn == e->pnn && p->pid > 0 && (kill(p->pid, 0) == 0 || errno != ESRCH))
			return true;
	return false;
}

static bool lock_holds_up(const struct engine *e, const struct record_header *h, struct slice body,
			  struct samba_lock *lock)
{
	struct samba_process p;
	struct cursor waiters;

	if (samba_lock_parse(h->flags, body, lock) != 0 || lock->exclusive.pid == 0 ||
	    lock->exclusive.pnn >= CORE_MAX_NODES)
		return false;
	waiters = lock->waiters;
	return waiter_next_here(e, &waiters, &p);
}

/* ---- suspects ---- */

static struct slice suspect_key(const struct samba_suspect *x)
{
	return slice_of(x->key, x->key_len);
}

static void suspect_add(struct clients *s, uint32_t db_id, struct slice key,
			const struct record_header *h, struct slice body)
{
	struct waits *w = s->waits;
	struct samba_suspect *x = w->suspect;
	struct samba_lock lock;

	if (h->dmaster.v != s->engine->pnn || w->suspect_n == SAMBA_LOCKS_MAX ||
	    key.len > SAMBA_KEY_MAX || !lock_holds_up(s->engine, h, body, &lock))
		return;
	for (; x < w->suspect + w->suspect_n; x++)
		if (x->db_id == db_id && slice_equal(suspect_key(x), key))
			return;
	*x = (struct samba_suspect){
		.db_id = db_id, .key_len = key.len, .holder = lock.exclusive, .epoch = lock.epoch
	};
	memcpy(x->key, key.p, key.len);
	w->suspect_n++;
}

static void file_scanned(void *arg, uint32_t db_id, struct slice key, const struct record_header *h,
			 struct slice body)
{
	if (key.len == SAMBA_FILE_ID_BYTES)
		suspect_add(arg, db_id, key, h, body);
}

static void g_lock_scanned(void *arg, uint32_t db_id, struct slice key,
			   const struct record_header *h, struct slice body)
{
	uint32_t locked_id;

	if (samba_transaction_key(key, &locked_id))
		suspect_add(arg, db_id, key, h, body);
}

static void wait_describe(const struct engine *e, struct wait *x, struct slice key,
			  const struct samba_lock *lock)
{
	struct core_db_info info;
	struct samba_file file;
	uint32_t locked_id;

	x->file[0] = '\0';
	if (samba_transaction_key(key, &locked_id)) {
		snprintf(x->text, sizeof(x->text), "a transaction lock");
		if (core_db_by_id(e->core, locked_id, &info))
			snprintf(x->text, sizeof(x->text), "the transaction lock of %.64s",
				 info.name);
		return;
	}
	snprintf(x->text, sizeof(x->text), "Samba's lock of the file with inode %" PRIu64,
		 samba_file_inode(key));
	if (samba_file_parse(lock->data, &file) == 0)
		snprintf(x->file, sizeof(x->file), "%s/%s", file.directory, file.path);
	text_end(x->file);
}

static void suspect_report(struct clients *s, const struct samba_suspect *one,
			   struct samba_lock *lock, uint64_t now_ms)
{
	struct store_holder holder = { .pid = one->holder.pid, .state = '?', .program = "?" };
	uint64_t held_ms = one->proven_ms - one->first_ms;
	const struct waits_holder *reported;
	struct samba_process p;
	struct wait *x;

	if (held_ms == 0)
		return;
	if (one->holder.pnn == s->engine->pnn)
		waits_samba_holder(s, one->holder.pid, &holder);
	else if (member_boot_id(s->engine, one->holder.pnn) == 0)
		return;
	else if ((reported = waits_ask(s, one->holder.pnn, one->holder.pid)) != NULL)
		holder = reported->process;
	if (holder.pid == 0 || held_ms < WAITS_REPORT_AFTER_MS)
		return;
	x = waits_get(s->waits, WAIT_SAMBA, one->db_id, one->holder.pnn, holder.pid,
		      now_ms - held_ms);
	if (x == NULL)
		return;
	x->holder = holder;
	wait_describe(s->engine, x, suspect_key(one), lock);
	for (; waiter_next_here(s->engine, &lock->waiters, &p); x->processes++)
		if (x->processes < WAIT_NAMED)
			x->pid[x->processes] = p.pid;
}

/* False: the lock is no longer suspect */
static bool suspect_check(struct clients *s, struct samba_suspect *x, uint64_t now_ms)
{
	struct engine *e = s->engine;
	struct record_header h;
	struct samba_lock lock;
	struct slice body;
	int rc = store_trylock(e, x->db_id, suspect_key(x));

	if (rc != 0) /* a chain that stays locked is a wait of another kind */
		return rc == -EAGAIN && x->proven_ms != 0 && now_ms < x->proven_ms + UNPROVEN_MS;
	rc = store_get(e, x->db_id, suspect_key(x), &h, &body);
	store_unlock(e, x->db_id, suspect_key(x));
	if (rc != 0 || !lock_holds_up(e, &h, body, &lock) || lock.epoch != x->epoch ||
	    lock.exclusive.pid != x->holder.pid || lock.exclusive.pnn != x->holder.pnn)
		return false;
	if (h.dmaster.v == e->pnn)
		x->proven_ms = now_ms;
	else if (h.rsn != x->rsn) /* it has been here since the last check */
		x->proven_ms = x->checked_ms;
	if (x->proven_ms == 0 || now_ms >= x->proven_ms + UNPROVEN_MS)
		return false;
	if (x->first_ms == 0)
		x->first_ms = now_ms;
	x->rsn = h.rsn;
	x->checked_ms = now_ms;
	suspect_report(s, x, &lock, now_ms);
	return true;
}

void waits_samba_find(struct clients *s, uint64_t now_ms)
{
	static store_scan_each *const scanned[SAMBA_DATABASES] = { file_scanned, g_lock_scanned };
	struct waits *w = s->waits;
	size_t n = 0;

	if (!s->is_active) { /* holders wait for the cluster */
		w->suspect_n = 0;
		return;
	}
	for (size_t i = 0; i < SAMBA_DATABASES; i++)
		store_scan(s->engine, database[i], &w->scan[i], SCAN_US, scanned[i], s);
	for (size_t i = 0; i < w->suspect_n; i++)
		if (suspect_check(s, &w->suspect[i], now_ms))
			w->suspect[n++] = w->suspect[i];
	w->suspect_n = n;
}
