/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * journal.c: a ring of events in memory, and a copy of it in run_dir for the next engine, and for `cotdb events` while
 * no engine runs.
 *
 * The copy is not in state_dir, because the engine must not wait for a disk; so it ends with the machine's boot. In
 * return its times can be those of CLOCK_BOOTTIME, which nobody sets.
 *
 * Entry i of the ring is slot i of the file, and is written by one call, without a sync:
 *
 *   u32 checksum of the rest, u32 journal_boot(), u64 at_us, u64 count, u64 key, u64 duration_ms,
 *   texts: the event's name, node, peer, subject, text; zeros up to SLOT_BYTES
 *
 * A slot that is torn, of another boot, or of an event that this release does not know, is skipped.
 */
#include "journal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "lib/cursor.h"
#include "lib/fd.h"
#include "lib/jenkins.h"
#include "lib/run_file.h"
#include "lib/text.h"

#define SLOT_BYTES 512U
#define NAME_SIZE  24U

const struct event_row event_rows[EVENT_KINDS] = {
#define EVENT(id, name, severity, peer, subject, text) { name, #severity, peer, subject },
#include "lib/event.def"
#undef EVENT
};

#define EVENT(id, name, ...) static_assert(sizeof(name) <= NAME_SIZE, "a slot has no room for it");
#include "lib/event.def"
#undef EVENT

static struct {
	struct journal_entry ring[JOURNAL_EVENTS];
	size_t first, n;
	uint64_t count[EVENT_KINDS];
	uint32_t boot;
	bool has_file;
	int fd;
	char path[PATH_MAX];
} journal;

uint64_t journal_now_us(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000000U + (uint64_t)t.tv_nsec / 1000U;
}

static uint32_t boot_read(void)
{
	int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	char id[36] = "";

	if (fd >= 0) {
		(void)fd_read(fd, id, sizeof(id));
		close(fd);
	}
	return jenkins_hash(slice_of(id, sizeof(id)));
}

static uint32_t slot_checksum(const uint8_t slot[SLOT_BYTES])
{
	return jenkins_hash(slice_of(slot + sizeof(uint32_t), SLOT_BYTES - sizeof(uint32_t)));
}

/* If the write fails, as in a full /run, the event is only missing after a restart */
static void slot_write(const struct journal_entry *e)
{
	uint8_t slot[SLOT_BYTES] = { 0 };
	struct writer w = writer_of(slot, sizeof(slot)), head = w;
	ssize_t written;

	writer_u32(&w, 0);
	writer_u32(&w, journal.boot);
	writer_u64(&w, e->at_us);
	writer_u64(&w, e->count);
	writer_u64(&w, e->key);
	writer_u64(&w, e->duration_ms);
	writer_text(&w, event_rows[e->kind].name);
	writer_text(&w, e->node);
	writer_text(&w, e->peer);
	writer_text(&w, e->subject);
	writer_text(&w, e->text);
	writer_u32(&head, slot_checksum(slot));
	written = pwrite(journal.fd, slot, sizeof(slot), (off_t)(e - journal.ring) * SLOT_BYTES);
	(void)written;
}

static bool slot_read(const uint8_t slot[SLOT_BYTES], struct journal_entry *e)
{
	struct cursor c = cursor_of(slot, SLOT_BYTES);
	uint32_t checksum, boot;
	char name[NAME_SIZE];

	if (cursor_u32(&c, &checksum) || checksum != slot_checksum(slot) || cursor_u32(&c, &boot) ||
	    boot != journal.boot || cursor_u64(&c, &e->at_us) || cursor_u64(&c, &e->count) ||
	    cursor_u64(&c, &e->key) || cursor_u64(&c, &e->duration_ms) ||
	    cursor_text(&c, name, sizeof(name)) || cursor_text(&c, e->node, sizeof(e->node)) ||
	    cursor_text(&c, e->peer, sizeof(e->peer)) ||
	    cursor_text(&c, e->subject, sizeof(e->subject)) ||
	    cursor_text(&c, e->text, sizeof(e->text)))
		return false;
	for (e->kind = 0; e->kind < EVENT_KINDS; e->kind++)
		if (strcmp(name, event_rows[e->kind].name) == 0)
			return true;
	return false;
}

static int entry_order(const void *a, const void *b)
{
	const struct journal_entry *x = a, *y = b;

	return x->at_us < y->at_us ? -1 : x->at_us > y->at_us;
}

static void file_read(int fd)
{
	uint8_t slot[SLOT_BYTES];

	for (size_t i = 0; i < JOURNAL_EVENTS && fd_read(fd, slot, SLOT_BYTES) == SLOT_BYTES; i++)
		journal.n += slot_read(slot, &journal.ring[journal.n]);
	qsort(journal.ring, journal.n, sizeof(journal.ring[0]), entry_order);
	for (size_t i = 0; i < journal.n; i++)
		journal.count[journal.ring[i].kind] = journal.ring[i].count;
}

int journal_open(const char *run_dir, bool may_write)
{
	struct stat st;
	int fd;

	if (journal.has_file)
		close(journal.fd);
	journal.has_file = false;
	journal.first = journal.n = 0;
	memset(journal.count, 0, sizeof(journal.count));
	journal.boot = boot_read();
	(void)snprintf(journal.path, sizeof(journal.path), "%s/" JOURNAL_FILE, run_dir);
	fd = open(journal.path,
		  (may_write ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK,
		  0600);
	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)) {
		close(fd);
		return -EINVAL;
	}
	file_read(fd);
	if (!may_write)
		return close(fd);
	journal.has_file = true;
	journal.fd = fd;
	/* Rewrite the file with the oldest entry in the first slot */
	for (size_t i = 0; i < journal.n; i++)
		slot_write(&journal.ring[i]);
	return ftruncate(fd, (off_t)journal.n * SLOT_BYTES) == 0 ? 0 : -errno;
}

void journal_restore(void)
{
	if (journal.has_file)
		(void)run_file_restore(&journal.fd, journal.path, false);
}

/* Copies the text without characters that JSON would escape, so that the whole journal fits a control's answer */
static void text_set(char *to, size_t size, const char *text)
{
	(void)snprintf(to, size, "%s", text != NULL ? text : "");
	text_end(to);
	for (; *to != '\0'; to++)
		if ((unsigned char)*to < ' ' || *to == '"' || *to == '\\')
			*to = '?';
}

void journal_add(const struct event *e, const char *format, ...)
{
	uint64_t last_us = journal.n > 0 ? journal_at(journal.n - 1)->at_us : 0;
	struct journal_entry *to = &journal.ring[(journal.first + journal.n) % JOURNAL_EVENTS];
	char text[sizeof(to->text)];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (journal.n < JOURNAL_EVENTS)
		journal.n++;
	else
		journal.first = (journal.first + 1) % JOURNAL_EVENTS;
	*to = (struct journal_entry){ .kind = e->kind,
				      .at_us = journal_now_us(),
				      .count = ++journal.count[e->kind],
				      .key = e->key,
				      .duration_ms = e->duration_ms };
	if (to->at_us <= last_us)
		to->at_us = last_us + 1;
	text_set(to->node, sizeof(to->node), e->node);
	text_set(to->peer, sizeof(to->peer), e->peer);
	text_set(to->subject, sizeof(to->subject), e->subject);
	text_set(to->text, sizeof(to->text), text);
	if (journal.has_file)
		slot_write(to);
}

void journal_add_unlisted(enum event_kind kind)
{
	journal.count[kind]++;
}

const struct journal_entry *journal_at(size_t i)
{
	return i < journal.n ? &journal.ring[(journal.first + i) % JOURNAL_EVENTS] : NULL;
}

uint64_t journal_count(enum event_kind kind)
{
	return journal.count[kind];
}

uint32_t journal_boot(void)
{
	return journal.boot;
}
