/* SPDX-License-Identifier: GPL-3.0-or-later */
/* build.h: which build of Samba runs on this node, and whether its files are still the installed ones */
#ifndef COTDB_SMBD_BUILD_H
#define COTDB_SMBD_BUILD_H

#include <stddef.h>

/* In run_dir while smbd runs. Its two lines are the members of struct smbd_build. */
#define SMBD_BUILD_FILE "samba-version"

struct smbd_stamp {
	char text[128];
};

struct smbd_build {
	char version[256];	 /* as `smbd -V` prints it */
	struct smbd_stamp stamp; /* of the program alone; "": not known */
};

/* The agent takes winbindd from smbd's directory. False: that program's name has no directory. */
bool smbd_winbindd_path(const char *program, char *path, size_t size);
/* A stamp that changes when a package replaces the program. Unless the directory is "", a library in it counts too, and
 * so does the winbindd beside the program. */
struct smbd_stamp smbd_stamp_of(const char *program, const char *directory);
bool smbd_build_is_replaced(const struct smbd_build *b, const char *program);
/* Returns whether run_dir has a version */
bool smbd_build_read(const char *run_dir, struct smbd_build *b);
/* Returns the file's descriptor, which the caller closes, or -errno */
[[nodiscard]] int smbd_build_write(const char *path, const struct smbd_build *b);

#endif
