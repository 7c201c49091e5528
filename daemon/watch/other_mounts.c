/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * other_mounts.c: probes the mounts that a share's module asks for each new connection, besides the share's own.
 * vfs_fileid asks all that its lists allow (fileid_load_mount_entries()), and vfs_glusterfs_fuse asks all
 * (vfs_glusterfs_fuse_load_devices()). Both ignore errors, so only a mount that hangs matters.
 *
 * The job writes down each mount before it asks, so its output names the one that it waits for.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define EVERY_MS 5000U

static bool asks_all(const struct watch *w, const struct share *s)
{
	return smb_list_has(smb_conf_text(&w->conf, s->section, "vfs objects", ""),
			    "glusterfs_fuse");
}

static bool is_candidate(const struct watch *w, const struct mount *m)
{
	if (!mount_is_shared(m))
		return false;
	TAILQ_EACH (s, &w->storages, link)
		if (strcmp(s->directory, m->directory) == 0)
			return s->n_shares < w->n_shares;
	return true;
}

static int mount_ask(const struct watch *w, const struct mount *m)
{
	struct awaited_mount note = { .shares = 0 };
	bool needs_statfs = false, hits_any = false, spares_any = false;
	struct statfs fs;
	struct stat st;

	for (const struct share *s = w->shares; s < w->shares + w->n_shares; s++) {
		const bool is_allowed = !share_fileid_skips(&w->conf, s->section, m) &&
					share_fileid_reads_mounts(&w->conf, s->section);
		const bool asks = is_allowed || asks_all(w, s);

		/* The mount's own test covers these */
		if (s->storage != NULL && strcmp(s->storage->directory, m->directory) == 0)
			continue;
		needs_statfs |= is_allowed;
		hits_any |= asks && !share_is_optional(s);
		spares_any |= !asks && !share_is_optional(s) && share_may_work(w, s);
		if (asks && note.shares++ == 0)
			(void)snprintf(note.share, sizeof(note.share), "%s",
				       w->conf.sections[s->section].name);
	}
	if (note.shares == 0)
		return 0;
	note.fault = !hits_any	  ? FAULT_OPTIONAL_SHARES
		     : spares_any ? FAULT_SOME_SHARES
				  : FAULT_OTHER_MOUNT;
	(void)snprintf(note.mount, sizeof(note.mount), "%s", m->directory);
	if (pwrite(STDOUT_FILENO, &note, sizeof(note), 0) != sizeof(note))
		return 1;
	if (stat(m->directory, &st) == 0 && needs_statfs)
		(void)statfs(m->directory, &fs);
	return 0;
}

static int mounts_ask(void *arg)
{
	const struct watch *w = arg;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < w->mounts.n; i++)
		if (is_candidate(w, &w->mounts.list[i]))
			rc = mount_ask(w, &w->mounts.list[i]);
	return rc;
}

static void probe_start(struct watch *w)
{
	struct other_mounts *o = &w->other_mounts;
	bool has_candidate = false;

	o->due_ms = w->now_ms + EVERY_MS;
	o->plan = w->plan;
	o->are_asked = false;
	for (const struct share *s = w->shares; !o->are_asked && s < w->shares + w->n_shares; s++)
		o->are_asked = share_fileid_reads_mounts(&w->conf, s->section) || asks_all(w, s);
	for (size_t i = 0; o->are_asked && !has_candidate && i < w->mounts.n; i++)
		has_candidate = is_candidate(w, &w->mounts.list[i]);
	if (has_candidate)
		(void)job_spawn(&o->probe, JOB_PROMPT, mounts_ask, w, w->now_ms);
	else
		o->hangs = false;
}

void other_mounts_settle(struct watch *w)
{
	struct other_mounts *o = &w->other_mounts;

	if (w->smbd != SMBD_STARTED || o->probe.has_ended) {
		o->due_ms += 200 * o->probe.cpu_ms; /* at most 0.5 % of a core */
		o->hangs = false;
		job_drop(&o->probe);
	} else if (o->probe.pid == 0) {
		if (w->now_ms >= o->due_ms && w->resolved != NULL)
			probe_start(w);
	} else if (ms_since(w->now_ms, o->probe.started_ms) >= PROBE_HANG_MS) {
		o->hangs =
		    pread(o->probe.out, &o->awaited, sizeof(o->awaited), 0) == sizeof(o->awaited);
		/* The mount may have been detached, or the shares may no longer ask it */
		if (o->plan != w->plan && jobs_strays() < STRAYS_FEW)
			job_drop(&o->probe);
	}
}
