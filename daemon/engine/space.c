/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * space.c: the engine watches the free space in the daemon's directories (daemon/common/space.h): each
 * second, and four times as often for the volatile databases, because a tmpfs is filled in no time.
 *
 * Low: the log and `cotdb status` report that. Short: the next record that a client stores may not fit, and then it is
 * lost (core/records/lost.c). So this node leaves as for a clean stop, handing over what it owns, if there is another
 * node with enough space (core_can_leave()) that can take its users. Its supervisor starts it again when there is space
 * here.
 *
 * A disk that refuses writes counts as short: otherwise this node would decline the commits of all nodes for ever.
 *
 * Some space is reserved in the directory of the volatile databases, by a file without a name, and
 * given back when the rest is short: so that clients find some until they are gone.
 */
#include "space.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "addresses/addresses.h"
#include "daemon/common/log.h"
#include "daemon/common/log_queue.h"

#define CHECK_MS     250U
#define DISK_TIMES   4U	     /* disks are checked only in every fourth round */
#define FILES_MS     10000U  /* between two readings of the databases' sizes */
#define LOG_AGAIN_MS 600000U /* before the same level is logged again */
/* How long a disk's error counts; a declined commit is retried sooner */
#define ERROR_MS      10000U
#define RESERVE_BYTES (16ULL << 20)
#define RESERVE_SHARE 8U /* of the filesystem at most */

struct space_watch {
	loop_timer timer;
	struct space seen[SPACE_DIRECTORIES];
	bool is_seen[SPACE_DIRECTORIES];
	uint64_t logged_ms[SPACE_DIRECTORIES];
	struct space_files volatile_files, persistent_files;
	uint64_t files_ms, rounds;
	int reserve_fd; /* -1: none */
	uint64_t reserve_bytes;
	bool is_short;
	struct space shortage; /* as last seen; the released reserve may hide it by now */
};

static void reserve_take(struct space_watch *w, const char *dir)
{
	uint64_t bytes = w->seen[SPACE_VOLATILE].size_bytes / RESERVE_SHARE;

	if (bytes > RESERVE_BYTES)
		bytes = RESERVE_BYTES;
	w->reserve_fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (w->reserve_fd < 0)
		return; /* not every filesystem has files without a name */
	w->reserve_bytes = bytes;
	if (fallocate(w->reserve_fd, 0, 0, (off_t)bytes) == 0)
		return;
	close(w->reserve_fd);
	w->reserve_fd = -1;
}

static void reserve_give_back(struct space_watch *w)
{
	if (w->reserve_fd < 0)
		return;
	close(w->reserve_fd);
	w->reserve_fd = -1;
}

/* Logs a worse level at once, and an unchanged one now and then */
static void directory_log_level(struct space_watch *w, enum space_folder directory,
				enum space_level before, uint64_t now_ms)
{
	const struct space *s = &w->seen[directory];
	char text[4400];

	if (s->level == SPACE_ENOUGH) {
		if (before != SPACE_ENOUGH)
			log_notice("enough free space again | dir=%s free_bytes=%llu", s->path,
				   (unsigned long long)s->free_bytes);
		return;
	}
	if (s->level <= before && now_ms - w->logged_ms[directory] < LOG_AGAIN_MS)
		return;
	w->logged_ms[directory] = now_ms;
	space_advice(s, text, sizeof(text));
	log_at(s->level == SPACE_SHORT ? LOG_ERR : LOG_WARNING, "%s", text);
}

static bool directory_check(struct engine *e, enum space_folder directory, uint64_t now_ms)
{
	struct space_watch *w = e->space;
	enum space_level before = w->seen[directory].level;
	int error = directory == SPACE_PERSISTENT && now_ms - e->disk_error_ms < ERROR_MS
			? e->disk_error
			: 0;

	if (directory == SPACE_LOG)
		w->is_seen[directory] = log_queue_space(&w->seen[directory]) == 0;
	else
		w->is_seen[directory] =
		    space_look(e->options, directory,
			       directory == SPACE_VOLATILE ? &w->volatile_files
							   : &w->persistent_files,
			       &w->seen[directory]) == 0;
	if (error != 0 && w->seen[directory].write_error == 0) {
		w->seen[directory].write_error = error;
		w->seen[directory].level = SPACE_SHORT;
		w->is_seen[directory] = true;
	}
	if (w->seen[directory].level == SPACE_SHORT)
		w->shortage = w->seen[directory];
	if (w->is_seen[directory])
		directory_log_level(w, directory, before, now_ms);
	return w->seen[directory].level != before;
}

/* A shortage lasts until twice the needed space is free, not counting the released reserve */
static bool watch_is_short(const struct space_watch *w)
{
	for (enum space_folder i = SPACE_VOLATILE; i < SPACE_LOG; i++) {
		const struct space *s = &w->seen[i];
		uint64_t bytes = s->need_bytes * (w->is_short ? 2 : 1);

		if (w->is_short && i == SPACE_VOLATILE && w->reserve_fd < 0)
			bytes += w->reserve_bytes;
		if (w->is_seen[i] && (s->level == SPACE_SHORT || s->free_bytes < bytes))
			return true;
	}
	return false;
}

static void watch_leave(struct engine *e)
{
	char text[sizeof(e->stop_text)];

	space_text(&e->space->shortage, text, sizeof(text));
	log_error("leaving the cluster until this node can store data again: %s", text);
	engine_leave(e, REASON_NO_SPACE, text);
}

static void watch_check(struct engine *e)
{
	struct space_watch *w = e->space;
	uint64_t now_ms = monotonic_ms();
	bool was_short = w->is_short, are_disks_due = w->rounds++ % DISK_TIMES == 0;

	if (w->files_ms == 0 || now_ms - w->files_ms >= FILES_MS) {
		w->volatile_files = space_files(e->options->text[OPTION_volatile_dir]);
		w->persistent_files = space_files(e->options->text[OPTION_persistent_dir]);
		w->files_ms = now_ms;
	}
	for (enum space_folder i = SPACE_VOLATILE; i < SPACE_DIRECTORIES; i++)
		if (i == SPACE_VOLATILE || are_disks_due)
			e->has_status_changed |= directory_check(e, i, now_ms);
	w->is_short = watch_is_short(w);
	if (w->is_short)
		reserve_give_back(w);
	else if (was_short)
		reserve_take(w, e->options->text[OPTION_volatile_dir]);
}

/* A node that is short of space too reports that it drains, and may leave as well */
static bool has_successor(const struct engine *e)
{
	struct core_node_status n;

	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.pnn.v != e->pnn && n.state == CORE_NODE_ACTIVE &&
		    (!n.is_draining || !e->runs_smbd[e->pnn]) &&
		    successor_serves(e, e->pnn, n.pnn.v))
			return true;
	return false;
}

static void watch_again(void *data)
{
	struct engine *e = data;
	struct space_watch *w = e->space;

	if (e->is_stopping)
		return;
	watch_check(e);
	core_short(e->core, w->is_short);
	if (w->is_short && core_can_leave(e->core) && has_successor(e))
		watch_leave(e);
	if (loop_timer_add(e->loop, CHECK_MS, e, watch_again, &w->timer) != 0)
		log_error("cannot set a timer: free space in the database directories is no longer "
			  "monitored; restart cotdb on this node");
	engine_after_event(e);
}

int space_watch_begin(struct engine *e)
{
	e->space = calloc(1, sizeof(*e->space));
	if (e->space == NULL)
		return -ENOMEM;
	e->space->reserve_fd = -1;
	watch_check(e);
	if (!e->space->is_short)
		reserve_take(e->space, e->options->text[OPTION_volatile_dir]);
	return loop_timer_add(e->loop, CHECK_MS, e, watch_again, &e->space->timer);
}

void space_watch_end(struct engine *e)
{
	if (e->space == NULL)
		return;
	reserve_give_back(e->space);
	free(e->space);
	e->space = NULL;
}

const struct space *space_seen(const struct engine *e, enum space_folder directory)
{
	return e->space != NULL && e->space->is_seen[directory] ? &e->space->seen[directory] : NULL;
}

bool space_is_short(const struct engine *e)
{
	return e->space != NULL && e->space->is_short;
}
