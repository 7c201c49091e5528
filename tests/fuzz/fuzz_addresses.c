/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_addresses.c: libFuzzer's entry for what the kernel and other nodes say about addresses (daemon/engine/addresses/).
 * Its input is a sequence of u8 what, u8 length, bytes. Run by tests/fuzz/run.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/engine/addresses/address_book.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

enum step { STEP_KERNEL, STEP_REPORT, STEP_BEGIN, STEP_END, STEP_LIST, STEP_COUNT };

static void broken(const char *what)
{
	fprintf(stderr, "%s\n", what);
	abort();
}

static void play_kernel(struct address_book *b, struct slice bytes)
{
	struct cursor c = cursor_of(bytes.p, bytes.len);
	struct kernel_message m;

	while (kernel_message_next(&c, &m) > 0) {
		if (memchr(m.name, '\0', sizeof(m.name)) == NULL)
			broken("an interface's name has no end");
		(void)book_kernel(b, &m);
	}
}

/* Each byte is an address */
static void play_list(struct address_book *b, struct slice bytes)
{
	struct cib_address list[256] = { 0 };

	for (size_t i = 0; i < bytes.len; i++) {
		list[i].ip.family = (bytes.p[i] & 1) != 0 ? 10 : 2;
		list[i].ip.ip[3] = bytes.p[i];
	}
	(void)book_set_list(b, list, bytes.len);
}

static void check(struct address_book *b)
{
	uint8_t report[64 << 10];
	struct writer w = writer_of(report, sizeof(report));

	(void)book_settle(b);
	if (book_settle(b))
		broken("something has changed although nothing has happened");
	for (size_t i = 0; i < b->n; i++) {
		const struct book_address *a = &b->list[i];

		if (a->is_here && book_link_references(b, a->here) == 0)
			broken("an address is at no interface");
		if (a->is_here && a->pnn == CORE_UNKNOWN_PNN)
			broken("an address is here and nowhere");
		if (a->pnn != CORE_UNKNOWN_PNN && a->pnn == a->rival)
			broken("a node is its own rival");
	}
	(void)book_links_settle(b, (const uint32_t[]){ 1, 2 }, 2, b->clock * LINK_GRACE_MS);
	book_report(b, &w);
	if (w.failed || w.len > book_report_size(b) ||
	    book_take_report(b, 9, slice_of(w.p, w.len)) != 0)
		broken("a report cannot be read");
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct cursor story = cursor_of(p, len);
	struct address_book b;
	uint8_t what, size;

	book_init(&b, 0);
	while (cursor_u8(&story, &what) == 0 && cursor_u8(&story, &size) == 0) {
		size_t n = size < story.left ? size : story.left;
		uint8_t *copy = malloc(n); /* of its own, so that reading outside is noticed */
		struct slice bytes;

		if (copy == NULL || cursor_bytes(&story, n, &bytes) != 0)
			abort();
		if (n > 0)
			memcpy(copy, bytes.p, n);
		bytes = slice_of(copy, n);
		switch (what % STEP_COUNT) {
		case STEP_KERNEL:
			play_kernel(&b, bytes);
			break;
		case STEP_REPORT:
			(void)book_take_report(&b, 1 + what / STEP_COUNT % 3, bytes);
			break;
		case STEP_BEGIN:
			book_kernel_begin(&b);
			break;
		case STEP_END:
			book_kernel_end(&b);
			break;
		default:
			play_list(&b, bytes);
		}
		free(copy);
		check(&b);
	}
	book_free(&b);
	return 0;
}
