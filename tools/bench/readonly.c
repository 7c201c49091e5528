/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * readonly.c: the readonly benchmark: how long a writer waits until the other nodes' copies of a
 * record are revoked.
 *
 * In turn the clients of all other nodes read the record, for which a copy is enough, and the first
 * one increments it. Each read has to find what was written last.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "bench.h"
#include "lib/protocol.h"
#include "tally.h"

struct readonly {
	const struct bench_options *o;
	struct cotdb *h[BENCH_MAX_SOCKETS];
	struct cotdb_db *db[BENCH_MAX_SOCKETS];
	char key[96];
	struct cotdb_key k;
	struct tally tally;
	struct histogram latency;
	uint64_t written; /* the counter's last value */
	uint64_t writes;
};

/* With ctdbd, the read-only property has to be set on each node */
static bool client_open(struct readonly *r, size_t i)
{
	struct cotdb_control c = { .pnn = COTDB_CURRENT_NODE,
				   .opcode = CTDB_CONTROL_SET_DB_READONLY };
	struct cotdb_reply reply;
	uint32_t db_id;
	int error;

	r->h[i] = bench_connect(r->o->sockets[i]);
	if (r->h[i] == NULL)
		return false;
	error = cotdb_attach(r->h[i], r->o->db_name, COTDB_DB_VOLATILE, &r->db[i]);
	if (error != 0)
		return bench_fail(r->h[i], "cannot attach the database", error);
	db_id = cotdb_db_id(r->db[i]);
	c.data = &db_id;
	c.len_bytes = sizeof(db_id);
	error = cotdb_control(r->h[i], &c, &reply);
	if (error == 0 && reply.status != 0)
		error = -EREMOTEIO;
	return error == 0 ? true : bench_fail(r->h[i], "cannot allow read-only copies", error);
}

static bool record_write(struct readonly *r)
{
	uint64_t begin_ns = monotonic_ns();
	struct cotdb_record record;
	int error = cotdb_fetch_lock(r->db[0], r->k, &record);

	if (error != 0)
		return bench_fail(r->h[0], "cannot lock the record", error);
	histogram_add(&r->latency, monotonic_ns() - begin_ns);
	tally_read(&r->tally, slice_of(record.data, record.len_bytes));
	error = tally_increment(&r->tally, cotdb_pnn(r->h[0]));
	if (error == 0)
		error = cotdb_store(&record, r->tally.bytes, r->tally.len);
	cotdb_unlock(&record);
	if (error != 0)
		return bench_fail(r->h[0], "cannot write the record", error);
	r->written = tally_sum(&r->tally);
	r->writes++;
	return true;
}

/* Uses the same call as Samba, because ctdbd grants a read-only copy for no other */
static bool record_read(struct readonly *r, size_t i)
{
	struct cotdb_reply reply;
	struct slice data;
	int error = cotdb_call(r->db[i], r->k, COTDB_CALL_FETCH_WITH_HEADER,
			       COTDB_CALL_WANT_READONLY, &reply);

	if (error == 0 && (reply.status != 0 || reply.len_bytes < CTDB_RECORD_HEADER_SIZE))
		error = -EREMOTEIO;
	if (error != 0)
		return bench_fail(r->h[i], "cannot read the record", error);
	data = slice_of(reply.data, reply.len_bytes);
	tally_read(&r->tally,
		   slice_of(data.p + CTDB_RECORD_HEADER_SIZE, data.len - CTDB_RECORD_HEADER_SIZE));
	if (tally_sum(&r->tally) == r->written)
		return true;
	fprintf(stderr,
		"cotdb-bench: node %" PRIu32 " read %" PRIu64 ", but %" PRIu64 " was written\n",
		cotdb_pnn(r->h[i]), tally_sum(&r->tally), r->written);
	return false;
}

static bool readonly_run(struct readonly *r)
{
	uint64_t end_ns;

	r->k = (struct cotdb_key){ .p = r->key };
	r->k.len_bytes = (size_t)snprintf(r->key, sizeof(r->key), "readonly-%.64s", r->o->run_name);
	for (size_t i = 0; i < r->o->sockets_n; i++) {
		if (!client_open(r, i))
			return false;
	}
	end_ns = monotonic_ns() + (uint64_t)(r->o->seconds * 1e9);
	while (monotonic_ns() < end_ns && !bench_is_interrupted()) {
		if (!record_write(r))
			return false;
		for (size_t i = 1; i < r->o->sockets_n; i++) {
			if (!record_read(r, i))
				return false;
		}
	}
	return true;
}

int bench_readonly(const struct bench_options *o)
{
	struct bench_result result = { .bench = "readonly", .nodes = (uint32_t)o->sockets_n };
	struct readonly *r = calloc(1, sizeof(*r));
	uint64_t begin_ns = monotonic_ns();

	if (r == NULL)
		return EXIT_FAILURE;
	r->o = o;
	result.is_ok = readonly_run(r);
	if (result.is_ok) {
		result.seconds = (double)(monotonic_ns() - begin_ns) / 1e9;
		result.operations = r->writes;
		bench_result_latency(&result, &r->latency);
		bench_print(o, &result);
	}
	for (size_t i = 0; i < o->sockets_n; i++)
		cotdb_close(r->h[i]);
	free(r);
	return result.is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
