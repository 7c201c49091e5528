/* SPDX-License-Identifier: GPL-3.0-or-later */
/* places.h: the parts of filesystems that each share reaches. This looks into the filesystems, so it is for a job. */
#ifndef COTDB_PLACES_H
#define COTDB_PLACES_H

#include "watch.h"

/* A directory with all that is below it on the same mount, or a single file */
struct place {
	/* The filesystem, the path within it, and a '/'. So it begins with the key of each place that contains it. */
	char *key;
	char *path; /* resolved, as this node sees it */
	const struct mount *mount;
	size_t section;
	bool is_nested;	   /* a mount below the share's directory */
	bool is_subvolume; /* its st_dev is not that of its mount, as on Btrfs */
	bool is_file;	   /* one that the share lists in fileid:nolock_paths */
	/* It is reached only if there is a user or group of this name; NULL: in any case */
	char *account;
	bool is_of_group;
};

struct places {
	struct place *list; /* by key */
	size_t n;
	bool is_partial; /* there are too many */
};

/* Borrows w and the mounts, which are those of mounts_read_details(), until places_free() */
void places_find(const struct watch *w, const struct mounts *mounts, struct places *to);
void places_free(struct places *p);
/* Whether the user or group in the place's path exists. This may ask a domain controller, once for each place. */
bool place_has_client(const struct smb_conf *conf, struct place *p);

#endif
