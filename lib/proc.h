/* SPDX-License-Identifier: GPL-3.0-or-later */
/* proc.h: processes as /proc has them (proc(5)) */
#ifndef COTDB_PROC_H
#define COTDB_PROC_H

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* A pid can be reused, but pid and start time together are unique */
struct process {
	pid_t pid, parent, group, session;
	uint64_t start; /* in the kernel's ticks since boot */
	char state, program[64];
};

/* The next process in "/proc", or in another directory with a file for each; 0 at the end */
pid_t proc_next(DIR *proc);
/* The start of a file of /proc/PID, as text; "" when the process is gone */
void proc_read(pid_t pid, const char *name, char *text, size_t size);
/* /proc/PID/stat; false when the process is gone */
bool proc_stat(pid_t pid, struct process *p);
/* The value after "NAME:" in /proc/PID/status; "" when there is no such line */
void proc_status(pid_t pid, const char *name, char *value, size_t size);

#endif
