/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * input.c: see input.h.
 *
 * A backup is verified before it is used, so it is read twice. What comes from a pipe is therefore copied to a temporary
 * file, which has no name because it holds passwords. The copy begins only if the first block has a known format, and is
 * bounded by --timeout and by half of the free space. Compressed data are piped through the program that made them.
 */
#include "input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/job.h"
#include "daemon/common/tdb_header.h"
#include "lib/fd.h"
#include "source.h"
#include "tools/common/tar.h"

#define LAYERS_MAX  3 /* nested layers of compression */
#define MAGIC(text) text, sizeof(text) - 1

/* BACKUP_VERSION, a u64 in the host's byte order */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BACKUP_MAGIC "\3\0\0\0\0\0\0\0"
#else
#define BACKUP_MAGIC "\0\0\0\0\0\0\0\3"
#endif

static const struct format {
	const char *magic;
	size_t len;
	const char *program; /* that decompresses it with -dc */
	const char *refusal;
	bool is_tar;
} formats[] = {
	{ MAGIC(TDB_MAGIC_TEXT), .program = NULL },
	{ MAGIC(BACKUP_MAGIC), .program = NULL },
	{ MAGIC("cotdb-backup.json\0"), .is_tar = true }, /* with a damaged header */
	{ MAGIC("\x1f\x8b"), .program = "gzip" },
	{ MAGIC("BZh"), .program = "bzip2" },
	{ MAGIC("\3757zXZ"), .program = "xz" },
	{ MAGIC("\x28\xb5\x2f\xfd"), .program = "zstd" },
	{ MAGIC("\x04\x22\x4d\x18"), .program = "lz4" },
	{ MAGIC("PK\3\4"), .refusal = "it is a zip archive; extract it with unzip first" },
	{ MAGIC("7z\xbc\xaf"), .refusal = "it is a 7-Zip archive; extract it with 7z x first" },
	{ MAGIC(""),
	  .refusal = "it is neither a TDB file nor a backup by ctdb backupdb or cotdb db backup; "
		     "if it is encrypted or packed, decrypt or unpack it first" },
};

static const struct format *format_of(const struct tar_header *head, size_t len)
{
	static const struct format tar = { .is_tar = true },
				   empty = { .refusal = "the file is empty" };
	const struct format *f = formats;
	uint64_t len_bytes;

	if (len == 0)
		return &empty;
	if (len == sizeof(*head) && tar_header_read(head, &len_bytes))
		return &tar;
	while (len < f->len || memcmp(head, f->magic, f->len) != 0)
		f++;
	return f;
}

/* The functions that take this struct return 0, or the exit code of the reported error */
struct reading {
	struct tool *t;
	const char *path;
	int fd;
};

static int refuse(const struct reading *r, const char *why)
{
	return tool_fail(r->t, TOOL_EXIT_FAILED, "cannot read %s: %s", r->path, why);
}

/* *len is below size only at the end */
static int pipe_read(const struct reading *r, void *p, size_t size, size_t *len)
{
	for (*len = 0; *len < size;) {
		ssize_t n;

		if (tool_left_ms(r->t) == 0 || fd_wait(r->fd, POLLIN, r->t->deadline_ms) != 0)
			return tool_fail(r->t, TOOL_EXIT_TIMEOUT,
					 "cannot read %s to its end within --timeout (%u ms)",
					 r->path, r->t->timeout_ms);
		n = read(r->fd, (char *)p + *len, size - *len);
		if (n == 0)
			break;
		if (n > 0)
			*len += (size_t)n;
		else if (errno != EAGAIN && errno != EINTR)
			return refuse(r, strerror(errno));
	}
	return 0;
}

/* Returns a descriptor, or -errno. Not all filesystems have O_TMPFILE. */
static int temporary_open(const char *dir, uint64_t *max_bytes)
{
	struct statvfs fs;
	char path[4200];
	int fd;

	if (statvfs(dir, &fs) != 0)
		return -errno;
	*max_bytes = (uint64_t)fs.f_bavail * fs.f_frsize / 2;
	(void)snprintf(path, sizeof(path), "%s/cotdb-XXXXXX", dir);
	fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	(void)unlink(path);
	return fd;
}

/* Replaces r->fd, a pipe, with a file that has its data */
static int pipe_copy(struct reading *r)
{
	const char *chosen = getenv("TMPDIR"),
		   *dir = chosen != NULL && *chosen != '\0' ? chosen : "/var/tmp";
	struct tar_header part[128];
	uint64_t max_bytes = 0;
	size_t len;
	int code, to, rc;

	tool_default_timeout(r->t, DB_ARCHIVE_MS);
	code = pipe_read(r, part, sizeof(part[0]), &len);
	if (code != 0)
		return code;
	if (len > 0 && format_of(part, len)->refusal != NULL)
		return refuse(r, format_of(part, len)->refusal);
	rc = to = temporary_open(dir, &max_bytes);
	while (rc >= 0 && code == 0 && len > 0) {
		rc = len <= max_bytes ? fd_write(to, part, len) : -ENOSPC;
		max_bytes -= len;
		if (rc == 0)
			code = pipe_read(r, part, sizeof(part), &len);
	}
	if (to >= 0) {
		(void)close(r->fd);
		r->fd = to;
	}
	if (rc >= 0)
		return code;
	return tool_fail(
	    r->t, TOOL_EXIT_FAILED, "cannot unpack %s in %s: %s; set TMPDIR to another directory",
	    r->path, dir,
	    rc == -ENOSPC ? "it takes more than half of the free space" : strerror(-rc));
}

struct filter {
	const char *program;
	int in, out;
};

static int filter_exec(void *arg)
{
	const struct filter *f = arg;

	if (dup2(f->in, STDIN_FILENO) >= 0 && dup2(f->out, STDOUT_FILENO) >= 0)
		(void)execlp(f->program, f->program, "-dc", (char *)NULL);
	return JOB_EXIT_ERRNO + errno;
}

static int decompress(struct reading *r, const char *program)
{
	struct job j = { .pid = 0 };
	int out[2], code, rc, status;

	if (lseek(r->fd, 0, SEEK_SET) != 0 || pipe2(out, O_CLOEXEC) != 0)
		return refuse(r, strerror(errno));
	rc = job_spawn(&j, JOB_COMMAND, filter_exec, &(struct filter){ program, r->fd, out[1] }, 0);
	(void)close(out[1]);
	(void)close(r->fd);
	r->fd = out[0];
	code = rc == 0 ? pipe_copy(r) : refuse(r, strerror(-rc));
	if (code == 0 && !job_wait(&j, r->t->deadline_ms))
		code = tool_fail_errno(r->t, -ETIMEDOUT, program);
	status = j.status;
	job_drop(&j);
	if (code != 0 || status == 0)
		return code;
	if (WEXITSTATUS(status) > JOB_EXIT_ERRNO)
		return tool_fail(r->t, TOOL_EXIT_FAILED,
				 "cannot decompress %s: cannot run %s: %s; install it, or "
				 "decompress the file elsewhere",
				 r->path, program, strerror(WEXITSTATUS(status) - JOB_EXIT_ERRNO));
	return tool_fail(r->t, TOOL_EXIT_FAILED,
			 "cannot decompress %s: it is damaged or truncated; %s -t says more",
			 r->path, program);
}

static int layers_remove(struct reading *r, bool *is_tar)
{
	int code = 0;

	for (int layers = 0; code == 0; layers++) {
		struct tar_header head;
		ssize_t len = pread(r->fd, &head, sizeof(head), 0);
		const struct format *f;

		if (len < 0)
			return refuse(r, strerror(errno));
		f = format_of(&head, (size_t)len);
		*is_tar = f->is_tar;
		if (f->program == NULL)
			return f->refusal != NULL ? refuse(r, f->refusal) : 0;
		code = layers < LAYERS_MAX
			   ? decompress(r, f->program)
			   : refuse(r, "it was compressed many times; decompress it first");
	}
	return code;
}

int input_open(struct input *in, struct tool *t, const char *path)
{
	/* Under sshd, standard input may be a socket, which cannot be opened by its name */
	struct reading r = { t, path,
			     strcmp(path, "/dev/stdin") == 0
				 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
				 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY) };
	struct stat st;
	int code = 0;

	*in = (struct input){ .fd = -1 };
	if (r.fd < 0)
		return refuse(&r, strerror(errno));
	if (fstat(r.fd, &st) != 0)
		code = refuse(&r, strerror(errno));
	else if (S_ISDIR(st.st_mode))
		code = refuse(&r, "it is a directory; name a file in it, or pack an extracted "
				  "backup with tar cf");
	else if (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode))
		code = pipe_copy(&r);
	else if (!S_ISREG(st.st_mode))
		code =
		    refuse(&r, "it is a device or a terminal; name a regular file, or use a pipe");
	if (code == 0)
		code = layers_remove(&r, &in->is_tar);
	in->fd = r.fd;
	(void)snprintf(in->path, sizeof(in->path), "/proc/self/fd/%d", r.fd);
	return code;
}

void input_close(struct input *in)
{
	if (in->path[0] != '\0')
		(void)close(in->fd);
	in->path[0] = '\0';
}
