/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_start.c: what has to be so before anything is started. A start that is refused reports
 * in one sentence why, and its exit code is the reason's, so that Pacemaker knows whether to try
 * again, elsewhere, or not at all.
 */
#include <corosync/cmap.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <unistd.h>
#include "supervisor.h"
#include "daemon/common/child.h"
#include "daemon/common/directory.h"
#include "daemon/common/log.h"
#include "daemon/common/socket_path.h"
#include "lib/text.h"

/* A database file of the usual hash size takes 4.3 MB before the first record, and Samba has about
 * a dozen */
#define VOLATILE_MIN_BYTES (64ULL << 20)
#define PRIORITY_NICE	   (-15)

static int refuse(struct start_error *e, enum reason why, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static int refuse(struct start_error *e, enum reason why, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(e->text, sizeof(e->text), format, ap);
	va_end(ap);
	e->why = why;
	return (int)why;
}

/* What cannot be written for want of room is a fault of this node, whatever the option is */
static enum reason write_reason(int error)
{
	return error == ENOSPC || error == EDQUOT ? REASON_NO_SPACE : REASON_NO_FOLDER;
}

int start_options_check(const struct options *o, struct start_error *e)
{
	if (options_are_usable(o, e->text, sizeof(e->text)))
		return REASON_NONE;
	e->why = REASON_BAD_OPTION;
	return (int)e->why;
}

int start_folders_make(const struct options *o, struct start_error *e)
{
	static const struct {
		enum option_id id;
		mode_t mode;
	} folders[] = {
		{ OPTION_run_dir, 0755 },
		{ OPTION_state_dir, 0700 },
		{ OPTION_volatile_dir, 0700 },
		{ OPTION_persistent_dir, 0700 },
	};

	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
		const char *path = o->text[folders[i].id];
		int rc = folder_make(path, folders[i].mode);

		if (rc != 0)
			return refuse(e, write_reason(-rc),
				      "option --%s: cannot create or use the directory %s: %s",
				      option_table[folders[i].id].name, path, strerror(-rc));
	}
	return REASON_NONE;
}

/* An fcntl lock: the kernel gives it back when we end, however we end; it is not inherited by the
 * engine; and a process that asks gets our pid */
int start_run_lock(struct supervisor *s, struct start_error *e)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[4200], pid[32];
	int len;

	snprintf(path, sizeof(path), "%s/" SUPERVISOR_RUN_FILE, s->options.text[OPTION_run_dir]);
	s->run_lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
	if (s->run_lock_fd < 0)
		return refuse(e, write_reason(errno), "cannot open the run file %s: %s", path,
			      strerror(errno));
	if (fcntl(s->run_lock_fd, F_SETLK, &lock) != 0) {
		if (errno != EAGAIN && errno != EACCES)
			return refuse(e, REASON_NO_FOLDER, "cannot lock the run file %s: %s", path,
				      strerror(errno));
		if (fcntl(s->run_lock_fd, F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
			lock.l_pid = 0;
		return refuse(e, REASON_RUNNING_ALREADY, "process %d has the run file %s locked",
			      (int)lock.l_pid, path);
	}
	len = snprintf(pid, sizeof(pid), "%d\n", (int)getpid());
	if (ftruncate(s->run_lock_fd, 0) != 0 || pwrite(s->run_lock_fd, pid, (size_t)len, 0) != len)
		return refuse(e, write_reason(errno), "cannot write the run file %s: %s", path,
			      strerror(errno));
	return REASON_NONE;
}

/* The agent's stop needs the file, even an empty one, to see that a daemon was killed */
int start_pid_file(struct supervisor *s, struct start_error *e)
{
	char path[4200];

	snprintf(path, sizeof(path), "%s/" SUPERVISOR_PID_FILE, s->options.text[OPTION_run_dir]);
	s->pid_fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (s->pid_fd < 0)
		return refuse(e, REASON_NO_FOLDER, "%s: %s", path, strerror(errno));
	(void)dprintf(s->pid_fd, "%d\n", (int)getpid());
	return REASON_NONE;
}

int start_world_check(struct supervisor *s, struct start_error *e)
{
	const char *dir = s->options.text[OPTION_volatile_dir];
	const char *socket_path = s->options.text[OPTION_socket];
	const char *folder = getenv("COTDB_LIBEXECDIR");
	struct space_files none = { 0 };
	struct space room;
	struct statvfs fs;
	int rc;

	snprintf(s->engine_path, sizeof(s->engine_path), "%s/cotdb-engine",
		 folder != NULL && *folder == '/' ? folder : PKGLIBEXECDIR);
	if (access(s->engine_path, X_OK) != 0)
		return refuse(e, REASON_NOT_INSTALLED, "%s: %s", s->engine_path, strerror(errno));
	if (socket_path_is_busy(socket_path))
		return refuse(e, REASON_SOCKET_BUSY, "another process listens on %s", socket_path);
	if (statvfs(dir, &fs) != 0)
		return refuse(e, REASON_NO_SPACE, "%s: %s", dir, strerror(errno));
	if ((uint64_t)fs.f_bavail * fs.f_frsize < VOLATILE_MIN_BYTES)
		return refuse(e, REASON_NO_SPACE, "%s has %llu MiB free, at least %llu are needed",
			      dir, ((unsigned long long)fs.f_bavail * fs.f_frsize) >> 20,
			      VOLATILE_MIN_BYTES >> 20);
	for (enum space_folder i = SPACE_PERSISTENT; i < SPACE_LOG; i++)
		if (space_look(&s->options, i, &none, &room) == 0 && room.level == SPACE_SHORT) {
			space_text(&room, e->text, sizeof(e->text));
			return e->why = REASON_NO_SPACE;
		}
	rc = persist_read(s->options.text[OPTION_state_dir], &s->past.disk, e->text,
			  sizeof(e->text));
	if (rc != 0)
		return e->why = REASON_STATE_DAMAGED;
	return REASON_NONE;
}

static cs_error_t local_nodeid(cmap_handle_t map, uint32_t *nodeid, char *name, size_t size)
{
	char key[64], *text;
	uint32_t pos;
	cs_error_t err = cmap_get_uint32(map, "nodelist.local_node_pos", &pos);

	if (err == CS_OK) {
		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", pos);
		err = cmap_get_uint32(map, key, nodeid);
		snprintf(key, sizeof(key), "nodelist.node.%u.name", pos);
		if (cmap_get_string(map, key, &text) == CS_OK) {
			snprintf(name, size, "%s", text);
			free(text);
		}
	}
	if (err != CS_OK)
		err = cmap_get_uint32(map, "runtime.votequorum.this_node_id", nodeid);
	return err;
}

/* corosync answers each connection with "try again" until it has synchronised for the first time,
 * which takes long when many nodes start together; after that cmap never does, so the engine need
 * not wait (ipc_allow_connections in its exec/ipc_glue.c, flow_control in exec/cmap.c; 3.1.7). */
static cs_error_t map_read(struct supervisor *s)
{
	cmap_handle_t map;
	cs_error_t err = cmap_initialize(&map);

	if (err != CS_OK)
		return err;
	err = local_nodeid(map, &s->nodeid, s->node_name, sizeof(s->node_name));
	if (err == CS_OK && s->nodeid != 0 && s->nodeid <= CORE_MAX_NODES) {
		s->pnn = s->nodeid - 1;
		supervisor_roster_begin(s, map);
	}
	cmap_finalize(map);
	return err;
}

int start_corosync(struct supervisor *s, struct start_error *e)
{
	const uint64_t begin_ms = monotonic_ms();
	cs_error_t err;

	if (gethostname(s->node_name, sizeof(s->node_name) - 1) != 0)
		s->node_name[0] = '\0';
	do
		err = map_read(s);
	while (group_pause_for_retry(begin_ms, err));
	if (err != CS_OK)
		return refuse(e, REASON_NO_COROSYNC, "cannot read its configuration (cmap): %s",
			      cs_strerror(err));
	if (s->nodeid == 0 || s->nodeid > CORE_MAX_NODES)
		return refuse(e, REASON_NODEID_TOO_HIGH, "the nodeid of this node is %u",
			      s->nodeid);
	if (shutdown_track(s, begin_ms, e) != REASON_NONE)
		return e->why;
	return group_join(s, begin_ms, e);
}

/* Clients that keep all processors busy must not be what a recovery waits for: a fair share would
 * be a few milliseconds' wait for each of its steps, of which many follow one another. Processes are
 * shared out by session first where the kernel does that (autogroup), so both are set. The engine and
 * its helpers inherit it; a TDB worker that reads whole databases goes without. */
static void priority_raise(void)
{
	FILE *f;

	if (setpriority(PRIO_PROCESS, 0, PRIORITY_NICE) != 0)
		log_info("cannot raise the priority | error=%s", strerror(errno));
	f = getsid(0) == getpid() ? fopen("/proc/self/autogroup", "we") : NULL;
	if (f == NULL)
		return;
	if (fprintf(f, "%d\n", PRIORITY_NICE) < 0 || fflush(f) != 0)
		log_info("cannot raise the session's priority | error=%s", strerror(errno));
	(void)fclose(f);
}

/* Memory locked and out of the OOM killer's reach: the process that has to retire the databases of
 * a dead engine must be able to run when memory is short. Orphans of the engine become our
 * children. */
void start_protect(void)
{
	int rc = oom_score_set("-1000");

	if (rc != 0)
		log_info("cannot protect the daemon from the OOM killer | error=%s", strerror(-rc));
	if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
		log_info("cannot lock memory | error=%s", strerror(errno));
	if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
		log_warning("cannot become the subreaper of cotdb-engine's child processes; "
			    "continuing | error=%s",
			    strerror(errno));
	priority_raise();
}
