/* SPDX-License-Identifier: GPL-3.0-or-later */
/* traverse.c: the traverse benchmark: the first node's client receives all records of all nodes, again
 * and again. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "bench.h"
#include "fill.h"
#include "lib/payload.h"

#define SRVID (CTDB_SRVID_TEST | 0x54000000000000ULL)

static bool traverse_begin(struct cotdb *h, struct cotdb_db *db)
{
	struct ctdb_traverse_start start = { .db_id = cotdb_db_id(db), .reqid = 1, .srvid = SRVID };
	uint8_t data[32];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control c = { .pnn = COTDB_CURRENT_NODE,
				   .opcode = CTDB_CONTROL_TRAVERSE_START };
	struct cotdb_reply reply;
	int error;

	ctdb_traverse_start_encode(&w, &start);
	c.data = data;
	c.len_bytes = w.len;
	error = cotdb_control(h, &c, &reply);
	if (error == 0 && reply.status != 0)
		error = -EREMOTEIO;
	return error == 0 ? true : bench_fail(NULL, "cannot start a traverse", error);
}

/* Runs one traverse, and counts the records that it delivers */
static bool traverse_one(struct cotdb *h, struct cotdb_db *db, uint64_t *records)
{
	*records = 0;
	if (!traverse_begin(h, db))
		return false;
	for (;;) {
		struct ctdb_rec_data r;
		struct cotdb_event e;
		struct cursor c;
		int got = cotdb_event_wait(h, &e, FILL_WAIT_MS);

		if (got <= 0)
			return bench_fail(NULL, "no record received", got == 0 ? -ETIMEDOUT : got);
		if (e.type != COTDB_EVENT_MESSAGE || e.srvid != SRVID)
			continue;
		c = cursor_of(e.data, e.len_bytes);
		if (ctdb_rec_data_decode(&c, &r) != 0)
			return bench_fail(NULL, "a traverse was aborted", -EBADMSG);
		if (r.key.len == 0 && r.data.len == 0)
			return true;
		++*records;
	}
}

static bool traverse_run(const struct bench_options *o, struct cotdb *h,
			 struct bench_result *result, struct histogram *latency)
{
	uint64_t wanted = (uint64_t)fill_share(o) * o->sockets_n, begin_ns, end_ns;
	struct cotdb_db *db;
	int error = cotdb_attach(h, o->db_name, COTDB_DB_VOLATILE, &db);

	if (error == 0)
		error = cotdb_register(h, SRVID);
	if (error != 0)
		return bench_fail(NULL, "cannot attach the database", error);
	begin_ns = monotonic_ns();
	end_ns = begin_ns + (uint64_t)(o->seconds * 1e9);
	do {
		uint64_t records, one_ns = monotonic_ns();

		if (!traverse_one(h, db, &records))
			return false;
		histogram_add(latency, monotonic_ns() - one_ns);
		result->operations += records;
		if (records < wanted) { /* the database may have other records too */
			fprintf(stderr,
				"cotdb-bench: %" PRIu64 " records were traversed, out of %" PRIu64
				"\n",
				records, wanted);
			return false;
		}
	} while (monotonic_ns() < end_ns && !bench_is_interrupted());
	result->seconds = (double)(monotonic_ns() - begin_ns) / 1e9;
	return true;
}

int bench_traverse(const struct bench_options *o)
{
	struct bench_result result = { .bench = "traverse", .nodes = (uint32_t)o->sockets_n };
	struct histogram latency = { .n = 0 };
	struct cotdb *h;

	if (!fill_all(o))
		return EXIT_FAILURE;
	h = bench_connect(o->sockets[0]);
	if (h == NULL)
		return EXIT_FAILURE;
	result.is_ok = traverse_run(o, h, &result, &latency);
	if (result.is_ok) {
		bench_result_latency(&result, &latency);
		bench_print(o, &result);
	}
	cotdb_close(h);
	return result.is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
