/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lossy_disk.h: what a loss of power may leave of one directory. This process's calls that write, sync and name files
 * are intercepted, also libtdb's. Before and after each the files are read, so what was written through a mapping is
 * seen too.
 *
 * Of a file, each sector and the length may be as at any of these moments since its last sync. Of the changes to the
 * directory since its last sync any may be missing; each is atomic.
 */
#ifndef COTDB_LOSSY_DISK_H
#define COTDB_LOSSY_DISK_H

struct lossy_disk {
	const char *directory;
	const char
	    *torn; /* in files whose name ends so, a sector that was being written may be noise */
	const char *lying;     /* of those whose name ends so, fdatasync() does nothing; or NULL */
	void (*changed)(void); /* called, without interception, whenever there is a new state */
	unsigned int syncs;    /* calls that would have waited for the disk */
	unsigned int errors;   /* so many of the next ones fail */
};

/* All that is in the directory counts as on disk */
void lossy_disk_begin(struct lossy_disk *d);
void lossy_disk_end(void);
/* Looks at the files now */
void lossy_disk_scan(void);
/* Fills another directory, which is emptied first, with what might be left now; random() decides */
void lossy_disk_fail(const char *to);

#endif
