/* SPDX-License-Identifier: GPL-3.0-or-later */
/* mounts.h: this node's mounts, and which of them a path is on. Nothing here touches a cluster filesystem. */
#ifndef COTDB_MOUNTS_H
#define COTDB_MOUNTS_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#define MOUNTS_PATH	   "/proc/self/mounts"
#define MOUNT_DETAILS_PATH "/proc/self/mountinfo"

struct mount {
	char *directory, *source, *type;
	/* At this directory: itself, unless it was mounted over another */
	const struct mount *lowest;
	size_t line;

	/* Only by mounts_read_details() */
	char *root; /* the directory of the filesystem that is mounted */
	uint64_t dev;
	/* By line, all mounts whose directory shows the same device as this one's */
	const struct mount *first_of_device, *next_of_device;
};

struct mounts {
	struct mount *list; /* by directory, then by line */
	size_t n;
};

/* *m is the caller's until mounts_free(), also after an error. 0 or -errno */
[[nodiscard]] int mounts_read(const char *path, struct mounts *m);
/* The same from a file like MOUNT_DETAILS_PATH */
[[nodiscard]] int mounts_read_details(const char *path, struct mounts *m);
void mounts_free(struct mounts *m);
/* The topmost mount at the nearest mount point above a resolved path; lent. If there is none, a mount with empty
 * strings. */
const struct mount *mounts_find(const struct mounts *m, const char *path);
/* The first of the *n mounts that are below a resolved path, and not at it; lent */
const struct mount *mounts_below(const struct mounts *m, const char *path, size_t *n);
/* As realpath(), for an absolute path that need not exist. Symbolic links on a shared filesystem are not followed,
 * because it may hang. */
void mounts_resolve(const struct mounts *m, const char *path, char resolved[PATH_MAX]);

/* Whether its type is one that several machines can have mounted */
bool mount_is_shared(const struct mount *m);
/* Whether filesystems are mounted there on demand */
bool mount_is_automatic(const struct mount *m);
/* Whether a resolved path is that directory, or below it */
bool path_is_below(const char *path, const char *directory);

#endif
