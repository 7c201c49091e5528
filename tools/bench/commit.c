/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit.c: the commit benchmark: transactions that store one record, on all nodes and their disks.
 *
 * Each client has a persistent database of its own: transactions of one database never overlap, because its clients
 * lock it.
 */
#include <stdio.h>
#include <stdlib.h>
#include "crew.h"

#define RECORDS 100U

static int commit_one(struct cotdb_db *db, uint64_t number)
{
	char key[32], value[100] = "";
	struct cotdb_key k = { .p = key };
	struct cotdb_transaction *t;
	int error = cotdb_transaction_begin(db, &t);

	if (error != 0)
		return error;
	k.len_bytes = (size_t)snprintf(key, sizeof(key), "commit-%u", (unsigned)(number % RECORDS));
	memcpy(value, &number, sizeof(number));
	error = cotdb_transaction_store(t, k, value, sizeof(value));
	if (error == 0)
		error = cotdb_transaction_commit(t, NULL);
	cotdb_transaction_end(t);
	return error;
}

static bool commit_work(struct crew_client *c)
{
	uint64_t number = monotonic_ns(); /* a value that no earlier run has stored */
	struct cotdb_db *db;
	char name[128];
	int error;

	snprintf(name, sizeof(name), "persistent-%zu-%.100s", c->socket, c->o->db_name);
	error = cotdb_attach(c->h, name, COTDB_DB_PERSISTENT, &db);
	if (error == 0)
		error = commit_one(db, number);
	if (error != 0)
		return bench_fail(c->h, "cannot prepare the database", error);
	if (!crew_start(c))
		return false;
	while (!crew_is_over(c)) {
		uint64_t begin_ns = monotonic_ns();

		error = commit_one(db, ++number);
		if (error != 0)
			return bench_fail(c->h, "cannot commit", error);
		histogram_add(&c->latency, monotonic_ns() - begin_ns);
		c->operations++;
	}
	return true;
}

int bench_commit(const struct bench_options *o)
{
	struct bench_result result = { .bench = "commit", .nodes = (uint32_t)o->sockets_n };
	struct crew_client *clients = crew_new(o->sockets_n);
	struct histogram latency = { .n = 0 };

	if (clients == NULL)
		return EXIT_FAILURE;
	for (size_t i = 0; i < o->sockets_n; i++)
		clients[i].socket = i;
	result.is_ok = crew_run(o, clients, o->sockets_n, commit_work, &result.seconds);
	if (result.is_ok) {
		for (size_t i = 0; i < o->sockets_n; i++) {
			result.operations += clients[i].operations;
			histogram_merge(&latency, &clients[i].latency);
		}
		bench_result_latency(&result, &latency);
		bench_print(o, &result);
	}
	crew_free(clients, o->sockets_n);
	return result.is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
