/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * job.h: work that may hang, done by a child process of cotdb-watch or of a command. Its output goes to files in
 * memory, so neither side waits for the other. Its own children end with it, and all end with this process.
 *
 * Each job has a process group of its own. The supervisor waits for the engine's group to end before it releases the
 * recovery lock, and a job that hangs in a filesystem cannot always be killed. Nor may Ctrl-Z stop a command's job
 * while it holds a lock that smbd needs.
 */
#ifndef COTDB_JOB_H
#define COTDB_JOB_H

#include <stdint.h>
#include <sys/types.h>
#include "list.h"

#define JOB_EXIT_ERRNO                                                                             \
	128 /* plus an errno: the exit code of a child that could not begin its work */

/* All 0: no job */
struct job {
	LIST_ENTRY(job) link;
	pid_t pid;
	int out, err;
	int kill_pipe; /* when it is closed, the kernel kills the job's process group */
	bool has_ended;
	int status; /* as of wait() */
	uint64_t started_ms, cpu_ms;
};

/* A job of the daemon inherits no descriptor, because the engine's channel must close when cotdb-watch ends */
enum job_kind {
	JOB_PROMPT,   /* keeps the daemon's high priority */
	JOB_ORDINARY, /* has the priority of Pacemaker and smbd */
	JOB_COMMAND,  /* keeps a command's priority, and its descriptors above standard error */
};

/* The child runs work(arg) with empty standard input, and exits with the result. *j must not move until job_drop().
 * 0 or -errno */
int job_spawn(struct job *j, enum job_kind kind, int (*work)(void *arg), void *arg,
	      uint64_t now_ms);
/* Sets has_ended of the jobs that have ended, and forgets the strays that have died. It does not wait. */
void jobs_reap(void);
/* Waits until the job has ended, or until that time of monotonic_ms(); 0 does not wait. Returns whether it has
 * ended. */
bool job_wait(struct job *j, uint64_t deadline_ms);
/* Sends SIGKILL to the job and its children, unless it has ended */
void job_kill(const struct job *j);
/* Forgets the job; one that still runs is killed, and is a stray until it has died */
void job_drop(struct job *j);
size_t jobs_strays(void);
bool job_is_stray(pid_t pid);
/* fd_text() of j->out or j->err, but empty if that fails */
char *job_text(int fd, size_t *len);

#endif
