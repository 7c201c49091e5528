/* SPDX-License-Identifier: GPL-3.0-or-later */
/* supervisor_ask.h: a client of the supervisor socket (ipc.h), and of its run file's lock.
 *
 * After `make install` the agents' monitor and stop ask the supervisor of any release, and Pacemaker may fence the node
 * if they fail. So "status" and "stop" never change, and every member of the answer but "state" may be missing.
 */
#ifndef COTDB_SUPERVISOR_ASK_H
#define COTDB_SUPERVISOR_ASK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include "ipc.h"
#include "lib/reason.h"

#define SUPERVISOR_ANSWER_SIZE 65536

/* The answer, read */
struct supervisor_answer {
	enum {
		SUPERVISOR_ACTIVE,
		SUPERVISOR_STARTING,
		SUPERVISOR_DEGRADED,
		SUPERVISOR_STOPPING,
		SUPERVISOR_FAILED
	} state;
	enum reason reason;
	bool is_final;
	int ocf;
	pid_t pid, engine_pid;
	char socket[128]; /* of Samba and the ctdb command; "": release 0.1 does not tell */
	char text[512];
	char refusal[512]; /* of a reload; "": none */
};

/* Sends request ("status", "wait MS", "stop", a reload) to the supervisor of run_dir and waits at most
 * timeout_ms for the JSON text, which is put into text with a NUL. 0; -ENOENT, -ECONNREFUSED:
 * nobody listens; -ETIMEDOUT; -ECONNRESET: it ended without an answer; -EMSGSIZE; -errno */
int supervisor_ask_text(const char *run_dir, const char *request, unsigned int timeout_ms,
			char *text, size_t size);
/* The same, read; -EBADMSG: no valid answer */
int supervisor_ask(const char *run_dir, const char *request, unsigned int timeout_ms,
		   struct supervisor_answer *a);
/* Reads such a text; 0 or -EBADMSG */
int supervisor_answer_parse(const char *text, struct supervisor_answer *a);
/* Whether a supervisor holds the lock of run_dir's run file: 1, 0, or -errno */
int supervisor_is_locked(const char *run_dir);

static inline bool reason_is_cold(enum reason reason)
{
	return reason == REASON_COLD_START || reason == REASON_FIRST_START;
}

/* Whether the answer's waiting_ms starts anew when this reason ends. It runs on through all other changes. */
static inline bool reason_restarts_wait(enum reason reason)
{
	return reason == REASON_NONE || reason_is_cold(reason);
}

#endif
