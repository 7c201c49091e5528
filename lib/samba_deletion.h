/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_deletion.h: pending deletions in locking.tdb of Samba 4.17 to 4.25, and the processes that they depend on */
#ifndef COTDB_SAMBA_DELETION_H
#define COTDB_SAMBA_DELETION_H

#include "samba_open.h"

/* Lent by the record */
struct samba_deletion {
	struct samba_lock lock;
	struct samba_entries opens;
};

/* Whether a record, given the flags of its header, has a pending deletion and is of use only to the processes that it
 * names. False for an open that is disconnected or persistent, and for anything that is not fully understood. */
bool samba_deletion_parse(uint32_t flags, struct slice record, struct samba_deletion *d);
/* Takes the next process out of d: the holders of the file's lock, its waiters, and then the opens. A process may come
 * several times. False: there are no more */
bool samba_deletion_next(struct samba_deletion *d, struct samba_process *p);

#endif
