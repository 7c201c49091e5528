/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * witness.c: see witness.h. A table is the extended attribute user.cotdb.floors.NUMBER, so the file stays empty (I7).
 * The highest number counts. A write creates its attribute exclusively, syncs, and only then removes the lower ones.
 * doc/design/witness.md says what each filesystem guarantees. CephFS needs fsync(): fdatasync() skips attributes there.
 */
#include "witness.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "daemon/common/ipc.h"
#include "daemon/common/state_file.h"
#include "lock_file.h"

#define PREFIX "user.cotdb.floors."
#define TRIES  3

static const struct slice cleared = { (const uint8_t *)"-", 1 }; /* no table */

struct name {
	char text[sizeof(PREFIX) + 20];
};

static struct name name_of(uint64_t number)
{
	struct name name;

	snprintf(name.text, sizeof(name.text), PREFIX "%" PRIu64, number);
	return name;
}

/* Finds the highest number, and removes those below keep. 0 or -errno */
static int tables_list(uint64_t *highest, uint64_t keep)
{
	static char list[XATTR_LIST_MAX + 1];
	ssize_t len = flistxattr(lock_file_fd(), list, XATTR_LIST_MAX);

	if (len < 0)
		return -errno;
	list[len] = '\0';
	*highest = 0;
	for (const char *name = list; name < list + len; name += strlen(name) + 1) {
		const char *at = name;
		uint64_t number;

		if (state_take_word(&at, PREFIX) != 0 || *at == '0' ||
		    state_take_number(&at, 10, INT64_MAX, &number) != 0 || *at != '\0')
			continue;
		if (number > *highest)
			*highest = number;
		if (number < keep && fremovexattr(lock_file_fd(), name) != 0 && errno != ENODATA &&
		    errno != ENOSPC)
			return -errno;
	}
	return 0;
}

/* Returns -ENOSPC for each error with which setxattr(2) reports a lack of space */
static int table_set(uint64_t number, struct slice table, int flags)
{
	if (table.len > IPC_WITNESS_MAX)
		return -ENOSPC;
	if (fsetxattr(lock_file_fd(), name_of(number).text, table.p, table.len, flags) == 0)
		return 0;
	return errno == E2BIG || errno == ERANGE || errno == EDQUOT ? -ENOSPC : -errno;
}

/* GlusterFS lists attributes from one brick, which may have missed writes, but sets them on all. A table that can be
 * created again was removed by a later write, so the list was stale. The brick that disagreed is then no longer read
 * (afr_set_in_flight_sb_status() in GlusterFS), and the next write removes what was created here. */
static int tables_find_highest(uint64_t *highest)
{
	for (int i = 0; i < TRIES; i++) {
		int rc = tables_list(highest, 0);

		if (rc != 0 || *highest == 0)
			return rc;
		rc = table_set(*highest, cleared, XATTR_CREATE);
		if (rc != 0)
			return rc == -EEXIST || rc == -ENOSPC ? 0 : rc;
	}
	return -ESTALE;
}

/* A full filesystem must not hold up commits, and the old table must not outlast them. So that one is cleared first,
 * which may also free some space. */
static int table_squeeze(uint64_t number, struct slice table, uint64_t highest, bool *is_full)
{
	int rc = highest != 0 ? table_set(highest, cleared, XATTR_REPLACE) : 0;

	if (rc != 0)
		return rc;
	rc = table_set(number, table, XATTR_CREATE);
	*is_full = rc == -ENOSPC;
	if (*is_full)
		rc = table_set(number, cleared, XATTR_CREATE);
	return rc == -ENOSPC ? 0 : rc;
}

/* Over NFS, fsync() covers only data, and Linux's server does not sync an extended attribute (nfsd_setxattr()).
 * It does sync the inode after a SETATTR (nfsd_setattr()), so the file gets its own mode again. A new time would not
 * do, since a client with a delegation may keep that to itself. If the server takes this node for another user than
 * the file's owner, a witness without the sync is still better than none. */
static bool tables_sync(void)
{
	const int fd = lock_file_fd();
	struct statfs fs;
	struct stat st;

	if (fsync(fd) != 0)
		return false;
	if (fstatfs(fd, &fs) != 0 || fs.f_type != NFS_SUPER_MAGIC)
		return true;
	return fstat(fd, &st) == 0 && (fchmod(fd, st.st_mode & ALLPERMS) == 0 || errno == EPERM);
}

static int table_write(uint64_t number, struct slice table, uint64_t *highest, bool *is_full)
{
	int rc = tables_find_highest(highest);

	if (rc != 0 || *highest + 1 != number)
		return rc != 0 ? rc : -EEXIST;
	rc = table_set(number, table, XATTR_CREATE);
	if (rc == -ENOSPC)
		rc = table_squeeze(number, table, *highest, is_full);
	if (rc == -EEXIST)
		*highest = number;
	if (rc != 0)
		return rc;
	if (!tables_sync())
		return -EIO;
	rc = tables_list(highest, number);
	return rc == 0 && *highest > number ? -EEXIST : rc;
}

/* A filesystem without user attributes may still list none, so only a write shows it. No table has the number 0. */
static int attributes_try(void)
{
	int rc = table_set(0, cleared, 0);

	if (rc == 0)
		(void)fremovexattr(lock_file_fd(), name_of(0).text);
	return rc == -ENOSPC ? 0 : rc;
}

/* A poll does not write, because that would fill GlusterFS's log */
static int table_read(bool is_poll, uint64_t *highest, struct slice *table)
{
	static uint8_t value[XATTR_SIZE_MAX];
	int rc = is_poll ? tables_list(highest, 0) : tables_find_highest(highest);
	ssize_t len;

	if (rc != 0 || *highest == 0)
		return rc != 0 || is_poll ? rc : attributes_try();
	len = fgetxattr(lock_file_fd(), name_of(*highest).text, value, sizeof(value));
	if (len < 0)
		return -errno;
	*table = slice_of(value, len <= IPC_WITNESS_MAX ? (size_t)len : 0);
	return 0;
}

static bool witness_open(struct reclock *r)
{
	if (r->is_held || lock_file_open(r) == CORE_RECLOCK_HELD)
		return true;
	lock_file_close(r);
	return false;
}

/* What was read or written counts only if the path still names this file */
static enum core_witness_result witness_close(struct reclock *r, int rc)
{
	bool is_same = lock_file_check(r) == CORE_RECLOCK_HELD;

	if (!r->is_held)
		lock_file_close(r);
	if (!is_same)
		return CORE_WITNESS_FAILED;
	if (rc == 0 || rc == -EEXIST)
		return rc == 0 ? CORE_WITNESS_DONE : CORE_WITNESS_OUTDATED;
	(void)backend_fail(r, -rc, "extended attributes");
	return rc == -EOPNOTSUPP || rc == -ENOSYS || rc == -EPERM || rc == -EACCES
		   ? CORE_WITNESS_UNSUPPORTED
		   : CORE_WITNESS_FAILED;
}

struct core_witness_answer witness_read(struct reclock *r, bool is_poll)
{
	struct core_witness_answer a = { CORE_WITNESS_FAILED, 0, slice_of("", 0), r->text };

	if (witness_open(r))
		a.result = witness_close(r, table_read(is_poll, &a.number, &a.table));
	return a;
}

struct core_witness_answer witness_write(struct reclock *r, uint64_t number, struct slice table)
{
	struct core_witness_answer a = { CORE_WITNESS_FAILED, 0, slice_of("", 0), r->text };
	bool is_full = false;

	if (witness_open(r))
		a.result = witness_close(
		    r, table_write(number, table.len > 0 ? table : cleared, &a.number, &is_full));
	if (a.result == CORE_WITNESS_DONE && is_full) {
		a.result = CORE_WITNESS_FULL;
		(void)backend_fail(r, 0, "no room for an extended attribute of %zu bytes",
				   table.len);
	}
	return a;
}
