/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend.h: what a kind of recovery lock has to do. A new one is a file like backend_flock.c, a row in reclock.c, and
 * its form in lib/reclock_spec.c. A process has one lock, so a backend keeps its state in its own file.
 *
 * Each function may block for as long as the filesystem or lock manager does, but never waits for another holder.
 */
#ifndef COTDB_RECLOCK_BACKEND_H
#define COTDB_RECLOCK_BACKEND_H

#include "daemon/common/options.h"
#include "lib/reclock_spec.h"
#include "daemon/core/core.h"

struct reclock {
	const struct options *options;
	struct reclock_spec spec;
	bool is_held;
	struct core_reclock_id id; /* of a file that all nodes see alike; otherwise 0 */
	char text[256];		   /* what the last call found */
};

struct backend {
	/* is_probe: the lock will be released at once, and is a shared one if the backend has those */
	enum core_reclock_result (*take)(struct reclock *r, bool is_probe);
	/* Checks a lock that was taken: HELD, or why it is lost */
	enum core_reclock_result (*check)(struct reclock *r);
	/* Follows every take(), whatever its result */
	void (*release)(struct reclock *r);
	/* Removes what the kernel keeps of a process that was killed. NULL: it keeps nothing */
	void (*leave)(struct reclock *r);
};

extern const struct backend backend_fcntl, backend_flock, backend_dlm, backend_dlmfs, backend_mutex;

/* Sets r->text, adding the text of `error` unless that is 0; returns CORE_RECLOCK_ERROR */
enum core_reclock_result backend_fail(struct reclock *r, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for a fault that may pass by itself, so that the node is not given up; returns CORE_RECLOCK_DOWN */
enum core_reclock_result backend_down(struct reclock *r, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Stores a line in run_dir for this process's successor; "" removes it. 0 or -errno */
int backend_note_write(const struct reclock *r, const char *text);
/* Reads that line; "" if there is none */
void backend_note_read(const struct reclock *r, char *text, size_t size);

#endif
