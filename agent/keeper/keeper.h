/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keeper.h: cotdb-smbd-keeper, what the OCF agent of smbd is built on.
 *
 * The keeper is the process above smbd (and above winbindd and samba-dcerpcd, if they are wanted). It is made the one that
 * inherits whatever loses its parent below it, so that it always knows every process of this smbd
 * and no other, and it hears at once when smbd ends. Then it ends what is left and tells Pacemaker.
 * Only where smbd has ended because the daemon's engine did, it starts smbd again itself, on the next
 * engine. It holds a POSIX lock on its run file as long as it lives: who holds it is the keeper. If it
 * dies, smbd and winbindd end by themselves, because their standard input does.
 */
#ifndef COTDB_AGENT_KEEPER_H
#define COTDB_AGENT_KEEPER_H

#include <limits.h>
#include <stdio.h>
#include <sys/types.h>
#include <sys/un.h>
#include "lib/smbd/keeper_file.h"
#include "lib/smbd/probe.h"

enum keeper_reason {
#define REASON(id, ocf, text) KEEPER_##id,
#include "agent/keeper/reason.def"
#undef REASON
	KEEPER_REASONS
};

struct keeper_row {
	int ocf;
	const char *text;
};
extern const struct keeper_row keeper_table[KEEPER_REASONS];

struct keeper_options {
	const char *name;    /* of the resource; names the run file, too */
	const char *run_dir; /* of the run file */
	unsigned int timeout_ms;
	const char *socket; /* check and start: where this smbd looks for the daemon */
	/* start and status; a status takes those of the start where they are not given: */
	const char *address;	     /* where smbd is to answer; "": wherever it listens */
	unsigned int port;	     /* that it should have; another one will do if it has not */
	unsigned long max_processes; /* Samba's "max smbd processes"; 0: no limit is known */
	/* start alone: */
	const char *smbd, *config;
	const char *installed; /* smbd's version; "": not known */
	const char *version;   /* the one that it claims; NULL or "": others may run beside it */
	const char *modules;   /* for PRELOAD_MODULES */
	const char *winbindd;  /* NULL: without */
	const char *dcerpcd;   /* samba-dcerpcd; NULL: smbd starts it itself when it is needed */
	const char *lock_dir;  /* Samba's "lock directory" */
	const char *log;       /* Samba's "log file", with its variables; "": not set */
	enum keeper_interfaces interfaces;
	const char *node; /* Pacemaker's name of this node; NULL: nobody is told */
	char **more;	  /* arguments for smbd, NULL at the end */
	FILE *out;	  /* where the sentence goes */
};

/* Exit codes beside those of OCF, for results about which the agent has more to decide. smbd.in has the same numbers. */
enum keeper_exit {
	/* A start has failed because of what happened just then, such as the end of the daemon's engine */
	KEEPER_TRY_AGAIN = 75,
	/* A start has timed out before smbd listened */
	KEEPER_EXIT_NOT_LISTENING = 76,
	/* A status: smbd has closed the connection, and no limit that was given explains that */
	KEEPER_EXIT_CLOSES = 77,
	/* A status: KEEPER_WAITS */
	KEEPER_EXIT_CLUSTER_WAITS = 78,
};

/* Each prints one sentence and returns an OCF exit code or one of those, within timeout_ms.
 * start   starts smbd unless it runs, and waits until it answers
 * status  whether smbd runs, and it and the others answer
 * stop    ends every process of this smbd, by force what does not go; an smbd that was not started
 *         here is told of and left alone
 * ready   fails while a persistent database waits for its newest version
 * recall  has Pacemaker start smbd anew when the daemon is active and ready; returns at once, and says nothing
 * check   whether smbd looks for the daemon where that listens; also if none runs */
int keeper_start(const struct keeper_options *o);
int keeper_status(const struct keeper_options *o);
int keeper_stop(const struct keeper_options *o);
int keeper_ready(const struct keeper_options *o);
int keeper_recall(const struct keeper_options *o);
int keeper_check(const struct keeper_options *o);

/* The keeper itself, in a process of its own; *err: where smbd's first words go. Returns when all
 * has ended: an exit code */
int keeper_run(const struct keeper_options *o, int err);

/* What is in the environment of all that this keeper starts: VARIABLE=NUMBER.START */
#define KEEPER_VARIABLE "COTDB_SMBD_KEEPER"
#define KEEPER_MARK	64 /* bytes */
void keeper_mark(const struct process *keeper, char mark[KEEPER_MARK]);

/* Writes the run file. started_by: NULL where there is nothing that it could be asked for */
int keeper_note(int fd, const struct keeper_options *o, enum keeper_state state, const char *words,
		const struct keeper_id *started_by);

/* A warning for syslog. It never waits, and may drop the line. */
void keeper_log(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Call it now and then: logs how many lines were dropped, as soon as that is possible */
void keeper_log_dropped(void);

/* ---- processes without a keeper (left.c) ----------------------------------------------- */

/* The earlier of two times */
uint64_t keeper_earlier(uint64_t a, uint64_t b);

enum keeper_whose { KEEPER_OURS, KEEPER_FOREIGNERS };
/* Who is there of these: winbindd may be somebody else's when this resource has none, and then is
 * nobody's concern */
int keeper_holders(const char *lock_dir, bool has_winbindd, const struct keeper_id *started_by,
		   enum keeper_whose which, struct process_list *l);
/* Whether the run file tells of a smbd of which something may be left; what is */
bool keeper_may_have_left(const struct keeper_file *f);
int keeper_left_of(const struct keeper_options *o, const struct keeper_file *f,
		   struct process_list *l);
/* Kills what is left until nothing is, or the time is up (-EBUSY); *l is what is left then */
int keeper_kill_left(const struct keeper_options *o, const struct keeper_file *f,
		     struct process_list *l, uint64_t deadline_ms);

/* ---- does smbd answer? ------------------------------------------------------------------------ */

struct keeper_answer {
	enum smb_probe_result result;
	bool
	    is_alive; /* it answers, if only with a refusal; or it closes new connections, and has clients */
	bool is_not_listening; /* where it should, so it was not asked */
	char text[256];	       /* where it was asked, and what it said */
};
/* Asks the smbd that the run file tells of; ends within timeout_ms. 0 or -errno */
int keeper_ask(const struct keeper_file *f, enum smb_probe_depth depth, unsigned int timeout_ms,
	       struct keeper_answer *a);
/* Whether smbd has closed the connection because it has as many processes as it may */
bool keeper_is_full(const struct keeper_options *o, const struct keeper_file *f,
		    const struct keeper_answer *a);
/* Whether winbindd or samba-dcerpcd has its socket; *at: that */
bool keeper_has_socket(const struct keeper_file *f, enum keeper_daemon which,
		       struct sockaddr_un *at);
/* Whether it has one, and takes no connection there within timeout_ms */
bool keeper_is_silent(const struct keeper_file *f, enum keeper_daemon which,
		      unsigned int timeout_ms);
/* Whether another program listens where this smbd will (f: NULL) or does; text: who, and where */
bool keeper_has_rival(const struct keeper_options *o, const struct keeper_file *f, char *text,
		      size_t size);

/* ---- does anything hang? (health.c) ---------------------------------------------------- */

/* Asks all daemons that the run file tells of; ends within timeout_ms. An enum keeper_reason, with its
 * details in a->text and what smbd said in a->result; or -errno */
int keeper_health(const char *run_dir, const struct keeper_file *f, unsigned int timeout_ms,
		  struct keeper_answer *a);

/* ---- the daemon's engine --------------------------------------------------------------------- */

struct keeper_engine {
	pid_t pid;
	int pidfd; /* -1: none is known */
};
/* The one that runs now; *e: empty, or an earlier one. 0, or -errno: none is known then */
int keeper_engine_open(const char *run_dir, struct keeper_engine *e);
void keeper_engine_close(struct keeper_engine *e);
bool keeper_engine_has_ended(const struct keeper_engine *e);

enum keeper_engine_next {
	KEEPER_ENGINE_COMES,
	KEEPER_ENGINE_ACTIVE,
	KEEPER_ENGINE_NONE, /* the daemon was stopped, or has failed */
};
/* What follows the one that has ended */
enum keeper_engine_next keeper_engine_next(const char *run_dir, const struct keeper_engine *old);

enum keeper_holdup {
	KEEPER_HOLDUP_NONE,
	KEEPER_HOLDUP_HERE,    /* a process of this node keeps a lock that others wait for */
	KEEPER_HOLDUP_CLUSTER, /* the daemon or another node; text: what */
};
/* What keeps the daemon's clients waiting now; ends within timeout_ms */
enum keeper_holdup keeper_engine_holdup(const char *run_dir, unsigned int timeout_ms, char *text,
					size_t size);
/* 1: a persistent database waits for its newest version, and text says which; 0: none does; or -errno */
int keeper_engine_lacks_data(const char *run_dir, unsigned int timeout_ms, char *text, size_t size);

#endif
