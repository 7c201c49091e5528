/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * aside.h: files of databases that were damaged or replaced stay beside their successors, as
 * PATH.damaged-TIME and PATH.replaced-TIME, for the admin.
 */
#ifndef COTDB_ASIDE_H
#define COTDB_ASIDE_H

#define ASIDE_DAMAGED  "damaged"
#define ASIDE_REPLACED "replaced"
#define ASIDE_SIZE     4200
/* Behind PATH: a successor that is not whole yet, and of no use when nobody works on it */
#define ASIDE_UNFINISHED ".tmp"
#define ASIDE_INCOMING	 ".incoming.tmp" /* ... the records for one, as they come from another node */
#define ASIDE_BUILT	 ".built.tmp"	 /* ... and the file that is made of them */

/* The name with that ending beside PATH, or beside its target if PATH is a link */
void aside_beside(const char *path, const char *ending, char beside[ASIDE_SIZE]);

/* Gives a file the name of one that is kept of PATH for that reason, for good, and replaces none
 * that has been kept before. from: PATH, or a copy in the same folder that is on disk. 0 or -errno
 */
int aside_move(const char *from, const char *path, const char *why, char aside[ASIDE_SIZE]);
/* A file in the same folder, whole and on disk, takes the place of PATH, which is kept for that
 * reason. Whenever the node stops, PATH is one of the two. 0 or -errno */
int aside_replace(const char *from, const char *path, const char *why, char aside[ASIDE_SIZE]);
/* The same with the owner and mode of PATH. why: NULL if PATH need not be kept. If PATH is a link, it is replaced
 * itself. */
int aside_succeed(const char *from, const char *path, const char *why, char aside[ASIDE_SIZE]);
/* Copies what is open as fd, in which nobody writes meanwhile, and keeps that. 0: it is on disk,
 * whole; -errno: there is none */
int aside_keep(int fd, const char *path, const char *why, char aside[ASIDE_SIZE]);
/* The same, to a file of that name. aside: NULL, or there is one, which is kept as replaced */
int aside_copy(int fd, const char *path, char *aside);

#endif
