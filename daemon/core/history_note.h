/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * history_note.h: the note beside a persistent database's file that holds its history (struct core_history). It has
 * the histories of two versions, each named by generation and tag: the file's current one, and the one that the next
 * transaction produces. So it can be written before that transaction, and is correct whenever the node stops.
 */
#ifndef COTDB_HISTORY_NOTE_H
#define COTDB_HISTORY_NOTE_H

#include "core_types.h"

struct history_of {
	uint32_t generation, tag;
	struct core_history past;
};
struct history_note {
	struct history_of content[2];
	size_t n;
};

/* The history of that version, lent from the note; NULL: none was noted */
const struct core_history *history_find(const struct history_note *note, uint32_t generation,
					uint32_t tag);
/* Leaves at most two entries: the file's current version (generation, tag), and next. False: the note is
 * unchanged. */
bool history_advance(struct history_note *note, uint32_t generation, uint32_t tag,
		     const struct history_of *next);

#endif
