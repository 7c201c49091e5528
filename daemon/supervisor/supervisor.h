/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor.h: the parts of sbin/cotdbd. One loop; every handler of an event ends with
 * supervisor_after_event(), which does what the state machine (daemon/core/supervisor/supervise.h) has asked
 * for and arms the one timer.
 *
 *   supervisor_main.c     command line, into the background
 *   supervisor.c          the loop, and the state machine's hands
 *   supervisor_start.c    what has to be so before anything is started
 *   supervisor_engine.c   the engine: start, channel, end, reaping
 *   supervisor_files.c    makes its files in run_dir again when they have been removed
 *   supervisor_group.c    the CPG group of the supervisors: LEFT and REVOKED
 *   supervisor_roster.c   ... and what each of them runs
 *   supervisor_reclock.c  what an engine leaves behind of the recovery lock
 *   supervisor_reload.c   new options while it runs
 *   supervisor_shutdown.c corosync announces its shutdown
 *   supervisor_socket.c   the socket for the OCF agent and the admin
 */
#ifndef COTDB_SUPERVISOR_H
#define COTDB_SUPERVISOR_H

#include <stdint.h>
#include <sys/types.h>
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include "daemon/core/supervisor/past.h"
#include "daemon/core/supervisor/supervise.h"
#include "daemon/common/cpg_members.h"
#include "daemon/common/ipc.h"
#include "persist_writer.h"
#include "retire.h"
#include "daemon/common/loop.h"
#include "daemon/common/options.h"
#include "daemon/common/socket_path.h"
#include "daemon/common/space.h"
#include "lib/monotonic.h"

#define SUPERVISOR_NEVER UINT64_MAX
/* With a quorum device corosync takes no messages while it synchronises, for
 * quorum.device.sync_timeout at most: 30 s by default (votequorum(5); votequorum_sync_process() in
 * its exec/votequorum.c) */
#define GROUP_SYNC_MS	      35000U
#define SUPERVISOR_OUTBOX_MAX 64U
#define SUPERVISOR_PID_FILE   "cotdbd.pid"

/* What the engine reports about itself */
struct engine_state {
	bool is_known;
	enum reason reason;
	bool is_active;
	uint32_t generation, leader_pnn;
	char text[256];
};

struct supervisor_engine {
	pid_t pid; /* also its process group; 0: none */
	uint64_t boot_id;
	int fd; /* its channel, -1: none */
	bool is_reaped;
	enum reason last; /* IPC_ENGINE_LAST */
	char last_text[256];
	struct engine_state state;
	pid_t
	    *clients; /* processes that were connected, those that are gone now and then left out */
	size_t clients_n, clients_size;
};

struct group_message {
	uint32_t type;
	struct incarnation inc;
	size_t roster_len; /* of a GROUP_ROSTER: what core/supervisor/roster.c says */
	uint8_t roster[ROSTER_MESSAGE];
};

struct supervisor_group {
	cpg_handle_t handle;
	int fd; /* -1: not connected */
	struct cpg_members members;
	struct group_message outbox[SUPERVISOR_OUTBOX_MAX]; /* corosync did not take them yet */
	size_t outbox_n;
	uint64_t retry_ms;
	uint64_t sent, delivered; /* of our own messages */
};

struct reclock_leave {
	pid_t engine_group;   /* has to be gone first */
	pid_t pid;	      /* of the process that does it; 0: not started yet */
	uint64_t deadline_ms; /* 0: there is nothing to wait for */
};

struct supervisor_shutdown {
	corosync_cfg_handle_t handle;
	int fd;
	uint64_t deadline_ms; /* corosync waits no longer for the daemon's end; 0: it stays */
};

struct supervisor_client;

struct supervisor {
	struct loop *loop;
	loop_timer timer;
	struct options options;
	char engine_path[4200];
	uint32_t nodeid, pnn;
	char node_name[CORE_NAME_SIZE];
	struct supervise *machine;

	int run_lock_fd; /* closing it would give the run-file lock away */
	int pid_fd;
	uint64_t files_look_ms; /* when to look at run_dir again */
	int files_error;	/* as last logged */
	struct supervisor_engine engine;
	struct supervisor_group group;
	struct past past;
	struct persist_writer writer;
	struct reclock_leave leave;
	struct supervisor_shutdown shutdown;

	struct socket_listener listener;
	struct supervisor_client *clients;
	size_t clients_n;

	uint64_t skipped_ms; /* of monotonic_pauses, at the last look */
	bool was_active;
	uint64_t since_ms;	   /* of the state that status shows */
	uint64_t waiting_since_ms; /* see reason_restarts_wait() */
	const char *shown_state;
	enum reason shown_reason;

	/* asked for by the state machine, done in supervisor_after_event() */
	bool is_engine_wanted, is_engine_ended;
	struct retire *retire;
	int retire_error;
	struct space_files had; /* the databases of the last engine */
	char room_text[512];	/* what is missing for another engine; "": nothing */
	bool is_exiting;
	enum reason exit_reason;
	uint64_t exit_begin_ms;
};

/* Why the daemon cannot start: REASON_NONE, or a reason and a sentence */
struct start_error {
	enum reason why;
	char text[512];
};

/* supervisor.c */
/* All checks, then everything is set up; why it cannot be, with a sentence, or REASON_NONE */
int supervisor_begin(struct supervisor *s, struct start_error *e);
/* Until the end; the exit code */
int supervisor_run(struct supervisor *s);
void supervisor_after_event(struct supervisor *s);

/* supervisor_start.c. Each returns e->why. */
int start_options_check(const struct options *o, struct start_error *e);
int start_folders_make(const struct options *o, struct start_error *e);
int start_run_lock(struct supervisor *s, struct start_error *e);
int start_world_check(struct supervisor *s, struct start_error *e);
int start_corosync(struct supervisor *s, struct start_error *e);
void start_protect(void);
int start_pid_file(struct supervisor *s, struct start_error *e);

/* supervisor_engine.c */
void engine_launch(struct supervisor *s); /* reports to the state machine */
void engine_ask_stop(struct supervisor *s);
void engine_kill(struct supervisor *s);
/* A child was reaped; whether it was the engine */
bool engine_reaped(struct supervisor *s, pid_t pid, int status);
/* After children were reaped: notices that engine and workers are gone */
void engine_check_ended(struct supervisor *s);
/* Reads what is in the channel now */
void engine_drain(struct supervisor *s);
void engine_tell_resolved(struct supervisor *s, struct resolved r);
void engine_tell_supervisor(struct supervisor *s, struct pnn pnn, bool is_present, bool has_told);
void engine_tell_started(struct supervisor *s, struct incarnation inc);
void engine_tell_written(struct supervisor *s, uint32_t generation);
void engine_tell_options(struct supervisor *s, const char *lines);
uint64_t engine_boot_id_make(void);
void engine_forget_clients(struct supervisor *s);

/* supervisor_files.c */
void supervisor_files_restore(struct supervisor *s); /* after every event */

/* supervisor_group.c */
/* Whether a start that began at begin_ms asks corosync again after this answer; if so, pauses */
bool group_pause_for_retry(uint64_t begin_ms, cs_error_t err);
int group_join(struct supervisor *s, uint64_t begin_ms, struct start_error *e);
int group_watch(struct supervisor *s);
void group_tell_roster(struct supervisor *s, const void *msg, size_t len);
void group_announce(struct supervisor *s, struct incarnation inc, bool is_left);
/* Everything sent was delivered, or cannot be any more */
bool group_is_quiet(const struct supervisor *s);
void group_retry(struct supervisor *s);
/* is_clean: nothing of this node is left behind; corosync reports that to the others */
void group_leave(struct supervisor *s, bool is_clean);

/* supervisor_roster.c */
void supervisor_roster_begin(struct supervisor *s, cmap_handle_t map);
void supervisor_roster_ring(struct supervisor *s, const uint32_t *nodeid, size_t n);

/* supervisor_reclock.c */
void reclock_leave_begin(struct supervisor *s, pid_t engine_group);
void reclock_leave_progress(struct supervisor *s); /* after every event */
bool reclock_is_leaving(const struct supervisor *s);

/* supervisor_reload.c */
/* What the state machine needs of the options */
struct supervise_config supervisor_config(const struct supervisor *s);
/* lines: of options_lines(). REASON_NONE, or e->why: then nothing has changed */
int supervisor_reload(struct supervisor *s, const char *lines, struct start_error *e);

/* supervisor_shutdown.c */
int shutdown_track(struct supervisor *s, uint64_t begin_ms, struct start_error *e);
int shutdown_watch(struct supervisor *s);
/* The last thing that the daemon does: corosync may end now */
void shutdown_allow(struct supervisor *s);
/* That deadline, or corosync's if it shuts down earlier */
static inline uint64_t shutdown_limit_ms(const struct supervisor *s, uint64_t deadline_ms)
{
	uint64_t limit_ms = s->shutdown.deadline_ms;

	return limit_ms != 0 && limit_ms < deadline_ms ? limit_ms : deadline_ms;
}

/* supervisor_socket.c */
int supervisor_socket_open(struct supervisor *s, struct start_error *e);
int supervisor_socket_watch(struct supervisor *s);
/* 0: its file is still there; 1: it was made again; -errno */
int supervisor_socket_restore(struct supervisor *s);
void supervisor_socket_progress(struct supervisor *s); /* answers what waits, when it is time */
uint64_t supervisor_socket_deadline_ms(const struct supervisor *s);
/* Answers all that wait, with how it ends */
void supervisor_socket_close(struct supervisor *s);

#endif
