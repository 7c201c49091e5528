/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * save.h: files of databases that were damaged or replaced stay beside their successors, as
 * PATH.damaged-TIME and PATH.replaced-TIME, for the admin.
 */
#ifndef COTDB_SAVE_H
#define COTDB_SAVE_H

#define SAVE_DAMAGED   "damaged"
#define SAVE_REPLACED  "replaced"
#define SAVE_PATH_SIZE 4200
/* Behind PATH: a successor that is not whole yet, and of no use when nobody works on it */
#define ASIDE_UNFINISHED ".tmp"
#define INCOMING_SUFFIX                                                                            \
	".incoming.tmp"		  /* ... the records for one, as they come from another node */
#define BUILT_SUFFIX ".built.tmp" /* ... and the file that is made of them */

/* The name with that ending beside PATH, or beside its target if PATH is a link */
void path_with_suffix(const char *path, const char *ending, char beside[SAVE_PATH_SIZE]);

/* Gives a file the name of one that is kept of PATH for that reason, for good, and replaces none
 * that has been kept before. from: PATH, or a copy in the same folder that is on disk. 0 or -errno
 */
int save_by_rename(const char *from, const char *path, const char *why,
		   char saved_path[SAVE_PATH_SIZE]);
/* A file in the same folder, whole and on disk, takes the place of PATH, which is kept for that
 * reason. Whenever the node stops, PATH is one of the two. 0 or -errno */
int save_and_replace(const char *from, const char *path, const char *why,
		     char saved_path[SAVE_PATH_SIZE]);
/* The same with the owner and mode of PATH. why: NULL if PATH need not be kept. If PATH is a link, it is replaced
 * itself. */
int file_take_place(const char *from, const char *path, const char *why,
		    char saved_path[SAVE_PATH_SIZE]);
/* Copies what is open as fd, in which nobody writes meanwhile, and keeps that. 0: it is on disk,
 * whole; -errno: there is none */
int save_copy(int fd, const char *path, const char *why, char saved_path[SAVE_PATH_SIZE]);
/* The same, to a file of that name. aside: NULL, or there is one, which is kept as replaced */
int file_copy_to(int fd, const char *path, char *saved_path);

#endif
