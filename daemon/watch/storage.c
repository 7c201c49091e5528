/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * storage.c: starts the probes, and judges their results.
 *
 * A storage has one probe at a time, and one that hangs is left to finish. Each probe also tests some of the shares, so
 * that the work does not grow with their number. When one of them has changed, the next probe tests all.
 *
 * So the nodes reach a share at different times, and a fault of all would look like one node's. Therefore a node also
 * tests all shares of a storage when its test changes on another node, and does not vouch for it if that takes long.
 *
 * A mount that is missing is probed too: NFS and CIFS mount a server's nested filesystems when they are first used.
 *
 * Nothing is probed while smbd is stopped, which it is before Pacemaker unmounts a filesystem.
 */
#include "config.h"
#include "watch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "lib/samba/caches.h"
#include "lib/monotonic.h"

#define PROBES_PER_SECOND 8U
#define SHARES_PER_ROUND  100U	 /* on all storages together */
#define ALL_EVERY_MS	  10000U /* at most */
#define REPLACE_MS	  (2 * PROBE_HANG_MS)

struct storage *storage_new(struct watch *w, const char *directory, const struct mount *mount)
{
	struct storage *s = must_alloc(1, sizeof(*s));

	s->directory = must_copy(directory);
	s->source = must_copy(mount != NULL ? mount->source : "");
	s->type = must_copy(mount != NULL ? mount->type : "");
	s->is_mounted = mount != NULL;
	s->is_shared = mount != NULL && mount_is_shared(mount);
	s->is_automount = mount != NULL && mount_is_automatic(mount);
	s->state_ms = w->now_ms;
	TAILQ_INSERT_TAIL(&w->storages, s, link);
	return s;
}

void storage_free(struct watch *w, struct storage *s)
{
	TAILQ_REMOVE(&w->storages, s, link);
	job_drop(&s->probe);
	free(s->directory);
	free(s->source);
	free(s->type);
	free(s);
}

static void state_set(struct watch *w, struct storage *s, enum state state)
{
	if (!s->is_mounted && w->smbd == SMBD_STARTED)
		state = STATE_NOT_MOUNTED;
	if (state == s->state)
		return;
	if (state == STATE_HANGS)
		log_warning("storage does not answer; clients of its shares wait | mount=%s",
			    s->directory);
	else if (state == STATE_FAILED)
		log_warning(
		    "storage has failed; clients of its shares get errors; mount it again | "
		    "mount=%s error=%s",
		    s->directory, strerror(s->seen.error));
	else if (state == STATE_NOT_MOUNTED)
		log_warning("storage is mounted on other nodes, but not here; mount it | mount=%s",
			    s->directory);
	else if (state == STATE_OK && s->state != STATE_UNTESTED)
		log_notice("storage answers again | mount=%s", s->directory);
	s->state = state;
	s->state_ms = w->now_ms;
	watch_shares_changed(w);
}

/* ---- shares ---- */

static uint64_t hash_add(uint64_t hash, const void *p, size_t len)
{
	for (const uint8_t *byte = p; len > 0; len--)
		hash = (hash ^ *byte++) * UINT64_C(0x100000001B3); /* FNV-1a */
	return hash;
}

/* An id that is the same on all nodes that see one directory, however they have mounted it. The root of each Gluster
 * volume is inode 1. Local disks of nodes that were installed alike have the same inodes, too, but not from the same
 * moment. */
static uint64_t directory_id(const struct mount *m, const struct probe_result *r)
{
	const char *type = strstr(m->type, "ceph") != NULL ? "ceph"
			   : strcmp(m->type, "nfs4") == 0  ? "nfs"
							   : m->type;
	uint64_t id = hash_add(UINT64_C(0xCBF29CE484222325), type, strlen(type));
	char volume[NAME_MAX + 1];

	mount_volume(m, volume);
	id = hash_add(id, volume, strlen(volume));
	if (!mount_is_shared(m))
		id = hash_add(id, &r->birth_ns, sizeof(r->birth_ns));
	return hash_add(id, &r->inode, sizeof(r->inode));
}

static bool has_preexec(const struct smb_conf *conf, size_t section)
{
	return smb_conf_text(conf, section, "preexec", "")[0] != '\0' ||
	       smb_conf_text(conf, section, "root preexec", "")[0] != '\0';
}

static void share_judge(const struct watch *w, struct share *s)
{
	const struct probe_result *r = &s->seen;
	const struct mount *m =
	    r->mount < w->mounts.n ? &w->mounts.list[r->mount] : mounts_find(&w->mounts, "");
	bool is_missing = r->error == ENOENT || r->error == ENOTDIR;

	s->why = NULL;
	if (is_missing && has_preexec(&w->conf, s->section)) {
		s->state = STATE_UNCHECKED; /* the script may make it */
		s->why = "preexec";
	} else if (probe_is_denied(s->storage, r->error)) {
		s->state = STATE_UNCHECKED;
		s->why = "denied";
	} else if (r->error != 0) {
		s->state = is_missing ? STATE_MISSING : STATE_FAILED;
	} else if (share_device_id(&w->conf, s->section, m, r->dev, r->fsid, &s->device_id) != 0) {
		s->state = STATE_FAILED;
		s->why = "Samba does not know its fileid:algorithm";
	} else {
		s->state = r->is_read_only && share_is_writable(&w->conf, s->section)
			       ? STATE_READ_ONLY
			       : STATE_OK;
		s->directory_id = directory_id(m, r);
	}
}

static void share_take(struct watch *w, struct share *s, struct probe_result *r)
{
	const struct share before = *s;

	r->free_bytes = 0;
	if (s->state != STATE_UNTESTED && memcmp(r, &s->seen, sizeof(*r)) == 0)
		return;
	s->seen = *r;
	share_judge(w, s);
	if (s->state == before.state && r->error == before.seen.error &&
	    r->dev == before.seen.dev && s->device_id == before.device_id &&
	    s->directory_id == before.directory_id)
		return;
	s->storage->wants_all |= before.state != STATE_UNTESTED;
	watch_shares_changed(w);
}

enum state share_state(const struct share *s)
{
	if (s->reach > SHARE_PARENT)
		return STATE_UNCHECKED;
	if (s->storage == NULL)
		return STATE_UNTESTED;
	return s->storage->state != STATE_OK ? s->storage->state : s->state;
}

bool share_is_optional(const struct share *s)
{
	return s->is_optional || (s->storage != NULL && s->storage->is_optional);
}

bool share_has_ids(const struct share *s)
{
	return share_state(s) == STATE_OK || share_state(s) == STATE_READ_ONLY;
}

const char *share_why(const struct share *s)
{
	enum state state = share_state(s);

	if (s->reach > SHARE_PARENT || state == STATE_OK)
		return share_reach_name(s->reach);
	if (state == STATE_UNTESTED || s->storage->state != STATE_OK)
		return state == STATE_FAILED ? strerror(s->storage->seen.error) : NULL;
	return s->why == NULL && s->seen.error != 0 ? strerror(s->seen.error) : s->why;
}

/* ---- probes ---- */

static void result_take(struct watch *w, struct storage *s, struct probe_result *r)
{
	s->awaits_monitor = r->share == PROBE_MDS;
	if (s->awaits_monitor)
		return;
	if (r->share == PROBE_STORAGE)
		s->seen = *r;
	else if (s->probe_plan == w->plan && r->share < w->n_shares &&
		 w->shares[r->share].storage == s)
		share_take(w, &w->shares[r->share], r);
	else /* the result is from an outdated plan */
		s->wants_all = true;
	s->answered_ms = s->progress_ms = w->now_ms;
	state_set(w, s, s->seen.error != 0 ? STATE_FAILED : STATE_OK);
}

/* A filesystem that hangs may have been detached and mounted again, which the table does not show. But the table may
 * change all the time, and a slow probe must get its chance to answer. */
static bool may_be_detached(const struct watch *w, const struct storage *s)
{
	return s->probe_plan != w->plan && jobs_strays() < STRAYS_FEW &&
	       ms_since(w->now_ms, s->progress_ms) >= REPLACE_MS &&
	       ms_since(w->now_ms, s->probe.started_ms) >= REPLACE_MS;
}

/* If a probe is killed, the wait for an answer goes on with the next one */
static void results_read(struct watch *w, struct storage *s)
{
	struct probe_result results[128];
	ssize_t len;

	while ((len = pread(s->probe.out, results, sizeof(results), (off_t)s->read_bytes)) >=
	       (ssize_t)sizeof(results[0])) {
		for (size_t i = 0; i < (size_t)len / sizeof(results[0]); i++) {
			result_take(w, s, &results[i]);
			s->read_bytes += sizeof(results[0]);
		}
	}
	if (!s->probe.has_ended) {
		if (ms_since(w->now_ms, s->progress_ms) >= PROBE_HANG_MS)
			state_set(w, s, STATE_HANGS);
		if (may_be_detached(w, s))
			job_drop(&s->probe);
		return;
	}
	if (s->probe.status == 0)
		s->progress_ms = 0;
	if (s->probe.status == 0 && s->is_probing_all)
		s->doubted_ms = 0;
	job_drop(&s->probe);
}

struct probe_order {
	const struct watch *watch;
	const struct storage *storage;
	size_t count;
};

static int probe_work(void *arg)
{
	const struct probe_order *o = arg;

	return probe_run(o->watch, o->storage, o->count);
}

/* The storage goes to the end of the list, so that each one gets its turn if there are many */
static void probe_start(struct watch *w, struct storage *s)
{
	struct probe_order order = { w, s, s->n_shares };
	bool is_all = s->wants_all && s->state == STATE_OK && w->now_ms >= s->all_due_ms;

	is_all |= s->state == STATE_UNTESTED || s->doubted_ms != 0;
	if (!is_all && w->n_shares > SHARES_PER_ROUND)
		order.count = s->n_shares * SHARES_PER_ROUND / w->n_shares + 1;
	if (s->first == NULL) { /* the paths of a new configuration are not resolved yet */
		order.count = 0;
		is_all = false;
	}
	if (s->turn == NULL)
		s->turn = s->first;
	w->probes++;
	s->started_ms = w->now_ms;
	if (job_spawn(&s->probe, JOB_PROMPT, probe_work, &order, w->now_ms) != 0) {
		state_set(w, s, STATE_UNTESTED);
		return;
	}
	s->read_bytes = 0;
	s->awaits_monitor = false;
	s->probe_plan = w->plan;
	s->is_probing_all = is_all;
	if (s->progress_ms == 0)
		s->progress_ms = w->now_ms;
	if (is_all) {
		s->wants_all = false;
		s->all_due_ms = w->now_ms + ALL_EVERY_MS;
	}
	while (order.count-- > 0)
		s->turn = s->turn->next != NULL ? s->turn->next : s->first;
	TAILQ_REMOVE(&w->storages, s, link);
	TAILQ_INSERT_TAIL(&w->storages, s, link);
}

/* With many mounts, a fault that has ended would cost the addresses while it waits for its turn */
static bool is_urgent(const struct storage *s)
{
	return s->state == STATE_FAILED || s->doubted_ms != 0;
}

static bool is_due(const struct watch *w, const struct storage *s, unsigned int probes_max)
{
	return s->probe.pid == 0 && w->probes < probes_max &&
	       w->now_ms >= s->started_ms + PROBE_EVERY_MS;
}

void storage_doubt(const struct watch *w, struct storage *s)
{
	if (s->doubted_ms == 0)
		s->doubted_ms = w->now_ms;
	s->is_probing_all = false; /* the running probe may be past the share */
	s->started_ms = 0;
}

void storages_settle(struct watch *w)
{
	if (w->now_ms - w->interval_start_ms >= 1000) {
		w->interval_start_ms = w->now_ms;
		w->probes = 0;
	}
	TAILQ_EACH (s, &w->storages, link) {
		if (w->smbd != SMBD_STARTED) {
			job_drop(&s->probe);
			s->progress_ms = 0;
			state_set(w, s, STATE_UNTESTED);
			continue;
		}
		if (!s->is_mounted)
			state_set(w, s, STATE_NOT_MOUNTED);
		if (s->probe.pid != 0)
			results_read(w, s);
		else if (is_urgent(s) && is_due(w, s, PROBES_PER_SECOND / 2))
			probe_start(w, s);
	}
	TAILQ_EACH (s, &w->storages, link)
		if (w->smbd == SMBD_STARTED && is_due(w, s, PROBES_PER_SECOND))
			probe_start(w, s);
}
