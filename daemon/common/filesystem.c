/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * filesystem.c: see filesystem.h.
 *
 * ext4 and XFS give up after an error, but statfs() and access(W_OK) need not show it. A write would, even one that
 * changes nothing, such as open(O_TMPFILE). But that waits while the journal is busy or a snapshot has frozen the
 * filesystem, so a healthy one would seem to hang. These signs do not wait:
 *
 *   XFS, shut down       stat() fails with EIO (Linux's xfs_vn_getattr())
 *   ext4, shut down      getxattr() fails with EIO (ext4_xattr_get())
 *   ext4, only readable  it lists the option emergency_ro (ext4_handle_error(), since Linux 6.15)
 *
 * An attribute named security.* needs no right to read the directory (xattr_permission()), which SELinux would deny.
 */
#include "config.h"
#include "filesystem.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "lib/fd.h"

/* The table of mounts has the option too, but it may be long, and does not signal this change */
static bool ext4_is_read_only(const char *path)
{
	char name[PATH_MAX], device[PATH_MAX] = "", options[4096] = "";
	struct stat st;
	int fd;

	if (stat(path, &st) != 0)
		return false;
	(void)snprintf(name, sizeof(name), "/sys/dev/block/%u:%u", major(st.st_dev),
		       minor(st.st_dev));
	if (readlink(name, device, sizeof(device) - 1) < 0)
		return false;
	(void)snprintf(name, sizeof(name), "/proc/fs/ext4/%.64s/options", basename(device));
	fd = open(name, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	(void)fd_read(fd, options, sizeof(options) - 1);
	(void)close(fd);
	return strstr(options, "\nemergency_ro\n") != NULL;
}

int filesystem_write_error(const char *path, const struct statfs *fs)
{
	bool is_ext4 = fs->f_type == EXT4_SUPER_MAGIC;
	struct stat st;

	if (fs->f_type == XFS_SUPER_MAGIC && stat(path, &st) != 0 && errno == EIO)
		return EIO;
	if (is_ext4 && getxattr(path, "security.cotdb-probe", NULL, 0) < 0 && errno == EIO)
		return EIO;
	return (fs->f_flags & ST_RDONLY) != 0 || (is_ext4 && ext4_is_read_only(path)) ? EROFS : 0;
}
