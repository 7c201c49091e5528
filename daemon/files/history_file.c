/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * history_file.c: see history_file.h. Lines of text that an admin can read:
 *
 *   cotdb-history 1
 *   content 17 5d1c6f8e
 *   past 9 0000abcd 12
 *   past 12 7f4a7c15 all
 *   content 18 9e3779b9
 *   past 17 5d1c6f8e all
 *   sum 5d1c6f8e0a1b2c3d
 *
 * Generation, tag, and the last sequence number. Any deviation counts as damage, which at worst causes a needless saved
 * file.
 */
#include "history_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HISTORY_HEAD "cotdb-history 1\n"

static int name_take(const char **p, uint32_t *generation, uint32_t *tag)
{
	uint64_t v;

	if (state_take_number(p, 10, UINT32_MAX, &v) != 0)
		return -EBADMSG;
	*generation = (uint32_t)v;
	if (state_take_word(p, " ") != 0 || state_take_number(p, 16, UINT32_MAX, &v) != 0)
		return -EBADMSG;
	*tag = (uint32_t)v;
	return 0;
}

static int past_take(const char **p, struct core_history *past)
{
	struct core_epoch *e = &past->epoch[past->n];

	if (past->n == CORE_HISTORY_MAX || name_take(p, &e->generation, &e->tag) != 0 ||
	    state_take_word(p, " ") != 0)
		return -EBADMSG;
	e->seq = CORE_EPOCH_ALL;
	if (state_take_word(p, "all") != 0 &&
	    state_take_number(p, 10, CORE_EPOCH_ALL - 1, &e->seq) != 0)
		return -EBADMSG;
	past->n++;
	return state_take_word(p, "\n");
}

static int content_take(const char **p, struct history_note *note)
{
	struct history_of *of = &note->content[note->n];

	if (note->n == 2 || name_take(p, &of->generation, &of->tag) != 0 || of->generation == 0 ||
	    history_find(note, of->generation, of->tag) != NULL || state_take_word(p, "\n") != 0)
		return -EBADMSG;
	of->past.n = 0;
	while (state_take_word(p, "past ") == 0)
		if (past_take(p, &of->past) != 0)
			return -EBADMSG;
	note->n++;
	return 0;
}

int history_parse(const char *text, size_t len, struct history_note *note)
{
	const char *at = text;
	int rc = strlen(text) == len ? state_take_word(&at, HISTORY_HEAD) : -EBADMSG;

	note->n = 0;
	while (rc == 0 && state_take_word(&at, "content ") == 0)
		rc = content_take(&at, note);
	if (rc == 0)
		rc = state_take_end(&at, text);
	if (rc != 0)
		note->n = 0;
	return rc;
}

static int path_of(const char *db_path, char *path, size_t size)
{
	return (size_t)snprintf(path, size, "%s" HISTORY_SUFFIX, db_path) < size ? 0
										 : -ENAMETOOLONG;
}

int history_file_read(const char *db_path, struct history_note *note)
{
	char path[4200], text[HISTORY_MAX_SIZE];
	size_t len;
	int rc = path_of(db_path, path, sizeof(path));

	note->n = 0;
	if (rc == 0)
		rc = state_file_read(path, text, sizeof(text), &len);
	if (rc == -ENOENT)
		return 0;
	return rc != 0 ? rc : history_parse(text, len, note);
}

void history_text(struct state_text *t, const struct history_note *note)
{
	state_text_add(t, HISTORY_HEAD);
	for (const struct history_of *of = note->content; of < note->content + note->n; of++) {
		state_text_add(t, "content %" PRIu32 " %08" PRIx32 "\n", of->generation, of->tag);
		for (size_t i = 0; i < of->past.n; i++) {
			const struct core_epoch *e = &of->past.epoch[i];

			state_text_add(t, "past %" PRIu32 " %08" PRIx32 " ", e->generation, e->tag);
			if (e->seq == CORE_EPOCH_ALL)
				state_text_add(t, "all\n");
			else
				state_text_add(t, "%" PRIu64 "\n", e->seq);
		}
	}
	state_text_end(t);
}

int history_file_write(const char *db_path, const struct history_note *note)
{
	char path[4200], buf[HISTORY_MAX_SIZE];
	struct state_text t = { .p = buf, .size = sizeof(buf) };
	int rc = path_of(db_path, path, sizeof(path));

	history_text(&t, note);
	return rc == 0 ? state_file_replace(path, &t) : rc;
}

void history_of_write(struct writer *w, const struct history_of *of)
{
	writer_u32(w, of->generation);
	writer_u32(w, of->tag);
	history_write(w, &of->past);
}

int history_of_read(struct cursor *c, struct history_of *of)
{
	return cursor_u32(c, &of->generation) || cursor_u32(c, &of->tag) ||
		       history_read(c, &of->past)
		   ? -EBADMSG
		   : 0;
}
