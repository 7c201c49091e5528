/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * contend.c: the contend benchmark: all clients want one record, many of them on the first node.
 *
 * Each locks it, increments it and lets it go, again and again, with a pause as short as a process
 * of Samba has between two requests. What matters is not the rate but who gets the record: the
 * longest that a client waited, and how evenly the nodes had it. A miss is a call after whose answer
 * the record had already gone to another node.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "crew.h"
#include "tally.h"

#define PAUSE_NS 100000L

/* Counts a turn. The record is locked; its rsn grows whenever it moves to another node. */
static void turn_count(struct crew_client *node, uint64_t rsn)
{
	node->turns += rsn != node->rsn;
	node->rsn = rsn;
}

/* Like cotdb_fetch_lock(), but counts in *calls how often the daemon had to fetch the record */
static int lock_counting(struct cotdb_db *db, struct cotdb_key k, struct cotdb_record *r,
			 uint64_t *calls)
{
	int error;

	for (*calls = 0; (error = cotdb_try_lock(db, k, r)) == -EAGAIN; ++*calls) {
		struct cotdb_reply reply;

		error = cotdb_call(db, k, COTDB_CALL_NULL, COTDB_CALL_IMMEDIATE_MIGRATION, &reply);
		if (error != 0 || reply.status != 0)
			return error != 0 ? error : -EREMOTEIO;
	}
	return error;
}

static void wait_count(struct crew_client *c, uint64_t ns, uint64_t calls)
{
	if (ns > c->latency.max_ns)
		c->longest_calls = calls;
	histogram_add(&c->latency, ns);
	c->calls += calls;
	c->misses += calls > 0 ? calls - 1 : 0;
}

static bool contend_work(struct crew_client *c)
{
	const struct timespec pause = { .tv_nsec = PAUSE_NS };
	char key[96];
	struct cotdb_key k = { .p = key,
			       .len_bytes = (size_t)snprintf(key, sizeof(key), "contend-%.64s",
							     c->o->run_name) };
	struct cotdb_db *db;
	struct tally tally;
	int error = cotdb_attach(c->h, c->o->db_name, COTDB_DB_VOLATILE, &db);

	if (error != 0)
		return bench_fail(c->h, "cannot attach the database", error);
	if (!crew_start(c))
		return false;
	while (!crew_is_over(c)) {
		uint64_t begin_ns = monotonic_ns(), calls;
		struct cotdb_record r;

		error = lock_counting(db, k, &r, &calls);
		if (error != 0)
			return bench_fail(c->h, "cannot lock the record", error);
		wait_count(c, monotonic_ns() - begin_ns, calls);
		turn_count(c->node, r.rsn);
		tally_read(&tally, slice_of(r.data, r.len_bytes));
		error = tally_increment(&tally, cotdb_pnn(c->h));
		if (error == 0)
			error = cotdb_store(&r, tally.bytes, tally.len);
		cotdb_unlock(&r);
		if (error != 0)
			return bench_fail(c->h, "cannot write the record", error);
		c->operations++;
		(void)nanosleep(&pause, NULL);
	}
	return true;
}

/* Reads the counter in the record */
static bool counter_read(const struct bench_options *o, uint64_t *counter)
{
	struct cotdb *h = bench_connect(o->sockets[0]);
	char key[96];
	struct cotdb_key k = { .p = key };
	struct tally tally;
	struct cotdb_db *db;
	struct cotdb_record r;
	bool is_ok;

	if (h == NULL)
		return false;
	k.len_bytes = (size_t)snprintf(key, sizeof(key), "contend-%.64s", o->run_name);
	is_ok = cotdb_attach(h, o->db_name, COTDB_DB_VOLATILE, &db) == 0 &&
		cotdb_fetch_lock(db, k, &r) == 0;
	if (is_ok) {
		tally_read(&tally, slice_of(r.data, r.len_bytes));
		cotdb_unlock(&r);
		*counter = tally_sum(&tally);
	}
	cotdb_close(h);
	return is_ok;
}

/* Jain's index of the nodes' turns with the record: 1 if all had equally many, 1/n if one node had them all */
static double fairness(const struct crew_client *clients, size_t n, size_t nodes)
{
	double sum = 0, squares = 0;

	for (size_t i = 0; i < n; i++) {
		double x = (double)clients[i].turns;

		sum += x;
		squares += x * x;
	}
	return squares > 0 ? sum * sum / ((double)nodes * squares) : 0;
}

int bench_contend(const struct bench_options *o)
{
	struct bench_result result = { .bench = "contend", .has_counter = true };
	size_t n = o->clients + o->sockets_n - 1;
	struct crew_client *clients = crew_new(n);
	struct histogram latency = { .n = 0 };
	uint64_t before;
	bool is_ok;

	if (clients == NULL)
		return EXIT_FAILURE;
	for (size_t i = 0; i < n; i++)
		clients[i] = (struct crew_client){
			.socket = i < o->clients ? 0 : i - o->clients + 1,
			.node = i < o->clients ? clients : &clients[i],
		};
	is_ok = counter_read(o, &before) &&
		crew_run(o, clients, n, contend_work, &result.seconds) &&
		counter_read(o, &result.counter);
	if (is_ok) {
		for (size_t i = 0; i < n; i++) {
			result.operations += clients[i].operations;
			result.calls += clients[i].calls;
			result.misses += clients[i].misses;
			if (clients[i].latency.max_ns > latency.max_ns)
				result.longest_calls = clients[i].longest_calls;
			histogram_merge(&latency, &clients[i].latency);
		}
		result.nodes = (uint32_t)o->sockets_n;
		result.has_fairness = true;
		result.fairness = fairness(clients, n, o->sockets_n);
		result.increments = result.operations;
		result.counter -= before;
		result.is_ok = result.counter == result.increments;
		bench_result_latency(&result, &latency);
		bench_print(o, &result);
	}
	crew_free(clients, n);
	return is_ok && result.is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
