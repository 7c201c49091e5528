/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_floors.c: any bytes as a table of floors, with the right first line and checksum around them */
#include <stdlib.h>
#include "daemon/core/replicas/floor.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	static const char format[] = "cotdb-floors 1\n";
	size_t size = strlen(format) + len + 8;
	struct writer w = writer_of(core_alloc(size), size);
	struct floor_table *t, *again;

	writer_bytes(&w, format, strlen(format));
	writer_bytes(&w, p, len);
	writer_u64(&w, core_hash(0, slice_of(w.p, w.len)));
	t = floor_table_decode(slice_of(w.p, w.len));
	free(w.p);
	if (t == NULL)
		return 0;
	w = floor_table_encode(t);
	again = floor_table_decode(slice_of(w.p, w.len));
	if (again == NULL || again->n != t->n || !node_set_equal(&again->members, &t->members))
		abort();
	free(again);
	free(w.p);
	free(t);
	return 0;
}
