/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * run.c: the process above smbd (keeper.h): starts winbindd and smbd, waits for the end of
 * either or for SIGTERM, and ends all that is below it.
 *
 * How things end: TERM to smbd and winbindd, whose children see the end of their parent and go,
 * too; a moment later TERM to whatever is still there; then KILL, which also ends a process that is
 * stopped or waits for a database that is frozen. What is killed leaves its children to the keeper,
 * so passes over the tree go on until it is empty.
 *
 * Where smbd or winbindd has ended because the daemon's engine did (engine.c), the keeper
 * starts both again when the next engine is active. That is not waited for longer than RESTART_MS,
 * for the addresses of the file service are on this node meanwhile, and not done twice within
 * RESTART_REST_MS: then it is Pacemaker's turn, too. So it is if Samba has been updated meanwhile,
 * because only the agent's start compares the versions.
 *
 * Until a start has succeeded (SIGUSR1), an end is its failure, and Pacemaker hears of it by that: it
 * waits for the failure-timeout then, as it does not where a running smbd ends.
 *
 * Pacemaker is told when smbd ends by itself, before anything else is done: it needs a moment to
 * come with its stop, and finds all ended by then. crm_resource may wait for a cluster that is
 * busy, so a try that takes too long is ended and the next one begins: 52 seconds, then the next
 * monitor has to find out. The agent's node attribute is deleted at the same time, so that Pacemaker
 * moves the addresses before it begins a stop or start that may hang. What KILL does not end does
 * not keep the keeper from telling.
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/socket_path.h"
#include "lib/smbd/build.h"
#include "lib/smbd/crash.h"
#include "lib/smbd/process.h"
#include "lib/smbd/version.h"
#include "lib/compat.h"
#include "lib/run_file.h"
#include "preload.h"

#define GRACE_ASKED_MS                                                                             \
	5000U /* until KILL, when a stop was asked for; anew whenever a process ends */
#define GRACE_MAX_MS	 30000U
#define GRACE_FAILED_MS	 1000U /* when smbd has ended by itself */
#define PARENTS_MS	 200U  /* TERM goes to smbd and winbindd alone that long */
#define KILLED_MS	 5000U /* what KILL does not end in that time stays */
#define PASS_MS		 50U
#define TELL_TRIES	 5
#define TELL_MS		 10000U /* what one try may take */
#define TELL_AGAIN_MS	 500U
#define NO_SUCH_RESOURCE 105 /* exit code of crm_resource (CRM_EX_NOSUCH) */
#define RESTART_MS	 2000U
#define RESTART_REST_MS	 10000U
#define MAX_ARGS	 64

struct keeper {
	const struct keeper_options *o;
	struct process self;
	struct keeper_id id;
	char mark[KEEPER_MARK]; /* in the environment */
	int run_fd, err, signal_fd;
	struct smbd_build build;
	int version_fd; /* of SMBD_BUILD_FILE; negative: none */
	char version_path[PATH_MAX];
	char link_target
	    [PATH_MAX]; /* of the path at which smbd looks for the daemon; "": it is no link */
	int alive[2];	/* the pipe that is the daemons' standard input */
	pid_t pid[KEEPER_DAEMONS]; /* 0: not started, or gone */
	pid_t teller;		   /* crm_resource */
	pid_t withdrawer;	   /* attrd_updater */
	int tells_left;
	uint64_t tell_at_ms, tell_until_ms; /* the next try; the end of this one */
	bool is_asked;			    /* to stop */
	bool has_started; /* the start has succeeded: it tells no more of an end */
	uint64_t end_since_ms, end_grace_ms; /* since 0: smbd runs */
	size_t end_fewest;		     /* processes that were left at a look */
	uint64_t kill_since_ms;		     /* 0: nobody has to be killed */
	struct keeper_engine engine;	     /* that smbd was started on */
	uint64_t restart_until_ms;	     /* 0: smbd is not to be started again */
	uint64_t restarted_ms;		     /* by monotonic_ms(); 0: it never was */
	struct process_clock clock;	     /* of all other times */
	char words[256];
};

void keeper_mark(const struct process *keeper, char mark[KEEPER_MARK])
{
	(void)snprintf(mark, KEEPER_MARK, KEEPER_VARIABLE "=%d.%" PRIu64, keeper->pid,
		       keeper->start);
}

int keeper_note(int fd, const struct keeper_options *o, enum keeper_state state, const char *words,
		const struct keeper_id *started_by)
{
	struct keeper_file f = { .state = state, .port = o->port, .interfaces = o->interfaces };

	if (started_by != NULL)
		f.started_by = *started_by;
	(void)snprintf(f.address, sizeof(f.address), "%s", o->address);
	(void)snprintf(f.words, sizeof(f.words), "%s", words);
	if (snprintf(f.lock_dir, sizeof(f.lock_dir), "%s", o->lock_dir) >= (int)sizeof(f.lock_dir))
		return -ENAMETOOLONG;
	return keeper_file_write(fd, &f);
}

static uint64_t awake_ms(struct keeper *k)
{
	return process_awake_ms(&k->clock, monotonic_ms());
}

/* In a child: what it inherits is its standard input, output and error alone. In a session of its
 * own: smbd and winbindd, when they end by SIGTERM, send it to their whole process group. */
static void exec_program(int in, int out, char *const *argv)
{
	sigset_t none;

	(void)setsid();
	(void)sigemptyset(&none);
	for (int s = 1; s < NSIG; s++)
		(void)signal(s, SIG_DFL);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	if (dup2(in, STDIN_FILENO) < 0 || dup2(out, STDOUT_FILENO) < 0 ||
	    dup2(out, STDERR_FILENO) < 0)
		_exit(127);
	(void)close_range(STDERR_FILENO + 1, ~0U, 0);
	(void)execvp(argv[0], argv);
	dprintf(STDERR_FILENO, "cannot start %s: %s\n", argv[0], strerror(errno));
	_exit(127);
}

static pid_t spawn(int in, int out, char *const *argv)
{
	pid_t pid = fork();

	if (pid == 0)
		exec_program(in, out, argv);
	return pid < 0 ? -errno : pid;
}

/* In the child. Samba also starts without the library. */
static void preload_request(const char *modules)
{
	const char *others = getenv("LD_PRELOAD");
	char *list;

	if (asprintf(&list, "%s%s" PRELOAD_PATH, others != NULL ? others : "",
		     others != NULL ? ":" : "") < 0)
		return;
	(void)setenv("LD_PRELOAD", list, 1);
	(void)setenv(PRELOAD_MODULES, modules, 1);
	free(list);
}

/* smbd does not need this, but several that start together with a new version may take longer without it */
static void claim_prepare(const struct keeper_options *o)
{
	const int rc = smbd_version_prepare(o->socket, o->version);

	if (rc == -EBADMSG || rc == -ENOTSUP)
		keeper_log("Samba's record of its version has an unknown format, and is left to "
			   "smbd | version=%s",
			   o->version);
}

/* The child prepares the claim, so that the start's timeout and a stop cover that wait. If it fails, smbd tries alone. */
static void daemon_exec(const struct keeper *k, int which, char *const *argv)
{
	if (which == KEEPER_SMBD)
		claim_prepare(k->o);
	if (which == KEEPER_SMBD && k->o->socket != NULL)
		(void)setenv(PRELOAD_SOCKET, k->o->socket, 1);
	preload_request(k->o->modules);
	exec_program(k->alive[0], k->err, argv);
}

static int daemon_start(struct keeper *k, int which, const char *program, char **more)
{
	char config[PATH_MAX + 32];
	char *argv[MAX_ARGS] = { (char *)(uintptr_t)program, (char *)(uintptr_t) "--foreground",
				 (char *)(uintptr_t) "--no-process-group", config };
	size_t n = 4;
	pid_t pid;

	(void)snprintf(config, sizeof(config), "--configfile=%s", k->o->config);
	for (; more != NULL && *more != NULL; more++) {
		if (n == MAX_ARGS - 1)
			return -E2BIG;
		argv[n++] = *more;
	}
	pid = fork();
	if (pid < 0)
		return -errno;
	if (pid == 0)
		daemon_exec(k, which, argv);
	k->pid[which] = k->id.session[which] = pid;
	return keeper_note(k->run_fd, k->o, KEEPER_STATE_RUNNING, "", &k->id);
}

static void tell_pacemaker(struct keeper *k)
{
	char *argv[] = { (char *)(uintptr_t) "crm_resource",
			 (char *)(uintptr_t) "--fail",
			 (char *)(uintptr_t) "--resource",
			 (char *)(uintptr_t)k->o->name,
			 (char *)(uintptr_t) "--node",
			 (char *)(uintptr_t)k->o->node,
			 NULL };
	int null;

	k->tells_left--;
	k->tell_at_ms = awake_ms(k) + TELL_AGAIN_MS;
	k->tell_until_ms = awake_ms(k) + TELL_MS;
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null < 0)
		return;
	k->teller = spawn(null, null, argv);
	if (k->teller < 0)
		k->teller = 0;
	(void)close(null);
}

static void attribute_withdraw(struct keeper *k)
{
	char name[NAME_MAX];
	char *argv[] = { (char *)(uintptr_t) "attrd_updater", (char *)(uintptr_t) "--name", name,
			 (char *)(uintptr_t) "--delete", NULL };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0)
		return;
	(void)snprintf(name, sizeof(name), "smbd-%.*s", (int)strcspn(k->o->name, ":"), k->o->name);
	k->withdrawer = spawn(null, null, argv);
	if (k->withdrawer < 0)
		k->withdrawer = 0;
	(void)close(null);
}

static void tell_begin(struct keeper *k)
{
	k->restart_until_ms = 0;
	if (k->o->node != NULL && k->has_started) {
		k->tells_left = TELL_TRIES;
		attribute_withdraw(k);
		tell_pacemaker(k);
	}
}

static bool may_restart(const struct keeper *k)
{
	return (k->restarted_ms == 0 || monotonic_ms() - k->restarted_ms >= RESTART_REST_MS) &&
	       !smbd_build_is_replaced(&k->build, k->o->smbd) &&
	       keeper_engine_has_ended(&k->engine);
}

/* smbd is to end from now on; words: why, if nobody asked for it */
static void end_begin(struct keeper *k, uint64_t grace_ms, const char *words)
{
	k->end_since_ms = awake_ms(k);
	k->end_grace_ms = grace_ms;
	k->end_fewest = SIZE_MAX;
	if (words == NULL)
		return;
	(void)snprintf(k->words, sizeof(k->words), "%s", words);
	if (may_restart(k))
		k->restart_until_ms = k->end_since_ms + RESTART_MS;
	else
		tell_begin(k);
	(void)keeper_note(k->run_fd, k->o,
			  k->restart_until_ms != 0 ? KEEPER_STATE_WAITING : KEEPER_STATE_ENDING,
			  k->words, &k->id);
}

static void daemon_ended(struct keeper *k, int which, int status)
{
	const pid_t pid = k->pid[which];
	char words[128];

	k->pid[which] = 0;
	if (k->end_since_ms != 0)
		return;
	if (WIFSIGNALED(status))
		(void)snprintf(words, sizeof(words), "%s was killed by signal %d",
			       keeper_daemon_names[which], WTERMSIG(status));
	else
		(void)snprintf(words, sizeof(words), "%s exited with code %d",
			       keeper_daemon_names[which], WEXITSTATUS(status));
	end_begin(k, GRACE_FAILED_MS, words);
	/* The main process also exits with an error if it cannot start, or has lost the engine */
	if (which == KEEPER_SMBD && WIFSIGNALED(status) && smbd_has_crashed(status) &&
	    k->restart_until_ms == 0 && k->o->socket != NULL)
		smbd_crash_report(k->o->socket, pid, status, pid);
}

static void teller_ended(struct keeper *k, int status)
{
	k->teller = 0;
	if (WIFEXITED(status) &&
	    (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == NO_SUCH_RESOURCE))
		k->tells_left = 0;
	k->tell_at_ms = awake_ms(k) + TELL_AGAIN_MS;
}

/* Everything below the keeper that has ended comes here in the end, strangers too */
static void reap(struct keeper *k)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == k->teller)
			teller_ended(k, status);
		if (pid == k->withdrawer)
			k->withdrawer = 0;
		for (int i = 0; i < KEEPER_DAEMONS; i++) {
			if (pid == k->pid[i])
				daemon_ended(k, i, status);
		}
	}
}

static void on_signal(struct keeper *k)
{
	struct signalfd_siginfo info;

	while (read(k->signal_fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
		if (info.ssi_signo == SIGUSR1 && !k->has_started) {
			k->has_started = true;
			if (k->words[0] != '\0' && k->restart_until_ms == 0 && !k->is_asked)
				tell_begin(k); /* it ended in the very moment */
		}
		if (info.ssi_signo == SIGTERM && !k->is_asked) {
			k->is_asked = true;
			if (k->end_since_ms == 0)
				end_begin(k, GRACE_ASKED_MS, NULL);
		}
	}
	reap(k);
}

/* What is below the keeper and has to end: all but those that talk to Pacemaker, as long as they
 * have time for that */
static int remaining(struct keeper *k, struct process_list *l)
{
	bool may_tell = !k->is_asked && awake_ms(k) < k->tell_until_ms;
	int error = process_descendants(&k->self, l);

	for (size_t i = 0; i < l->n && may_tell; i++) {
		if (l->p[i].pid == k->teller || l->p[i].pid == k->withdrawer)
			l->p[i--] = l->p[--l->n];
	}
	return error;
}

/* Hundreds of smbds close the same files one after the other. One that is killed before its turn has not marked its
 * durable handles as disconnected, so its client cannot reclaim them (close_normal_file(), source3/smbd/close.c). */
static void end_extend(struct keeper *k, size_t left, uint64_t since_ms)
{
	if (!k->is_asked || since_ms >= k->end_grace_ms || left >= k->end_fewest)
		return;
	if (k->end_fewest != SIZE_MAX && since_ms + GRACE_ASKED_MS <= GRACE_MAX_MS)
		k->end_grace_ms = since_ms + GRACE_ASKED_MS;
	k->end_fewest = left;
}

/* One round of ending what is there; whether nothing is left */
static bool end_pass(struct keeper *k)
{
	uint64_t now = awake_ms(k), since = now - k->end_since_ms;
	struct process_list l = { 0 };
	bool is_empty = remaining(k, &l) == 0 && l.n == 0;

	end_extend(k, l.n, since);
	if (is_empty || since < k->end_grace_ms)
		k->kill_since_ms = 0;
	else if (k->kill_since_ms == 0)
		k->kill_since_ms = now;
	if (since >= PARENTS_MS) {
		process_signal_below(&k->self, &l, since >= k->end_grace_ms ? SIGKILL : SIGTERM);
	} else {
		for (int i = 0; i < KEEPER_DAEMONS; i++) {
			if (k->pid[i] > 0)
				(void)kill(k->pid[i], SIGTERM);
		}
	}
	process_list_free(&l);
	return is_empty;
}

/* Whether Pacemaker has been told, or is not to be told any more */
static bool is_told(struct keeper *k)
{
	uint64_t now = awake_ms(k);

	if (k->is_asked) /* Pacemaker knows; the one that tells it is ended with the others */
		return true;
	/* A process that KILL does not end is not waited for */
	if (k->teller > 0 || (k->withdrawer > 0 && k->tells_left == 0))
		return now >= k->tell_until_ms + KILLED_MS;
	if (k->tells_left > 0 && now >= k->tell_at_ms)
		tell_pacemaker(k);
	return k->teller == 0 && k->tells_left == 0;
}

/* The daemon makes its socket again, but does not know of the agent's link to it */
static void link_restore(const struct keeper *k)
{
	struct stat st;

	if (k->link_target[0] != '\0' && lstat(k->o->socket, &st) != 0 &&
	    socket_path_link(k->o->socket, k->link_target) == 0)
		keeper_log("the link to cotdb's socket was removed; created it again | link=%s",
			   k->o->socket);
}

/* Without the run file the agent would report smbd as stopped, and could neither stop nor start it */
static void files_restore(struct keeper *k)
{
	if (keeper_file_restore(&k->run_fd, k->o->run_dir, k->o->name) > 0)
		keeper_log(
		    "the run file of smbd was removed or replaced; created it again | resource=%s",
		    k->o->name);
	if (k->version_fd >= 0 && k->end_since_ms == 0)
		(void)run_file_restore(&k->version_fd, k->version_path, false);
	link_restore(k);
}

/* Until nothing is left below the keeper, and Pacemaker knows; 0, or -EBUSY when something cannot
 * be ended */
static int wait_ended(struct keeper *k)
{
	for (;;) {
		struct pollfd p = { .fd = k->signal_fd, .events = POLLIN };
		bool is_empty, has_told;

		if (poll(&p, 1, (int)(k->end_since_ms != 0 ? PASS_MS : RUN_FILE_LOOK_MS)) > 0)
			on_signal(k);
		files_restore(k);
		keeper_log_dropped();
		if (k->end_since_ms == 0)
			continue;
		is_empty = end_pass(k);
		has_told = is_told(k);
		if (is_empty && has_told)
			return 0;
		if (has_told && k->kill_since_ms != 0 &&
		    awake_ms(k) - k->kill_since_ms >= KILLED_MS)
			return -EBUSY;
	}
}

/* All has ended with the engine: whether the next one is active, and nobody has asked for a stop */
static bool wait_engine(struct keeper *k)
{
	enum keeper_engine_next next;

	while (k->restart_until_ms != 0 && !k->is_asked) {
		struct pollfd p = { .fd = k->signal_fd, .events = POLLIN };

		next = keeper_engine_next(k->o->run_dir, &k->engine);
		if (next == KEEPER_ENGINE_ACTIVE)
			return true;
		if (next == KEEPER_ENGINE_NONE || awake_ms(k) >= k->restart_until_ms) {
			tell_begin(k);
			(void)keeper_note(k->run_fd, k->o, KEEPER_STATE_ENDING, k->words, &k->id);
		} else if (poll(&p, 1, (int)PASS_MS) > 0) {
			on_signal(k);
		}
	}
	return false;
}

static int daemons_start(struct keeper *k)
{
	char *all[] = { (char *)(uintptr_t) "--libexec-rpcds", NULL };
	int error = 0;

	(void)keeper_engine_open(k->o->run_dir, &k->engine);
	if (k->o->dcerpcd != NULL)
		error = daemon_start(k, KEEPER_DCERPCD, k->o->dcerpcd, all);
	if (error == 0 && k->o->winbindd != NULL)
		error = daemon_start(k, KEEPER_WINBINDD, k->o->winbindd, NULL);
	if (error == 0)
		error = daemon_start(k, KEEPER_SMBD, k->o->smbd, k->o->more);
	return error;
}

/* What has ended, has; as if the keeper had just been started */
static int daemons_restart(struct keeper *k)
{
	keeper_log("restarting smbd: it exited because cotdb-engine did | resource=%s", k->o->name);
	k->restarted_ms = monotonic_ms();
	k->restart_until_ms = k->end_since_ms = k->kill_since_ms = 0;
	k->words[0] = '\0';
	return daemons_start(k);
}

static int prepare(struct keeper *k)
{
	sigset_t mask;

	if (setsid() < 0)
		return -errno;
	if (!process_find(getpid(), &k->self))
		return -ESRCH;
	k->id.keeper = k->self;
	keeper_mark(&k->self, k->mark);
	if (putenv(k->mark) != 0)
		return -ENOMEM;
	k->run_fd = keeper_file_lock(k->o->run_dir, k->o->name);
	if (k->run_fd < 0)
		return k->run_fd;
	(void)snprintf(k->version_path, sizeof(k->version_path), "%s/" SMBD_BUILD_FILE,
		       k->o->run_dir);
	(void)snprintf(k->build.version, sizeof(k->build.version), "%s", k->o->installed);
	k->build.stamp = smbd_stamp_of(k->o->smbd, "");
	k->version_fd = smbd_build_write(k->version_path, &k->build);
	if (k->o->socket == NULL ||
	    readlink(k->o->socket, k->link_target, sizeof(k->link_target) - 1) < 0)
		k->link_target[0] = '\0';
	if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || pipe2(k->alive, O_CLOEXEC) < 0)
		return -errno;
	(void)sigemptyset(&mask);
	(void)sigaddset(&mask, SIGCHLD);
	(void)sigaddset(&mask, SIGTERM);
	(void)sigaddset(&mask, SIGUSR1);
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGINT, SIG_IGN);
	(void)signal(SIGCHLD, SIG_DFL); /* ignored, children could not be waited for */
	if (sigprocmask(SIG_SETMASK, &mask, NULL) < 0)
		return -errno;
	k->signal_fd = signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
	if (k->signal_fd < 0)
		return -errno;
	return keeper_note(k->run_fd, k->o, KEEPER_STATE_RUNNING, "", &k->id);
}

int keeper_run(const struct keeper_options *o, int err)
{
	struct keeper k = {
		.o = o, .err = err, .run_fd = -1, .version_fd = -1, .engine.pidfd = -1
	};
	int error = prepare(&k);

	if (error == 0)
		error = daemons_start(&k);
	if (error != 0) {
		dprintf(err, "%s: %s\n", keeper_table[KEEPER_SYSTEM].text, strerror(-error));
		if (k.pid[KEEPER_WINBINDD] == 0 && k.pid[KEEPER_SMBD] == 0 &&
		    k.pid[KEEPER_DCERPCD] == 0)
			return EXIT_FAILURE;
		end_begin(&k, GRACE_FAILED_MS, NULL);
		k.is_asked = true;
	}
	error = wait_ended(&k);
	while (error == 0 && k.restart_until_ms != 0 && !k.is_asked) {
		if (wait_engine(&k) && daemons_restart(&k) != 0)
			end_begin(&k, GRACE_FAILED_MS, "cannot restart smbd");
		error = wait_ended(&k);
	}
	(void)keeper_note(k.run_fd, o,
			  k.words[0] == '\0' && error == 0 ? KEEPER_STATE_STOPPED
							   : KEEPER_STATE_ENDED,
			  k.words, &k.id);
	return error == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
