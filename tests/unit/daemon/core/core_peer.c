/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_peer.c: see core_peer.h */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>
#include "core_peer.h"

size_t peer_output(struct core *c, uint8_t *buf, size_t size)
{
	struct slice run[2];
	size_t n = core_peer_output(c, pnn_of(1), run), len = 0;

	for (size_t i = 0; i < n; i++) {
		assert_true(len + run[i].len <= size);
		memcpy(buf + len, run[i].p, run[i].len);
		len += run[i].len;
	}
	return len;
}

struct writer peer_packet(uint8_t *buf, size_t size, uint8_t type, uint32_t generation,
			  uint64_t seq)
{
	struct writer w = writer_of(buf, size);

	writer_u32(&w, 0);
	writer_u8(&w, type);
	writer_zero(&w, 3);
	writer_u32(&w, generation);
	writer_zero(&w, 4);
	writer_u64(&w, seq);
	writer_u64(&w, 0);
	return w;
}

int peer_input(struct core *c, struct writer *w)
{
	uint32_t len = (uint32_t)w->len;

	memcpy(w->p, &len, sizeof(len));
	return core_peer_input(c, pnn_of(1), slice_of(w->p, w->len));
}
