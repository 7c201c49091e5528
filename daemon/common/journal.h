/* SPDX-License-Identifier: GPL-3.0-or-later */
/* journal.h: the latest events (lib/event.def) that this node has seen. One journal per process, as with the log. */
#ifndef COTDB_JOURNAL_H
#define COTDB_JOURNAL_H

#include <stddef.h>
#include <stdint.h>

#define JOURNAL_EVENTS 1000U
#define JOURNAL_FILE   "events" /* in run_dir */

enum event_kind {
#define EVENT(id, ...) EVENT_##id,
#include "lib/event.def"
#undef EVENT
	EVENT_KINDS
};

struct event_row {
	const char *name, *severity, *peer, *subject;
};
extern const struct event_row event_rows[EVENT_KINDS];

/* Nodes that see the same event give it the same kind, node, subject and key. Any text may be NULL. */
struct event {
	enum event_kind kind;
	const char *node, *peer; /* names: the node that it is about, and another that took part */
	const char *subject;
	uint64_t key;	      /* a boot id or a generation, if one belongs to it */
	uint64_t duration_ms; /* 0: it has none */
};

struct journal_entry {
	enum event_kind kind;
	uint64_t at_us; /* journal_now_us(); unique */
	uint64_t count; /* events of this kind so far */
	uint64_t key, duration_ms;
	char node[64], peer[64], subject[80], text[208];
};

/* Forgets all events, and reads those in the file. With may_write, new ones go there too. 0 or -errno; the journal
 * works without its file. */
int journal_open(const char *run_dir, bool may_write);
/* Recreates the file if it has been removed from a run_dir that exists */
void journal_restore(void);
/* Borrows *e until return. The sentence is for an admin, and never has the key or the value of a record. */
void journal_add(const struct event *e, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Counts an event without an entry. The file gets that count with the next entry of its kind. */
void journal_add_unlisted(enum event_kind kind);
/* Entry number i, oldest first; NULL after the last. Lent until the next journal_add(). */
const struct journal_entry *journal_at(size_t i);
/* The number of events of that kind so far, including forgotten ones */
uint64_t journal_count(enum event_kind kind);
/* The time since this machine's boot, and a number that tells that boot from others */
uint64_t journal_now_us(void);
uint32_t journal_boot(void);

/* journal_json.c: the events later than after_us. The caller's to put. */
struct json_object *journal_json(uint64_t after_us);

#endif
