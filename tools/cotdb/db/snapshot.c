/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * snapshot.c: see snapshot.h.
 *
 * The records are read from this node's file, inside a transaction that commits nothing. So Samba's transactions wait
 * before they begin, and not in the middle of a commit, where the other nodes would wait for this one; and a restore
 * in several commits is not seen half done.
 *
 * Whoever holds that lock must not wait for the backup's disk or for a terminal, either of which may hang. So a child
 * process holds it, and writes to a pipe: first the length as a u64, then the file. It gives up when the pipe stays
 * full, and its exit code is an errno. The parent kills it at the deadline, since libtdb waits for locks without one.
 */
#include "snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "backup_write.h"
#include "content.h"
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "tools/common/ask.h"

#define STALL_MS	     20000U
#define SLOWEST_BYTES_PER_MS 20000U /* a disk that is slower has stalled, too */
#define LOCK_MS		     10000
#define PIPE_BYTES	     (1 << 20)
/* Exit codes of the child that stand for no error of the system */
#define IS_PARTIAL  EINPROGRESS
#define HAS_STALLED ETIME

/* ---- the child ---- */

struct source {
	struct cotdb_db *db;
	int fd;
	uint64_t patience_ms; /* for all further waits together */
	backup_record_fn *record;
	void *record_arg;
};

static int source_record(void *arg, const struct cotdb_record *r)
{
	const struct source *s = arg;

	if (r->len_bytes > 0 && slice_equal(slice_of(r->key.p, r->key.len_bytes),
					    slice_of(CONTENT_PARTIAL, sizeof(CONTENT_PARTIAL))))
		return -IS_PARTIAL;
	return s->record(s->record_arg, r);
}

static int source_each(void *arg, backup_record_fn *record, void *record_arg)
{
	struct source *s = arg;

	s->record = record;
	s->record_arg = record_arg;
	return cotdb_each(s->db, source_record, s);
}

static int source_wait(struct source *s)
{
	uint64_t began_ms = monotonic_ms(), waited_ms;
	int rc = fd_wait(s->fd, POLLOUT,
			 began_ms + (s->patience_ms < STALL_MS ? s->patience_ms : STALL_MS));

	waited_ms = monotonic_ms() - began_ms;
	if (rc != 0 || waited_ms >= s->patience_ms)
		return -HAS_STALLED;
	s->patience_ms -= waited_ms;
	return 0;
}

static int source_put(void *arg, const void *p, size_t len)
{
	struct source *s = arg;

	for (size_t done = 0; done < len;) {
		ssize_t n = write(s->fd, (const char *)p + done, len - done);

		if (n >= 0)
			done += (size_t)n;
		else if (errno != EAGAIN && errno != EINTR)
			return -errno;
		else if (source_wait(s) != 0)
			return -HAS_STALLED;
	}
	return 0;
}

static int source_begin(void *arg, uint64_t len_bytes)
{
	struct source *s = arg;

	s->patience_ms = STALL_MS + len_bytes / SLOWEST_BYTES_PER_MS;
	return source_put(s, &len_bytes, sizeof(len_bytes));
}

/* A Samba process that dies in a transaction leaves its lock behind until Samba's next one, which may be days later.
 * Then the records are read without the lock: cotdb_each() sees no half commit. */
static int transaction_try(struct cotdb *h, struct cotdb_db *db, struct cotdb_transaction **t)
{
	int rc;

	cotdb_set_timeout(h, LOCK_MS);
	do {
		rc = cotdb_transaction_begin(db, t);
	} while (rc == -ETIMEDOUT); /* as in a recovery; the parent has the deadline */
	return rc == -EBUSY ? 0 : rc;
}

static int source_run(void *arg)
{
	const struct snapshot *of = arg;
	struct source s = { .fd = of->source_fd };
	const struct backup_write w = { of->database, of->time_s, source_each,
					source_begin, source_put, &s };
	struct cotdb_transaction *transaction = NULL;
	struct cotdb *h = NULL;
	int rc;

	rc = ask_connect(of->tool, &h);
	if (rc == 0)
		rc = cotdb_attach(h, of->database, COTDB_DB_PERSISTENT, &s.db);
	if (rc == 0)
		rc = transaction_try(h, s.db, &transaction);
	if (rc == 0)
		rc = backup_write(&w);
	cotdb_transaction_end(transaction);
	cotdb_close(h);
	return -rc;
}

/* ---- the parent ---- */

static int snapshot_fail(const struct snapshot *s, int error)
{
	const char *why;

	switch (-error) {
	case ETIMEDOUT:
		return tool_fail(s->tool, TOOL_EXIT_TIMEOUT,
				 "cannot save %s within --timeout (%u ms): a transaction or a "
				 "recovery may be in progress; see cotdb status",
				 s->database, s->tool->timeout_ms);
	case EACCES:
		return tool_fail_errno(s->tool, error, s->database);
	case EREMOTEIO:
		why = "the daemon does not serve it; see cotdb status";
		break;
	case IS_PARTIAL:
		why = "it is only partly restored; run the interrupted restore again";
		break;
	case HAS_STALLED:
		why = "writing the backup stalled, and Samba cannot wait any longer; use "
		      "a faster disk";
		break;
	case EAGAIN:
		why = "it was replaced meanwhile; try again";
		break;
	default:
		why = strerror(-error);
	}
	return tool_fail(s->tool, TOOL_EXIT_FAILED, "cannot save %s: %s", s->database, why);
}

/* As read(). At the end of the pipe the child has exited: 0, or its error. */
static ssize_t pipe_read(struct snapshot *s, void *p, size_t len)
{
	int rc =
	    tool_left_ms(s->tool) > 0 ? fd_wait(s->fd, POLLIN, s->tool->deadline_ms) : -ETIMEDOUT;
	ssize_t n = rc == 0 ? read(s->fd, p, len) : -1;
	int error;

	if (n != 0)
		return n > 0 ? n : rc != 0 ? rc : -errno;
	if (!job_wait(&s->source, s->tool->deadline_ms))
		return -ETIMEDOUT;
	error = WIFEXITED(s->source.status) ? WEXITSTATUS(s->source.status) : EINTR;
	return error > JOB_EXIT_ERRNO ? JOB_EXIT_ERRNO - error : -error;
}

int snapshot_read(struct snapshot *s, void *p, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = pipe_read(s, (char *)p + done, len - done);

		if (n <= 0)
			return snapshot_fail(s, n < 0 ? (int)n : -EIO);
		done += (size_t)n;
	}
	return 0;
}

int snapshot_open(struct snapshot *s, struct tool *t, const char *database, uint64_t time_s)
{
	int fd[2], rc;

	*s = (struct snapshot){ .tool = t, .database = database, .time_s = time_s, .fd = -1 };
	if (pipe2(fd, O_CLOEXEC | O_NONBLOCK) != 0)
		return snapshot_fail(s, -errno);
	(void)fcntl(fd[0], F_SETPIPE_SZ, PIPE_BYTES);
	s->fd = fd[0];
	s->source_fd = fd[1];
	rc = job_spawn(&s->source, JOB_COMMAND, source_run, s, 0);
	(void)close(fd[1]);
	return rc != 0 ? snapshot_fail(s, rc)
		       : snapshot_read(s, &s->len_bytes, sizeof(s->len_bytes));
}

int snapshot_finish(struct snapshot *s)
{
	char more;
	ssize_t n = pipe_read(s, &more, sizeof(more));

	return n == 0 ? 0 : snapshot_fail(s, n < 0 ? (int)n : -EAGAIN);
}

void snapshot_close(struct snapshot *s)
{
	job_drop(&s->source);
	if (s->fd >= 0)
		(void)close(s->fd);
}
