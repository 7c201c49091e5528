/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log_queue.c: see log_queue.h. The queue is the buffer of a socket pair, so it outlasts a process that crashes. The
 * process that starts cotdb-log keeps both ends, so the queue outlasts that, too.
 */
#include "log_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "child.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "log_writer.h"

enum {
	QUEUE_BYTES = 2 << 20, /* about 4,000 lines */
	WAIT_MS = 1000,	       /* for cotdb-log, at the start and at the end */
	OWN_FD_MIN = LOG_QUEUE_FD + LOG_QUEUE_FDS,
	SEALS = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW,
};
enum { FD_SEND, FD_MEMORY, FD_RECEIVE, FDS };

static struct {
	int fd[FDS]; /* FD_RECEIVE is -1 if the queue is inherited */
	struct log_shared *shared;
	struct options options; /* only log_file, for cotdb-log */
	pid_t pid;		/* of cotdb-log; not positive: there is none */
	uint32_t watched_s;
} queue = { .fd = { -1, -1, -1 } };

/* Takes fd, and gives it a number that no child needs. -1 with errno */
static int descriptor_move(int fd)
{
	int moved = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, OWN_FD_MIN) : -1;

	if (fd >= 0)
		close(fd);
	return moved;
}

static bool queue_inherit(void)
{
	const int memory = LOG_QUEUE_FD + FD_MEMORY;
	struct stat st;

	if (fcntl(memory, F_GET_SEALS) != SEALS || fstat(memory, &st) != 0)
		return false;
	if (st.st_size != sizeof(*queue.shared)) {
		(void)close_range(LOG_QUEUE_FD, OWN_FD_MIN - 1, 0);
		return false;
	}
	for (int i = 0; i < LOG_QUEUE_FDS; i++)
		queue.fd[i] = descriptor_move(LOG_QUEUE_FD + i);
	return true;
}

static int queue_create(void)
{
	const int bytes = QUEUE_BYTES;
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return -errno;
	/* Only root may exceed net.core.wmem_max */
	if (setsockopt(pair[0], SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) != 0)
		(void)setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
	queue.fd[FD_SEND] = descriptor_move(pair[0]);
	queue.fd[FD_RECEIVE] = descriptor_move(pair[1]);
	queue.fd[FD_MEMORY] =
	    descriptor_move(memfd_create("cotdb-log", MFD_CLOEXEC | MFD_ALLOW_SEALING));
	if (queue.fd[FD_SEND] < 0 || queue.fd[FD_RECEIVE] < 0 || queue.fd[FD_MEMORY] < 0 ||
	    ftruncate(queue.fd[FD_MEMORY], sizeof(*queue.shared)) != 0 ||
	    fcntl(queue.fd[FD_MEMORY], F_ADD_SEALS, SEALS) != 0)
		return -errno;
	return 0;
}

static void writer_start(void)
{
	queue.pid = child_fork();
	if (queue.pid == 0)
		log_writer_run(queue.fd[FD_RECEIVE], queue.shared, &queue.options);
}

/* A log that cannot be opened is an error, but one that makes cotdb-log wait is not */
static int writer_start_first(const struct options *o)
{
	static char file[sizeof(queue.shared->space.path)]; /* a reload frees the options' texts */
	int error = 0;

	if ((size_t)snprintf(file, sizeof(file), "%s", o->text[OPTION_log_file]) >= sizeof(file))
		return -ENAMETOOLONG;
	options_init(&queue.options);
	queue.options.text[OPTION_log_file] = file;
	writer_start();
	if (queue.pid < 0)
		return (int)queue.pid;
	if (fd_wait(queue.fd[FD_SEND], POLLIN, monotonic_ms() + WAIT_MS) == 0)
		(void)recv(queue.fd[FD_SEND], &error, sizeof(error), MSG_DONTWAIT);
	return -error;
}

int log_queue_open(const struct options *o)
{
	int rc = queue_inherit() ? 0 : queue_create();
	void *shared;

	if (rc != 0)
		return rc;
	shared = mmap(NULL, sizeof(*queue.shared), PROT_READ | PROT_WRITE, MAP_SHARED,
		      queue.fd[FD_MEMORY], 0);
	if (shared == MAP_FAILED)
		return -errno;
	queue.shared = shared;
	return queue.fd[FD_RECEIVE] >= 0 ? writer_start_first(o) : 0;
}

static bool writer_is_running(void)
{
	return queue.pid > 0 && waitpid(queue.pid, NULL, WNOHANG) == 0;
}

static void writer_end(void)
{
	int pidfd = pidfd_open(queue.pid, 0);

	(void)shutdown(queue.fd[FD_SEND], SHUT_WR);
	(void)fd_wait(pidfd, POLLIN, monotonic_ms() + WAIT_MS);
	if (writer_is_running())
		(void)kill(queue.pid, SIGKILL);
	if (pidfd >= 0)
		close(pidfd);
}

void log_queue_close(void)
{
	if (writer_is_running())
		writer_end();
	queue.pid = 0;
	for (int i = 0; i < FDS; i++) {
		if (queue.fd[i] >= 0)
			close(queue.fd[i]);
		queue.fd[i] = -1;
	}
	if (queue.shared != NULL)
		(void)munmap(queue.shared, sizeof(*queue.shared));
	queue.shared = NULL;
}

void log_queue_put(const char *ident, int level, const char *text)
{
	struct log_line line = { .at_s = log_writer_now_s(), .level = level, .pid = getpid() };
	size_t len = strnlen(text, sizeof(line.text) - 1);

	snprintf(line.ident, sizeof(line.ident), "%s", ident);
	memcpy(line.text, text, len);
	if (queue.shared == NULL || log_writer_own(&line))
		return;
	if (send(queue.fd[FD_SEND], &line, offsetof(struct log_line, text) + len + 1,
		 MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		queue.shared->dropped++;
}

void log_queue_watch(void)
{
	if (queue.fd[FD_RECEIVE] < 0 || queue.watched_s == log_writer_now_s())
		return;
	queue.watched_s = log_writer_now_s();
	if (writer_is_running())
		return;
	if (queue.pid > 0)
		log_warning("child process exited; restarting it; clients stay connected | "
			    "program=cotdb-log pid=%d",
			    (int)queue.pid);
	writer_start();
}

const int *log_queue_descriptors(void)
{
	return queue.shared != NULL ? queue.fd : NULL;
}

uint64_t log_queue_dropped(void)
{
	return queue.shared != NULL ? queue.shared->dropped : 0;
}

int log_queue_space(struct space *s)
{
	memset(s, 0, sizeof(*s));
	if (queue.shared == NULL || log_writer_now_s() >= queue.shared->space_until_s)
		return -ENOENT;
	*s = queue.shared->space;
	s->name = option_table[OPTION_log_file].name; /* the pointer was cotdb-log's */
	return 0;
}
