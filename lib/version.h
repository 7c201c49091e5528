/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.h: which build this is. Only PACKAGE_VERSION is compared between nodes; the commit is for people. */
#ifndef COTDB_VERSION_H
#define COTDB_VERSION_H

/* The commit, as 1a2b3c4d5e6f, with "-dirty" if files differed from it; empty unless this was built from git */
extern const char version_commit[];

/* "1.2.3", or "1.2.3 (commit 1a2b3c4d5e6f)", in a static buffer */
const char *version_text(void);

#endif
