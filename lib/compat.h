/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * compat.h: the functions that we use and glibc 2.28 lacks, under the names that later versions give them.
 *
 * An old glibc does not mean an old kernel: RHEL 9 has pidfd_open(2), but no function for it. Nothing here stands in
 * for the kernel; the daemon refuses to start on one that is too old.
 */
#ifndef COTDB_COMPAT_H
#define COTDB_COMPAT_H

#include <fcntl.h>
#include <malloc.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* NULL, or a sentence that says what this kernel lacks */
const char *compat_kernel_lack(void);

/* Since Linux 5.1 a new system call has the same number on all architectures, but for an offset on a few */
#ifndef __NR_pidfd_send_signal
#if defined(__alpha__) || defined(__ia64__) || defined(__mips__)
#error "this architecture needs the headers of Linux 5.1 or later"
#endif
#define __NR_pidfd_send_signal 424
#endif
#define COMPAT_NUMBER(number)	    (__NR_pidfd_send_signal - 424 + (number))
#define COMPAT_SYSCALL(number, ...) ((int)syscall(COMPAT_NUMBER(number), __VA_ARGS__))

#if __GLIBC_PREREQ(2, 36)
#include <sys/pidfd.h>
#else
#define pidfd_send_signal(fd, signal, info, flags) COMPAT_SYSCALL(424, fd, signal, info, flags)
#define pidfd_open(pid, flags)			   COMPAT_SYSCALL(434, pid, flags)
#define pidfd_getfd(pidfd, fd, flags)		   COMPAT_SYSCALL(438, pidfd, fd, flags)
#endif

#if !__GLIBC_PREREQ(2, 34)
#define close_range(first, last, flags) COMPAT_SYSCALL(436, first, last, flags)
/* Closes only the descriptors that are open at this call */
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int first);
#endif

#if !__GLIBC_PREREQ(2, 33)
struct mallinfo2 {
	size_t arena, hblkhd, uordblks; /* they wrap at 4 GiB */
};
struct mallinfo2 mallinfo2(void);
#endif

#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x2000 /* Linux 5.8 */
#endif

#endif
