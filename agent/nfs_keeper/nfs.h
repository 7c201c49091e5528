/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * nfs.h: cotdb-nfs-keeper, the parent process of one service address's NFS-Ganesha (doc/design/nfs.md).
 *
 *   main.c      the server's life: its start and its stop
 *   children.c  the programs that the keeper runs, and its log
 *   lock.c      the lock that one server of an address hands to the next
 *   ipv4.c      makes Ganesha keep to its address on a node without IPv6
 *   group.c     the keepers of all servers, as a group of corosync
 *   grace.c     keeps the server in its grace period while another one is away
 *   stall.c     suspends the server while a request in progress may get another server's lock
 *   probe.c     the monitor's NFS call
 *   steps.in    cotdb-nfs-steps: the parts of all this that are simpler in the shell
 *
 * The keeper never touches the cluster filesystem. Its children do, and the agent's stop does not wait for them.
 */
#ifndef COTDB_NFS_H
#define COTDB_NFS_H

#include <stddef.h>
#include <stdint.h>
#include <arpa/inet.h>
#include <corosync/cpg.h>
#include "daemon/common/job.h"

/* ---- children.c ---- */

/* steps: the path of cotdb-nfs-steps. Both strings have to last. */
void children_init(const char *address, const char *steps);
/* Logs a sentence about this server. Errors also go to standard error, where the agent finds them. */
void keeper_log(int level, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Replaces the word in the file "state", which the agent reads */
void keeper_state_write(const char *state);
/* Makes or removes an empty file, for the agent too */
void keeper_flag_write(const char *name, bool is_set);
/* A job of the kind JOB_COMMAND shares the agent's lock on the file "alive", so a stop waits for it. The job's
 * has_ended is set at once if it cannot start. */
void keeper_spawn(struct job *j, enum job_kind kind, int (*work)(void *arg), const void *arg);
/* Work for such a job. argv ends with NULL, and PATH is searched. */
int program_exec(void *argv);
/* The same for one of cotdb-nfs-steps, whose path is put in argv[0] */
int step_exec(void *argv);
/* Logs the first line of what a job that has failed wrote to standard error */
void keeper_log_failure(const struct job *j, int level, const char *otherwise);
/* As job_drop(), also for a job that could not start */
void keeper_forget(struct job *j);

/* ---- lock.c ---- */

/* Work for a job. Sends SIGUSR1 to its parent once the former server's locks are gone, and then holds the lock beside
 * the records until it is killed. SIGUSR2 says that Ganesha has exited, so that the next server need not pause. */
int records_lock_hold(void *records);

/* ---- ipv4.c ---- */

/* For the process that becomes Ganesha */
void ipv4_force_if_needed(const char *address);

/* ---- group.c ---- */

/* What the other servers do when this one starts or is gone. These letters are sent. */
enum standing {
	SOUND = 's',   /* they hold their grace period, and wait for it */
	FAILING = 'f', /* it has just failed: they hold it, but their wait does not begin anew */
	UNPROTECTED = 'u', /* it keeps failing: they ignore it, and its clients cannot reclaim */
};

enum group_event {
	MEMBER_STARTED,
	MEMBER_LEAVING, /* it waits for group_confirm() */
	MEMBER_GONE,
	GROUP_ENTERED, /* all members know this one's standing */
	GROUP_LOST,
};

struct member {
	uint32_t nodeid, pid;
	enum standing standing;
	char address[INET6_ADDRSTRLEN]; /* empty: it has not said; a keeper of 0.6 never does */
	uint64_t joined_ms;		/* 0 once MEMBER_STARTED is reported */
	bool is_awaited;		/* it has not confirmed this keeper's LEAVING */
};

struct group {
	const char *address;
	enum standing standing;
	void (*event)(struct group *g, enum group_event event, enum standing of);

	cpg_handle_t cpg;
	int fd;		/* of corosync; -1: not in the group */
	bool is_wanted; /* it should be there */
	uint64_t join_ms;
	bool owes_hello, owes_leaving, owes_in_grace; /* to be multicast */
	bool is_leaving;			      /* this keeper's LEAVING has come back */
	bool owes_ping, awaits_ping;
	unsigned int n_losses; /* of members together with their node, and of corosync */
	struct member member[CPG_MEMBERS_MAX];
	size_t n_members;
};

/* Does what is due, without waiting. While is_wanted, that includes joining, also after corosync has been away. */
void group_step(struct group *g);
/* Whether group_step() has work that no event announces */
bool group_is_busy(const struct group *g);
void group_leave(struct group *g);
void group_standing_set(struct group *g, enum standing standing);
/* Multicasts a message without a meaning; awaits_ping is set until it has come back */
void group_ping(struct group *g);
/* Says that this server is in its grace period */
void group_confirm(struct group *g);
/* Asks the other servers to begin their grace period, and returns whether all have done so */
void group_announce_leaving(struct group *g);
bool group_has_confirmed(const struct group *g);

/* ---- grace.c ---- */

struct grace {
	struct group group; /* first, so that its events find the rest */
	const char *bus;    /* the option of dbus-send for the server's D-Bus */

	bool is_holding;    /* the grace period is renewed until Pacemaker has settled */
	bool has_recovered; /* this server's first grace period has run its course */
	uint64_t since_ms, reminded_ms, renewed_ms;
	uint64_t
	    asked_ms; /* another server has been leaving or gone since; 0 after grace_confirm() */
	uint64_t patience_ms; /* until then, a server that should run is waited for */
	/* When these are due; 0: never */
	uint64_t renew_ms, ask_ms, expire_ms, validate_ms, sound_ms;
	uint64_t retry_ms; /* no expiry begins before */
	struct job renewal, question, expiry, validation;
	unsigned int failures; /* of renewals, in a row */
};

/* Joins the group of all servers, which makes them all begin a grace period */
void grace_join(struct grace *g);
/* Tells the servers that wait for it that this one grants no more locks */
void grace_confirm(struct grace *g);
/* Leaves the group unannounced, and forgets all but this server's name and standing */
void grace_reset(struct grace *g);
/* Does what is due, without waiting. Returns within how many ms it has to be called again; -1: only for an event. */
int grace_step(struct grace *g);
/* Whether the server cannot be put into its grace period, so that it must not go on */
bool grace_is_broken(const struct grace *g);

/* ---- stall.c ---- */

struct stall {
	const struct job *server; /* NULL: it is not watched */
	bool has_dlm, is_late;
	const char *taint; /* why it stays suspended until it is killed; NULL: it may go on */
	unsigned int n_losses;
	uint64_t sent_ms;
	uint64_t suspended_ms; /* since then; 0: it runs */
};

/* *server has to last */
void stall_watch(struct stall *s, const struct job *server);
/* Follows grace_step(), and returns the same */
int stall_step(struct stall *s, struct grace *g);

/* ---- probe.c ---- */

/* The exit codes of `cotdb-nfs-keeper probe` */
enum probe_result { PROBE_OK = 0, PROBE_UNREACHED = 1, PROBE_SILENT = 3, PROBE_WRONG = 4 };

/* Asks the server of that address. *why: what is wrong, until the next call */
enum probe_result probe_server(const char *address, unsigned int timeout_ms, const char **why);

#endif
