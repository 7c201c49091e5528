/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * history_file.h: PATH.history, the file beside a persistent database that holds the history of its version
 * (daemon/core/history_note.h)
 */
#ifndef COTDB_HISTORY_FILE_H
#define COTDB_HISTORY_FILE_H

#include "daemon/core/history_note.h"
#include "daemon/common/state_file.h"
#include "lib/cursor.h"

#define HISTORY_SUFFIX	 ".history"
#define HISTORY_MAX_SIZE 16384

/* Reads the note of the database at db_path; n is 0 if there is none. 0; -EBADMSG: it is damaged; -errno */
[[nodiscard]] int history_file_read(const char *db_path, struct history_note *note);
/* Writes the note durably. 0 or -errno */
[[nodiscard]] int history_file_write(const char *db_path, const struct history_note *note);

/* For a packet between engine and worker: u32 generation, u32 tag, the history (core_types.h) */
void history_of_write(struct writer *w, const struct history_of *of);
[[nodiscard]] int history_of_read(struct cursor *c, struct history_of *of);

/* The file's text, for the tests. parse: 0 or -EBADMSG */
void history_text(struct state_text *t, const struct history_note *note);
[[nodiscard]] int history_parse(const char *text, size_t len, struct history_note *note);

#endif
