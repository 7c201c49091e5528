/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * job.h: work that may hang, done by a child process. Its output goes to a file in memory, so neither side waits for
 * the other. A task is a job that is repeated when its input has changed, and now and then.
 *
 * Each job has a process group of its own: the supervisor waits for the engine's group to end before it releases the
 * recovery lock, and a job that hangs in a filesystem cannot always be killed.
 */
#ifndef COTDB_JOB_H
#define COTDB_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include "daemon/common/list.h"

/* All 0: there is none */
struct job {
	LIST_ENTRY(job) link;
	pid_t pid;
	int out, err;
	int leash; /* when it is closed, the kernel kills the job's process group */
	bool has_ended;
	int status; /* as of wait() */
	uint64_t started_ms, cpu_ms;
};

/* As calloc(), but never NULL: the engine starts another cotdb-watch */
void *must_alloc(size_t n, size_t size);
char *must_copy(const char *text);

/* A prompt job keeps the daemon's high priority; an ordinary one has that of Pacemaker and smbd */
enum job_priority { JOB_PROMPT, JOB_ORDINARY };

/* The child runs work(arg) with the files as its standard output and error, and exits with the result. *j must not move
 * until job_drop(). 0 or -errno */
int job_spawn(struct job *j, enum job_priority priority, int (*work)(void *arg), void *arg,
	      uint64_t now_ms);
/* After SIGCHLD: sets has_ended */
void jobs_reap(void);
/* Forgets the job; one that still runs is killed, and is a stray until it has died */
void job_drop(struct job *j);
size_t jobs_strays(void);
/* fd_text() of j->out or j->err, but empty if that fails */
char *job_text(int fd, size_t *len);

struct task_rules {
	const char *name;  /* for its error */
	uint64_t limit_ms; /* then it is killed */
	uint64_t
	    period_ms; /* without a change; longer if it would take more than 1/share of a core */
	uint64_t share;
};

struct task {
	const struct task_rules *rules;
	struct job job;
	uint64_t done_ms;      /* when the last good run began; 0: there was none */
	uint64_t outdated_ms;  /* the first change that the result lacks; 0: none */
	uint64_t requested_ms; /* the first change since the last start; 0: none */
	uint64_t changed_ms;   /* the last change */
	uint64_t rested_ms, due_ms;
	char error[256]; /* of the last run; "": none */
};

void task_request(struct task *t, uint64_t now_ms);
/* Starts it if it is due. A run that cannot be killed keeps the next one from starting. */
void task_start_if_due(struct task *t, int (*work)(void *arg), void *arg, uint64_t now_ms);
/* Whether a run has ended; then task_end() has to follow. Kills one that takes too long. */
bool task_has_ended(struct task *t, uint64_t now_ms);
/* is_good: its output was usable */
void task_end(struct task *t, bool is_good, uint64_t now_ms);

#endif
