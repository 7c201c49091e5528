/* SPDX-License-Identifier: GPL-3.0-or-later */
/* watches.h: the handles with which the clients of one node watch directories for changes */
#ifndef COTDB_WATCHES_H
#define COTDB_WATCHES_H

#include "census.h"

/* All zero at first */
struct watches {
	uint64_t notifyd;     /* its pid; 0: it has to be searched for */
	uint64_t searched_ms; /* when that was last done */
	uint64_t booted_us;   /* of the node, since 1970; set by the caller */
	xmlHashTable *lists;  /* by process and path; NULL: they have not been read */
};

/* Asks that node's notifyd. Without an answer, no handle counts as watching. may_search: this may take a second longer. */
void watches_read(struct watches *w, const struct operation *o, uint32_t pnn, bool may_search);
/* Whether there is a watch that fits this handle, and that no earlier call has taken */
bool watches_take(struct watches *w, const struct samba_open *open, const struct samba_file *file);
/* Frees the list, so that *w can be read again */
void watches_end(struct watches *w);

#endif
