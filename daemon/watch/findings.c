/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * findings.c: has `cotdb-check --findings` apply its rules to this node, after each change of the CIB or of Samba's
 * configuration. Some rules look at other things, such as free space, so it also runs now and then.
 */
#include "config.h"
#include "watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "lib/fd.h"

/* A transition changes the CIB again and again; its end is awaited */
#define QUIET_MS  1000U
#define GATHER_MS 10000U /* at most */

#define REST_MAX_MS 3000U

static int text_write(int fd, const char *text)
{
	return fd_write(fd, text, strlen(text) + 1);
}

/* cotdb-check's input is what check_findings() describes */
static int check_run(void *arg)
{
	const struct watch *w = arg;
	const char *directory = getenv("COTDB_LIBEXECDIR");
	bool is_read = w->dump != NULL && w->config.error[0] == '\0';
	bool is_known = w->log != NULL && (w->smbd == SMBD_STARTED || w->config.outdated_ms == 0);
	json *build = json_object_object_get(w->findings_json, "smbd_build");
	char path[PATH_MAX];
	int in;

	/* In a job the descriptors from 3 to 9 are free, so this becomes 3 */
	(void)snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getppid(), w->check_memory_fd);
	if (open(path, O_RDWR) < 0)
		(void)memfd_create("memory", 0);
	in = memfd_create("input", 0);
	(void)snprintf(path, sizeof(path), "%s/cotdb-check",
		       directory != NULL ? directory : PKGLIBEXECDIR);
	if (in >= 0 && text_write(in, is_known ? w->config_path : "") == 0 &&
	    text_write(in, is_read ? w->dump : "") == 0 &&
	    text_write(in, is_read ? w->log : "") == 0 &&
	    text_write(in, json_object_to_json_string(build)) == 0 && dup2(in, STDIN_FILENO) >= 0)
		(void)execl(path, path, "--findings", (char *)NULL);
	perror(path);
	return 1;
}

static bool is_ready(const struct watch *w)
{
	if (w->check.requested_ms != 0 && w->now_ms - w->check.changed_ms < QUIET_MS &&
	    w->now_ms - w->check.requested_ms < GATHER_MS)
		return false;
	return w->smbd != SMBD_UNKNOWN && (w->log != NULL || !config_may_read(w));
}

void findings_settle(struct watch *w)
{
	if (task_has_ended(&w->check, w->now_ms)) {
		task_take_json(w, &w->check, &w->findings_json, PART_FINDINGS);
		/* The cost of a simulation says nothing about the next run, which reuses its result */
		if (w->check.rested_ms > w->now_ms + REST_MAX_MS)
			w->check.rested_ms = w->now_ms + REST_MAX_MS;
	}
	if (is_ready(w))
		task_start_if_due(&w->check, check_run, w, w->now_ms);
}

void findings_init(struct watch *w)
{
	static const struct task_rules rules = { "cotdb-check", 120000, 45000, 0 };

	w->check.rules = &rules;
	w->check_memory_fd = memfd_create("memory", MFD_CLOEXEC);
}
