/* SPDX-License-Identifier: GPL-3.0-or-later */
/* history_note.c: see history_note.h */
#include "history_note.h"

const struct core_history *history_find(const struct history_note *note, uint32_t generation,
					uint32_t tag)
{
	for (size_t i = 0; i < note->n; i++)
		if (note->content[i].generation == generation && note->content[i].tag == tag)
			return &note->content[i].past;
	return NULL;
}

static bool past_equal(const struct core_history *a, const struct core_history *b)
{
	if (a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (a->epoch[i].generation != b->epoch[i].generation ||
		    a->epoch[i].tag != b->epoch[i].tag || a->epoch[i].seq != b->epoch[i].seq)
			return false;
	return true;
}

bool history_advance(struct history_note *note, uint32_t generation, uint32_t tag,
		     const struct history_of *next)
{
	const struct core_history *now = history_find(note, generation, tag),
				  *old = history_find(note, next->generation, next->tag);
	struct history_of kept = { .generation = generation, .tag = tag };

	if (old != NULL && past_equal(old, &next->past))
		return false; /* any other entry may stay: versions are never reused */
	if (now != NULL)
		kept.past = *now;
	note->n = 0;
	if (now != NULL && (generation != next->generation || tag != next->tag))
		note->content[note->n++] = kept;
	note->content[note->n++] = *next;
	return true;
}
