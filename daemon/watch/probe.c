/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * probe.c: one test of a storage and of some of its shares, in a process of its own. It writes nothing there.
 *
 * stat() alone proves little, because the kernel and the filesystem's client answer from their caches. These do not:
 *
 *   statfs()                  always goes to a FUSE daemon, Gluster's bricks, an NFS server or Ceph's monitors
 *   a name that is not there  has to be looked up, and is another one each time
 *   ceph.dir.rentries         makes both of Ceph's clients ask the MDS, even if they hold capabilities for the directory
 *                             (Linux's __ceph_getxattr() forces a getattr for such a name)
 */
#include "config.h"
#include "watch.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "daemon/common/filesystem.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define FULL_BYTES (4U << 20) /* filesystems refuse writes while a few blocks are still free */

static bool is_ceph(const struct storage *s)
{
	return strstr(s->type, "ceph") != NULL;
}

/* NFS may squash root, and FUSE may admit only one user. But Ceph's kernel client returns these errors after its
 * eviction. */
bool probe_is_denied(const struct storage *s, int error)
{
	return (error == EACCES || error == EPERM) && !is_ceph(s);
}

/* A total of 0 means that there is no limit. Gluster's bricks subtract storage.reserve (posix_statfs()). */
static enum shortage shortage_of(const struct statfs *fs, uint64_t free_bytes)
{
	if (fs->f_blocks > 0 && free_bytes < FULL_BYTES && fs->f_bavail <= fs->f_blocks / 100)
		return SHORTAGE_SPACE;
	return fs->f_files > 0 && fs->f_ffree == 0 ? SHORTAGE_INODES : SHORTAGE_NONE;
}

static int filesystem_stat(const char *path, struct probe_result *r)
{
	struct statfs fs;
	int error;

	if (statfs(path, &fs) != 0)
		return errno;
	memcpy(&r->fsid, &fs.f_fsid, sizeof(r->fsid));
	error = filesystem_write_error(path, &fs);
	r->is_read_only = error == EROFS;
	r->free_bytes = (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
	r->shortage = (uint16_t)shortage_of(&fs, r->free_bytes);
	return r->is_read_only ? 0 : error;
}

static int directory_stat(const char *path, struct probe_result *r)
{
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_INO | STATX_BTIME, &st) != 0)
		return errno;
	r->dev = makedev(st.stx_dev_major, st.stx_dev_minor);
	r->inode = st.stx_ino;
	r->birth_ns = (st.stx_mask & STATX_BTIME) == 0
			  ? 0
			  : (uint64_t)st.stx_btime.tv_sec * 1000000000U + st.stx_btime.tv_nsec;
	return S_ISDIR(st.stx_mode) ? 0 : ENOTDIR;
}

/* Reports the MDS's answer at once, so that a silent monitor can be told from a filesystem that is out of reach */
static int mds_ask(const struct storage *s)
{
	const struct probe_result r = { .share = PROBE_MDS };
	char value[32];

	if (getxattr(s->directory, "ceph.dir.rentries", value, sizeof(value)) < 0 &&
	    errno != ENODATA && errno != EOPNOTSUPP)
		return errno;
	(void)fd_write(STDOUT_FILENO, &r, sizeof(r));
	return 0;
}

static int servers_ask(const struct storage *s)
{
	char name[PATH_MAX];
	struct stat st;

	(void)snprintf(name, sizeof(name), "%s/.cotdb-probe-%" PRIx64, s->directory,
		       monotonic_ns());
	return lstat(name, &st) == 0 || errno == ENOENT ? 0 : errno;
}

/* While the probe has the directory open, whoever wants to unmount can find this process and kill it, as
 * ocf:heartbeat:Filesystem does. O_PATH asks the filesystem nothing. */
static int storage_test(const struct storage *s, struct probe_result *r)
{
	int error = open(s->directory, O_PATH | O_CLOEXEC) < 0 ? errno : 0;

	if (error == 0 && is_ceph(s))
		error = mds_ask(s);
	if (error == 0)
		error = filesystem_stat(s->directory, r);
	if (error == 0)
		error = directory_stat(s->directory, r);
	if (error == 0 && s->is_shared)
		error = servers_ask(s);
	return probe_is_denied(s, error) ? 0 : error;
}

static uint32_t mount_index(const struct watch *w, const char *path)
{
	const struct mount *m = mounts_find(&w->mounts, path);

	return m->directory[0] != '\0' ? (uint32_t)(m - w->mounts.list) : UINT32_MAX;
}

/* A link on a shared filesystem may lead to another one */
static int share_test(const struct watch *w, const struct share *s, struct probe_result *r)
{
	uint64_t storage_dev = r->dev;
	int error = directory_stat(s->path, r);
	char path[PATH_MAX];

	if (error != 0 || r->dev == storage_dev)
		return error;
	if (realpath(s->path, path) == NULL)
		return errno;
	r->mount = mount_index(w, path);
	return filesystem_stat(path, r);
}

int probe_run(const struct watch *w, const struct storage *s, size_t count)
{
	struct probe_result storage = { .share = PROBE_STORAGE,
					.mount = mount_index(w, s->directory) };
	const struct share *share = s->turn;
	int rc;

	storage.error = storage_test(s, &storage);
	rc = fd_write(STDOUT_FILENO, &storage, sizeof(storage));
	for (; count > 0 && rc == 0 && storage.error == 0; count--) {
		struct probe_result r = storage;

		r.share = (uint32_t)(share - w->shares);
		r.error = share_test(w, share, &r);
		rc = fd_write(STDOUT_FILENO, &r, sizeof(r));
		share = share->next != NULL ? share->next : s->first;
	}
	return rc;
}
