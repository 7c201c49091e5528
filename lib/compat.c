/* SPDX-License-Identifier: GPL-3.0-or-later */
/* compat.c: see compat.h */
#include "compat.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>

/* Each call has arguments that a kernel which knows it refuses with EINVAL */
const char *compat_kernel_lack(void)
{
	if (pidfd_open(0, 0) < 0 && errno == ENOSYS)
		return "this kernel lacks pidfd_open(2): cotdb needs Linux 5.9 or later";
	if (close_range(1, 0, 0) < 0 && errno == ENOSYS)
		return "this kernel lacks close_range(2): cotdb needs Linux 5.9 or later";
	return NULL;
}

#if !__GLIBC_PREREQ(2, 34)
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int first)
{
	DIR *directory = opendir("/proc/self/fd");
	struct dirent *entry;
	int error = 0;

	if (directory == NULL)
		return errno;
	while (error == 0 && (entry = readdir(directory)) != NULL) {
		int fd = (int)strtol(entry->d_name, NULL, 10);

		if (entry->d_name[0] != '.' && fd >= first && fd != dirfd(directory))
			error = posix_spawn_file_actions_addclose(actions, fd);
	}
	(void)closedir(directory);
	return error;
}
#endif

#if !__GLIBC_PREREQ(2, 33)
struct mallinfo2 mallinfo2(void)
{
	struct mallinfo m = mallinfo();

	return (struct mallinfo2){ .arena = (unsigned int)m.arena,
				   .hblkhd = (unsigned int)m.hblkhd,
				   .uordblks = (unsigned int)m.uordblks };
}
#endif
