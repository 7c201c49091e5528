/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keeper_file.c: the run file, RUN_DIR/smbd-NAME.run: seven lines (state, address, port, Samba's lock
 * directory, words, who started it, interfaces) that outlive the keeper, and the lock that does not.
 * That of release 0.1 has no seventh, and nothing of samba-dcerpcd in the sixth. It has to stay readable, because
 * after `make install` the agent's monitor and stop meet the keeper of any release.
 *
 * The lock is a plain POSIX one, so that F_GETLK tells who holds it: the keeper opens the file once
 * and its children do not get it.
 */
#include "config.h"
#include "keeper_file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/run_file.h"

#define FILE_SIZE (PATH_MAX + 512)

static const char *const state_names[] = {
	[KEEPER_STATE_NONE] = "none",	  [KEEPER_STATE_RUNNING] = "running",
	[KEEPER_STATE_ENDING] = "ending", [KEEPER_STATE_WAITING] = "waiting",
	[KEEPER_STATE_ENDED] = "ended",	  [KEEPER_STATE_STOPPED] = "stopped"
};
#define STATES (sizeof(state_names) / sizeof(state_names[0]))

const char *const keeper_daemon_names[KEEPER_DAEMONS] = { "smbd", "winbindd", "samba-dcerpcd" };
const char *const keeper_interfaces_names[KEEPER_INTERFACES] = { "all", "fixed", "dynamic" };

static int path_of(const char *run_dir, const char *name, char *path, size_t size)
{
	int n = snprintf(path, size, "%s/smbd-%s.run", run_dir, name);

	if (n < 0 || (size_t)n >= size)
		return -ENAMETOOLONG;
	/* the name of a clone's instance has a colon */
	for (char *c = strrchr(path, '/') + 1; *c != '\0'; c++) {
		if (!isalnum((unsigned char)*c) && strchr("._-", *c) == NULL)
			*c = '_';
	}
	return 0;
}

/* The next line of the text, which is cut there; NULL when there is none */
static char *line_take(char **text)
{
	char *line = *text, *end = strchr(line, '\n');

	if (end == NULL)
		return NULL;
	*end = '\0';
	*text = end + 1;
	return line;
}

static void copy(char *to, size_t size, const char *from)
{
	(void)snprintf(to, size, "%s", from);
}

static void parse(char *text, struct keeper_file *f)
{
	char *state = line_take(&text), *address = state != NULL ? line_take(&text) : NULL,
	     *port = address != NULL ? line_take(&text) : NULL,
	     *lock_dir = port != NULL ? line_take(&text) : NULL,
	     *words = lock_dir != NULL ? line_take(&text) : NULL,
	     *started_by = words != NULL ? line_take(&text) : NULL,
	     *interfaces = started_by != NULL ? line_take(&text) : NULL;

	if (words == NULL)
		return;
	if (started_by == NULL ||
	    sscanf(started_by, "%d %" SCNu64 " %d %d %d", &f->started_by.keeper.pid,
		   &f->started_by.keeper.start, &f->started_by.session[KEEPER_SMBD],
		   &f->started_by.session[KEEPER_WINBINDD],
		   &f->started_by.session[KEEPER_DCERPCD]) < 4)
		f->started_by = (struct keeper_id){ 0 };
	for (size_t i = 0; i < STATES; i++) {
		if (strcmp(state, state_names[i]) == 0)
			f->state = (enum keeper_state)i;
	}
	for (int i = 0; i < KEEPER_INTERFACES && interfaces != NULL; i++) {
		if (strcmp(interfaces, keeper_interfaces_names[i]) == 0)
			f->interfaces = (enum keeper_interfaces)i;
	}
	f->port = (unsigned int)strtoul(port, NULL, 10);
	copy(f->address, sizeof(f->address), address);
	copy(f->lock_dir, sizeof(f->lock_dir), lock_dir);
	copy(f->words, sizeof(f->words), words);
}

int keeper_file_read(const char *run_dir, const char *name, struct keeper_file *f)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[PATH_MAX], text[FILE_SIZE];
	ssize_t n;
	int fd, error = path_of(run_dir, name, path, sizeof(path));

	*f = (struct keeper_file){ .state = KEEPER_STATE_NONE };
	if (error != 0)
		return error;
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	n = read(fd, text, sizeof(text) - 1);
	if (n < 0 || fcntl(fd, F_GETLK, &lock) < 0)
		error = -errno;
	(void)close(fd);
	if (error != 0)
		return error;
	text[n] = '\0';
	parse(text, f);
	if (lock.l_type == F_UNLCK)
		return 0;
	if (lock.l_pid <= 0) /* in a pid namespace that cannot be seen from here */
		return -EBUSY;
	f->keeper = lock.l_pid;
	return 0;
}

int keeper_file_lock(const char *run_dir, const char *name)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[PATH_MAX];
	int fd, error = path_of(run_dir, name, path, sizeof(path));

	if (error != 0)
		return error;
	if (mkdir(run_dir, 0755) < 0 && errno != EEXIST)
		return -errno;
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	if (fcntl(fd, F_SETLK, &lock) == 0)
		return fd;
	error = errno == EACCES || errno == EAGAIN ? -EBUSY : -errno;
	(void)close(fd);
	return error;
}

int keeper_file_restore(int *fd, const char *run_dir, const char *name)
{
	char path[PATH_MAX];
	int rc = path_of(run_dir, name, path, sizeof(path));

	if (rc == 0)
		rc = run_file_restore(fd, path, true);
	return rc == -ENOENT && mkdir(run_dir, 0755) == 0 ? run_file_restore(fd, path, true) : rc;
}

int keeper_file_write(int fd, const struct keeper_file *f)
{
	const struct keeper_id *by = &f->started_by;
	char text[FILE_SIZE];
	int n = snprintf(text, sizeof(text), "%s\n%s\n%u\n%s\n%s\n%d %" PRIu64 " %d %d %d\n%s\n",
			 state_names[f->state], f->address, f->port, f->lock_dir, f->words,
			 by->keeper.pid, by->keeper.start, by->session[KEEPER_SMBD],
			 by->session[KEEPER_WINBINDD], by->session[KEEPER_DCERPCD],
			 keeper_interfaces_names[f->interfaces]);

	if (n < 0 || (size_t)n >= sizeof(text))
		return -ENAMETOOLONG;
	if (pwrite(fd, text, (size_t)n, 0) != n || ftruncate(fd, n) < 0)
		return -errno;
	return 0;
}
