/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * content.c: the history of a database's version (its content), and so which of two versions counts.
 *
 * A database is committed to in a generation by all of its members, one commit after the other, so
 * within one generation a higher sequence number has all that a lower one has. The first commit of
 * the next generation puts an entry for the one before into the history (history_next()). So a version covers another
 * when it is further in the same generation, or has been through that one, up to that commit. It can then take the
 * other's place, and nothing is lost that was reported to a client as stored.
 *
 * A node that was active in a generation has all of its commits that were reported to any client,
 * because a commit is reported only when every member has it. What a lost member has beyond those
 * does not count then, and the entry has "all" (CORE_EPOCH_ALL) in place of a number. A file that
 * was found on a disk may lack commits that were reported: it may have come from a backup.
 *
 * An uncertain ancestor does not count: if a history was forgotten or never noted, the version that is
 * replaced becomes a saved file.
 */
#include <errno.h>
#include "content.h"

/* Whether nothing was ever stored. Each commit raises the sequence number, and a file from elsewhere has a
 * fingerprint. */
bool content_is_none(const struct core_content *a)
{
	return a->seq == 0 && (a->generation != 0 || a->tag == 0);
}

/* Whether cotdb has not committed to the file, and the version has no fingerprint, as in some stored floors. Equal
 * versions then do not mean equal records. */
static bool content_is_unnamed(const struct core_content *a)
{
	return a->generation == 0 && a->tag == 0 && a->seq != 0;
}

bool content_is_unnumbered(const struct core_content *a)
{
	return a->seq == 0 && !content_is_none(a);
}

bool content_is_named(const struct core_content *a)
{
	return a->generation != 0 || a->tag != 0;
}

bool content_is_same(const struct core_content *a, const struct core_content *b)
{
	return a->generation == b->generation && a->seq == b->seq && a->tag == b->tag &&
	       a->is_damaged == b->is_damaged;
}

bool content_is_higher(const struct core_content *a, const struct core_content *b)
{
	if (a->generation != b->generation)
		return a->generation > b->generation;
	return a->seq != b->seq ? a->seq > b->seq : a->tag > b->tag;
}

bool content_covers(const struct core_content *a, const struct core_history *past,
		    const struct core_content *b)
{
	return content_is_none(b) || content_descends(a, past, b);
}

bool content_descends(const struct core_content *a, const struct core_history *past,
		      const struct core_content *b)
{
	if (content_is_unnamed(a) || content_is_unnamed(b))
		return false;
	if (a->generation == b->generation && a->tag == b->tag && (a->has_all || a->seq >= b->seq))
		return true;
	for (size_t i = past->n; i-- > 0;)
		if (past->epoch[i].generation == b->generation && past->epoch[i].tag == b->tag)
			return past->epoch[i].seq >= b->seq;
	return false;
}

void history_add(struct core_history *past, struct core_epoch e)
{
	for (size_t i = past->n; i-- > 0;) {
		struct core_epoch *old = &past->epoch[i];

		if (old->generation != e.generation || old->tag != e.tag)
			continue;
		if (old->seq < e.seq)
			old->seq = e.seq;
		return;
	}
	if (past->n == CORE_HISTORY_MAX) {
		past->n--;
		memmove(past->epoch, past->epoch + 1, past->n * sizeof(past->epoch[0]));
	}
	past->epoch[past->n++] = e;
}

void history_next(struct core_history *past, const struct core_content *a)
{
	if (content_is_named(a))
		history_add(past, (struct core_epoch){ a->generation, a->tag,
						       a->has_all ? CORE_EPOCH_ALL : a->seq });
}

void history_write(struct writer *w, const struct core_history *past)
{
	writer_u32(w, (uint32_t)past->n);
	for (size_t i = 0; i < past->n; i++) {
		writer_u32(w, past->epoch[i].generation);
		writer_u32(w, past->epoch[i].tag);
		writer_u64(w, past->epoch[i].seq);
	}
}

int history_read(struct cursor *s, struct core_history *past)
{
	uint32_t n;

	past->n = 0;
	if (cursor_u32(s, &n) || n > CORE_HISTORY_MAX)
		return -EBADMSG;
	for (; past->n < n; past->n++) {
		struct core_epoch *e = &past->epoch[past->n];

		if (cursor_u32(s, &e->generation) || cursor_u32(s, &e->tag) ||
		    cursor_u64(s, &e->seq))
			return -EBADMSG;
	}
	return 0;
}
