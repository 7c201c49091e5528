/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failing-sync.c: preloaded into a sandbox. While /var/lib/failing holds "N PATH", each process's syncs of that file
 * fail from the Nth on.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd)
{
	static long syncs;
	char link[64], path[256] = " ", order[300] = "", *wanted;
	FILE *f = fopen("/var/lib/failing", "re");
	long first;

	if (f != NULL) {
		(void)!fgets(order, sizeof(order), f);
		(void)fclose(f);
	}
	first = strtol(order, &wanted, 10);
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (readlink(link, path + 1, sizeof(path) - 2) > 0 && strcmp(path, wanted) == 0 &&
	    ++syncs >= first) {
		errno = EIO;
		return -1;
	}
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return fsync(fd);
}
