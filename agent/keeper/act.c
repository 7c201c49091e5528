/* SPDX-License-Identifier: GPL-3.0-or-later */
/* act.c: what the agent asks for: start, status, stop (keeper.h) */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "lib/compat.h"
#include "lib/exit_reason.h"
#include "lib/fd.h"
#include "lib/smbd/process.h"
#include "lib/smbd/version.h"
#include "daemon/common/supervisor_ask.h"

#define PROBE_MS   1000U  /* the first try while smbd starts */
#define SETTLE_MS  10000U /* the others may take so much longer than smbd */
#define AGAIN_MS   50U	  /* between two tries */
#define RESTART_MS 5000U  /* a status waits for a restart */
#define RESERVE_MS 2500U  /* of a stop's time: for what has to be done without the keeper */
#define CHECK_MS   2000U  /* for the daemon to tell its socket */
#define LATE_MS	   400U	  /* for each look at what a start has waited for */
#define ERR_SIZE   16384  /* of what smbd may print; more is refused */

const struct keeper_row keeper_table[KEEPER_REASONS] = {
#define REASON(id, ocf, text) [KEEPER_##id] = { ocf, text },
#include "agent/keeper/reason.def"
#undef REASON
};

static int say(const struct keeper_options *o, enum keeper_reason reason, const char *details)
{
	bool has_details = details != NULL && details[0] != '\0';
	char text[2 * PATH_MAX + 512];

	(void)snprintf(text, sizeof(text), "%s%s%s", keeper_table[reason].text,
		       has_details ? ": " : "", has_details ? details : "");
	exit_reason_fit(text, EXIT_REASON_MAX);
	fprintf(o->out, "%s\n", text);
	return keeper_table[reason].ocf;
}

static int say_errno(const struct keeper_options *o, int error)
{
	return say(o, KEEPER_SYSTEM, strerror(-error));
}

static int say_processes(const struct keeper_options *o, enum keeper_reason reason,
			 const struct process_list *l)
{
	char text[128] = "";
	size_t len = 0;

	for (size_t i = 0; i < l->n && i < 8; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%d",
					i == 0 ? "process " : ", ", l->p[i].pid);
	if (l->n > 8)
		(void)snprintf(text + len, sizeof(text) - len, " and more");
	return say(o, reason, text);
}

uint64_t keeper_earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The keeper's processes while it cannot do that itself, then the keeper */
static void kill_keeper(const struct process *keeper, int pidfd, uint64_t deadline_ms)
{
	struct process_list l = { 0 };

	while (process_descendants(keeper, &l) == 0 && l.n > 0 && monotonic_ms() < deadline_ms) {
		process_signal_below(keeper, &l, SIGKILL);
		(void)process_wait(-1, keeper_earlier(monotonic_ms() + AGAIN_MS, deadline_ms));
	}
	process_list_free(&l);
	(void)pidfd_send_signal(pidfd, SIGKILL, NULL, 0);
	(void)process_wait(pidfd, deadline_ms);
}

/* ---- start ---- */

/* What a start sees of the daemons while they live, to tell of it when they have ended */
struct seen {
	char log[KEEPER_DAEMONS][PATH_MAX]; /* "": none */
	uint64_t answered_ms;		    /* when smbd first did; 0: not yet */
	struct process_clock clock;	    /* of that */
	enum smb_probe_depth depth;	    /* of the next question */
	uint64_t probe_ms;		    /* how long its answer may take */
	time_t since;
};

/* Samba makes its log its standard error (reopen_logs(), lib/util/debug.c) */
static void see_logs(const struct keeper_file *f, struct seen *seen)
{
	char path[64], log[PATH_MAX];

	for (size_t i = 0; i < KEEPER_DAEMONS && f->keeper != 0; i++) {
		ssize_t n;

		(void)snprintf(path, sizeof(path), "/proc/%d/fd/2", f->started_by.session[i]);
		n = readlink(path, log, sizeof(log) - 1);
		log[n > 0 ? n : 0] = '\0';
		if (log[0] == '/' && strncmp(log, "/memfd:", 7) != 0 &&
		    strncmp(log, "/dev/", 5) != 0)
			memcpy(seen->log[i], log, sizeof(log));
	}
}

/* The log of what has ended. One that ended at once was not seen with it: then it is the one of smb.conf,
 * if that was written to since */
static const char *log_of(const struct keeper_options *o, const struct seen *seen,
			  enum keeper_daemon which)
{
	struct stat st;

	if (seen->log[which][0] != '\0')
		return seen->log[which];
	return stat(o->log, &st) == 0 && st.st_mtime >= seen->since ? o->log : "";
}

/* Why it has ended: its log tells. Where it had none yet, the last line that anybody printed does,
 * behind the keeper's own words */
static void last_words(const struct keeper_options *o, int err, const struct seen *seen, char *text,
		       size_t size)
{
	char printed[ERR_SIZE];
	struct keeper_file f;
	ssize_t n = err >= 0 ? pread(err, printed, sizeof(printed) - 1, 0) : 0;
	const char *log;
	enum keeper_daemon which = KEEPER_SMBD;
	size_t len;
	char *line;

	printed[n > 0 ? n : 0] = '\0';
	len = strlen(printed); /* the rest of the file was never written */
	while (len > 0 && printed[len - 1] == '\n')
		printed[--len] = '\0';
	line = strrchr(printed, '\n');
	line = line != NULL ? line + 1 : printed;
	if (keeper_file_read(o->run_dir, o->name, &f) != 0 || f.state != KEEPER_STATE_ENDED)
		f.words[0] = '\0';
	for (int i = 0; i < KEEPER_DAEMONS; i++) {
		const char *name = keeper_daemon_names[i];

		if (strncmp(f.words, name, strlen(name)) == 0)
			which = (enum keeper_daemon)i;
	}
	log = log_of(o, seen, which);
	if (f.words[0] != '\0' && log[0] != '\0')
		(void)snprintf(text, size, "%s has exited; see its log: %s",
			       keeper_daemon_names[which], log);
	else
		(void)snprintf(text, size, "%s%s%s", f.words,
			       f.words[0] != '\0' && *line != '\0' ? ": " : "", line);
}

static bool are_others_ready(const struct keeper_options *o, const struct keeper_file *f,
			     struct seen *seen)
{
	uint64_t now = process_awake_ms(&seen->clock, monotonic_ms());
	struct sockaddr_un at;

	if (seen->answered_ms == 0)
		seen->answered_ms = now;
	return now - seen->answered_ms >= SETTLE_MS ||
	       ((o->winbindd == NULL || keeper_has_socket(f, KEEPER_WINBINDD, &at)) &&
		(o->dcerpcd == NULL || keeper_has_socket(f, KEEPER_DCERPCD, &at)));
}

/* The keeper may tell Pacemaker from now on when smbd ends: until now this start does. Whether smbd
 * still runs after that */
static bool hand_over(const struct keeper_options *o, int keeper_pidfd)
{
	struct keeper_file f;

	return pidfd_send_signal(keeper_pidfd, SIGUSR1, NULL, 0) == 0 &&
	       keeper_file_read(o->run_dir, o->name, &f) == 0 && f.keeper != 0 &&
	       f.state == KEEPER_STATE_RUNNING;
}

static int say_version(const struct keeper_options *o, const char *details)
{
	char text[SMBD_VERSION_TEXT + PATH_MAX];

	(void)snprintf(text, sizeof(text), "%s; upgrade all nodes together", details);
	return say(o, KEEPER_OTHER_VERSION, text);
}

/* smbd has ended; text: where it tells why. When smbds of several nodes claim their version in the same moment,
 * after an upgrade or the cluster's start, Samba refuses some of them at once, as if another version ran
 * (NT_STATUS_POSSIBLE_DEADLOCK in g_lock_trylock(), source3/lib/g_lock.c). If one does run, it waits
 * first. */
static int say_ended(const struct keeper_options *o, const struct seen *seen, const char *text)
{
	char versions[SMBD_VERSION_TEXT];
	bool is_refused = smbd_version_refused(log_of(o, seen, KEEPER_SMBD));

	if (is_refused && time(NULL) - seen->since >= SMBD_VERSION_WAIT_S)
		return say_version(
		    o, smbd_version_differs(o->socket, o->version, versions, sizeof(versions)) > 0
			   ? versions
			   : text);
	(void)say(o, KEEPER_NOT_STARTED, text);
	return is_refused ? KEEPER_TRY_AGAIN : keeper_table[KEEPER_NOT_STARTED].ocf;
}

/* An smbd whose negotiations wait for a name server or for another node has started all the same
 * (health.c). So has one on a slow machine: each question starts a new process, which needs as long as the
 * last one, so after a silence the next one gets twice the time. */
static int ask_starting(const struct keeper_options *o, const struct keeper_file *f,
			struct seen *seen, uint64_t deadline_ms, struct keeper_answer *a)
{
	uint64_t now = monotonic_ms(), until = keeper_earlier(deadline_ms, now + seen->probe_ms);
	int error = keeper_ask(f, seen->depth, until > now ? (unsigned int)(until - now) : 0, a);

	a->is_alive |= keeper_is_full(o, f, a);
	if (a->result == SMB_PROBE_SILENT) {
		seen->depth = SMB_PROBE_SHALLOW;
		seen->probe_ms *= 2;
	}
	return error;
}

/* The time of a start is up */
static int say_late(const struct keeper_options *o, const struct keeper_file *f,
		    const struct keeper_answer *a)
{
	int code = keeper_table[KEEPER_NO_ANSWER].ocf;
	char text[256];

	if (keeper_engine_holdup(o->run_dir, LATE_MS, text, sizeof(text)) ==
	    KEEPER_HOLDUP_CLUSTER) {
		(void)say(o, KEEPER_WAITS, text);
	} else if (keeper_is_silent(f, KEEPER_WINBINDD, LATE_MS)) {
		(void)say(o, KEEPER_WINBINDD_SILENT, "");
	} else {
		(void)say(o, KEEPER_NO_ANSWER, a->text);
		if (a->is_not_listening)
			code = KEEPER_EXIT_NOT_LISTENING;
	}
	return code;
}

/* Until smbd answers, the keeper is gone, or the time is up */
static int wait_answer(const struct keeper_options *o, int keeper_pidfd, int err,
		       uint64_t deadline_ms)
{
	struct keeper_answer a;
	struct keeper_file f;
	struct seen seen = { .probe_ms = PROBE_MS, .since = time(NULL) };
	char text[PATH_MAX + 256];

	for (;;) {
		int error = keeper_file_read(o->run_dir, o->name, &f);

		if (error == 0) {
			see_logs(&f, &seen);
			error = ask_starting(o, &f, &seen, deadline_ms, &a);
		}
		if (error != 0)
			return say_errno(o, error);
		/* The socket of an smbd that is ending has no owner for a moment, like that of a stranger */
		if (a.is_alive && keeper_has_rival(o, &f, text, sizeof(text))) {
			error = ask_starting(o, &f, &seen, deadline_ms, &a);
			if (a.is_alive)
				return error != 0 ? say_errno(o, error)
						  : say(o, KEEPER_PORT_BUSY, text);
		}
		if (a.is_alive && are_others_ready(o, &f, &seen) && hand_over(o, keeper_pidfd))
			return say(o, KEEPER_RUNS, a.text);
		if (process_wait(keeper_pidfd,
				 keeper_earlier(deadline_ms, monotonic_ms() + AGAIN_MS))) {
			last_words(o, err, &seen, text, sizeof(text));
			return say_ended(o, &seen, text);
		}
		if (monotonic_ms() >= deadline_ms)
			return say_late(o, &f, &a);
	}
}

/* A file in memory of a fixed size: nothing that smbd prints in its life makes it larger */
static int open_err(void)
{
	int fd = memfd_create("smbd-stderr", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0)
		return -errno;
	if (ftruncate(fd, ERR_SIZE - 1) < 0 || fcntl(fd, F_ADD_SEALS, F_SEAL_GROW) < 0) {
		int error = -errno;

		(void)close(fd);
		return error;
	}
	return fd;
}

/* In the child: nothing of the agent's is kept open, so that Pacemaker sees its end */
static void become_keeper(const struct keeper_options *o, int err)
{
	if (fd_detach(err) != 0)
		_exit(EXIT_FAILURE);
	(void)close_range(STDERR_FILENO + 1, ~0U, 0);
	if (chdir("/") < 0)
		_exit(EXIT_FAILURE);
	_exit(keeper_run(o, STDERR_FILENO));
}

static int start_keeper(const struct keeper_options *o, uint64_t deadline_ms)
{
	int code, pidfd, err = open_err();
	pid_t pid;

	if (err < 0)
		return say_errno(o, err);
	(void)fflush(o->out);
	pid = fork();
	if (pid == 0)
		become_keeper(o, err);
	pidfd = pid > 0 ? pidfd_open(pid, 0) : -1;
	if (pidfd < 0) {
		code = say_errno(o, -errno);
	} else {
		code = wait_answer(o, pidfd, err, deadline_ms);
		(void)close(pidfd);
	}
	(void)close(err);
	return code;
}

/* An engine that ends while smbd starts takes it along: that start may be tried again at once */
static int start_on_engine(const struct keeper_options *o, uint64_t deadline_ms)
{
	struct keeper_engine engine = { .pidfd = -1 };
	int code;

	(void)keeper_engine_open(o->run_dir, &engine);
	code = start_keeper(o, deadline_ms);
	if (code == keeper_table[KEEPER_NOT_STARTED].ocf && keeper_engine_has_ended(&engine))
		code = KEEPER_TRY_AGAIN;
	keeper_engine_close(&engine);
	return code;
}

/* What a keeper that was killed left, and others that would be in the way; *code: the answer if
 * there is something */
static bool is_way_free(const struct keeper_options *o, const struct keeper_file *f,
			uint64_t deadline_ms, int *code)
{
	struct process_list l = { 0 };
	char text[SMBD_VERSION_TEXT];
	int error = keeper_kill_left(o, f, &l, deadline_ms);

	if (error == -EBUSY) {
		*code = say_processes(o, KEEPER_LEFT, &l);
		goto out;
	}
	if (error == 0)
		error = keeper_holders(o->lock_dir, o->winbindd != NULL, &f->started_by,
				       KEEPER_FOREIGNERS, &l);
	if (error != 0)
		*code = say_errno(o, error);
	else if (l.n > 0)
		*code = say_processes(o, KEEPER_FOREIGN, &l);
	else if (keeper_has_rival(o, NULL, text, sizeof(text)))
		*code = say(o, KEEPER_PORT_BUSY, text);
	else if (smbd_version_differs(o->socket, o->version, text, sizeof(text)) > 0)
		*code = say_version(o, text);
	else {
		process_list_free(&l);
		return true;
	}
out:
	process_list_free(&l);
	return false;
}

int keeper_start(const struct keeper_options *o)
{
	uint64_t deadline_ms = monotonic_ms() + o->timeout_ms;
	struct keeper_file f;
	int code, pidfd, error = keeper_file_read(o->run_dir, o->name, &f);

	if (error != 0)
		return say_errno(o, error);
	if (f.keeper == 0)
		return is_way_free(o, &f, deadline_ms, &code) ? start_on_engine(o, deadline_ms)
							      : code;
	if (f.state != KEEPER_STATE_RUNNING)
		return say(o, KEEPER_ENDING, f.words);
	pidfd = pidfd_open(f.keeper, 0);
	if (pidfd < 0)
		return say_errno(o, -errno);
	code = wait_answer(o, pidfd, -1, deadline_ms);
	(void)close(pidfd);
	return code;
}

/* ---- status ---- */

/* Reads the run file, and asks the daemons if they run. The keeper may just start them again, beside a new
 * engine of the daemon, so they are asked again for a while. What keeper_health() says, or -errno */
static int look(const struct keeper_options *o, struct keeper_file *f, struct keeper_answer *a)
{
	struct process_clock clock = { 0 };
	uint64_t begin_ms = process_awake_ms(&clock, monotonic_ms()), spent_ms = 0;

	for (;;) {
		int rc = keeper_file_read(o->run_dir, o->name, f);
		bool is_running = rc == 0 && f->keeper != 0 && f->state == KEEPER_STATE_RUNNING;

		/* these two may have changed since the start */
		if (o->address != NULL)
			(void)snprintf(f->address, sizeof(f->address), "%s", o->address);
		if (o->port != 0)
			f->port = o->port;
		a->result = SMB_PROBE_UNREACHABLE;
		if (is_running)
			rc =
			    keeper_health(o->run_dir, f, o->timeout_ms - (unsigned int)spent_ms, a);
		if (rc < 0 || f->keeper == 0 || a->result != SMB_PROBE_UNREACHABLE ||
		    !(is_running || f->state == KEEPER_STATE_WAITING))
			return rc;
		(void)process_wait(-1, monotonic_ms() + AGAIN_MS);
		spent_ms = process_awake_ms(&clock, monotonic_ms()) - begin_ms;
		if (spent_ms >= keeper_earlier(RESTART_MS, o->timeout_ms / 3))
			return rc;
	}
}

int keeper_status(const struct keeper_options *o)
{
	struct process_list l = { 0 };
	struct keeper_answer a;
	struct keeper_file f;
	int code, error, health = look(o, &f, &a);

	if (health < 0)
		return say_errno(o, health);
	if (f.keeper != 0 && f.state != KEEPER_STATE_RUNNING)
		return say(o, KEEPER_ENDING, f.words);
	if (f.keeper == 0) {
		error = keeper_left_of(o, &f, &l);
		if (error != 0)
			code = say_errno(o, error);
		else if (l.n > 0)
			code = say_processes(o, KEEPER_LEFT, &l);
		else
			code = say(o, KEEPER_NOT_RUNNING, f.words);
		process_list_free(&l);
		return code;
	}
	if (keeper_is_full(o, &f, &a))
		return say(o, KEEPER_CLOSES, "");
	code = say(o, (enum keeper_reason)health, a.text);
	if (health == KEEPER_NO_ANSWER && a.result == SMB_PROBE_CLOSES)
		return KEEPER_EXIT_CLOSES;
	return health == KEEPER_WAITS ? KEEPER_EXIT_CLUSTER_WAITS : code;
}

/* ---- stop ---- */

static void stop_keeper(const struct keeper_options *o, pid_t keeper, uint64_t deadline_ms)
{
	uint64_t gentle_ms =
	    deadline_ms - (o->timeout_ms > 2 * RESERVE_MS ? RESERVE_MS : o->timeout_ms / 2);
	struct keeper_file f;
	struct process p;
	int pidfd = pidfd_open(keeper, 0);

	if (pidfd < 0)
		return; /* gone meanwhile */
	/* the number was not given to another process before it was opened and looked at */
	if (process_find(keeper, &p) && keeper_file_read(o->run_dir, o->name, &f) == 0 &&
	    f.keeper == keeper) {
		(void)pidfd_send_signal(pidfd, SIGTERM, NULL, 0);
		if (!process_wait(pidfd, gentle_ms))
			kill_keeper(&p, pidfd, deadline_ms);
	}
	(void)close(pidfd);
}

/* The run file says that nothing is left */
static int note_stopped(const struct keeper_options *o, const struct keeper_file *f)
{
	struct keeper_options was = *o;
	int error, fd = keeper_file_lock(o->run_dir, o->name);

	if (fd < 0)
		return fd;
	was.address = f->address;
	was.port = f->port;
	was.lock_dir = f->lock_dir;
	was.interfaces = f->interfaces;
	error = keeper_note(fd, &was, KEEPER_STATE_STOPPED, "", NULL);
	(void)close(fd);
	return error;
}

int keeper_stop(const struct keeper_options *o)
{
	uint64_t deadline_ms = monotonic_ms() + o->timeout_ms;
	struct process_list l = { 0 };
	struct keeper_file f;
	int code, error = keeper_file_read(o->run_dir, o->name, &f);

	if (error != 0)
		return say_errno(o, error);
	if (f.keeper != 0) {
		stop_keeper(o, f.keeper, deadline_ms);
		error = keeper_file_read(o->run_dir, o->name, &f);
		if (error == 0 && f.keeper != 0)
			return say(o, KEEPER_NOT_STOPPED, "the keeper does not exit");
	}
	if (error == 0)
		error = keeper_kill_left(o, &f, &l, deadline_ms);
	if (error == -EBUSY) {
		code = say_processes(o, KEEPER_NOT_STOPPED, &l);
		goto out;
	}
	if (error == 0 && keeper_may_have_left(&f))
		error = note_stopped(o, &f);
	if (error == 0)
		error = keeper_holders(f.lock_dir, o->winbindd != NULL, &f.started_by,
				       KEEPER_FOREIGNERS, &l);
	if (error != 0)
		code = say_errno(o, error);
	else if (l.n > 0)
		code = say_processes(o, KEEPER_STOPPED_BESIDE, &l);
	else
		code = say(o, KEEPER_STOPPED, "");
out:
	process_list_free(&l);
	return code;
}

/* ---- check ---- */

int keeper_check(const struct keeper_options *o)
{
	struct supervisor_answer a;
	struct stat wanted, is;
	char text[256];

	if (o->socket == NULL)
		return say(o, KEEPER_USAGE, "an option is missing");
	/* two paths may lead to one */
	if (supervisor_ask(o->run_dir, "status", CHECK_MS, &a) != 0 ||
	    strcmp(a.socket, o->socket) == 0 || stat(a.socket, &wanted) != 0 ||
	    (stat(o->socket, &is) == 0 && is.st_dev == wanted.st_dev && is.st_ino == wanted.st_ino))
		return say(o, KEEPER_SOCKET_FITS, "");
	(void)snprintf(text, sizeof(text), "smb.conf needs: ctdbd socket = %s", a.socket);
	return say(o, KEEPER_SOCKET, text);
}

/* An engine that does not answer is left to the start. That is safe: it disconnects whoever attaches such a database. */
int keeper_ready(const struct keeper_options *o)
{
	unsigned int timeout_ms = (unsigned int)keeper_earlier(o->timeout_ms, CHECK_MS);
	char text[1024];

	if (keeper_engine_lacks_data(o->run_dir, timeout_ms, text, sizeof(text)) > 0)
		return say(o, KEEPER_DATABASE_WAITS, text);
	return say(o, KEEPER_READY, "");
}
