/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fill.c: see fill.h */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "crew.h"
#include "fill.h"

#define DEPTH 64

/* A node's client, and the requests that are on their way */
struct filler {
	struct crew_client *c;
	struct cotdb_db *db;
	char whose[16];
	uint32_t in_flight, reqid[DEPTH]; /* 0: free */
	uint64_t number[DEPTH];
};

uint32_t fill_share(const struct bench_options *o)
{
	uint32_t n = o->records / (uint32_t)o->sockets_n;

	return n > 0 ? n : 1;
}

size_t fill_key(const struct bench_options *o, char key[FILL_KEY_SIZE], const char *whose,
		uint64_t number)
{
	return (size_t)snprintf(key, FILL_KEY_SIZE, "recovery-%.32s-%s-%" PRIu64, o->run_name,
				whose, number);
}

/* Returns 0, or -EAGAIN if the record is not on this node */
static int record_fill(struct filler *f, uint64_t number)
{
	static const uint8_t value[FILL_VALUE_BYTES];
	char key[FILL_KEY_SIZE];
	struct cotdb_key k = { .p = key, .len_bytes = fill_key(f->c->o, key, f->whose, number) };
	struct cotdb_record r;
	int error = cotdb_try_lock(f->db, k, &r);

	if (error != 0)
		return error;
	if (r.len_bytes == 0)
		error = cotdb_store(&r, value, sizeof(value));
	cotdb_unlock(&r);
	return error;
}

static bool request_begin(struct filler *f, uint32_t slot)
{
	char key[FILL_KEY_SIZE];
	struct cotdb_key k = { .p = key };
	int error;

	k.len_bytes = fill_key(f->c->o, key, f->whose, f->number[slot]);
	error = cotdb_migrate_begin(f->db, k, &f->reqid[slot]);
	return error == 0 ? true : bench_fail(f->c->h, "cannot ask for a record", error);
}

/* Waits for one answer */
static bool answer_take(struct filler *f)
{
	struct cotdb_event e;
	int got = cotdb_event_wait(f->c->h, &e, FILL_WAIT_MS), error;
	uint32_t i;

	if (got <= 0)
		return bench_fail(f->c->h, "no answer from the daemon",
				  got == 0 ? -ETIMEDOUT : got);
	for (i = 0; i < DEPTH && (f->reqid[i] == 0 || f->reqid[i] != e.reqid); i++)
		;
	if (e.type != COTDB_EVENT_REPLY || i == DEPTH)
		return true;
	error = e.status != 0 ? -EREMOTEIO : record_fill(f, f->number[i]);
	if (error == -EAGAIN)
		return request_begin(f, i);
	f->reqid[i] = 0;
	f->in_flight--;
	return error == 0 ? true : bench_fail(f->c->h, "cannot create a record", error);
}

static bool record_begin(struct filler *f, uint64_t number)
{
	int error = record_fill(f, number);
	uint32_t i = 0;

	if (error != -EAGAIN)
		return error == 0 ? true : bench_fail(f->c->h, "cannot create a record", error);
	while (f->reqid[i] != 0)
		i++;
	f->number[i] = number;
	f->in_flight++;
	return request_begin(f, i);
}

static bool fill_work(struct crew_client *c)
{
	struct filler f = { .c = c };
	int error;

	snprintf(f.whose, sizeof(f.whose), "%zu", c->socket);
	cotdb_set_timeout(c->h, FILL_WAIT_MS);
	error = cotdb_attach(c->h, c->o->db_name, COTDB_DB_VOLATILE, &f.db);
	if (error != 0)
		return bench_fail(c->h, "cannot attach the database", error);
	if (!crew_start(c))
		return false;
	for (uint32_t i = 0; i < fill_share(c->o); i++) {
		if (!record_begin(&f, i) || (f.in_flight == DEPTH && !answer_take(&f)))
			return false;
	}
	while (f.in_flight > 0) {
		if (!answer_take(&f))
			return false;
	}
	return true;
}

bool fill_all(const struct bench_options *o)
{
	struct crew_client *clients = crew_new(o->sockets_n);
	double seconds;
	bool is_ok;

	if (clients == NULL)
		return false;
	for (size_t i = 0; i < o->sockets_n; i++)
		clients[i].socket = i;
	is_ok = crew_run(o, clients, o->sockets_n, fill_work, &seconds);
	crew_free(clients, o->sockets_n);
	return is_ok;
}
