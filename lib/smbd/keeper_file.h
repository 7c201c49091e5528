/* SPDX-License-Identifier: GPL-3.0-or-later */
/* keeper_file.h: the run file, in which the keeper of an smbd notes what it has started */
#ifndef COTDB_SMBD_KEEPER_FILE_H
#define COTDB_SMBD_KEEPER_FILE_H

#include <limits.h>
#include <sys/types.h>
#include "process.h"

/* What smb.conf says about where smbd listens */
enum keeper_interfaces {
	KEEPER_INTERFACES_ALL,
	KEEPER_INTERFACES_FIXED,   /* at the addresses that some interfaces had at its start */
	KEEPER_INTERFACES_DYNAMIC, /* it follows those interfaces' addresses (Samba 4.21) */
	KEEPER_INTERFACES
};
extern const char *const keeper_interfaces_names[KEEPER_INTERFACES];

enum keeper_state {
	KEEPER_STATE_NONE,    /* there is no run file, or none that can be read */
	KEEPER_STATE_RUNNING, /* or, without a keeper: it was killed */
	KEEPER_STATE_ENDING,  /* words: why */
	KEEPER_STATE_WAITING, /* it has ended with the daemon's engine, and waits for the next one */
	KEEPER_STATE_ENDED,   /* by itself; words: why */
	KEEPER_STATE_STOPPED, /* on request, and no process is left */
};

enum keeper_daemon { KEEPER_SMBD, KEEPER_WINBINDD, KEEPER_DCERPCD, KEEPER_DAEMONS };
extern const char *const keeper_daemon_names[KEEPER_DAEMONS];

/* The keeper that started smbd, which may be dead: its pid (0: not known) and start time, and the sessions that its
 * daemons lead (0: none) */
struct keeper_id {
	struct process keeper;
	pid_t session[KEEPER_DAEMONS];
};

struct keeper_file {
	pid_t keeper; /* 0: nobody holds the lock */
	struct keeper_id started_by;
	enum keeper_state state;
	unsigned int port;
	enum keeper_interfaces interfaces;
	char address[64], lock_dir[PATH_MAX], words[256];
};

/* name: the resource's. 0 or -errno; a missing file is not an error */
[[nodiscard]] int keeper_file_read(const char *run_dir, const char *name, struct keeper_file *f);
/* Takes the lock: the file descriptor, or -errno (-EBUSY: another keeper has it) */
[[nodiscard]] int keeper_file_lock(const char *run_dir, const char *name);
/* As run_file_restore(), for the descriptor of keeper_file_lock() */
[[nodiscard]] int keeper_file_restore(int *fd, const char *run_dir, const char *name);
/* Writes all but f->keeper. 0 or -errno */
[[nodiscard]] int keeper_file_write(int fd, const struct keeper_file *f);

#endif
