/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * nfs.h: cotdb-nfs-keeper, the parent process of one service address's NFS-Ganesha (doc/design/pacemaker.md).
 *
 *   main.c    the server's life: the lock on its records, its start and its stop
 *   grace.c   keeps the server in its grace period while another one is away
 *   probe.c   the monitor's NFS call
 */
#ifndef COTDB_NFS_H
#define COTDB_NFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <corosync/cpg.h>
#include "daemon/common/job.h"

/* ---- main.c ---- */

/* Logs a sentence about this server. Errors also go to standard error, where the agent finds them. */
void keeper_log(int level, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* argv ends with NULL, and PATH is searched. The job's has_ended is set at once if it cannot start. */
void keeper_spawn(struct job *j, const char *const *argv);
/* As job_drop(), also for such a job */
void keeper_forget(struct job *j);

/* ---- grace.c ---- */

struct grace {
	const char *bus, *agent; /* the server's D-Bus address; the path of ocf:cotdb:nfs */
	cpg_handle_t cpg;
	int fd;		/* of corosync; -1: not in the group */
	bool is_wanted; /* it should be there */
	uint64_t join_ms;

	bool is_holding; /* the grace period is renewed until Pacemaker has settled */
	uint64_t since_ms, event_ms, reminded_ms, renew_ms, ask_ms;
	struct job renewal, question;
	unsigned int failures; /* of renewals, in a row */

	bool owes_leaving, owes_in_grace; /* to be multicast */
	bool is_asked;			  /* a server waits for IN_GRACE */
	bool is_leaving;		  /* this server's LEAVING has come back */
	struct cpg_address member[CPG_MEMBERS_MAX], awaited[CPG_MEMBERS_MAX];
	size_t n_members, n_awaited;
};

/* Joins the group of all servers, which makes them all begin a grace period. That is repeated until it succeeds, and
 * whenever corosync has been away. */
void grace_join(struct grace *g);
void grace_leave(struct grace *g);
/* Does what is due, without waiting. Returns within how many ms it has to be called again; -1: only for an event. */
int grace_step(struct grace *g);
/* Whether the server cannot be put into its grace period, so that it must not go on */
bool grace_is_broken(const struct grace *g);
/* Asks the other servers to begin their grace period, and returns whether all have done so */
void grace_announce_leaving(struct grace *g);
bool grace_is_everywhere(const struct grace *g);

/* ---- probe.c ---- */

/* NULL if the server of that address answers, or else what is wrong, until the next call */
const char *probe_server(const char *address, unsigned int timeout_ms);

#endif
