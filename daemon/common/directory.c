/* SPDX-License-Identifier: GPL-3.0-or-later */
/* directory.c: see directory.h */
#include "directory.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

int directory_make_parents(const char *path)
{
	char part[PATH_MAX];
	size_t len = strlen(path);

	if (len >= sizeof(part))
		return -ENAMETOOLONG;
	memcpy(part, path, len + 1);
	while (len > 0 && path[len - 1] == '/') /* a/b/ is the same as a/b */
		len--;
	for (size_t i = 1; i < len; i++) {
		if (part[i] != '/')
			continue;
		part[i] = '\0';
		if (mkdir(part, 0755) != 0 && errno != EEXIST)
			return -errno;
		part[i] = '/';
	}
	return 0;
}

int folder_make(const char *path, mode_t mode)
{
	struct stat st;
	int rc = directory_make_parents(path);

	if (rc != 0)
		return rc;
	if ((mkdir(path, mode) != 0 && errno != EEXIST) || stat(path, &st) != 0)
		return -errno;
	return S_ISDIR(st.st_mode) ? 0 : -ENOTDIR;
}
