/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_stall.c: processes that hold up a view change by keeping a replica locked.
 *
 * libtdb keeps a record locked during a traverse's callback (tdb_traverse_internal()), and a transaction waits for that
 * lock (tdb_allrecord_upgrade()). So `net idmap dump | less` blocks a commit that is decided. That is only reported,
 * until the view changes: this node cannot answer before the commit is stored, and would be fenced after state_timeout.
 * So whoever is in the way for retire_timeout is killed. That harms no file, because clients only read replicas. If it
 * does not help, the engine exits, and its supervisor retires the databases.
 *
 * F_GETLK names only one holder, which may be the waiting worker itself. /proc/locks has all of them (proc(5)).
 */
#include "store_private.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/log.h"

struct file_lock {
	bool is_awaited, is_write;
	pid_t pid;
	char file[64]; /* device and inode */
	uint64_t first, last;
};

/* "7: POSIX  ADVISORY  READ 4711 08:01:1234 168 EOF", with "->" after the number if the process waits for it */
static bool lock_next(FILE *locks, struct file_lock *l)
{
	char line[256], type[16], pid[16], first[24], last[24];

	while (fgets(line, sizeof(line), locks) != NULL) {
		const char *rest = strstr(line, "POSIX");

		if (rest == NULL || sscanf(rest, "POSIX %*s %15s %15s %63s %23s %23s", type, pid,
					   l->file, first, last) != 5)
			continue;
		l->is_awaited = strstr(line, "->") != NULL;
		l->is_write = strcmp(type, "WRITE") == 0;
		l->pid = (pid_t)strtol(pid, NULL, 10);
		l->first = strtoull(first, NULL, 10);
		l->last = strcmp(last, "EOF") == 0 ? UINT64_MAX : strtoull(last, NULL, 10);
		return true;
	}
	return false;
}

static bool lock_blocks(const struct file_lock *held, const struct file_lock *wanted)
{
	return wanted->is_awaited && !held->is_awaited && held->pid != wanted->pid &&
	       (held->is_write || wanted->is_write) && held->first <= wanted->last &&
	       wanted->first <= held->last && strcmp(held->file, wanted->file) == 0;
}

static struct store_staller *staller_find(struct store_stall *stall, pid_t pid)
{
	for (size_t i = 0; i < stall->n; i++)
		if (stall->holder[i].pid == pid)
			return &stall->holder[i];
	return NULL;
}

/* Adds the process to `now`, and kills it if every check has found it for long enough */
static void staller_found(struct store *s, struct store_stall *now, pid_t pid,
			  const struct store_db *db)
{
	const struct options *o = s->engine->options;
	const struct store_staller *before = staller_find(&s->stall, pid);
	uint64_t now_ms = monotonic_ms(), since_ms = before != NULL ? before->since_ms : now_ms;
	struct store_holder h;

	if (pid <= 0 || pid == getpid() || now->n == STORE_STALLERS ||
	    staller_find(now, pid) != NULL)
		return;
	now->holder[now->n++] = (struct store_staller){ pid, since_ms };
	if (now_ms - since_ms < o->number[OPTION_retire_timeout] &&
	    now_ms - since_ms < o->number[OPTION_state_timeout] / 4)
		return;
	store_process(pid, &h);
	log_warning("killing a process that keeps a database locked: a commit and a membership "
		    "change wait for it | db=%s pid=%d program=%s",
		    db->name, (int)pid, h.program);
	(void)kill(pid, SIGKILL);
}

/* Returns a database in which a worker waits for a lock, or NULL */
static const struct store_db *stallers_find(struct store *s, struct store_stall *now)
{
	struct file_lock wanted[STORE_COMMITTERS] = { 0 }, l;
	const struct store_db *db = NULL;
	FILE *locks = fopen("/proc/locks", "re");

	if (locks == NULL)
		return NULL;
	while (lock_next(locks, &l)) {
		for (size_t i = 0; i < STORE_COMMITTERS; i++) {
			const struct store_worker *w = &s->committer[i];

			if (l.is_awaited && w->job != NULL && w->channel.pid == l.pid) {
				wanted[i] = l;
				db = w->job->db;
			}
		}
	}
	if (db != NULL && fseek(locks, 0, SEEK_SET) == 0)
		while (lock_next(locks, &l))
			for (size_t i = 0; i < STORE_COMMITTERS; i++)
				if (lock_blocks(&l, &wanted[i]))
					staller_found(s, now, l.pid, s->committer[i].job->db);
	(void)fclose(locks);
	return db;
}

void store_stall_watch(struct engine *e, bool is_view_changing)
{
	struct store *s = e->store;
	struct store_stall now = { .since_ms = s->stall.since_ms };
	char text[CORE_NAME_SIZE + 80];
	const bool was_blocked = s->stall.is_blocked;
	const struct store_db *db;

	if (!is_view_changing || !store_is_writing(s)) {
		s->stall.since_ms = s->stall.n = 0;
		return;
	}
	if (now.since_ms == 0)
		now.since_ms = monotonic_ms();
	db = stallers_find(s, &now);
	now.is_blocked = db != NULL;
	s->stall = now;
	if (db == NULL || !was_blocked ||
	    monotonic_ms() - now.since_ms < e->options->number[OPTION_state_timeout] / 5 * 3)
		return;
	(void)snprintf(text, sizeof(text),
		       "%s stays locked, and a membership change waits for it; see lslocks",
		       db->name);
	engine_stop(e, REASON_ENGINE_RESTARTING, text);
}
