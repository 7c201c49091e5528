/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * persistent_world.h: the file of P, p.tdb, in a world of store_world.h: made as others would have left it, and
 * written to as the daemon does
 */
#ifndef COTDB_PERSISTENT_WORLD_H
#define COTDB_PERSISTENT_WORLD_H

#include "store_world.h"

/* The file before the daemon opens it. Its records begin with a header of 24 bytes that has this rsn,
 * but headless ones. */
struct made {
	struct tdb_context *tdb;
	uint64_t rsn;
	bool is_headless;
};

struct made made_new(const char *path);
void made_add(struct made *m, const char *key, const char *body);
void made_add_bytes(struct made *m, const void *key, size_t key_len, const void *body, size_t len);
/* The record of the sequence number, with the generation and tag that cotdb keeps in its header */
void made_sequence(struct made *m, uint32_t generation, uint32_t tag, uint64_t seq);

/* The file's path, until the next call */
char *path_of(struct world *w);
/* How many files there are whose path is that one with this behind it, and the first of them, unless
 * first is NULL */
size_t files_like(struct world *w, const char *pattern, char *first, size_t size);
/* Has to succeed */
void shell(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* What its content is taken for: after it was closed and opened; as it is; and its past */
struct core_content opened(struct world *w);
struct core_content content_of(struct world *w);
struct core_history past_of(struct world *w);
/* That KEY has this text */
void assert_value(struct world *w, const char *text);

/* A past of n entries, from this generation on */
struct core_history past_make(uint32_t first, size_t n);
void assert_past(struct core_history a, struct core_history b);

/* Commit number seq, "value SEQ", to have this name; apply() waits for it and says what the core was told */
void apply_begin(struct world *w, uint64_t seq, uint32_t generation, uint32_t tag);
int apply(struct world *w, uint64_t seq, uint32_t generation, uint32_t tag);
/* All of the content is replaced by these records */
int replace(struct world *w, struct slice records);
/* ... by what was received with this cookie */
int replace_end(struct world *w, uint64_t cookie);
/* The worker that has a job, or NULL */
struct store_worker *committer_busy(struct world *w);

#endif
