/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend_dlm.c: dlm:LOCKSPACE/RESOURCE: a lock of the kernel's DLM, which dlm_controld runs on corosync's membership.
 *
 * The lock ends with its process, but the node stays in the lockspace, and dlm_controld does not stop while there is
 * one. So a lockspace that was joined here is noted, and left in the end. One that the node was in already belongs to
 * somebody else, and stays.
 *
 * This is libdlm_lt, which has no threads. Unlike libdlm, its calls that wait fail with the lock's status in errno
 * (its sync_write_v6()).
 */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>
#include <libdlm.h>
#include "backend.h"

static dlm_lshandle_t lockspace;
static struct dlm_lksb lksb;
static bool is_granted;

static void lockspace_name(const struct reclock *r, char name[RECLOCK_NAME_MAX + 1])
{
	snprintf(name, RECLOCK_NAME_MAX + 1, "%.*s", (int)strcspn(r->spec.target, "/"),
		 r->spec.target);
}

/* HELD: the lockspace is open */
static enum core_reclock_result lockspace_open(struct reclock *r)
{
	char name[RECLOCK_NAME_MAX + 1], noted[RECLOCK_NAME_MAX + 1];
	uint32_t version[3];
	int rc;

	if (dlm_kernel_version(&version[0], &version[1], &version[2]) != 0)
		return backend_down(r, 0, "this node has no DLM; start dlm_controld before cotdb");
	lockspace_name(r, name);
	lockspace = dlm_open_lockspace(name);
	if (lockspace != NULL)
		return CORE_RECLOCK_HELD;
	backend_note_read(r, noted, sizeof(noted));
	rc = backend_note_write(r, name);
	if (rc != 0)
		return backend_fail(r, -rc, "cannot write to run_dir");
	lockspace = dlm_new_lockspace(name, 0600, DLM_LSFL_NEWEXCL);
	rc = errno;
	/* A process before this one was killed while it joined */
	if (lockspace == NULL && rc == EEXIST)
		lockspace = dlm_open_lockspace(name);
	if (lockspace != NULL)
		return CORE_RECLOCK_HELD;
	/* This join has failed, but one that was noted before may still be waiting */
	(void)backend_note_write(r, rc == EEXIST ? "" : noted);
	if (rc != EEXIST)
		return backend_down(r, rc, "cannot join lockspace %s (is dlm_controld running?)",
				    name);
	return backend_fail(r, 0, "lockspace %s belongs to a filesystem; choose another name",
			    name);
}

static int resource_lock(const struct reclock *r, uint32_t mode, uint32_t flags)
{
	const char *name = strchr(r->spec.target, '/') + 1;

	return dlm_ls_lock_wait(lockspace, mode, &lksb, flags | LKF_NOQUEUE, name,
				(unsigned int)strlen(name), 0, NULL, NULL, NULL);
}

static enum core_reclock_result resource_take(struct reclock *r, bool is_probe)
{
	enum core_reclock_result opened = lockspace_open(r);

	if (opened != CORE_RECLOCK_HELD)
		return opened;
	is_granted = resource_lock(r, is_probe ? LKM_PRMODE : LKM_EXMODE, 0) == 0;
	if (is_granted)
		return CORE_RECLOCK_HELD;
	if (errno == EAGAIN)
		return CORE_RECLOCK_REFUSED;
	return backend_fail(r, errno, "the DLM refused the request");
}

/* Converts the lock to its current mode. That fails if the lockspace is gone, and waits while the DLM recovers */
static enum core_reclock_result resource_check(struct reclock *r)
{
	if (resource_lock(r, LKM_EXMODE, LKF_CONVERT) != 0)
		return backend_fail(r, errno, "the DLM no longer knows the lock");
	return CORE_RECLOCK_HELD;
}

/* Closing alone releases the lock, too, but does not wait until the resource's master knows */
static void resource_release(struct reclock *r)
{
	(void)r;
	if (is_granted)
		(void)dlm_ls_unlock_wait(lockspace, lksb.sb_lkid, 0, &lksb);
	if (lockspace != NULL)
		(void)dlm_close_lockspace(lockspace);
	is_granted = false;
	lockspace = NULL;
}

/* Leaves by force: otherwise the kernel refuses while this node is the master of another node's lock (lockspace_busy()
 * in Linux's fs/dlm) */
static void lockspace_leave(struct reclock *r)
{
	char name[RECLOCK_NAME_MAX + 1], joined[RECLOCK_NAME_MAX + 1];
	dlm_lshandle_t handle;

	lockspace_name(r, name);
	backend_note_read(r, joined, sizeof(joined));
	if (strcmp(name, joined) != 0)
		return;
	handle = dlm_open_lockspace(name);
	if (handle == NULL)
		return; /* the note stays: the join may still wait for a fencing */
	(void)dlm_release_lockspace(name, handle, 1);
	(void)backend_note_write(r, "");
}

const struct backend backend_dlm = {
	.take = resource_take,
	.check = resource_check,
	.release = resource_release,
	.leave = lockspace_leave,
};
